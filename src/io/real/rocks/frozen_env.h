#pragma once

#include <rocksdb/env.h>

#include <optional>

#include "io/real/rocks/legacy/old_log_tail.h"

namespace metasrv::io {

// A RocksDB environment that refuses every change, so that a database can be read on a full or read-only disk. The
// newest write-ahead log appears truncated at the end of its records.
class FrozenEnv final : public rocksdb::EnvWrapper {
 public:
  // `base` must outlive this object. `newest_wal` is nullopt if there is no write-ahead log.
  FrozenEnv(rocksdb::Env& base, std::optional<WalEnd> newest_wal);
};

}  // namespace metasrv::io
