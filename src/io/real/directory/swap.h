#pragma once

#include <string>
#include <utility>
#include <vector>

#include "io/real/directory/layout.h"

namespace metasrv::io {

// Replaces df_meta by a folder that was built beside it, with two renames (docs/internals/storage.md, "The data
// directory"). Where df_meta is a symbolic link, all of that happens at its target, and the link stays. Errors, of all:
// kIo, kNoSpace.
class DataSwap {
 public:
  [[nodiscard]] static Result<DataSwap> Of(FileSystem& files, const std::string& meta);

  // Being built or removed: worthless after a crash, unless it is sealed.
  [[nodiscard]] DataPaths importing() const { return DataPaths(current_ + ".importing"); }
  // Exists only while a finished import is swapped in.
  [[nodiscard]] DataPaths replaced() const { return DataPaths(current_ + ".replaced"); }
  // Upstream's files from just before the latest conversion.
  [[nodiscard]] std::string upstream_files() const { return current_ + ".databend-meta"; }
  // The folders upstream_files().N, in which releases up to 5 kept the files of a second or later conversion.
  [[nodiscard]] Result<std::vector<std::string>> NumberedUpstreamFiles() const;

  struct Renamed {
    std::string from;
    std::string to;
  };
  // Renames upstream_files() and NumberedUpstreamFiles() to upstream_files().earlier.N, which nothing ever removes.
  [[nodiscard]] Result<std::vector<Renamed>> SetAsideUpstreamFiles() const;

  // Damaged data is kept in numbered folders, each of which the tools take as a `raft_dir`.
  [[nodiscard]] std::string damaged(std::uint64_t number) const;
  // The number that the next damaged data gets.
  [[nodiscard]] Result<std::uint64_t> NumberForDamaged() const;
  [[nodiscard]] Result<void> RemoveDamaged(std::uint64_t number) const;

  [[nodiscard]] Result<bool> IsSealed() const;
  // Brings the directory back to one df_meta after a crash or a Seal. Every step may be cut short and repeated (K13).
  [[nodiscard]] Result<void> Recover() const;
  // Creates an empty importing(). Errors: also kIncompatible, if the swap would drop a link or a mount point.
  [[nodiscard]] Result<void> Begin() const;
  // Requires: the stores in importing() have synced their files.
  [[nodiscard]] Result<void> Commit() const;
  // Leaves the Commit to the next Recover, so that stores can still be open. Requires: as Commit.
  [[nodiscard]] Result<void> Seal() const;
  // After Commit: removes what was replaced, unless it is marked as damaged, or databend-meta wrote it.
  [[nodiscard]] Result<void> Retire() const;

 private:
  DataSwap(FileSystem& files, std::string current) : files_(files), current_(std::move(current)) {}
  [[nodiscard]] Result<void> RenameDurably(const std::string& from, const std::string& to) const;
  [[nodiscard]] Result<std::string> PlaceForEarlierUpstreamFiles() const;
  [[nodiscard]] Result<void> CheckSwappable() const;
  [[nodiscard]] Result<void> SyncImport() const;
  [[nodiscard]] Result<void> FinishCommit() const;

  FileSystem& files_;
  std::string current_;  // df_meta, or the target of that link
};

}  // namespace metasrv::io
