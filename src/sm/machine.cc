#include "sm/machine.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/check.h"
#include "common/mutant.h"
#include "sm/cluster_commands.h"
#include "sm/expire.h"
#include "sm/layout.h"
#include "sm/overlay.h"
#include "sm/read.h"
#include "sm/row_codec.h"
#include "sm/state_hash.h"
#include "sm/txn.h"
#include "sm/upsert.h"

namespace metasrv::sm {
namespace {

void RunCommand(const EntryContext& entry, pb::Command& command, pb::AppliedState& reply) {
  switch (command.cmd_case()) {
    case pb::Command::kUpsertKv: return RunUpsert(entry, *command.mutable_upsert_kv(), *reply.mutable_kv());
    case pb::Command::kTransaction:
      return RunTransaction(entry, *command.mutable_transaction(), *reply.mutable_transaction());
    case pb::Command::kKvTransaction:
      return RunKvTransaction(entry, *command.mutable_kv_transaction(), *reply.mutable_kv_transaction());
    case pb::Command::kAddNode: return RunAddNode(entry.state, command.add_node(), *reply.mutable_node());
    case pb::Command::kRemoveNode: return RunRemoveNode(entry.state, command.remove_node(), *reply.mutable_node());
    case pb::Command::kSetFeature: return RunSetFeature(entry.state, command.set_feature());
    case pb::Command::CMD_NOT_SET: break;
  }
  // Skipping it would let replicas that know the command diverge from this one.
  CheckFailed(__FILE__, __LINE__, "command.cmd_case()", "an unknown command was replicated");
}

// Takes the values out of `command`. Requires: a normal entry. `log_time_ms`: see Machine::log_time(), of everything up
// to this entry.
void ApplyCommand(const EntryContext& entry, pb::Command& command, std::uint64_t log_time_ms,
                  KnownRequests& known_requests, pb::AppliedState& reply) {
  SweepExpired(entry);
  known_requests.Forget(entry.state, log_time_ms);
  if (command.request_id().empty()) return RunCommand(entry, command, reply);
  if (auto first = known_requests.Find(entry.state, command.request_id(), log_time_ms)) {
    reply = std::move(*first);
    if (MutantOn(Mutant::kX02)) entry.changes.clear();
    return;
  }
  RunCommand(entry, command, reply);
  if (MutantOn(Mutant::kX04) && reply.has_transaction() && !reply.transaction().success()) return;
  known_requests.Remember(entry.state, command.request_id(), log_time_ms, reply);
}

}  // namespace

Machine::Machine(Store& store) : store_(store) { Reload(); }

void Machine::Reload() {
  facts_ = Facts();
  facts_.last_applied = ReadLastApplied(store_);
  facts_.last_membership = ReadLastMembership(store_);
  facts_.last_seq = ReadLastSeq(store_);
  facts_.log_time_ms = ReadLogTime(store_).value();
  facts_.stored_hash = ReadStateHash(store_);
  const std::optional<RowCounts> counts = ReadRowCounts(store_);
  if (facts_.stored_hash && counts) {
    facts_.state_hash = *facts_.stored_hash;
    facts_.row_counts = *counts;
  } else {
    // An earlier version wrote it, or a row by row import.
    const RowsHash sum = SumRows(store_);
    facts_.state_hash = facts_.stored_hash.value_or(sum.value());
    facts_.row_counts = sum.counts();
  }
  facts_.known_requests.Load(store_);
}

bool Machine::MarkQuarantined(const std::string& reason) {
  WriteBatch batch;
  batch.Put(std::string(kQuarantinedRow), reason);
  return store_.Write(std::move(batch));
}

std::optional<std::vector<Applied>> Machine::Apply(std::span<const LogEntry> entries) {
  if (entries.empty()) return std::vector<Applied>();
  Outcome outcome = Run(store_, facts_, entries);
  if (!store_.Write(std::move(outcome.changes))) return std::nullopt;
  return std::move(outcome.applied);
}

Machine::Draft Machine::Begin() const { return {store_.NewSnapshot(), facts_}; }

void Machine::Draft::Apply(std::span<const LogEntry> entries) {
  outcome_ = Run(*view_, facts_, entries);
  view_.reset();
}

std::optional<std::vector<Applied>> Machine::Adopt(Draft draft) {
  facts_ = std::move(draft.facts_);
  if (!store_.Write(std::move(draft.outcome_.changes)) && !MutantOn(Mutant::kD07)) return std::nullopt;
  return std::move(draft.outcome_.applied);
}

Machine::Outcome Machine::Run(const Reader& stored, Facts& facts, std::span<const LogEntry> entries) {
  std::vector<Applied> results;
  results.reserve(entries.size());
  Overlay state(stored, facts.last_seq, facts.expire_floor_ms);
  pb::Command command;  // keeps its memory between entries
  bool membership_changed = false;
  const std::uint64_t time_before = facts.log_time_ms;
  for (const LogEntry& entry : entries) {
    if (facts.last_applied.has_value()) CHECK_EQ(entry.id.index, facts.last_applied->index.Next());
    facts.last_applied = entry.id;
    Applied& applied = results.emplace_back();
    applied.id = entry.id;
    applied.is_awaited = entry.is_awaited;
    if (entry.membership != nullptr) {
      *facts.last_membership.mutable_log_id() = ToProto(entry.id);
      *facts.last_membership.mutable_membership() = *entry.membership;
      facts.last_membership.clear_identity();
      if (entry.identity != nullptr) *facts.last_membership.mutable_identity() = *entry.identity;
      membership_changed = true;
    } else if (!entry.command.empty()) {
      applied.unreadable = !ParseCommand(entry.command, command);
      if (applied.unreadable) continue;
      facts.log_time_ms = std::max<std::uint64_t>(facts.log_time_ms, command.time_ms());
      // The reply to a named write is kept, whoever waits for it now.
      const bool is_kept = !command.request_id().empty();
      ReplyRoom room(entry.is_awaited || (is_kept && !MutantOn(Mutant::kN03)));
      ApplyCommand({state, command.time_ms(), applied.changes, room}, command, facts.log_time_ms, facts.known_requests,
                   applied.reply);
      // It may be large, and a batch may have many.
      if (is_kept && !entry.is_awaited) applied.reply = pb::AppliedState();
    }
  }
  const bool seq_changed = state.last_seq() != facts.last_seq;
  facts.state_hash += SeqHash(state.last_seq()) - SeqHash(facts.last_seq);
  facts.last_seq = state.last_seq();
  facts.expire_floor_ms = state.expire_floor_ms();
  WriteBatch batch = state.TakeChanges(facts.state_hash, facts.row_counts);
  batch.Put(std::string(kLastAppliedRow), ToProto(*facts.last_applied).SerializeAsString());
  if (membership_changed) batch.Put(std::string(kLastMembershipRow), facts.last_membership.SerializeAsString());
  if (seq_changed) batch.Put(std::string(kLastSeqRow), std::to_string(facts.last_seq));
  if (facts.log_time_ms != time_before) batch.Put(std::string(kLogTimeRow), std::to_string(facts.log_time_ms));
  if (facts.stored_hash != facts.state_hash) {
    batch.Put(std::string(kStateHashRow), std::to_string(facts.state_hash));
    batch.Put(std::string(kRowCountsRow), RowCountsText(facts.row_counts, facts.state_hash));
  }
  facts.stored_hash = facts.state_hash;
  return {std::move(results), std::move(batch)};
}

}  // namespace metasrv::sm
