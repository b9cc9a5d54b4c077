#include "server/metrics/call_counts.h"

#include <algorithm>
#include <string>

#include "server/metrics/open_metrics.h"

namespace metasrv::server {
namespace {

using prometheus::MetricFamily;
using prometheus::MetricType;

// Adds two histograms. Requires: they have the same bucket bounds.
DurationTotals Sum(DurationTotals sum, const DurationTotals& other) {
  sum.count += other.count;
  sum.sum_millis += other.sum_millis;
  for (std::size_t i = 0; i < sum.took.size(); ++i) sum.took[i].second += other.took[i].second;
  return sum;
}

}  // namespace

void CallCounts::CallStarted(std::size_t request_bytes) {
  started_.Add(1);
  received_bytes_.Add(request_bytes);
}

void CallCounts::CallEnded(const CallOutcome& outcome) {
  if (!outcome.ok) failed_.Add(1);
  delays_[static_cast<std::size_t>(outcome.kind)].Add(outcome.took);
}

void CallCounts::Collect(std::vector<MetricFamily>& out) const {
  const auto add = [&out](MetricType type, const char* name, const char* help, std::uint64_t value) {
    out.push_back(SingleFamily(type, std::string("metasrv_") + name, help, static_cast<double>(value)));
  };
  const auto count = [&add](const char* name, const char* help, const Tally& tally) {
    add(MetricType::Counter, name, help, tally.value());
  };
  const auto items = [&](const char* name, const char* help, ItemKind kind) {
    count(name, help, items_[static_cast<std::size_t>(kind)]);
  };
  const DurationTotals reads = Totals(CallKind::kRead);
  const DurationTotals writes = Totals(CallKind::kWrite);
  const DurationTotals all = Sum(Sum(reads, writes), Totals(CallKind::kOther));
  // The counters keep changing while they are read, so one may be ahead of another. The clamping keeps the differences
  // from becoming negative.
  const std::uint64_t ended = all.count;
  const std::uint64_t failed = std::min(failed_.value(), ended);
  add(MetricType::Gauge, "meta_network_req_inflights", "Calls being served", std::max(started_.value(), ended) - ended);
  add(MetricType::Counter, "meta_network_req_success", "Calls answered", ended - failed);
  add(MetricType::Counter, "meta_network_req_failed", "Calls that failed", failed);
  out.push_back(HistogramFamily("metasrv_meta_network_rpc_delay_ms", "Duration of client calls", all));
  out.push_back(HistogramFamily("metasrv_meta_network_rpc_delay_read_ms", "Duration of reads", reads));
  out.push_back(HistogramFamily("metasrv_meta_network_rpc_delay_write_ms", "Duration of writes", writes));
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
