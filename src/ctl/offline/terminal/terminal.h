#pragma once

#include <expected>
#include <functional>
#include <istream>
#include <memory>
#include <optional>
#include <ostream>
#include <string>

#include "io/clock.h"
#include "io/file_system.h"
#include "io/system_memory.h"
#include "io/worker.h"

namespace metasrv::ctl {

// The result of a command. An error is the text that the tool prints after "Error: ".
using CommandResult = std::expected<void, std::string>;

// A command's access to its process: files, threads, clock and standard streams. Results go to `out`, and messages for
// the operator go to `err` (json-output.md).
struct Terminal {
  io::FileSystem& files;
  io::Workers& workers;
  const io::Clock& clock;
  io::SystemMemory memory;
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  bool err_is_terminal = false;
  std::ostream* unescaped_err = &err;  // like `err`, but passes control sequences through
  bool out_is_terminal = false;
  std::optional<std::string> time_zone = {};  // $TZ
  // The temporary directory for a command without an output file: $TMPDIR, or /var/tmp, because /tmp is often in
  // memory.
  std::string temp_dir = "/var/tmp";
  bool in_is_terminal = false;
  // Prepares standard output for a backup, as io::TakeStandardOutputFile does. May be empty.
  std::function<std::unique_ptr<io::File>()> take_out_file = {};

  // Returns the stream for progress output, or null if standard error is not a terminal.
  [[nodiscard]] std::ostream* progress_stream() const { return err_is_terminal ? unescaped_err : nullptr; }
};

}  // namespace metasrv::ctl
