#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>
#include <span>
#include <utility>
#include <vector>

#include "client/meta_client.h"
#include "ctl/archive/texts.h"
#include "ctl/history/commands.h"
#include "ctl/history/undo_plan.h"
#include "ctl/offline/progress.h"

namespace metasrv::ctl {
namespace {

struct TransactionLimit {
  std::size_t keys;
  std::size_t bytes;
};

// Well within the default limits of a node.
constexpr TransactionLimit kWholeUndo{20'000, std::size_t{8} << 20U};
constexpr TransactionLimit kUndoStep{2'000, std::size_t{1} << 20U};
constexpr Duration kUndoCallTimeout = Duration::Seconds(30);
constexpr std::size_t kKeysPerRead = 1'000;
constexpr std::size_t kPlanRowsMax = 100;
constexpr std::size_t kConflictsNamedMax = 10;

struct LiveKey {
  const std::string* key;
  const KeyUndo* undo;
  KeyUndo::Status status;
  std::uint64_t seq;  // 0: absent

  // Of the request, and of the reply, which returns both values.
  [[nodiscard]] std::size_t bytes() const {
    const auto size = [](const sm::SharedRecord& record) { return record == nullptr ? 0 : record->data().size(); };
    return 2 * key->size() + size(undo->old) + size(undo->written);
  }
};

// How many of the first `keys` fit into one transaction; at least one.
std::size_t CountWithin(std::span<const LiveKey> keys, TransactionLimit limit) {
  std::size_t count = 1;
  for (std::size_t bytes = keys.front().bytes(); count < std::min(keys.size(), limit.keys); ++count) {
    bytes += keys[count].bytes();
    if (bytes > limit.bytes) break;
  }
  return count;
}

// Compares a plan with the live cluster, and carries it out.
class Undoer {
 public:
  Undoer(const UndoCommand& command, const UndoPlan& plan, client::MetaClient& client, const Terminal& terminal)
      : command_(command), plan_(plan), client_(client), terminal_(terminal) {}

  CommandResult Run() {
    terminal_.err << "    Undo: " << plan_.entry.Text() << std::endl;
    RETURN_IF_ERROR(CheckCluster());
    RETURN_IF_ERROR(ReadLiveKeys());
    const bool is_undone = std::ranges::all_of(changed_, IsReverted);
    if (pending_.empty() && is_undone) return Summarize("Nothing to do: all keys have their old values.");
    if (command_.in_steps) std::erase_if(changed_, IsReverted);
    if (!changed_.empty()) return std::unexpected(ConflictText());
    PrintPlan();
    if (!command_.in_steps && CountWithin(pending_, kWholeUndo) < pending_.size()) {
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
  static bool IsReverted(const LiveKey& key) { return key.status == KeyUndo::Status::kReverted; }
  static std::string KeyCount(std::size_t count) { return std::to_string(count) + (count == 1 ? " key" : " keys"); }

  // A deleted key is absent in every cluster, so its condition does not protect against a wrong address.
  CommandResult CheckCluster() const {
    if (command_.any_cluster) return {};
    ASSIGN_OR_RETURN(const auto is_recognized, plan_.samples.empty() ? IsKnownNode() : HasSample());
    if (is_recognized) return {};
    return std::unexpected("the cluster at " + command_.grpc_address + " shares no sampled record with this history, " +
                           "so it may be another one. Check --grpc-api-address, or add --any-cluster");
  }

  [[nodiscard]] client::Result<bool> HasSample() const {
    const auto names = std::views::keys(plan_.samples);
    bool has_sample = false;
    RETURN_IF_ERROR(
        client_.Read(backup::MGetKv{{names.begin(), names.end()}}, [&](const meta::StreamItem& item) -> CommandResult {
          const auto sample = plan_.samples.find(item.key());
          has_sample |= sample != plan_.samples.end() && IsSameWrite(sample->second, item.value());
          return {};
        }));
    return has_sample;
  }

  [[nodiscard]] client::Result<bool> IsKnownNode() const {
    ASSIGN_OR_RETURN(const auto status, client_.Status());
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
      RETURN_IF_ERROR(client_.Read(backup::MGetKv{std::move(keys)}, [&](const meta::StreamItem& item) -> CommandResult {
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
    const KeyUndo::Status status = key.second.StatusIn(client::RecordOf(item), SystemTime());
    auto& list = status == KeyUndo::Status::kPending ? pending_ : changed_;
    list.push_back({&key.first, &key.second, status, item.value().seq()});
  }

  [[nodiscard]] std::string ConflictText() const {
    std::string text = "entry " + std::to_string(command_.index) + " cannot be undone, because " +
                       KeyCount(changed_.size()) + " changed since. Nothing was changed.";
    for (const LiveKey& key : changed_ | std::views::take(kConflictsNamedMax)) {
      const auto& later = key.undo->later;
      text += "\n  " + Printable(*key.key) +
              (later ? ": by entry " + std::to_string(later->value()) : ": after the end of the history");
    }
    if (plan_.later_count > 0)
      text += "\nLater entries that wrote its keys (" + std::to_string(plan_.later_count) + "):";
    for (const auto& [index, entry] : plan_.later_entries) text += "\n  " + entry.Text();
    if (std::ranges::all_of(changed_, IsReverted)) {
      return text + "\nThese keys have their old values again. Add --in-steps to revert the others.";
    }
    return text + "\nRead the old values with `get --at " + std::to_string(command_.index - 1) +
           "`, and write what is still wanted.";
  }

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
      report.Add({ChangeKind(live, after), *key.key, live, after});
    }
    terminal_.out.flush();
  }

  CommandResult Apply() {
    Progress progress(terminal_, "Reverting: ", "keys");
    const auto done = [this] {
      return std::optional(static_cast<double>(reverted_) / static_cast<double>(pending_.size()));
    };
    while (reverted_ < pending_.size()) {
      auto step = std::span<const LiveKey>(pending_).subspan(reverted_);
      if (command_.in_steps) step = step.first(CountWithin(step, kUndoStep));
      meta::TxnRequest transaction;
      for (const LiveKey& key : step) {
        key.undo->AddTo(transaction, *key.key, key.seq);
        progress.Advance(done);
      }
      const auto reply = client_.Transact(transaction, "undo-" + std::to_string(command_.index));
      if (!reply) return Stopped(reply.error() + ". That transaction may or may not have taken effect");
      if (!reply->success()) return Stopped("a client has changed one of the keys meanwhile");
      reverted_ += step.size();
      ++transactions_;
    }
    return {};
  }

  [[nodiscard]] CommandResult Stopped(const std::string& reason) const {
    return std::unexpected("the undo stopped after " + std::to_string(reverted_) + " of " + KeyCount(pending_.size()) +
                           ": " + reason + ". Repeat the command: it is safe, and goes on where it stopped");
  }

  [[nodiscard]] CommandResult Summarize(const std::string& text) const {
    terminal_.out << (command_.json ? JsonLine({{"index", command_.index},
                                                {"pending", pending_.size() - reverted_},
                                                {"reverted", reverted_},
                                                {"transactions", transactions_}})
                                    : text + "\n");
    return {};
  }

  const UndoCommand& command_;
  const UndoPlan& plan_;
  client::MetaClient& client_;
  const Terminal& terminal_;
  std::vector<LiveKey> pending_;
  std::vector<LiveKey> changed_;  // since the entry
  std::size_t reverted_ = 0;
  std::size_t transactions_ = 0;
};

}  // namespace

CommandResult Execute(const UndoCommand& command, const ArchiveBackend& backend, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto client, client::MetaClient::Connect(command.grpc_address, kUndoCallTimeout));
  ASSIGN_OR_RETURN(const auto timeline, Timeline::Open(command.source, backend, terminal));
  ASSIGN_OR_RETURN(const auto plan, UndoPlan::Make(*timeline, LogIndex(command.index), SystemTime()));
  return Undoer(command, plan, *client, terminal).Run();
}

}  // namespace metasrv::ctl
