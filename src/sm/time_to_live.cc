#include "sm/time_to_live.h"

#include <algorithm>

namespace metasrv::sm {
namespace {

void Extend(auto& write, std::uint64_t part) {
  if (!write.has_ttl_ms()) return;
  const std::uint64_t ttl = write.ttl_ms();
  const std::uint64_t extension = ttl / part + (ttl % part != 0 ? 1 : 0);
  write.set_ttl_ms(ttl + std::min(extension, UINT64_MAX - ttl));
}

void ExtendAll(google::protobuf::RepeatedPtrField<meta::TxnOp>& operations, std::uint64_t part) {
  for (meta::TxnOp& operation : operations) {
    if (operation.has_put()) Extend(*operation.mutable_put(), part);
    if (operation.has_put_sequential()) Extend(*operation.mutable_put_sequential(), part);
  }
}

}  // namespace

void ExtendTimesToLive(pb::Command& command, std::uint64_t part) {
  if (command.upsert_kv().has_value_meta()) {
    Extend(*command.mutable_upsert_kv()->mutable_value_meta(), part);
  } else if (command.has_transaction()) {
    meta::TxnRequest& txn = *command.mutable_transaction();
    ExtendAll(*txn.mutable_if_then(), part);
    ExtendAll(*txn.mutable_else_then(), part);
    for (auto& branch : *txn.mutable_operations()) ExtendAll(*branch.mutable_operations(), part);
  } else if (command.has_kv_transaction()) {
    for (auto& branch : *command.mutable_kv_transaction()->mutable_branches())
      ExtendAll(*branch.mutable_operations(), part);
  }
}

}  // namespace metasrv::sm
