#include "sim/checkers/disaster/log_chains.h"

#include <algorithm>
#include <string>

#include "common/prng.h"
#include "node/wire.h"

namespace metasrv::sim {
namespace {

std::uint64_t HashOf(const Entry& entry, std::uint64_t previous) {
  const std::uint64_t hash = Hash64(ToString(entry.id), previous);
  if (entry.kind == EntryKind::kNormal) return Hash64(*entry.payload, hash);
  if (entry.kind == EntryKind::kBlank) return hash;
  return Hash64(node::ToStored({entry.id, entry.id, *entry.membership}).SerializeAsString(), hash);
}

}  // namespace

void LogChains::Reset(NodeId machine, const std::optional<State>& state, std::span<const Entry> later_entries) {
  std::vector<Hash>& chain = chains_[machine];
  chain.clear();
  if (state && !states_.contains(*state)) {
    return verdict_.Broken(kOneHistoryIsServed,
                           Name(machine) + " has a state that no log gives, after " + ToString(state->first));
  }
  for (Hash hash = state ? states_.at(*state) : 0; hash != 0; hash = previous_.at(hash)) chain.push_back(hash);
  std::ranges::reverse(chain);
  for (const Entry& entry : later_entries) OnAppended(machine, entry);
}

void LogChains::BeginWith(const State& state) {
  Hash hash = 0;
  for (std::uint64_t index = 0; index <= state.first.index.value(); ++index) {
    const Hash next = MixHash(hash, state.second);
    previous_[next] = hash;
    hash = next;
  }
  states_[state] = hash;
}

void LogChains::OnAppended(NodeId machine, const Entry& entry) {
  std::vector<Hash>& chain = chains_[machine];
  if (chain.size() < entry.id.index.value()) {
    return verdict_.Broken(kAcknowledgedIsStored, Name(machine) + " stores " + ToString(entry.id) + " behind a gap");
  }
  chain.resize(entry.id.index.value());
  const Hash previous = chain.empty() ? 0 : chain.back();
  previous_[chain.emplace_back(HashOf(entry, previous))] = previous;
  newest_with_id_[entry.id] = chain.back();
}

void LogChains::OnFound(const State& state) {
  if (newest_with_id_.contains(state.first)) states_.try_emplace(state, newest_with_id_.at(state.first));
}

void LogChains::OnApplied(NodeId machine, const State& state) {
  if (!verdict_.failed()) states_[state] = chains_.at(machine).at(state.first.index.value());
}

void LogChains::ExpectPrefix(const Property& property, NodeId machine, LogIndex end, NodeId other) {
  const std::vector<Hash>& own = chains_[machine];
  const auto equal_end = static_cast<std::uint64_t>(std::ranges::mismatch(own, chains_[other]).in1 - own.begin());
  if (equal_end >= end.value()) return;
  verdict_.Broken(property, Name(machine) + " relies on " + std::to_string(end.value()) + " entries, and shares " +
                                std::to_string(equal_end) + " with " + Name(other));
}

}  // namespace metasrv::sim
