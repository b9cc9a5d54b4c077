#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "io/file_system.h"

namespace metasrv::stores {

// The folder in `raft_dir` that holds the data.
inline constexpr std::string_view kMetaDirName = "df_meta";

// A file in df_meta that marks the stores as corrupt, and describes the corruption.
inline constexpr std::string_view kCorruptionMarkerName = "DAMAGED";

// The paths of one node's stores inside a data directory.
struct DataPaths {
  explicit DataPaths(const std::string& meta_dir);

  std::string meta;      // the df_meta folder
  std::string stores;    // the parent of the folders below
  std::string log;       // entries, hard state, identity
  std::string state;     // the state machine
  std::string fetched;   // a state that is to replace a corrupt one
  std::string snapshot;  // holds the marker file that names the durable state (snapshot_mark.h)
};

// The file names and the version marker that a df_meta folder contains. Any part may be absent.
struct DataListing {
  // Errors: kIo. An unreadable part never counts as absent.
  [[nodiscard]] static io::Result<DataListing> Of(io::FileSystem& files, const DataPaths& paths);

  // Returns whether upstream wrote the directory. Upstream uses the same version marker, so the file names decide.
  [[nodiscard]] bool IsUpstream() const;
  // Returns whether no store was ever opened in the directory.
  [[nodiscard]] bool IsEmpty() const { return log.empty() && state.empty(); }
  // Returns whether a state store was ever created in the directory, even if only parts of it remain.
  [[nodiscard]] bool HasState() const;
  // Errors: kIncompatible for data of another program or version, with the remedy.
  [[nodiscard]] io::Result<void> CheckWriter(const std::string& raft_dir) const;

  std::string version;  // the content of the VERSION file without whitespace; empty if there is none
  // The VERSION file is missing or corrupt, but the stores are this program's. `version` then holds the expected
  // marker.
  bool has_lost_marker = false;
  // The entry names of each folder in DataPaths, without the lost+found of a mount point.
  std::vector<std::string> meta, stores, log, state, snapshot;
};

// Creates the folders and then the version marker, durably. A df_meta without the marker still counts as empty.
[[nodiscard]] io::Result<void> CreateLayout(io::FileSystem& files, const DataPaths& paths);

}  // namespace metasrv::stores
