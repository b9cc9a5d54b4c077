#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"

namespace metasrv::ctl {

// Names an archive, a backup file or a data directory, and the point in it to read (metactl.md §6.6).
struct SourceOptions {
  enum class Kind : std::uint8_t { kAny, kFile, kDirectory };

  std::string url = {};  // a URL or a path; empty if no source is given
  Kind kind = Kind::kAny;
  std::optional<std::string> to_time = {};
  std::optional<std::uint64_t> to_index = {};
  std::optional<std::string> history = {};
  std::vector<std::string> key_files = {};
  bool allows_unencrypted = false;
  std::optional<std::string> temp_dir = {};
  bool ignore_state_hash = false;
  bool ignore_store_clock = false;
  std::optional<ClusterId> cluster = {};  // the id of the running cluster whose past is meant
  LogIndex last_entry = {};               // that cluster's last command, or a later entry
  bool skips_blank_lines = false;         // ignore blank lines in a backup file
  std::string context_file = {};          // the context file that supplied `url`, if any
};

}  // namespace metasrv::ctl
