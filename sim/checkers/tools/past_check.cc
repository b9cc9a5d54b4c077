#include "sim/checkers/tools/past_check.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "common/check.h"
#include "common/parse.h"
#include "ctl/offline/history/commands.h"
#include "io/files.h"
#include "sim/checkers/tools/timeline_check.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::sim {
namespace {

constexpr const char* kRestoredDir = "/data/restored";
constexpr std::uint64_t kRestoredCallsMax = 150;  // A fault hits one of this many first file system calls.

// The data and the expiry time of a record, or nullopt if the record is absent or expired.
using LiveValue = std::optional<std::pair<std::string, std::uint64_t>>;
using LiveValues = std::map<std::string, LiveValue>;

LiveValue ValueAt(const std::optional<meta::SeqV>& record, std::uint64_t now_ms) {
  if (!record || !ModelVisible(*record, now_ms)) return std::nullopt;
  return std::pair(record->data(), ModelExpiryMillis(*record));
}

bool IsLinkKey(const std::string& key) { return key.starts_with("__fd_cascade/"); }

// Stands in for the live cluster that `undo` writes to. It is a copy of the reference model, with a clock that does not
// advance.
class ModelCluster final : public ctl::LiveCluster {
 public:
  // The first write would remove the targets of expired owners, so an empty one does that beforehand.
  ModelCluster(Model model, std::uint64_t now_ms) : model_(std::move(model)), now_ms_(now_ms) {
    CHECK(Transact({}, "").has_value());
  }

  std::expected<meta::ClusterStatus, std::string> Status() override { return {}; }

  ctl::CommandResult Read(std::vector<std::string> keys, const OnItem& on_item) override {
    for (std::string& key : keys) {
      meta::StreamItem item;
      if (const auto record = model_.Get(key, now_ms_)) *item.mutable_value() = *record;
      item.set_key(std::move(key));
      RETURN_IF_ERROR(on_item(item));
    }
    return {};
  }

  ctl::CommandResult List(const std::string& prefix, const OnItem& on_item) override {
    for (const meta::StreamItem& item : model_.List(prefix, now_ms_)) RETURN_IF_ERROR(on_item(item));
    return {};
  }

  std::expected<meta::TxnReply, std::string> Transact(const meta::TxnRequest& request,
                                                      const std::string& /*query_id*/) override {
    pb::Command command;
    command.set_time_ms(now_ms_);
    *command.mutable_transaction() = request;
    return sm::ParseRow<meta::TxnReply>(model_.Apply(command).reply.transaction().SerializeAsString());
  }

  [[nodiscard]] LiveValues Values(const LiveValues& keys) const {
    LiveValues values;
    for (const std::string& key : std::views::keys(keys)) values[key];
    for (const meta::StreamItem& item : model_.List("", now_ms_)) {
      if (!IsLinkKey(item.key())) values[item.key()] = ValueAt(item.value(), now_ms_);
    }
    return values;
  }

 private:
  Model model_;
  const std::uint64_t now_ms_;
};

// The values of the revertible keys before and after a range of entries.
struct NetEffect {
  LiveValues old;
  LiveValues written;
};

// Returns whether `undo` leaves a key unchanged: it keeps leases, and counters that have advanced. The simulated
// clients write plain numbers only by incrementing, so every number is a counter.
bool IsKeptByUndo(const std::optional<meta::SeqV>& old, const std::optional<meta::SeqV>& written) {
  const auto number = [](const auto& record) { return record ? ParseNumber(record->data()).value_or(0) : 0; };
  const auto& record = old ? old : written;
  return (record && record->meta().has_expire_at()) || number(old) < number(written);
}

NetEffect NetEffectOf(const History& history, LogIndex from, LogIndex to, std::uint64_t now_ms) {
  std::map<std::string, ModelChange> revertible;
  for (LogIndex index = from; index <= to; index = index.Next()) {
    for (const auto& [key, before, after] : history.At(index).changes) {
      if (IsLinkKey(key)) continue;
      if (before && !after && !ModelVisible(*before, history.At(index).log_time)) continue;
      const auto old = ValueAt(before, now_ms) ? before : std::nullopt;
      ModelChange& net = revertible.try_emplace(key, ModelChange{key, old, {}}).first->second;
      net.after = after;
      if (IsKeptByUndo(net.before, net.after)) revertible.erase(key);
    }
  }
  NetEffect effect;
  for (const auto& [key, net] : revertible) {
    effect.old[key] = ValueAt(net.before, now_ms);
    effect.written[key] = ValueAt(net.after, now_ms);
  }
  return effect;
}

// What cascades add to the undo of a range of entries.
struct CascadeUse {
  bool has_ids = false;             // A key of the range is or was an owner or a target, so the undo may be refused.
  bool has_expiring_owner = false;  // An expiry may have taken such a key along, which NetEffect does not tell apart.
};

CascadeUse CascadeUseOf(const History& history, LogIndex from, LogIndex to) {
  std::set<std::string> keys;
  CascadeUse use;
  const auto note = [&](const std::string& key, const meta::KVMeta& meta) {
    use.has_ids |= keys.contains(key) && (meta.has_cascade_id() || meta.has_owner_cascade_id());
    use.has_expiring_owner |= meta.has_cascade_id() && meta.has_expire_at();
  };
  for (LogIndex index = from; index < history.end(); index = index.Next()) {
    for (const auto& [key, before, after] : history.At(index).changes) {
      if (index <= to) keys.insert(key);
      if (before) note(key, before->meta());
      if (after) note(key, after->meta());
    }
  }
  for (const auto& [key, record] : history.model().state().records) note(key, record.meta());
  return use;
}

}  // namespace

void PastCheck::Run(const ctl::SourceOptions& source, LogIndex first, LogIndex last) {
  Prng& random = machine_.random();
  if (first == last || random.Below(2) == 0) {
    Restore(source, LogIndex(random.Between(first.value(), last.value())));
  } else {
    constexpr std::uint64_t kEntriesMax = 4;
    const std::uint64_t to = random.Below(2) == 0 ? last.value() : random.Between(first.value() + 1, last.value());
    Undo(source, LogIndex(to - random.Below(std::min(to - first.value(), kEntriesMax))), LogIndex(to));
  }
  if (!verdict_.failed()) CheckTimeline(history_, source, first, last, machine_, verdict_);
}

void PastCheck::Run(std::vector<std::string> backup) {
  const DiskImage image = ImportLines(backup).value();
  const auto applied = sm::ReadLastApplied(sm::MapReader(image.state));
  const auto last = image.log.last();
  if (!applied || !last || last->index < applied->index || applied->index < history_.begin()) return;
  if (last->index >= history_.end() || history_.At(last->index).id != *last) return;
  // If the log reaches back to the cluster's first entry, the backup can also give the states before the saved one.
  const bool is_whole_past = !image.log.purged && !history_.IsImported(LogIndex());
  const LogIndex first = is_whole_past ? LogIndex() : applied->index;
  if (machine_.random().Below(2) == 0) {
    CHECK(ImportImage(machine_.backend(), image).has_value());
    RefuseLockedDirectory();
    return Run({kRaftDir}, first, last->index);
  }
  const auto records =
      std::ranges::find_if(backup, [](const std::string& line) { return line.contains(R"({"GenericKV":)"); });
  if (records != backup.end()) std::iter_swap(records, backup.end() - 1);
  std::string text;
  for (const std::string& line : backup) text += line + "\n";
  CHECK(io::ReplaceFile(machine_.files(), "/var/backup", text).has_value());
  Run({"/var/backup"}, first, last->index);
}

// Checks that a command refuses a directory whose node is still running and holds the lock.
void PastCheck::RefuseLockedDirectory() {
  machine_.files().SetInterceptor([](io::FileCall call, const std::string& path) {
    return io::CallFault{.error = call == io::FileCall::kLock && path.starts_with(kRaftDir) ? EWOULDBLOCK : 0};
  });
  const auto done =
      ctl::Execute(ctl::GetAtCommand{{{kRaftDir}}, "k/0", "0", true}, machine_.backends(), machine_.terminal());
  machine_.files().SetInterceptor({});
  if (done || !done.error().contains(kRaftDir)) {
    verdict_.Broken(kReplayIsHistory, "reading a locked directory: " + (done ? "succeeds" : done.error()));
  }
}

void PastCheck::Restore(ctl::SourceOptions source, LogIndex index) {
  const std::string& temp_dir = machine_.terminal().temp_dir;
  source.to_index = index.value();
  source.temp_dir = temp_dir;
  const ctl::RestoreCommand command{.db = "",
                                    .initial_cluster = {"1=new1:28004"},
                                    .raft_dirs = {std::string("1=") + kRestoredDir},
                                    .raft_dir_root = {},
                                    .overwrite = true,
                                    .bump_seq = {},
                                    .from = source};
  const auto restore = [&] {
    const auto done = ctl::Execute(command, machine_.backends(), machine_.terminal());
    if (done && !machine_.files().List(temp_dir).value().empty())
      verdict_.Broken(kReplayIsHistory, "a temporary state remains");
    return done;
  };
  if (const auto done = machine_.Run({kRestoredCallsMax, kRestoredDir}, restore, [] {}); !done) {
    return verdict_.Broken(kReplayIsHistory, done.error());
  }
  const auto image = machine_.Read(kRestoredDir);
  if (!image) return verdict_.Broken(kReplayIsHistory, image.error().detail);
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && SameRecord(a.second, b.second);
  };
  if (!std::ranges::equal(ModelStateOf(image->state).records, history_.ListAt("", index.Next()), is_same)) {
    verdict_.Broken(kReplayIsHistory, "the records after entry " + std::to_string(index.value()) + " differ");
  }
  if (ModelStateOf(image->state).features != history_.FeaturesAt(index.Next())) {
    verdict_.Broken(kReplayIsHistory, "the features after entry " + std::to_string(index.value()) + " differ");
  }
  if (const pb::Import import = sm::ReadImport(sm::MapReader(image->state));
      !import.is_seq_raise_due() || import.seq_used() < ModelStateOf(image->state).last_seq) {
    verdict_.Broken(kReplayIsHistory, "the restored cluster would use a seq again");
  }
  pb::ClusterParent parent;
  CHECK(parent.ParseFromString(sm::MapReader(image->state).Get(sm::kParentRow).value_or("")));
  if (parent.index() != index.value() || (parent.history() != 0) != source.url.contains("://")) {
    verdict_.Broken(kReplayIsHistory, "the restore records the parent " + parent.ShortDebugString());
  }
  probes_.Hit(Probe::k_tool_restored_point);
}

void PastCheck::Undo(const ctl::SourceOptions& source, LogIndex from, LogIndex to) {
  const std::uint64_t now_ms = machine_.terminal().clock.WallNow().value();
  ModelCluster cluster(history_.model(), now_ms);
  const NetEffect effect = NetEffectOf(history_, from, to, now_ms);
  const LiveValues before = cluster.Values(effect.old);
  LiveValues reverted = before;
  bool has_conflict = false;
  for (const auto& [key, old] : effect.old) {
    if (old == effect.written.at(key)) continue;
    has_conflict |= before.at(key) != old && before.at(key) != effect.written.at(key);
    reverted[key] = old;
  }
  const std::string range = std::to_string(from.value()) + (from == to ? "" : ".." + std::to_string(to.value()));
  const ctl::UndoCommand command{.source = {source},
                                 .entries = range,
                                 .apply = machine_.random().Below(4) != 0,
                                 .in_steps = machine_.random().Below(2) == 0,
                                 .any_cluster = true};
  const auto done = ctl::Undo(command, cluster, machine_.backends(), machine_.terminal());
  const std::vector<std::string> output = machine_.TakeOutput();
  const std::string outcome = done ? output.back() : done.error();
  const auto count =
      std::ranges::count_if(reverted, [&](const auto& key) { return key.second != before.at(key.first); });
  const std::string summary = (command.apply ? "Reverted " : "--apply to revert ") + std::to_string(count) + " key";
  if (const CascadeUse cascades = CascadeUseOf(history_, from, to); cascades.has_ids) {
    const bool is_applied = done && command.apply;
    if (is_applied && cascades.has_expiring_owner) return;
    if (cluster.Values(effect.old) != (is_applied ? reverted : before) || (is_applied && has_conflict) ||
        outcome.contains("the undo stopped")) {
      verdict_.Broken(kUndoRevertsNetEffect, "undo " + range + " with cascades: " + outcome);
    }
    return;
  }
  if (cluster.Values(effect.old) != (has_conflict || !command.apply ? before : reverted) ||
      ((has_conflict || count > 0) && !outcome.contains(has_conflict ? range + " cannot be undone" : summary))) {
    verdict_.Broken(kUndoRevertsNetEffect, "undo " + range + ": " + outcome);
  }
  if (has_conflict || reverted != before) probes_.Hit(has_conflict ? Probe::k_tool_saw_conflict : Probe::k_tool_undid);
}

}  // namespace metasrv::sim
