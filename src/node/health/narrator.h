#pragma once

#include <optional>
#include <string>

#include "node/health/leadership_transfer.h"

namespace metasrv::node {

// Logs each change of the leader with its cause, and each change of the membership. An unplanned loss of the leader is
// a warning, and so is the next leader, so that a log of that level shows when the incident has ended.
class Narrator {
 public:
  Narrator(const Context& context, const RaftDriver& driver, const LeadershipTransfer& transfer)
      : context_(context), driver_(driver), transfer_(transfer) {}

  // Before Raft gets the message.
  void OnMessage(NodeId from, const Message& message);
  void OnLeaderDisconnected() { is_disconnected_ = true; }
  void OnView(const RaftView& view);
  void OnMembership(const Entry& entry);

 private:
  struct Loss {
    std::string cause;
    bool is_planned = false;
  };
  [[nodiscard]] Loss WhySteppedDown(const RaftView& view) const;
  [[nodiscard]] Loss WhyLeaderLost(const RaftView& view) const;
  void Log(std::string line) const;

  const Context& context_;
  const RaftDriver& driver_;
  const LeadershipTransfer& transfer_;
  RaftView last_;
  Term transfer_term_;  // that the last transfer of another leader was to begin
  bool is_disconnected_ = false;
  bool has_incident_ = false;
};

}  // namespace metasrv::node
