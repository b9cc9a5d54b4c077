#include "sim/checkers/invariants/cascade_rules.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "sim/model/cascades.h"
#include "sim/model/operations.h"

namespace metasrv::sim {
namespace {

// A write that is expired on arrival takes a seq and leaves no record, so only the command tells whether it may have.
bool MayTakeSeq(const pb::Command& command) {
  bool may_take = command.has_seq_floor() || (command.has_upsert_kv() && !command.upsert_kv().value().has_delete_());
  VisitOperations(command, [&may_take](const meta::TxnOp& operation) {
    may_take |= operation.has_put() || operation.has_fetch_increase_u64() || operation.has_put_sequential() ||
                NeedsCascadeSwitch(operation);
  });
  return may_take;
}

}  // namespace

void CheckCascades(const ModelState& state, const std::string& where, Verdict& verdict) {
  std::set<std::string> links;
  std::set<std::string> needed_links;
  std::multimap<std::uint64_t, std::string> owners;
  for (const auto& [key, record] : state.records) {
    if (key.starts_with(kLinks)) links.insert(key);
    if (!record.meta().has_cascade_id()) continue;
    owners.emplace(record.meta().cascade_id(), key);
    if (record.meta().cascade_id() > record.seq()) verdict.Broken(kCascadeIdsStay, key + " " + where);
  }
  for (const auto& [key, record] : state.records) {
    if (!record.meta().has_owner_cascade_id()) continue;
    const std::uint64_t id = record.meta().owner_cascade_id();
    needed_links.insert(LinksOf(id) + key);
    if (owners.count(id) != 1 || owners.find(id)->second == key) verdict.Broken(kTargetsHaveOwners, key + " " + where);
  }
  std::vector<std::string> wrong;
  std::ranges::set_symmetric_difference(links, needed_links, std::back_inserter(wrong));
  if (wrong.empty()) return;
  verdict.Broken(kLinksMatchTargets, wrong.front() + (links.contains(wrong.front()) ? " is left " : " lacks ") + where);
}

void CheckCascadeChanges(const std::vector<ModelChange>& changes, const std::string& where, Verdict& verdict) {
  const ModelChange* last_write = nullptr;
  for (const ModelChange& change : changes) {
    if (!change.after) continue;
    const bool loses_own_id = OwnIdOf(change.before) && OwnIdOf(change.before) != OwnIdOf(change.after);
    if (loses_own_id || (OwnerIdOf(change.before) && !OwnerIdOf(change.after))) {
      verdict.Broken(kCascadeIdsStay, change.key + " " + where);
    }
    const bool follows_target = last_write != nullptr && last_write->after->seq() + 1 == change.after->seq() &&
                                change.key == LinksOf(OwnerIdOf(last_write->after).value_or(0)) + last_write->key;
    if (change.key.starts_with(kLinks) && !follows_target) verdict.Broken(kLinksTakeSeqs, change.key + " " + where);
    last_write = &change;
  }
}

void CheckSeqsTaken(const pb::Command& command, const std::vector<ModelChange>& changes, std::uint64_t before,
                    std::uint64_t after, const LogId& entry, Verdict& verdict) {
  const auto is_uncounted = [&](const ModelChange& change) {
    return change.after && (change.after->seq() <= before || change.after->seq() > after);
  };
  if (std::ranges::none_of(changes, is_uncounted) && (before == after || MayTakeSeq(command))) return;
  verdict.Broken(kLinksTakeSeqs, "the seq goes from " + std::to_string(before) + " to " + std::to_string(after) +
                                     " at " + ToString(entry));
}

}  // namespace metasrv::sim
