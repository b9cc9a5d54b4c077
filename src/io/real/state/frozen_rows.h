#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "io/real/state/database.h"
#include "io/real/state/db_cursor.h"
#include "sm/store.h"

namespace metasrv::io {

// A non-blocking read takes at most this much from the page cache in one step.
inline constexpr std::size_t kNonBlockingBytesMax = std::size_t{1} << 20U;

// A RocksDB snapshot of one generation. A failed read ends the process. Thread-safe.
class FrozenRows {
 public:
  // Returns a non-blocking cursor for reuse, and deletes any other.
  struct CursorRelease {
    void operator()(DbCursor* cursor) const;

    const FrozenRows* lender = nullptr;
    std::uint64_t epoch = 0;
  };
  using Cursor = std::unique_ptr<DbCursor, CursorRelease>;

  FrozenRows(std::shared_ptr<StateDatabase> database, Generation generation);
  ~FrozenRows();
  FrozenRows(const FrozenRows&) = delete;
  FrozenRows& operator=(const FrozenRows&) = delete;

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const;
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const;
  // A cursor at the first row with lower <= key < upper; null when there is known to be none. It must not outlive this.
  [[nodiscard]] Cursor Scan(std::string_view lower, std::string_view upper, ReadMode mode) const;
  // Reports a long run of tombstones at `key` to the compactor.
  void HintTombstones(std::string_view key) const { database_->hints.Add(RowKey(generation_, key)); }
  [[nodiscard]] Generation generation() const { return generation_; }

 private:
  // No row has lower <= key < upper.
  struct Gap {
    std::string lower;
    std::string upper;
  };

  [[nodiscard]] rocksdb::Status Read(std::string_view key, std::string& value) const;
  [[nodiscard]] std::unique_ptr<DbCursor> NewCursor(ReadMode mode) const;
  [[nodiscard]] Cursor TryScan(std::string_view lower, std::string_view upper) const;
  void RememberGap(Gap gap, bool look_ahead, DbCursor& cursor) const;

  const std::shared_ptr<StateDatabase> database_;
  const rocksdb::Snapshot* const snapshot_;
  const Generation generation_;
  const std::uint64_t id_;  // unique in the process

  // The last empty range that a non-blocking scan found, by the first byte of its keys. The state machine asks for the
  // next slice of its expiry index with most writes.
  mutable std::mutex mutex_;
  mutable std::map<char, Gap> gaps_;
};

}  // namespace metasrv::io
