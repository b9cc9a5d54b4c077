#pragma once

#include <expected>
#include <memory>
#include <string>

#include "archive/archiver/archiver.h"
#include "io/posix/thread_aside.h"
#include "server/archive/monitor.h"
#include "server/config/config.h"
#include "server/memory/budget.h"

namespace metasrv {

// The archiver of a serving node, with its object store and its threads.
class ArchiveService {
 public:
  // Everything borrowed outlives the service.
  struct Host {
    node::Node& node;
    const io::Clock& clock;
    io::EventLoop& loop;
    TraceSink& trace;
    std::uint64_t random_seed;
  };

  // Null while the archive is off. Touches no bucket, so a dead one never stops a start. Errors: text for the operator.
  [[nodiscard]] static std::expected<std::unique_ptr<ArchiveService>, std::string> Open(
      const server::Config& config, const server::MemoryPlan& memory, const Host& host);

  // On the loop:
  void Start();
  void Stop();
  server::ArchiveReport Report();

  // On another thread, while the node runs: uploads the last applied entries. Waits two seconds at most.
  void Drain();
  // After Stop: waits a second at most for the threads. False: a call hangs, and the destructor would wait for it.
  [[nodiscard]] bool WaitIdle();

 private:
  ArchiveService(const std::string& url, const archive::ArchiverOptions& options, const Host& host,
                 std::unique_ptr<io::ObjectStore> store, const std::optional<archive::Key>& key);
  void ObserveRegularly();

  const Host host_;
  const Duration observe_interval_;
  const std::unique_ptr<io::ObjectStore> store_;
  io::ThreadAside log_thread_{host_.loop, {.name = "archive-log"}};
  io::ThreadAside full_thread_{host_.loop, {.name = "archive-full", .in_background = true}};
  const std::unique_ptr<io::Aside> paced_full_thread_ = host_.node.Pace(full_thread_);
  archive::Archiver archiver_;
  server::ArchiveMonitor monitor_;
  node::Timer observe_timer_{host_.loop};
};

}  // namespace metasrv
