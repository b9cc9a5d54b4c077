#include "io/sim/sim_names.h"

#include <algorithm>

namespace metasrv::io {
namespace {

template <class Map>
typename Map::mapped_type ValueOrEmpty(const Map& map, const typename Map::key_type& key) {
  const auto found = map.find(key);
  return found == map.end() ? typename Map::mapped_type() : found->second;
}

}  // namespace

void SimNames::ClearFaults() {
  resolvers_.clear();
  stale_.clear();
}

SimNames::Answer SimNames::LookUp(Actor requester, const std::string& host, std::optional<NodeId> owner) const {
  const Key key = KeyOf(requester, host);
  if (const auto cached = ValueOrEmpty(stale_, key)) return {.delay = {}, .machines = {*cached}};
  Answer answer = ValueOrEmpty(resolvers_, NodeId(requester.node));
  if (answer.is_down || answer.returns_nxdomain || !owner) return answer;
  answer.machines = ValueOrEmpty(extra_addresses_, host);
  answer.machines.push_back(*owner);
  return answer;
}

}  // namespace metasrv::io
