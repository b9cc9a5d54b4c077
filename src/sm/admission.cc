#include "sm/admission.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "sm/cascade_keys.h"
#include "sm/operation_traits.h"

namespace metasrv::sm {
namespace {

using Verdict = std::optional<InvalidWrite>;

// A long key is cut, because clients refuse a status of more than a few kilobytes and then report another code.
std::string Quoted(std::string_view key) {
  constexpr std::size_t kShownBytesMax = 1024;
  std::size_t length = std::min(key.size(), kShownBytesMax);
  while (length < key.size() && (static_cast<unsigned char>(key[length]) >> 6U) == 2) --length;
  return fmt::format("{:?}{}", key.substr(0, length), length < key.size() ? "…" : "");
}

InvalidWrite Reserved(std::string_view what, std::string_view key) {
  return {std::string(what) + " " + Quoted(key), "keys under __fd_cascade/ are reserved for cascade links"};
}

Verdict CheckKey(std::string_view what, std::string_view key) {
  return IsReservedKey(key) ? Verdict(Reserved(what, key)) : std::nullopt;
}

Verdict CheckPrefix(std::string_view what, std::string_view prefix) {
  return kLinkPrefix.starts_with(prefix) ? Reserved(what, prefix) : CheckKey(what, prefix);
}

Verdict CheckOwner(const std::string& operation, const meta::KeyLookup& owner) {
  if (owner.key().empty()) return InvalidWrite{operation, "owner key is empty"};
  if (IsReservedKey(owner.key())) return Reserved(operation + " owner", owner.key());
  if (!owner.has_match_seq() || owner.match_seq() != 0) return std::nullopt;
  return InvalidWrite{operation,
                      "owner " + Quoted(owner.key()) + " with match_seq=0 must not exist, but an owner must exist"};
}

Verdict Check(const meta::PutSequential& put) {
  if (auto verdict = CheckKey("PutSequential prefix", put.prefix())) return verdict;
  if (auto verdict = CheckKey("PutSequential sequence_key", put.sequence_key())) return verdict;
  return put.has_owner() ? CheckOwner("PutSequential", put.owner()) : std::nullopt;
}

Verdict Check(const meta::EnableCascade& enable) {
  return enable.has_owner() ? CheckOwner("EnableCascade", enable.owner())
                            : InvalidWrite{"EnableCascade", "owner is missing"};
}

Verdict Check(const meta::PutCascadeKey& put) {
  const std::string name = "PutCascadeKey";
  if (!put.has_target()) return InvalidWrite{name, "target is missing"};
  if (!put.has_owner()) return InvalidWrite{name, "owner is missing"};
  const std::string& target = put.target().key();
  if (target.empty()) return InvalidWrite{name, "target key is empty"};
  if (auto verdict = CheckKey("PutCascadeKey target", target)) return verdict;
  if (auto verdict = CheckOwner(name, put.owner())) return verdict;
  if (target != put.owner().key()) return std::nullopt;
  return InvalidWrite{name, "target and owner are the same key " + Quoted(target)};
}

Verdict Check(const meta::TxnOp& operation) {
  switch (operation.request_case()) {
    case meta::TxnOp::kPut: return CheckKey("Put", operation.put().key());
    case meta::TxnOp::kDelete: return CheckKey("Delete", operation.delete_().key());
    case meta::TxnOp::kFetchIncreaseU64: return CheckKey("FetchIncreaseU64", operation.fetch_increase_u64().key());
    case meta::TxnOp::kDeleteByPrefix: return CheckPrefix("DeleteByPrefix", operation.delete_by_prefix().prefix());
    case meta::TxnOp::kDeleteFirst: return CheckPrefix("DeleteFirst", operation.delete_first().prefix());
    case meta::TxnOp::kPutSequential: return Check(operation.put_sequential());
    case meta::TxnOp::kEnableCascade: return Check(operation.enable_cascade());
    case meta::TxnOp::kPutCascadeKey: return Check(operation.put_cascade_key());
    case meta::TxnOp::kGet:
    case meta::TxnOp::REQUEST_NOT_SET: break;
  }
  return std::nullopt;
}

}  // namespace

std::optional<InvalidWrite> WhyNotAdmitted(const pb::Command& command) {
  if (command.has_upsert_kv()) {
    const pb::UpsertKv& upsert = command.upsert_kv();
    if (!upsert.value().has_as_is()) return CheckKey("UpsertKV", upsert.key());
    return InvalidWrite{"upsert of key " + Quoted(upsert.key()), "Operation::AsIs is no longer supported"};
  }
  Verdict first;
  const bool has_unknown = AnyOperation(command, [&first](const meta::TxnOp& operation) {
    if (!first) first = Check(operation);
    return operation.request_case() == meta::TxnOp::REQUEST_NOT_SET;
  });
  return has_unknown ? InvalidWrite{"", "TxnOp has no request: the operation is not known to this server"} : first;
}

}  // namespace metasrv::sm
