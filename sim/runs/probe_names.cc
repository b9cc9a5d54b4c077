#include "sim/runs/probe_names.h"

#include <set>

#include "common/check.h"
#include "sim/actors/faults/framework/all_faults.h"
#include "sim/base/probes.h"

namespace metasrv::sim {

const std::vector<std::string_view>& ProbeNames() {
  static const std::vector<std::string_view> kNames = [] {
    std::vector<std::string_view> names(SituationNames().begin(), SituationNames().end());
    for (const LimitRow& row : Limits()) names.push_back(row.name);
    for (const FaultKind* kind : AllFaults()) {
      names.push_back(kind->name);
      for (const std::string_view more : kind->more_probes) {
        if (!more.empty()) names.push_back(more);
      }
    }
    CHECK(std::set(names.begin(), names.end()).size() == names.size());
    return names;
  }();
  return kNames;
}

bool IsLimit(std::size_t index) {
  const std::size_t first = SituationNames().size();
  return index >= first && index < first + Limits().size();
}

}  // namespace metasrv::sim
