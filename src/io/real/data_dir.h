#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "io/error.h"
#include "io/real/disk_space.h"

namespace metasrv::io {

// Where the stores of one node live below one data directory.
struct DataPaths {
  explicit DataPaths(const std::string& meta_dir);

  std::string log;       // entries, hard state, identity
  std::string state;     // RocksDB: the state machine
  std::string snapshot;  // where snapshot_mark.h names the durable state
};

// Keeps other machines out of a data directory on a file system that they share. `flock` on a directory holds on one
// machine only there. This is the lock that RocksDB itself takes on the file LOCK of an open log, so that it also
// excludes, and is excluded by, whoever knows no other.
class LogLock {
 public:
  LogLock() = default;
  ~LogLock() { Release(); }
  LogLock(const LogLock&) = delete;
  LogLock& operator=(const LogLock&) = delete;

  enum class Missing { kCreate, kIgnore };

  // Locks the log in `directory`. With kIgnore it does nothing when there is none yet, or when this machine may only
  // read. Errors: kLocked, kIo.
  [[nodiscard]] std::expected<void, Error> Take(const std::string& directory, Missing missing = Missing::kIgnore);
  void Release();
  [[nodiscard]] bool held() const { return fd_ >= 0; }

 private:
  int fd_ = -1;
};

// A complete new data directory that is being built beside the present one. Dropping it without Commit() removes it.
class DataImport {
 public:
  ~DataImport();
  DataImport(const DataImport&) = delete;
  DataImport& operator=(const DataImport&) = delete;

  [[nodiscard]] const DataPaths& paths() const { return paths_; }

  // Puts the new directory in the place of the present one: after a crash at any moment the next Open finds one of the
  // two, whole. Requires: the stores in paths() are flushed and closed, as are those of the DataDir, which is still
  // there; called once. What databend-meta wrote is not removed but put aside.
  // Errors: kIo, kNoSpace; the present data is then untouched or replaced, never mixed.
  [[nodiscard]] std::expected<void, Error> Commit();

 private:
  friend class DataDir;
  DataImport(std::string raft_dir, LogLock& log_lock);

  std::string raft_dir_;
  LogLock& log_lock_;  // the DataDir's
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
  [[nodiscard]] static std::expected<std::unique_ptr<DataDir>, Error> Open(const std::string& raft_dir,
                                                                           Missing missing);

  ~DataDir();
  DataDir(const DataDir&) = delete;
  DataDir& operator=(const DataDir&) = delete;

  [[nodiscard]] const DataPaths& paths() const { return paths_; }

  // databend-meta wrote it, and it was not converted yet: paths() has no stores, and must not be written to.
  [[nodiscard]] bool is_upstream() const { return upstream_lock_ >= 0; }
  // It was converted.
  void NoteConverted();
  // Where a Commit puts databend-meta's files.
  [[nodiscard]] const std::string& upstream_files() const { return upstream_files_; }

  // Whether no store was ever opened in it.
  [[nodiscard]] bool IsEmpty() const;
  // Whether both stores were created, and can be opened for reading.
  [[nodiscard]] bool HasStores() const;

  // Starts building a replacement. Requires: no other import of this directory is alive.
  [[nodiscard]] std::expected<std::unique_ptr<DataImport>, Error> BeginImport();

  // Replaces the data by an empty layout: after a crash at any moment the next Open finds one of the two, whole.
  // Requires: the stores are closed. Errors: kIo, kNoSpace.
  [[nodiscard]] std::expected<void, Error> Discard();

 private:
  DataDir(std::string raft_dir, int lock_fd);

  std::string raft_dir_;
  int lock_fd_;
  LogLock log_lock_;
  DataPaths paths_;
  int upstream_lock_ = -1;  // keeps databend-meta out
  std::string upstream_files_;
};

// A file that only takes up room. On a disk that somebody else has filled it is given up, so that a node can always be
// started and then be told what is wrong. Enough for opening both databases.
inline constexpr std::uint64_t kReserveBytes = std::uint64_t{16} << 20U;
// Makes sure that there is one, when there is much more room than it takes. A failure changes nothing.
void KeepReserve(const std::string& raft_dir);
// Removes it when less than its size is free. Whether it did.
bool ReleaseReserve(const std::string& raft_dir, std::optional<std::uint64_t> free_bytes);

}  // namespace metasrv::io
