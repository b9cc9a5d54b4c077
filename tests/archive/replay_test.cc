#include "restore/replay.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "archive.pb.h"
#include "archive/full_upload.h"
#include "archive/object_encoder.h"
#include "backup/import/verify.h"
#include "io/sim/disk/inline_workers.h"
#include "restore/full_reader.h"
#include "sm/dedup.h"
#include "sm/knobs.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"
#include "tests/archive/recording.h"
#include "tests/sm/random_commands.h"
#include "tests/sm/scanner.h"

namespace metasrv::archive {
namespace {

using io::ErrorKind;
using restore::ReadFull;
using restore::Replayed;

std::size_t Between(std::size_t low, std::size_t high) {
  return *rc::gen::resize(100, rc::gen::inRange(low, high + 1));
}

// Adds random entries whose times never decrease, as a leader writes them. A few request ids recur, some of them after
// the state machine has forgotten them.
void AddAnyEntries(Recording& recording) {
  std::uint64_t time_ms = testing::kT0 - 50;
  for (std::size_t count = Between(1, 30); count > 0; --count) {
    const std::size_t kind = Between(0, 19);
    if (kind == 0) recording.Elect();
    if (kind == 1) recording.AddMembership({NodeId(1), NodeId(Between(2, 3))});
    time_ms += kind == 2 ? sm::knobs.request_memory_ms - 20 : Between(0, 2) * 8;
    pb::Command command = *testing::AnyCommand();
    if (command.has_time_ms()) command.set_time_ms(time_ms);
    if (Between(0, 1) == 1) command.set_request_id("request-" + std::to_string(Between(0, 4)));
    recording.Add(command);
  }
}

// Writes `recording` as full backups at random indexes and as log objects that may overlap. Returns the index of the
// first full backup.
std::size_t ArchiveAtRandom(const Recording& recording, const TestArchive& archive) {
  const std::size_t begin = Between(0, recording.last());
  recording.WriteFull(archive, begin, Between(1, 500));
  for (std::size_t count = Between(0, 2); count > 0; --count) {
    recording.WriteFull(archive, Between(begin, recording.last()));
  }
  for (std::size_t end = begin; end < recording.last();) {
    const std::size_t first = end + 1 - std::min(end, Between(0, 1) * Between(0, 6));
    const std::size_t last = std::min(first + Between(0, 8), recording.last());
    recording.WriteLog(archive, first, last);
    end = std::max(end, last);
  }
  return begin;
}

RC_GTEST_PROP(AnyReplay, FromAnyBaseEqualsTheStateThatTheMachineHad, ()) {
  Recording recording;
  AddAnyEntries(recording);
  const TestArchive archive(Between(0, 1) == 1 ? std::optional(KeyOfDigit('1')) : std::nullopt);
  const std::size_t begin = ArchiveAtRandom(recording, archive);
  const std::size_t index = Between(begin, recording.last());
  const WallMillis time(Between(recording.MarkAt(index).time.value(),
                                recording.MarkAt(std::min(index + 1, recording.last())).time.value()));
  std::size_t at_time = index;
  while (at_time < recording.last() && recording.MarkAt(at_time + 1).time <= time) ++at_time;

  const Catalog catalog = archive.List();
  const std::pair<Target, std::size_t> cases[] = {
      {{.index = LogIndex(index)}, index}, {{.time = time}, at_time}, {{}, recording.last()}};
  for (const auto& [target, expected] : cases) {
    const std::vector<const Interval*> intervals = FindIntervals(catalog, target);
    RC_ASSERT(intervals.size() == 1U);
    for (const FullBackup& base : BasesFor(*intervals[0], target)) {
      sm::MemStore state;
      const auto replayed = archive.Restore(PlanFrom(*intervals[0], base, target), state);
      if (!replayed) RC_FAIL(replayed.error().detail);
      RC_ASSERT(ReplayedRows(state) == ReplayedRows(recording.StateAt(expected)));
      const Mark mark = recording.MarkAt(expected);
      RC_ASSERT(replayed->index == mark.index && replayed->time == mark.time && replayed->seq == mark.seq);
      RC_ASSERT(replayed->mismatches.empty());
    }
  }
}

backup::VerifyReport VerifyAsBackup(const TestArchive& archive, const FullBackup& full) {
  ObjectReader reader(archive.bucket, full.history, NameOf(full));
  backup::Verifier verifier;
  CHECK(backup::CheckBinaryVersion(reader.NextLine().value().value()).has_value());
  backup::LineParser parser;
  for (pb::BackupPart part; reader.NextRecord(part).value();) {
    CHECK(verifier.AddItem(backup::ParsePart(part, parser)).has_value());
  }
  return verifier.Finish().value();
}

RC_GTEST_PROP(AnyFullBackup, IsAnOrdinaryBackup, ()) {
  Recording recording;
  AddAnyEntries(recording);
  const TestArchive archive;
  const FullBackup full = recording.WriteFull(archive, recording.last(), Between(1, 500));
  const backup::VerifyReport report = VerifyAsBackup(archive, full);
  RC_ASSERT(report.import.version == "V004");
  RC_ASSERT(report.import.state_hash == full.state_hash && report.last_seq == full.at.seq);
  RC_ASSERT(report.import.lost.empty() && !report.import.may_be_incomplete);
  // A random command may remove the node record of a member, which the verifier reports as a finding.
  const bool has_all_nodes =
      std::ranges::all_of(report.membership.nodes, [&](NodeId id) { return report.nodes.contains(id); });
  if (has_all_nodes && report.nodes.size() == report.membership.nodes.size()) RC_ASSERT(report.findings_total == 0U);
}

// Entries 2 to 9 put the keys "k2" to "k9". The time of each entry is ten times its index.
class Replays : public ::testing::Test, protected TestArchive {
 protected:
  Replays() {
    for (std::uint64_t i = 2; i <= 9; ++i) recording_.Add(PutAt(10 * i, "k" + std::to_string(i), "v"));
  }

  void PutLog(std::size_t first, std::size_t last, const LogContent& content) const {
    const LogObject log{history, LogIndex(first), recording_.MarkAt(last), 0};
    Put(NameOf(log), EncodeLog({}, log, content));
  }

  [[nodiscard]] io::Result<Replayed> RestoreTo(const Target& target = {}) {
    state_ = sm::MemStore();
    return Restore(target, state_);
  }

  Recording recording_;
  sm::MemStore state_;
};

TEST_F(Replays, ApplyARetriedWriteOnceWhenTheFullBackupLiesBetweenItsAttempts) {
  pb::Command named = PutAt(100, "k", "v");
  named.set_request_id("once");
  recording_.Add(named);
  recording_.Add(named);
  recording_.WriteFull(*this, 10);
  recording_.WriteLog(*this, 11, 11);
  EXPECT_EQ(RestoreTo().value().seq, recording_.MarkAt(10).seq);
}

// Each command gets its own log object, so the replay prefetches the rows of one command while it applies the previous
// one.
class LargeReplays : public Replays {
 protected:
  // Each key and each value has 1 MiB. Together they exceed both the prefetch limit and what one batch may delete.
  static constexpr std::size_t kKeys = 18;
  const std::string large_ = std::string(std::size_t{1} << 20U, 'x');

  LargeReplays() {
    recording_.WriteFull(*this, recording_.last());
    ForAllKeys([this](meta::TxnOp& operation, const std::string& key) {
      operation.mutable_put()->set_key(key);
      operation.mutable_put()->set_value(large_);
    });
  }

  void Archive(pb::Command command) {
    command.set_time_ms(100);
    recording_.Add(command);
    recording_.WriteLog(*this, recording_.last(), recording_.last());
  }

  void ForAllKeys(const std::function<void(meta::TxnOp&, const std::string& key)>& fill) {
    pb::Command command;
    for (std::size_t i = 0; i < kKeys; ++i) {
      fill(*command.mutable_transaction()->add_if_then(), "large/" + std::to_string(i) + large_);
    }
    Archive(std::move(command));
  }

  void ReadAllKeys() {
    ForAllKeys([](meta::TxnOp& operation, const std::string& key) { operation.mutable_get()->set_key(key); });
  }

  void OverwriteAllKeysAndCompare() {
    ForAllKeys([](meta::TxnOp& operation, const std::string& key) { operation.mutable_put()->set_key(key); });
    EXPECT_TRUE(RestoreTo().value().mismatches.empty());
    EXPECT_TRUE(ReplayedRows(state_) == ReplayedRows(recording_.StateAt(recording_.last())));
  }
};

TEST_F(LargeReplays, KeepChangesThatExceedTheRowCache) {
  ReadAllKeys();
  ReadAllKeys();
  OverwriteAllKeysAndCompare();
}

TEST_F(LargeReplays, DropPrefetchedRowsAfterABulkDeletion) {
  ReadAllKeys();
  pb::Command command;
  command.mutable_transaction()->add_if_then()->mutable_delete_by_prefix()->set_prefix("large/");
  Archive(command);
  OverwriteAllKeysAndCompare();
}

TEST_F(Replays, ReproduceExpiryRowsThatTheFirstReleaseHasImported) {
  meta::SeqV record;
  record.set_seq(5);
  record.mutable_meta()->set_expire_at(7);
  pb::ExpireValue expiry;
  expiry.set_seq(5);
  expiry.set_key("old");
  sm::WriteBatch rows;
  rows.Put(sm::RecordRow("old"), record.SerializeAsString());
  rows.Put(sm::ExpireRow(7000, 5), expiry.SerializeAsString());
  rows.Put(std::string(sm::kLastSeqRow), "5");
  Recording imported(std::move(rows));
  imported.Add(PutAt(6000, "a", "v"));
  imported.Add(PutAt(8000, "b", "v"));
  imported.WriteFull(*this, 1);
  for (const std::size_t index : {2U, 3U}) {
    imported.WriteLog(*this, index, index);
    EXPECT_TRUE(RestoreTo().value().mismatches.empty());
    EXPECT_EQ(ReplayedRows(state_), ReplayedRows(imported.StateAt(index)));
  }
}

TEST_F(Replays, NameTheObjectsWhoseStateHashesDiffer) {
  recording_.WriteFull(*this, 2);
  LogContent content = recording_.ContentOf(3, 5);
  content.state_hash = 1;
  PutLog(3, 5, content);
  EXPECT_FALSE(RestoreTo().value().has_last_hash_matched);
  const FullBackup wrong = PutEmptyFull(history, 7, 70);
  recording_.WriteLog(*this, 6, 9);
  const Replayed replayed = RestoreTo().value();
  EXPECT_EQ(replayed.hashes_compared, 3U);
  ASSERT_EQ(replayed.mismatches.size(), 2U);
  EXPECT_EQ(replayed.mismatches[1], NameOf(wrong));
  EXPECT_TRUE(replayed.has_last_hash_matched);
}

TEST_F(Replays, RefuseALogObjectOfAnotherCopyOfTheCluster) {
  recording_.WriteFull(*this, 2);
  recording_.WriteLog(*this, 3, 5);
  LogContent other_term = recording_.ContentOf(6, 9);
  other_term.previous_term = Term(2);
  LogContent other_time = recording_.ContentOf(6, 9);
  other_time.previous_time = WallMillis(51);
  for (const LogContent& content : {other_term, other_time}) {
    PutLog(6, 9, content);
    EXPECT_TRUE(ErrorOf(RestoreTo(), ErrorKind::kCorrupt).contains("does not continue"));
  }
}

TEST_F(Replays, RefuseObjectsThatDisagreeWithTheirNames) {
  const FullBackup full = recording_.WriteFull(*this, 2);
  PutLog(3, 5, recording_.ContentOf(3, 4));
  EXPECT_TRUE(ErrorOf(RestoreTo(), ErrorKind::kCorrupt).contains("not those that its name states"));
  FullBackup other_hash = full;
  ++other_hash.state_hash;
  FullBackup other_index = full;
  other_index.at.index = LogIndex(3);
  for (const FullBackup& renamed : {other_hash, other_index}) {
    Put(NameOf(renamed), objects.objects().at(NameOf(full)).bytes);
    Put(RequestsNameOf(renamed), objects.objects().at(RequestsNameOf(full)).bytes);
    EXPECT_TRUE(ErrorOf(ReadFull(bucket, renamed, nullptr, *io::InlineWorkers().Start("read")), ErrorKind::kCorrupt)
                    .contains("its name states"));
  }
}

TEST_F(Replays, StopWithAnErrorAtACommandThatTheyDoNotKnow) {
  recording_.WriteFull(*this, 2);
  pb::Command no_operation = PutAt(50, "k", "v");
  no_operation.mutable_upsert_kv()->clear_value();
  pb::LaterCommand later;
  ASSERT_TRUE(later.mutable_command()->mutable_transaction()->add_if_then()->ParseFromString("\xfa\x7f\x01x"));
  for (const std::string& payload :
       {std::string("\x08\x32\xfa\x01\x01x"), sm::Serialize(no_operation), later.SerializeAsString()}) {
    LogContent content = recording_.ContentOf(3, 5);
    content.entries.back().entry = Entry::Normal(content.entries.back().entry.id, payload);
    PutLog(3, 5, content);
    EXPECT_TRUE(ErrorOf(RestoreTo(), ErrorKind::kIncompatible).contains("entry T1-N1.5"));
    EXPECT_TRUE(RestoreTo({.index = LogIndex(4)}));
  }
}

TEST_F(Replays, TakeAFullBackupOfANewerReleaseForIntactAndNameWhatItHas) {
  FullBackup full = recording_.WriteFull(*this, 2);
  Put(NameOf(full), ObjectEncoder(bucket.key, NameOf(full)).Finish("databend-meta rows 2\n\xff"));
  EXPECT_TRUE(ErrorOf(RestoreTo(), ErrorKind::kIncompatible).contains("unknown version; a newer release"));
  ASSERT_TRUE(store->Delete(NameOf(full)));
  full.is_json = true;
  const std::string lines = R"(["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}]
["state_machine/0",{"GenericKV":{"key":"k","value":{"seq":1,"meta":{"novelty":1},"data":[]}}}]
)";
  Put(NameOf(full), ObjectEncoder(bucket.key, NameOf(full)).Finish(lines));
  EXPECT_TRUE(ErrorOf(RestoreTo(), ErrorKind::kIncompatible).contains("unknown field `novelty`; a newer release"));
}

TEST_F(Replays, TakeAFullBackupWithAnyFlippedBitOrAnyCutForCorrupt) {
  const FullBackup full = recording_.WriteFull(*this, 9);
  const std::string bytes = objects.objects().at(NameOf(full)).bytes;
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    Put(NameOf(full), bytes.substr(0, at));
    EXPECT_TRUE(ErrorOf(RestoreTo(), ErrorKind::kCorrupt).contains("is corrupt")) << at;
    std::string flipped = bytes;
    flipped[at] = static_cast<char>(static_cast<unsigned char>(flipped[at]) ^ (1U << (at % 8)));
    Put(NameOf(full), flipped);
    // Some bits of a frame do not affect its content.
    const auto replayed = RestoreTo();
    EXPECT_TRUE(replayed ? replayed->state_hash == full.state_hash : replayed.error().kind == ErrorKind::kCorrupt)
        << at;
  }
}

TEST_F(Replays, RefuseMoreRequestsThanAStateKeeps) {
  const FullBackup full = recording_.WriteFull(*this, 2);
  std::string content;
  AppendRecord(pb::ArchivedRequestsHeader(), content);
  pb::ArchivedRow row;
  row.mutable_request()->set_id("a");
  for (std::uint64_t i = 0; i <= sm::knobs.known_requests_max; ++i) AppendRecord(row, content);
  Put(RequestsNameOf(full), ObjectEncoder({}, "").Finish(content));
  EXPECT_TRUE(ErrorOf(ReadFull(bucket, full, nullptr, *io::InlineWorkers().Start("read")), ErrorKind::kCorrupt)
                  .contains("more requests"));
}

TEST_F(Replays, RefuseAnExpiryEntryThatTheStateDidNotHave) {
  const FullBackup full = recording_.WriteFull(*this, 2);
  for (const std::uint64_t seq : {1U, 2U}) {
    std::string content;
    AppendRecord(pb::ArchivedRequestsHeader(), content);
    pb::ArchivedRow row;
    row.mutable_expiry()->set_seq(seq);
    AppendRecord(row, content);
    Put(RequestsNameOf(full), ObjectEncoder({}, "").Finish(content));
    EXPECT_TRUE(ErrorOf(ReadFull(bucket, full, nullptr, *io::InlineWorkers().Start("read")), ErrorKind::kCorrupt)
                    .contains("is corrupt"))
        << seq;
  }
}

TEST_F(Replays, NeverSeeAFullBackupOfAStateWithACorruptRow) {
  meta::SeqV other;
  other.set_seq(1);
  for (const auto& value : {std::optional(other.SerializeAsString()), std::optional<std::string>()}) {
    sm::MemStore corrupt = recording_.StateAt(9);
    ASSERT_TRUE(corrupt.Write({{{sm::RecordRow("k9"), value}}}));
    FullUpload upload(bucket, history, corrupt.NewSnapshot(), WallMillis(90), 0);
    io::Result<bool> step = false;
    while (step == false) step = upload.Step(100);
    EXPECT_TRUE(ErrorOf(step, ErrorKind::kCorrupt).contains("state hash"));
    EXPECT_TRUE(upload.Abort());
    EXPECT_EQ(objects.unfinished_upload_count(), 0U);
    EXPECT_TRUE(FindIntervals(List(), {}).empty());
  }
}

}  // namespace
}  // namespace metasrv::archive
