#include "process/node_figures.h"

#include <cmath>

namespace metasrv {

server::PeerFigures ToFigures(const rpc::TransportStats& stats, const PeerDialers& dialers) {
  server::PeerFigures figures;
  for (const auto& [endpoint, traffic] : stats.peers) {
    figures.peers[endpoint] = {traffic.connected, traffic.sent_bytes, traffic.failures, traffic.connect_failures,
                               dialers.DialledAt(endpoint)};
  }
  return figures;
}

server::StateFigures ToFigures(const io::StateFileStats& stats) {
  return {stats.data_bytes, stats.index_bytes, stats.blocks, stats.rows, stats.cache_hits, stats.cache_misses};
}

server::LoopFigures ToFigures(const io::TurnTimes& turns) {
  server::LoopFigures figures;
  std::uint64_t count = 0;
  const auto counts = turns.counts();
  for (std::size_t i = 0; i < counts.size(); ++i) {
    const bool has_end = i < io::TurnTimes::kBucketMillis.size();
    count += counts[i];
    figures.buckets.push_back({has_end ? static_cast<double>(io::TurnTimes::kBucketMillis[i]) : HUGE_VAL, count});
  }
  figures.sum_millis = static_cast<double>(turns.sum_micros()) / 1000;
  return figures;
}

}  // namespace metasrv
