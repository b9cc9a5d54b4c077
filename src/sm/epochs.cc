#include "sm/epochs.h"

#include <algorithm>
#include <ranges>

#include "sm/knobs.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::sm {

// The stored row may be stale, because an older version keeps it without updating it.
Epochs Epochs::Load(const Reader& state) {
  const std::optional<LogId> last = ReadLastApplied(state);
  if (!last) return {};
  Epochs loaded = FromProto(ParseRow<pb::Epochs>(state.Get(kEpochsRow).value_or(""))).value_or(Epochs());
  const Epoch* newest = loaded.epochs_.empty() ? nullptr : &loaded.epochs_.back();
  const bool is_current =
      newest != nullptr && newest->first.leader_id() == last->leader_id() &&
      (newest->awaits_mark() ? loaded.end_ == last->index.Next() : loaded.end_ <= last->index.Next());
  if (!is_current) loaded.epochs_ = {{.first = *last, .is_partial = true}};
  loaded.end_ = last->index.Next();
  return loaded;
}

std::optional<Epochs> Epochs::FromProto(const pb::Epochs& message) {
  Epochs parsed;
  parsed.end_ = LogIndex(message.end());
  for (const pb::Epoch& stored : message.epochs()) {
    Epoch epoch{sm::FromProto(stored.first()), stored.is_partial()};
    if (stored.has_mark_index()) epoch.mark = {LogIndex(stored.mark_index()), stored.mark_time_ms()};
    const bool ascends = parsed.epochs_.empty() || parsed.epochs_.back().first.index < epoch.first.index;
    if (!ascends || epoch.first.index >= parsed.end_) return std::nullopt;
    parsed.epochs_.push_back(epoch);
  }
  return parsed;
}

pb::Epochs Epochs::ToProto(LogIndex from) const {
  pb::Epochs message;
  message.set_end(end_.value());
  for (const Epoch& epoch : epochs_) {
    if (EndOf(epoch) <= from) continue;
    pb::Epoch& added = *message.add_epochs();
    *added.mutable_first() = sm::ToProto(epoch.first);
    added.set_is_partial(epoch.is_partial);
    if (!epoch.mark) continue;
    added.set_mark_index(epoch.mark->index.value());
    added.set_mark_time_ms(epoch.mark->time_ms);
  }
  return message;
}

// A partial epoch is recorded with the next entry, so that the stored row does not depend on when the node restarts.
bool Epochs::MustRecord(const LogId& id) const {
  if (epochs_.empty()) return true;
  const Epoch& newest = epochs_.back();
  return newest.first.leader_id() != id.leader_id() || newest.awaits_mark() ||
         (newest.is_partial && newest.first.index.Next() == id.index);
}

void Epochs::Append(const LogId& id, std::string_view command) {
  while (!epochs_.empty() && epochs_.back().first.index >= id.index) epochs_.pop_back();
  if (!epochs_.empty() && epochs_.back().mark && epochs_.back().mark->index >= id.index) epochs_.back().mark.reset();
  if (epochs_.empty() || epochs_.back().first.leader_id() != id.leader_id()) {
    // The first epoch may be partial, because an imported log can begin at any index.
    epochs_.push_back({.first = id, .is_partial = epochs_.empty() && id.index != LogIndex(0)});
    if (epochs_.size() > knobs.epochs_max) epochs_.erase(epochs_.begin());
  }
  end_ = id.index.Next();
  if (!epochs_.back().awaits_mark()) return;
  if (const auto time = PeekTime(command)) epochs_.back().mark = {id.index, *time};
}

std::uint64_t Epochs::FirstWriteMillis() const {
  if (epochs_.empty() || epochs_.front().first.index != LogIndex(0)) return 0;
  const auto first = std::ranges::find_if_not(epochs_, &Epoch::awaits_mark);
  return first != epochs_.end() && first->mark ? first->mark->time_ms : 0;
}

LogIndex Epochs::EndOf(const Epoch& epoch) const {
  return &epoch == &epochs_.back() ? end_ : (&epoch + 1)->first.index;
}

bool Epochs::MayContain(const LogId& id) const {
  if (id.index >= end_) return false;
  for (const Epoch& epoch : epochs_ | std::views::reverse) {
    if (epoch.first.index <= id.index) return epoch.first.leader_id() == id.leader_id();
  }
  return epochs_.empty() || id.term <= epochs_.front().first.term;
}

std::optional<LogIndex> Epochs::FindConflict(const Epoch& one, const Epoch& other, LogIndex shared_end) {
  if (one.is_partial || other.is_partial) return std::nullopt;
  if (one.first != other.first) return one.first.index;
  const auto index_of = [shared_end](const Epoch& epoch) { return epoch.mark ? epoch.mark->index : shared_end; };
  const LogIndex first_mark = std::min(index_of(one), index_of(other));
  return first_mark < shared_end && one.mark != other.mark ? std::optional(first_mark) : std::nullopt;
}

// The leader must have the follower's committed entries, all entries of the leader's own term, and, by the Log Matching
// property, all entries before an epoch that both logs contain.
std::optional<LogId> Epochs::FindDivergence(const Epochs& follower, LogIndex commit_end) const {
  LogIndex required_end = commit_end;
  for (const Epoch& theirs : follower.epochs_ | std::views::reverse) {
    const auto id_at = [&theirs](LogIndex index) { return LogId{theirs.first.term, theirs.first.leader, index}; };
    const LogIndex their_end = follower.EndOf(theirs);
    const auto ours = std::ranges::find(epochs_, theirs.first.leader_id(),
                                        [](const Epoch& epoch) { return epoch.first.leader_id(); });
    if (ours != epochs_.end()) {
      if (const auto index = FindConflict(theirs, *ours, std::min(their_end, EndOf(*ours)))) return id_at(*index);
      required_end = std::max(required_end, ours + 1 == epochs_.end() ? their_end : theirs.first.index);
    }
    const LogIndex end = std::min(required_end, their_end);
    if (end > theirs.first.index && !MayContain(id_at(end.Prev()))) return id_at(end.Prev());
  }
  return std::nullopt;
}

// By the Log Matching property, a log that contains the last entry of `other` also contains all entries before it.
bool Epochs::Covers(const Epochs& other) const {
  if (other.epochs_.empty()) return true;
  const auto has_last = [&](const Epoch& epoch) {
    return epoch.first.leader_id() == other.epochs_.back().first.leader_id() && EndOf(epoch) >= other.end_;
  };
  return std::ranges::any_of(epochs_, has_last) && !FindDivergence(other, other.end_);
}

}  // namespace metasrv::sm
