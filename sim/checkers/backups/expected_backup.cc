#include "sim/checkers/backups/expected_backup.h"

#include <algorithm>
#include <map>
#include <utility>

#include "backup/format/parse.h"
#include "sim/checkers/reports/expected_json.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::sim {
namespace {

// The lines that every backup has: header, node id, vote, committed, purged.
constexpr std::size_t kScalarLines = 5;

// --- Removing the details of a command that a backup does not preserve (export-format.md §7, §8)

void Normalize(google::protobuf::RepeatedPtrField<meta::TxnOp>& operations) {
  for (meta::TxnOp& operation : operations) {
    if (operation.has_put()) operation.mutable_put()->clear_prev_value();
    if (operation.has_delete_()) operation.mutable_delete_()->clear_prev_value();
  }
}

void Normalize(pb::Predicate& predicate) {
  if (!predicate.has_leaf()) {
    pb::PredicateList& list = predicate.has_any() ? *predicate.mutable_any() : *predicate.mutable_all();
    for (pb::Predicate& child : *list.mutable_children()) Normalize(child);
  } else if (predicate.leaf().target_case() == meta::TxnCondition::TARGET_NOT_SET) {
    predicate.mutable_leaf()->set_expected(meta::TxnCondition::LT);
    predicate.mutable_leaf()->set_seq(0);
  }
}

pb::Command Normalized(const Entry& entry) {
  if (entry.kind != EntryKind::kNormal) return {};
  pb::Command command = ModelCommandOf(*entry.payload);
  command.clear_request_id();
  command.clear_origin();
  command.clear_is_removal();
  if (command.has_transaction()) {
    meta::TxnRequest& txn = *command.mutable_transaction();
    Normalize(*txn.mutable_if_then());
    Normalize(*txn.mutable_else_then());
    for (meta::ConditionalOperation& branch : *txn.mutable_operations()) Normalize(*branch.mutable_operations());
  } else if (command.has_kv_transaction()) {
    for (pb::KvTxnBranch& branch : *command.mutable_kv_transaction()->mutable_branches()) {
      for (meta::TxnOp& operation : *branch.mutable_operations()) {
        if (operation.request_case() == meta::TxnOp::REQUEST_NOT_SET) operation.mutable_get();
        // The payload of a KvTransaction has no way to tell an empty `meta` from an absent one.
        if (operation.has_put_cascade_key()) operation.mutable_put_cascade_key()->mutable_meta();
      }
      Normalize(*branch.mutable_predicate());
      Normalize(*branch.mutable_operations());
    }
  }
  return command;
}

bool HoldsCommand(const std::string& line, const pb::Command& command, backup::LineParser& parser) {
  const auto parsed = parser.Parse(line);
  const auto* entry = parsed ? std::get_if<backup::EntryLine>(&parsed->record) : nullptr;
  return entry != nullptr && Normalized(entry->entry).SerializeAsString() == command.SerializeAsString();
}

std::string LogLine(const char* kind, const OrderedJson& value) {
  return OrderedJson::array({"raft_log", {{kind, value}}}).dump();
}

std::string StateLine(const char* kind, const OrderedJson& key, const OrderedJson& value) {
  return OrderedJson::array({"state_machine/0", {{kind, {{"key", key}, {"value", value}}}}}).dump();
}

OrderedJson VoteJson(const node::ExportSource& source, const pb::Import& import) {
  const std::optional<HardState>& state = source.hard_state;
  if (!state) return nullptr;
  const NodeId leader = state->voted_for.value_or(source.node_id);
  const bool may_resume = leader != source.node_id || !source.has_other_voters || state->term.value() <= import.term();
  return {{"leader_id", {{"term", state->term.value()}, {"node_id", leader.value()}}},
          {"committed", state->leader_established && may_resume}};
}

OrderedJson StoredMembershipJson(const pb::StoredMembership& stored) {
  Membership membership;
  const auto set_of = [](const auto& ids) {
    NodeSet set(ids.begin(), ids.end());
    std::ranges::sort(set);
    return set;
  };
  for (const meta::VoterGroup& voters : stored.membership().configs()) {
    membership.configs.push_back(set_of(voters.node_ids()));
  }
  membership.nodes = set_of(stored.membership().nodes());
  const auto id = stored.has_log_id() ? std::optional(sm::FromProto(stored.log_id())) : std::nullopt;
  return {{"Membership", {{"log_id", ExpectedJson(id)}, {"membership", ExpectedJson(membership)}}}};
}

}  // namespace

ExpectedBackup::ExpectedBackup(const node::ExportSource& source, const History& history) {
  AddLog(source);
  const bool is_empty = lines_.size() == kScalarLines && !source.purged && !source.state->Scan("", "")->Valid();
  if (!is_empty) AddState(*source.state, history);
}

void ExpectedBackup::AddLog(const node::ExportSource& source) {
  const pb::Import import = sm::ReadImport(*source.state);
  std::optional<LogId> purged = source.purged;
  if (import.has_seq_raise()) purged = std::max(purged, std::optional(sm::FromProto(import.seq_raise())));
  lines_ = {{R"(["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}])"},
            {LogLine("NodeId", source.node_id.value())},
            {LogLine("Vote", VoteJson(source, import))},
            {LogLine("Committed", ExpectedJson(source.committed))},
            {LogLine("Purged", ExpectedJson(purged))}};
  while (const std::optional<Entry> entry = source.log->Next()) {
    if (entry->id.index >= EndOf(purged)) AddEntry(*entry);
  }
}

void ExpectedBackup::AddEntry(const Entry& entry) {
  OrderedJson payload = "Blank";
  if (const pb::Command command = Normalized(entry); command.has_seq_floor()) {
    return lines_.push_back({LogLine(
        "LogEntry", {{"log_id", ExpectedJson(entry.id)}, {"payload", payload}, {"seq_floor", command.seq_floor()}})});
  }
  if (entry.kind == EntryKind::kMembership) payload = {{"Membership", ExpectedJson(*entry.membership)}};
  if (entry.kind == EntryKind::kNormal) payload = {{"Normal", OrderedJson::object()}};
  const std::string text = LogLine("LogEntry", {{"log_id", ExpectedJson(entry.id)}, {"payload", payload}});
  lines_.push_back(entry.kind == EntryKind::kNormal ? Line{text.substr(0, text.rfind('{') + 1), Normalized(entry)}
                                                    : Line{text});
}

void ExpectedBackup::AddState(const sm::Reader& state, const History& history) {
  const std::optional<LogId> applied = sm::ReadLastApplied(state);
  lines_.push_back({StateLine("Sequences", "generic-kv", sm::ReadLastSeq(state))});
  if (applied) lines_.push_back({StateLine("StateMachineMeta", "LastApplied", {{"LogId", ExpectedJson(applied)}})});
  lines_.push_back(
      {StateLine("StateMachineMeta", "LastMembership", StoredMembershipJson(sm::ReadLastMembership(state)))});
  const LogIndex applied_end = EndOf(applied);
  if (const auto& features = history.FeaturesAt(applied_end); !features.empty()) {
    lines_.push_back({StateLine("StateMachineMeta", "Features", {{"Features", features}})});
  }
  for (const auto& [id, node] : sm::ReadNodes(state))
    lines_.push_back({StateLine("Nodes", id.value(), ExpectedJson(node))});
  const auto records = history.ListAt("", applied_end);
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::string> expiries;
  for (const auto& [key, record] : records) {
    if (record.meta().has_expire_at()) expiries[{sm::ExpireMillis(record.meta().expire_at()), record.seq()}] = key;
  }
  for (const auto& [when, key] : expiries) {
    const auto [time_ms, seq] = when;
    lines_.push_back({StateLine("Expire", {{"time_ms", time_ms}, {"seq", seq}}, {{"seq", seq}, {"key", key}})});
  }
  for (const auto& [key, record] : records) lines_.push_back({StateLine("GenericKV", key, ExpectedJson(record))});
}

void ExpectedBackup::Check(const std::vector<std::string>& lines, Verdict& verdict) const {
  constexpr std::size_t kShownBytes = 1000;
  backup::LineParser parser;
  for (std::size_t i = 0; i < std::min(lines.size(), lines_.size()); ++i) {
    const auto& [text, command] = lines_[i];
    if (command ? lines[i].starts_with(text) && HoldsCommand(lines[i], *command, parser) : lines[i] == text) continue;
    const std::string expected = command ? text + command->ShortDebugString() : text;
    return verdict.Broken(kBackupIsComplete, "line " + std::to_string(i + 1) + " is " +
                                                 lines[i].substr(0, kShownBytes) + " instead of " +
                                                 expected.substr(0, kShownBytes));
  }
  if (lines.size() == lines_.size()) return;
  verdict.Broken(kBackupIsComplete,
                 std::to_string(lines.size()) + " lines instead of " + std::to_string(lines_.size()));
}

}  // namespace metasrv::sim
