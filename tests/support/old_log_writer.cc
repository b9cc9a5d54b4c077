#include "tests/support/old_log_writer.h"

#include <rocksdb/write_batch.h>

#include <array>
#include <filesystem>
#include <optional>
#include <utility>

#include "common/check.h"
#include "common/prng.h"
#include "stores/log/log_record.h"

namespace metasrv::test {
namespace {

using namespace io;  // NOLINT: names of the rows

void PutNumber(std::string& out, std::uint64_t value) {
  for (int shift = 56; shift >= 0; shift -= 8) out.push_back(static_cast<char>(value >> shift));
}

std::string WithChecksum(std::string_view key, std::string_view head, std::string_view payload) {
  std::string bytes;
  PutNumber(bytes, Hash64(payload, Hash64(head, Hash64(key))));
  bytes += head;
  return bytes;
}

void PutSet(std::string& out, const NodeSet& set) {
  PutNumber(out, set.size());
  for (const NodeId id : set) PutNumber(out, id.value());
}

void PutMembership(std::string& out, const Membership& membership) {
  PutNumber(out, membership.configs.size());
  for (const NodeSet& config : membership.configs) PutSet(out, config);
  PutSet(out, membership.nodes);
  PutNumber(out, membership.identity.cluster.value());
  PutNumber(out, membership.identity.disks.size());
  for (const RecordedDisk& recorded : membership.identity.disks) {
    PutNumber(out, recorded.node.value());
    PutNumber(out, recorded.disk.value());
  }
}

void PutLogId(std::string& out, const LogId& id) {
  PutNumber(out, id.term.value());
  PutNumber(out, id.leader.value());
  PutNumber(out, id.index.value());
}

rocksdb::Slice SliceOf(std::string_view bytes) { return {bytes.data(), bytes.size()}; }

rocksdb::Status DropEntries(LogIndex first, LogIndex end, rocksdb::WriteBatch& rows) {
  return rows.DeleteRange(NumberedKey(kEntryTable, first.value()), NumberedKey(kEntryTable, end.value()));
}

rocksdb::Status PutEntry(const Entry& entry, rocksdb::WriteBatch& rows) {
  const std::string key = NumberedKey(kEntryTable, entry.id.index.value());
  const std::string head = EncodeEntryHead(key, entry);
  const std::array<rocksdb::Slice, 1> key_parts = {key};
  const std::array<rocksdb::Slice, 2> value_parts = {head, SliceOf(EntryPayload(entry))};
  return rows.Put({key_parts.data(), 1}, {value_parts.data(), 2});
}

rocksdb::Status PutScalars(const LogBatch& batch, const std::optional<LogId>& purged, rocksdb::WriteBatch& rows) {
  rocksdb::Status status;
  const auto put = [&](std::string_view key, const std::string& value) {
    if (status.ok()) status = rows.Put(SliceOf(key), value);
  };
  if (batch.node_id) put(kNodeIdRow, EncodeNodeId(*batch.node_id));
  if (batch.incarnation) put(kIncarnationRow, EncodeIncarnation(*batch.incarnation));
  if (batch.hard_state) put(kHardStateRow, EncodeHardState(*batch.hard_state));
  if (batch.committed) put(kCommittedRow, EncodeLogId(kCommittedRow, *batch.committed));
  if (purged) put(kPurgedRow, EncodeLogId(kPurgedRow, *purged));
  return status;
}

rocksdb::Status PutHead(const stores::LogExtent& after, std::uint64_t number, rocksdb::WriteBatch& rows) {
  const std::string key = NumberedKey(kBatchTable, number);
  rocksdb::Status status = rows.Put(key, EncodeExtent(key, after));
  if (status.ok()) status = rows.Delete(NumberedKey(kBatchTable, number - 1));
  return status;
}

rocksdb::Status PutEntries(const stores::LogChange& change, const stores::LogExtent& before,
                           rocksdb::WriteBatch& rows) {
  rocksdb::Status status;
  if (change.begin() < before.end) status = DropEntries(change.begin(), before.end, rows);
  for (const Entry& entry : change.batch.append) {
    if (status.ok()) status = PutEntry(entry, rows);
  }
  // Last, because a purge may cover entries of this very batch.
  if (status.ok() && before.first < change.after.first) {
    status = DropEntries(before.first, change.after.first, rows);
  }
  return status;
}

}  // namespace

std::string_view EntryPayload(const Entry& entry) {
  return entry.kind == EntryKind::kNormal ? std::string_view(*entry.payload) : std::string_view();
}

std::string EncodeEntryHead(std::string_view key, const Entry& entry) {
  std::string head(1, static_cast<char>(entry.kind));
  PutNumber(head, entry.id.term.value());
  PutNumber(head, entry.id.leader.value());
  if (entry.kind != EntryKind::kMembership) return WithChecksum(key, head, EntryPayload(entry));
  std::string body;
  PutMembership(body, *entry.membership);
  return WithChecksum(key, head, body) + body;
}

std::string EncodeNodeId(NodeId id) {
  std::string head;
  PutNumber(head, id.value());
  return WithChecksum(kNodeIdRow, head, {});
}

std::string EncodeIncarnation(Incarnation incarnation) {
  std::string head;
  PutNumber(head, incarnation.value());
  return WithChecksum(kIncarnationRow, head, {});
}

std::string EncodeHardState(const HardState& state) {
  std::string head;
  PutNumber(head, state.term.value());
  PutNumber(head, state.voted_for.value_or(NodeId()).value());
  head.push_back(static_cast<char>((state.voted_for ? 1 : 0) | (state.leader_established ? 2 : 0)));
  return WithChecksum(kHardStateRow, head, {});
}

std::string EncodeLogId(std::string_view key, const LogId& id) {
  std::string head;
  PutLogId(head, id);
  return WithChecksum(key, head, {});
}

std::string EncodeExtent(std::string_view key, const stores::LogExtent& extent) {
  std::string head;
  PutNumber(head, extent.first.value());
  PutNumber(head, extent.end.value());
  head.push_back(extent.anchored ? 1 : 0);
  return WithChecksum(key, head, {});
}

OldLogWriter::OldLogWriter(std::string directory) : directory_(std::move(directory)) {
  rocksdb::Options options;
  options.create_if_missing = true;
  options.avoid_flush_during_shutdown = true;
  options.track_and_verify_wals_in_manifest = true;
  std::filesystem::create_directories(directory_);
  rocksdb::DB* db = nullptr;
  const rocksdb::Status status = rocksdb::DB::Open(options, directory_, &db);
  CHECK(status.ok());
  db_.reset(db);
}

void OldLogWriter::Write(LogBatch batch) {
  const stores::LogMetadata before = facts_;
  CHECK(facts_.Apply(batch));
  const bool is_purged = facts_.rest.purged != before.rest.purged;
  rocksdb::WriteBatch rows;
  CHECK(PutScalars(batch, is_purged ? facts_.rest.purged : std::nullopt, rows).ok());
  CHECK(PutEntries({std::move(batch), facts_.extent}, before.extent, rows).ok());
  CHECK(PutHead(facts_.extent, ++number_, rows).ok());
  rocksdb::WriteOptions options;
  options.sync = true;
  CHECK(db_->Write(options, &rows).ok());
}

void OldLogWriter::Flush() { CHECK(db_->Flush({}).ok()); }

std::string OldLogWriter::wal() const {
  std::filesystem::path newest;
  for (const auto& file : std::filesystem::directory_iterator(directory_)) {
    if (file.path().extension() == ".log" && file.path() > newest) newest = file.path();
  }
  return newest;
}

}  // namespace metasrv::test
