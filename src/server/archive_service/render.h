#pragma once

#include <prometheus/metric_family.h>

#include <vector>

#include "admin.pb.h"
#include "server/archive_service/monitor.h"

namespace metasrv::server {

// Returns the part `archive` of the status and of the member's report, without the writes that are left behind.
[[nodiscard]] pb::ArchiveReport ToMessage(const ArchiveReport& report);

// Appends the metric families metasrv_archive_* to `out` (administration.md §4).
void AppendArchiveFamilies(const ArchiveReport& report, std::vector<prometheus::MetricFamily>& out);

}  // namespace metasrv::server
