#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "node/exit.h"
#include "node/node.h"
#include "server/archive_service/monitor.h"
#include "server/health/findings.h"
#include "server/options.h"
#include "server/platform.h"
#include "server/step.h"

namespace metasrv::server {

// One databend-meta from its start to its stop: a node with its ports, archive and admin API. The program, the
// simulator and the tests run this class, each on its own Platform. Lives on the platform's loop.
class Server {
 public:
  // These callbacks run on the loop, possibly from inside the node. They may call only the accessors of the server.
  struct Events {
    std::function<void(Step step)> on_step;  // announces a step, which runs in a later task of the loop
    std::function<void(const std::string& line)> on_progress;
    // Reports that the server stops because of a failure. Once a stop has begun, this is called only if the data
    // directory cannot be replaced.
    std::function<void(const node::Exit& exit)> on_failure;
  };

  // Begins to start the server. `platform` outlives the server.
  Server(ServerOptions options, Platform& platform, Events events);
  // Destroying the server before Step::kEnd amounts to a crash. Requires: the loop runs no more tasks, and the lanes
  // are idle.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Begins a graceful stop, unless the server is stopping already; it may first wait for ServerOptions::stop_wait.
  // After Step::kEnd the caller stops the loop.
  void Stop();
  // Requires: the update leaves GateOptions::setup as it is.
  void ReplaceCredentials(AccessUpdate update);

  // Null before Step::kStartNode.
  [[nodiscard]] node::Node* node();
  // Returns the status of the archive, or nullopt before Step::kStartNode and while the archive is off.
  [[nodiscard]] std::optional<ArchiveReport> archive();
  // Returns the health findings from the last poll of the members. Requires: node() is not null.
  [[nodiscard]] std::vector<Finding> findings() const;

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv::server
