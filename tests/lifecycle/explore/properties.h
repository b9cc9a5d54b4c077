#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/lifecycle/explore/world.h"

namespace metasrv::test {

// Checks the properties of README.md for one run, and keeps the history that they need. It is copied with each state of
// the search. Each check returns the violated property, or nullopt.
class Properties {
 public:
  // Called after every action.
  [[nodiscard]] std::optional<std::string> CheckSafety(const World& world);
  // Called when the world has become idle. `losses` is the number of directories or states that this run has lost.
  [[nodiscard]] std::optional<std::string> CheckLiveness(const World& world, int losses, bool was_moved) const;

  [[nodiscard]] bool has_fork() const { return !parents_.empty(); }

 private:
  [[nodiscard]] std::optional<std::string> CheckProcess(const Machine& machine);
  [[nodiscard]] std::optional<std::string> CheckForks() const;

  ClusterId original_cluster_;
  std::map<ClusterId, std::vector<LogId>> committed_;
  std::map<std::pair<ClusterId, Term>, Endpoint> leaders_;
  // For each fork: its parent cluster, and the log that it inherited.
  std::map<ClusterId, std::pair<ClusterId, std::vector<LogId>>> parents_;
};

}  // namespace metasrv::test
