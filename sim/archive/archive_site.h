#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/writer/options.h"
#include "io/sim/bucket/sim_bucket.h"
#include "io/sim/sim_machine.h"
#include "sim/archive/archive_check.h"

namespace metasrv::sim {

[[nodiscard]] archive::ArchiverOptions ArchiverOptionsOf(const RunOptions& options);

// Of the key with this number.
[[nodiscard]] std::string KeyText(std::size_t number);

// The bucket that all machines of a run share, those of other clusters too, and its checker.
class ArchiveSite {
 public:
  // Everything borrowed outlives this.
  ArchiveSite(io::World& world, const RunOptions& options, Histories& histories, Verdict& verdict, Probes& probes);

  // For the process that is starting on `machine`.
  [[nodiscard]] archive::Bucket Connect(io::SimMachine& machine);

  // From its next start on, the configuration of this machine lacks the key.
  void SetKeyless(std::optional<NodeId> machine) { keyless_ = machine; }

  [[nodiscard]] io::SimBucket& bucket() { return bucket_; }
  [[nodiscard]] ArchiveCheck& check() { return check_; }

 private:
  const std::vector<archive::Key> keys_;
  std::optional<NodeId> keyless_;
  io::SimBucket bucket_;
  std::vector<std::unique_ptr<io::ObjectStore>> connections_;  // they outlive the jobs that a crash leaves behind
  ArchiveCheck check_;
};

}  // namespace metasrv::sim
