#pragma once

#include <prometheus/metric_family.h>

#include <nlohmann/json_fwd.hpp>
#include <vector>

#include "server/archive/monitor.h"

namespace metasrv::server {

// Returns the JSON member "archive" of the status and of the self report (administration.md §3.2).
[[nodiscard]] nlohmann::ordered_json ArchiveJson(const ArchiveReport& report);

// Appends the metric families metasrv_archive_* to `out` (administration.md §4).
void AppendArchiveFamilies(const ArchiveReport& report, std::vector<prometheus::MetricFamily>& out);

}  // namespace metasrv::server
