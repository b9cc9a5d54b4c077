#include <nlohmann/json.hpp>

#include "backup/file/import/verify.h"

#include "backup/archive/full_upload.h"
#include "backup/file/format/encode.h"
#include "common/escape.h"
#include "common/join.h"
#include "ctl/backup/commands.h"
#include "ctl/backup/feed.h"
#include "ctl/files/backup_file.h"
#include "ctl/sources/timeline.h"
#include "ctl/terminal/archive_texts.h"
#include "ctl/terminal/backup_texts.h"

namespace metasrv::ctl {
namespace {

std::string TextOf(const std::optional<LogId>& id) { return id ? ToString(*id) : "None"; }

std::string TextOf(const NodeSet& ids) { return "[" + JoinIds(ids, ", ") + "]"; }

std::string LogText(const backup::VerifyReport& report) {
  std::string text = std::to_string(report.entries);
  if (report.first_entry) text += " (" + TextOf(report.first_entry) + " to " + TextOf(report.last_entry) + ")";
  return text;
}

// One line per item, like `status`.
void Print(const backup::VerifyReport& report, std::ostream& out) {
  out << "DataVersion: " << report.import.version << "\nRecords: " << report.import.record_count
      << "\nNodeId: " << (report.node_id ? std::to_string(report.node_id->value()) : "None") << "\nVote: "
      << (report.vote
              ? "T" + std::to_string(report.vote->term.value()) + "-N" + std::to_string(report.vote->node_id.value())
              : "None")
      << "\nCommitted: " << TextOf(report.committed) << "\nPurged: " << TextOf(report.purged)
      << "\nLogEntries: " << LogText(report) << "\nLastSeq: " << report.last_seq
      << "\nLastApplied: " << TextOf(report.import.last_applied)
      << "\nLastMembership: " << TextOf(report.membership_id);
  for (const NodeSet& config : report.membership.configs) out << " " << TextOf(config);
  out << "\nNodes: " << report.nodes.size() << "\nExpire: " << report.expiries << "\nGenericKV: " << report.records
      << "\nStateHash: " << StateHashText(report.import.state_hash) << "\n";
}

using Json = nlohmann::ordered_json;

Json IdOrNull(const std::optional<LogId>& id) { return id ? Json::parse(backup::ToJson(*id)) : Json(nullptr); }

Json IdList(const NodeSet& ids) {
  Json list = Json::array();
  for (const NodeId id : ids) list.push_back(id.value());
  return list;
}

std::string VerifyJson(const backup::VerifyReport& report) {
  Json json = {{"data_version", report.import.version}, {"records", report.import.record_count}};
  json["node_id"] = report.node_id ? Json(report.node_id->value()) : Json(nullptr);
  json["committed"] = IdOrNull(report.committed);
  json["purged"] = IdOrNull(report.purged);
  json["log_entries"] = report.entries;
  json["last_seq"] = report.last_seq;
  json["last_applied"] = IdOrNull(report.import.last_applied);
  json["voters"] = IdList(report.membership.Voters());
  json["learners"] = IdList(report.membership.Learners());
  json["nodes"] = report.nodes.size();
  json["expire"] = report.expiries;
  json["generic_kv"] = report.records;
  json["state_hash"] = StateHashText(report.import.state_hash);
  json["findings_total"] = report.findings_total;
  json["findings"] = Json::array();
  for (const backup::Anomaly& finding : report.findings) {
    json["findings"].push_back({{"line", finding.line}, {"text", finding.text}});
  }
  return JsonLine(json);
}

// With a backup that contradicts itself.
std::string_view WhatImportDoes(const backup::VerifyReport& report) {
  if (!report.import.IsUsable()) return "`import` refuses it";
  if (report.may_repeat_keys) return "`import` refuses it if a key comes twice, else it would take it as it is";
  return "`import` would take it as it is";
}

CommandResult Judge(const backup::VerifyReport& report, const VerifyCommand& command, const Terminal& terminal) {
  for (const backup::Anomaly& finding : report.findings) {
    terminal.err << "finding: " << Printable(finding.text);
    if (finding.line != 0) terminal.err << " (line " << finding.line << ")";
    terminal.err << "\n";
  }
  const std::uint64_t unnamed = report.findings_total - report.findings.size();
  if (unnamed > 0) terminal.err << "finding: and " << unnamed << " more\n";
  const std::string hash = StateHashText(report.import.state_hash);
  if (command.state_hash && *command.state_hash != hash) {
    return std::unexpected("the state hash is " + hash + ", not " + *command.state_hash +
                           ": the backup does not hold the state that was asked for");
  }
  if (report.is_blank && !report.is_cut_short) {
    return std::unexpected(
        "the backup holds nothing: it is cut short, or its source was an empty directory or a node that was not filled "
        "yet. Use another backup.");
  }
  if (report.findings_total == 0) {
    if (report.records == 0 && !report.import.IsStateBehind()) terminal.err << "WARN: the backup has no records\n";
    return {};
  }
  return std::unexpected("the backup contradicts itself, findings: " + std::to_string(report.findings_total) + ". " +
                         std::string(WhatImportDoes(report)) +
                         (report.is_cut_short ? "; it may be cut short, so `restore` refuses it" : "") +
                         "; prefer another backup.");
}

// Both return whether the last line lacks its end.
std::expected<bool, std::string> FeedFile(const std::string& db, backup::Verifier& verifier, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto lines, BackupReader::Open(terminal.files, db, terminal.in, terminal.memory));
  terminal.err << "\nVerify:\n    From: " << lines->name() << std::endl;
  RETURN_IF_ERROR(FeedLines(*lines, terminal, [&](std::string_view line) { return verifier.Add(line); }));
  return lines->ends_within_a_line();
}

std::expected<bool, std::string> FeedPoint(const Timeline::Context& context, backup::Verifier& verifier) {
  ASSIGN_OR_RETURN(const auto selected, SelectedPoint::Open(context));
  context.terminal.err << "\nVerify:\n" << selected.preamble << std::flush;
  ASSIGN_OR_RETURN(const auto state, selected.Replay());
  backup::Exporter lines(archive::BackupOfState(state->Snapshot()));
  Progress progress(context.terminal);
  for (std::string line; lines.Next(&line); progress.Advance([] { return std::nullopt; })) {
    if (const auto added = verifier.Add(line); !added) return std::unexpected(ToString(added.error()));
  }
  return false;
}

}  // namespace

CommandResult Execute(const VerifyCommand& command, const Backends& backends, const Terminal& terminal) {
  backup::Verifier verifier;
  ASSIGN_OR_RETURN(const bool ends_within_a_line, command.from.url.empty()
                                                      ? FeedFile(command.db, verifier, terminal)
                                                      : FeedPoint({command.from, backends, terminal}, verifier));
  const auto report = verifier.Finish(ends_within_a_line);
  if (!report) return std::unexpected(Printable(ToString(report.error())));
  command.json ? void(terminal.out << VerifyJson(*report)) : Print(*report, terminal.out);
  return Judge(*report, command, terminal);
}

}  // namespace metasrv::ctl
