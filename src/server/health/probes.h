#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/context.h"
#include "server/health/report.h"
#include "stores/node_stores.h"

// What a node measures about itself, so that its health does not depend on the traffic of clients. All live on the
// loop.
namespace metasrv::server {

// Makes linearizable reads. Outlives the node.
class ReadProbe {
 public:
  // `on_outcome` may be called from inside the node. The references outlive this.
  ReadProbe(io::EventLoop& loop, const io::Clock& clock, std::function<void()> on_outcome)
      : loop_(loop), clock_(clock), on_outcome_(std::move(on_outcome)), timer_(loop) {}

  // Reads again and again from now on. Requires: the node has just registered, which a quorum has confirmed.
  void Start(node::Node& node);
  // Reads now. Calls `done` within Kubernetes' default probe timeout of one second; outcome() has the result then.
  void Read(node::Node& node, std::function<void()> done);
  [[nodiscard]] ReadOutcome outcome() const;

 private:
  void Schedule(node::Node& node, Duration pause);

  io::EventLoop& loop_;
  const io::Clock& clock_;
  const std::function<void()> on_outcome_;
  node::Timer timer_;
  Instant read_at_;
  ReadOutcome outcome_ = ReadOutcome::kUnknown;
};

// Checks that the files of the stores are still at their paths.
class FileProbe {
 public:
  // Does nothing while the last check runs. `loop` outlives `stores`.
  void Check(stores::NodeStores& stores, io::EventLoop& loop);
  [[nodiscard]] const std::optional<std::string>& error() const { return error_; }

 private:
  int overdue_ = 0;  // calls of Check since the running check began
  std::optional<std::string> error_;
  io::Lifetime lifetime_;
};

// Asks the nodes in `join` for their cluster, until one of them belongs to this node's. Outlives the node.
class JoinProbe {
 public:
  explicit JoinProbe(std::vector<Endpoint> join) : join_(std::move(join)) {}

  // `members`: of the last poll.
  void Check(node::Node& node, const std::vector<HealthReport>& members);
  // An address that has led to another cluster, while none has led to this one.
  [[nodiscard]] std::optional<std::string> foreign() const { return is_heeded_ ? std::nullopt : foreign_; }

 private:
  const std::vector<Endpoint> join_;
  bool is_heeded_ = false;
  std::optional<std::string> foreign_;
};

}  // namespace metasrv::server
