#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"

namespace metasrv::ctl {

// An archive, a backup file or a data directory, and the point of it to read (metactl.md §4.20).
struct SourceOptions {
  enum class Kind : std::uint8_t { kAny, kFile, kDirectory };

  std::string url = {};  // or path; empty: none
  Kind kind = Kind::kAny;
  std::optional<std::string> to_time = {};
  std::optional<std::uint64_t> to_index = {};
  std::optional<std::string> history = {};
  std::vector<std::string> key_files = {};
  bool allows_unencrypted = false;
  std::optional<std::string> temp_dir = {};
  bool ignore_state_hash = false;
  bool ignore_store_clock = false;
  std::optional<ClusterId> cluster = {};  // a running one, whose past is meant
  bool skips_blank_lines = false;         // of a file
  std::string context_file = {};          // that names `url`; empty: the command line or a variable does
};

}  // namespace metasrv::ctl
