#include "archive/replay.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include "sm/message_fields.h"
#include "sm/row_codec.h"

namespace metasrv::archive {
namespace {

constexpr std::size_t kMismatchesMax = 20;

// A leader writes no field into a LaterCommand that it does not know itself.
bool HasUnknownOperation(std::string_view payload) {
  pb::LaterCommand later;
  if (!sm::ParseCommand(payload, later) || !later.has_command()) return false;
  const std::size_t size = later.ByteSizeLong();
  later.DiscardUnknownFields();
  return later.ByteSizeLong() != size;
}

// Most entries are, and parsing them here as well would take a fifth of a replay's CPU time.
bool IsPlainTransaction(std::string_view payload) {
  bool has_transaction = false;
  const auto is_plain = [&](int field, std::string_view /*bytes*/) {
    has_transaction |= field == pb::Command::kTransactionFieldNumber || field == pb::Command::kKvTransactionFieldNumber;
    return field != pb::Command::kUpsertKvFieldNumber && field != pb::LaterCommand::kCommandFieldNumber;
  };
  return sm::ReadFields(payload, is_plain) && has_transaction;
}

// The state machine would stop the process at such a command, or skip its unknown operation.
bool IsUnknownCommand(const Entry& entry) {
  if (entry.kind != EntryKind::kNormal || entry.payload->empty() || IsPlainTransaction(*entry.payload)) return false;
  pb::Command command;
  if (!sm::ParseCommand(*entry.payload, command)) return false;
  return command.cmd_case() == pb::Command::CMD_NOT_SET || HasUnknownOperation(*entry.payload) ||
         (command.has_upsert_kv() && command.upsert_kv().value().kind_case() == pb::Operation::KIND_NOT_SET);
}

struct CheckedLog {
  LogContent content;
  std::vector<LogId> unknown_commands = {};
};

// Reads the log objects of a plan in order, one ahead of the caller if there is a worker.
class LogReader {
 public:
  LogReader(const Bucket& bucket, std::span<const LogObject> logs, io::Worker* worker)
      : bucket_(bucket), logs_(logs), worker_(worker) {
    ReadAhead();
  }
  ~LogReader() {
    if (worker_ != nullptr) worker_->WaitForJobs(0);
  }
  LogReader(const LogReader&) = delete;
  LogReader& operator=(const LogReader&) = delete;

  // Requires: an object is left.
  [[nodiscard]] io::Result<CheckedLog> Next() {
    if (worker_ == nullptr) return Read();
    worker_->WaitForJobs(0);
    io::Result<CheckedLog> log = std::exchange(ahead_, {});
    if (log) ReadAhead();
    return log;
  }

 private:
  void ReadAhead() {
    if (worker_ != nullptr && !logs_.empty()) worker_->Add([this] { ahead_ = Read(); });
  }

  [[nodiscard]] io::Result<CheckedLog> Read() {
    auto content = ReadLog(bucket_, std::exchange(logs_, logs_.subspan(1)).front());
    if (!content) return std::unexpected(content.error());
    CheckedLog log{*std::move(content)};
    for (const TimedEntry& timed : log.content.entries) {
      if (IsUnknownCommand(timed.entry)) log.unknown_commands.push_back(timed.entry.id);
    }
    return log;
  }

  const Bucket& bucket_;
  std::span<const LogObject> logs_;  // not yet read
  io::Worker* const worker_;
  io::Result<CheckedLog> ahead_;
};

class Replayer {
 public:
  Replayer(const Plan& plan, ScratchState& state, const ReplayObserver& observer)
      : plan_(plan), state_(state), observer_(observer), checkpoints_(plan.checkpoints) {}

  // Applies the entries that are new and within the target. False: the target is reached.
  io::Result<bool> Add(const LogObject& log, const CheckedLog& checked) {
    const LogContent& content = checked.content;
    const std::span<const TimedEntry> all = content.entries;
    const std::size_t known = last().index.Next().value() - log.first.value();
    if (!Continues(content, all.first(known))) {
      return Corrupt(NameOf(log), "it does not continue entry " + ToString(last()) +
                                      "; two copies of one cluster may have written to this archive");
    }
    const auto fresh = all.subspan(known);
    const auto end = std::ranges::find_if(fresh, [this](const TimedEntry& entry) { return IsBeyondTarget(entry); });
    const auto unknown = std::ranges::upper_bound(checked.unknown_commands, last().index, {}, &LogId::index);
    if (unknown != checked.unknown_commands.end() && (end == fresh.end() || unknown->index < end->entry.id.index)) {
      return std::unexpected(io::Error{io::ErrorKind::kIncompatible,
                                       "entry " + ToString(*unknown) + " in the object '" + NameOf(log) +
                                           "' has a command that this version does not know; use the version that "
                                           "wrote the archive, or restore to an earlier index"});
    }
    if (!Apply({fresh.begin(), end})) return ScratchFailed();
    if (end != fresh.end()) return false;
    time_ = log.last.time;
    if (content.state_hash) Compare(*content.state_hash, NameOf(log));
    return true;
  }

  Replayed Result() && {
    const sm::Machine& machine = state_.machine();
    result_.index = last().index;
    result_.time = machine.log_time();
    result_.seq = machine.last_seq().value();
    result_.state_hash = machine.state_hash();
    return std::move(result_);
  }

 private:
  [[nodiscard]] LogId last() const { return state_.machine().last_applied().value(); }

  // `known`: the object's entries up to the last applied one. Index, term and millisecond identify an entry, even
  // between clusters whose terms count from the same backup.
  [[nodiscard]] bool Continues(const LogContent& content, std::span<const TimedEntry> known) const {
    WallMillis time = content.previous_time;
    for (const TimedEntry& entry : known) time = std::max(time, entry.time);
    const Term term = known.empty() ? content.previous_term : known.back().entry.id.term;
    return term == last().term && (time == WallMillis() || time_ == WallMillis() || time == time_);
  }

  [[nodiscard]] bool IsBeyondTarget(const TimedEntry& timed) const {
    const Target& target = plan_.target;
    return (target.time && timed.time > *target.time) || (target.index && timed.entry.id.index > *target.index);
  }

  [[nodiscard]] bool Apply(std::span<const TimedEntry> entries) {
    while (!entries.empty()) {
      std::size_t count = entries.size();
      if (!checkpoints_.empty()) count = std::min(count, checkpoints_.front().at.index.value() - last().index.value());
      if (!state_.Apply(entries.first(count), observer_.on_applied)) return false;
      entries = entries.subspan(count);
      while (!checkpoints_.empty() && checkpoints_.front().at.index == last().index) {
        Compare(checkpoints_.front().state_hash, NameOf(checkpoints_.front()));
        checkpoints_ = checkpoints_.subspan(1);
      }
    }
    return true;
  }

  void Compare(std::uint64_t recorded, std::string name) {
    ++result_.hashes_compared;
    result_.has_last_hash_matched = recorded == state_.machine().state_hash();
    if (!result_.has_last_hash_matched && result_.mismatches.size() < kMismatchesMax) {
      result_.mismatches.push_back(std::move(name));
    }
  }

  const Plan& plan_;
  ScratchState& state_;
  const ReplayObserver& observer_;
  std::span<const FullBackup> checkpoints_;  // that are still ahead
  WallMillis time_;                          // of the previous log object; 0: not known
  Replayed result_;
};

}  // namespace

io::Result<Replayed> Replay(const Bucket& bucket, const Plan& plan, ScratchState& state, const ReplayObserver& observer,
                            io::Worker* reader) {
  if (auto read = ReadFull(bucket, plan.base, &state, observer.on_line); !read) return std::unexpected(read.error());
  if (observer.on_loaded) observer.on_loaded();
  Replayer replayer(plan, state, observer);
  LogReader logs(bucket, plan.logs, reader);
  for (const LogObject& log : plan.logs) {
    const auto content = logs.Next();
    if (!content) return std::unexpected(content.error());
    const auto goes_on = replayer.Add(log, *content);
    if (!goes_on) return std::unexpected(goes_on.error());
    if (!*goes_on) break;
  }
  return std::move(replayer).Result();
}

}  // namespace metasrv::archive
