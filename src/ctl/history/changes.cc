#include "ctl/history/changes.h"

#include <optional>
#include <tuple>

#include "sm/bulk/change_log.h"
#include "sm/layout.h"
#include "sm/operation_traits.h"
#include "sm/row_codec.h"

namespace metasrv::ctl {
namespace {

constexpr sm::WorkLimit kChangeBatchLimit{.rows = 4096, .bytes = std::size_t{4} << 20U};

DecodedRecord Decode(const sm::SharedRecord& record) {
  return record == nullptr ? nullptr : std::make_shared<const meta::SeqV>(record->Decode());
}

KeyChange Decode(const sm::Change& change) { return {change.key, Decode(change.before), Decode(change.after)}; }

void VisitOperation(const meta::TxnOp& operation, const WriteVisitor& visit) {
  if (const auto written = sm::WrittenBy(operation)) {
    if (written->counter != nullptr) visit({*written->counter, false}, false, nullptr);
    visit({*written->key, operation.has_put_sequential()}, false, written->value);
  }
  if (operation.has_delete_()) visit({operation.delete_().key(), false}, true, nullptr);
  if (operation.has_delete_by_prefix()) visit({operation.delete_by_prefix().prefix(), true}, true, nullptr);
  if (operation.has_delete_first()) visit({operation.delete_first().prefix(), true}, true, nullptr);
}

}  // namespace

void VisitChanges(const sm::Applied& applied, const KeyFilter& keys,
                  const std::function<void(const KeyChange&)>& visit) {
  for (const sm::Change& change : applied.changes) {
    if (keys.Matches(change.key)) visit(Decode(change));
  }
  if (applied.bulk_changes == nullptr) return;
  const std::string end = keys.is_prefix ? sm::PrefixEnd(keys.text) : keys.text + '\0';
  sm::ChangeCursor cursor(applied.bulk_changes, keys.text,
                          end.empty() ? std::nullopt : std::optional<std::string_view>(end));
  while (!cursor.at_end()) {
    for (const sm::Change& change : cursor.Next(kChangeBatchLimit)) visit(Decode(change));
  }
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

bool HasExpired(const meta::SeqV& record, WallMillis now) {
  return record.meta().has_expire_at() && sm::ExpireMillis(record.meta().expire_at()) < now.value();
}

bool IsExpiry(const KeyChange& change, WallMillis time) {
  return change.before != nullptr && change.after == nullptr && HasExpired(*change.before, time);
}

pb::Command CommandIn(const Entry& entry) {
  pb::Command command;
  const bool has_command = entry.kind == EntryKind::kNormal && sm::ParseCommand(*entry.payload, command);
  return has_command ? command : pb::Command();
}

}  // namespace metasrv::ctl
