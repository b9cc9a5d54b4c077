#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/context.h"
#include "report/member.h"
#include "stores/open/node_stores.h"

// Probes with which a node tests itself, so that its reported health does not depend on client traffic. All of them
// live on the loop.
namespace metasrv::server {

// Periodically makes a linearizable read, to test whether this node can serve reads. Outlives the node.
class ReadProbe {
 public:
  // `on_outcome` may be called from inside the node. `loop` and `clock` outlive this object.
  ReadProbe(io::EventLoop& loop, const io::Clock& clock, std::function<void()> on_outcome)
      : loop_(loop), clock_(clock), on_outcome_(std::move(on_outcome)), timer_(loop) {}

  // Starts the periodic reads, and assumes success until the first one ends. Requires: the node has just registered,
  // which a quorum has confirmed.
  void Start(node::Node& node);
  // Reads immediately. Calls `done` within Kubernetes' default probe timeout of one second, after which outcome() has
  // the result.
  void Read(node::Node& node, std::function<void()> done);
  [[nodiscard]] pb::ReadOutcome outcome() const;

 private:
  void Schedule(node::Node& node, Duration pause);

  io::EventLoop& loop_;
  const io::Clock& clock_;
  const std::function<void()> on_outcome_;
  node::Timer timer_;
  Instant read_at_;
  pb::ReadOutcome outcome_ = pb::READ_UNKNOWN;
};

// Checks that the files of the stores are still at their paths.
class FileProbe {
 public:
  // Starts a check, unless the previous one is still running. `loop` outlives `stores`.
  void Check(stores::NodeStores& stores, io::EventLoop& loop);
  [[nodiscard]] const std::optional<std::string>& error() const { return error_; }

 private:
  int overdue_ = 0;  // calls of Check since the running check began
  std::optional<std::string> error_;
  io::Lifetime lifetime_;
};

// Measures the size of the durable state in the background, because that may read every table file.
class SizeProbe {
 public:
  // Called at every poll. `state` outlives `executor`.
  void Check(const stores::StateStore& state, io::Executor& executor);
  [[nodiscard]] std::optional<std::uint64_t> bytes() const { return bytes_; }

 private:
  std::uint64_t polls_ = 0;
  bool is_running_ = false;
  std::optional<std::uint64_t> bytes_;
  io::Lifetime lifetime_;
};

// Detects a node that belongs to a different cluster from the nodes in its `join` setting. It asks those nodes for
// their cluster until one of them is in this node's cluster, and again while this node has no leader, because the
// operator may have moved that member to the other cluster. Outlives the node.
class JoinProbe {
 public:
  explicit JoinProbe(std::vector<Endpoint> join) : join_(std::move(join)) {}

  // `members` are the reports of the last poll.
  void Check(node::Node& node, const report::Members& members);
  // Returns an address in `join` that leads to another cluster.
  [[nodiscard]] std::optional<std::string> foreign() const { return IsSettled() ? std::nullopt : foreign_; }

 private:
  [[nodiscard]] bool IsSettled() const { return has_found_own_cluster_ && has_leader_; }

  const std::vector<Endpoint> join_;
  bool has_found_own_cluster_ = false;  // an address in `join` has led to another member of this cluster
  bool has_leader_ = false;             // as of the last poll
  std::optional<std::string> foreign_;
};

}  // namespace metasrv::server
