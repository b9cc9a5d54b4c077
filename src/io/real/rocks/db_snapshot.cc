#include "io/real/rocks/db_snapshot.h"

#include <atomic>
#include <utility>

#include "io/real/rocks/read_limit.h"

namespace metasrv::io {
namespace {

// A non-blocking read takes at most this much from the page cache in one step.
constexpr std::size_t kNonBlockingBytesMax = std::size_t{1} << 20U;

std::atomic<std::uint64_t> last_id = 0;

std::optional<std::string> ValueOrDie(const StateDatabase& database, const rocksdb::Status& status,
                                      std::string& value) {
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) database.FailRead(status);
  return std::move(value);
}

}  // namespace

// Borrows the database's spare cursor, or creates one that becomes the spare. It imposes a ReadLimit on the thread
// during its lifetime.
class DbSnapshot::BorrowedCursor final : public stores::RowCursor {
 public:
  explicit BorrowedCursor(const DbSnapshot& lender)
      : lender_(lender), loan_(lender.database_->spare_cursor.Take(lender.id_)) {
    if (!loan_.cursor) loan_.cursor = lender.NewCursor(stores::ReadMode::kNonBlocking);
  }
  ~BorrowedCursor() override { lender_.database_->spare_cursor.Return(lender_.id_, std::move(loan_)); }
  BorrowedCursor(const BorrowedCursor&) = delete;
  BorrowedCursor& operator=(const BorrowedCursor&) = delete;

  void Seek(std::string_view lower, std::string_view upper) override { rows().Seek(lower, upper); }
  void Next() override { rows().Next(); }
  [[nodiscard]] bool Valid() const override { return rows().Valid(); }
  [[nodiscard]] std::string_view key() const override { return rows().key(); }
  [[nodiscard]] std::string_view value() const override { return rows().value(); }
  [[nodiscard]] bool blocked() const override { return rows().blocked(); }

  [[nodiscard]] DbCursor& rows() const { return *loan_.cursor; }

 private:
  const DbSnapshot& lender_;
  ReadLimit limit_{ReadLimit::Source::kPageCache, kNonBlockingBytesMax};
  SpareCursor::Loan loan_;
};

DbSnapshot::DbSnapshot(std::shared_ptr<StateDatabase> database, stores::Generation generation)
    : FrozenRows(generation), database_(std::move(database)), snapshot_(database_->db->GetSnapshot()), id_(++last_id) {}

DbSnapshot::~DbSnapshot() { database_->db->ReleaseSnapshot(snapshot_); }

rocksdb::Status DbSnapshot::Read(std::string_view key, stores::ReadMode mode, std::string& value) const {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_;
  options.fill_cache = mode != stores::ReadMode::kUncached;
  return database_->db->Get(options, stores::RowKey(generation(), key), &value);
}

std::optional<std::string> DbSnapshot::Get(std::string_view key, stores::ReadMode mode) const {
  std::string value;
  return ValueOrDie(*database_, Read(key, mode, value), value);
}

std::expected<std::optional<std::string>, sm::WouldBlock> DbSnapshot::TryGet(std::string_view key) const {
  const ReadLimit limit(ReadLimit::Source::kPageCache, kNonBlockingBytesMax);
  std::string value;
  const rocksdb::Status status = Read(key, stores::ReadMode::kNonBlocking, value);
  if (ReadLimit::WasHit()) return std::unexpected(sm::WouldBlock());
  return ValueOrDie(*database_, status, value);
}

std::unique_ptr<DbCursor> DbSnapshot::NewCursor(stores::ReadMode mode) const {
  return std::make_unique<DbCursor>(*database_, *snapshot_, generation(), mode);
}

std::unique_ptr<stores::RowCursor> DbSnapshot::Scan(std::string_view lower, std::string_view upper,
                                                    stores::ReadMode mode) const {
  if (mode == stores::ReadMode::kNonBlocking) return TryScan(lower, upper);
  auto cursor = NewCursor(mode);
  cursor->Seek(lower, upper);
  return cursor;
}

std::unique_ptr<stores::RowCursor> DbSnapshot::TryScan(std::string_view lower, std::string_view upper) const {
  const bool is_narrow = !lower.empty() && lower < upper && lower[0] == upper[0];
  bool extends_gap = false;
  if (is_narrow) {
    const MutexLock lock(mutex_);
    const auto known = gaps_.find(lower[0]);
    extends_gap = known != gaps_.end() && known->second.lower <= lower && lower <= known->second.upper;
    if (extends_gap && upper <= known->second.upper) return nullptr;
  }
  auto cursor = std::make_unique<BorrowedCursor>(*this);
  cursor->Seek(lower, upper);
  if (!is_narrow || cursor->Valid() || cursor->blocked()) return cursor;
  RememberGap({std::string(lower), std::string(upper)}, extends_gap, cursor->rows());
  return nullptr;
}

// Caches an empty range. With `look_ahead` the range is extended to the next row. That read may be large, so it is made
// only for scans that keep moving forward.
void DbSnapshot::RememberGap(Gap gap, bool look_ahead, DbCursor& cursor) const {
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
  const MutexLock lock(mutex_);
  gaps_.insert_or_assign(first, std::move(gap));
}

}  // namespace metasrv::io
