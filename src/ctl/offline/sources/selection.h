#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "ctl/offline/sources/point.h"

// Finds the part of an archive that the operator means. Errors list what the archive has, and name the remedy.
namespace metasrv::ctl {

// Returns the tag that --history names, if it is given. Errors: the tag is malformed, or no history has it.
[[nodiscard]] std::expected<std::optional<std::uint32_t>, std::string> HistoryOf(const SourceOptions& source,
                                                                                 const archive::Catalog& catalog);

// Returns the intervals of the history with `tag`, or without a tag those of all histories, oldest first.
[[nodiscard]] std::vector<const archive::Interval*> IntervalsOf(const archive::Catalog& catalog,
                                                                const std::optional<std::uint32_t>& tag);

// Returns the interval of `catalog` that holds `point`.
// Errors: no interval holds it, several histories with different data hold it, or `point` is the end and a missing log
// object makes the end unreachable.
[[nodiscard]] std::expected<const archive::Interval*, std::string> SelectInterval(const archive::Catalog& catalog,
                                                                                  const Point& point);

}  // namespace metasrv::ctl
