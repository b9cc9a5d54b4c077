#include "sim/cluster/restore.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "io/sim/sim_clock.h"
#include "sim/checkers/backups/backup_check.h"
#include "sim/checkers/backups/expected_backup.h"
#include "sim/checkers/backups/import_check.h"
#include "sim/checkers/tools/past_check.h"
#include "sim/checkers/truth/history.h"
#include "sim/runs/run.h"
#include "sm/mem_store.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

using Lines = std::vector<std::string>;

const char* const kLogId = R"({"leader_id":{"term":1,"node_id":1},"index":)";

std::string PutEntry(int index, const std::string& key) {
  return R"(["raft_log",{"LogEntry":{"log_id":)" + std::string(kLogId) + std::to_string(index) +
         R"(},"payload":{"Normal":{"time_ms":1000,"cmd":{"UpsertKV":{"key":")" + key +
         R"(","seq":"Any","value":{"Update":[1]},"value_meta":null}}}}}}])";
}

std::string RecordLine(const std::string& key, int seq) {
  return R"(["state_machine/0",{"GenericKV":{"key":")" + key + R"(","value":{"seq":)" + std::to_string(seq) +
         R"(,"meta":{"proposed_at_ms":1000},"data":[1]}}}])";
}

// A backup of a cluster of one that wrote "a", "b" and, not applied yet, "c".
Lines BackupLines() {
  const std::string at = kLogId;
  return {R"(["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}])",
          R"(["raft_log",{"NodeId":1}])",
          R"(["raft_log",{"Vote":{"leader_id":{"term":1,"node_id":1},"committed":true}}])",
          R"(["raft_log",{"Committed":)" + at + R"(2}}])",
          R"(["raft_log",{"Purged":null}])",
          R"(["raft_log",{"LogEntry":{"log_id":)" + at +
              R"(0},"payload":{"Membership":{"configs":[[1]],"nodes":{"1":{}}}}}}])",
          PutEntry(1, "a"),
          PutEntry(2, "b"),
          PutEntry(3, "c"),
          R"(["state_machine/0",{"Sequences":{"key":"generic-kv","value":2}}])",
          R"(["state_machine/0",{"StateMachineMeta":{"key":"LastApplied","value":{"LogId":)" + at + R"(2}}}}])",
          R"(["state_machine/0",{"StateMachineMeta":{"key":"LastMembership","value":{"Membership":{"log_id":)" + at +
              R"(0},"membership":{"configs":[[1]],"nodes":{"1":{}}}}}}}])",
          R"(["state_machine/0",{"Nodes":{"key":1,"value":{"name":"1","endpoint":{"addr":"n1","port":28004},)"
          R"("grpc_api_advertise_address":null}}}])",
          RecordLine("a", 1),
          RecordLine("b", 2)};
}

// What the judges say of `lines` when the history is that of BackupLines().
std::string VerdictOn(const Lines& lines) {
  Verdict verdict;
  LogMatching stored(verdict);
  std::optional<LeaderId> before;
  const Restored truth = Restore(BackupLines(), NodeId(1), 1);
  for (const Entry& entry : truth.disks.begin()->second.log.entries) {
    stored.OnStored(NodeId(1), before, entry);
    before = entry.id.leader_id();
  }
  History history(
      stored, [](const pb::Command&) { return 0; }, verdict);
  CheckBackup(lines, history, verdict);
  return verdict.failed() ? verdict.failure()->property.name : "";
}

TEST(CheckBackup, IsContentWithABackupOfItsHistory) { EXPECT_EQ(VerdictOn(BackupLines()), ""); }

TEST(CheckBackup, FindsRecordsThatTheHistoryDoesNotHave) {
  for (const auto& [line, instead] :
       std::vector<std::pair<std::string, std::string>>{{RecordLine("b", 2), RecordLine("b", 1)},
                                                        {RecordLine("b", 2), RecordLine("c", 2)},
                                                        {RecordLine("a", 1), ""}}) {
    Lines lines = BackupLines();
    std::replace(lines.begin(), lines.end(), line, instead);
    std::erase(lines, "");
    EXPECT_EQ(VerdictOn(lines), kBackupIsHistory.name);
  }
}

TEST(CheckBackup, FindsContradictions) {
  Lines lines = BackupLines();
  lines[9] = R"(["state_machine/0",{"Sequences":{"key":"generic-kv","value":1}}])";
  EXPECT_EQ(VerdictOn(lines), kBackupIsSound.name);
  lines = BackupLines();
  lines[7] = "nonsense";
  EXPECT_EQ(VerdictOn(lines), kBackupIsSound.name);
}

TEST(CheckBackup, FindsLinesThatAnImportWouldChange) {
  Lines lines = BackupLines();
  lines[1] = R"(["raft_log", {"NodeId":1}])";
  EXPECT_EQ(VerdictOn(lines), kBackupIsFixedPoint.name);
}

// The node that gave BackupLines(), and a history that has gone on to the end of its log.
class BackupOfANode : public testing::Test {
 protected:
  BackupOfANode() {
    const Restored restored = Restore(BackupLines(), NodeId(1), 1);
    const DiskImage& disk = restored.disks.begin()->second;
    entries_.assign(disk.log.entries.begin(), disk.log.entries.begin() + 4);
    std::optional<LeaderId> before;
    for (const Entry& entry : entries_) {
      stored_.OnStored(NodeId(1), before, entry);
      before = entry.id.leader_id();
    }
    history_.AdvanceTo(entries_.back().id);
    sm::WriteBatch rows;
    const sm::MapReader reader(disk.state);
    for (auto row = reader.Scan("", ""); row->Valid(); row->Next()) {
      rows.Put(std::string(row->key()), std::string(row->value()));
    }
    EXPECT_TRUE(state_.Write(std::move(rows)));
    // The restore has recorded the membership at the applied entry.
    lines_[11].replace(lines_[11].find(R"("index":0)"), 9, R"("index":2)");
  }
  bool IsComplete(const Lines& lines) {
    Verdict verdict;
    const node::ExportSource source{NodeId(1),    HardState{Term(1), NodeId(1), true},          entries_[2].id,
                                    std::nullopt, std::make_unique<io::VectorCursor>(entries_), state_.NewSnapshot()};
    ExpectedBackup(source, history_).Check(lines, verdict);
    return !verdict.failed();
  }

  Lines lines_ = BackupLines();
  Verdict verdict_;
  LogMatching stored_{verdict_};
  History history_{stored_, [](const pb::Command&) { return 0; }, verdict_};
  std::vector<Entry> entries_;
  sm::MemStore state_;
  Prng prng_{1};
};

TEST_F(BackupOfANode, IsCompleteOnlyWithEachOfItsLines) {
  EXPECT_TRUE(IsComplete(lines_));
  for (auto missing = 0; missing < std::ssize(lines_); ++missing) {
    Lines fewer = lines_;
    fewer.erase(fewer.begin() + missing);
    EXPECT_FALSE(IsComplete(fewer)) << missing;
  }
}

TEST_F(BackupOfANode, IsWrongWithAnotherCommandInAnEntry) {
  lines_[8] = PutEntry(3, "d");
  EXPECT_FALSE(IsComplete(lines_));
}

TEST_F(BackupOfANode, IsReplayedToTheHistorysRecordsOnlyWithTheHistorysCommands) {
  const io::World world(1);
  const io::SimClock clock(world);
  Probes probes;
  const auto check = [&] {
    for (std::uint64_t seed = 0; seed < 30 && !verdict_.failed(); ++seed) {
      ToolMachine machine({}, clock, seed);
      PastCheck(history_, machine, verdict_, probes).Run(lines_);
    }
  };
  check();
  EXPECT_FALSE(verdict_.failed());
  lines_[8] = PutEntry(3, "d");
  check();
  EXPECT_TRUE(verdict_.failed());
}

TEST_F(BackupOfANode, IsRefusedWhenItIsDamaged) {
  for (int i = 0; i < 20; ++i) CheckCorruptionIsDetected(lines_, prng_, verdict_);
  EXPECT_FALSE(verdict_.failed());
}

TEST(Restore, GivesEveryMemberTheSameDiskButForItsId) {
  const Restored restored = Restore(BackupLines(), NodeId(11), 3);
  ASSERT_EQ(restored.disks.size(), 3U);
  EXPECT_EQ(restored.committed.size(), 5U);
  EXPECT_EQ(restored.applied.value().index, LogIndex(2));
  for (const auto& [id, disk] : restored.disks) {
    EXPECT_EQ(disk.log.node_id, id);
    EXPECT_EQ(disk.log.end(), LogIndex(8));  // four entries, the membership and three addresses
    EXPECT_EQ(sm::ReadNodes(sm::MapReader(disk.state)).size(), 3U);
  }
}

TEST(Run, WithARestorePassesAndReachesBothKindsOfMembers) {
  Probes probes;
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    RunOptions options = DeriveOptions(seed);
    options.fault_ms = 1500;
    options.restore = 1;
    options.restore_after_ms = 300;
    const RunResult result = sim::Run(options);
    EXPECT_FALSE(result.failure) << seed << ": " << result.failure->property.name << ": " << result.failure->detail;
    probes.Add(result.probes);
  }
  EXPECT_GT(probes[Probe::k_backup_taken], 0U);
  EXPECT_GT(probes[Probe::k_restored_same_ids], 0U);
  EXPECT_GT(probes[Probe::k_restored_other_ids], 0U);
}

}  // namespace
}  // namespace metasrv::sim
