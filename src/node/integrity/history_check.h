#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>

#include "node/peers/peers.h"
#include "sm/epochs.h"

namespace metasrv::node {

// Keeps this node from following a leader of another history, which disks that were rolled back or a forced quorum can
// produce (docs/decisions/0051). At the first contact it holds the leader's message back, and sends its own epochs for
// comparison. If they diverge, the node stops and keeps its data.
class HistoryCheck {
 public:
  using Deliver = std::function<void(Decoded message)>;

  // `epochs`: of the recovered log. `deliver` gets the messages that may pass.
  HistoryCheck(Context& context, RaftDriver& driver, Peers& peers, sm::Epochs epochs, Deliver deliver);

  void OnMessage(Decoded message);
  void OnAppended(std::span<const Entry> entries);
  // A snapshot that ends with `last` has replaced the state. Requires: consensus has not been told yet.
  void OnInstalled(const LogId& last);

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

  void Hold(const Leadership& leadership, Decoded message);
  void Answer(NodeId from, const pb::HistoryQuery& query);
  void OnAnswer(const Leadership& leadership, const pb::HistoryAnswer& answer);
  void Accept(const Leadership& leadership);

  Context& context_;
  RaftDriver& driver_;
  Peers& peers_;
  sm::Epochs epochs_;  // of the whole log
  const Deliver deliver_;
  std::deque<Leadership> accepted_;  // the newest few
  std::optional<Held> held_;
};

// Adds `entry` to the epochs of a log.
void Append(const Entry& entry, sm::Epochs& epochs);

}  // namespace metasrv::node
