#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "log.pb.h"

namespace metasrv::server::top {

// Holds the first few distinct keys or prefixes of one call, and whether the call's conditions held. Tracker reuses the
// object from call to call.
class CallKeys {
 public:
  static constexpr std::size_t kKeysMax = 16;
  // A longer key is truncated.
  static constexpr std::size_t kKeyBytesMax = 256;

  // Prepares for a new call, of which at most `keys_max` keys are kept. Requires: keys_max <= kKeysMax.
  void Reset(std::size_t keys_max);
  // Forgets the keys, and frees the buffer if it is larger than most calls need.
  void Shrink();

  void AddRead(std::span<const std::string> keys);
  // Adds the keys of the first branch's conditions, then those of the operations.
  void AddWrite(const pb::Command& command);
  void SetApplied(const pb::AppliedState& reply);

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::string_view operator[](std::size_t index) const;
  // Returns the number of leading keys that belong to the call's conditions if those failed, and 0 if they held.
  [[nodiscard]] std::size_t failed_conditions() const { return has_failed_ ? conditions_ : 0; }

 private:
  // Each overload adds the keys of its argument, and returns whether more keys are wanted.
  bool Add(std::string_view key);
  bool Add(const meta::TxnCondition& condition) { return Add(condition.key()); }
  bool Add(const meta::BooleanExpression& expression);
  bool Add(const pb::Predicate& predicate);
  bool Add(const meta::TxnOp& operation);
  bool Add(const meta::ConditionalOperation& branch) { return AddAll(branch.operations()); }
  bool Add(const pb::KvTxnBranch& branch) { return AddAll(branch.operations()); }
  template <class Items>
  bool AddAll(const Items& items);

  void AddUpsert(const pb::UpsertKv& upsert);
  void AddTransaction(const meta::TxnRequest& txn);

  std::string bytes_;
  std::array<std::uint16_t, kKeysMax + 1> offsets_{};
  std::size_t size_ = 0;
  std::size_t keys_max_ = 0;
  std::size_t tries_left_ = 0;  // bounds the work for a call that repeats its keys
  std::size_t conditions_ = 0;  // the number of leading keys that come from conditions
  bool has_branches_ = false;   // the call is a Transaction with `operations`
  bool has_failed_ = false;
  // The range of sequence numbers that the condition of an upsert accepts.
  std::uint64_t seq_min_ = 0;
  std::uint64_t seq_max_ = 0;
};

// Returns `key` up to and including the first '/', or the whole key if it has none. In Databend's keys, this prefix
// names the kind of record.
[[nodiscard]] std::string_view PrefixOf(std::string_view key);

}  // namespace metasrv::server::top
