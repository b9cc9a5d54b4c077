#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "lifecycle/lifecycle.h"
#include "node/context.h"
#include "node/driver/raft_driver.h"
#include "node/wire.h"

namespace metasrv::node {

// Keeps out what is not meant for this node: messages for another id and messages of another cluster (decision 0013).
// The operator hears of each sender and cause once.
class IdentityGuard {
 public:
  IdentityGuard(const Context& context, const RaftDriver& driver) : context_(context), driver_(driver) {}

  enum class Verdict : std::uint8_t {
    kAdmitted,
    kMisrouted,  // it is for another node, or from this one
    kEarly,      // this node does not know its cluster yet
    kForeign,    // it is from another cluster
  };
  [[nodiscard]] Verdict Check(const Decoded& message, const lifecycle::Lifecycle& lifecycle);

  // What to tell the sender of `message`, whose data directory has been replaced in the cluster by that of another
  // process under the same id; nothing when that is not known for sure. `known`: where the member is reached.
  [[nodiscard]] std::optional<pb::Displaced> WhyDisplaced(const Decoded& message,
                                                          const std::optional<Endpoint>& known) const;
  // Whether `displaced` speaks of this process, and nothing newer is known here.
  [[nodiscard]] bool IsDisplaced(const pb::Displaced& displaced) const;

  // The leader of another cluster that has lately treated this node as a member.
  [[nodiscard]] std::optional<std::string> ForeignLeader() const;

  // Tells the operator of disks that do not count.
  void OnTrace(const TraceEvent& event);

 private:
  void WarnOnce(NodeId from, const std::string& cause);

  const Context& context_;
  const RaftDriver& driver_;
  std::set<std::pair<NodeId, std::string>> warned_;
  std::string foreign_leader_;
  Instant foreign_leader_until_;
};

// For the operator: what to do about a disk that the cluster does not count on. `node` is the one that has it.
[[nodiscard]] std::string DescribeRefusedDisk(NodeId node);

}  // namespace metasrv::node
