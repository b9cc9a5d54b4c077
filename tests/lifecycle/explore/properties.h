#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/lifecycle/explore/world.h"

namespace metasrv::test {

// What has happened in one run, and the properties that speak about it. A value. The checks return what is broken.
class Properties {
 public:
  // After every action.
  [[nodiscard]] std::optional<std::string> CheckSafety(const World& world);
  // When nothing happens any more. `losses`: of directories in this run.
  [[nodiscard]] std::optional<std::string> CheckLiveness(const World& world, int losses, bool was_moved) const;

  [[nodiscard]] bool has_fork() const { return !parents_.empty(); }

 private:
  [[nodiscard]] std::optional<std::string> CheckProcess(const Machine& machine);
  [[nodiscard]] std::optional<std::string> CheckForks() const;

  ClusterId first_;
  std::map<ClusterId, std::vector<LogId>> committed_;
  std::map<std::pair<ClusterId, Term>, Endpoint> leaders_;
  std::map<ClusterId, std::pair<ClusterId, std::vector<LogId>>>
      parents_;  // of each fork, and the log that it took over
};

}  // namespace metasrv::test
