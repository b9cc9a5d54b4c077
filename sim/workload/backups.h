#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/workload/api_clients.h"

namespace metasrv::sim {

// An operator's tool that takes backups through `Export` and `ExportV1`. Every backup that arrives whole is checked.
class BackupClient {
 public:
  // A frequent client only compares the lines with the node's log and the history, because the tools are slow.
  enum class Checks : std::uint8_t { kLines, kLinesAndTools };

  // Everything borrowed outlives this.
  BackupClient(io::World& world, const RunOptions& options, Cluster& cluster, Verdict& verdict, Probes& probes,
               Checks checks = Checks::kLinesAndTools);

  // `lines` are none when the call has failed, or the node's state is known to be corrupt.
  using Done = std::function<void(std::optional<std::vector<std::string>> lines)>;
  void Take(NodeId node, Done done);

 private:
  // Returns the lines.
  std::vector<std::string> Check(const std::vector<std::string>& chunks, std::uint64_t chunk_lines,
                                 const ApiLedger::Export& began, Prng prng);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Verdict& verdict_;
  Probes& probes_;
  const Checks checks_;
  ApiClients api_;  // last: no callback runs once this is gone
};

}  // namespace metasrv::sim
