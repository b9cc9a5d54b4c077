#pragma once

#include <string>
#include <vector>

#include "archive/catalog.h"

namespace metasrv::sim {

[[nodiscard]] inline std::vector<const archive::Interval*> IntervalsOf(const archive::Catalog& catalog) {
  std::vector<const archive::Interval*> intervals;
  for (const archive::History& history : catalog.histories) {
    for (const archive::Interval& interval : history.intervals) intervals.push_back(&interval);
  }
  return intervals;
}

[[nodiscard]] inline std::string Describe(const archive::Interval& interval) {
  return "history " + ShortName(interval.history()) + ", entries " + std::to_string(interval.from().index.value()) +
         " to " + std::to_string(interval.to.index.value());
}

}  // namespace metasrv::sim
