#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/offline/history/key_write.h"
#include "ctl/offline/history/live_cluster.h"
#include "ctl/offline/history/write_order.h"

namespace metasrv::ctl {

// Orders the pending writes of an undo, and builds their transactions.
//
// An owner is restored before its targets, and deleted after them. So a cascade never deletes a key on behalf of the
// undo, and each transaction leaves a state from which the same command can go on. Keys that depend on each other in a
// cycle share one transaction. Cascade operations fail silently, so conditions guard all that they rely on.
class UndoWrites {
 public:
  struct Limit {
    std::size_t keys;
    std::size_t bytes;
  };

  // Returns how many of the first `writes` fit into one transaction, but at least 1.
  [[nodiscard]] static std::size_t CountWithin(std::span<const KeyWrite> writes, Limit limit);

  explicit UndoWrites(const UndoPlan& plan) : plan_(plan) {}

  // Lists the targets of the owners that are to be deleted, and orders the writes. Must be called once, and first.
  // `pending` is in key order.
  [[nodiscard]] CommandResult Prepare(LiveCluster& cluster, std::vector<KeyWrite> pending, LiveOwners owners);
  // Why the writes would not restore a cascade, or would delete other keys: one line for each key. Unless this is
  // empty, no transaction may be built.
  [[nodiscard]] const std::vector<std::string>& obstacles() const { return obstacles_; }

  [[nodiscard]] std::span<const KeyWrite> all() const { return writes_; }
  // The writes that cannot be spread over several transactions.
  [[nodiscard]] std::span<const KeyWrite> cycles() const {
    return all().subspan(cycles_begin_, cycles_end_ - cycles_begin_);
  }
  [[nodiscard]] std::size_t done() const { return done_; }
  [[nodiscard]] bool uses_cascade_operations() const;

  // Returns how many writes the next transaction has if the undo is done in steps.
  [[nodiscard]] std::size_t NextStep(Limit limit) const;
  // Returns the transaction for the next `count` writes.
  [[nodiscard]] meta::TxnRequest Transaction(std::size_t count) const;
  // Takes the reply to that transaction, whose conditions have held. Errors: an operation was without effect.
  [[nodiscard]] CommandResult Commit(std::size_t count, const meta::TxnRequest& request, const meta::TxnReply& reply);

 private:
  // The links of an owner that is to be deleted.
  struct Links {
    std::uint64_t count = 0;
    std::vector<std::size_t> targets = {};            // the writes of their targets; valid until these are ordered
    std::map<std::string, std::uint64_t> stale = {};  // the seq of each link whose target is gone or bound elsewhere
  };

  // Returns writes_.size() if the key is not pending. Requires: the writes are not ordered yet.
  [[nodiscard]] std::size_t IndexOf(std::string_view key) const;
  [[nodiscard]] CommandResult ListTargets(LiveCluster& cluster, std::vector<std::size_t> deleted);
  [[nodiscard]] std::expected<Links, std::string> ListLinks(LiveCluster& cluster, const KeyWrite& owner);
  [[nodiscard]] WriteOrder Order() const;
  [[nodiscard]] std::vector<std::size_t> TakenAlongInCycles(const WriteOrder& order) const;
  void CheckOwnerOf(const KeyWrite& write);
  void AddConditions(const KeyWrite& write, meta::TxnRequest& transaction) const;

  const UndoPlan& plan_;
  std::vector<KeyWrite> writes_;
  LiveOwners owners_;
  std::map<std::uint64_t, Links> links_;  // by the owner's live id
  std::vector<std::string> obstacles_;
  std::size_t cycles_begin_ = 0;
  std::size_t cycles_end_ = 0;
  std::size_t done_ = 0;
};

// Adds the condition that the key has this seq, or is absent if it is 0.
void AddSeqCondition(meta::TxnRequest& transaction, const std::string& key, std::uint64_t seq);

}  // namespace metasrv::ctl
