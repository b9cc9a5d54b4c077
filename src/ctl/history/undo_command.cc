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
#include "ctl/terminal/archive_texts.h"
#include "ctl/terminal/progress.h"

namespace metasrv::ctl {
namespace {

struct TransactionLimit {
  std::size_t keys;
  std::size_t bytes;
};

// These limits of one transaction are well within the default limits of a node.
constexpr TransactionLimit kSingleTransactionLimit{20'000, std::size_t{8} << 20U};
constexpr TransactionLimit kStepLimit{2'000, std::size_t{1} << 20U};
constexpr std::size_t kKeysPerRead = 1'000;
constexpr std::size_t kPlanRowsMax = 100;
constexpr std::size_t kConflictsNamedMax = 10;

// A key of the undo plan, with its current seq in the running cluster.
struct LiveKey {
  const std::string* key;
  const KeyUndo* undo;
  std::uint64_t seq;  // 0 if the key is absent

  // Estimates the key's share of the request and of the reply, which returns both values.
  [[nodiscard]] std::size_t bytes() const {
    const auto size = [](const DecodedRecord& record) { return record == nullptr ? 0 : record->data().size(); };
    return 2 * key->size() + size(undo->old) + size(undo->written);
  }
};

// Returns how many of the first `keys` fit into one transaction, but at least 1.
std::size_t CountWithin(std::span<const LiveKey> keys, TransactionLimit limit) {
  std::size_t count = 1;
  for (std::size_t bytes = keys.front().bytes(); count < std::min(keys.size(), limit.keys); ++count) {
    bytes += keys[count].bytes();
    if (bytes > limit.bytes) break;
  }
  return count;
}

// Returns whether both records come from the same write. Two clusters may use the same seq for different writes.
bool IsSameWrite(const meta::SeqV& a, const meta::SeqV& b) {
  return a.seq() == b.seq() && a.meta().proposed_at_ms() == b.meta().proposed_at_ms() && a.data() == b.data();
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
    if (pending_.empty()) return Summarize("Nothing to do: all keys have their old values.");
    PrintPlan();
    if (!command_.in_steps && CountWithin(pending_, kSingleTransactionLimit) < pending_.size()) {
      return std::unexpected("this undo of " + KeyCount(pending_.size()) +
                             " is too large for one transaction (20,000 " +
                             "keys or 8 MiB). Add --in-steps for several; clients then see the states between them");
    }
    if (!command_.apply) {
      return Summarize("Nothing was changed. Repeat with --apply to revert " + KeyCount(pending_.size()) + ".");
    }
    RETURN_IF_ERROR(Apply());
    return Summarize("Reverted " + KeyCount(reverted_) + ".");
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

  CommandResult ReadLiveKeys() {
    Progress progress(terminal_, "Reading the cluster: ", "keys");
    const auto done = [&] {
      return std::optional(static_cast<double>(progress.lines()) / static_cast<double>(plan_.keys.size()));
    };
    for (auto next = plan_.keys.begin(); next != plan_.keys.end();) {
      std::vector<std::string> keys;
      for (auto key = next; key != plan_.keys.end() && keys.size() < kKeysPerRead; ++key) keys.push_back(key->first);
      const auto end = std::next(next, static_cast<std::ptrdiff_t>(keys.size()));
      RETURN_IF_ERROR(cluster_.Read(std::move(keys), [&](const meta::StreamItem& item) -> CommandResult {
        if (next == end || item.key() != next->first) return std::unexpected("the node has answered for another key");
        Classify(*next++, item);
        progress.Advance(done);
        return {};
      }));
      if (next != end) return std::unexpected("the node has not answered for every key");
    }
    return {};
  }

  void Classify(const std::pair<const std::string, KeyUndo>& key, const meta::StreamItem& item) {
    const auto& [name, undo] = key;
    const KeyUndo::Status status = undo.StatusIn(item.has_value() ? &item.value() : nullptr, terminal_.clock.WallNow());
    const LiveKey live{&name, &undo, item.value().seq()};
    if (undo.IsRewrite()) {
      if (status == KeyUndo::Status::kReverted && item.has_value()) rewritten_.push_back(live);
    } else if (status != KeyUndo::Status::kReverted) {
      std::vector<LiveKey>& keys = status == KeyUndo::Status::kPending ? pending_ : conflicts_;
      keys.push_back(live);
    }
  }

  [[nodiscard]] std::string ConflictText() const {
    std::string text = selection_.name + " cannot be undone, because " + KeyCount(conflicts_.size()) +
                       " changed since. Nothing was changed.";
    for (const LiveKey& key : conflicts_ | std::views::take(kConflictsNamedMax)) {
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
    for (const LiveKey& key : pending_) {
      if (!command_.json && report.rows() == kPlanRowsMax) {
        terminal_.out << "... and " << pending_.size() - kPlanRowsMax << " more, which --output json lists\n";
        break;
      }
      const meta::SeqV* const live = key.seq == 0 ? nullptr : key.undo->written.get();
      std::optional<meta::SeqV> restored;
      if (key.undo->old != nullptr) restored.emplace(*key.undo->old).clear_seq();
      const meta::SeqV* const after = restored ? &*restored : nullptr;
      report.Add({ChangeKind(live, after), *key.key, key.undo->object, live, after});
    }
    terminal_.out.flush();
    for (const auto& [key, text] : plan_.warnings)
      terminal_.err << "WARN: " << Printable(key + ": " + text) << std::endl;
  }

  CommandResult Apply() {
    Progress progress(terminal_, "Reverting: ", "keys");
    const auto done = [this] {
      return std::optional(static_cast<double>(reverted_) / static_cast<double>(pending_.size()));
    };
    while (reverted_ < pending_.size()) {
      auto step = std::span<const LiveKey>(pending_).subspan(reverted_);
      if (command_.in_steps) step = step.first(CountWithin(step, kStepLimit));
      meta::TxnRequest transaction;
      for (const LiveKey& key : step) {
        key.undo->AddTo(transaction, *key.key, key.seq);
        progress.Advance(done);
      }
      if (reverted_ + step.size() == pending_.size()) AddRewrites(transaction);
      const auto reply = cluster_.Transact(transaction, "undo-" + std::to_string(first()));
      if (!reply) return Stopped(reply.error() + ". That transaction may or may not have taken effect");
      if (!reply->success()) return Stopped("a client has changed one of the keys meanwhile");
      reverted_ += step.size();
      ++transactions_;
    }
    return {};
  }

  // Databend rewrites a database's record with each change of its table list, so that concurrent statements retry. The
  // undo repeats those rewrites for the same reason.
  void AddRewrites(meta::TxnRequest& transaction) const {
    if (rewritten_.empty()) return;
    for (const LiveKey& key : std::span(rewritten_).first(CountWithin(rewritten_, kStepLimit))) {
      key.undo->AddTo(transaction, *key.key, key.seq);
    }
  }

  [[nodiscard]] CommandResult Stopped(const std::string& reason) const {
    return std::unexpected("the undo stopped after " + std::to_string(reverted_) + " of " + KeyCount(pending_.size()) +
                           ": " + reason + ". Repeat the command: it is safe, and goes on where it stopped");
  }

  [[nodiscard]] CommandResult Summarize(const std::string& text) const {
    terminal_.out << (command_.json ? JsonLine({{"index", first()},
                                                {"entries", plan_.entry_count},
                                                {"pending", pending_.size() - reverted_},
                                                {"reverted", reverted_},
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
  std::vector<LiveKey> pending_;
  std::vector<LiveKey> conflicts_;
  std::vector<LiveKey> rewritten_;  // keys that the entries rewrote with an unchanged value
  std::size_t reverted_ = 0;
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
