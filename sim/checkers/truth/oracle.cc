#include "sim/checkers/truth/oracle.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "common/check.h"
#include "sim/checkers/reports/expected_json.h"
#include "sim/model/cascades.h"

namespace metasrv::sim {
namespace {

std::string OpName(Oracle::Token token) { return "operation " + std::to_string(token); }

std::optional<meta::SeqV> IfVisible(std::optional<meta::SeqV> record, WallMillis now) {
  if (record && !ModelVisible(*record, now.value())) return std::nullopt;
  return record;
}

auto VisibleRecords(const History& history, const std::string& prefix, const ReadSeen& seen) {
  auto records = history.ListAt(prefix, seen.applied_end);
  std::erase_if(records, [&](const auto& item) { return !ModelVisible(item.second, seen.now.value()); });
  return records;
}

}  // namespace

void Oracle::StartAfter(std::uint64_t count) {
  CHECK(operations_.empty());
  Operation forgotten;
  forgotten.write = true;
  forgotten.state = State::kUnknown;
  operations_.assign(count, forgotten);
}

void Oracle::StartBeside(const Oracle& other) {
  StartAfter(other.begun());
  for (Token token = 1; token <= begun(); ++token) {
    At(token).first = other.operations_[token - 1].first;
    if (other.Pending(token)) At(token).state = State::kPending;
  }
}

Oracle::Token Oracle::Begin(bool write, LogIndex visible_end) {
  Operation operation;
  operation.write = write;
  operation.floor = finished_end_;
  operation.visible_end = visible_end;
  operations_.push_back(operation);
  return operations_.size();
}

void Oracle::Name(Token attempt, Token first) { At(attempt).first = first; }

void Oracle::OnEntry(Token token, LogIndex index) {
  CHECK(token >= 1 && token <= operations_.size());
  Operation& operation = At(token);
  if (operation.entry) {
    verdict_.Broken(kAppliedOnce, OpName(token) + " is at index " + std::to_string(operation.entry->value()) +
                                      " and again at " + std::to_string(index.value()));
    return;
  }
  operation.entry = index;
  if (operation.state == State::kFailed) {
    verdict_.Broken(kFailedIsAbsent, OpName(token) + " was refused and is at index " + std::to_string(index.value()));
  }
  if (index < operation.floor) {
    verdict_.Broken(kRealTimeOrder, OpName(token) + " is at index " + std::to_string(index.value()) +
                                        " although it began when " + std::to_string(operation.floor.value()) +
                                        " entries were seen to be finished");
  }
  if (history_.At(index).needs_cascade_switch && !MayHaveMetSwitch(token, index, true)) {
    verdict_.Broken(kSwitchIsCurrent, OpName(token) + " is at index " + std::to_string(index.value()));
  }
  if (operation.first != 0) OnNamedEntry(token, index);
}

bool Oracle::MayHaveMetSwitch(Token token, LogIndex end, bool is_on) {
  // The features before the state that the history began with are not known.
  if (history_.IsImported(At(token).visible_end)) return true;
  for (LogIndex at = std::min(At(token).visible_end, end); at <= end; at = at.Next()) {
    if (history_.FeaturesAt(at).contains(std::string(kCascadeSwitch)) == is_on) return true;
  }
  return false;
}

void Oracle::OnRefusedBySwitch(Token token) {
  if (MayHaveMetSwitch(token, history_.end(), false)) return;
  verdict_.Broken(kSwitchIsCurrent, OpName(token) + " is refused although the switch is on");
}

void Oracle::OnNamedEntry(Token token, LogIndex index) {
  std::optional<LogIndex>& effect = At(At(token).first).effect;
  const History::Step& step = history_.At(index);
  if (!effect || step.is_forgotten_repeat) {
    effect = index;
    return;
  }
  ++repeats_applied_;
  const History::Step& first = history_.At(*effect);
  const std::string what = OpName(token) + " repeats at index " + std::to_string(index.value()) + " what is at " +
                           std::to_string(effect->value());
  if (step.writes > 0) verdict_.Broken(kNamedOnce, what + ", and takes effect again");
  if (step.reply.SerializeAsString() == first.reply.SerializeAsString()) return;
  verdict_.Broken(kNamedOnce, what + ", and answers " + step.reply.ShortDebugString() + " instead of " +
                                  first.reply.ShortDebugString());
}

bool Oracle::Finish(Token token, State state) {
  Operation& operation = At(token);
  if (operation.state != State::kPending) {
    verdict_.Broken(kAnsweredOnce, OpName(token) + " is answered a second time");
    return false;
  }
  operation.state = state;
  constexpr std::array kOutcomes = {"pending", "acknowledged", "refused", "unknown", "served", "refused"};
  if (on_end_) on_end_(token, kOutcomes[static_cast<std::size_t>(state)]);
  return true;
}

void Oracle::OnWriteDone(Token token, const node::Outcome& result, bool trusted) {
  if (result.ok()) {
    if (Finish(token, State::kAcked)) OnAcked(token, result, trusted);
    return;
  }
  if (result.reply.error() == pb::FORWARD_UNKNOWN) {
    Finish(token, State::kUnknown);
    return;
  }
  if (!Finish(token, State::kFailed) || !At(token).entry) return;
  verdict_.Broken(kFailedIsAbsent, OpName(token) + " is refused (" + result.reply.detail() + ") and is at index " +
                                       std::to_string(At(token).entry->value()));
}

void Oracle::OnAcked(Token token, const node::Outcome& result, bool trusted) {
  const Operation& operation = At(token);
  if (!operation.entry) {
    verdict_.Broken(kAckedIsApplied, OpName(token) + " is acknowledged but is not in the history");
    return;
  }
  const History::Step& step = history_.At(*operation.entry);
  if (result.entry && *result.entry != step.id) {
    verdict_.Broken(kAckedIsApplied,
                    OpName(token) + " is said to be " + ToString(*result.entry) + " but is " + ToString(step.id));
  }
  if (trusted && result.reply.applied().SerializeAsString() != step.reply.SerializeAsString()) {
    verdict_.Broken(kReplyIsHistory, OpName(token) + " is answered " + result.reply.applied().ShortDebugString() +
                                         "; its entry answers " + step.reply.ShortDebugString());
  }
  finished_end_ = std::max(finished_end_, operation.entry->Next());
}

void Oracle::OnReplyText(Token token, const std::string& json,
                         const std::function<std::string(const pb::AppliedState& reply)>& text_of) {
  if (!At(token).entry) return;  // told already
  const std::string expected = text_of(history_.At(*At(token).entry).reply);
  if (json == expected) return;
  verdict_.Broken(kReplyIsHistory, OpName(token) + " is answered " + json + "; its entry answers " + expected);
}

void Oracle::OnReadDone(Token token, const ReadSeen& seen) {
  if (!Finish(token, State::kRead)) return;
  const Operation& operation = At(token);
  const std::string what = OpName(token) + " is served after " + std::to_string(seen.applied_end.value()) + " entries";
  // A read that has passed entries counts as served after them, also if no node has applied them.
  if (seen.applied_end < operation.floor && operation.floor <= operation.visible_end) {
    verdict_.Broken(kRealTimeOrder,
                    what + "; " + std::to_string(operation.floor.value()) + " were seen to be finished when it began");
  } else if (seen.applied_end < operation.visible_end) {
    verdict_.Broken(kReadFresh,
                    what + "; " + std::to_string(operation.visible_end.value()) + " were applied when it began");
  } else if (seen.applied_end > history_.end()) {
    verdict_.Broken(kReadValue, what + ", which nobody has applied");
  } else if (seen.last_applied ? seen.last_applied->index.Next() != seen.applied_end
                               : seen.applied_end != LogIndex(0)) {
    verdict_.Broken(kReadValue, what + " from a view of another index");
  } else {
    CheckGets(token, seen);
    for (const ReadSeen::List& list : seen.lists) CheckList(token, seen, list);
    finished_end_ = std::max(finished_end_, seen.applied_end);
  }
}

void Oracle::OnReadText(Token token, const std::string& json, ReadSeen& seen) {
  OrderedJson items = OrderedJson::array();
  for (const std::string& key : seen.asked_keys.value()) {
    const auto record = IfVisible(history_.RecordAt(key, seen.applied_end), seen.now);
    items.push_back(record ? ExpectedJson(*record) : nullptr);
    seen.gets.emplace_back(key, record);
  }
  for (ReadSeen::List& list : seen.lists) {
    list.items = VisibleRecords(history_, list.prefix, seen);
    for (const auto& [key, record] : list.items) items.push_back(OrderedJson::array({key, ExpectedJson(record)}));
  }
  const char* const kind = !seen.lists.empty() ? "ListKV" : seen.gets.size() == 1 ? "GetKV" : "MGetKV";
  const std::string expected = OrderedJson({{kind, seen.gets.size() == 1 ? items.front() : items}}).dump();
  if (json != expected) verdict_.Broken(kReadValue, OpName(token) + " reads " + json + "; the history has " + expected);
}

void Oracle::CheckGets(Token token, const ReadSeen& seen) {
  if (seen.asked_keys && !std::ranges::equal(*seen.asked_keys, seen.gets | std::views::keys)) {
    verdict_.Broken(kReadValue, OpName(token) + " gets other keys than it has asked for, or in another order");
  }
  for (const auto& [key, record] : seen.gets) {
    const auto expected = IfVisible(history_.RecordAt(key, seen.applied_end), seen.now);
    if (SameRecord(record, expected)) continue;
    verdict_.Broken(kReadValue, OpName(token) + " reads " + key + " = " + RecordText(record) + " after " +
                                    std::to_string(seen.applied_end.value()) + " entries; the history has " +
                                    RecordText(expected));
  }
}

void Oracle::CheckList(Token token, const ReadSeen& seen, const ReadSeen::List& list) {
  auto expected = VisibleRecords(history_, list.prefix, seen);
  if (list.limit > 0 && expected.size() > list.limit) expected.resize(list.limit);
  const bool same =
      std::equal(expected.begin(), expected.end(), list.items.begin(), list.items.end(),
                 [](const auto& a, const auto& b) { return a.first == b.first && SameRecord(a.second, b.second); });
  if (same) return;
  verdict_.Broken(kReadValue, OpName(token) + " lists " + std::to_string(list.items.size()) + " records under \"" +
                                  list.prefix + "\" after " + std::to_string(seen.applied_end.value()) +
                                  " entries; the history has " + std::to_string(expected.size()) + ", or others");
}

void Oracle::OnReadFailed(Token token) { Finish(token, State::kReadFailed); }

Oracle::Counts Oracle::counts() const {
  Counts counts;
  counts.repeats_applied = repeats_applied_;
  for (const Operation& operation : operations_) {
    const bool unknown = operation.write && (operation.state == State::kUnknown || operation.state == State::kPending);
    counts.acked += operation.state == State::kAcked ? 1 : 0;
    counts.failed += operation.state == State::kFailed ? 1 : 0;
    counts.unknown += unknown ? 1 : 0;
    counts.unknown_applied += unknown && operation.entry ? 1 : 0;
    counts.reads += operation.state == State::kRead ? 1 : 0;
    counts.reads_failed += operation.state == State::kReadFailed ? 1 : 0;
  }
  return counts;
}

}  // namespace metasrv::sim
