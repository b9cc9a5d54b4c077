#pragma once

#include <expected>
#include <optional>
#include <string>

#include "backup/import/verify.h"
#include "ctl/offline/backup_commands/threaded_sink.h"
#include "ctl/offline/streams/backup_file.h"
#include "ctl/offline/terminal/terminal.h"

// How `import`, `restore` and `verify` read a backup file, and the one judgement that they pass on it.
namespace metasrv::ctl {

// Hands every line of the backup to `verifier`, and shows progress. With `allows_incomplete` it takes what an
// interrupted export has left, without a partial last line.
[[nodiscard]] CommandResult FeedLines(BackupReader& lines, backup::Verifier& verifier, bool allows_incomplete,
                                      const Terminal& terminal);

// Prints the warnings and findings of `report`. Errors: the first finding, unless `allows_incomplete` waives it.
[[nodiscard]] CommandResult JudgeBackup(const backup::VerifyReport& report, bool allows_incomplete,
                                        const Terminal& terminal);

struct BackupImport {
  std::optional<backup::NewCluster> cluster;
  backup::SeqPlan seqs;
  bool allows_incomplete = false;
  std::string untouched;  // the subject and verb of a sentence about what a refusal leaves as before
};

// Reads a whole backup into `sink`, and judges it. Errors: why the backup is refused, or `sink` could not write.
[[nodiscard]] std::expected<backup::ImportReport, std::string> ImportBackup(BackupReader& lines, ThreadedSink& sink,
                                                                            const BackupImport& import,
                                                                            const Terminal& terminal);

}  // namespace metasrv::ctl
