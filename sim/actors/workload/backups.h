#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/actors/workload/api_clients.h"
#include "sim/checkers/checkers.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {

// An operator's tool that takes backups through `Export` and `ExportV1`. It checks every backup that arrives
// completely.
class BackupClient {
 public:
  // kLines only compares the lines with the node's log and the history. Frequent callers use it, because running the
  // import and restore tools is slow.
  enum class Checks : std::uint8_t { kLines, kLinesAndTools };

  // Everything borrowed outlives this.
  BackupClient(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers, Verdict& verdict,
               Probes& probes, Checks checks = Checks::kLinesAndTools);

  // `lines` is nullopt if the call has failed, or the node's state is known to be corrupt.
  using Done = std::function<void(std::optional<std::vector<std::string>> lines)>;
  void Take(NodeId node, Done done);

 private:
  // Checks the chunks of one export, and returns their lines.
  std::vector<std::string> Check(const std::vector<std::string>& chunks, std::uint64_t chunk_lines,
                                 const ApiLedger::Export& began, Prng prng);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Checkers& checkers_;
  Verdict& verdict_;
  Probes& probes_;
  const Checks checks_;
  ApiClients api_;  // destroyed first, so that no callback reaches the other members
};

}  // namespace metasrv::sim
