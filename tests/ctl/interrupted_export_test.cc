// No reader accepts what an interrupted export has left, wherever it was interrupted.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <climits>
#include <sstream>
#include <string>
#include <vector>

#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/streams/backup_writer.h"
#include "ctl/offline/tenant/command.h"
#include "io/files.h"
#include "tests/ctl/small_backup.h"
#include "tests/ctl/test_terminal.h"
#include "tests/ctl/tool_backends.h"

namespace metasrv::ctl {
namespace {

using Lines = std::vector<std::string>;

constexpr std::size_t kFileBytesMax = std::size_t{1} << 24U;

Lines AnyBackup() { return BackupWith(*rc::gen::container<std::vector<int>>(rc::gen::inRange(0, 3000))); }

// Returns the commands that accept `bytes` as a backup.
std::vector<std::string> ReadersAccepting(const std::string& bytes) {
  ToolBackends tool;
  TestTerminal console(tool.files);
  const Terminal& terminal = console.terminal;
  CHECK(io::CreateDirectories(tool.files, terminal.temp_dir).has_value());
  CHECK(io::ReplaceFile(tool.files, "/left", bytes).has_value());
  RestoreCommand restore;
  restore.db = "/left";
  restore.initial_cluster = {"1=a:1"};
  restore.raft_dirs = {"1=/restored"};
  std::vector<std::string> readers;
  if (Execute(VerifyCommand{.db = "/left", .state_hash = {}}, tool.backends, terminal)) readers.emplace_back("verify");
  if (Execute(VerifyCommand{.db = "", .state_hash = {}, .from = {"/left"}}, tool.backends, terminal))
    readers.emplace_back("verify --from");
  if (ImportIntoDirectory({"/imported", "/left", {}}, tool.backends.open_directory, terminal))
    readers.emplace_back("import");
  if (Execute(restore, tool.backends, terminal)) readers.emplace_back("restore");
  if (Execute(FilterTenantCommand{"other", "/left", "/filtered"}, tool.backends, terminal))
    readers.emplace_back("filter-tenant");
  return readers;
}

// Records how long a stream's text is after each write, as a pipe or a killed process may leave it.
class RecordedWrites final : public std::stringbuf {
 public:
  std::vector<std::size_t> ends = {0};

 private:
  int sync() override {
    ends.push_back(view().size());
    return 0;
  }
};

void Export(const Terminal& terminal, const std::string& db, const Lines& lines, bool finishes) {
  const auto writer = BackupWriter::Open(terminal, db).value();
  for (const std::string& line : lines) CHECK(writer->Write(line).has_value());
  if (finishes) CHECK(writer->Finish().has_value());
}

TEST(FinishedExport, IsAcceptedByEveryReader) {
  for (const std::string db : {"/backup", "/backup.zst", "/backup.gz", ""}) {
    io::SimFileSystem files(1);
    const TestTerminal tool(files);
    Export(tool.terminal, db, BackupWith({1, 5000}), /*finishes=*/true);
    const std::string bytes = db.empty() ? tool.out.str() : io::ReadFile(files, db, kFileBytesMax).value();
    EXPECT_THAT(ReadersAccepting(bytes), ::testing::SizeIs(5)) << db;
  }
}

RC_GTEST_PROP(InterruptedExport, ToAStreamIsRefusedAfterAnyWrite, ()) {
  io::SimFileSystem files(1);
  TestTerminal tool(files);
  RecordedWrites stream;
  tool.terminal.out.rdbuf(&stream);
  Export(tool.terminal, "", AnyBackup(), /*finishes=*/false);
  const auto write = *rc::gen::inRange<std::size_t>(1, stream.ends.size());
  RC_ASSERT(stream.ends[write] - stream.ends[write - 1] <= std::size_t{PIPE_BUF});
  RC_ASSERT(ReadersAccepting(stream.str().substr(0, stream.ends[write])).empty());
  RC_ASSERT(ReadersAccepting(stream.str()).empty());
}

RC_GTEST_PROP(InterruptedExport, ToAPlainFileIsRefusedIfItEndsAtAnyByte, (bool ends_with_a_line)) {
  io::SimFileSystem files(1);
  TestTerminal tool(files);
  const bool is_redirected = *rc::gen::arbitrary<bool>();
  tool.terminal.take_out_file = [&] { return files.Open("/backup.partial", {.write = true, .create = true}).value(); };
  Export(tool.terminal, is_redirected ? "" : "/backup", AnyBackup(), /*finishes=*/false);
  const std::string bytes = io::ReadFile(files, "/backup.partial", kFileBytesMax).value();
  const auto at = *rc::gen::resize(100, rc::gen::inRange<std::size_t>(0, bytes.size()));
  RC_ASSERT(ReadersAccepting(bytes.substr(0, ends_with_a_line ? bytes.find('\n', at) + 1 : at)).empty());
}

RC_GTEST_PROP(InterruptedExport, ToACompressedFileIsRefusedIfItEndsAtAnyByte, ()) {
  io::SimFileSystem files(1);
  const TestTerminal tool(files);
  const auto db = *rc::gen::element<std::string>("/backup.zst", "/backup.gz");
  Export(tool.terminal, db, AnyBackup(), /*finishes=*/true);
  const std::string bytes = io::ReadFile(files, db, kFileBytesMax).value();
  const auto lost = *rc::gen::inRange<std::size_t>(1, bytes.size() + 1);
  RC_ASSERT(ReadersAccepting(bytes.substr(0, bytes.size() - lost)).empty());
}

}  // namespace
}  // namespace metasrv::ctl
