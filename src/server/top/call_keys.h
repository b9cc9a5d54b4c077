#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "log.pb.h"

namespace metasrv::server::top {

// The first distinct keys or prefixes of one call, and whether its conditions held. Reused from call to call.
class CallKeys {
 public:
  static constexpr std::size_t kKeysMax = 16;
  // A longer key is truncated.
  static constexpr std::size_t kKeyBytesMax = 256;

  // Starts a call, of which `keys_max` keys are kept. Requires: keys_max <= kKeysMax.
  void Reset(std::size_t keys_max);
  // Frees a buffer that is larger than most calls need, and forgets the keys.
  void Shrink();

  void AddRead(std::span<const std::string> keys);
  // Adds the keys of the first branch's conditions, then those of the operations.
  void AddWrite(const pb::Command& command);
  void SetApplied(const pb::AppliedState& reply);

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::string_view operator[](std::size_t index) const;
  // This many of the first keys are named by conditions that did not hold together.
  [[nodiscard]] std::size_t failed_conditions() const { return has_failed_ ? conditions_ : 0; }

 private:
  // Each returns whether more keys are wanted.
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
  std::size_t conditions_ = 0;
  bool has_branches_ = false;  // a Transaction with `operations`
  bool has_failed_ = false;
  // The seqs that an upsert accepts.
  std::uint64_t seq_min_ = 0;
  std::uint64_t seq_max_ = 0;
};

// Up to and including the first '/', which in Databend's keys names the kind of record; without one, the whole key.
[[nodiscard]] std::string_view PrefixOf(std::string_view key);

}  // namespace metasrv::server::top
