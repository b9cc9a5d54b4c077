#include "sm/operation_traits.h"

namespace metasrv::sm {

std::optional<WrittenRecord> WrittenBy(const meta::TxnOp& operation) {
  WrittenRecord record;
  if (operation.has_put()) {
    const meta::TxnPutRequest& put = operation.put();
    record = {&put.key(), &put.value(), nullptr, {}, {}};
    if (put.has_expire_at()) record.expire_at = put.expire_at();
    if (put.has_ttl_ms()) record.ttl_ms = put.ttl_ms();
  } else if (operation.has_put_sequential()) {
    const meta::PutSequential& put = operation.put_sequential();
    record = {&put.prefix(), &put.value(), &put.sequence_key(), {}, {}};
    if (put.has_expires_at_ms()) record.expire_at = put.expires_at_ms();
    if (put.has_ttl_ms()) record.ttl_ms = put.ttl_ms();
  } else if (operation.has_put_cascade_key()) {
    const meta::PutCascadeKey& put = operation.put_cascade_key();
    record = {&put.target().key(), &put.value(), nullptr, {}, {}};
    if (put.meta().has_expire_at()) record.expire_at = put.meta().expire_at();
    if (put.meta().has_ttl_ms()) record.ttl_ms = put.meta().ttl_ms();
  } else if (operation.has_enable_cascade()) {
    record.key = &operation.enable_cascade().owner().key();
  } else if (operation.has_fetch_increase_u64()) {
    record.key = &operation.fetch_increase_u64().key();
  } else {
    return std::nullopt;
  }
  return record;
}

}  // namespace metasrv::sm
