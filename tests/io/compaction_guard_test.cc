#include "io/real/rocks/compaction_guard.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/support/lying_fs.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {

// Opens a RocksDB database that has one row in one SST file.
class CompactionGuard : public ::testing::Test {
 protected:
  void SetUp() override {
    rocksdb::Options options;
    options.env = env_.get();
    options.create_if_missing = true;
    rocksdb::DB* opened = nullptr;
    ASSERT_TRUE(rocksdb::DB::Open(options, dir_ / "db", &opened).ok());
    db_.reset(opened);
    ASSERT_TRUE(db_->Put({}, "k", "v").ok() && db_->Flush({}).ok());
  }

  std::vector<std::string> Tables() {
    std::vector<rocksdb::LiveFileMetaData> files;
    db_->GetLiveFilesMetaData(&files);
    std::vector<std::string> names;
    for (const auto& file : files) names.push_back(file.name);
    return names;
  }

  rocksdb::Status CompactWithAFailedSync() {
    disk_->FailNextSync(".sst");
    return io::RunGuardedCompaction([this] { return db_->CompactFiles({}, Tables(), 1); });
  }

  const TempDir dir_;
  const std::shared_ptr<LyingFs> disk_ = std::make_shared<LyingFs>(dir_ / "graveyard");
  const std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(io::NewCompactionGuard(disk_));
  std::unique_ptr<rocksdb::DB> db_;
};

TEST_F(CompactionGuard, AFailedSyncOfAnEmptyOutputIsAnErrorAndNoCrash) {
  ASSERT_TRUE(db_->DeleteRange({}, db_->DefaultColumnFamily(), "a", "z").ok() && db_->Flush({}).ok());
  EXPECT_TRUE(CompactWithAFailedSync().IsIOError());
}

TEST_F(CompactionGuard, AnOutputWhoseSyncFailedNeverReplacesItsInputs) {
  const std::vector<std::string> inputs = Tables();
  EXPECT_TRUE(CompactWithAFailedSync().IsIOError());
  EXPECT_EQ(Tables(), inputs);
}

}  // namespace
}  // namespace metasrv::test
