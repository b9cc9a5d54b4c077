#include "sim/model/admission.h"

#include "sim/model/cascades.h"
#include "sim/model/operations.h"

namespace metasrv::sim {
namespace {

using Refusal = std::optional<std::string>;

std::string InvalidText(const std::string& subject, const std::string& reason) {
  return "InvalidArgument: " + subject + " source: " + reason;
}

std::string ReservedText(const std::string& subject, const std::string& key) {
  return InvalidText(subject + " \"" + key + "\"", "keys under __fd_cascade/ are reserved for cascade links");
}

Refusal RefusalOfKey(const std::string& subject, const std::string& key) {
  return key.starts_with(kLinks) ? Refusal(ReservedText(subject, key)) : std::nullopt;
}

Refusal RefusalOfPrefix(const std::string& subject, const std::string& prefix) {
  return kLinks.starts_with(prefix) ? ReservedText(subject, prefix) : RefusalOfKey(subject, prefix);
}

Refusal RefusalOfOwner(const std::string& operation, const meta::KeyLookup& owner) {
  if (owner.key().empty()) return InvalidText(operation, "owner key is empty");
  if (auto refusal = RefusalOfKey(operation + " owner", owner.key())) return refusal;
  if (!owner.has_match_seq() || owner.match_seq() != 0) return std::nullopt;
  return InvalidText(operation,
                     "owner \"" + owner.key() + "\" with match_seq=0 must not exist, but an owner must exist");
}

Refusal RefusalOfSequential(const meta::PutSequential& put) {
  if (auto refusal = RefusalOfKey("PutSequential prefix", put.prefix())) return refusal;
  if (auto refusal = RefusalOfKey("PutSequential sequence_key", put.sequence_key())) return refusal;
  return put.has_owner() ? RefusalOfOwner("PutSequential", put.owner()) : std::nullopt;
}

// Only a Transaction tells an absent lookup from one with an empty key.
Refusal RefusalOfBind(const meta::PutCascadeKey& bind, bool is_transaction) {
  const std::string name = "PutCascadeKey";
  const std::string& target = bind.target().key();
  if (is_transaction && !bind.has_target()) return InvalidText(name, "target is missing");
  if (is_transaction && !bind.has_owner()) return InvalidText(name, "owner is missing");
  if (target.empty()) return InvalidText(name, "target key is empty");
  if (auto refusal = RefusalOfKey(name + " target", target)) return refusal;
  if (auto refusal = RefusalOfOwner(name, bind.owner())) return refusal;
  if (target != bind.owner().key()) return std::nullopt;
  return InvalidText(name, "target and owner are the same key \"" + target + "\"");
}

Refusal RefusalOfOperation(const meta::TxnOp& operation, bool is_transaction) {
  switch (operation.request_case()) {
    case meta::TxnOp::kPut: return RefusalOfKey("Put", operation.put().key());
    case meta::TxnOp::kDelete: return RefusalOfKey("Delete", operation.delete_().key());
    case meta::TxnOp::kFetchIncreaseU64: return RefusalOfKey("FetchIncreaseU64", operation.fetch_increase_u64().key());
    case meta::TxnOp::kDeleteByPrefix: return RefusalOfPrefix("DeleteByPrefix", operation.delete_by_prefix().prefix());
    case meta::TxnOp::kDeleteFirst: return RefusalOfPrefix("DeleteFirst", operation.delete_first().prefix());
    case meta::TxnOp::kPutSequential: return RefusalOfSequential(operation.put_sequential());
    case meta::TxnOp::kPutCascadeKey: return RefusalOfBind(operation.put_cascade_key(), is_transaction);
    case meta::TxnOp::kEnableCascade:
      if (is_transaction && !operation.enable_cascade().has_owner()) {
        return InvalidText("EnableCascade", "owner is missing");
      }
      return RefusalOfOwner("EnableCascade", operation.enable_cascade().owner());
    case meta::TxnOp::kGet:
    case meta::TxnOp::REQUEST_NOT_SET: break;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> ModelRefusalOf(const pb::Command& command) {
  const pb::UpsertKv& upsert = command.upsert_kv();
  if (upsert.value().has_as_is()) {
    return InvalidText("upsert of key \"" + upsert.key() + "\"", "Operation::AsIs is no longer supported");
  }
  Refusal first = RefusalOfKey("UpsertKV", upsert.key());
  bool has_unknown = false;
  VisitOperations(command, [&](const meta::TxnOp& operation) {
    has_unknown |= operation.request_case() == meta::TxnOp::REQUEST_NOT_SET;
    if (!first) first = RefusalOfOperation(operation, command.has_transaction());
  });
  return has_unknown ? "TxnOp has no request: the operation is not known to this server" : first;
}

bool NeedsCascadeSwitch(const pb::Command& command) {
  bool needs = false;
  VisitOperations(command, [&needs](const meta::TxnOp& operation) { needs |= NeedsCascadeSwitch(operation); });
  return needs;
}

bool HasDeleteFirst(const pb::Command& command) {
  bool has = false;
  VisitOperations(command, [&has](const meta::TxnOp& operation) { has |= operation.has_delete_first(); });
  return has;
}

}  // namespace metasrv::sim
