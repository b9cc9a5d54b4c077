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

// Keeps the histories apart that rolled-back disks or a forced quorum can produce (docs/decisions/0051). Every message
// of a peer passes it on its way to Raft.
//
// - A voter ignores a candidate that lacks its committed entries.
// - A follower holds back a leader's first message, and sends its own epochs for comparison.
// - A leader that finds a divergence first confirms with a quorum that it still leads. Only then does it convict the
//   follower, which stops and keeps its data.
class HistoryCheck {
 public:
  using Deliver = std::function<void(Decoded message)>;

  // `epochs`: of the recovered log. `deliver` gets the messages that may pass.
  HistoryCheck(Context& context, RaftDriver& driver, Peers& peers, Reads& reads, sm::Epochs epochs, Deliver deliver);

  void OnMessage(Decoded message);
  void OnAppended(std::span<const Entry> entries);
  // A snapshot that ends with `last` has replaced the state. Requires: consensus has not been told yet.
  void OnInstalled(const LogId& last);
  // Raft has ignored a message of the present term's leader, which contradicts the committed `entry`.
  void OnContradicted(const LogId& entry);

  // A node that has lately asked for this node's vote in vain, because it lacks a committed entry.
  [[nodiscard]] std::optional<NodeId> RefusedCandidate() const;

 private:
  // One term of one process: a node that was rolled back may lead the same term again.
  struct Leadership {
    Term term;
    std::uint64_t life = 0;

    friend bool operator==(const Leadership&, const Leadership&) = default;
  };
  struct Held {
    Leadership leadership;
    Decoded message;
  };
  struct Contradiction {
    Term term;  // of the leader
    LogId entry;
  };
  struct Refusal {
    NodeId candidate;
    Instant at;
  };

  // As a voter.
  [[nodiscard]] std::optional<LogId> FindMissingEntry(const VoteRequest& request, const Decoded& message) const;
  void RefuseCandidate(NodeId candidate, const LogId& missing);

  // As a follower.
  void Ask(NodeId leader, const Leadership& leadership);
  void Hold(const Leadership& leadership, Decoded message);
  void OnAnswer(const Leadership& leadership, const pb::HistoryAnswer& answer);
  void Accept(const Leadership& leadership);
  void Exit(Term term, const LogId& entry, std::vector<Endpoint> voters);

  // As a leader.
  void Answer(NodeId from, const pb::HistoryQuery& query);
  void Convict(NodeId follower, pb::HistoryAnswer answer);
  [[nodiscard]] bool Leads(Term term) const { return driver_.leads() && driver_.view().term == term; }

  Context& context_;
  RaftDriver& driver_;
  Peers& peers_;
  Reads& reads_;
  sm::Epochs epochs_;  // of the whole log
  const Deliver deliver_;
  std::deque<Leadership> accepted_;  // the newest few
  std::optional<Held> held_;
  std::optional<Contradiction> contradiction_;
  std::optional<Refusal> refusal_;  // the latest one
  std::set<NodeId> confirming_;     // followers whose conviction waits for a quorum
};

// Adds `entry` to the epochs of a log.
void Append(const Entry& entry, sm::Epochs& epochs);

}  // namespace metasrv::node
