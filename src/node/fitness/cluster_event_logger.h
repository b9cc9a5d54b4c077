#pragma once

#include <optional>
#include <string>

#include "node/fitness/leadership_transfer.h"

namespace metasrv::node {

// Logs each leader change with its cause, and each membership change. An unplanned loss of the leader is logged as a
// warning. So is the election that follows, so that a log at warning level also shows when the incident ended.
class ClusterEventLogger {
 public:
  ClusterEventLogger(const Context& context, const RaftDriver& driver, const LeadershipTransfer& transfer)
      : context_(context), driver_(driver), transfer_(transfer) {}

  // Must be called before Raft receives `message`.
  void OnMessage(NodeId from, const Message& message);
  void OnLeaderDisconnected() { is_disconnected_ = true; }
  void OnView(const RaftView& view);
  void OnMembership(const Entry& entry);

 private:
  // Why a leadership has ended.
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
  Term transfer_term_;            // the term that the latest leadership transfer of another leader was to begin
  bool is_disconnected_ = false;  // the connection to the leader has closed
  bool has_incident_ = false;     // the last leader was lost unexpectedly, and has no successor yet
};

}  // namespace metasrv::node
