#include "sm/cascade.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include "sm/bulk/mass_deletion.h"
#include "sm/cascade_keys.h"

namespace metasrv::sm {
namespace {

// Opening a scan takes as long as reading this many rows, and a deep cascade opens one for each owner.
constexpr std::size_t kRowsPerScan = 32;

std::string_view TargetOf(std::string_view link) { return ParseLinkKey(link)->target; }

void DeleteTargets(Overlay& state, std::uint64_t id, OwnerStack& owners) {
  state.meter().Charge(kRowsPerScan, 0);
  const std::vector<std::string> links = state.LoadKeys(LinkKey(id, ""), UINT64_MAX);
  if (state.meter().is_exhausted()) return;
  std::vector<std::string_view> targets(links.size());
  std::ranges::transform(links, targets.begin(), TargetOf);
  state.Preload(targets);
  for (const std::string& link : links) {
    if (state.meter().is_exhausted()) return;
    DeleteTargetAndLink(state, id, link, owners);
  }
}

}  // namespace

SharedRecord ReplaceAndCascade(Overlay& state, std::string_view key, const SharedRecord& next, std::uint64_t time_ms) {
  SharedRecord prev = state.ReplaceRecord(key, next);
  const CascadeIds before = IdsOf(prev);
  if (const auto owner = IdsOf(next).owner; owner != before.owner) {
    if (before.owner) state.ReplaceRecord(LinkKey(*before.owner, key), nullptr);
    if (owner) {
      const auto link = std::make_shared<const Record>(state.NextSeq(), "", std::nullopt, time_ms);
      state.ReplaceRecord(LinkKey(*owner, key), link);
    }
  }
  if (next == nullptr && before.own) EndCascade(state, *before.own);
  return prev;
}

std::uint64_t DeleteKeys(Overlay& state, std::string_view prefix, std::uint64_t max) {
  if (state.bulk() != nullptr) return DeleteKeysInBulk(state, prefix, max);
  const std::vector<std::string> keys = state.LoadKeys(prefix, max);
  for (const std::string& key : keys) {
    if (state.meter().is_exhausted()) break;
    DeleteAndCascade(state, key);
  }
  return keys.size();
}

// A cycle needs no special care: an id that comes again has no links left.
void EndCascade(Overlay& state, std::uint64_t id) {
  for (OwnerStack owners = {id}; !owners.empty() && !state.meter().is_exhausted();) {
    const std::uint64_t last = owners.back();
    owners.pop_back();
    state.bulk() != nullptr ? DeleteTargetsInBulk(state, last, owners) : DeleteTargets(state, last, owners);
  }
}

void DeleteTargetAndLink(Overlay& state, std::uint64_t id, std::string_view key, OwnerStack& owners) {
  if (state.FindRecord(key) == nullptr) return;
  const std::string_view target = TargetOf(key);
  const CascadeIds ids = target.empty() ? CascadeIds() : IdsOf(state.FindRecord(target));
  if (ids.owner == id) {
    state.ReplaceRecord(target, nullptr);
    if (ids.own) owners.push_back(*ids.own);
  }
  state.ReplaceRecord(key, nullptr);
}

}  // namespace metasrv::sm
