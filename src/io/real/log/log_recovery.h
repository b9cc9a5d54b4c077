#pragma once

#include <expected>

#include "io/real/log/log_directory.h"
#include "io/real/log/stored_log.h"

namespace metasrv::io {

// Reads a log as a disk has it, and changes nothing. Of what power cuts can leave, only the last write may be
// unfinished; it is as if it had never been begun. Everything else is damage, and damage is never answered as a shorter
// log. Errors: kCorrupt, kIo.
[[nodiscard]] std::expected<StoredLog, Error> RecoverLog(const LogDirectory& directory);

}  // namespace metasrv::io
