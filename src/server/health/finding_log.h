#pragma once

#include <map>
#include <tuple>
#include <vector>

#include "server/health/findings.h"
#include "server/logging/logger.h"

namespace metasrv::server {

// Logs the beginning and the end of each finding, at its severity. A finding begins when two polls in a row have it, so
// that an election or a quick restart logs no error.
class FindingLog {
 public:
  // Both outlive this.
  FindingLog(Logger& log, const Site& site) : log_(log), site_(site) {}

  void OnPoll(const std::vector<Finding>& findings, Instant now);

 private:
  using Key = std::tuple<std::string_view, std::optional<std::uint64_t>, std::string>;
  struct Open {
    Finding finding;
    Instant since;
    bool is_logged = false;
  };

  void Write(const FindingCode& code, const std::string& rest);

  Logger& log_;
  const Site& site_;
  std::map<Key, Open> open_;
};

}  // namespace metasrv::server
