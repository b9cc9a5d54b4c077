#include "lifecycle/admission/open_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

namespace metasrv::lifecycle {
namespace {

constexpr std::size_t kFactCount = 9;
constexpr std::array kPlanNames = {"kConvert",
                                   "kAdoptFetchedState",
                                   "kOpen",
                                   "kRefetchState",
                                   "kRefill",
                                   "kRefuseLastCopy",
                                   "kRefuseRepeatedCorruption",
                                   "kRefuseUnreplaceable"};

// One row of the table in docs/internals/start.md: "yes", "no" or an empty cell for each fact, and then the plan.
using PlanRow = std::vector<std::string>;

std::vector<PlanRow> ReadPlanTable() {
  std::vector<PlanRow> rows;
  std::ifstream page(METASRV_SOURCE_DIR "/docs/internals/start.md");
  for (std::string line; std::getline(page, line);) {
    PlanRow row;
    std::istringstream cells(line);
    for (std::string cell; std::getline(cells, cell, '|');) row.push_back(cell);
    if (row.size() == kFactCount + 2 && row.back().starts_with(" `k")) rows.emplace_back(row.begin() + 1, row.end());
  }
  return rows;
}

TEST(OpenPlan, TheManualsTableGivesThePlanOfEveryCombinationOfFacts) {
  const std::vector<PlanRow> rows = ReadPlanTable();
  ASSERT_FALSE(rows.empty());
  for (unsigned bits = 0; bits < 1U << kFactCount; ++bits) {
    const auto holds = [bits](std::size_t fact) { return (bits >> fact & 1U) != 0; };
    const auto matches = [&](const PlanRow& row) {
      for (std::size_t fact = 0; fact < kFactCount; ++fact) {
        if (row[fact].contains(holds(fact) ? "no" : "yes")) return false;
      }
      return true;
    };
    const DirectoryFacts facts{holds(0), holds(1), holds(2), holds(3), holds(4), holds(5) ? kRepairsMax : 0,
                               holds(6), holds(7), holds(8)};
    const auto row = std::ranges::find_if(rows, matches);
    ASSERT_NE(row, rows.end()) << bits;
    EXPECT_EQ(row->back(), std::string(" `") + kPlanNames.at(static_cast<std::size_t>(PlanOpen(facts))) + "` ") << bits;
  }
}

}  // namespace
}  // namespace metasrv::lifecycle
