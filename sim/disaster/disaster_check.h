#pragma once

#include <map>
#include <set>
#include <utility>

#include "sim/checkers/node_observer.h"
#include "sim/cluster/cluster.h"
#include "sim/disaster/log_chains.h"

namespace metasrv::sim {

inline constexpr Property kMajorityServesOn = {
    "a serving majority goes on serving",
    "Whichever minority starts, no node of a serving majority is convicted of another history. Only a leader that has "
    "committed in its term convicts.",
    "docs/decisions/0051"};

// The checker of disaster runs. It verifies only what holds after any loss, corruption or rollback of directories.
class DisasterCheck final : public NodeObserver {
 public:
  // Everything borrowed outlives it.
  DisasterCheck(Cluster& cluster, Verdict& verdict, Probes& probes)
      : cluster_(cluster), verdict_(verdict), probes_(probes), chains_(verdict) {}

  // All nodes have reached each other for long enough to notice any divergence.
  void ExpectOneHistory() { expects_one_history_ = true; }

  // These machines are a majority that serves, and each has stored that. No disaster strikes until the next call.
  void ExpectToServeOn(NodeSet majority) { majority_ = std::move(majority); }
  void OnExit(NodeId machine, const node::Exit& exit);

  // A restore has made `image`, whose state no log gives.
  void OnImported(const DiskImage& image);

  void OnOpened(NodeId node, std::uint32_t incarnation, const io::LogContents& log,
                const std::optional<StateSeen>& state) override;
  void OnOpenedOutline(NodeId node, std::uint32_t incarnation, const io::LogContents& log,
                       const std::optional<StateSeen>& outline, const sm::Reader& lost) override;
  void OnLogIssued(NodeId node, const io::LogBatch& batch) override;
  void OnState(NodeId node, LogId last, std::uint64_t row_sum, bool installed) override;
  void OnTrace(NodeId node, const TraceEvent& event) override;
  void OnView(NodeId node, const node::ReadResult& view) override;
  void OnLeave(const io::Packet& packet) override;

 private:
  void Reset(NodeId node, const std::optional<LogChains::State>& state);
  // `node` is in the term of `leader`, which leads.
  [[nodiscard]] bool Follows(NodeId node, NodeId leader, Term term) const;

  Cluster& cluster_;
  Verdict& verdict_;
  Probes& probes_;
  LogChains chains_;
  std::set<std::pair<NodeId, Term>> leaderships_;
  NodeSet majority_;
  bool expects_one_history_ = false;
  std::map<NodeId, LogIndex> served_ends_;  // since then
};

}  // namespace metasrv::sim
