#pragma once

#include <memory>
#include <ostream>

#include "io/object_store.h"

namespace metasrv::ctl {

// `store` as the tool reads it: with prefetching and retries. `warnings` outlives the result.
[[nodiscard]] std::unique_ptr<io::ObjectStore> WithPrefetchAndRetries(std::unique_ptr<io::ObjectStore> store,
                                                                      std::ostream& warnings);

}  // namespace metasrv::ctl
