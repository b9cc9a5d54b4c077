#pragma once

#include <cstdint>
#include <vector>

namespace metasrv::sim {

// Counts the seeds that reach each coverage counter of this process. Does nothing in a build without coverage.
// sim/coverage/report.py reads the two profiles that result.
class ReachCounter {
 public:
  ReachCounter();
  // Writes the ordinary profile, and then overwrites each counter with its number of seeds. At exit, the process writes
  // these numbers as a second profile, to the file that METASIM_REACH_FILE names.
  ~ReachCounter();
  ReachCounter(const ReachCounter&) = delete;
  ReachCounter& operator=(const ReachCounter&) = delete;

  void OnSeedEnded();

 private:
  std::vector<std::uint64_t> executions_;  // the value of each counter when the last seed ended
  std::vector<std::uint64_t> seeds_;       // for each counter, the number of seeds that have increased it
};

}  // namespace metasrv::sim
