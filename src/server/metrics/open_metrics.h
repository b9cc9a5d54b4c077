#pragma once

#include <prometheus/metric_family.h>

#include <string>
#include <vector>

#include "common/tally.h"

namespace metasrv::server {

// Families with one unlabelled sample.
[[nodiscard]] prometheus::MetricFamily SingleFamily(prometheus::MetricType type, const std::string& name,
                                                    const char* help, double value);
[[nodiscard]] prometheus::MetricFamily HistogramFamily(const char* name, const char* help,
                                                       const DurationTotals& totals);

// The text form of administration.md §4.1, with its final "# EOF". Counter families are named without "_total".
[[nodiscard]] std::string ToOpenMetrics(const std::vector<prometheus::MetricFamily>& families);

}  // namespace metasrv::server
