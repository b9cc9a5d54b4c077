#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "node/client_api.h"
#include "node/driver/raft_driver.h"

namespace metasrv::node {

// Gives leadership away (thesis §3.10): because an operator wants it, before the node stops, or because its disk can
// not keep up with what a leader owes to the others or is full. Consensus does the transfer; this decides when, and to
// whom.
class LeadershipTransfer {
 public:
  // `pending_writes`: writes that this node has accepted and not answered yet.
  LeadershipTransfer(Context& context, RaftDriver& driver, std::function<std::size_t()> pending_writes);

  // Starts a transfer to `to`, or to the next voter in ascending id order that can lead (administration.md §2.5).
  [[nodiscard]] TransferReply Trigger(std::optional<NodeId> to);

  // Calls `done` once this node may stop without being missed: another node leads and everything that was accepted is
  // answered; or when that can not be had within two election timeouts. At once when it does not lead.
  void Leave(std::function<void()> done);

  // Each of these transfers leadership if that would help (docs/decisions/0046).
  void OnLowSpace();
  void OnLogWritten();
  // The oldest write has been outstanding for `waited`; 0: there is none.
  void OnLogWaited(Duration waited);
  void OnTimeoutNow(const TimeoutNow& order);

  // This node must not lead any more: calls `done` once another one does, or when nobody took over within an election
  // timeout. At once when it does not lead.
  void MakeWay(std::function<void()> done);

  void OnTransferDone(const TransferDone& done);
  // Everything that was fed has been worked off.
  void OnQuiet();
  void Stop();

  // Of the last transfer.
  [[nodiscard]] HandOverReason reason() const { return reason_; }

 private:
  void Start(HandOverReason reason, std::optional<NodeId> to);
  void Yield(HandOverReason reason, NodeId to);
  // The slowness may come from leading itself, and would then follow the leadership.
  [[nodiscard]] bool MayBeSlowFromLeading() const;
  [[nodiscard]] Duration Probation() const;
  // Also tracks `slower_since_`.
  [[nodiscard]] std::optional<NodeId> FindFaster();
  void LeaveStep();
  void FinishLeaving();
  void FinishMakingWay();

  Context& context_;
  RaftDriver& driver_;
  std::function<std::size_t()> pending_writes_;
  Timer timer_;
  std::function<void()> left_;  // set while the node is leaving
  Instant leave_deadline_;
  std::optional<Instant>
      lingers_until_;  // another node leads: until then requests that come to the old address are served
  std::optional<RequestId> transfer_;  // the one that runs
  HandOverReason reason_{};
  bool nobody_takes_over_ = false;
  std::optional<Instant> slower_since_;  // than a quorum
  std::optional<Instant> yielded_at_;
  std::uint32_t timeouts_ = 0;  // of this node's last transfers, in a row
  std::uint32_t streak_ = 0;    // of the last TimeoutNow that this node got ...
  Instant streak_at_;           // ... and when
  Timer way_timer_;
  std::function<void()> made_way_;  // set while it makes way
};

}  // namespace metasrv::node
