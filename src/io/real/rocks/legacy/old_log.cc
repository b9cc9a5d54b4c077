#include "io/real/rocks/legacy/old_log.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/result.h"
#include "io/files.h"
#include "io/real/rocks/frozen_env.h"
#include "io/real/rocks/legacy/old_log_codec.h"
#include "io/real/rocks/legacy/old_log_tail.h"
#include "io/real/rocks/rocks_db.h"
#include "io/real/rocks/rocks_status.h"

namespace metasrv::io {
namespace {

// The newest batch in the database, and what the log holds after it.
struct LogHead {
  std::uint64_t number = 0;
  stores::LogExtent extent;
};

std::unexpected<Error> CorruptOldLog(const std::string& why) {
  return std::unexpected(Error{ErrorKind::kCorrupt, "raft log: " + why});
}

// The rows with lower <= key < upper, over one consistent view of the database.
class OldRows {
 public:
  OldRows(rocksdb::DB& db, const std::string& lower, std::string upper) : upper_(std::move(upper)) {
    rocksdb::ReadOptions options;
    options.iterate_upper_bound = &upper_slice_;
    options.fill_cache = false;
    rows_.reset(db.NewIterator(options));
    rows_->Seek(lower);
  }
  OldRows(rocksdb::DB& db, char table) : OldRows(db, {table}, {static_cast<char>(table + 1)}) {}

  // Goes to the first row, and then to the next one. False at the end.
  Result<bool> Next() {
    if (std::exchange(has_begun_, true)) rows_->Next();
    if (rows_->Valid() || rows_->status().ok()) return rows_->Valid();
    return std::unexpected(ToError(rows_->status(), "read raft log"));
  }
  [[nodiscard]] std::string_view key() const { return rows_->key().ToStringView(); }
  [[nodiscard]] std::string_view value() const { return rows_->value().ToStringView(); }

 private:
  const std::string upper_;
  const rocksdb::Slice upper_slice_{upper_};
  std::unique_ptr<rocksdb::Iterator> rows_;
  bool has_begun_ = false;
};

// The decoded row, or nothing when it is absent.
template <class T, class Decode>
std::expected<std::optional<T>, Error> ReadScalar(rocksdb::DB& db, std::string_view key, Decode decode) {
  std::string value;
  const rocksdb::Status status = db.Get({}, key, &value);
  if (status.IsNotFound()) return std::optional<T>();
  if (!status.ok()) return std::unexpected(ToError(status, "read raft log"));
  return decode(value);
}

std::expected<std::optional<LogId>, Error> ReadLogId(rocksdb::DB& db, std::string_view key) {
  return ReadScalar<LogId>(db, key, [key](std::string_view value) { return DecodeLogId(key, value); });
}

std::expected<void, Error> ReadScalars(rocksdb::DB& db, LogContents& contents) {
  ASSIGN_OR_RETURN(contents.node_id, ReadScalar<NodeId>(db, kNodeIdRow, DecodeNodeId));
  ASSIGN_OR_RETURN(contents.incarnation, ReadScalar<Incarnation>(db, kIncarnationRow, DecodeIncarnation));
  ASSIGN_OR_RETURN(contents.hard_state, ReadScalar<HardState>(db, kHardStateRow, DecodeHardState));
  ASSIGN_OR_RETURN(contents.committed, ReadLogId(db, kCommittedRow));
  ASSIGN_OR_RETURN(contents.purged, ReadLogId(db, kPurgedRow));
  return {};
}

std::expected<void, Error> CheckComplete(const stores::LogExtent& promised, const LogContents& found,
                                         std::uint64_t count) {
  if (count < promised.Count()) {
    return CorruptOldLog("entry " + std::to_string(promised.first.value() + count) + " is missing");
  }
  if (promised.anchored != found.purged.has_value()) return CorruptOldLog("the purged log id is missing");
  if (found.purged && promised.first != found.purged->index.Next()) {
    return CorruptOldLog("entry " + std::to_string(found.purged->index.value() + 1) + " should be the first one");
  }
  return {};
}

class RocksEntryCursor final : public EntryCursor {
 public:
  RocksEntryCursor(std::shared_ptr<rocksdb::DB> db, LogIndex begin, LogIndex end)
      : db_(std::move(db)),
        rows_(*db_, NumberedKey(kEntryTable, begin.value()), NumberedKey(kEntryTable, end.value())),
        next_(begin),
        end_(end) {}

  std::optional<Entry> Next() override {
    if (next_ == end_) return std::nullopt;
    auto entry = Read(std::exchange(next_, next_.Next()));
    if (!entry) DieOfBadRead(rocksdb::Status::Corruption(entry.error().detail), "read raft log");
    return *std::move(entry);
  }

 private:
  Result<Entry> Read(LogIndex index) {
    ASSIGN_OR_RETURN(const bool has_row, rows_.Next());
    if (has_row) {
      ASSIGN_OR_RETURN(Entry entry, DecodeEntry(rows_.key(), rows_.value()));
      if (entry.id.index == index) return entry;
    }
    return std::unexpected(Error{ErrorKind::kCorrupt, "an entry is missing"});
  }

  std::shared_ptr<rocksdb::DB> db_;  // outlives the rows
  OldRows rows_;
  LogIndex next_;
  const LogIndex end_;
};

// Each batch wrote its own row and deleted the row of the one before it. So there is exactly one, unless recovery lost
// a batch from the middle: then the row that it would have deleted is still there.
std::expected<LogHead, Error> ReadHead(rocksdb::DB& db) {
  LogHead head;
  for (OldRows rows(db, kBatchTable);;) {
    ASSIGN_OR_RETURN(const bool has_row, rows.Next());
    if (!has_row) return head;
    const auto number = NumberOfKey(rows.key());
    ASSIGN_OR_RETURN(const stores::LogExtent extent, DecodeExtent(rows.key(), rows.value()));
    if (!number || head.number != 0) {
      return CorruptOldLog("the write after batch " + std::to_string(head.number) +
                           " is missing, later ones are there");
    }
    head = {*number, extent};
  }
}

// Reads and checks everything: one head, and exactly the entries that it promises.
std::expected<LogContents, Error> ReadLog(rocksdb::DB& db, const LogStore::Visitor& visit) {
  ASSIGN_OR_RETURN(const auto head, ReadHead(db));
  LogContents contents;
  RETURN_IF_ERROR(ReadScalars(db, contents));
  LogIndex next = head.extent.first;
  for (OldRows rows(db, kEntryTable);; next = next.Next()) {
    ASSIGN_OR_RETURN(const bool has_row, rows.Next());
    if (!has_row) break;
    ASSIGN_OR_RETURN(Entry entry, DecodeEntry(rows.key(), rows.value()));
    if (entry.id.index != next || next >= head.extent.end) {
      return CorruptOldLog("entry " + std::to_string(next.value()) + " is missing or entry " +
                           std::to_string(entry.id.index.value()) + " is too much");
    }
    visit(std::move(entry));
  }
  const std::uint64_t count = next.value() - head.extent.first.value();
  RETURN_IF_ERROR(CheckComplete(head.extent, contents, count));
  return contents;
}

class OldLog final : public LogStore {
 public:
  explicit OldLog(std::shared_ptr<rocksdb::DB> db) : db_(std::move(db)) {}

  [[nodiscard]] std::expected<LogContents, Error> Visit(const Visitor& visit) const override {
    return ReadLog(
        *db_, visit ? visit : [](const Entry&) {});
  }
  [[nodiscard]] std::unique_ptr<EntryCursor> Scan(LogIndex begin, LogIndex end) const override {
    return std::make_unique<RocksEntryCursor>(db_, begin, end);
  }
  void Read(LogIndex, LogIndex, std::size_t, ReadDone done) const override { done(std::unexpected(Refusal())); }
  void Write(LogBatch, Done done) override { done(std::unexpected(Refusal())); }
  [[nodiscard]] LogStats Stats() const override { return {}; }

 private:
  static Error Refusal() { return {ErrorKind::kIncompatible, "the raft log is of an earlier version, and only read"}; }

  const std::shared_ptr<rocksdb::DB> db_;
};

}  // namespace

Result<bool> IsOldLog(FileSystem& files, const std::string& directory) {
  return Exists(files, JoinPath(directory, "CURRENT"));
}

std::expected<std::unique_ptr<LogStore>, Error> OpenOldLog(const std::string& directory, rocksdb::Env* env) {
  rocksdb::Env& below = env != nullptr ? *env : *rocksdb::Env::Default();
  ASSIGN_OR_RETURN(auto end, FindWalEnd(*below.GetFileSystem(), directory));
  const auto frozen = std::make_shared<FrozenEnv>(below, std::move(end));
  rocksdb::Options options = BaseOptions(frozen.get());
  // Point-in-time recovery would cut the log at the first damage (K7).
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  options.track_and_verify_wals_in_manifest = true;
  ASSIGN_OR_RETURN(auto db, OpenDbToRead(options, directory));
  return std::make_unique<OldLog>(
      std::shared_ptr<rocksdb::DB>(db.release(), [frozen](rocksdb::DB* closing) { delete closing; }));
}

}  // namespace metasrv::io
