#include "sm/time_to_live.h"

#include <algorithm>

#include "sm/operation_traits.h"

namespace metasrv::sm {
namespace {

void Extend(auto& write, std::uint64_t part) {
  if (!write.has_ttl_ms()) return;
  const std::uint64_t ttl = write.ttl_ms();
  const std::uint64_t extension = ttl / part + (ttl % part != 0 ? 1 : 0);
  write.set_ttl_ms(ttl + std::min(extension, UINT64_MAX - ttl));
}

}  // namespace

void ExtendTimesToLive(pb::Command& command, std::uint64_t part) {
  if (command.upsert_kv().has_value_meta()) Extend(*command.mutable_upsert_kv()->mutable_value_meta(), part);
  ChangeOperations(command, [part](meta::TxnOp& operation) {
    if (operation.has_put()) Extend(*operation.mutable_put(), part);
    if (operation.has_put_sequential()) Extend(*operation.mutable_put_sequential(), part);
    if (operation.put_cascade_key().has_meta()) Extend(*operation.mutable_put_cascade_key()->mutable_meta(), part);
  });
}

}  // namespace metasrv::sm
