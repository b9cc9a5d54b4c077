#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "backup/writer/archiver.h"
#include "server/archive/monitor.h"
#include "server/options.h"
#include "server/platform.h"

namespace metasrv::server {

// The archiver of a server, with its monitor. Lives on the loop.
class ArchiveService {
 public:
  // May be called off the loop. Everything borrowed outlives this. Requires: the archive is on.
  ArchiveService(const ServerOptions& options, Platform& platform, node::Node& node, TraceSink& trace,
                 const archive::Bucket& bucket);

  void Start();
  void Drain(std::function<void()> done) { archiver_.Drain(std::move(done)); }
  void Stop();
  ArchiveReport Report();
  [[nodiscard]] const archive::Bucket& bucket() const { return bucket_; }

  // Errors: the archive has entries that this node's log lacks, or cannot be listed.
  void CheckLogHasAll(std::function<void(std::expected<void, std::string>)> done);

 private:
  void ObserveRegularly();

  const io::Clock& clock_;
  const Duration observe_interval_;
  node::Node& node_;
  io::Aside& log_lane_;
  const archive::Bucket bucket_;
  io::Lifetime lifetime_;
  const std::unique_ptr<io::Aside> full_lane_;
  archive::Archiver archiver_;
  ArchiveMonitor monitor_;
  node::Timer timer_;
};

}  // namespace metasrv::server
