#include "io/real/state/frozen_rows.h"

#include <atomic>
#include <utility>

#include "io/real/rocks_db.h"
#include "io/real/state/read_limit.h"

namespace metasrv::io {
namespace {

std::atomic<std::uint64_t> last_id = 0;

std::optional<std::string> ValueOrDie(const rocksdb::Status& status, std::string& value) {
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) DieOfBadRead(status, "read state");
  return std::move(value);
}

}  // namespace

FrozenRows::FrozenRows(std::shared_ptr<StateDatabase> database, Generation generation)
    : database_(std::move(database)),
      snapshot_(database_->db->GetSnapshot()),
      generation_(generation),
      id_(++last_id) {}

FrozenRows::~FrozenRows() { database_->db->ReleaseSnapshot(snapshot_); }

rocksdb::Status FrozenRows::Read(std::string_view key, std::string& value) const {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_;
  return database_->db->Get(options, RowKey(generation_, key), &value);
}

std::optional<std::string> FrozenRows::Get(std::string_view key) const {
  std::string value;
  return ValueOrDie(Read(key, value), value);
}

std::expected<std::optional<std::string>, sm::WouldBlock> FrozenRows::TryGet(std::string_view key) const {
  const ReadLimit limit(ReadLimit::Source::kPageCache, kNonBlockingBytesMax);
  std::string value;
  const rocksdb::Status status = Read(key, value);
  if (ReadLimit::WasHit()) return std::unexpected(sm::WouldBlock());
  return ValueOrDie(status, value);
}

std::unique_ptr<DbCursor> FrozenRows::NewCursor(ReadMode mode) const {
  return std::make_unique<DbCursor>(*database_->db, *snapshot_, generation_, mode, database_->hints);
}

FrozenRows::Cursor FrozenRows::Scan(std::string_view lower, std::string_view upper, ReadMode mode) const {
  if (mode == ReadMode::kNonBlocking) return TryScan(lower, upper);
  Cursor cursor(NewCursor(mode).release(), CursorRelease{nullptr, 0});
  cursor->Seek(lower, upper);
  return cursor;
}

FrozenRows::Cursor FrozenRows::TryScan(std::string_view lower, std::string_view upper) const {
  const bool is_narrow = !lower.empty() && lower < upper && lower[0] == upper[0];
  bool extends_gap = false;
  if (is_narrow) {
    const std::lock_guard lock(mutex_);
    const auto known = gaps_.find(lower[0]);
    extends_gap = known != gaps_.end() && known->second.lower <= lower && lower <= known->second.upper;
    if (extends_gap && upper <= known->second.upper) return {nullptr, CursorRelease{nullptr, 0}};
  }
  SpareCursor::Loan loan = database_->spare_cursor.Take(id_);
  if (!loan.cursor) loan.cursor = NewCursor(ReadMode::kNonBlocking);
  Cursor cursor(loan.cursor.release(), CursorRelease{this, loan.epoch});
  cursor->Seek(lower, upper);
  if (!is_narrow || cursor->Valid() || cursor->blocked()) return cursor;
  RememberGap({std::string(lower), std::string(upper)}, extends_gap, *cursor);
  cursor.reset();
  return cursor;
}

// Only a range that slides forward is worth a look ahead: the next row may be large.
void FrozenRows::RememberGap(Gap gap, bool look_ahead, DbCursor& cursor) const {
  const char first = gap.lower[0];
  if (look_ahead && first != '\xff') {
    const std::string end(1, static_cast<char>(first + 1));
    cursor.Seek(gap.upper, end);
    if (cursor.Valid()) {
      gap.upper = cursor.key();
    } else {
      gap.upper = cursor.blocked() ? cursor.skipped_to().value_or(gap.upper) : end;
    }
  }
  const std::lock_guard lock(mutex_);
  gaps_.insert_or_assign(first, std::move(gap));
}

void FrozenRows::CursorRelease::operator()(DbCursor* cursor) const {
  std::unique_ptr<DbCursor> owned(cursor);
  if (lender != nullptr) lender->database_->spare_cursor.Return(lender->id_, {std::move(owned), epoch});
}

}  // namespace metasrv::io
