#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "node/client_api.h"
#include "server/access/exposure.h"
#include "server/archive/monitor.h"
#include "server/metrics/call_counts.h"
#include "server/metrics/trace_metrics.h"

namespace metasrv::server {

// What went through the raft port, counted by this process.
struct PeerFigures {
  struct Peer {
    bool connected = false;
    std::uint64_t sent_bytes = 0;
    std::uint64_t failures = 0;
    std::uint64_t connect_failures = 0;
    std::optional<Endpoint> dialled_at = {};  // none: its raft address
  };
  std::map<Endpoint, Peer> peers;
};

// What the state takes on disk.
struct StateFigures {
  std::uint64_t data_bytes = 0;
  std::uint64_t index_bytes = 0;
  std::uint64_t blocks = 0;
  std::uint64_t rows = 0;
  std::uint64_t cache_hits = 0;    // blocks read from memory since the start ...
  std::uint64_t cache_misses = 0;  // ... and from disk
};

// How long the turns of the event loop took. While one runs, nothing else does.
struct LoopFigures {
  struct Bucket {
    double millis_max = 0;
    std::uint64_t turns = 0;  // of at most so long, all shorter ones included
  };
  std::vector<Bucket> buckets;  // the last one has no end
  double sum_millis = 0;
};

// What Render shows besides the process's own counters.
struct NodeFigures {
  node::NodeStatus status;
  PeerFigures peers;
  StateFigures state;
  LoopFigures loop = {};
  std::optional<ArchiveReport> archive = {};  // none: it is off
};

enum class AccessCounter : std::uint8_t { kAuthenticated, kPasswordWaived, kSecretWaived, kSecretRefused, kRefused };

// The counters of this process and their exposition (administration.md §4). Thread-safe.
class Metrics {
 public:
  Metrics();
  ~Metrics();
  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  // Changed on the node's loop only.
  [[nodiscard]] CallCounts& calls();
  [[nodiscard]] const CallCounts& calls() const;
  // `label`: the value of the counter's only label. A series exists from its first event on.
  void Count(AccessCounter counter, const std::string& label);
  void SetExposures(const std::vector<access::Exposure>& exposures);
  void SetMemoryBudget(std::uint64_t bytes);

  // OpenMetrics text: the counters above, those of `events`, and what the node, its disk and the raft port report.
  [[nodiscard]] std::string Render(const NodeFigures& figures, const TraceMetrics& events) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv::server
