#include <nlohmann/json.hpp>

#include "archive/full_upload.h"
#include "ctl/archive/commands.h"
#include "ctl/archive/point_in_time.h"
#include "ctl/archive/texts.h"
#include "ctl/offline/export_target.h"
#include "io/files.h"

namespace metasrv::ctl {
namespace {

// The directory of the file, unless that is a pipe or a device, or takes no other file.
std::string TempDirFor(const std::string& db, io::FileSystem& files) {
  if (db.empty()) return DefaultTempDir();
  const auto info = files.Stat(db, io::Links::kDoNotFollow);
  const bool is_file = info && (info->kind == io::FileKind::kFile || info->kind == io::FileKind::kAbsent);
  return is_file && files.MayCreateIn(io::ParentOf(db)).value_or(false) ? io::ParentOf(db) : DefaultTempDir();
}

}  // namespace

CommandResult ExportFromArchive(const ExportCommand& command, const ArchiveBackend& backend, const Terminal& terminal) {
  if (command.json && command.db.empty()) {
    return std::unexpected("--output json needs --db: without it the backup goes to standard output");
  }
  ASSIGN_OR_RETURN(auto point, PointInTime::Find(command.from, backend, terminal));
  terminal.err << "\nExport:\n"
               << point.Preamble() << "    To:   " << (command.db.empty() ? "<stdout>" : "File: " + command.db) << "\n";
  ExportTarget target(command, terminal);
  RETURN_IF_ERROR(target.Open());
  ASSIGN_OR_RETURN(const auto state, point.Replay(TempDirFor(command.db, terminal.files)));
  ASSIGN_OR_RETURN(const auto count, target.WriteAll(archive::BackupOfState(state->Snapshot()), state->rows()));
  RETURN_IF_ERROR(target.Finish());
  const archive::Replayed& replayed = state->replayed();
  terminal.err << point.Text(replayed) << "Exported " << count << " records\nNOTE: this backup has the seq of that "
               << "instant. Restore it with `restore --bump-seq";
  if (const auto seq = SeqAfterRestore(point.catalog())) terminal.err << " " << *seq - replayed.seq;
  terminal.err << "`, or new tables may get the ids and directories of later ones." << std::endl;
  if (command.json) terminal.out << JsonLine({{"records", count}, {"archive", point.Json(replayed)}});
  return {};
}

}  // namespace metasrv::ctl
