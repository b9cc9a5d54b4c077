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

// The bytes of a simulated file, twice: as the page cache has them, and as the disk does. Copies share their pages.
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
  // The pages that overlap [begin, end).
  void SyncRange(std::uint64_t begin, std::uint64_t end);
  // Some of the unsynced sectors reach the disk, and the cache takes all of them for clean, as Linux does.
  void FailSync(Prng& prng);
  // Clean pages are read from the disk again.
  void DropCache();
  void CutPower(Prng& prng);
  // The file after a copy: nothing of it is durable.
  [[nodiscard]] SimFileData UnsyncedCopy() const;

 private:
  using Page = std::array<char, kPageBytes>;
  using SharedPage = std::shared_ptr<const Page>;  // null: zeros
  struct Content {
    [[nodiscard]] const SharedPage& At(std::uint64_t page) const;
    void Set(std::uint64_t page, SharedPage bytes);

    std::vector<SharedPage> pages;  // zeros behind the last
    std::uint64_t size = 0;
  };

  void MarkDirty(std::uint64_t page);
  [[nodiscard]] static SharedPage Torn(const SharedPage& old_page, const SharedPage& new_page, Prng& prng);

  Content cached_;
  Content durable_;
  std::vector<std::uint64_t> dirty_;  // pages, ascending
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
  // Keeps a drawn part of what is not synced, here and in everything below.
  void CutPower(Prng& prng);
  // The tree as a process reads it, all of it durable or none.
  [[nodiscard]] std::shared_ptr<SimInode> Copy(bool is_synced) const;

  FileKind kind = FileKind::kFile;
  bool is_mount_point = false;
  const File* flock_holder = nullptr;
  SimFileData data;
  std::string target;  // of a link
  Entries entries;
  Entries durable_entries;
  std::vector<Change> unsynced;
};

}  // namespace metasrv::io
