#include <nlohmann/json.hpp>

#include "backup/import/verify.h"

#include "backup/format/encode.h"
#include "common/escape.h"
#include "common/join.h"
#include "common/result.h"
#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/backup_commands/feed.h"
#include "ctl/offline/sources/timeline.h"
#include "ctl/offline/streams/backup_file.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/backup_texts.h"
#include "ctl/offline/terminal/progress.h"
#include "restore/restore.h"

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
  if (!report.features.empty()) out << "\nFeatures: " << Printable(JoinTexts(report.features, ", "));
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
  if (!report.features.empty()) json["features"] = report.features;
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

using Verified = std::expected<backup::VerifyReport, std::string>;

Verified Finish(backup::Verifier& verifier) {
  auto report = verifier.Finish();
  if (!report) return std::unexpected(Printable(ToString(report.error())));
  return *std::move(report);
}

Verified VerifyPoint(const SelectedPoint& selected, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto state, selected.Replay());
  if (auto defect = selected.timeline->ProvenanceOf(state->replayed()).defect; !defect.empty())
    return std::unexpected(std::move(defect));
  backup::Verifier verifier;
  Progress progress(terminal);
  const auto fed = restore::FeedState(*state, [&](backup::Item&& item) {
    progress.Advance([] { return std::nullopt; }, backup::LineCount(item));
    return verifier.AddItem(std::move(item));
  });
  if (!fed) return std::unexpected(ToString(fed.error()));
  return Finish(verifier);
}

// Replaces the figures of the state in `report` by those after the log of the file `db`, which a restore applies.
CommandResult ApplyLog(const std::string& db, const Backends& backends, const Terminal& terminal,
                       backup::VerifyReport& report) {
  if (db.empty()) return std::unexpected("only a file that --db names can be read twice");
  const SourceOptions source{db};
  ASSIGN_OR_RETURN(const auto selected, SelectedPoint::Open({source, backends, terminal}));
  ASSIGN_OR_RETURN(backup::VerifyReport end, VerifyPoint(selected, terminal));
  report.import.last_applied = end.import.last_applied;
  report.import.state_hash = end.import.state_hash;
  report.last_seq = end.last_seq;
  report.membership = std::move(end.membership);
  report.membership_id = end.membership_id;
  report.features = std::move(end.features);
  report.nodes = std::move(end.nodes);
  report.expiries = end.expiries;
  report.records = end.records;
  return {};
}

Verified VerifyFile(const VerifyCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto lines, BackupReader::Open(terminal.files, command.db, terminal.in, terminal.memory));
  terminal.err << "\nVerify:\n    From: " << lines->name() << std::endl;
  backup::Verifier verifier;
  RETURN_IF_ERROR(FeedLines(*lines, verifier, /*allows_incomplete=*/false, terminal));
  ASSIGN_OR_RETURN(backup::VerifyReport report, Finish(verifier));
  // A node reports the hash of the state that it has applied, so that is the state which such a hash asks for.
  const bool asks_for_applied = command.state_hash == StateHashText(report.import.state_hash);
  if (!report.findings.empty() || !verifier.summary().HasUnappliedWrites() || asks_for_applied) return report;
  if (const auto applied = ApplyLog(command.db, backends, terminal, report); !applied) {
    report.warnings.push_back(
        {0, "the figures lack the writes in the log, which a restore applies: " + applied.error()});
  }
  return report;
}

Verified VerifySource(const VerifyCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto selected, SelectedPoint::Open({command.from, backends, terminal}));
  terminal.err << "\nVerify:\n" << selected.preamble << std::flush;
  return VerifyPoint(selected, terminal);
}

}  // namespace

CommandResult Execute(const VerifyCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const backup::VerifyReport report, command.from.url.empty()
                                                          ? VerifyFile(command, backends, terminal)
                                                          : VerifySource(command, backends, terminal));
  command.json ? void(terminal.out << VerifyJson(report)) : Print(report, terminal.out);
  RETURN_IF_ERROR(JudgeBackup(report, /*allows_incomplete=*/false, terminal));
  const std::string hash = StateHashText(report.import.state_hash);
  if (command.state_hash && *command.state_hash != hash) {
    return std::unexpected("the state hash is " + hash + ", not " + *command.state_hash +
                           ": the backup does not hold the state that was asked for");
  }
  if (report.records == 0 && report.warnings.empty()) terminal.err << "WARN: the backup has no records\n";
  return {};
}

}  // namespace metasrv::ctl
