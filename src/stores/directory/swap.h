#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "stores/directory/layout.h"

namespace metasrv::stores {

// Atomically replaces df_meta, or only its state, by a folder that was built beside it (docs/internals/storage.md, "The
// data directory"). Imports and repairs use this class. If df_meta is a symbolic link, the swap happens at its target,
// and the link stays. Errors of all methods: kIo, kNoSpace.
class DataSwap {
 public:
  // kDirectory replaces df_meta by importing(). kState replaces DataPaths::state by DataPaths::fetched.
  enum class Scope : std::uint8_t { kDirectory, kState };

  [[nodiscard]] static io::Result<DataSwap> Of(io::FileSystem& files, const std::string& meta);

  // The folder that is being built or removed. Recovery deletes it, unless it is sealed.
  [[nodiscard]] DataPaths importing() const { return DataPaths(current_ + ".importing"); }
  // The old df_meta. This folder exists only while a finished import is swapped in.
  [[nodiscard]] DataPaths replaced() const { return DataPaths(current_ + ".replaced"); }
  // The folder that keeps upstream's files as they were just before the latest conversion.
  [[nodiscard]] std::string upstream_files() const { return current_ + ".databend-meta"; }
  // The folders upstream_files().N, which a directory may still have from a second or later conversion.
  [[nodiscard]] io::Result<std::vector<std::string>> NumberedUpstreamFiles() const;

  struct Renamed {
    std::string from;
    std::string to;
  };
  // Renames upstream_files() and NumberedUpstreamFiles() to upstream_files().earlier.N, which nothing ever removes.
  [[nodiscard]] io::Result<std::vector<Renamed>> SetAsideUpstreamFiles() const;

  // The numbered folder that keeps a corrupt df_meta. The tools accept it as a `raft_dir`.
  [[nodiscard]] std::string corrupt_copy(std::uint64_t number) const;
  // Returns the lowest number for which no corrupt copy exists.
  [[nodiscard]] io::Result<std::uint64_t> NextCorruptCopyNumber() const;
  [[nodiscard]] io::Result<void> RemoveCorruptCopy(std::uint64_t number) const;

  [[nodiscard]] io::Result<bool> IsSealed() const;
  // Finishes or undoes a swap after a crash or a Seal, so that one df_meta remains. Every step may be interrupted and
  // repeated (storage.md, K13).
  [[nodiscard]] io::Result<void> Recover() const;
  // Returns false if the swap would drop a link or a mount point.
  [[nodiscard]] io::Result<bool> CanReplace(Scope scope) const;
  // Creates an empty replacement folder. Errors: also kIncompatible if CanReplace is false.
  [[nodiscard]] io::Result<void> Begin(Scope scope) const;
  // Moves the replacement into place. A crash leaves it complete, under either name. Requires: its stores have synced
  // their files.
  [[nodiscard]] io::Result<void> Commit(Scope scope) const;
  // Marks the import as complete, and defers its Commit to the next Recover, so that stores may still be open.
  // Requires: its stores have synced their files.
  [[nodiscard]] io::Result<void> Seal() const;
  // Disposes of the old df_meta after a Commit of kDirectory. The folder is kept under another name if it is marked as
  // corrupt or upstream wrote it, and is removed otherwise.
  [[nodiscard]] io::Result<void> Retire() const;

 private:
  DataSwap(io::FileSystem& files, std::string current) : files_(files), current_(std::move(current)) {}
  [[nodiscard]] io::Result<void> RenameDurably(const std::string& from, const std::string& to) const;
  [[nodiscard]] io::Result<std::string> NextEarlierUpstreamPath() const;
  // Describes, for the operator, a link or mount point that the swap would drop.
  [[nodiscard]] io::Result<std::optional<std::string>> FindObstacle(Scope scope) const;
  [[nodiscard]] io::Result<void> CommitState() const;
  [[nodiscard]] io::Result<void> SyncImport() const;
  [[nodiscard]] io::Result<void> FinishCommit() const;

  io::FileSystem& files_;
  std::string current_;  // the path of df_meta, or of its target if df_meta is a link
};

}  // namespace metasrv::stores
