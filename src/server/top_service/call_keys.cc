#include "server/top_service/call_keys.h"

#include <algorithm>

#include "sm/operation_traits.h"

namespace metasrv::server::top {

void CallKeys::Reset(std::size_t keys_max) {
  constexpr std::size_t kTriesPerKey = 4;
  bytes_.clear();
  size_ = 0;
  keys_max_ = keys_max;
  tries_left_ = kTriesPerKey * keys_max;
  conditions_ = 0;
  has_failed_ = false;
}

void CallKeys::Shrink() {
  Reset(0);
  if (bytes_.capacity() > 4 * kKeyBytesMax) bytes_.shrink_to_fit();
}

std::string_view CallKeys::operator[](std::size_t index) const {
  return std::string_view(bytes_).substr(offsets_[index], offsets_[index + 1] - offsets_[index]);
}

bool CallKeys::Add(std::string_view key) {
  if (size_ == keys_max_ || tries_left_ == 0) return false;
  --tries_left_;
  key = key.substr(0, kKeyBytesMax);
  for (std::size_t i = 0; i < size_; ++i) {
    if ((*this)[i] == key) return true;
  }
  if (bytes_.size() > 3 * kKeyBytesMax) bytes_.reserve(kKeysMax * kKeyBytesMax);  // doubling could exceed this size
  bytes_ += key;
  offsets_[++size_] = static_cast<std::uint16_t>(bytes_.size());
  return size_ < keys_max_;
}

template <class Items>
bool CallKeys::AddAll(const Items& items) {
  return std::all_of(items.begin(), items.end(), [this](const auto& item) { return this->Add(item); });
}

bool CallKeys::Add(const meta::BooleanExpression& expression) {
  return AddAll(expression.conditions()) && AddAll(expression.sub_expressions());
}

bool CallKeys::Add(const pb::Predicate& predicate) {
  if (predicate.has_leaf()) return Add(predicate.leaf());
  return AddAll(predicate.has_any() ? predicate.any().children() : predicate.all().children());
}

bool CallKeys::Add(const meta::TxnOp& operation) {
  if (const auto written = sm::WrittenBy(operation)) return Add(*written->key);
  if (operation.has_get()) return Add(operation.get().key());
  if (operation.has_delete_()) return Add(operation.delete_().key());
  if (operation.has_delete_by_prefix()) return Add(operation.delete_by_prefix().prefix());
  return !operation.has_delete_first() || Add(operation.delete_first().prefix());
}

void CallKeys::AddRead(std::span<const std::string> keys) { AddAll(keys); }

void CallKeys::AddWrite(const pb::Command& command) {
  if (command.has_upsert_kv()) return AddUpsert(command.upsert_kv());
  if (command.has_transaction()) return AddTransaction(command.transaction());
  const auto& branches = command.kv_transaction().branches();
  if (!branches.empty()) Add(branches[0].predicate());
  conditions_ = size_;
  AddAll(branches);
}

void CallKeys::AddUpsert(const pb::UpsertKv& upsert) {
  Add(upsert.key());
  conditions_ = size_;
  seq_min_ = upsert.seq().has_exact() ? upsert.seq().exact() : upsert.seq().ge();
  seq_max_ = upsert.seq().has_exact() ? upsert.seq().exact() : UINT64_MAX;
}

void CallKeys::AddTransaction(const meta::TxnRequest& txn) {
  has_branches_ = !txn.operations().empty();
  const bool wants_more = has_branches_ ? Add(txn.operations(0).predicate()) : AddAll(txn.condition());
  conditions_ = size_;
  if (wants_more && AddAll(txn.operations()) && AddAll(txn.if_then())) AddAll(txn.else_then());
}

void CallKeys::SetApplied(const pb::AppliedState& reply) {
  if (reply.has_kv()) {
    has_failed_ = reply.kv().prev().seq() < seq_min_ || reply.kv().prev().seq() > seq_max_;
  } else if (reply.has_transaction()) {
    has_failed_ =
        has_branches_ ? reply.transaction().execution_path() != "operation:0" : !reply.transaction().success();
  } else {
    has_failed_ = !reply.kv_transaction().has_executed_branch() || reply.kv_transaction().executed_branch() != 0;
  }
}

std::string_view PrefixOf(std::string_view key) {
  const std::size_t slash = key.find('/');
  return slash == std::string_view::npos ? key : key.substr(0, slash + 1);
}

}  // namespace metasrv::server::top
