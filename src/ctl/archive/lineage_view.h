#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "backup/archive/catalog.h"

// Where each history of an archive came from, for `backup status`.
namespace metasrv::ctl {

// A tree, with each history below its parent.
[[nodiscard]] std::string LineageText(const archive::Catalog& catalog);
[[nodiscard]] nlohmann::ordered_json LineageJson(const archive::Catalog& catalog);

}  // namespace metasrv::ctl
