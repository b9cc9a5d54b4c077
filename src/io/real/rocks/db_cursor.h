#pragma once

#include <rocksdb/db.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/real/rocks/read_limit.h"
#include "stores/state/engine.h"

namespace metasrv::io {

struct StateDatabase;

// Iterates over one generation of a RocksDB snapshot, and returns keys without the generation prefix. A failed read
// exits the process. The cursor pins the files that compaction replaces during its lifetime. In ReadMode::kNonBlocking
// it stops at the caller's ReadLimit.
class DbCursor final : public stores::RowCursor {
 public:
  // `database` outlives the cursor. `snapshot` outlives every call but the destructor.
  DbCursor(StateDatabase& database, const rocksdb::Snapshot& snapshot, stores::Generation generation,
           stores::ReadMode mode);

  void Seek(std::string_view lower, std::string_view upper) override;
  void Next() override;

  [[nodiscard]] bool Valid() const override { return valid_; }
  [[nodiscard]] std::string_view key() const override { return key_; }
  [[nodiscard]] std::string_view value() const override { return rows_->value().ToStringView(); }
  [[nodiscard]] bool blocked() const override { return blocked_; }
  // Set if the cursor blocked on a run of tombstones. The last Seek or Next found no row before this key.
  [[nodiscard]] const std::optional<std::string>& skipped_to() const { return skipped_to_; }

 private:
  // Updates the cursor after the iterator has moved, and handles read errors and long runs of tombstones.
  void UpdatePosition(const ReadFailureWatch& reads);
  [[nodiscard]] std::string LastSkippedRowKey() const;

  StateDatabase& database_;
  const stores::Generation generation_;
  const stores::ReadMode mode_;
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
