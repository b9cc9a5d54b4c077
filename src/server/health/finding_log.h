#pragma once

#include <map>
#include <tuple>
#include <vector>

#include "common/time.h"
#include "server/health/findings.h"
#include "server/logger.h"

namespace metasrv::server {

// Logs when each health finding begins and ends, at the level of its severity. A finding is logged only after two
// consecutive polls have it, so that an election or a quick restart logs no error.
class FindingLog {
 public:
  // `log` and `site` outlive this object.
  FindingLog(Logger& log, const Site& site) : log_(log), site_(site) {}

  void OnPoll(const std::vector<Finding>& findings, Instant now);

 private:
  // Code, node and topic of a finding.
  using Key = std::tuple<std::string_view, std::optional<std::uint64_t>, std::string>;
  struct OpenFinding {
    Finding finding;
    Instant since;
    bool is_logged = false;
  };

  void Write(const FindingCode& code, const std::string& rest);

  Logger& log_;
  const Site& site_;
  std::map<Key, OpenFinding> open_;
};

}  // namespace metasrv::server
