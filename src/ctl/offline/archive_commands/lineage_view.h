#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "archive/catalog.h"

// Shows for `backup status` how the histories of an archive descend from each other.
namespace metasrv::ctl {

// Returns the lineage as an indented tree, with each history below its parent.
[[nodiscard]] std::string LineageText(const archive::Catalog& catalog);
[[nodiscard]] nlohmann::ordered_json LineageJson(const archive::Catalog& catalog);

}  // namespace metasrv::ctl
