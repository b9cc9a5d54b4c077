#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "node/exit.h"
#include "process/admin_port.h"
#include "server/config/config.h"
#include "server/memory/budget.h"

namespace metasrv {

// A serving node: the real world put together around server::Node's layers (docs/ARCHITECTURE.md). Every port is open
// and the node runs from Open to Close.
class MetaProcess {
 public:
  // What happens while it runs, reported from other threads.
  struct Events {
    std::function<void(const std::string& line)> progress;  // for the operator's terminal
    std::function<void()> bootstrap_ended;                  // Node::AfterBootstrap
    std::function<void()> registered;                       // at most once
    std::function<void(const node::Exit& exit)> fatal;      // the process should exit
  };

  // Opens the data directory alone, so that its state can be shown and judged. `admin_port` outlives the result.
  // Errors: text for the operator.
  [[nodiscard]] static std::expected<std::unique_ptr<MetaProcess>, std::string> Open(const server::Config& config,
                                                                                     const server::MemoryPlan& memory,
                                                                                     AdminPort& admin_port);
  ~MetaProcess();
  MetaProcess(const MetaProcess&) = delete;
  MetaProcess& operator=(const MetaProcess&) = delete;

  // The directory belongs to a node already.
  [[nodiscard]] bool initialised() const;

  // Starts the node, then opens the raft, admin and client ports (config-and-cli.md §5.1, steps 12 to 16). A node
  // that may bootstrap a cluster leaves the client port closed, because scripts take that port for readiness.
  // Errors: text for the operator; the process should exit.
  [[nodiscard]] std::expected<void, std::string> Start(Events events);

  // Joins and registers (steps 17, 18); the outcome is an event.
  void JoinAndRegister();

  // Opens the client port, unless Start has. Errors: as of Start.
  [[nodiscard]] std::expected<void, std::string> OpenClientPort();

  // Hands leadership over when this node leads, while everything goes on being served; returns when that is done or
  // when it can not be had in time (config-and-cli.md §6.11).
  void HandOver();

  // Closes the ports, lets running calls end, stops the node and closes the stores. Idempotent.
  // Returns false when idle connections or a hanging archive still hold threads: the process must then end without
  // cleaning up.
  bool Close();

  // Closes, and empties the data directory before it gives up its lock. Errors: text for the operator; the process must
  // exit without cleaning up.
  [[nodiscard]] std::expected<void, std::string> CloseAndDiscard();

 private:
  struct Impl;
  // All of Close but the release of the data directory.
  bool CloseNode();
  explicit MetaProcess(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv
