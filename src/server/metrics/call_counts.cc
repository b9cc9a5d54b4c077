#include "server/metrics/call_counts.h"

#include <algorithm>
#include <initializer_list>
#include <limits>
#include <string>
#include <utility>

namespace metasrv::server {
namespace {

using prometheus::MetricFamily;
using prometheus::MetricType;
using HistogramSample = prometheus::ClientMetric::Histogram;

// Of all `delays` together.
HistogramSample HistogramOf(std::initializer_list<const DelayTally*> delays) {
  HistogramSample histogram;
  for (std::size_t place = 0; place < DelayTally::kPlaces; ++place) {
    for (const DelayTally* tally : delays) histogram.sample_count += tally->calls(place);
    const bool is_last = place == DelayTally::kBoundsMs.size();
    histogram.bucket.push_back(
        {histogram.sample_count, is_last ? std::numeric_limits<double>::infinity() : DelayTally::kBoundsMs[place]});
  }
  for (const DelayTally* tally : delays) histogram.sample_sum += tally->sum_ms();
  return histogram;
}

MetricFamily FamilyOf(const char* name, const char* help, HistogramSample histogram) {
  MetricFamily family{std::string("metasrv_meta_network_") + name, help, MetricType::Histogram, {}};
  family.metric.emplace_back().histogram = std::move(histogram);
  return family;
}

}  // namespace

void DelayTally::Add(Duration took) {
  const double ms = static_cast<double>(took.micros()) / 1000;
  // Most calls are among the quickest.
  const auto* bound = std::ranges::find_if(kBoundsMs, [ms](double end) { return ms <= end; });
  calls_[static_cast<std::size_t>(bound - kBoundsMs.begin())].Add(1);
  micros_.Add(static_cast<std::uint64_t>(took.micros()));
}

void CallCounts::CallStarted(std::size_t request_bytes) {
  started_.Add(1);
  received_bytes_.Add(request_bytes);
}

void CallCounts::CallEnded(const CallOutcome& outcome) {
  if (!outcome.ok) failed_.Add(1);
  delays_[static_cast<std::size_t>(outcome.kind)].Add(outcome.took);
}

CallTotals CallCounts::Totals(CallKind kind) const {
  const HistogramSample histogram = HistogramOf({&Delays(kind)});
  CallTotals totals{histogram.sample_count, {}};
  for (const auto& bucket : histogram.bucket) totals.took.emplace_back(bucket.upper_bound, bucket.cumulative_count);
  return totals;
}

void CallCounts::Collect(std::vector<MetricFamily>& out) const {
  const auto add = [&out](MetricType type, const char* name, const char* help, std::uint64_t value) {
    MetricFamily family{std::string("metasrv_") + name, help, type, {}};
    auto& metric = family.metric.emplace_back();
    (type == MetricType::Gauge ? metric.gauge.value : metric.counter.value) = static_cast<double>(value);
    out.push_back(std::move(family));
  };
  const auto count = [&add](const char* name, const char* help, const Tally& tally) {
    add(MetricType::Counter, name, help, tally.value());
  };
  const auto items = [&](const char* name, const char* help, ItemKind kind) {
    count(name, help, items_[static_cast<std::size_t>(kind)]);
  };
  const DelayTally& reads = Delays(CallKind::kRead);
  const DelayTally& writes = Delays(CallKind::kWrite);
  HistogramSample all = HistogramOf({&reads, &writes, &Delays(CallKind::kOther)});
  // Calls go on while they are counted here, so that one number may be ahead of another.
  const std::uint64_t ended = all.sample_count;
  const std::uint64_t failed = std::min(failed_.value(), ended);
  add(MetricType::Gauge, "meta_network_req_inflights", "Calls being served", std::max(started_.value(), ended) - ended);
  add(MetricType::Counter, "meta_network_req_success", "Calls answered", ended - failed);
  add(MetricType::Counter, "meta_network_req_failed", "Calls that failed", failed);
  out.push_back(FamilyOf("rpc_delay_ms", "Duration of client calls", std::move(all)));
  out.push_back(FamilyOf("rpc_delay_read_ms", "Duration of reads", HistogramOf({&reads})));
  out.push_back(FamilyOf("rpc_delay_write_ms", "Duration of writes", HistogramOf({&writes})));
  count("meta_network_sent_bytes", "Bytes sent to clients", sent_bytes_);
  count("meta_network_recv_bytes", "Bytes received from clients", received_bytes_);
  items("meta_network_stream_get_item_sent", "Items sent for single reads", ItemKind::kGet);
  items("meta_network_stream_mget_item_sent", "Items sent for multi reads", ItemKind::kMGet);
  items("meta_network_stream_list_item_sent", "Items sent for lists", ItemKind::kList);
  items("meta_network_watch_initialization", "Initial items sent to watchers", ItemKind::kWatchInitial);
  items("meta_network_watch_change", "Change events sent to watchers", ItemKind::kWatchChange);
  count("server_read_failed", "Failed reads", reads_failed_);
}

}  // namespace metasrv::server
