#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "archive/archiver/archiver.h"
#include "server/archive/monitor.h"
#include "server/options.h"
#include "server/platform.h"

namespace metasrv::server {

// The archiver of a server, with its monitor. Lives on the loop.
class ArchiveService {
 public:
  // May be called off the loop. Everything borrowed outlives this.
  ArchiveService(const ArchiveOptions& options, Platform& platform, node::Node& node, TraceSink& trace,
                 const archive::Bucket& bucket);

  void Start();
  void Drain(std::function<void()> done) { archiver_.Drain(std::move(done)); }
  void Stop();
  ArchiveReport Report();

 private:
  void ObserveRegularly();

  const io::Clock& clock_;
  const Duration observe_interval_;
  io::ObjectStore& store_;
  const std::unique_ptr<io::Aside> full_lane_;
  archive::Archiver archiver_;
  ArchiveMonitor monitor_;
  node::Timer timer_;
};

}  // namespace metasrv::server
