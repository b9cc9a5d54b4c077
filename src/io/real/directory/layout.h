#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "io/file_system.h"

namespace metasrv::io {

// The folder in `raft_dir` that holds the data.
inline constexpr std::string_view kMetaDirName = "df_meta";

// A file in df_meta: its stores are corrupt, and the file says how.
inline constexpr std::string_view kDamagedName = "DAMAGED";

// Where the stores of one node live below one data directory.
struct DataPaths {
  explicit DataPaths(const std::string& meta_dir);

  std::string meta;      // `meta_dir`
  std::string stores;    // the parent of the others
  std::string log;       // entries, hard state, identity
  std::string state;     // the state machine
  std::string fetched;   // a state that is to replace a corrupt one
  std::string snapshot;  // where snapshot_mark.h names the durable state
};

// What a df_meta holds. Any part of it may be absent.
struct DataSurvey {
  // Errors: kIo. An unreadable part never counts as absent.
  [[nodiscard]] static Result<DataSurvey> Of(FileSystem& files, const DataPaths& paths);

  // databend-meta uses the same version marker for files of its own, so the files decide.
  [[nodiscard]] bool IsUpstream() const;
  // No store was ever opened in it.
  [[nodiscard]] bool IsEmpty() const { return log.empty() && state.empty(); }
  // A state was created in it, whatever is left of that.
  [[nodiscard]] bool HasState() const;
  // Errors: kIncompatible for data of another program or version, with the remedy.
  [[nodiscard]] Result<void> CheckWriter(const std::string& raft_dir) const;

  std::string version;           // the marker without blanks; empty when there is none
  bool has_lost_marker = false;  // beside stores of this program, so `version` is theirs
  // The names in each of the DataPaths, without the lost+found of a mount point.
  std::vector<std::string> meta, stores, log, state, snapshot;
};

// Creates the folders and then the version marker, durably. A df_meta without the marker is still empty.
[[nodiscard]] Result<void> CreateLayout(FileSystem& files, const DataPaths& paths);

}  // namespace metasrv::io
