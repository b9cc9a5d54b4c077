#include "ctl/offline/history/undo_writes.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "common/result.h"
#include "sm/cascade_keys.h"

namespace metasrv::ctl {
namespace {

// An owner may have millions of targets outside the plan. Only this many are examined.
constexpr std::size_t kOtherLinksMax = 1'000;

void AddInOrder(const KeyWrite& write, meta::TxnRequest& transaction) {
  if (write.deletes) write.AddDelete(transaction);
  if (write.binds()) {
    write.AddBind(transaction);
  } else if (write.value != nullptr) {
    write.AddPut(transaction);
  }
  if (write.enables()) write.AddEnable(transaction);
}

// No key of a cycle can come first, so all owners are made before any key is bound.
void AddInPhases(std::span<const KeyWrite> writes, meta::TxnRequest& transaction) {
  for (const KeyWrite& write : writes) {
    if (write.deletes) write.AddDelete(transaction);
  }
  for (const KeyWrite& write : writes) {
    if (write.enables() || (write.value != nullptr && !write.binds())) write.AddPut(transaction);
    if (write.enables()) write.AddEnable(transaction);
  }
  for (const KeyWrite& write : writes) {
    if (write.binds()) write.AddBind(transaction);
  }
}

bool HasTakenEffect(const meta::TxnOp& operation, const meta::TxnPutResponse& response) {
  if (operation.has_enable_cascade()) return response.current().meta().has_cascade_id();
  return !operation.has_put_cascade_key() || response.current().seq() > response.prev_value().seq();
}

}  // namespace

void AddSeqCondition(meta::TxnRequest& transaction, const std::string& key, std::uint64_t seq) {
  meta::TxnCondition& condition = *transaction.add_condition();
  condition.set_key(key);
  condition.set_seq(seq);
  condition.set_expected(meta::TxnCondition::EQ);
}

std::size_t UndoWrites::CountWithin(std::span<const KeyWrite> writes, Limit limit) {
  std::size_t count = 1;
  for (std::size_t bytes = writes.front().bytes(); count < std::min(writes.size(), limit.keys); ++count) {
    bytes += writes[count].bytes();
    if (bytes > limit.bytes) break;
  }
  return count;
}

CommandResult UndoWrites::Prepare(LiveCluster& cluster, std::vector<KeyWrite> pending, LiveOwners owners) {
  writes_ = std::move(pending);
  owners_ = std::move(owners);
  std::vector<std::size_t> deleted;
  for (std::size_t i = 0; i < writes_.size(); ++i) {
    if (writes_[i].deletes) deleted.push_back(i);
  }
  WriteOrder order;
  do {
    RETURN_IF_ERROR(ListTargets(cluster, std::move(deleted)));
    order = Order();
    deleted = TakenAlongInCycles(order);
  } while (!deleted.empty());
  for (const KeyWrite& write : writes_) {
    if (write.binds()) CheckOwnerOf(write);
    if (write.live.seq == 0 && write.undo->expires_with_targets) {
      obstacles_.push_back(*write.key + " has expired, and the history does not have the deletion of its targets " +
                           "yet. Repeat the command after the cluster's next write");
    }
  }
  const auto write_at = [this](std::size_t i) { return writes_[i]; };
  writes_ = std::vector(std::from_range, std::views::transform(order.writes, write_at));
  cycles_begin_ = order.cycles_begin;
  cycles_end_ = order.cycles_end;
  return {};
}

std::size_t UndoWrites::IndexOf(std::string_view key) const {
  const auto found =
      std::ranges::lower_bound(writes_, key, {}, [](const KeyWrite& write) { return std::string_view(*write.key); });
  return found != writes_.end() && *found->key == key ? static_cast<std::size_t>(found - writes_.begin())
                                                      : writes_.size();
}

// A target that keeps its owner goes with that owner's deletion. It is written again, and its own targets follow.
CommandResult UndoWrites::ListTargets(LiveCluster& cluster, std::vector<std::size_t> deleted) {
  while (!deleted.empty()) {
    KeyWrite& owner = writes_[deleted.back()];
    deleted.pop_back();
    owner.deletes = true;
    if (!owner.live.ids.own || links_.contains(*owner.live.ids.own)) continue;
    ASSIGN_OR_RETURN(Links links, ListLinks(cluster, owner));
    for (const std::size_t target : links.targets) {
      if (!writes_[target].keeps_owner) continue;
      writes_[target].owner = owner.key;
      deleted.push_back(target);
    }
    links_.emplace(*owner.live.ids.own, std::move(links));
  }
  return {};
}

std::expected<UndoWrites::Links, std::string> UndoWrites::ListLinks(LiveCluster& cluster, const KeyWrite& owner) {
  const std::string prefix = sm::LinkKey(owner.live.ids.own.value(), "");
  Links links;
  std::map<std::string, std::uint64_t> others;  // the seq of the link, by target
  RETURN_IF_ERROR(cluster.List(prefix, [&](const meta::StreamItem& link) -> CommandResult {
    ++links.count;
    const std::string_view key = std::string_view(link.key()).substr(prefix.size());
    const std::size_t target = IndexOf(key);
    const bool is_planned = target < writes_.size() && writes_[target].live.ids.owner == owner.live.ids.own &&
                            (owner.is_owner || !writes_[target].keeps_owner);
    if (is_planned) {
      links.targets.push_back(target);
      writes_[target].has_listed_link = true;
    } else if (others.size() < kOtherLinksMax) {
      others.emplace(key, link.value().seq());
    }
    return {};
  }));
  const std::vector<std::string_view> keys(std::from_range, std::views::keys(others));
  RETURN_IF_ERROR(cluster.ReadEach(keys, [&](const std::string& key, const meta::SeqV* record) {
    if (CascadeIds::Of(record).owner != owner.live.ids.own) links.stale.emplace(prefix + key, others.at(key));
  }));
  const std::uint64_t lost = links.count - links.targets.size() - links.stale.size();
  if (lost == 0) return links;
  const auto example = std::ranges::find_if(
      keys, [&](std::string_view key) { return !links.stale.contains(prefix + std::string(key)); });
  obstacles_.push_back(*owner.key + " must be deleted" + (owner.value != nullptr ? " to remove a cascade id" : "") +
                       ", which would take along targets that are to stay (" + std::to_string(lost) + ")" +
                       (example == keys.end() ? "" : ", such as " + std::string(*example)));
  return links;
}

WriteOrder UndoWrites::Order() const {
  std::vector<WriteOrder::Edge> edges;
  for (std::size_t i = 0; i < writes_.size(); ++i) {
    const KeyWrite& write = writes_[i];
    if (write.deletes && write.live.ids.own) {
      for (const std::size_t target : links_.at(*write.live.ids.own).targets) edges.push_back({target, i});
    }
    const std::size_t owner = write.binds() && write.owner != nullptr ? IndexOf(*write.owner) : writes_.size();
    if (owner < writes_.size() && writes_[owner].enables()) edges.push_back({owner, i});
  }
  return WriteOrder::Of(writes_.size(), edges);
}

// Within the cycles all deletions come first. They also reach a target that was only to move to another owner.
std::vector<std::size_t> UndoWrites::TakenAlongInCycles(const WriteOrder& order) const {
  const std::set<std::size_t> in_cycles(
      std::from_range, std::span(order.writes).subspan(order.cycles_begin, order.cycles_end - order.cycles_begin));
  std::vector<std::size_t> taken;
  for (const std::size_t owner : in_cycles) {
    if (!writes_[owner].deletes || !writes_[owner].live.ids.own) continue;
    for (const std::size_t target : links_.at(*writes_[owner].live.ids.own).targets) {
      if (in_cycles.contains(target) && !writes_[target].deletes) taken.push_back(target);
    }
  }
  return taken;
}

// Another owner under the same key will do only if the undo is what has put it there.
void UndoWrites::CheckOwnerOf(const KeyWrite& write) {
  if (write.owner == nullptr) {
    obstacles_.push_back(*write.key + " must be bound to the owner with the id " +
                         std::to_string(write.owner_id.value()) + ", which the selected entries do not know");
    return;
  }
  const std::size_t pending = IndexOf(*write.owner);
  if (pending < writes_.size()) {
    if (writes_[pending].is_owner) return;
  } else if (const auto live_id = owners_.at(*write.owner).ids.own) {
    const bool is_restored =
        plan_.keys.contains(*write.owner) || plan_.owners.at(write.owner_id.value()).is_restored_separately;
    if (write.keeps_owner || live_id == write.owner_id || is_restored) return;
  }
  obstacles_.push_back(*write.key + " must be bound to " + *write.owner +
                       ", but that owner is gone, and this undo does not bring it back");
}

bool UndoWrites::uses_cascade_operations() const {
  return std::ranges::any_of(writes_, [](const KeyWrite& write) { return write.enables() || write.binds(); });
}

std::size_t UndoWrites::NextStep(Limit limit) const {
  const std::size_t end = done_ + CountWithin(all().subspan(done_), limit);
  if (end <= cycles_begin_ || end >= cycles_end_) return end - done_;
  return (done_ < cycles_begin_ ? cycles_begin_ : cycles_end_) - done_;
}

meta::TxnRequest UndoWrites::Transaction(std::size_t count) const {
  meta::TxnRequest transaction;
  std::set<std::string_view> used_owners;
  for (std::size_t i = done_; i < done_ + count; ++i) {
    const KeyWrite& write = writes_[i];
    AddConditions(write, transaction);
    // An owner that is not among `owners_` is deleted in this transaction, so it has its own condition.
    const auto owner = write.binds() ? owners_.find(*write.owner) : owners_.end();
    if (owner != owners_.end() && used_owners.insert(owner->first).second)
      AddSeqCondition(transaction, owner->first, owner->second.seq);
    if (i < cycles_begin_ || i >= cycles_end_) {
      AddInOrder(write, transaction);
    } else if (i == cycles_begin_) {
      AddInPhases(cycles(), transaction);
    }
  }
  return transaction;
}

// A new target does not change its owner's seq. But every known link has a condition on itself or on its target, so a
// new one changes their number.
void UndoWrites::AddConditions(const KeyWrite& write, meta::TxnRequest& transaction) const {
  AddSeqCondition(transaction, *write.key, write.live.seq);
  if (!write.deletes || !write.live.ids.own) return;
  const Links& links = links_.at(*write.live.ids.own);
  meta::TxnCondition& condition = *transaction.add_condition();
  condition.set_key(sm::LinkKey(*write.live.ids.own, ""));
  condition.set_keys_with_prefix(links.count);
  condition.set_expected(meta::TxnCondition::EQ);
  for (const auto& [key, seq] : links.stale) AddSeqCondition(transaction, key, seq);
}

CommandResult UndoWrites::Commit(std::size_t count, const meta::TxnRequest& request, const meta::TxnReply& reply) {
  for (const auto& [operation, response] : std::views::zip(request.if_then(), reply.responses())) {
    if (!HasTakenEffect(operation, response.put()))
      return std::unexpected("a cascade operation had no effect, because a record has expired meanwhile");
    const auto owner = response.has_put() ? owners_.find(response.put().key()) : owners_.end();
    if (owner != owners_.end()) owner->second = LiveHead::Of(&response.put().current());
  }
  for (const KeyWrite& write : all().subspan(done_, count)) {
    if (write.has_listed_link) --links_.at(write.live.ids.owner.value()).count;
  }
  done_ += count;
  return {};
}

}  // namespace metasrv::ctl
