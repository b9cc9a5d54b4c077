#include "ctl/offline/history/entry_events.h"

#include <utility>

#include "common/parse.h"
#include "ctl/offline/catalog/references.h"
#include "ctl/offline/history/changes.h"
#include "ctl/offline/history/databend_rules.h"
#include "ctl/offline/values/stored_value.h"
#include "sm/layout.h"

namespace metasrv::ctl {
namespace {

// No statement without a query id changes this many objects in one entry and then goes on.
constexpr std::size_t kEventsMax = 16;

ObjectEvent ObjectEventOf(const KeyChange& change) {
  using enum ObjectEvent::Kind;
  ObjectEvent event{change.key, change.before == nullptr ? kCreated : change.after == nullptr ? kDropped : kUpdated};
  if (change.key.starts_with(kTableRecords)) {
    event.before = TableRecord::Of(change.before.get());
    event.after = TableRecord::Of(change.after.get());
  }
  if (event.kind != kUpdated) return event;
  const auto is_dropped = [&change](const std::optional<TableRecord>& table, const DecodedRecord& record) {
    return table ? table->is_dropped() : !DropTimeOf(change.key, record->data()).empty();
  };
  if (const bool ends_dropped = is_dropped(event.after, change.after);
      ends_dropped != is_dropped(event.before, change.before))
    event.kind = ends_dropped ? kDropped : kUndropped;
  return event;
}

OwnerEvent OwnerEventOf(const KeyChange& change, std::string object, std::string_view tenant) {
  using enum OwnerEvent::Kind;
  if (change.before == nullptr) return {std::move(object), kCreated};
  if (change.after == nullptr) return {std::move(object), kDeleted};
  const std::string old_role = OwnerIn(change.before->data());
  const std::string role = OwnerIn(change.after->data());
  OwnerEvent event{std::move(object), role == old_role ? kKept : kChanged};
  if (event.kind == kChanged && role == kAdminRole)
    event.handed_over_by = MainKeyOf(ObjectRef::ByName(kRoleKind, old_role), tenant).value_or("");
  return event;
}

void AddEvent(const KeyChange& change, bool is_write, EntryEvents& events) {
  const auto key = DatabendKey::Parse(change.key);
  if (!key || key->objects.empty()) return;
  const std::string_view tenant = key->tenant.value_or("");
  std::string object = MainKeyOf(key->objects.front(), tenant).value_or("");
  if (key->space->role == KeySpace::Role::kOwnership) {
    if (events.owners.size() < kEventsMax) events.owners.push_back(OwnerEventOf(change, std::move(object), tenant));
  } else if (!is_write) {
    events.touches_role |= key->objects.front().kind == kRoleKind;
  } else if (change.key.starts_with(kCopiedFileRecords)) {
    events.adds_files |= change.after != nullptr;
    if (change.after == nullptr) events.files_removed_from = std::move(object);
  } else if (object == change.key && key->space->value != kIdValue) {
    if (events.objects.size() < kEventsMax) events.objects.push_back(ObjectEventOf(change));
  } else {
    events.removes_id_list |= key->space->value == "TableIdList" && change.after == nullptr;
  }
}

}  // namespace

std::optional<LockChange> LockChange::Of(std::string_view key, const meta::SeqV* record) {
  const auto parsed = key.starts_with(kPrefix) ? DatabendKey::Parse(key) : std::nullopt;
  if (!parsed || parsed->objects.empty()) return std::nullopt;
  // Newer versions take the revision from a sequential put, which groups its digits.
  std::string digits(key.substr(key.rfind('/') + 1));
  std::erase(digits, '_');
  const auto revision = ParseNumber(digits);
  if (!revision) return std::nullopt;
  LockChange change{std::string(kTableRecords) + parsed->objects.front().segment, *revision, std::nullopt};
  if (record == nullptr) return change;
  const WireFields fields = ReadStoredValue(record->data()).value_or(WireFields());
  const meta::KVMeta& meta = record->meta();
  change.record = {fields.Text(1), fields.Text(3),
                   WallMillis(meta.has_expire_at() ? sm::ExpireMillis(meta.expire_at()) : UINT64_MAX)};
  return change;
}

EntryEvents EntryEvents::Of(const archive::TimedEntry& entry, const sm::Applied& applied) {
  const pb::Command command = CommandIn(entry.entry);
  const EntryOperations operations(command);
  EntryEvents events;
  events.query_id = command.origin().query_id();
  VisitTracedChanges(applied, entry.time, {}, [&](const KeyChange& change) {
    const auto* const before = change.before.get();
    const auto* const after = change.after.get();
    if (auto lock = LockChange::Of(change.key, after)) return events.locks.push_back(*std::move(lock));
    if (!IsClientWrite(change, entry.time)) return;
    const bool is_write =
        !IsSameContent(before, after) && IsRevertible(change.key, before, after, operations.TraitsOf(change));
    events.has_write |= is_write;
    AddEvent(change, is_write, events);
  });
  return events;
}

}  // namespace metasrv::ctl
