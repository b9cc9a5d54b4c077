#include "tests/archive/recording.h"

#include <span>
#include <utility>

#include "archive/full_upload.h"
#include "backup/format/record.h"
#include "common/check.h"
#include "io/sim/disk/inline_workers.h"
#include "restore/archive_source.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"
#include "sm/state_hash.h"

namespace metasrv::archive {

Key KeyOfDigit(char digit) { return Key::Parse(std::string(64, digit)).value(); }

HistoryId HistoryNumber(std::uint32_t ordinal, Reason reason, std::uint64_t cluster) {
  return {ClusterId(cluster), ordinal, static_cast<std::uint32_t>(cluster << 8U) + ordinal, reason, std::nullopt};
}

pb::Command PutAt(std::uint64_t time_ms, const std::string& key, const std::string& value) {
  pb::Command command;
  command.set_time_ms(time_ms);
  command.mutable_upsert_kv()->set_key(key);
  command.mutable_upsert_kv()->mutable_seq()->mutable_any();
  command.mutable_upsert_kv()->mutable_value()->set_update(value);
  return command;
}

TestArchive::TestArchive(const std::optional<Key>& key) : bucket{*store, key} { history.key_id = bucket.key_id(); }

void TestArchive::Put(const std::string& name, const std::string& bytes) const {
  CHECK(store->Put(name, bytes).has_value());
}

LogObject TestArchive::PutEmptyLog(const HistoryId& id, std::uint64_t first, std::uint64_t last, std::uint64_t time_ms,
                                   std::optional<std::uint64_t> seq) const {
  const LogObject log{id, LogIndex(first), {LogIndex(last), Term(1), WallMillis(time_ms), seq.value_or(last)}, 0};
  Put(NameOf(log));
  return log;
}

FullBackup TestArchive::PutEmptyFull(const HistoryId& id, std::uint64_t index, std::uint64_t time_ms,
                                     std::optional<std::uint64_t> seq) const {
  const FullBackup full{id, {LogIndex(index), Term(1), WallMillis(time_ms), seq.value_or(index)}, 0, 0};
  Put(RequestsNameOf(full));
  Put(NameOf(full));
  return full;
}

std::vector<std::string> TestArchive::Names() const {
  std::vector<std::string> names;
  for (const auto& object : objects.objects()) names.push_back(object.first);
  return names;
}

io::Result<restore::Replayed> TestArchive::Restore(const Target& target, sm::MemStore& state) const {
  const Catalog catalog = List();
  const std::vector<const Interval*> intervals = FindIntervals(catalog, target);
  CHECK_EQ(intervals.size(), 1U);
  return Restore(PlanFrom(*intervals.front(), BasesFor(*intervals.front(), target).back(), target), state);
}

io::Result<restore::Replayed> TestArchive::Restore(const Plan& plan, sm::MemStore& state) const {
  io::InlineWorkers workers;
  restore::ArchiveSource source(bucket, plan);
  restore::ScratchState scratch(state, [](const auto& is_done) { CHECK(is_done()); });
  return restore::Replay(source, plan.target, scratch, *workers.Start("read"));
}

Recording::Recording(sm::WriteBatch rows) {
  CHECK(store_.Write(std::move(rows)));
  machine_.emplace(store_);
  AddMembership({NodeId(1)});
  pb::Command command;
  command.mutable_add_node()->set_node_id(1);
  meta::Node& node = *command.mutable_add_node()->mutable_node();
  node.set_name("1");
  node.set_addr("one");
  node.set_port(28004);
  Add(command);
}

void Recording::Add(const pb::Command& command) {
  Apply({Entry::Normal(NextId(), sm::Serialize(command)), WallMillis(command.time_ms())});
}

void Recording::AddMembership(std::vector<NodeId> nodes) {
  Apply({Entry::OfMembership(NextId(), Membership{{{NodeId(1)}}, std::move(nodes)}), WallMillis()});
}

void Recording::Elect() {
  term_ = Term(term_.value() + 1);
  Apply({Entry::Blank(NextId()), WallMillis()});
}

void Recording::Apply(TimedEntry timed) {
  const Entry& entry = timed.entry;
  meta::Membership membership;
  sm::LogEntry applied{entry.id, {}, nullptr};
  if (entry.kind == EntryKind::kNormal) applied.command = *entry.payload;
  if (entry.kind == EntryKind::kMembership) {
    membership = backup::ToProto(*entry.membership);
    applied.membership = &membership;
  }
  CHECK(machine_->Apply(std::span(&applied, 1)).has_value());
  entries_.push_back(std::move(timed));
  states_.push_back(store_);
}

Mark Recording::MarkAt(std::size_t index) const {
  const sm::MemStore& state = StateAt(index);
  return {LogIndex(index), entries_[index].entry.id.term, sm::ReadLogTime(state), sm::ReadLastSeq(state)};
}

LogContent Recording::ContentOf(std::size_t first, std::size_t last) const {
  const Mark before = MarkAt(first - 1);
  const auto entries = std::span(entries_).subspan(first, last - first + 1);
  return {before.term, before.time, {entries.begin(), entries.end()}, sm::ReadStateHash(StateAt(last))};
}

LogObject Recording::WriteLog(const TestArchive& archive, std::size_t first, std::size_t last) const {
  const LogObject log{archive.history, LogIndex(first), MarkAt(last), archive.objects.objects().size()};
  archive.Put(NameOf(log), EncodeLog(archive.bucket.key, log, ContentOf(first, last)));
  return log;
}

FullBackup Recording::WriteFull(const TestArchive& archive, std::size_t index, std::size_t step_bytes) const {
  FullUpload upload(archive.bucket, archive.history, StateAt(index).NewSnapshot(), MarkAt(index).time,
                    archive.objects.objects().size());
  for (bool is_complete = false; !is_complete;) is_complete = upload.Step(step_bytes).value();
  return upload.full();
}

std::vector<std::string> ReplayedRows(const sm::Reader& state) {
  std::vector<std::string> rows;
  for (auto row = state.Scan("", ""); row->Valid(); row->Next()) {
    const std::string key(row->key());
    const std::string value(row->value());
    switch (key.front()) {
      case sm::kRecordTable:
      case sm::kExpireTable:
      case sm::kFeatureTable:
      case sm::kNodeTable: rows.push_back(key + "=" + value); break;
      case sm::kRequestPlaceTable: rows.push_back(value); break;
      case sm::kRequestTable:
        rows.push_back(key + "=" + sm::ParseRow<pb::KnownRequest>(value).reply().ShortDebugString());
        break;
      default: break;
    }
  }
  rows.push_back(ToString(sm::ReadLastApplied(state).value()));
  rows.push_back(sm::ReadLastMembership(state).ShortDebugString());
  for (const std::uint64_t number :
       {sm::ReadLastSeq(state), sm::ReadLogTime(state).value(), sm::ReadStateHash(state).value()}) {
    rows.push_back(std::to_string(number));
  }
  return rows;
}

}  // namespace metasrv::archive
