#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "backup/archive/catalog.h"
#include "ctl/sources/point.h"

// Which point of an archive the operator means. Errors list what the archive has, and name the remedy.
namespace metasrv::ctl {

// The tag of --history, if it is given. Errors: it is malformed, or no history has it.
[[nodiscard]] std::expected<std::optional<std::uint32_t>, std::string> HistoryOf(const SourceOptions& source,
                                                                                 const archive::Catalog& catalog);

// Those of the history with `tag`, or of all. Oldest first.
[[nodiscard]] std::vector<const archive::Interval*> IntervalsOf(const archive::Catalog& catalog,
                                                                const std::optional<std::uint32_t>& tag);

// The interval of `catalog` that holds `point`. Errors: none does, or several do and disagree; the point is the end,
// and a missing log object hides it.
[[nodiscard]] std::expected<const archive::Interval*, std::string> SelectInterval(const archive::Catalog& catalog,
                                                                                  const Point& point);

}  // namespace metasrv::ctl
