#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/io/state_store_contract.h"

// The part of the contract of sm::Store that is about going on with an unfinished install (docs/internals/storage.md,
// K16).
namespace metasrv::test {

inline std::shared_ptr<std::optional<bool>> StartFlushOf(sm::Installer& installer) {
  auto answer = std::make_shared<std::optional<bool>>();
  installer.Flush([answer](bool ok) { *answer = ok; });
  return answer;
}

TEST_P(StateStoreContract, K16NothingIsStagedWithoutAMark) {
  EXPECT_EQ(store().Staged(), std::nullopt);
  store().NewInstaller()->Add({{"b", "2"}});
  EXPECT_EQ(store().Staged(), std::nullopt);
}

TEST_P(StateStoreContract, K16MarkedRowsAreGoneOnWithAfterTheInstallerWasDropped) {
  Put("a", "1");
  {
    const auto installer = store().NewInstaller();
    installer->Add({{"b", "2"}}, "first");
    installer->Add({{"c", "2"}}, "second");
  }
  EXPECT_EQ(store().Staged(), "second");
  EXPECT_EQ(Show(store()), "a=1");
  {
    const auto resumed = store().ResumeInstaller();
    resumed->Add({{"d", "2"}}, "third");
    ASSERT_TRUE(Await(StartCommit(*resumed)));
  }
  EXPECT_EQ(Show(store()), "b=2 c=2 d=2");
  EXPECT_EQ(store().Staged(), std::nullopt);
  CrashAndOpen();
  EXPECT_EQ(Show(store()), "b=2 c=2 d=2");
  EXPECT_EQ(store().Staged(), std::nullopt);
}

TEST_P(StateStoreContract, K16RowsBehindTheLastMarkAreForgottenWithTheInstaller) {
  {
    const auto installer = store().NewInstaller();
    installer->Add({{"b", "2"}}, "mark");
    installer->Add({{"c", "2"}});
    EXPECT_TRUE(Await(StartFlushOf(*installer)));
  }
  ASSERT_EQ(store().Staged(), "mark");
  ASSERT_TRUE(Await(StartCommit(*store().ResumeInstaller())));
  EXPECT_EQ(Show(store()), "b=2");
}

TEST_P(StateStoreContract, K16AnInstallerReleasesRowsBeforeItReportsThemWritten) {
  const auto installer = store().NewInstaller();
  auto buffer = std::make_shared<const std::string>("b2");
  const std::weak_ptr watched = buffer;
  sm::RowBatch batch{{{std::string_view(*buffer).substr(0, 1), std::string_view(*buffer).substr(1)}}, nullptr};
  batch.buffer = std::move(buffer);
  const auto written = std::make_shared<std::optional<bool>>();
  installer->Add(std::move(batch), "mark", [written](bool ok) { *written = ok; });
  EXPECT_TRUE(Await(written));
  EXPECT_TRUE(watched.expired());
  ASSERT_TRUE(Await(StartCommit(*installer)));
  EXPECT_EQ(Show(store()), "b=2");
}

TEST_P(StateStoreContract, K6AFailedFlushOfStagedRowsPoisonsTheStore) {
  const auto installer = store().NewInstaller();
  world_->FailNextSync();
  installer->Add({{"b", "2"}}, "mark");
  EXPECT_FALSE(Await(StartFlushOf(*installer)));
  EXPECT_FALSE(store().Write(Putting("c", "1")));
}

TEST_P(StateStoreContract, K16ANewInstallerForgetsWhatWasStaged) {
  store().NewInstaller()->Add({{"b", "2"}}, "mark");
  {
    const auto installer = store().NewInstaller();
    EXPECT_EQ(store().Staged(), std::nullopt);
    installer->Add({{"c", "3"}});
    ASSERT_TRUE(Await(StartCommit(*installer)));
  }
  EXPECT_EQ(Show(store()), "c=3");
  Reopen();
  EXPECT_EQ(Show(store()), "c=3");
}

TEST_P(StateStoreContract, K16ACleanRestartKeepsWhatIsStaged) {
  {
    const auto installer = store().NewInstaller();
    installer->Add({{"b", "2"}}, "mark");
    EXPECT_TRUE(Await(StartFlushOf(*installer)));
  }
  Reopen();
  ASSERT_EQ(store().Staged(), "mark");
  {
    const auto resumed = store().ResumeInstaller();
    ASSERT_TRUE(Await(StartCommit(*resumed)));
  }
  EXPECT_EQ(Show(store()), "b=2");
}

TEST_P(StateStoreContract, K16AnInstallReplacesOneThatWasResumedAfterARestart) {
  store().NewInstaller()->Add({{"b", "2"}}, "mark");
  Reopen();
  ASSERT_EQ(store().Staged(), "mark");
  ASSERT_TRUE(Await(StartCommit(*store().ResumeInstaller())));
  {
    const auto installer = store().NewInstaller();
    installer->Add({{"c", "3"}});
    ASSERT_TRUE(Await(StartCommit(*installer)));
  }
  EXPECT_EQ(Show(store()), "c=3");
  Reopen();
  EXPECT_EQ(Show(store()), "c=3");
}

// The mark never tells of more or fewer rows than are there, and of at least what was flushed.
TEST_P(StateStoreContract, K16ACrashLeavesTheRowsAndTheMarkOfOneAdd) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    NewWorld(seed);
    Prng prng(seed);
    std::vector<std::string> texts = {""};
    std::map<std::string, std::string> rows;
    std::size_t durable = 0;
    {
      const auto installer = store().NewInstaller();
      for (std::uint64_t i = prng.Between(1, 20); i > 0; --i) {
        const std::string key = "n" + std::to_string(100 + texts.size());
        rows[key] = "2";
        texts.push_back(Show(rows));
        installer->Add({{key, "2"}}, std::to_string(texts.size() - 1));
        if (prng.Chance(300'000)) Put("own" + std::to_string(i), "1");
        if (!prng.Chance(200'000)) continue;
        ASSERT_TRUE(Await(StartFlushOf(*installer)));
        durable = texts.size() - 1;
      }
    }
    CrashAndOpen();
    const std::size_t found = std::stoull(store().Staged().value_or("0"));
    EXPECT_GE(found, durable);
    ASSERT_LT(found, texts.size());
    if (found == 0) continue;
    const auto resumed = store().ResumeInstaller();
    ASSERT_TRUE(Await(StartCommit(*resumed)));
    EXPECT_EQ(Show(store()), texts[found]);
  }
}

}  // namespace metasrv::test
