#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "node/peers/peers.h"
#include "node/requests/reads.h"
#include "sm/epochs.h"

namespace metasrv::node {

// Keeps divergent histories apart (docs/decisions/0051). Rolled-back disks or a forced quorum can leave a leader
// without committed entries, or give two different entries the same id. Nodes detect that by comparing their leader
// epochs (sm/epochs.h). Every message from a peer passes through this class before it reaches Raft.
//
// - A voter ignores a candidate that lacks the voter's committed entries.
// - A follower holds back a leader's first message, and sends its own epochs to the leader for comparison.
// - A leader that finds a divergence first confirms with a quorum that it still leads. Only then does it report the
//   divergence to the follower, which stops and keeps its data.
class HistoryCheck {
 public:
  using Deliver = std::function<void(Decoded message)>;

  // `epochs` are those of the recovered log. `deliver` receives the messages that pass the check.
  HistoryCheck(Context& context, RaftDriver& driver, Peers& peers, Reads& reads, sm::Epochs epochs, Deliver deliver);

  void OnMessage(Decoded message);
  void OnAppended(std::span<const Entry> entries);
  // Called when a snapshot that ends with `last` has replaced the state. Requires: Raft has not been notified yet.
  void OnInstalled(const LogId& last);
  // Called when Raft has ignored a message from the current leader because it contradicts the committed `entry`.
  void OnContradicted(const LogId& entry);

  [[nodiscard]] const sm::Epochs& epochs() const { return epochs_; }
  // Returns this node's epochs, for the comparison by any leader.
  [[nodiscard]] pb::HistoryQuery Query() const;
  // Compares the history of `node`, which is no member and so gets no message that would make it ask. Returns true if
  // it has diverged, and then reports that as to a follower. Requires: this node leads.
  bool Examine(NodeId node, const Endpoint& address, pb::HistoryQuery query);

  // Returns the candidate that this node has recently refused its vote because the candidate lacks a committed entry.
  [[nodiscard]] std::optional<NodeId> RefusedCandidate() const;

 private:
  // Identifies a leader by its term and its process instance, because a node that was rolled back may lead the same
  // term again.
  struct Leadership {
    Term term;
    std::uint64_t instance_id = 0;

    friend bool operator==(const Leadership&, const Leadership&) = default;
  };
  // A leader's message that is held back until the histories have been compared.
  struct Held {
    Leadership leadership;
    Decoded message;
  };
  // A committed entry that a leader has contradicted.
  struct Contradiction {
    Term term;  // the term of that leader
    LogId entry;
  };
  struct Refusal {
    NodeId candidate;
    Instant at;
  };

  // The voter's side.
  [[nodiscard]] std::optional<LogId> FindMissingEntry(const VoteRequest& request, const Decoded& message) const;
  void RefuseCandidate(NodeId candidate, const LogId& missing);

  // The follower's side.
  void Ask(NodeId leader, const Leadership& leadership);
  void Hold(const Leadership& leadership, Decoded message);
  void OnAnswer(const Leadership& leadership, const pb::HistoryAnswer& answer);
  void Accept(const Leadership& leadership);
  void Exit(Term term, const LogId& entry, std::vector<Endpoint> voters);

  // The leader's side.
  void Answer(NodeId from, const pb::HistoryQuery& query);
  void ReportDivergence(NodeId follower, pb::HistoryAnswer answer);
  [[nodiscard]] bool Leads(Term term) const { return driver_.leads() && driver_.view().term == term; }

  Context& context_;
  RaftDriver& driver_;
  Peers& peers_;
  Reads& reads_;
  sm::Epochs epochs_;  // the leader epochs of the whole log
  const Deliver deliver_;
  std::deque<Leadership> accepted_;  // the latest leaders that have passed the comparison
  std::optional<Held> held_;
  std::optional<Contradiction> contradiction_;
  std::optional<Refusal> refusal_;  // the latest refusal of a candidate
  std::set<NodeId> confirming_;     // diverged followers, while this leader confirms its leadership with a quorum
};

// Adds `entry` to the epochs of a log.
void Append(const Entry& entry, sm::Epochs& epochs);

}  // namespace metasrv::node
