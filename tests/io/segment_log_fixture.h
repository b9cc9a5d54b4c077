#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/files.h"
#include "io/sim/disk/inline_workers.h"
#include "io/sim/disk/sim_file_system.h"
#include "stores/log/log_sectors.h"
#include "stores/log/segment_log.h"
#include "tests/io/log_world.h"
#include "tests/support/pump_loop.h"

namespace metasrv::test {

inline constexpr std::size_t kSector = stores::kSectorBytes;

// A fixture for tests of the segment log, with small segment files on a simulated disk.
class SegmentLogTest : public testing::Test {
 protected:
  using Files = std::map<std::string, std::string>;

  io::Result<std::unique_ptr<io::LogStore>> TryOpen(stores::LogUse use, std::uint64_t blocks = 8) {
    return stores::OpenSegmentLog({.directory = "/log", .use = use, .segment_bytes = blocks * stores::kBlockBytes},
                                  {*disk_, workers_, loop_.clock(), loop_, ++open_count_});
  }
  void Open() {
    auto opened = TryOpen(stores::LogUse::kWrite);
    ASSERT_TRUE(opened.has_value()) << opened.error().detail;
    log_ = *std::move(opened);
  }
  void Write(io::LogBatch batch) {
    bool done = false;
    log_->Write(std::move(batch), [&](const Outcome& outcome) {
      EXPECT_TRUE(outcome.has_value());
      done = true;
    });
    loop_.RunUntil([&] { return done; });
  }
  void Close() {
    log_.reset();
    loop_.Clear();
  }
  // Returns the contents of all segment files, by name.
  Files Image() {
    Files files;
    const std::vector<std::string> names = io::ListIfPresent(*disk_, "/log").value();
    for (const std::string& name : names) {
      const std::string path = "/log/" + name;
      if (name.ends_with(".wal")) files[name] = io::ReadFile(*disk_, path, disk_->Stat(path, {})->size).value();
    }
    return files;
  }
  // Replaces everything on the disk by `files`.
  void Restore(const Files& files) {
    disk_->Load(nullptr);
    ASSERT_TRUE(io::CreateDirectories(*disk_, "/log").has_value());
    for (const auto& [name, bytes] : files) ASSERT_TRUE(io::ReplaceFile(*disk_, "/log/" + name, bytes).has_value());
  }

  // Puts `files` on the disk and opens the log. Returns its content as text, or "corrupt" if it cannot be loaded.
  std::string LoadedFrom(const Files& files) {
    Restore(files);
    auto opened = TryOpen(stores::LogUse::kRead);
    if (!opened) {
      EXPECT_EQ(opened.error().kind, io::ErrorKind::kCorrupt) << opened.error().detail;
      return "corrupt";
    }
    const auto log = (*opened)->Load();
    return log ? Show(*log) : "corrupt";
  }

  // Returns the file name and the offset of each sector that differs between two images.
  static std::vector<std::pair<std::string, std::size_t>> Changed(const Files& before, const Files& after) {
    std::vector<std::pair<std::string, std::size_t>> changed;
    for (const auto& [name, bytes] : after) {
      for (std::size_t at = 0; at < bytes.size(); at += kSector) {
        if (!before.contains(name) || before.at(name).compare(at, kSector, bytes, at, kSector) != 0) {
          changed.emplace_back(name, at);
        }
      }
    }
    return changed;
  }

  PumpLoop loop_;
  io::InlineWorkers workers_;
  std::uint64_t open_count_ = 0;  // how often a log was opened; gives each one its own seed
  std::unique_ptr<io::SimFileSystem> disk_ = std::make_unique<io::SimFileSystem>(1);
  std::unique_ptr<io::LogStore> log_;
};

}  // namespace metasrv::test
