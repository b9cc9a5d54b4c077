// Tests which directories `export --raft-dir` takes without --allow-stale.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <absl/strings/str_join.h>

#include "ctl/offline/backup_commands/commands.h"
#include "stores/directory/layout.h"
#include "stores/open/offline_stores.h"
#include "tests/ctl/small_backup.h"
#include "tests/ctl/test_terminal.h"
#include "tests/ctl/tool_backends.h"

namespace metasrv::ctl {
namespace {

using testing::HasSubstr;

// Imports a backup whose only member is node 1.
class DirectoryExport : public testing::Test {
 protected:
  void SetUp() override {
    console_.in.str(absl::StrJoin(BackupWith({1}), "\n") + "\n");
    ASSERT_TRUE(ImportIntoDirectory({"/data", "", {}}, tool_.backends.open_directory, console_.terminal));
  }

  // Stores what a node has after a later election.
  void RunAs(NodeId id) {
    const auto stores = stores::OfflineStores::Open(tool_.stores, stores::DataPaths("/data/df_meta")).value();
    ASSERT_TRUE(stores->WriteAndSync({.node_id = id, .hard_state = HardState{.term = Term(2)}}));
  }

  std::string ErrorOfExport(bool allow_stale) {
    const ExportCommand command{.raft_dir = "/data", .db = "/backup", .allow_stale = allow_stale};
    return ExportFromDirectory(command, tool_.backends.open_directory, console_.terminal).error_or("");
  }

  ToolBackends tool_;
  TestTerminal console_{tool_.files};
};

TEST_F(DirectoryExport, OfAMemberNeedsNoWaiver) {
  RunAs(NodeId(1));
  EXPECT_EQ(ErrorOfExport(/*allow_stale=*/false), "");
}

TEST_F(DirectoryExport, OfARemovedNodeNeedsAllowStale) {
  RunAs(NodeId(2));
  EXPECT_THAT(ErrorOfExport(/*allow_stale=*/false), HasSubstr("add --allow-stale"));
  EXPECT_FALSE(tool_.files.Open("/backup", {}));
  EXPECT_EQ(ErrorOfExport(/*allow_stale=*/true), "");
  EXPECT_THAT(console_.err.str(), HasSubstr("WARN: the node of '/data' is not a member"));
}

TEST_F(DirectoryExport, OfAnImportWithoutANodeIdNeedsNoWaiverEvenAfterItHasGotOne) {
  EXPECT_EQ(ErrorOfExport(/*allow_stale=*/false), "");
  EXPECT_EQ(ErrorOfExport(/*allow_stale=*/false), "");
}

}  // namespace
}  // namespace metasrv::ctl
