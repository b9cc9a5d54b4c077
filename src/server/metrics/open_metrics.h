#pragma once

#include <prometheus/metric_family.h>

#include <cstdint>
#include <string>
#include <vector>

#include "common/tally.h"

namespace metasrv::server {

// Families with one unlabelled sample.
[[nodiscard]] prometheus::MetricFamily SingleFamily(prometheus::MetricType type, const std::string& name,
                                                    const char* help, double value);
[[nodiscard]] prometheus::MetricFamily HistogramFamily(const char* name, const char* help,
                                                       const DurationTotals& totals);

enum class MetricsFormat : std::uint8_t {
  kOpenMetrics,
  // A parser of Prometheus' text format looks for a counter's help under the name of its samples, so this repeats it
  // there.
  kPlainText,
};

// The text form of administration.md §4.1, with its final "# EOF". Counter families are named without "_total".
[[nodiscard]] std::string ToOpenMetrics(const std::vector<prometheus::MetricFamily>& families, MetricsFormat format);

}  // namespace metasrv::server
