#include <nlohmann/json.hpp>

#include "archive/full_upload.h"
#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/backup_commands/export_target.h"
#include "ctl/offline/sources/replaying.h"
#include "ctl/offline/sources/timeline.h"
#include "ctl/offline/terminal/archive_texts.h"

namespace metasrv::ctl {

CommandResult ExportFromPoint(const ExportCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto selected,
                   SelectedPoint::Open({command.from, backends, terminal, TempDirBeside(command.db, terminal)}));
  terminal.err << "\nExport:\n"
               << selected.preamble << "    To:   " << (command.db.empty() ? "<stdout>" : "File: " + command.db)
               << "\n";
  ExportTarget target(command, terminal);
  RETURN_IF_ERROR(target.Open());
  ASSIGN_OR_RETURN(const auto state, selected.Replay());
  ASSIGN_OR_RETURN(const auto count, target.WriteAll(archive::BackupOfState(state->Snapshot()), state->rows()));
  RETURN_IF_ERROR(target.Finish());
  const restore::Replayed& replayed = state->replayed();
  const Timeline& timeline = *selected.timeline;
  terminal.err << timeline.Text(replayed) << "Exported " << count << " records" << std::endl;
  if (command.json) terminal.out << JsonLine({{"records", count}, {"archive", timeline.Json(replayed)}});
  return {};
}

}  // namespace metasrv::ctl
