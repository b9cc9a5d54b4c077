#include "io/real/legacy/old_log.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/result.h"
#include "io/files.h"
#include "io/real/legacy/old_log_codec.h"
#include "io/real/legacy/old_log_tail.h"
#include "io/real/rocks/frozen_env.h"
#include "io/real/rocks/rocks_db.h"
#include "io/real/rocks/rocks_status.h"

namespace metasrv::io {
namespace {

rocksdb::Slice ToSlice(std::string_view bytes) { return {bytes.data(), bytes.size()}; }
std::string_view ViewOf(const rocksdb::Slice& slice) { return {slice.data(), slice.size()}; }

// The newest batch in the database, and what the log holds after it.
struct LogHead {
  std::uint64_t number = 0;
  LogExtent extent;
};

std::unexpected<Error> CorruptOldLog(const std::string& why) {
  return std::unexpected(Error{ErrorKind::kCorrupt, "raft log: " + why});
}

// Calls `visit` for each row of one table in key order until it returns an error.
template <class Visit>
std::expected<void, Error> VisitTable(rocksdb::DB& db, char table, Visit visit) {
  const std::string lower(1, table);
  const std::string upper(1, static_cast<char>(table + 1));
  const rocksdb::Slice upper_bound(upper);
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &upper_bound;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> rows(db.NewIterator(options));
  for (rows->Seek(lower); rows->Valid(); rows->Next()) {
    RETURN_IF_ERROR(visit(ViewOf(rows->key()), ViewOf(rows->value())));
  }
  if (!rows->status().ok()) return std::unexpected(ToError(rows->status(), "read raft log"));
  return {};
}

// The decoded row, or nothing when it is absent.
template <class T, class Decode>
std::expected<std::optional<T>, Error> ReadScalar(rocksdb::DB& db, std::string_view key, Decode decode) {
  std::string value;
  const rocksdb::Status status = db.Get({}, ToSlice(key), &value);
  if (status.IsNotFound()) return std::optional<T>();
  if (!status.ok()) return std::unexpected(ToError(status, "read raft log"));
  std::expected<T, Error> decoded = decode(value);
  if (!decoded) return std::unexpected(decoded.error());
  return std::optional<T>(*decoded);
}

std::expected<std::optional<LogId>, Error> ReadLogId(rocksdb::DB& db, std::string_view key) {
  return ReadScalar<LogId>(db, key, [key](std::string_view value) { return DecodeLogId(key, value); });
}

std::expected<void, Error> ReadScalars(rocksdb::DB& db, LogContents& contents) {
  ASSIGN_OR_RETURN(auto node_id, ReadScalar<NodeId>(db, kNodeIdRow, DecodeNodeId));
  ASSIGN_OR_RETURN(auto incarnation, ReadScalar<Incarnation>(db, kIncarnationRow, DecodeIncarnation));
  ASSIGN_OR_RETURN(auto hard_state, ReadScalar<HardState>(db, kHardStateRow, DecodeHardState));
  ASSIGN_OR_RETURN(auto committed, ReadLogId(db, kCommittedRow));
  ASSIGN_OR_RETURN(auto purged, ReadLogId(db, kPurgedRow));
  contents.node_id = node_id;
  contents.incarnation = incarnation;
  contents.hard_state = hard_state;
  contents.committed = committed;
  contents.purged = purged;
  return {};
}

std::expected<void, Error> CheckComplete(const LogExtent& promised, const LogContents& found, std::uint64_t count) {
  if (count < promised.Count()) {
    return CorruptOldLog("entry " + std::to_string(promised.first.value() + count) + " is missing");
  }
  if (promised.anchored != found.purged.has_value()) return CorruptOldLog("the purged log id is missing");
  if (found.purged && promised.first != found.purged->index.Next()) {
    return CorruptOldLog("entry " + std::to_string(found.purged->index.value() + 1) + " should be the first one");
  }
  return {};
}

// Decoded entries from `begin` up to `end`, over one consistent view of the database.
class EntryRows {
 public:
  EntryRows(rocksdb::DB& db, LogIndex begin, LogIndex end)
      : next_(begin), upper_(NumberedKey(kEntryTable, end.value())), upper_slice_(upper_) {
    rocksdb::ReadOptions options;
    options.iterate_upper_bound = &upper_slice_;
    options.fill_cache = false;
    rows_.reset(db.NewIterator(options));
    rows_->Seek(NumberedKey(kEntryTable, begin.value()));
  }

  // The next entry; none at the end and where one is missing.
  std::expected<std::optional<Entry>, Error> Next() {
    if (!rows_->Valid()) {
      if (!rows_->status().ok()) return std::unexpected(ToError(rows_->status(), "read raft log"));
      return std::optional<Entry>();
    }
    ASSIGN_OR_RETURN(auto entry, DecodeEntry(ViewOf(rows_->key()), ViewOf(rows_->value())));
    if (entry.id.index != next_) return std::optional<Entry>();
    next_ = next_.Next();
    rows_->Next();
    return std::optional<Entry>(std::move(entry));
  }

 private:
  LogIndex next_;
  const std::string upper_;
  const rocksdb::Slice upper_slice_;
  std::unique_ptr<rocksdb::Iterator> rows_;
};

class RocksEntryCursor final : public EntryCursor {
 public:
  RocksEntryCursor(std::shared_ptr<rocksdb::DB> db, LogIndex begin, LogIndex end)
      : db_(std::move(db)), rows_(*db_, begin, end), missing_(end.value() - begin.value()) {}

  std::optional<Entry> Next() override {
    if (missing_ == 0) return std::nullopt;
    auto entry = rows_.Next();
    if (!entry) DieOfBadRead(rocksdb::Status::Corruption(entry.error().detail), "read raft log");
    if (!*entry) DieOfBadRead(rocksdb::Status::Corruption("an entry is missing"), "read raft log");
    --missing_;
    return *std::move(entry);
  }

 private:
  std::shared_ptr<rocksdb::DB> db_;  // outlives the rows
  EntryRows rows_;
  std::uint64_t missing_;
};

// Each batch wrote its own row and deleted the row of the one before it. So there is exactly one, unless recovery lost
// a batch from the middle: then the row that it would have deleted is still there.
std::expected<LogHead, Error> ReadHead(rocksdb::DB& db) {
  LogHead head;
  RETURN_IF_ERROR(VisitTable(db, kBatchTable, [&head](std::string_view key, std::string_view value) {
    const auto number = NumberOfKey(key);
    auto extent = DecodeExtent(key, value);
    if (!extent) return std::expected<void, Error>(std::unexpected(extent.error()));
    if (!number || head.number != 0) {
      return std::expected<void, Error>(
          CorruptOldLog("the write after batch " + std::to_string(head.number) + " is missing, later ones are there"));
    }
    head = {*number, *extent};
    return std::expected<void, Error>();
  }));
  return head;
}

// Reads and checks everything: one head, and exactly the entries that it promises.
std::expected<LogContents, Error> ReadLog(rocksdb::DB& db, const LogStore::Visitor& visit) {
  ASSIGN_OR_RETURN(const auto head, ReadHead(db));
  LogContents contents;
  RETURN_IF_ERROR(ReadScalars(db, contents));
  LogIndex next = head.extent.first;
  RETURN_IF_ERROR(VisitTable(db, kEntryTable, [&](std::string_view key, std::string_view value) {
    auto entry = DecodeEntry(key, value);
    if (!entry) return std::expected<void, Error>(std::unexpected(entry.error()));
    if (entry->id.index != next || next >= head.extent.end) {
      return std::expected<void, Error>(CorruptOldLog("entry " + std::to_string(next.value()) +
                                                      " is missing or entry " +
                                                      std::to_string(entry->id.index.value()) + " is too much"));
    }
    next = next.Next();
    visit(*std::move(entry));
    return std::expected<void, Error>();
  }));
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
