#include "io/real/rocks/db_cursor.h"

#include "common/check.h"
#include "io/real/rocks/database.h"
#include "stores/knobs.h"

namespace metasrv::io {

DbCursor::DbCursor(StateDatabase& database, const rocksdb::Snapshot& snapshot, stores::Generation generation,
                   stores::ReadMode mode)
    : database_(database), generation_(generation), mode_(mode), target_(stores::GenerationPrefix(generation)) {
  options_.snapshot = &snapshot;
  options_.iterate_upper_bound = &end_slice_;
  options_.fill_cache = mode != stores::ReadMode::kUncached;
  options_.max_skippable_internal_keys = mode == stores::ReadMode::kNonBlocking ? stores::knobs.non_blocking_skips_max
                                                                                : stores::knobs.skips_without_hint_max;
}

void DbCursor::Seek(std::string_view lower, std::string_view upper) {
  CHECK(!blocked_);
  const bool has_end = !end_.empty() && std::string_view(end_).substr(sizeof(stores::Generation)) == upper;
  if (has_end && valid_ && key_ == lower) return;
  if (!has_end) {
    end_.assign(stores::GenerationPrefix(upper.empty() ? generation_ + 1 : generation_)).append(upper);
    end_slice_ = end_;
  }
  const ReadFailureWatch reads;
  if (!rows_) rows_.reset(database_.db->NewIterator(options_));
  rows_->Seek(target_.replace(sizeof(stores::Generation), std::string::npos, lower));
  UpdatePosition(reads);
}

void DbCursor::Next() {
  const ReadFailureWatch reads;
  rows_->Next();
  UpdatePosition(reads);
}

void DbCursor::UpdatePosition(const ReadFailureWatch& reads) {
  // RocksDB 7.8 can lose the error of a failed read and continue without that file, so the iterator's status is not
  // enough.
  blocked_ = mode_ == stores::ReadMode::kNonBlocking && ReadLimit::WasHit();
  if (!blocked_ && !rows_->Valid() && rows_->status().IsIncomplete()) {
    const std::string position = LastSkippedRowKey();
    if (mode_ == stores::ReadMode::kNonBlocking) {
      blocked_ = true;
      skipped_to_ = position.substr(sizeof(stores::Generation));
    } else {
      database_.hints.Add(position);
      options_.max_skippable_internal_keys = 0;
      rows_.reset(database_.db->NewIterator(options_));
      rows_->Seek(position);
    }
  }
  if (const rocksdb::Status read = reads.status(); !read.ok()) database_.FailRead(read);
  valid_ = !blocked_ && rows_->Valid();
  if (valid_) key_ = rows_->key().ToStringView().substr(sizeof(stores::Generation));
  if (!valid_ && !blocked_ && !rows_->status().ok()) database_.FailRead(rows_->status());
}

std::string DbCursor::LastSkippedRowKey() const {
  std::string key;
  CHECK(rows_->GetProperty("rocksdb.iterator.internal-key", &key).ok());
  return key;
}

}  // namespace metasrv::io
