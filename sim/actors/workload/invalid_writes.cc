#include "sim/actors/workload/invalid_writes.h"

#include <string>

#include "sim/actors/workload/command_maker.h"
#include "sim/actors/workload/tokens.h"
#include "sim/model/cascades.h"

namespace metasrv::sim {
namespace {

constexpr const char* kValidKey = "k/0";

std::string DrawReservedKey(Prng& prng) {
  return prng.Below(4) == 0 ? std::string(kLinks) : LinksOf(prng.Between(1, 50)) + kValidKey;
}

// Returns a prefix that covers links: a reserved key, or any beginning of one.
std::string DrawReservedPrefix(Prng& prng) {
  const std::string key = DrawReservedKey(prng);
  return prng.Below(3) == 0 ? "" : key.substr(0, prng.Between(1, key.size()));
}

void FillInvalidOwner(Prng& prng, meta::KeyLookup& owner) {
  switch (prng.Below(3)) {
    case 0: return owner.set_key("");
    case 1: return owner.set_key(DrawReservedKey(prng));
    default: owner.set_key(kValidKey); return owner.set_match_seq(0);
  }
}

void FillInvalidBind(Prng& prng, meta::PutCascadeKey& bind) {
  bind.mutable_target()->set_key("t/0");
  bind.mutable_owner()->set_key(kValidKey);
  switch (prng.Below(6)) {
    case 0: return bind.clear_target();
    case 1: return bind.clear_owner();
    case 2: return bind.mutable_target()->set_key("");
    case 3: return bind.mutable_target()->set_key(DrawReservedKey(prng));
    case 4: return bind.mutable_target()->set_key(kValidKey);
    default: return FillInvalidOwner(prng, *bind.mutable_owner());
  }
}

void FillInvalidOperation(Prng& prng, meta::TxnOp& operation) {
  switch (prng.Below(14)) {
    case 0: return operation.Clear();
    case 1: return operation.mutable_put()->set_key(DrawReservedKey(prng));
    case 2: return operation.mutable_delete_()->set_key(DrawReservedKey(prng));
    case 3: return operation.mutable_fetch_increase_u64()->set_key(DrawReservedKey(prng));
    case 4: return operation.mutable_delete_by_prefix()->set_prefix(DrawReservedPrefix(prng));
    case 5: return operation.mutable_delete_first()->set_prefix(DrawReservedPrefix(prng));
    case 6: return operation.mutable_put_sequential()->set_prefix(DrawReservedKey(prng));
    case 7: return operation.mutable_put_sequential()->set_sequence_key(DrawReservedKey(prng));
    case 8: return FillInvalidOwner(prng, *operation.mutable_put_sequential()->mutable_owner());
    case 9: return operation.mutable_enable_cascade()->clear_owner();
    case 10: return FillInvalidOwner(prng, *operation.mutable_enable_cascade()->mutable_owner());
    default: return FillInvalidBind(prng, *operation.mutable_put_cascade_key());
  }
}

// Adds an operation to any branch, which need not be the one that would run.
meta::TxnOp& AddToAnyBranch(Prng& prng, pb::Command& command) {
  if (command.has_kv_transaction()) {
    auto& branches = *command.mutable_kv_transaction()->mutable_branches();
    return *branches[static_cast<int>(prng.Below(branches.size()))].add_operations();
  }
  meta::TxnRequest& txn = *command.mutable_transaction();
  switch (prng.Below(3)) {
    case 0: return *txn.add_if_then();
    case 1: return *txn.add_else_then();
    default: return *txn.add_operations()->add_operations();
  }
}

}  // namespace

void MakeWriteInvalid(Prng& prng, pb::Command& command) {
  if (!command.has_upsert_kv()) {
    // A second offence shows which one is reported.
    for (std::uint64_t count = prng.Between(1, 2); count > 0; --count) {
      FillInvalidOperation(prng, AddToAnyBranch(prng, command));
    }
    return;
  }
  pb::UpsertKv& upsert = *command.mutable_upsert_kv();
  if (prng.Below(2) == 0) return upsert.set_key(DrawReservedKey(prng));
  const std::uint64_t token = TokenOf(command);
  upsert.mutable_value_meta()->set_expire_at(kTokenExpiry + token);
  upsert.mutable_value()->mutable_as_is();
  upsert.set_key(kValidKey);
}

}  // namespace metasrv::sim
