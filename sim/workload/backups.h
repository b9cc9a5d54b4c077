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
  // Tools that run at the same time, each with operation numbers of its own.
  enum class User : std::uint8_t { kRestore, kSchedule, kLargeValue };

  // Everything borrowed outlives this.
  BackupClient(io::World& world, const RunOptions& options, Cluster& cluster, Verdict& verdict, Probes& probes,
               User user);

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
  std::uint64_t last_operation_;
  ApiClients api_;  // last: no callback runs once this is gone
};

}  // namespace metasrv::sim
