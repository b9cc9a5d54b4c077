#pragma once

#include <prometheus/registry.h>

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/tally.h"
#include "io/process_usage.h"
#include "net/limit.h"
#include "node/client_api.h"
#include "rpc/peer_transport.h"
#include "server/access/certificate.h"
#include "server/access/exposure.h"
#include "server/archive_service/monitor.h"
#include "server/health/findings.h"
#include "server/metrics/call_counts.h"
#include "server/metrics/open_metrics.h"
#include "server/metrics/trace_metrics.h"
#include "stores/state/engine.h"

namespace metasrv::server {

// What Render shows besides the process's own counters.
struct NodeFigures {
  node::NodeStatus status;
  rpc::TransportStats peers = {};
  std::map<Endpoint, Endpoint> tls_addresses = {};  // of the peers that were dialled there, by raft address
  stores::StateFileStats state = {};
  DurationTotals loop = {};
  std::optional<ArchiveReport> archive = {};  // none: it is off
  std::vector<Finding> findings = {};
  std::vector<access::CertificateExpiry> certificates = {};
  io::ProcessUsage process = {};
};

enum class AccessCounter : std::uint8_t {
  kAuthenticated,
  kPasswordWaived,
  kSecretWaived,
  kSecretRefused,
  kRefused,
  kTokenAccepted,
  kTokenWaived,
  kTokenRefused
};

// The counters of this process and their exposition (administration.md §4). Thread-safe.
class Metrics {
 public:
  // Changed on the node's loop only.
  [[nodiscard]] CallCounts& calls() { return calls_; }
  [[nodiscard]] const CallCounts& calls() const { return calls_; }
  [[nodiscard]] net::Refusals& refusals() { return refusals_; }
  [[nodiscard]] const net::Refusals& refusals() const { return refusals_; }
  // `label`: the value of the counter's only label. A series exists from its first event on.
  void Count(AccessCounter counter, const std::string& label);
  // Called on the node's loop only.
  void CountPlainText(access::Port port) { plain_text_[std::to_underlying(port)].Add(1); }
  void SetExposures(const std::vector<access::Exposure>& exposures);
  void SetMemoryBudget(std::uint64_t bytes);

  // OpenMetrics text: the counters above, those of `events`, and what the node, its disk and the raft port report.
  [[nodiscard]] std::string Render(const NodeFigures& figures, const TraceMetrics& events,
                                   MetricsFormat format = MetricsFormat::kOpenMetrics) const;

 private:
  CallCounts calls_;
  net::Refusals refusals_;
  std::array<Tally, access::kPorts.size()> plain_text_;
  prometheus::Registry registry_;
};

}  // namespace metasrv::server
