#include "ctl/offline/history/checked_undo.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "common/escape.h"
#include "common/result.h"
#include "ctl/offline/catalog/consistency.h"
#include "ctl/offline/catalog/table_record.h"
#include "ctl/offline/history/databend_rules.h"
#include "ctl/offline/history/sql_advice.h"
#include "ctl/offline/terminal/progress.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kNamedInRefusalMax = 10;

const std::string* ValueOf(const meta::SeqV* record) { return record == nullptr ? nullptr : &record->data(); }

bool IsTableOrDatabase(std::string_view key) {
  return key.starts_with(kTableRecords) || key.starts_with(kDatabaseRecords);
}

}  // namespace

std::string KeyCount(std::size_t count) { return std::to_string(count) + (count == 1 ? " key" : " keys"); }

bool CheckedUndo::FitsOneTransaction(std::span<const KeyWrite> writes) {
  return writes.empty() || UndoWrites::CountWithin(writes, kSingleTransactionLimit) == writes.size();
}

Refusable<> CheckedUndo::Check() {
  RETURN_IF_ERROR(OrderIdLists());
  RETURN_IF_ERROR(ReadLiveKeys());
  RETURN_IF_ERROR(CheckFiles());
  if (plan_.doubt) return std::unexpected(RefuseDoubt(*plan_.doubt));
  if (!conflicts_.empty()) return std::unexpected(RefuseConflicts());
  if (!plan_.dependents.empty()) return std::unexpected(RefuseDependents());
  RETURN_IF_ERROR(CheckCatalog());
  RETURN_IF_ERROR(writes_.Prepare(cluster_, std::move(pending_), std::move(owners_)));
  if (!writes_.obstacles().empty()) return std::unexpected(RefuseObstacles());
  if (FitsOneTransaction(writes_.cycles())) return {};
  return std::unexpected(Refuse(Refusal::kCascades, "it has " + KeyCount(writes_.cycles().size()) +
                                                        " that depend on each other as owners and targets, and so need "
                                                        "one transaction, but exceed it (20,000 keys or 8 MiB)"));
}

CommandResult CheckedUndo::Fetch(const std::set<std::string>& keys) {
  return cluster_.ReadEach(std::vector<std::string_view>(std::from_range, keys),
                           [this](const std::string& key, const meta::SeqV* record) {
                             fetched_[key] = record == nullptr ? std::nullopt : std::optional(*record);
                           });
}

const meta::SeqV* CheckedUndo::Fetched(const std::string& key) const {
  const auto found = fetched_.find(key);
  return found != fetched_.end() && found->second ? &*found->second : nullptr;
}

// Databend takes the last id of a list for the object of that name. A drop does not write the list, but later objects
// of the same name have extended it.
CommandResult CheckedUndo::OrderIdLists() {
  std::map<std::string, const KeyUndo*> names;  // by the key of the list
  for (const auto& [key, undo] : plan_.keys) {
    const auto list = undo.old == nullptr || undo.IsRewrite() ? std::nullopt : IdListKeyOf(key);
    if (list && !plan_.keys.contains(*list)) names[*list] = &undo;
  }
  RETURN_IF_ERROR(Fetch(std::set<std::string>(std::from_range, std::views::keys(names))));
  for (const auto& [key, name] : names) {
    const meta::SeqV* const live = Fetched(key);
    const auto ordered = live == nullptr ? std::nullopt : IdListEndingWith(live->data(), name->old->data());
    if (!ordered) continue;
    meta::SeqV record = *live;
    record.set_data(*ordered);
    plan_.keys[key] = {.old = std::make_shared<const meta::SeqV>(std::move(record)),
                       .written = std::make_shared<const meta::SeqV>(*live),
                       .object = name->object,
                       .is_revertible = true};
  }
  return {};
}

CommandResult CheckedUndo::ReadLiveKeys() {
  std::vector<std::string_view> keys;
  for (const auto& [id, owner] : plan_.owners) keys.push_back(owner.key);
  RETURN_IF_ERROR(cluster_.ReadEach(
      keys, [this](const std::string& key, const meta::SeqV* record) { owners_[key] = LiveHead::Of(record); }));
  Progress progress(terminal_, "Reading the cluster: ", "keys");
  const auto done = [&] {
    return std::optional(static_cast<double>(progress.lines()) / static_cast<double>(plan_.keys.size()));
  };
  keys.assign_range(std::views::keys(plan_.keys));
  return cluster_.ReadEach(keys, [&](const std::string& key, const meta::SeqV* record) {
    const KeyWrite write = KeyWrite::Of(plan_, key, record, owners_, terminal_.clock.WallNow());
    if (write.undo->IsRewrite()) {
      if (write.has_old_value && record != nullptr) rewritten_.push_back(write);
    } else if (write.status != KeyUndo::Status::kReverted) {
      (write.status == KeyUndo::Status::kPending ? pending_ : conflicts_).push_back(write);
    }
    if (key.starts_with(kTableRecords) && (record == nullptr || !DropTimeOf(key, record->data()).empty()))
      dropped_tables_.insert(key);
    progress.Advance(done);
  });
}

// This check precedes that of the conflicts, because time travel does not go behind a vacuum either.
Refusable<> CheckedUndo::CheckFiles() {
  std::vector<const KeyWrite*> objects;
  std::set<std::string> marks;
  const auto tenant_of = [](const KeyWrite& write) { return write.undo->object.value_or(ObjectName()).tenant; };
  for (const std::vector<KeyWrite>* writes : {&pending_, &conflicts_}) {
    for (const KeyWrite& write : *writes) {
      if (!IsTableOrDatabase(*write.key) || write.undo->old == nullptr) continue;
      objects.push_back(&write);
      if (write.key->starts_with(kTableRecords)) marks.insert(LeastVisibleTimeKeyOf(*write.key));
      if (!tenant_of(write).empty()) marks.insert(WatermarkKeyOf(tenant_of(write)));
    }
  }
  RETURN_IF_ERROR(Fetch(marks));
  // If an object's tenant is unknown, the latest watermark of all tenants counts.
  std::string any_watermark;
  if (std::ranges::any_of(objects, [&](const KeyWrite* write) { return tenant_of(*write).empty(); })) {
    RETURN_IF_ERROR(cluster_.List(WatermarkKeyOf(""), [&](const meta::StreamItem& item) -> CommandResult {
      any_watermark = std::max(any_watermark, VacuumTimeIn(&item.value()));
      return {};
    }));
  }
  for (const KeyWrite* write : objects) {
    const std::string& key = *write->key;
    const std::string tenant = tenant_of(*write);
    const VacuumMarks passed{key.starts_with(kTableRecords) ? VacuumTimeIn(Fetched(LeastVisibleTimeKeyOf(key))) : "",
                             tenant.empty() ? any_watermark : VacuumTimeIn(Fetched(WatermarkKeyOf(tenant))),
                             write->undo->is_vacuumed};
    const std::string why = WhyFilesAreGone(key, *write->undo->old, write->undo->written.get(), passed);
    if (why.empty()) continue;
    Refusal refusal = Refuse(Refusal::kVacuumed, "the files of " + Printable(KeyWithName(key, write->undo->object)) +
                                                     " may be gone: " + Printable(why));
    refusal.keys = {key};
    return std::unexpected(std::move(refusal));
  }
  return {};
}

// The rules follow references from record to record, so each round fetches those that the one before has missed.
Refusable<> CheckedUndo::CheckCatalog() {
  const auto pending = [this](const std::string& key) -> const KeyWrite* {
    const auto found = std::ranges::lower_bound(
        pending_, key, {}, [](const KeyWrite& write) -> const auto& { return *write.key; });
    return found != pending_.end() && *found->key == key ? &*found : nullptr;
  };
  std::set<std::string> missed;
  const auto live = [&](const std::string& key) {
    if (!fetched_.contains(key)) missed.insert(key);
    return ValueOf(Fetched(key));
  };
  const auto was_deleted = [this](const std::string& key) { return plan_.deleted_records.contains(key); };
  const CatalogView before{[&](const std::string& key) {
                             const KeyWrite* const write = pending(key);
                             return write != nullptr ? ValueOf(write->live_value()) : live(key);
                           },
                           was_deleted};
  const CatalogView after{[&](const std::string& key) {
                            const KeyWrite* const write = pending(key);
                            return write != nullptr ? ValueOf(write->value) : live(key);
                          },
                          [&](const std::string& key) { return was_deleted(key) || pending(key) != nullptr; }};
  std::map<std::string, std::string> broken;  // a key that breaks each rule
  do {
    RETURN_IF_ERROR(Fetch(std::exchange(missed, {})));
    broken.clear();
    for (const KeyWrite& write : pending_) {
      for (std::string& rule : RulesBrokenBy(*write.key, before, after)) broken.emplace(std::move(rule), *write.key);
    }
  } while (!missed.empty());
  if (broken.empty()) return {};
  Refusal refusal = Refuse(Refusal::kInconsistent, "Databend's records would no longer agree. Afterwards");
  refusal.text.back() = ':';
  for (const auto& [rule, key] : broken | std::views::take(kNamedInRefusalMax)) {
    refusal.text += "\n  " + Printable(rule);
    refusal.keys.push_back(key);
  }
  return std::unexpected(std::move(refusal));
}

// Each commit and each change of a table list writes the record of a table or a database, so those have no guard. Their
// drop also changes a name, which has one.
void CheckedUndo::AddGuards(std::size_t count_max, meta::TxnRequest& transaction) const {
  auto guarded = fetched_ | std::views::filter([](const auto& one) { return !IsTableOrDatabase(one.first); });
  for (const auto& [key, record] : guarded | std::views::take(count_max))
    AddSeqCondition(transaction, key, record ? record->seq() : 0);
}

Refusal CheckedUndo::Refuse(std::string_view reason, const std::string& because) const {
  return {reason, plan_.name + " cannot be undone, because " + because + "."};
}

Refusal CheckedUndo::RefuseDoubt(const Statement::Doubt& doubt) const {
  Refusal refusal = Refuse(Refusal::kUncertain, "the bounds of its statement are uncertain: " + DoubtText(doubt));
  if (doubt.other != LogIndex()) refusal.entries = {doubt.other};
  for (const auto& [key, table] : plan_.present_names) {
    if (key.starts_with(kTableRecords) && !dropped_tables_.contains(key) && !plan_.keys.at(key).is_flashed_back)
      AdviseTimeTravel(table, doubt.earlier_snapshot_time, doubt.other, refusal);
  }
  AdviseOldRows({}, refusal);
  return refusal;
}

Refusal CheckedUndo::RefuseConflicts() const {
  Refusal refusal = Refuse(Refusal::kConflict, KeyCount(conflicts_.size()) + " changed since");
  for (const KeyWrite& write : conflicts_ | std::views::take(kNamedInRefusalMax)) {
    const auto& later = write.undo->later;
    refusal.text += "\n  " + Printable(KeyWithName(*write.key, write.undo->object)) +
                    (later ? ": by entry " + std::to_string(later->value()) : ": after the end of the history");
    refusal.keys.push_back(*write.key);
  }
  if (plan_.later_count > 0)
    refusal.text += "\nLater entries that wrote its keys (" + std::to_string(plan_.later_count) + "):";
  for (const EntryStamp& entry : plan_.later_entries | std::views::take(kNamedInRefusalMax)) {
    refusal.text += "\n  " + entry.Text();
    refusal.entries.push_back(entry.index);
  }
  AdviseOldRows({}, refusal);
  AdviseOnNames(refusal);
  return refusal;
}

Refusal CheckedUndo::RefuseDependents() const {
  Refusal refusal =
      Refuse(Refusal::kDependents, "that would orphan " + KeyCount(plan_.dependents.size()) + " written since");
  for (const auto& [key, object, needs, entry] : plan_.dependents | std::views::take(kNamedInRefusalMax)) {
    refusal.text += "\n  " + Printable(KeyWithName(key, object)) + " needs " + Printable(needs) + ": " + entry.Text();
    refusal.keys.push_back(key);
    refusal.entries.push_back(entry.index);
  }
  AdviseOnNames(refusal);
  return refusal;
}

Refusal CheckedUndo::RefuseObstacles() const {
  Refusal refusal = Refuse(Refusal::kCascades, "of the cascades of " + KeyCount(writes_.obstacles().size()));
  for (const std::string& obstacle : writes_.obstacles() | std::views::take(kNamedInRefusalMax))
    refusal.text += "\n  " + Printable(obstacle);
  refusal.text += "\nAn owner with a time to live is a lease, and never comes back.";
  return refusal;
}

void CheckedUndo::AdviseOldRows(const ObjectFilter& only, Refusal& refusal) const {
  for (const auto& [key, name] : plan_.present_names) {
    if (!key.starts_with(kTableRecords) || dropped_tables_.contains(key)) continue;
    if (only.kind == kTableKind && only.name != name.name && only.name != name.FullName()) continue;
    const KeyUndo& undo = plan_.keys.at(key);
    const auto old = TableRecord::Of(undo.old.get());
    const auto written = TableRecord::Of(undo.written.get());
    if (!old || !written || old->snapshot == written->snapshot || refusal.sql.size() >= kNamedInRefusalMax) continue;
    const LogIndex first = plan_.entries.front().index;
    if (old->snapshot.empty()) {
      refusal.text += "\nBefore entry " + std::to_string(first.value()) + ", " + Printable(name.Text()) + " was empty.";
    } else if (undo.is_flashed_back) {
      refusal.text += "\nTime travel no longer finds the old rows of " + Printable(name.Text()) +
                      ", because it has returned to an earlier snapshot. They are in " + Printable(old->snapshot) + ".";
      if (undo.latest) refusal.rewind = {key, name, first, *undo.latest};
    } else {
      AdviseTimeTravel(name, old->SnapshotTime(), first, refusal);
    }
  }
}

void CheckedUndo::AdviseOnNames(Refusal& refusal) const {
  const auto name_of = [this](const KeyWrite& write) -> const ObjectName* {
    const auto found = plan_.present_names.find(*write.key);
    const bool had_id = write.undo->old != nullptr && IdListKeyOf(*write.key);
    return had_id && found != plan_.present_names.end() ? &found->second : nullptr;
  };
  for (const KeyWrite& write : pending_) {
    const ObjectName* const name = write.undo->written != nullptr ? name_of(write) : nullptr;
    if (name != nullptr && plan_.is_statement) AdviseRenamingAndUndrop(*name, refusal);
  }
  // The newcomer has also extended the name's id list, and its renaming takes that back.
  const auto taken = std::ranges::find_if(conflicts_, [&](const KeyWrite& write) {
    return name_of(write) != nullptr && write.undo->written == nullptr && write.live.seq != 0;
  });
  if (taken == conflicts_.end() || !plan_.dependents.empty()) return;
  const auto is_of_name = [&](const KeyWrite& write) {
    return write.key == taken->key || *write.key == IdListKeyOf(*taken->key);
  };
  if (std::ranges::all_of(conflicts_, is_of_name)) AdviseRenaming(*name_of(*taken), refusal);
}

}  // namespace metasrv::ctl
