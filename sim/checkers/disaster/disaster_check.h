#pragma once

#include <map>
#include <set>
#include <utility>

#include "sim/checkers/disaster/log_chains.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {

inline constexpr Property kMajorityServesOn = {
    "a serving majority goes on serving",
    "Whichever minority starts, no node of a serving majority is convicted of another history. Only a leader that has "
    "committed in its term convicts.",
    "docs/decisions/0051"};

inline constexpr Property kEmptyStoreYields = {
    "an empty store yields to its cluster",
    "A node that has bootstrapped itself, and never had a peer, serves nothing while it is connected to a cluster that "
    "records another directory for it.",
    "docs/recover/lost-node.md"};

inline constexpr Property kRemovalIsReal = {
    "only a removed node is called removed",
    "A cluster that has lost the entry which added a node does not tell that node that it was removed.",
    "docs/decisions/0053"};

// The checker of disaster runs. It verifies only what holds after any loss, corruption or rollback of directories.
class DisasterCheck final : public ClusterObserver {
 public:
  // All reference arguments must outlive this object.
  DisasterCheck(Cluster& cluster, Verdict& verdict, Probes& probes)
      : cluster_(cluster), verdict_(verdict), probes_(probes), chains_(verdict) {}

  // From now on, all nodes of a cluster must serve one history. Requires: they have been connected for long enough to
  // notice any divergence.
  void ExpectOneHistory() { expects_one_history_ = true; }

  // From now on, no node of `majority` may exit as diverged. Requires: these machines are a serving majority, each has
  // stored a commit of the leader's term, and no disaster strikes until the next call.
  void ExpectMajorityToServe(NodeSet majority) { majority_ = std::move(majority); }

  // Registers the state of `image`, which follows from no known log.
  void OnSalvaged(const DiskImage& image) override;
  void OnOpened(NodeId node, const OpenedStores& stores) override;
  void OnExiting(NodeId machine, const std::optional<node::Exit>& failure) override;
  void OnLogIssued(NodeId node, const io::LogBatch& batch) override;
  void OnState(NodeId node, LogId last, std::uint64_t row_sum, bool installed) override;
  void OnTrace(NodeId node, const TraceEvent& event) override;
  void OnReadServed(NodeId node, std::uint64_t operation, const node::ReadResult& view) override;
  void OnPacketArrived(const io::Packet& packet) override;
  void OnMessageSent(const io::Packet& packet, const pb::PeerMessage& message) override;

 private:
  void Reset(NodeId node, const std::optional<LogChains::State>& state);
  void OnOpenedOutline(NodeId node, const io::LogContents& log, const sm::Reader& lost);
  void CheckNotClaimed(NodeId node);
  // Returns whether `leader` leads in `term`, and `node` is running in that term too.
  [[nodiscard]] bool Follows(NodeId node, NodeId leader, Term term) const;

  Cluster& cluster_;
  Verdict& verdict_;
  Probes& probes_;
  LogChains chains_;
  std::set<std::pair<NodeId, Term>> leaderships_;  // Each node with the terms that it has led.
  std::map<ClusterId, bool> has_had_peers_;        // The keys are the clusters that a node has bootstrapped.
  NodeSet majority_;
  bool expects_one_history_ = false;
  std::map<NodeId, LogIndex> served_ends_;  // The applied end of each node's last read since ExpectOneHistory.
};

}  // namespace metasrv::sim
