#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/prng.h"
#include "io/file_system.h"

namespace metasrv::io {

// The bytes of a simulated file in two versions: that of the page cache, and that of the disk. Copies share their
// pages.
class SimFileData {
 public:
  static constexpr std::size_t kPageBytes = 4096;
  static constexpr std::size_t kSectorBytes = 512;

  [[nodiscard]] std::uint64_t size() const { return cached_.size; }
  [[nodiscard]] std::size_t Read(std::uint64_t at, std::span<char> to) const;
  void Write(std::uint64_t at, std::string_view bytes);
  void Extend(std::uint64_t size);
  void Truncate();

  void Sync() { SyncRange(0, UINT64_MAX); }
  // Makes the pages that overlap [begin, end) durable.
  void SyncRange(std::uint64_t begin, std::uint64_t end);
  // Simulates a failed fsync as on Linux: only some dirty sectors reach the disk, but the cache marks all of them
  // clean.
  void FailSync(Prng& prng);
  // Evicts the clean pages, so that reads return the disk's version of them.
  void DropCache();
  void CutPower(Prng& prng);
  // Returns a copy of the file of which nothing is durable yet.
  [[nodiscard]] SimFileData UnsyncedCopy() const;

 private:
  using Page = std::array<char, kPageBytes>;
  using SharedPage = std::shared_ptr<const Page>;  // null stands for a page of zeros
  struct Content {
    [[nodiscard]] const SharedPage& At(std::uint64_t page) const;
    void Set(std::uint64_t page, SharedPage bytes);

    std::vector<SharedPage> pages;  // pages past the end of this vector are zeros
    std::uint64_t size = 0;
  };

  void MarkDirty(std::uint64_t page);
  [[nodiscard]] static SharedPage TornPage(const SharedPage& old_page, const SharedPage& new_page, Prng& prng);

  Content cached_;
  Content durable_;
  std::vector<std::uint64_t> dirty_;  // numbers of the dirty pages, ascending
};

// A file, a directory or a symbolic link of a simulated file system.
struct SimInode {
  using Entries = std::map<std::string, std::shared_ptr<SimInode>, std::less<>>;
  // One atomic change of a directory: a creation has no `from`, a removal no `to`, a rename has both.
  struct Change {
    std::string from;
    std::string to;
    std::shared_ptr<SimInode> inode;
  };

  void ChangeEntries(Change change);
  void SyncEntries();
  // Keeps a random part of the unsynced changes, in this inode and all inodes below it.
  void CutPower(Prng& prng);
  // Copies the tree as a process would read it. The copy is entirely durable if `is_synced`, and otherwise entirely
  // unsynced.
  [[nodiscard]] std::shared_ptr<SimInode> Copy(bool is_synced) const;

  FileKind kind = FileKind::kFile;
  bool is_mount_point = false;
  const File* flock_holder = nullptr;
  SimFileData data;
  std::string target;  // the target of a symbolic link
  Entries entries;
  Entries durable_entries;
  std::vector<Change> unsynced;
};

}  // namespace metasrv::io
