// Tests the segment log on a disk that tears the current write at a power cut, and on which any sector may become
// corrupt.

#include "stores/log/segment_log.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/files.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/thread_workers.h"
#include "stores/log/log_sectors.h"
#include "tests/io/log_world.h"
#include "tests/io/segment_log_fixture.h"
#include "tests/support/faulty_files.h"
#include "tests/support/pump_loop.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {

TEST_F(SegmentLogTest, ALastWriteWithAnyMissingSectorIsDiscardedAsAWhole) {
  Open();
  Write(Appending(TextEntries(1, 0, 3)));
  const Files before = Image();
  Write(Appending({TextEntry(1, 3, std::string(3000, 'x'))}));
  const Files after = Image();
  Close();
  const auto sectors = Changed(before, after);
  ASSERT_GE(sectors.size(), 6U);
  for (std::uint64_t missing = 0; missing < std::uint64_t{1} << sectors.size(); ++missing) {
    Files torn = after;
    for (std::size_t i = 0; i < sectors.size(); ++i) {
      const auto& [name, at] = sectors[i];
      if ((missing >> i & 1U) != 0) torn[name].replace(at, kSector, before.at(name), at, kSector);
    }
    ASSERT_EQ(LoadedFrom(torn), LoadedFrom(missing == 0 ? after : before)) << "missing sectors, as bits: " << missing;
  }
}

// The log removes such a file before it writes again, but a power cut may undo the removal.
TEST_F(SegmentLogTest, AFileWithNothingButAnUnfinishedWriteIsNeverNeededAgain) {
  Open();
  Write(Appending(TextEntries(1, 0, 3)));
  Write(Appending({TextEntry(1, 3, std::string(30'000, 'x'))}));
  Close();
  Files torn = Image();
  // Find the file by its content, because the log may have preallocated a newer one.
  std::string name;
  for (const auto& [file, bytes] : torn) name = bytes.contains("xxx") ? file : name;
  ASSERT_GT(name, torn.begin()->first);
  std::ranges::fill(torn[name].begin() + kSector, torn[name].end(), '\0');
  Restore(torn);
  Open();
  Write(Appending({TextEntry(1, 3, "the same write again")}));
  Close();
  Files forgetful = Image();
  ASSERT_FALSE(forgetful.contains(name));
  forgetful[name] = torn[name];
  forgetful["0000000099.wal"] = std::string(torn[name].size(), '\0');  // a preallocated file
  Restore(forgetful);
  Open();
  for (std::uint64_t i = 4; i < 16; ++i) Write(Appending({TextEntry(1, i, std::string(3000, 'y'))}));
  const std::string log = Show(*log_->Load());
  const Files after = Image();
  Close();
  EXPECT_EQ(LoadedFrom(after), log);
}

TEST_F(SegmentLogTest, EachFlippedZeroedOrStaleSectorOfAnEarlierWriteIsCorruption) {
  Open();
  std::vector<Files> images = {Image()};
  for (std::uint64_t i = 0; i < 20; ++i) {
    Write(Appending({TextEntry(1, i, std::string(700, static_cast<char>('a' + i)))}));
    images.push_back(Image());
  }
  const Files whole = Image();
  Close();
  ASSERT_GE(whole.size(), 2U);
  for (std::size_t write = 1; write + 2 < images.size(); ++write) {
    for (const auto& [name, at] : Changed(images[write - 1], images[write])) {
      if (whole.at(name).compare(at, kSector, images[write].at(name), at, kSector) != 0) continue;
      if (whole.at(name).find_first_not_of('\0', at) >= at + kSector) continue;
      SCOPED_TRACE("write " + std::to_string(write) + ", " + name + " at " + std::to_string(at));
      Files wrong = whole;
      wrong[name][at + 100] ^= 1;
      EXPECT_EQ(LoadedFrom(wrong), "corrupt") << "damaged";
      wrong = whole;
      wrong[name].replace(at, kSector, kSector, '\0');
      EXPECT_EQ(LoadedFrom(wrong), "corrupt") << "zeroed";
      wrong = whole;
      wrong[name].replace(at, kSector, whole.at(name), (at + kSector) % whole.at(name).size(), kSector);
      EXPECT_EQ(LoadedFrom(wrong), "corrupt") << "another sector in its place";
    }
  }
}

TEST_F(SegmentLogTest, ASalvageKeepsTheEntriesAfterABadBlockAndNamesThoseThatTheStateLacks) {
  constexpr std::uint64_t kCount = 20;
  Open();
  for (std::uint64_t i = 0; i < kCount; ++i) Write(Appending({TextEntry(1, i, "entry " + std::to_string(i) + ".")}));
  const Files whole = Image();
  Close();
  for (std::uint64_t lost = 1; lost + 1 < kCount; ++lost) {
    Files wrong = whole;
    for (auto& [name, bytes] : wrong) {
      if (const auto at = bytes.find("entry " + std::to_string(lost) + "."); at != std::string::npos) bytes[at] ^= 1;
    }
    Restore(wrong);
    for (const bool is_applied : {false, true}) {
      SCOPED_TRACE("entry " + std::to_string(lost) + (is_applied ? ", applied" : ""));
      std::string losses;
      const stores::RecoveryOptions salvage{is_applied ? std::optional(IdAt(1, lost)) : std::nullopt,
                                            [&losses](const std::string& loss) { losses += loss; }};
      const auto log = stores::OpenSegmentLog({.directory = "/log", .use = stores::LogUse::kRead, .recovery = salvage},
                                              {*disk_, workers_, loop_.clock(), loop_, 1});
      const auto entries = log.value()->Load().value().entries;
      ASSERT_EQ(entries.size(), is_applied ? kCount - lost - 1 : kCount);
      for (const Entry& entry : entries) EXPECT_EQ(entry.kind == EntryKind::kBlank, entry.id == IdAt(1, lost));
      EXPECT_EQ(losses.contains("entries " + std::to_string(lost) + " to " + std::to_string(lost)), !is_applied);
    }
  }
}

TEST_F(SegmentLogTest, ACorruptSectorOfTheLastWriteIsNotMistakenForATornWrite) {
  Open();
  Write(Appending(TextEntries(1, 0, 3)));
  const Files before = Image();
  Write(Appending({TextEntry(1, 3, std::string(1500, 'x'))}));
  const Files after = Image();
  Close();
  for (const auto& [name, at] : Changed(before, after)) {
    for (std::size_t byte = 0; byte < kSector; byte += 37) {
      Files wrong = after;
      wrong[name][at + byte] ^= 64;
      EXPECT_EQ(LoadedFrom(wrong), "corrupt") << name << " at " << at + byte;
    }
  }
}

// The log recycles files in this test. So stale records follow new ones within a file, and spare files exist beside
// those in use.
TEST_F(SegmentLogTest, ABadSectorBeforeTheLastWriteIsRefusedOrChangesNothing) {
  Open();
  std::vector<Files> images = {Image()};
  for (std::uint64_t i = 0; i < 52; ++i) {
    io::LogBatch batch = Appending({TextEntry(1, i, std::string(700, 'x'))});
    if (i % 20 == 19) batch.purge_to = IdAt(1, i - 2);
    Write(std::move(batch));
    images.push_back(Image());
  }
  Close();
  const Files whole = Image();
  const std::string log = LoadedFrom(whole);
  ASSERT_NE(log, "corrupt");
  std::map<std::string, int> verdicts;
  for (const auto& [name, bytes] : whole) {
    for (std::size_t at = 0; at < bytes.size(); at += kSector) {
      const std::string sector = bytes.substr(at, kSector);
      if (images[51].contains(name) && images[51].at(name).substr(at, kSector) != sector) continue;
      const std::string stale = images[20].contains(name) ? images[20].at(name).substr(at, kSector) : sector;
      for (const std::string& flawed : {stale, std::string(kSector, '\0'), std::string(kSector, '?')}) {
        Files wrong = whole;
        wrong[name].replace(at, kSector, flawed);
        ++verdicts[LoadedFrom(wrong)];
      }
    }
  }
  EXPECT_EQ(verdicts.size(), 2U);
  EXPECT_GT(verdicts["corrupt"], 0);
  EXPECT_GT(verdicts[log], 0);
}

TEST_F(SegmentLogTest, ALogThatLacksAFileOrHasOneTwiceIsRefused) {
  Open();
  for (std::uint64_t i = 0; i < 28; ++i) Write(Appending(TextEntries(1, i, 1)));
  Close();
  const Files whole = Image();
  for (const std::string name : {"0000000001.wal", "0000000002.wal", "0000000003.wal"}) {
    Files wrong = whole;
    wrong["0000000099.wal"] = whole.at(name);
    EXPECT_EQ(LoadedFrom(wrong), "corrupt") << "twice: " << name;
    wrong = whole;
    wrong.erase(name);
    EXPECT_EQ(LoadedFrom(wrong), "corrupt") << "without " << name;
  }
}

TEST_F(SegmentLogTest, TheLossOfTheNewestFileAfterACrashIsCorruption) {
  for (std::uint64_t writes = 1; writes <= 20; ++writes) {
    disk_->Load(nullptr);
    Open();
    for (std::uint64_t i = 0; i < writes; ++i) Write(Appending(TextEntries(1, i, 1)));
    disk_->CutPower();
    Close();
    disk_->Restart();
    std::string newest;
    for (const auto& [name, bytes] : Image()) {
      if (bytes.find_first_not_of('\0') != std::string::npos) newest = name;
    }
    ASSERT_TRUE(disk_->Remove("/log/" + newest).has_value());
    const auto opened = TryOpen(stores::LogUse::kWrite);
    ASSERT_FALSE(opened.has_value()) << writes << " writes";
    EXPECT_EQ(opened.error().kind, io::ErrorKind::kCorrupt);
  }
}

TEST_F(SegmentLogTest, AZeroedLastWriteIsCorruptionAfterACleanClose) {
  Open();
  Write(Appending(TextEntries(1, 0, 1)));
  const Files before = Image();
  Write(Appending(TextEntries(1, 1, 1)));
  Close();
  for (const auto& [name, bytes] : before) ASSERT_TRUE(io::ReplaceFile(*disk_, "/log/" + name, bytes).has_value());
  const auto opened = TryOpen(stores::LogUse::kWrite);
  ASSERT_FALSE(opened.has_value());
  EXPECT_EQ(opened.error().kind, io::ErrorKind::kCorrupt);
}

TEST_F(SegmentLogTest, AFileWithCorruptionInItsUnusedPartIsNotRecycled) {
  Open();
  for (std::uint64_t i = 0; i < 10; ++i) Write(Appending(TextEntries(1, i, 1)));
  Close();
  Files files = Image();
  files.at("0000000001.wal").back() = '?';
  Restore(files);
  Open();
  io::LogBatch purge;
  purge.purge_to = IdAt(1, 9);
  Write(std::move(purge));
  Close();
  EXPECT_FALSE(Image().contains("0000000001.wal"));
}

TEST_F(SegmentLogTest, BatchesIssuedDuringAWriteShareTheNextWrite) {
  Open();
  std::size_t writes = 0;
  disk_->SetInterceptor([&writes](io::FileCall call, const std::string& path) {
    writes += call == io::FileCall::kWrite && path.ends_with(".wal") ? 1 : 0;
    return io::CallFault();
  });
  std::size_t answered = 0;
  const auto issue = [&](std::uint64_t index) {
    log_->Write(Appending({TextEntry(1, index, "x")}), [&](const Outcome&) { ++answered; });
  };
  issue(0);
  loop_.RunUntil([&] { return writes > 0; });
  for (std::uint64_t i = 1; i <= 50; ++i) issue(i);
  loop_.RunUntil([&] { return answered == 51; });
  EXPECT_EQ(writes, 2U);
  disk_->SetInterceptor({});
}

TEST_F(SegmentLogTest, BeginNowStartsAWriteBeforeTheTurnEnds) {
  Open();
  std::vector<std::uint64_t> answered;
  for (std::uint64_t i = 0; i < 4; ++i) {
    log_->Write(Appending(TextEntries(1, i, 1)), [&, i](const Outcome&) {
      answered.push_back(i);
      log_->BeginNow();
    });
    if (i > 0) log_->BeginNow();
    EXPECT_EQ(log_->Stats().wal_offset > 0, i > 0);
  }
  EXPECT_TRUE(answered.empty());
  loop_.RunUntil([&] { return answered.size() == 4; });
  EXPECT_EQ(answered, (std::vector<std::uint64_t>{0, 1, 2, 3}));
}

TEST_F(SegmentLogTest, AnAppendThatLeavesAGapAborts) {
  Open();
  EXPECT_DEATH(log_->Write(Appending(TextEntries(1, 0, 2)), nullptr);
               log_->Write(Appending(TextEntries(1, 3, 1)), nullptr), "CHECK");
}

TEST_F(SegmentLogTest, PendingCompletionsAreDroppedWhenTheLogIsDestroyed) {
  Open();
  bool answered = false;
  log_->Write(Appending(TextEntries(1, 0, 1)), [&](const Outcome&) { answered = true; });
  log_.reset();
  bool ran = false;
  loop_.Post([&] { ran = true; });
  loop_.RunUntil([&] { return ran; });
  EXPECT_FALSE(answered);
  Open();
  EXPECT_EQ(log_->Load()->entries.size(), 1U) << "what was issued is written all the same";
}

TEST_F(SegmentLogTest, ACursorKeepsItsFilesFromBeingRecycled) {
  Open();
  Write(Appending(TextEntries(1, 0, 5)));
  const auto cursor = log_->Scan(LogIndex(0), LogIndex(5));
  for (std::uint64_t i = 5; i < 200; ++i) {
    io::LogBatch batch = Appending({TextEntry(1, i, std::string(1000, 'x'))});
    batch.purge_to = IdAt(1, i - 1);
    Write(std::move(batch));
  }
  std::vector<Entry> seen;
  while (auto entry = cursor->Next()) seen.push_back(*std::move(entry));
  EXPECT_EQ(seen, TextEntries(1, 0, 5));
}

TEST_F(SegmentLogTest, AWriteThatIsLargerThanAFileGetsOneOfItsOwn) {
  Open();
  Write(Appending({TextEntry(1, 0, std::string(300'000, 'x')), TextEntry(1, 1, "small")}));
  Write(Appending({TextEntry(1, 2, "behind it")}));
  Close();
  Open();
  const auto log = log_->Load();
  ASSERT_TRUE(log.has_value()) << log.error().detail;
  ASSERT_EQ(log->entries.size(), 3U);
  EXPECT_EQ(log->entries[0].payload->size(), 300'000U);
}

TEST_F(SegmentLogTest, LargeWritesToReservedFilesOfARealDiskAreReadBack) {
  const TempDir directory;
  const auto open = [&] {
    log_.reset();
    log_ = stores::OpenSegmentLog({.directory = directory.path(), .segment_bytes = std::uint64_t{1} << 20U},
                                  {io::PosixFileSystem(), io::ThreadWorkers(), loop_.clock(), loop_, ++open_count_})
               .value();
  };
  open();
  std::vector<Entry> entries;
  for (std::uint64_t i = 0; i < 12; ++i) {
    entries.push_back(TextEntry(1, i, std::string(i < 11 ? 200'000 : 10, static_cast<char>('a' + i))));
    Write(Appending({entries.back()}));
  }
  open();
  EXPECT_TRUE(log_->Load().value().entries == entries);
  Close();
}

TEST_F(SegmentLogTest, WritesFallBackToThePageCacheWhereDirectIoIsMissingOrNeedsLargerBlocks) {
  for (const std::uint64_t alignment : {0U, 65536U}) {
    disk_ = std::make_unique<io::SimFileSystem>(1, io::FileSystemTraits{alignment, false});
    Open();
    Write(Appending({TextEntry(1, 0, "small"), TextEntry(1, 1, std::string(200'000, 'x'))}));
    Write(Appending({TextEntry(1, 2, "small")}));
    disk_->CutPower();
    Close();
    disk_->Restart();
    EXPECT_EQ(TryOpen(stores::LogUse::kRead).value()->Load().value().entries.size(), 3U);
  }
}

TEST_F(SegmentLogTest, ARemovedFileDoesNotComeBackAfterAPowerCut) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    disk_ = std::make_unique<io::SimFileSystem>(seed);
    Restore({{"1.wal", "x"}});
    ASSERT_TRUE(stores::LogDirectory::Open(*disk_, "/log", stores::LogUse::kWrite).value()->Remove("1.wal"));
    disk_->CutPower();
    disk_->Restart();
    EXPECT_TRUE(Image().empty()) << "seed " << seed;
  }
}

// Without direct I/O the page cache keeps the bytes of a failed write.
TEST_F(SegmentLogTest, AStartDoesNotTakeAFailedWriteForDurable) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    disk_ = std::make_unique<io::SimFileSystem>(seed, io::FileSystemTraits{.direct_alignment = 0});
    Open();
    Write(Appending(TextEntries(1, 0, 1)));
    bool has_failed = false;
    disk_->SetInterceptor(AtCall(0, {.error = EIO}, has_failed));
    log_->Write(Appending(TextEntries(1, 1, 1)), nullptr);
    Close();
    ASSERT_TRUE(has_failed);
    disk_->SetInterceptor({});
    Open();
    const std::string shown = Show(log_->Load().value());
    disk_->CutPower();
    Close();
    disk_->Restart();
    EXPECT_EQ(Show(TryOpen(stores::LogUse::kRead).value()->Load().value()), shown) << "seed " << seed;
  }
}

// Six processes use the same disk in turn. The power fails during a random file system call of each, which may be while
// it opens the log.
TEST_F(SegmentLogTest, APowerCutAtAnyCallLeavesAPrefixWithEverythingThatWasAcknowledged) {
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng(seed);
    disk_ = std::make_unique<io::SimFileSystem>(seed);
    LogModel model;
    for (int process = 0; process < 6; ++process) {
      bool has_struck = false;
      disk_->SetInterceptor(AtCall(prng.Below(100), {.halts = true}, has_struck));
      std::vector<LogModel> states = {model};
      std::size_t acknowledged = 0;
      if (auto opened = TryOpen(stores::LogUse::kWrite, 4)) {
        log_ = *std::move(opened);
        bool failed = false;
        while (!failed && states.size() < 60) {
          bool answered = false;
          for (std::uint64_t left = prng.Between(1, 4); left > 0; --left) {
            io::LogBatch batch = RandomBatch(prng, states.back());
            states.push_back(states.back());
            states.back().Apply(batch);
            log_->Write(std::move(batch), [&, number = states.size() - 1](const Outcome& outcome) {
              if (outcome) acknowledged = number;
              failed |= !outcome.has_value();
              answered = true;
            });
            if (prng.Chance(300'000)) log_->BeginNow();
          }
          loop_.RunUntil([&] { return answered; });
        }
      }
      disk_->CutPower();
      Close();
      disk_->SetInterceptor({});
      disk_->Restart();
      auto opened = TryOpen(stores::LogUse::kRead);
      ASSERT_TRUE(opened.has_value()) << opened.error().detail;
      const auto found = (*opened)->Load();
      ASSERT_TRUE(found.has_value()) << found.error().detail;
      const auto match = std::find_if(states.begin() + static_cast<std::ptrdiff_t>(acknowledged), states.end(),
                                      [&](const LogModel& state) { return state.text() == Show(*found); });
      ASSERT_TRUE(match != states.end()) << "life " << process << ": " << Show(*found)
                                         << "\nis none of the states after " << acknowledged << " to "
                                         << states.size() - 1 << " batches";
      model = *match;
    }
  }
}

}  // namespace
}  // namespace metasrv::test
