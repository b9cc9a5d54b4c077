#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>
#include <vector>

#include "node/client_api.h"
#include "server/access/exposure.h"

namespace metasrv::server {

// The values of HealthReport::stop.
inline constexpr const char* kWaitsToStop = "waiting";
inline constexpr const char* kStopping = "stopping";

// A member as it describes itself: the only input of Diagnose. What an earlier release does not tell is 0 or empty.
struct HealthReport {
  // Known to the node that asks. A member that does not answer has nothing else.
  std::uint64_t id = 0;
  std::string address;
  std::string silence;   // why it does not answer; empty: it does
  bool is_known = true;  // it tells how it is; the first release does not

  std::string version;
  std::string revision;
  std::uint64_t uptime_ms = 0;

  std::string state;
  std::uint64_t term = 0;
  std::set<std::uint64_t> voters;
  std::string cluster;
  std::string rival;       // leads another cluster that has this node as a member
  std::string waiting;     // why it does not count as a member yet, with the remedy
  std::string read_error;  // why it serves no linearizable read
  std::uint64_t entries = 0;
  std::uint64_t committed = 0;
  std::uint64_t applied = 0;
  bool installing = false;
  std::string stop = {};  // empty: it was not asked to stop

  std::set<std::uint64_t> unreachable;  // members that have not answered its last polls
  std::set<std::uint64_t> asked_by;     // members whose polls have reached it lately

  std::string directory;
  std::string disk;  // "ok", "slow" or "stalled"
  std::uint64_t sync_ms = 0;
  std::string shortage;
  bool quarantined = false;
  std::uint64_t disputes = 0;
  std::uint64_t repairs = 0;  // of a corrupt directory or state, within 24 hours

  std::uint64_t clock_ms = 0;  // its wall clock, since 1970
  std::uint64_t log_time_ms = 0;

  std::vector<access::Warning> access_warnings;
  std::string archive_url;     // empty: the archive is off
  std::string archive_key_id;  // empty: it is not encrypted
  std::vector<access::Warning> archive_warnings;
  std::string left_behind = {};      // archived writes that the cluster lacks; empty: none
  std::string restore_command = {};  // for them
  bool began_empty = false;          // it has none of them
};

// The fields that a member sends. `archive` has only what a report needs.
[[nodiscard]] nlohmann::ordered_json ToJson(const HealthReport& report);
// `json`: the member's answer, parsed. A field that is missing or has another type counts as not told.
[[nodiscard]] HealthReport ReportOf(const node::MemberReport& member, const nlohmann::ordered_json& json);
[[nodiscard]] std::vector<HealthReport> ReportsOf(const std::vector<node::MemberReport>& answers);
// Null unless the member has answered with an object.
[[nodiscard]] nlohmann::ordered_json ParseAnswer(const node::MemberReport& member);

}  // namespace metasrv::server
