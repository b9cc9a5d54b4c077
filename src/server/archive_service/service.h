#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "archive/writer/archiver.h"
#include "server/archive_service/monitor.h"
#include "server/options.h"
#include "server/platform.h"

namespace metasrv::server {

// Owns a server's archiver and its monitor. Runs on the event loop.
class ArchiveService {
 public:
  // The constructor may run on any thread. Every reference must outlive this object. Requires: the archive is enabled.
  ArchiveService(const ServerOptions& options, Platform& platform, node::Node& node, TraceSink& trace,
                 const archive::Bucket& bucket);

  void Start();
  void Drain(std::function<void()> done) { archiver_.Drain(std::move(done)); }
  void Stop();
  ArchiveReport Report();
  [[nodiscard]] const archive::Bucket& bucket() const { return bucket_; }

  // Checks that this node's log reaches the end of the archive. Errors: the archive has entries that the log lacks, or
  // cannot be listed.
  void CheckLogCoversArchive(std::function<void(std::expected<void, std::string>)> done);

 private:
  void ObserveRegularly();

  const io::Clock& clock_;
  const Duration observe_interval_;
  node::Node& node_;
  io::Executor& log_lane_;
  const archive::Bucket bucket_;
  io::Lifetime lifetime_;
  const std::unique_ptr<io::Executor> full_lane_;
  archive::Archiver archiver_;
  ArchiveMonitor monitor_;
  node::Timer timer_;
};

}  // namespace metasrv::server
