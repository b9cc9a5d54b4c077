#pragma once

#include <expected>
#include <string>

#include "backup/file/import/import.h"
#include "common/escape.h"
#include "ctl/backup/threaded_sink.h"
#include "ctl/files/backup_file.h"
#include "ctl/terminal/progress.h"
#include "ctl/terminal/terminal.h"

namespace metasrv::ctl {

// Hands every line of the backup to `take`, showing how far it is. Errors: the first of the reader or of `take`.
std::expected<void, std::string> FeedLines(BackupReader& lines, const Terminal& terminal, const auto& take) {
  Progress progress(terminal);
  while (true) {
    const auto line = lines.Next();
    if (!line) return std::unexpected(line.error());
    if (!*line) return {};
    if (auto taken = take(**line); !taken) return std::unexpected(Printable(ToString(taken.error())));
    progress.Advance([&lines] { return lines.share_read(); });
  }
}

// `error` with what to do next, for a backup that was not imported: because of what it says, or because `sink` could
// not write. `untouched`: what is as it was before.
[[nodiscard]] std::string RefusedBackup(const std::string& error, const ThreadedSink& sink, const std::string& db,
                                        const std::string& untouched);

}  // namespace metasrv::ctl
