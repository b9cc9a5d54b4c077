#pragma once

#include <memory>
#include <string>

#include "stores/directory/layout.h"
#include "stores/directory/swap.h"
#include "stores/log/log_lock.h"

namespace metasrv::stores {

class DataDir;

// A complete new data directory that is being built beside the present one. Dropping it without Commit() or Seal()
// removes it.
class DataImport {
 public:
  ~DataImport();
  DataImport(const DataImport&) = delete;
  DataImport& operator=(const DataImport&) = delete;

  [[nodiscard]] const DataPaths& paths() const { return paths_; }

  // Puts the new directory in the place of the present one: after a crash at any moment the next Open finds one of the
  // two, whole. Requires: the stores in paths() are flushed and closed, as are those of the DataDir, which is still
  // there; called once. What databend-meta wrote, and damaged data, is not removed but put aside.
  // Errors: kIo, kNoSpace; the present data is then untouched or replaced, never mixed.
  [[nodiscard]] io::Result<void> Commit();
  // Instead of Commit: the next Open swaps the directories. Either may still have open stores. Errors: as above.
  [[nodiscard]] io::Result<void> Seal();

 private:
  friend class DataDir;
  explicit DataImport(DataDir& directory);

  DataDir& directory_;
  DataPaths paths_;
  bool committed_ = false;
};

// The data directory of one node, locked for this process as long as the object lives:
//
//   <raft_dir>/df_meta/VERSION            {"version":"V004"}
//   <raft_dir>/df_meta/V004/{log,state,snapshot}/
//
// databend-meta has the same layout with files of its own, which are converted by whoever opens it: BeginImport, then
// Commit. Whatever else is in `raft_dir` is left alone.
class DataDir {
 public:
  enum class Missing { kCreate, kFail };

  // Locks the directory, and only then finishes or undoes an import that a crash cut short, and checks who wrote the
  // data. Errors: kLocked, also by a databend-meta that runs; kIncompatible for data of another version; kNotFound with
  // Missing::kFail; kIo.
  [[nodiscard]] static io::Result<std::unique_ptr<DataDir>> Open(io::FileSystem& files, const std::string& raft_dir,
                                                                 Missing missing);

  DataDir(const DataDir&) = delete;
  DataDir& operator=(const DataDir&) = delete;

  [[nodiscard]] io::FileSystem& files() const { return files_; }
  [[nodiscard]] const DataPaths& paths() const { return paths_; }

  // databend-meta wrote it, and it was not converted yet: paths() has no stores, and must not be written to.
  [[nodiscard]] bool is_upstream() const { return upstream_lock_ != nullptr; }

  [[nodiscard]] const DataSwap& swap() const { return swap_; }

  // What Open found.
  [[nodiscard]] const DataListing& found() const { return found_; }
  // Makes that durable. Required before the stores are written. Errors: kIo, kNoSpace.
  [[nodiscard]] io::Result<void> SyncFound();

  // Starts building a replacement. Requires: no other import of this directory is alive.
  // Errors: kIncompatible for a link or a mount point inside df_meta; kIo, kNoSpace.
  [[nodiscard]] io::Result<std::unique_ptr<DataImport>> BeginImport();

 private:
  friend class DataImport;
  DataDir(io::FileSystem& files, std::string raft_dir, DataPaths paths, std::unique_ptr<io::File> lock, DataSwap swap);
  [[nodiscard]] io::Result<void> Prepare(Missing missing);
  [[nodiscard]] io::Result<void> CreateMissing(Missing missing);
  [[nodiscard]] io::Result<void> LockUpstream();
  [[nodiscard]] io::Result<void> CommitImport();
  [[nodiscard]] io::Result<void> Explained(io::Result<void> result) const;

  io::FileSystem& files_;
  const std::string raft_dir_;
  const std::unique_ptr<io::File> lock_;
  const DataSwap swap_;
  const DataPaths paths_;
  LogLock log_lock_;
  DataListing found_;
  std::unique_ptr<io::File> upstream_lock_;  // keeps databend-meta out
};

}  // namespace metasrv::stores
