#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/real/directory/layout.h"

namespace metasrv::io {

// Replaces df_meta, or only its state, by a folder that was built beside it (docs/internals/storage.md, "The data
// directory"). Where df_meta is a symbolic link, all of that happens at its target, and the link stays. Errors, of all:
// kIo, kNoSpace.
class DataSwap {
 public:
  // What is replaced: df_meta by importing(), or DataPaths::state by DataPaths::fetched.
  enum class Scope : std::uint8_t { kDirectory, kState };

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
  // False if the swap would drop a link or a mount point.
  [[nodiscard]] Result<bool> CanReplace(Scope scope) const;
  // Creates an empty replacement. Errors: also kIncompatible, unless CanReplace.
  [[nodiscard]] Result<void> Begin(Scope scope) const;
  // After a crash the replacement is still complete, or in place. Requires: its stores have synced their files.
  [[nodiscard]] Result<void> Commit(Scope scope) const;
  // Leaves the Commit of a directory to the next Recover, so that stores can still be open. Requires: as Commit.
  [[nodiscard]] Result<void> Seal() const;
  // After the Commit of a directory: removes what was replaced, unless it is marked as damaged, or databend-meta wrote
  // it.
  [[nodiscard]] Result<void> Retire() const;

 private:
  DataSwap(FileSystem& files, std::string current) : files_(files), current_(std::move(current)) {}
  [[nodiscard]] Result<void> RenameDurably(const std::string& from, const std::string& to) const;
  [[nodiscard]] Result<std::string> PlaceForEarlierUpstreamFiles() const;
  // The link or mount point that the swap would drop, for the operator.
  [[nodiscard]] Result<std::optional<std::string>> FindObstacle(Scope scope) const;
  [[nodiscard]] Result<void> CommitState() const;
  [[nodiscard]] Result<void> SyncImport() const;
  [[nodiscard]] Result<void> FinishCommit() const;

  FileSystem& files_;
  std::string current_;  // df_meta, or the target of that link
};

}  // namespace metasrv::io
