#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "node/exit.h"
#include "node/node.h"
#include "server/archive/monitor.h"
#include "server/health/findings.h"
#include "server/options.h"
#include "server/platform.h"
#include "server/step.h"

namespace metasrv::server {

// One databend-meta from its start to its stop: a node with its ports, archive and admin API. The program, the
// simulator and the tests run this class, each on its own Platform. Lives on the platform's loop.
class Server {
 public:
  // Called on the loop, possibly from inside the node. They must not call back, except for the accessors.
  struct Events {
    std::function<void(Step step)> on_step;  // it runs in a later task of the loop
    std::function<void(const std::string& line)> on_progress;
    // The server stops by itself. Not after the steps of a stop have begun, unless its directory cannot be replaced.
    std::function<void(const node::Exit& exit)> on_failure;
  };

  // Begins the start. `platform` outlives the server.
  Server(ServerOptions options, Platform& platform, Events events);
  // Requires: the loop runs no more tasks, and the lanes are idle. Before Step::kEnd that is a crash.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Begins a graceful stop, unless the server is stopping already; it may first wait for ServerOptions::stop_wait.
  // After Step::kEnd the caller stops the loop.
  void Stop();

  // Null before Step::kStartNode.
  [[nodiscard]] node::Node* node();
  // None before Step::kStartNode, or while the archive is off.
  [[nodiscard]] std::optional<ArchiveReport> archive();
  // By the last poll of the members. Requires: node().
  [[nodiscard]] std::vector<Finding> findings() const;

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv::server
