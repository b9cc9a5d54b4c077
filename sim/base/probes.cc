#include "sim/base/probes.h"

#include <map>

#include "common/check.h"
#include "sim/base/fault_kind.h"

namespace metasrv::sim {

const std::vector<std::string_view>& ProbeNames() {
  static const std::vector<std::string_view> kNames = [] {
    std::vector<std::string_view> names = {
#define X(name) #name,
        METASIM_PROBES(X)
#undef X
    };
    for (const LimitRow& row : Limits()) names.push_back(row.name);
    for (const FaultKind* kind : AllFaults()) {
      names.push_back(kind->name);
      for (const std::string_view more : kind->more_probes) {
        if (!more.empty()) names.push_back(more);
      }
    }
    return names;
  }();
  return kNames;
}

bool IsLimit(std::size_t index) {
  constexpr auto kFirst = static_cast<std::size_t>(Probe::kCount);
  return index >= kFirst && index < kFirst + Limits().size();
}

const LimitRow* Probes::FindExcuse(const Failure& failure) const {
  for (const LimitRow& row : Limits()) {
    if ((*this)[row.limit] > 0 && row.excuses != nullptr && row.excuses(failure)) return &row;
  }
  return nullptr;
}

std::size_t Probes::PlaceOf(std::string_view name) {
  static const std::map<std::string_view, std::size_t> kIndexByName = [] {
    std::map<std::string_view, std::size_t> indexes;
    for (std::size_t i = 0; i < ProbeNames().size(); ++i) CHECK(indexes.emplace(ProbeNames()[i], i).second);
    return indexes;
  }();
  const auto found = kIndexByName.find(name);
  CHECK(found != kIndexByName.end());
  return found->second;
}

}  // namespace metasrv::sim
