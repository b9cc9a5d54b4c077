#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sm/store.h"

namespace metasrv::server::top {

// Returns "sales.orders" for the key of that table's record, and nullopt for any other key or an unknown name. The page
// needs this, because a browser cannot read the names at the client port as `databend-metactl top` does.
[[nodiscard]] std::optional<std::string> TableNameOf(std::string_view key, const sm::Reader& state);

}  // namespace metasrv::server::top
