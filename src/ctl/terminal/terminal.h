#pragma once

#include <expected>
#include <istream>
#include <optional>
#include <ostream>
#include <string>

#include "client/memory_limit.h"
#include "io/clock.h"
#include "io/file_system.h"
#include "io/worker.h"

namespace metasrv::ctl {

// An error is the text after "Error: ".
using CommandResult = std::expected<void, std::string>;

// What the tool may touch. Results go to `out`, everything said to people to `err` (json-output.md).
struct Terminal {
  io::FileSystem& files;
  io::Workers& workers;
  const io::Clock& clock;
  client::SystemMemory memory;
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  bool err_is_terminal = false;
  std::ostream* unescaped_err = &err;  // the same terminal, but takes control sequences
  bool out_is_terminal = false;
  std::optional<std::string> time_zone = {};  // $TZ
  // For a command whose result is on no disk: $TMPDIR, or /var/tmp, because /tmp is often in memory.
  std::string temp_dir = "/var/tmp";
  bool in_is_terminal = false;

  // Where to show progress; null when nobody watches.
  [[nodiscard]] std::ostream* watched() const { return err_is_terminal ? unescaped_err : nullptr; }
};

}  // namespace metasrv::ctl
