#include "sm/machine.h"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "common/check.h"
#include "sm/bulk/bulk_entry.h"
#include "sm/cluster_commands.h"
#include "sm/command_keys.h"
#include "sm/expire.h"
#include "sm/knobs.h"
#include "sm/layout.h"
#include "sm/overlay.h"
#include "sm/read.h"
#include "sm/row_codec.h"
#include "sm/seq_raise.h"
#include "sm/state_hash.h"
#include "sm/txn.h"
#include "sm/upsert.h"

namespace metasrv::sm {
namespace {

void RunCommand(const EntryContext& entry, const pb::Command& command, pb::AppliedState& reply) {
  std::vector<std::string_view> keys;
  AddNamedKeys(command, keys);
  entry.state.Preload(keys);
  switch (command.cmd_case()) {
    case pb::Command::kUpsertKv: return RunUpsert(entry, command.upsert_kv(), *reply.mutable_kv());
    case pb::Command::kTransaction: return RunTransaction(entry, command.transaction(), *reply.mutable_transaction());
    case pb::Command::kKvTransaction:
      return RunKvTransaction(entry, command.kv_transaction(), *reply.mutable_kv_transaction());
    case pb::Command::kAddNode: return RunAddNode(entry.state, command.add_node(), *reply.mutable_node());
    case pb::Command::kRemoveNode: return RunRemoveNode(entry.state, command.remove_node(), *reply.mutable_node());
    case pb::Command::kSetFeature: return RunSetFeature(entry.state, command.set_feature());
    case pb::Command::kSeqFloor:
    case pb::Command::CMD_NOT_SET: break;
  }
  // Skipping it would let replicas that know the command diverge from this one.
  CheckFailed(__FILE__, __LINE__, "command.cmd_case()", "an unknown command was replicated");
}

// The reply as a replica with the default limit makes it. Requires: a transaction's.
pb::AppliedState WithoutResponses(const pb::AppliedState& reply) {
  pb::AppliedState kept;
  if (reply.has_transaction()) {
    pb::EncodedTxnReply& txn = *kept.mutable_transaction();
    txn.set_success(reply.transaction().success());
    txn.set_execution_path(reply.transaction().execution_path());
    OmitResponses(*txn.mutable_responses());
  } else {
    kept.mutable_kv_transaction()->set_executed_branch(reply.kv_transaction().executed_branch());
    OmitResponses(*kept.mutable_kv_transaction()->mutable_responses());
  }
  return kept;
}

// Requires: a normal entry. `log_time_ms`: see Machine::log_time(), of everything up to this entry.
void ApplyCommand(const EntryContext& entry, const pb::Command& command, std::uint64_t log_time_ms,
                  KnownRequests& known_requests, pb::AppliedState& reply) {
  SweepExpired(entry);
  known_requests.Forget(entry.state, log_time_ms);
  if (command.request_id().empty()) return RunCommand(entry, command, reply);
  if (auto first = known_requests.Find(entry.state, command.request_id(), log_time_ms)) {
    reply = std::move(*first);
    return;
  }
  RunCommand(entry, command, reply);
  if (entry.room.exceeds_default() && !reply.has_kv()) {
    return known_requests.Remember(entry.state, command.request_id(), log_time_ms, WithoutResponses(reply));
  }
  known_requests.Remember(entry.state, command.request_id(), log_time_ms, reply);
}

std::shared_ptr<const pb::StoredMembership> MembershipOf(const LogEntry& entry, const pb::StoredMembership& previous) {
  auto stored = std::make_shared<pb::StoredMembership>();
  *stored->mutable_log_id() = ToProto(entry.id);
  *stored->mutable_membership() = *entry.membership;
  if (entry.identity != nullptr) *stored->mutable_identity() = *entry.identity;
  *stored->mutable_ancestors() = previous.ancestors();
  *stored->mutable_removals() = previous.removals();
  if (previous.identity().has_fork() && previous.identity().cluster_id() != stored->identity().cluster_id()) {
    const pb::Fork& fork = previous.identity().fork();
    pb::ClusterParent& ancestor = *stored->add_ancestors();
    ancestor.set_cluster_id(fork.parent());
    ancestor.set_index(fork.entry().index() - 1);
  }
  return stored;
}

// Records a removal, and forgets it when the node has returned (docs/decisions/0053).
void TrackRemovals(const pb::Command& command, LogIndex index, std::shared_ptr<const pb::StoredMembership>& stored) {
  constexpr int kRemovalsMax = 256;
  const bool removes = command.is_removal() && command.has_remove_node();
  if (!removes && !command.has_add_node()) return;
  const std::uint64_t node = removes ? command.remove_node().node_id() : command.add_node().node_id();
  auto next = std::make_shared<pb::StoredMembership>(*stored);
  auto& removals = *next->mutable_removals();
  const auto earlier = std::ranges::find(removals, node, &pb::Removal::node_id);
  if (earlier == removals.end() && !removes) return;
  if (earlier != removals.end()) removals.erase(earlier);
  if (removes) {
    if (removals.size() == kRemovalsMax) removals.erase(removals.begin());
    pb::Removal& removal = *removals.Add();
    removal.set_node_id(node);
    removal.set_index(index.value());
  }
  stored = std::move(next);
}

}  // namespace

// What an attempt needs only while it runs.
struct Machine::Scratch {
  std::optional<Overlay> state;
  // The arena holds the present entry's command. A small command fits into its first block, and allocates no other.
  alignas(std::max_align_t) std::array<char, 2048> first_block;
  google::protobuf::Arena arena{first_block.data(), first_block.size()};
};

Machine::Machine(Store& store) : store_(store) { Reload(); }

void Machine::Reload() {
  facts_ = Facts();
  facts_.last_applied = ReadLastApplied(store_);
  facts_.last_membership = std::make_shared<const pb::StoredMembership>(ReadLastMembership(store_));
  facts_.epochs = std::make_shared<const Epochs>(Epochs::Load(store_));
  facts_.last_seq = ReadLastSeq(store_);
  facts_.is_seq_raise_due = ReadImport(store_).is_seq_raise_due();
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

LogIndex Machine::LastRemovalOf(NodeId node) const {
  const auto& removals = last_membership().removals();
  const auto found = std::ranges::find(removals, node.value(), &pb::Removal::node_id);
  return LogIndex(found == removals.end() ? 0 : found->index());
}

bool Machine::MarkQuarantined(const std::string& reason) {
  WriteBatch batch;
  batch.Put(std::string(kQuarantinedRow), reason);
  return store_.Write(std::move(batch));
}

std::optional<std::vector<Applied>> Machine::Apply(std::span<const LogEntry> entries) {
  if (entries.empty()) return std::vector<Applied>();
  WorkMeter unlimited;
  Scratch scratch;
  return Adopt(Draft(Run(store_, facts_, entries, unlimited, scratch)));
}

std::optional<Machine::Draft> Machine::TryDraft(std::span<const LogEntry> entries, WorkLimit& budget) const {
  return TryDraft(store_, entries, budget);
}

std::optional<Machine::Draft> Machine::TryDraft(const Reader& rows, std::span<const LogEntry> entries,
                                                WorkLimit& budget) const {
  WorkMeter meter(budget);
  const MeteredReader metered(rows, meter, MeteredReader::Mode::kNonBlocking);
  Scratch scratch;
  Outcome outcome = Run(metered, facts_, entries, meter, scratch);
  budget = meter.RemainingOf(budget);
  if (!meter.is_complete()) return std::nullopt;
  return Draft(std::move(outcome));
}

Machine::Draft Machine::Begin() const {
  Draft draft(Outcome{facts_});
  draft.view_ = store_.NewSnapshot();
  draft.bulk_write_ = store_.NewBulkWrite();
  return draft;
}

void Machine::Draft::Apply(std::span<const LogEntry> entries, WorkLimit limit, const std::atomic<bool>& cancelled) {
  const LogEntry& first = entries.front();
  while (!entries.empty()) {
    WorkMeter meter(limit, &cancelled);
    const MeteredReader rows(*view_, meter, MeteredReader::Mode::kBlocking);
    const auto scratch = std::make_shared<Scratch>();
    Outcome outcome = Run(rows, outcome_.facts, entries, meter, *scratch);
    if (meter.is_complete()) {
      scratch_ = scratch;
      outcome_ = std::move(outcome);
      PrepareRows();
      break;
    }
    entries = entries.first(cancelled ? 0 : outcome.applied.size());
  }
  if (entries.empty()) ApplyInBulk(first, limit, cancelled);
  view_.reset();
}

void Machine::Draft::ApplyInBulk(const LogEntry& entry, WorkLimit limit, const std::atomic<bool>& cancelled) {
  WorkMeter meter({}, &cancelled);
  BulkEntry bulk(view_, *bulk_write_, limit, meter);
  outcome_ = Run(bulk.survivors(), outcome_.facts, {&entry, 1}, meter, *std::make_unique<Scratch>(), &bulk);
  if (!meter.is_complete()) return;
  outcome_.applied.front().bulk_changes = bulk.log();
  if (auto small = bulk.Finish(std::exchange(outcome_.changes, {}))) {
    outcome_.changes = *std::move(small);
    PrepareRows();
  }
}

void Machine::Draft::PrepareRows() {
  if (outcome_.changes.changes.size() < knobs.prepared_rows_min) return bulk_write_.reset();
  bulk_write_->AddWhole(std::exchange(outcome_.changes, {}));
}

std::optional<std::vector<Applied>> Machine::Adopt(Draft draft) {
  facts_ = std::move(draft.outcome_.facts);
  const bool is_written = draft.needs_commit() || store_.Write(std::move(draft.outcome_.changes));
  if (!is_written) return std::nullopt;
  return std::move(draft.outcome_.applied);
}

Machine::Outcome Machine::Run(const Reader& stored, const Facts& facts, std::span<const LogEntry> entries,
                              WorkMeter& meter, Scratch& scratch, BulkEntry* bulk) {
  Outcome outcome{facts};
  outcome.applied.reserve(entries.size());
  const std::uint64_t floor_ms = facts.row_counts.expiries == 0 ? UINT64_MAX : facts.expire_floor_ms;
  Overlay& state = scratch.state.emplace(stored, meter, facts.last_seq, floor_ms, bulk);
  for (const LogEntry& entry : entries) {
    meter.Charge(1, 0);
    Applied applied = RunEntry(state, outcome.facts, entry, scratch.arena);
    if (meter.is_exhausted()) return outcome;
    outcome.applied.push_back(std::move(applied));
  }
  meter.LiftLimit();
  if (meter.is_complete()) outcome.changes = TakeRows(state, facts, outcome.facts);
  return outcome;
}

Applied Machine::RunEntry(Overlay& state, Facts& facts, const LogEntry& entry, google::protobuf::Arena& arena) {
  if (facts.last_applied.has_value()) CHECK_EQ(entry.id.index, facts.last_applied->index.Next());
  facts.last_applied = entry.id;
  Applied applied;
  applied.id = entry.id;
  applied.is_awaited = entry.is_awaited;
  if (entry.membership != nullptr) facts.last_membership = MembershipOf(entry, *facts.last_membership);
  applied.changes_epochs = facts.epochs->MustRecord(entry.id);
  if (applied.changes_epochs) {
    auto epochs = std::make_shared<Epochs>(*facts.epochs);
    epochs->Append(entry.id, entry.command);
    facts.epochs = std::move(epochs);
  }
  if (entry.command.empty()) return applied;
  arena.Reset();
  pb::Command& own = *google::protobuf::Arena::CreateMessage<pb::Command>(&arena);
  applied.unreadable = entry.parsed == nullptr && !ParseCommand(entry.command, own);
  if (applied.unreadable) return applied;
  const pb::Command& command = entry.parsed != nullptr ? *entry.parsed : own;
  applied.raises_seq = command.has_seq_floor();
  if (applied.raises_seq) {
    facts.is_seq_raise_due = RunSeqRaise(state, entry.id, command.seq_floor()).is_seq_raise_due();
    return applied;
  }
  facts.log_time_ms = std::max<std::uint64_t>(facts.log_time_ms, command.time_ms());
  TrackRemovals(command, entry.id.index, facts.last_membership);
  // The reply to a named write is kept, whether or not a client waits for it now.
  const bool is_kept = !command.request_id().empty();
  ReplyBudget room(entry.is_awaited || is_kept, entry.is_awaited ? entry.reply_bytes_max : knobs.reply_bytes_max);
  ApplyCommand({state, command.time_ms(), room}, command, facts.log_time_ms, facts.known_requests, applied.reply);
  applied.changes = state.TakeRecordChanges();
  // It may be large, and a batch may have many.
  if (is_kept && !entry.is_awaited) applied.reply = pb::AppliedState();
  return applied;
}

WriteBatch Machine::TakeRows(Overlay& state, const Facts& before, Facts& facts) {
  facts.state_hash += SeqHash(state.last_seq()) - SeqHash(before.last_seq);
  facts.last_seq = state.last_seq();
  facts.expire_floor_ms = state.expire_floor_ms();
  WriteBatch batch = state.TakeChanges(facts.state_hash, facts.row_counts);
  batch.Put(std::string(kLastAppliedRow), ToProto(*facts.last_applied).SerializeAsString());
  if (facts.last_membership != before.last_membership) {
    batch.Put(std::string(kLastMembershipRow), facts.last_membership->SerializeAsString());
  }
  if (facts.epochs != before.epochs) batch.Put(std::string(kEpochsRow), facts.epochs->ToProto().SerializeAsString());
  if (facts.last_seq != before.last_seq) batch.Put(std::string(kLastSeqRow), fmt::to_string(facts.last_seq));
  if (facts.log_time_ms != before.log_time_ms) batch.Put(std::string(kLogTimeRow), fmt::to_string(facts.log_time_ms));
  if (facts.stored_hash != facts.state_hash) {
    batch.Put(std::string(kStateHashRow), fmt::to_string(facts.state_hash));
    batch.Put(std::string(kRowCountsRow), RowCountsText(facts.row_counts, facts.state_hash));
  }
  facts.stored_hash = facts.state_hash;
  return batch;
}

}  // namespace metasrv::sm
