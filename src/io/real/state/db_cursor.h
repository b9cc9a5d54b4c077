#pragma once

#include <rocksdb/db.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/real/state/row_key.h"
#include "io/real/state/tombstone_hints.h"

namespace metasrv::io {

enum class ReadMode {
  kBlocking,
  kUncached,     // blocking, and adds nothing to the block cache
  kNonBlocking,  // stops at a long run of tombstones, and at the caller's ReadLimit
};

// A non-blocking scan skips at most this many entries in one step.
inline constexpr std::size_t kNonBlockingSkipsMax = 512;

// Iterates over one generation of a RocksDB snapshot. Keys have no generation prefix. A failed read ends the process.
// While it lives, it keeps files that compaction has replaced.
class DbCursor {
 public:
  // `db` and `hints` outlive the cursor. `snapshot` outlives every call but the destructor.
  DbCursor(rocksdb::DB& db, const rocksdb::Snapshot& snapshot, Generation generation, ReadMode mode,
           TombstoneHints& hints);

  // Rows with lower <= key < upper; `upper` empty: no upper bound. Requires: !blocked().
  void Seek(std::string_view lower, std::string_view upper);
  void Next();  // Requires: Valid()

  [[nodiscard]] bool Valid() const { return valid_; }
  [[nodiscard]] std::string_view key() const { return key_; }
  [[nodiscard]] std::string_view value() const { return rows_->value().ToStringView(); }
  // The cursor stopped before the end. Only in ReadMode::kNonBlocking.
  [[nodiscard]] bool blocked() const { return blocked_; }
  // Set when tombstones blocked the cursor: the step found no row below this key.
  [[nodiscard]] const std::optional<std::string>& skipped_to() const { return skipped_to_; }

 private:
  void Settle();
  [[nodiscard]] std::string LastSkippedRowKey() const;

  rocksdb::DB& db_;
  const Generation generation_;
  const ReadMode mode_;
  TombstoneHints& hints_;
  std::string target_;
  std::string end_;
  rocksdb::Slice end_slice_;
  rocksdb::ReadOptions options_;
  std::unique_ptr<rocksdb::Iterator> rows_;
  bool valid_ = false;
  bool blocked_ = false;
  std::string_view key_;
  std::optional<std::string> skipped_to_;
};

}  // namespace metasrv::io
