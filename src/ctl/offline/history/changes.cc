#include "ctl/offline/history/changes.h"

#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "sm/bulk/change_log.h"
#include "sm/cascade_keys.h"
#include "sm/layout.h"
#include "sm/operation_traits.h"
#include "sm/row_codec.h"

namespace metasrv::ctl {
namespace {

constexpr sm::WorkLimit kChangeBatchLimit{.rows = 4096, .bytes = std::size_t{4} << 20U};

DecodedRecord DecodeShared(const sm::SharedRecord& record) {
  return record == nullptr ? nullptr : std::make_shared<const meta::SeqV>(record->Decode());
}

KeyChange DecodeShared(const sm::Change& change) {
  return {change.key, DecodeShared(change.before), DecodeShared(change.after)};
}

void VisitOperation(const meta::TxnOp& operation, const WriteVisitor& visit) {
  if (operation.has_enable_cascade()) return visit({operation.enable_cascade().owner().key(), false}, false, nullptr);
  if (const auto written = sm::WrittenBy(operation)) {
    if (written->counter != nullptr) visit({*written->counter, false}, false, nullptr);
    visit({*written->key, operation.has_put_sequential()}, false, written->value);
  }
  if (operation.has_delete_()) visit({operation.delete_().key(), false}, true, nullptr);
  if (operation.has_delete_by_prefix()) visit({operation.delete_by_prefix().prefix(), true}, true, nullptr);
  if (operation.has_delete_first()) visit({operation.delete_first().prefix(), true}, true, nullptr);
}

// The owners that one entry has removed, and when it did so relative to its changes of some keys.
class EndedOwners {
 public:
  EndedOwners(const sm::Applied& applied, WallMillis time, const KeyFilter& keys) {
    std::uint64_t position = 0;
    VisitChanges(applied, {}, [&](const KeyChange& change) {
      const CascadeIds ids = CascadeIds::Of(change.before.get());
      const EndedOwner* const above = Find(ids.owner, position);
      if (keys.Matches(change.key)) ++position;
      if (change.after != nullptr || !ids.own) return;
      const bool is_by_expiry = IsExpiry(change, time) || (above != nullptr && above->is_by_expiry);
      by_id_.try_emplace(*ids.own, EndedOwner{change.key, is_by_expiry}, position);
    });
  }

  // Returns the owner with `id` if it was removed before the change of the keys that has this position, or else null.
  [[nodiscard]] const EndedOwner* Find(std::optional<std::uint64_t> id, std::uint64_t position) const {
    const auto found = id ? by_id_.find(*id) : by_id_.end();
    return found != by_id_.end() && found->second.second <= position ? &found->second.first : nullptr;
  }

 private:
  std::map<std::uint64_t, std::pair<EndedOwner, std::uint64_t>> by_id_;  // each with the position of the next change
};

}  // namespace

bool KeyFilter::HidesLink(std::string_view key) const {
  const std::string_view first_segment = sm::kLinkPrefix.substr(0, sm::kLinkPrefix.size() - 1);
  return sm::ParseLinkKey(key) && !text.starts_with(first_segment);
}

CascadeIds CascadeIds::Of(const meta::SeqV* record) {
  CascadeIds ids;
  if (record == nullptr) return ids;
  if (record->meta().has_cascade_id()) ids.own = record->meta().cascade_id();
  if (record->meta().has_owner_cascade_id()) ids.owner = record->meta().owner_cascade_id();
  return ids;
}

void VisitChanges(const sm::Applied& applied, const KeyFilter& keys,
                  const std::function<void(const KeyChange&)>& visit) {
  for (const sm::Change& change : applied.changes) {
    if (keys.Matches(change.key)) visit(DecodeShared(change));
  }
  if (applied.bulk_changes == nullptr) return;
  const std::string end = keys.is_prefix ? sm::PrefixEnd(keys.text) : keys.text + '\0';
  sm::ChangeCursor cursor(applied.bulk_changes, keys.text,
                          end.empty() ? std::nullopt : std::optional<std::string_view>(end));
  while (!cursor.at_end()) {
    for (const sm::Change& change : cursor.Next(kChangeBatchLimit)) visit(DecodeShared(change));
  }
}

// The owner may be any key, so the whole entry is read, but only if it has deleted a target among `keys`.
void VisitTracedChanges(const sm::Applied& applied, WallMillis time, const KeyFilter& keys,
                        const std::function<void(const KeyChange&)>& visit) {
  std::optional<EndedOwners> owners;
  std::uint64_t next_position = 0;
  VisitChanges(applied, keys, [&](const KeyChange& change) {
    const std::uint64_t position = next_position++;
    const auto owner_id = CascadeIds::Of(change.before.get()).owner;
    if (change.after != nullptr || !owner_id) return visit(change);
    if (!owners) owners.emplace(applied, time, keys);
    visit({change.key, change.before, nullptr, owners->Find(owner_id, position)});
  });
}

void FollowNames(const sm::Applied& applied, Names& names) {
  for (const std::string_view prefix : Names::kPrefixes) {
    VisitChanges(applied, {std::string(prefix)}, [&names](const KeyChange& change) {
      if (change.after != nullptr) names.Add(change.key, change.after->data());
    });
  }
}

std::optional<ObjectName> SelectedObject(const ObjectFilter& filter, const KeyChange& change, const Names& names) {
  return filter.Select(change.key, change.before.get(), names).or_else([&] {
    return filter.Select(change.key, change.after.get(), names);
  });
}

std::optional<std::string> UndecidedBy(const ObjectFilter& filter, const KeyChange& change, const Names& names) {
  return filter.UndecidedBy(change.key, change.before.get(), names).or_else([&] {
    return filter.UndecidedBy(change.key, change.after.get(), names);
  });
}

void VisitRequestedWrites(const pb::Command& command, const KeyFilter& keys, const WriteVisitor& visit) {
  const WriteVisitor filtered = [&](const KeyFilter& target, bool is_delete, const std::string* value) {
    if (keys.Overlaps(target)) visit(target, is_delete, value);
  };
  if (command.has_upsert_kv()) {
    const pb::Operation& operation = command.upsert_kv().value();
    filtered({command.upsert_kv().key(), false}, operation.has_delete_(),
             operation.has_update() ? &operation.update() : nullptr);
  }
  std::ignore = sm::AnyOperation(command, [&](const meta::TxnOp& operation) {
    VisitOperation(operation, filtered);
    return false;
  });
}

bool IsSameValue(const meta::SeqV* a, const meta::SeqV* b) {
  if (a == nullptr || b == nullptr) return a == b;
  return a->data() == b->data() && a->meta().has_expire_at() == b->meta().has_expire_at() &&
         sm::ExpireMillis(a->meta().expire_at()) == sm::ExpireMillis(b->meta().expire_at());
}

bool IsSameContent(const meta::SeqV* a, const meta::SeqV* b) {
  return IsSameValue(a, b) && CascadeIds::Of(a) == CascadeIds::Of(b);
}

bool HasExpired(const meta::SeqV& record, WallMillis now) {
  return record.meta().has_expire_at() && sm::ExpireMillis(record.meta().expire_at()) < now.value();
}

const meta::SeqV* Visible(const DecodedRecord& record, WallMillis now) {
  return record == nullptr || HasExpired(*record, now) ? nullptr : record.get();
}

bool IsExpiry(const KeyChange& change, WallMillis time) {
  return change.before != nullptr && change.after == nullptr && HasExpired(*change.before, time);
}

bool IsClientWrite(const KeyChange& change, WallMillis time) {
  return !IsExpiry(change, time) && (change.taken_by == nullptr || !change.taken_by->is_by_expiry);
}

pb::Command CommandIn(const Entry& entry) {
  pb::Command command;
  const bool has_command = entry.kind == EntryKind::kNormal && sm::ParseCommand(*entry.payload, command);
  return has_command ? command : pb::Command();
}

}  // namespace metasrv::ctl
