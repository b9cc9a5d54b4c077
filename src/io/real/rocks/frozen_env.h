#pragma once

#include <rocksdb/env.h>

#include <optional>

#include "io/real/legacy/old_log_tail.h"

namespace metasrv::io {

// An environment in which nothing can be changed, so that a database can be read on a full or read-only disk. The
// newest write-ahead log ends where its records do, as if it had been cut.
class FrozenEnv final : public rocksdb::EnvWrapper {
 public:
  // `base` outlives this. `newest_wal`: none when there is no such log.
  FrozenEnv(rocksdb::Env& base, std::optional<WalEnd> newest_wal);
};

}  // namespace metasrv::io
