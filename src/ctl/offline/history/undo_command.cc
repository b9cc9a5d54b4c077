#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>
#include <span>
#include <utility>
#include <vector>

#include "common/escape.h"
#include "common/result.h"
#include "common/undo_protocol.h"
#include "ctl/offline/history/checked_undo.h"
#include "ctl/offline/history/commands.h"
#include "ctl/offline/history/rewind.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/progress.h"

namespace metasrv::ctl {
namespace {

constexpr UndoWrites::Limit kStepLimit{2'000, std::size_t{1} << 20U};
constexpr std::size_t kPlanRowsMax = 100;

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

// Shows the plan for the running cluster, and executes it.
class Undoer {
 public:
  Undoer(const UndoCommand& command, UndoPlan plan, LiveCluster& cluster, const meta::ClusterStatus& status,
         const Terminal& terminal)
      : command_(command),
        cluster_(cluster),
        status_(status),
        terminal_(terminal),
        checked_(std::move(plan), cluster, terminal) {}

  Refusable<> Run() {
    PrintEntries();
    RETURN_IF_ERROR(CheckCluster());
    RETURN_IF_ERROR(checked_.Check());
    const std::size_t count = writes_.all().size();
    if (count == 0) return Summarize("Nothing to do: all keys have their old values.");
    if (!command_.in_steps && checked_.needs_steps()) {
      return std::unexpected(Refusal(
          Refusal::kTooLarge, "this undo of " + KeyCount(count) + " is too large for one transaction (20,000 keys or " +
                                  "8 MiB). Add --in-steps for several; clients then see the states between them."));
    }
    PrintPlan();
    if (!command_.apply) {
      if (writes_.uses_cascade_operations())
        terminal_.err << "NOTE: owners and bindings come back only while the feature `cascade_key` is on" << std::endl;
      return Summarize("Nothing was changed. Repeat with --apply to revert " + KeyCount(count) + ".");
    }
    if (writes_.uses_cascade_operations()) RETURN_IF_ERROR(CheckAdmitsCascades());
    RETURN_IF_ERROR(Apply());
    terminal_.err << "To take this undo back, run `" << RevertCommand() << "`." << std::endl;
    return Summarize("Reverted " + KeyCount(count) + ".");
  }

 private:
  void PrintEntries() const {
    std::ostream& err = terminal_.err;
    for (const EntryStamp& entry : plan_.entries) err << "    Undo: " << entry.Text() << "\n";
    if (plan_.entry_count > plan_.entries.size()) err << "    ... " << plan_.entry_count << " entries in all\n";
    if (plan_.kept_writes > 0)
      err << "NOTE: locks, leases and id generators stay as they are: " << KeyCount(plan_.kept_writes) << "\n";
    err << std::flush;
  }

  // Checks that the running cluster is the one that wrote this history. The transaction's conditions cannot do so,
  // because a deleted key is absent in every cluster.
  Refusable<> CheckCluster() const {
    if (command_.any_cluster) return {};
    ASSIGN_OR_RETURN(const bool has_sample, HasSample());
    if (has_sample || (plan_.samples.empty() && IsKnownNode())) return {};
    return std::unexpected(
        Refusal(Refusal::kOtherCluster,
                "the cluster at " + command_.grpc_address + " shares no sampled record with this " +
                    "history, so it may be another one. Check --grpc-api-address, or add --any-cluster."));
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

  [[nodiscard]] bool IsKnownNode() const {
    const auto node = plan_.nodes.find(NodeId(status_.id()));
    return node != plan_.nodes.end() &&
           status_.endpoint() == node->second.addr() + ":" + std::to_string(node->second.port());
  }

  [[nodiscard]] std::uint64_t first() const { return plan_.entries.front().index.value(); }

  void PrintPlan() const {
    ChangeReport report(command_.json, command_.source.show_secrets, terminal_);
    for (const KeyWrite& write : writes_.all()) {
      if (!command_.json && report.rows() == kPlanRowsMax) {
        terminal_.out << "... and " << writes_.all().size() - kPlanRowsMax << " more, which --output json lists\n";
        break;
      }
      const meta::SeqV* const before = write.live_value();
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
  Refusable<> CheckAdmitsCascades() {
    meta::TxnRequest probe;
    probe.add_else_then()->mutable_enable_cascade()->mutable_owner()->set_key("undo");
    const auto reply = cluster_.Transact(probe, {});
    if (reply) return {};
    return std::unexpected(
        Refusal(Refusal::kCascades, plan_.name + " cannot be undone, because it needs cascade " +
                                        "operations, and the cluster has not accepted one: " + reply.error()));
  }

  [[nodiscard]] std::string query_id() const { return std::string(kUndoQueryPrefix) + std::to_string(first()); }

  // An earlier undo of the same entries has the same query id, so the range begins after the log's end before this one.
  [[nodiscard]] std::string RevertCommand() const {
    return "databend-metactl undo " + std::to_string(status_.last_log_index() + 1) + ".. --query " + query_id() +
           (command_.in_steps ? " --in-steps" : "");
  }

  Refusable<> Apply() {
    Progress progress(terminal_, "Reverting: ", "keys");
    const std::size_t total = writes_.all().size();
    const auto done = [&] { return std::optional(static_cast<double>(writes_.done()) / static_cast<double>(total)); };
    while (writes_.done() < total) {
      const std::size_t count = command_.in_steps ? writes_.NextStep(kStepLimit) : total;
      meta::TxnRequest transaction = writes_.Transaction(count);
      if (writes_.done() == 0) checked_.AddGuards(kStepLimit.keys, transaction);
      if (writes_.done() + count == total) AddRewrites(transaction);
      const auto reply = cluster_.Transact(transaction, query_id());
      if (!reply) return Stopped(reply.error() + ". That transaction may or may not have taken effect");
      if (!reply->success() && writes_.done() == 0) {
        return std::unexpected(
            Refusal(Refusal::kConflict, plan_.name + " cannot be undone, because a client has " +
                                            "changed one of its keys meanwhile. Repeat the command."));
      }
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
    const std::span<const KeyWrite> rewritten = checked_.rewritten();
    if (rewritten.empty()) return;
    for (const KeyWrite& write : rewritten.first(UndoWrites::CountWithin(rewritten, kStepLimit))) {
      AddSeqCondition(transaction, *write.key, write.live.seq);
      write.AddPut(transaction);
    }
  }

  [[nodiscard]] Refusable<> Stopped(const std::string& reason) const {
    return std::unexpected("the undo stopped after " + std::to_string(writes_.done()) + " of " +
                           KeyCount(writes_.all().size()) + ": " + reason +
                           ". Repeat the command: it is safe, and goes on where it stopped");
  }

  [[nodiscard]] Refusable<> Summarize(const std::string& text) const {
    terminal_.out << (command_.json
                          ? JsonLine({{"index", first()},
                                      {"entries", plan_.entry_count},
                                      {"pending", writes_.all().size() - writes_.done()},
                                      {"reverted", writes_.done()},
                                      {"transactions", transactions_},
                                      {"warnings", plan_.warnings},
                                      {"revert", transactions_ == 0 ? nlohmann::ordered_json()
                                                                    : nlohmann::ordered_json(RevertCommand())}})
                          : text + "\n");
    return {};
  }

  const UndoCommand& command_;
  LiveCluster& cluster_;
  const meta::ClusterStatus& status_;  // from before the plan was made
  const Terminal& terminal_;
  CheckedUndo checked_;
  const UndoPlan& plan_ = checked_.plan();
  UndoWrites& writes_ = checked_.writes();
  std::size_t transactions_ = 0;
};

Refusable<> PlanAndRun(const UndoCommand& command, LiveCluster& cluster, const Backends& backends,
                       const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto selection, UndoSelection::Of(command, terminal));
  ASSIGN_OR_RETURN(const auto status, cluster.Status());
  SourceOptions source = command.source.from;
  if (!command.any_cluster && status.cluster_id() != 0) source.cluster = ClusterId(status.cluster_id());
  source.last_entry = cluster.FindLastCommand().value_or(LogIndex(status.last_log_index()));
  ASSIGN_OR_RETURN(const auto timeline, Timeline::OpenQuietly(source, backends, terminal));
  RETURN_IF_ERROR(timeline->CatchUp());
  if (selection.first.target.time) terminal.err << "    FROM: " << selection.first.Text() << "\n";
  ASSIGN_OR_RETURN(const std::string lines, timeline->SelectUpToPresent(selection.last));
  terminal.err << lines << (selection.first.is_end() ? "" : timeline->GapsSince(selection.first)) << std::flush;
  const UndoPlan::Limits limits{terminal.clock.WallNow(), PlanBytesMax(terminal.memory)};
  ASSIGN_OR_RETURN(ReplayedPlan replayed, PlanUndo(*timeline, selection, limits));
  replayed.state.reset();
  Refusable<> done = Undoer(command, std::move(replayed.plan), cluster, status, terminal).Run();
  if (!done) AdviseRewind(*timeline, cluster, limits, terminal, done.error());
  return done;
}

nlohmann::ordered_json RefusalJson(const Refusal& refusal) {
  const std::vector entries(std::from_range, std::views::transform(refusal.entries, &LogIndex::value));
  return {{"error", refusal.reason},
          {"text", refusal.text},
          {"keys", refusal.keys},
          {"entries", entries},
          {"sql", refusal.sql},
          {"undo", refusal.undo.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(refusal.undo)}};
}

}  // namespace

CommandResult Undo(const UndoCommand& command, LiveCluster& cluster, const Backends& backends,
                   const Terminal& terminal) {
  const Refusable<> done = PlanAndRun(command, cluster, backends, terminal);
  if (done) return {};
  const Refusal& refusal = done.error();
  if (refusal.reason.empty()) return std::unexpected(refusal.text);
  if (command.json) terminal.out << JsonLine(RefusalJson(refusal));
  return std::unexpected(refusal.text + "\nNothing was changed.");
}

}  // namespace metasrv::ctl
