#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace metasrv::sim {

// The arguments of `metasim --serve`.
struct ServePlan {
  std::uint16_t port = 0;  // on the loopback interface; 0 picks a free port
  std::uint64_t seed = 1;
  std::vector<std::string> overrides;
  std::string mutant;
  std::string regressions_path;  // the file to which the page's "Keep" button appends a regression line
};

// Serves the HTML page of a run, and computes a new run for every click, until the process is terminated. Returns the
// exit status.
int Serve(const ServePlan& plan);

}  // namespace metasrv::sim
