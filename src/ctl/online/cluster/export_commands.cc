
#include <algorithm>
#include <utility>
#include <vector>

#include "backup/export/coverage.h"
#include "backup/format/parse.h"
#include "client/address.h"
#include "client/meta_client.h"
#include "common/escape.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/offline/backup_commands/export_target.h"
#include "ctl/offline/terminal/backup_texts.h"
#include "ctl/offline/terminal/progress.h"
#include "ctl/online/cluster/choice.h"
#include "ctl/online/cluster/probe.h"
#include "ctl/online/commands.h"
#include "io/real/host/this_process.h"

namespace metasrv::ctl {
namespace {

void SayOnlineExport(const ExportCommand& command, const Terminal& terminal) {
  const std::string to = command.db.empty() ? "<stdout>" : "File: " + command.db;
  const std::string chunk = command.chunk_size ? "Some(" + std::to_string(*command.chunk_size) + ")" : "None";
  terminal.err << "\nExport:\n    From: online meta-service: " << command.grpc_address
               << "\n    Export To: " << command.db << "\n    Export Chunk Size: " << chunk << "\n    To:   " << to
               << std::endl;
}

// An export from a running node often shares the machine with it. At this priority it still gets a third of a core that
// another process keeps busy.
constexpr int kExportNice = 3;

// Refuses an export that may lack acknowledged writes. Upstream's servers cannot confirm one, and upstream's own
// procedures export a node that has only imported a backup, so those two are merely warned of.
CommandResult JudgeCoverage(std::string_view coverage, const ExportCommand& command, const Terminal& terminal) {
  if (coverage == backup::kCoverageConfirmed) return {};
  const bool is_imported = coverage == backup::kCoverageImported;
  const char* why = " could not confirm with a leader that it is up to date";
  if (coverage.empty()) why = " runs a version that does not confirm exports";
  if (is_imported) why = " has had no leader since its import";
  if (coverage == backup::kCoverageNotAMember)
    why = " is not a member of a cluster: it is not filled yet, has left, or was removed";
  const std::string doubt = "the node at " + command.grpc_address + why + ". Its export may lack acknowledged writes";
  if (command.require_confirmed) return std::unexpected(doubt + ". Export from another node");
  if (!coverage.empty() && !is_imported && !command.allow_stale) {
    return std::unexpected(doubt + ". Export from another node, or add --allow-stale to take what this one has");
  }
  PrintOneLine(terminal.err, "WARN: " + doubt);
  return {};
}

// Checks each line of another implementation before it is written. Our own servers confirm their exports, and encode
// them with this program's code, so their lines are parsed only as far as the target needs. Sets `has_begun` at the
// first line.
CommandResult ReceiveLines(const ExportCommand& command, ExportTarget& target, bool& has_begun,
                           const Terminal& terminal) {
  SayOnlineExport(command, terminal);
  RETURN_IF_ERROR(client::ProbeServer(command.grpc_address, terminal.err));
  ASSIGN_OR_RETURN(const auto client, client::MetaClient::Connect(command.grpc_address, std::nullopt));
  // The lines are written as they come, so a member of a newer upstream is not lost.
  backup::LineParser parser(json::UnknownMembers::kIgnore);
  Progress progress(terminal);
  bool is_own_server = false;
  const auto judge = [&](std::string_view coverage) {
    is_own_server = !coverage.empty();
    return JudgeCoverage(coverage, command, terminal);
  };
  const auto write_line = [&](const std::string& line) -> CommandResult {
    if (!std::exchange(has_begun, true)) RETURN_IF_ERROR(target.Open());
    if (is_own_server && !target.needs_records()) return target.Write(line);
    const auto parsed = parser.Parse(line);
    if (!parsed) {
      terminal.err << "Invalid json string: " << Printable(Quoted(line))
                   << "\n              Error: " << Printable(parsed.error().reason) << std::endl;
      return std::unexpected(parsed.error().reason);
    }
    return target.Write(parsed->record, line);
  };
  meta::ExportRequest request;
  if (command.chunk_size) request.set_chunk_size(*command.chunk_size);
  // A server that does not know this field sends lines, which the writer converts.
  request.set_wants_rows(BackupWriter::IsBinary(command.db));
  return client->Export(request, judge, [&](meta::ExportedChunk& chunk) -> CommandResult {
    for (const std::string& line : chunk.data()) RETURN_IF_ERROR(write_line(line));
    if (request.wants_rows() && has_begun && !chunk.rows().empty()) {
      pb::BackupPart part;
      part.set_rows(std::move(*chunk.mutable_rows()));
      part.set_old_expiries(chunk.old_expiries());
      RETURN_IF_ERROR(target.Write(std::move(part)));
    }
    progress.Advance([] { return std::nullopt; }, target.lines() - progress.lines());
    return {};
  });
}

// Returns the other `endpoints` that belong to the cluster of the node at `address`. Any other cluster would confirm an
// export of its own data.
std::vector<std::string> OtherMembers(const std::string& endpoints, const std::string& address) {
  std::vector<std::string> others;
  if (!endpoints.contains(',')) return others;
  const std::vector<Probe> probes = ProbeAll(GrpcAddresses(endpoints));
  const auto node = std::ranges::find_if(probes, [&](const Probe& probe) { return probe.address.grpc == address; });
  for (const Probe& probe : probes) {
    if (node != probes.end() && &probe != &*node && IsOfSameCluster(*node, probe)) others.push_back(probe.address.grpc);
  }
  return others;
}

}  // namespace

CommandResult ExportFromServer(ExportCommand command, const std::string& endpoints, const Terminal& terminal) {
  io::LowerPriority(kExportNice);
  ExportTarget target(command, terminal);
  bool has_begun = false;
  CommandResult received = ReceiveLines(command, target, has_begun, terminal);
  if (!received && !has_begun) {
    for (const std::string& other : OtherMembers(endpoints, command.grpc_address)) {
      PrintOneLine(terminal.err, "WARN: " + received.error());
      command.grpc_address = other;
      received = ReceiveLines(command, target, has_begun, terminal);
      if (received || has_begun) break;
    }
  }
  if (received && !has_begun) return std::unexpected("the node has sent no line");
  if (!received) return target.Failed(received.error());
  RETURN_IF_ERROR(target.Finish());
  target.ReportJson();
  return {};
}

}  // namespace metasrv::ctl
