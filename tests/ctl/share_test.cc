// The commands write to a file system that lacks each optional step of safe writing in turn.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/streams/backup_writer.h"
#include "ctl/offline/tenant/command.h"
#include "io/files.h"
#include "tests/ctl/small_backup.h"
#include "tests/ctl/test_terminal.h"
#include "tests/ctl/tool_backends.h"
#include "tests/support/share.h"

namespace metasrv::ctl {
namespace {

using test::Lack;
using testing::HasSubstr;

// A machine with a local disk, and a share at /share.
class MachineWithShare {
 public:
  explicit MachineWithShare(std::vector<Lack> lacks) : share_(tool_.files, std::move(lacks)) {
    for (const std::string& path : {terminal().temp_dir, std::string("/share")})
      CHECK(io::CreateDirectories(disk(), path).has_value());
  }

  [[nodiscard]] io::SimFileSystem& disk() { return tool_.files; }
  [[nodiscard]] Terminal& terminal() { return console_.terminal; }
  [[nodiscard]] std::string warnings() const { return console_.err.str(); }
  [[nodiscard]] std::string Content(const std::string& path) { return io::ReadFile(disk(), path, 1U << 20U).value(); }
  void Put(const std::string& path, const std::string& text) { CHECK(io::ReplaceFile(disk(), path, text).has_value()); }

  [[nodiscard]] CommandResult Run(const auto& command) { return Execute(command, backends_, terminal()); }

  // Returns the number of records that `verify` finds, or nullopt if it refuses the file.
  [[nodiscard]] std::optional<int> RecordsIn(const std::string& db) {
    console_.out.str("");
    if (!Run(VerifyCommand{.db = db, .state_hash = {}})) return std::nullopt;
    const std::string report = console_.out.str();
    return std::stoi(report.substr(report.find("GenericKV: ") + std::string_view("GenericKV: ").size()));
  }

  [[nodiscard]] CommandResult Write(const std::string& db, int records) {
    ASSIGN_OR_RETURN(const auto writer, BackupWriter::Open(terminal(), db));
    for (const std::string& line : BackupWith(std::vector(static_cast<std::size_t>(records), 9)))
      RETURN_IF_ERROR(writer->Write(line));
    return writer->Finish();
  }

  // Exports a backup with so many records, as a replay does.
  [[nodiscard]] CommandResult Export(const std::string& db, int records) {
    RETURN_IF_ERROR(Write("/source", records));
    ExportCommand command;
    command.db = db;
    command.from.url = "/source";
    return ExportFromPoint(command, backends_, terminal());
  }

  [[nodiscard]] CommandResult RestoreToShare() {
    RETURN_IF_ERROR(Write("/source", 2));
    RestoreCommand command;
    command.from.url = "/source";
    command.members = {{.id = NodeId(1), .raft_address = {"a", 1}, .name = "a"}};
    command.raft_dir_root = "/share/restored";
    return Run(command);
  }

 private:
  ToolBackends tool_;
  test::Share share_;
  TestTerminal console_{share_};
  const stores::Backend stores_ = tool_.stores.On(share_);
  const Backends backends_{DirectoryOpener(stores_), stores_, {}, {}};
};

class OnAShare : public testing::TestWithParam<std::vector<Lack>> {
 protected:
  MachineWithShare machine_{GetParam()};
};

TEST_P(OnAShare, EveryNightsExportIsUnderItsName) {
  for (const std::string db : {"/share/meta.jsonl", "/share/meta.jsonl.zst"}) {
    for (int night = 1; night <= 3; ++night) {
      ASSERT_EQ(machine_.Export(db, night).error_or(""), "") << night;
      EXPECT_EQ(machine_.RecordsIn(db), night);
    }
  }
}

TEST_P(OnAShare, ARedirectedExportIsWhole) {
  Terminal& terminal = machine_.terminal();
  machine_.disk().CreateLink("/dev", "/share");
  terminal.take_out_file = [&] {
    return terminal.files.Open("/share/stdout", {.write = true, .create = true}).value();
  };
  ASSERT_EQ(machine_.Write("", 2).error_or(""), "");
  EXPECT_EQ(machine_.RecordsIn("/share/stdout"), 2);
}

TEST_P(OnAShare, AnOldFileThatHasMoreIsKept) {
  machine_.Put("/share/meta.jsonl", "not a backup\n");
  ASSERT_EQ(machine_.Export("/share/meta.jsonl", 1).error_or(""), "");
  EXPECT_EQ(machine_.Content("/share/meta.jsonl.kept-1"), "not a backup\n");
  EXPECT_EQ(machine_.RecordsIn("/share/meta.jsonl"), 1);
}

TEST_P(OnAShare, ATenantIsFilteredFromAFileAndFromAReplay) {
  ASSERT_TRUE(machine_.Write("/source", 2));
  FilterTenantCommand command{"other", "/source", "/share/tenant.jsonl"};
  EXPECT_EQ(machine_.Run(command).error_or(""), "");
  command.from.url = std::exchange(command.input, "");
  EXPECT_EQ(machine_.Run(command).error_or(""), "");
  EXPECT_EQ(machine_.RecordsIn(command.output), 0);
}

TEST_P(OnAShare, AKilledExportLeavesAWholeBackupAndNoPartThatAReaderAccepts) {
  for (int call = 0, was_killed = 1; was_killed != 0; ++call) {
    MachineWithShare machine(GetParam());
    ASSERT_TRUE(machine.Write("/old", 1));
    machine.Put("/share/meta", machine.Content("/old"));
    int calls_left = call;
    machine.disk().SetInterceptor(
        [&](io::FileCall, const std::string&) { return io::CallFault{.halts = calls_left-- == 0}; });
    static_cast<void>(machine.Write("/share/meta", 60));
    was_killed = machine.disk().is_halted() ? 1 : 0;
    machine.disk().SetInterceptor({});
    machine.disk().Restart();
    const auto named = machine.RecordsIn("/share/meta");
    const auto partial = machine.RecordsIn("/share/meta.partial");
    EXPECT_THAT(named, testing::AnyOf(std::nullopt, 1, 60)) << call;
    EXPECT_THAT(partial, testing::AnyOf(std::nullopt, 60)) << call;
    EXPECT_TRUE(named || partial) << call;
  }
}

INSTANTIATE_TEST_SUITE_P(Lacking, OnAShare, testing::ValuesIn(test::EachLackAndAll()));

TEST(Share, AModeThatCannotBeKeptIsNamed) {
  MachineWithShare machine({{Lack::Step::kMode, EPERM, "mode"}});
  ASSERT_TRUE(machine.Write("/share/meta", 1));
  EXPECT_EQ(machine.warnings(), "");
  ASSERT_TRUE(machine.Write("/share/meta", 2));
  EXPECT_EQ(machine.warnings(), "WARN: can not keep the mode of /share/meta: Operation not permitted\n");
}

TEST(Share, WithoutLocksAnExportDoesNotPublishTheUnfinishedFileOfALaterOne) {
  MachineWithShare machine({{Lack::Step::kLock, ENOLCK, "lock"}});
  ASSERT_TRUE(machine.Write("/share/meta", 1));
  const auto first = BackupWriter::Open(machine.terminal(), "/share/meta").value();
  const auto second = BackupWriter::Open(machine.terminal(), "/share/meta").value();
  EXPECT_EQ(first->Finish().error_or(""), "another export is writing to /share/meta");
  EXPECT_EQ(machine.RecordsIn("/share/meta"), 1);
}

TEST(Share, AFailedSyncIsNoMissingOne) {
  for (const Lack::Step step : {Lack::Step::kFileSync, Lack::Step::kDirectorySync}) {
    for (const int code : {EIO, EROFS, ENOSPC})
      EXPECT_FALSE(MachineWithShare({{step, code, "sync"}}).Write("/share/meta", 1)) << code;
  }
}

TEST(Share, ARestoreNeedsNeitherModesNorSyncs) {
  using enum Lack::Step;
  for (const auto& lacks : test::EachLackAndAll({kRename, kLock, kRewrite, kRemove})) {
    MachineWithShare machine(lacks);
    EXPECT_EQ(machine.RestoreToShare().error_or(""), "") << testing::PrintToString(lacks);
  }
}

TEST(Share, ARestoreSaysThatADataDirectoryNeedsRenamesAndLocks) {
  EXPECT_THAT(MachineWithShare({{Lack::Step::kRename, ENOSYS, "rename"}}).RestoreToShare().error_or(""),
              HasSubstr("a data directory needs renames"));
  EXPECT_THAT(MachineWithShare({{Lack::Step::kLock, ENOLCK, "lock"}}).RestoreToShare().error_or(""),
              HasSubstr("working file locks"));
}

}  // namespace
}  // namespace metasrv::ctl
