#include <sys/resource.h>

#include "backup/file/export/coverage.h"
#include "backup/file/format/parse.h"
#include "client/address.h"
#include "client/meta_client.h"
#include "common/escape.h"
#include "common/result.h"
#include "ctl/backup/export_target.h"
#include "ctl/cli/commands.h"
#include "ctl/terminal/backup_texts.h"
#include "ctl/terminal/progress.h"

namespace metasrv::ctl {
namespace {

void SayOnlineExport(const ExportCommand& command, const Terminal& terminal) {
  const std::string to = command.db.empty() ? "<stdout>" : "File: " + command.db;
  const std::string chunk = command.chunk_size ? "Some(" + std::to_string(*command.chunk_size) + ")" : "None";
  terminal.err << "\nExport:\n    From: online meta-service: " << command.grpc_address
               << "\n    Export To: " << command.db << "\n    Export Chunk Size: " << chunk << "\n    To:   " << to
               << std::endl;
}

// An export from a running node often shares the machine with it, and has time.
void GiveWay() {
  constexpr int kNice = 19;
  static_cast<void>(setpriority(PRIO_PROCESS, 0, kNice));
}

// Refuses an export that may lack acknowledged writes, or warns of it.
CommandResult JudgeCoverage(std::string_view coverage, const ExportCommand& command, ExportTarget& target,
                            const Terminal& terminal) {
  if (coverage == backup::kCoverageConfirmed) return {};
  const bool is_outside = coverage == backup::kCoverageNotAMember;
  const char* why = is_outside         ? " is not a member of a cluster: it is not filled yet, has left, or was removed"
                    : coverage.empty() ? " runs a version that does not confirm exports"
                                       : " could not confirm with a leader that it is up to date";
  const std::string doubt = "the node at " + command.grpc_address + why + ". Its export may lack acknowledged writes";
  if (command.require_confirmed) return std::unexpected(doubt + ". Export from another node");
  if (is_outside && !command.allow_stale) {
    return std::unexpected(doubt + ". Export from another node, or add --allow-stale to take what this one has");
  }
  terminal.err << "WARN: " << Printable(doubt) << "; --require-confirmed makes this an error" << std::endl;
  target.MarkUnconfirmed();
  return {};
}

// Checks each line before it is written.
CommandResult ReceiveLines(client::MetaClient& client, const ExportCommand& command, ExportTarget& target,
                           const Terminal& terminal) {
  backup::LineParser parser;
  Progress progress(terminal);
  const auto judge = [&](std::string_view coverage) { return JudgeCoverage(coverage, command, target, terminal); };
  return client.Export(command.chunk_size, judge, [&](const std::string& line) -> CommandResult {
    const auto parsed = parser.Parse(line);
    if (!parsed) {
      terminal.err << "Invalid json string: " << Printable(Quoted(line))
                   << "\n              Error: " << Printable(parsed.error().reason) << std::endl;
      return std::unexpected(parsed.error().reason);
    }
    progress.Advance([] { return std::nullopt; });
    return target.Write(parsed->record, line);
  });
}

}  // namespace

CommandResult ExportFromServer(const ExportCommand& command, const Terminal& terminal) {
  SayOnlineExport(command, terminal);
  GiveWay();
  if (auto alive = client::ProbeServer(command.grpc_address, terminal.err); !alive) return alive;
  ASSIGN_OR_RETURN(auto client, client::MetaClient::Connect(command.grpc_address, std::nullopt));
  ExportTarget target(command, terminal);
  if (auto opened = target.Open(); !opened) return opened;
  if (auto received = ReceiveLines(*client, command, target, terminal); !received) {
    return target.Failed(received.error());
  }
  return target.Finish();
}

}  // namespace metasrv::ctl
