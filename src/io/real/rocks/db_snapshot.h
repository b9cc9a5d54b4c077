#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/mutex.h"
#include "io/real/rocks/database.h"
#include "io/real/rocks/db_cursor.h"
#include "stores/state/engine.h"

namespace metasrv::io {

// A RocksDB snapshot of one generation.
class DbSnapshot final : public stores::FrozenRows {
 public:
  DbSnapshot(std::shared_ptr<StateDatabase> database, stores::Generation generation);
  ~DbSnapshot() override;

  [[nodiscard]] std::optional<std::string> Get(std::string_view key, stores::ReadMode mode) const override;
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<stores::RowCursor> Scan(std::string_view lower, std::string_view upper,
                                                        stores::ReadMode mode) const override;
  void HintTombstones(std::string_view key) const override { database_->hints.Add(stores::RowKey(generation(), key)); }

 private:
  class BorrowedCursor;

  // An empty key range: no row has lower <= key < upper.
  struct Gap {
    std::string lower;
    std::string upper;
  };

  [[nodiscard]] rocksdb::Status Read(std::string_view key, stores::ReadMode mode, std::string& value) const;
  [[nodiscard]] std::unique_ptr<DbCursor> NewCursor(stores::ReadMode mode) const;
  [[nodiscard]] std::unique_ptr<stores::RowCursor> TryScan(std::string_view lower, std::string_view upper) const;
  void RememberGap(Gap gap, bool look_ahead, DbCursor& cursor) const;

  const std::shared_ptr<StateDatabase> database_;
  const rocksdb::Snapshot* const snapshot_;
  const std::uint64_t id_;  // unique in the process

  // Caches the last empty range that a non-blocking scan has found, for each first byte of a key. This pays off because
  // the state machine scans the next slice of its expiry index with most writes.
  mutable Mutex mutex_;
  mutable std::map<char, Gap> gaps_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace metasrv::io
