#pragma once

#include <memory>
#include <vector>

#include "archive/archiver/archiver.h"
#include "io/sim/bucket/sim_bucket.h"
#include "io/sim/sim_aside.h"
#include "io/sim/sim_machine.h"
#include "sim/archive/archive_check.h"

namespace metasrv::sim {

// The archiver of one process, with its threads.
struct ArchiveProcess {
  ArchiveProcess(io::World& world, io::SimMachine& machine, const archive::ArchiverOptions& options, node::Node& node,
                 TraceSink& trace, archive::Bucket bucket, std::uint64_t seed);

  io::SimAside log_thread;
  io::SimAside full_thread;
  archive::Archiver archiver;
};

// The bucket that all machines of a run share, those of other clusters too, and its checker.
class ArchiveSite {
 public:
  // Everything borrowed outlives this.
  ArchiveSite(io::World& world, const RunOptions& options, Histories& histories, Verdict& verdict, Probes& probes);

  // Starts the archiver of a node that has just started on the machine `id`. Null when the archive is off.
  [[nodiscard]] std::unique_ptr<ArchiveProcess> Launch(NodeId id, io::SimMachine& machine, node::Node& node,
                                                       TraceSink& trace);

  [[nodiscard]] io::SimBucket& bucket() { return bucket_; }
  [[nodiscard]] ArchiveCheck& check() { return check_; }

 private:
  io::World& world_;
  const RunOptions& options_;
  const std::vector<archive::Key> keys_;
  io::SimBucket bucket_;
  std::vector<std::unique_ptr<io::ObjectStore>> connections_;  // they outlive the jobs that a crash leaves behind
  ArchiveCheck check_;
};

}  // namespace metasrv::sim
