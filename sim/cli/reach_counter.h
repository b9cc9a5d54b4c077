#pragma once

#include <cstdint>
#include <vector>

namespace metasrv::sim {

// Counts the seeds that reach each coverage counter of this process. Does nothing in a build without coverage.
// sim/coverage/report.py reads the two profiles that result.
class ReachCounter {
 public:
  ReachCounter();
  // Writes the ordinary profile. The profile that the process writes at its exit, to the file that
  // METASIM_REACH_FILE names, has numbers of seeds in place of numbers of executions.
  ~ReachCounter();
  ReachCounter(const ReachCounter&) = delete;
  ReachCounter& operator=(const ReachCounter&) = delete;

  void OnSeedEnded();

 private:
  std::vector<std::uint64_t> executions_;  // when the last seed ended
  std::vector<std::uint64_t> seeds_;
};

}  // namespace metasrv::sim
