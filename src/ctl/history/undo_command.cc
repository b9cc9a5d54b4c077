#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>
#include <span>
#include <utility>
#include <vector>

#include "common/escape.h"
#include "common/result.h"
#include "ctl/history/commands.h"
#include "ctl/history/undo_plan.h"
#include "ctl/history/undo_writes.h"
#include "ctl/terminal/archive_texts.h"
#include "ctl/terminal/progress.h"

namespace metasrv::ctl {
namespace {

// These limits of one transaction are well within the default limits of a node.
constexpr UndoWrites::Limit kSingleTransactionLimit{20'000, std::size_t{8} << 20U};
constexpr UndoWrites::Limit kStepLimit{2'000, std::size_t{1} << 20U};
constexpr std::size_t kPlanRowsMax = 100;
constexpr std::size_t kConflictsNamedMax = 10;

bool FitsOneTransaction(std::span<const KeyWrite> writes) {
  return writes.empty() || UndoWrites::CountWithin(writes, kSingleTransactionLimit) == writes.size();
}

// Returns whether both records come from the same write. Two clusters may use the same seq for different writes.
bool IsSameWrite(const meta::SeqV& a, const meta::SeqV& b) {
  return a.seq() == b.seq() && a.meta().proposed_at_ms() == b.meta().proposed_at_ms() && a.data() == b.data();
}

// Returns the value and the expiry of `record` with the seq and the ids of `head`.
meta::SeqV WithHead(meta::SeqV record, const LiveHead& head) {
  record.set_seq(head.seq);
  meta::KVMeta& meta = *record.mutable_meta();
  meta.clear_cascade_id();
  meta.clear_owner_cascade_id();
  if (head.ids.own) meta.set_cascade_id(*head.ids.own);
  if (head.ids.owner) meta.set_owner_cascade_id(*head.ids.owner);
  return record;
}

// Compares an undo plan with the running cluster, and executes it.
class Undoer {
 public:
  Undoer(const UndoCommand& command, const UndoSelection& selection, const UndoPlan& plan, LiveCluster& cluster,
         const Terminal& terminal)
      : command_(command), selection_(selection), plan_(plan), cluster_(cluster), terminal_(terminal) {}

  CommandResult Run(const meta::ClusterStatus& status) {
    PrintEntries();
    RETURN_IF_ERROR(CheckCluster(status));
    RETURN_IF_ERROR(ReadLiveKeys());
    if (!conflicts_.empty()) return std::unexpected(ConflictText());
    if (!plan_.dependents.empty()) return std::unexpected(DependentsText());
    RETURN_IF_ERROR(writes_.Prepare(cluster_, std::move(pending_), std::move(owners_)));
    if (!writes_.obstacles().empty()) return std::unexpected(ObstaclesText());
    const std::size_t count = writes_.all().size();
    if (count == 0) return Summarize("Nothing to do: all keys have their old values.");
    PrintPlan();
    if (!FitsOneTransaction(writes_.cycles())) {
      return std::unexpected("this undo has " + KeyCount(writes_.cycles().size()) + " that depend on each other as " +
                             "owners and targets, and so need one transaction, but exceed it (20,000 keys or 8 MiB)");
    }
    if (!command_.in_steps && !FitsOneTransaction(writes_.all())) {
      return std::unexpected("this undo of " + KeyCount(count) + " is too large for one transaction (20,000 " +
                             "keys or 8 MiB). Add --in-steps for several; clients then see the states between them");
    }
    if (!command_.apply) {
      if (writes_.uses_cascade_operations())
        terminal_.err << "NOTE: owners and bindings come back only while the feature `cascade_key` is on" << std::endl;
      return Summarize("Nothing was changed. Repeat with --apply to revert " + KeyCount(count) + ".");
    }
    if (writes_.uses_cascade_operations()) RETURN_IF_ERROR(CheckAdmitsCascades());
    RETURN_IF_ERROR(Apply());
    return Summarize("Reverted " + KeyCount(count) + ".");
  }

 private:
  static std::string KeyCount(std::size_t count) { return std::to_string(count) + (count == 1 ? " key" : " keys"); }

  void PrintEntries() const {
    std::ostream& err = terminal_.err;
    for (const EntryStamp& entry : plan_.entries) err << "    Undo: " << entry.Text() << "\n";
    if (plan_.entry_count > plan_.entries.size()) err << "    ... " << plan_.entry_count << " entries in all\n";
    if (plan_.kept_writes > 0)
      err << "NOTE: locks, leases and id generators stay as they are: " << KeyCount(plan_.kept_writes) << "\n";
    err << plan_.statement_text << std::flush;
  }

  // Checks that the running cluster is the one that wrote this history. The transaction's conditions cannot do so,
  // because a deleted key is absent in every cluster.
  CommandResult CheckCluster(const meta::ClusterStatus& status) const {
    if (command_.any_cluster) return {};
    ASSIGN_OR_RETURN(const bool has_sample, HasSample());
    if (has_sample || (plan_.samples.empty() && IsKnownNode(status))) return {};
    return std::unexpected("the cluster at " + command_.grpc_address + " shares no sampled record with this history, " +
                           "so it may be another one. Check --grpc-api-address, or add --any-cluster");
  }

  [[nodiscard]] std::expected<bool, std::string> HasSample() const {
    if (plan_.samples.empty()) return false;
    const auto names = std::views::keys(plan_.samples);
    bool has_sample = false;
    RETURN_IF_ERROR(cluster_.Read({names.begin(), names.end()}, [&](const meta::StreamItem& item) -> CommandResult {
      const auto sample = plan_.samples.find(item.key());
      has_sample |= sample != plan_.samples.end() && IsSameWrite(sample->second, item.value());
      return {};
    }));
    return has_sample;
  }

  [[nodiscard]] bool IsKnownNode(const meta::ClusterStatus& status) const {
    const auto node = plan_.nodes.find(NodeId(status.id()));
    return node != plan_.nodes.end() &&
           status.endpoint() == node->second.addr() + ":" + std::to_string(node->second.port());
  }

  CommandResult ReadLiveOwners() {
    std::vector<std::string_view> keys;
    for (const auto& [id, owner] : plan_.owners) keys.push_back(owner.key);
    return cluster_.ReadEach(
        keys, [this](const std::string& key, const meta::SeqV* record) { owners_[key] = LiveHead::Of(record); });
  }

  CommandResult ReadLiveKeys() {
    Progress progress(terminal_, "Reading the cluster: ", "keys");
    const auto done = [&] {
      return std::optional(static_cast<double>(progress.lines()) / static_cast<double>(plan_.keys.size()));
    };
    RETURN_IF_ERROR(ReadLiveOwners());
    const std::vector<std::string_view> keys(std::from_range, std::views::keys(plan_.keys));
    RETURN_IF_ERROR(cluster_.ReadEach(keys, [&](const std::string& key, const meta::SeqV* record) {
      const KeyWrite write = KeyWrite::Of(plan_, key, record, owners_, terminal_.clock.WallNow());
      if (write.undo->IsRewrite()) {
        if (write.has_old_value && record != nullptr) rewritten_.push_back(write);
      } else if (write.status != KeyUndo::Status::kReverted) {
        (write.status == KeyUndo::Status::kPending ? pending_ : conflicts_).push_back(write);
      }
      progress.Advance(done);
    }));
    return {};
  }

  [[nodiscard]] std::string ObstaclesText() const {
    std::string text = selection_.name + " cannot be undone, because of the cascades of " +
                       KeyCount(writes_.obstacles().size()) + ". Nothing was changed.";
    for (const std::string& obstacle : writes_.obstacles() | std::views::take(kConflictsNamedMax))
      text += "\n  " + Printable(obstacle);
    return text + "\n`history KEY` shows the entries that bound a target or deleted an owner. Undo those too, with " +
           "FROM..TO, or leave these keys out with --prefix. An owner with a time to live is a lease, and never " +
           "comes back.";
  }

  [[nodiscard]] std::string ConflictText() const {
    std::string text = selection_.name + " cannot be undone, because " + KeyCount(conflicts_.size()) +
                       " changed since. Nothing was changed.";
    for (const KeyWrite& key : conflicts_ | std::views::take(kConflictsNamedMax)) {
      const auto& later = key.undo->later;
      text += "\n  " + Printable(KeyWithName(*key.key, key.undo->object)) +
              (later ? ": by entry " + std::to_string(later->value()) : ": after the end of the history");
    }
    if (plan_.later_count > 0)
      text += "\nLater entries that wrote its keys (" + std::to_string(plan_.later_count) + "):";
    for (const EntryStamp& entry : plan_.later_entries) text += "\n  " + entry.Text();
    return text + "\nUndo those too, with FROM..TO. Or read the old values with `kv get --at " +
           std::to_string(first() - 1) + "`, and write what is still wanted.";
  }

  [[nodiscard]] std::string DependentsText() const {
    std::string text = selection_.name + " cannot be undone, because that would orphan " +
                       KeyCount(plan_.dependents.size()) + " written since. Nothing was changed.";
    for (const auto& [key, object, needs, entry] : plan_.dependents | std::views::take(kConflictsNamedMax))
      text += "\n  " + Printable(KeyWithName(key, object)) + " needs " + Printable(needs) + ": " + entry.Text();
    return text + "\nUndo those entries first, or too, with FROM..TO.";
  }

  [[nodiscard]] std::uint64_t first() const { return plan_.entries.front().index.value(); }

  void PrintPlan() const {
    ChangeReport report(command_.json, command_.source.show_secrets, terminal_);
    for (const KeyWrite& write : writes_.all()) {
      if (!command_.json && report.rows() == kPlanRowsMax) {
        terminal_.out << "... and " << writes_.all().size() - kPlanRowsMax << " more, which --output json lists\n";
        break;
      }
      const meta::SeqV* const before =
          write.live.seq == 0 ? nullptr : (write.has_old_value ? write.undo->old : write.undo->written).get();
      std::optional<meta::SeqV> live;
      if (before != nullptr) live = WithHead(*before, write.live);
      std::optional<meta::SeqV> restored;
      if (write.value != nullptr) restored = WithHead(*write.value, {});
      const meta::SeqV* const after = restored ? &*restored : nullptr;
      report.Add({.kind = ChangeKind(before, after),
                  .key = *write.key,
                  .object = write.undo->object,
                  .before = live ? &*live : nullptr,
                  .after = after,
                  .actions = write.actions()});
    }
    terminal_.out.flush();
    for (const auto& [key, text] : plan_.warnings)
      terminal_.err << "WARN: " << Printable(key + ": " + text) << std::endl;
  }

  // A node refuses a cascade operation in any branch while the feature is off. This one is in a branch that never runs,
  // so the refusal comes before the first step has changed a key.
  CommandResult CheckAdmitsCascades() {
    meta::TxnRequest probe;
    probe.add_else_then()->mutable_enable_cascade()->mutable_owner()->set_key("undo");
    const auto reply = cluster_.Transact(probe, query_id());
    if (reply) return {};
    return std::unexpected(selection_.name + " cannot be undone, because it needs cascade operations, and the " +
                           "cluster has not accepted one: " + reply.error() + ". Nothing was changed");
  }

  [[nodiscard]] std::string query_id() const { return "undo-" + std::to_string(first()); }

  CommandResult Apply() {
    Progress progress(terminal_, "Reverting: ", "keys");
    const std::size_t total = writes_.all().size();
    const auto done = [&] { return std::optional(static_cast<double>(writes_.done()) / static_cast<double>(total)); };
    while (writes_.done() < total) {
      const std::size_t count = command_.in_steps ? writes_.NextStep(kStepLimit) : total;
      meta::TxnRequest transaction = writes_.Transaction(count);
      if (writes_.done() + count == total) AddRewrites(transaction);
      const auto reply = cluster_.Transact(transaction, query_id());
      if (!reply) return Stopped(reply.error() + ". That transaction may or may not have taken effect");
      if (!reply->success()) return Stopped("a client has changed one of the keys meanwhile");
      if (const auto committed = writes_.Commit(count, transaction, *reply); !committed)
        return Stopped(committed.error());
      for (std::size_t i = 0; i < count; ++i) progress.Advance(done);
      ++transactions_;
    }
    return {};
  }

  // Databend rewrites a database's record with each change of its table list, so that concurrent statements retry. The
  // undo repeats those rewrites for the same reason.
  void AddRewrites(meta::TxnRequest& transaction) const {
    if (rewritten_.empty()) return;
    for (const KeyWrite& write : std::span(rewritten_).first(UndoWrites::CountWithin(rewritten_, kStepLimit))) {
      AddSeqCondition(transaction, *write.key, write.live.seq);
      write.AddPut(transaction);
    }
  }

  [[nodiscard]] CommandResult Stopped(const std::string& reason) const {
    return std::unexpected("the undo stopped after " + std::to_string(writes_.done()) + " of " +
                           KeyCount(writes_.all().size()) + ": " + reason +
                           ". Repeat the command: it is safe, and goes on where it stopped");
  }

  [[nodiscard]] CommandResult Summarize(const std::string& text) const {
    terminal_.out << (command_.json ? JsonLine({{"index", first()},
                                                {"entries", plan_.entry_count},
                                                {"pending", writes_.all().size() - writes_.done()},
                                                {"reverted", writes_.done()},
                                                {"transactions", transactions_},
                                                {"warnings", plan_.warnings}})
                                    : text + "\n");
    return {};
  }

  const UndoCommand& command_;
  const UndoSelection& selection_;
  const UndoPlan& plan_;
  LiveCluster& cluster_;
  const Terminal& terminal_;
  LiveOwners owners_;
  std::vector<KeyWrite> pending_;  // `writes_` takes these two over
  UndoWrites writes_{plan_};
  std::vector<KeyWrite> conflicts_;
  std::vector<KeyWrite> rewritten_;  // keys that the entries rewrote with an unchanged value
  std::size_t transactions_ = 0;
};

// Returns half of the available memory, or no limit if the memory is unknown.
std::uint64_t PlanBytesMax(const client::SystemMemory& memory) {
  const std::uint64_t bytes = memory.limit ? memory.limit->bytes : memory.ram_bytes;
  return bytes == 0 ? UINT64_MAX : bytes / 2;
}

}  // namespace

CommandResult Undo(const UndoCommand& command, LiveCluster& cluster, const Backends& backends,
                   const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto selection, UndoSelection::Of(command, terminal));
  ASSIGN_OR_RETURN(const auto status, cluster.Status());
  SourceOptions source = command.source.from;
  if (!command.any_cluster && status.cluster_id() != 0) source.cluster = ClusterId(status.cluster_id());
  source.last_entry = LogIndex(status.last_log_index());
  ASSIGN_OR_RETURN(const auto timeline, Timeline::Open({source, backends, terminal}));
  RETURN_IF_ERROR(timeline->CatchUp());
  if (selection.first.target.time) terminal.err << "    FROM: " << selection.first.Text() << "\n";
  RETURN_IF_ERROR(timeline->Announce(selection.last));
  ASSIGN_OR_RETURN(const auto plan,
                   UndoPlan::Make(*timeline, selection, {terminal.clock.WallNow(), PlanBytesMax(terminal.memory)}));
  return Undoer(command, selection, plan, cluster, terminal).Run(status);
}

}  // namespace metasrv::ctl
