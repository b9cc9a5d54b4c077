#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "consensus/abilities.h"
#include "node/client_api.h"
#include "server/access/certificate.h"
#include "server/access/exposure.h"

namespace metasrv::server {

// The numbers of Enrolment and ReadOutcome are part of the peer protocol.
enum class Enrolment : std::uint8_t { kMember = 0, kWaiting = 1, kRemoved = 2 };
enum class StopState : std::uint8_t {
  kNone,
  kWaiting,  // it serves while the quorum needs it
  kStopping,
};
// Of a member's last linearizable read.
enum class ReadOutcome : std::uint8_t {
  kServed = 0,
  kUnknown = 1,
  kLeaderUnknown = 2,
  kUnconfirmed = 3,
  kBusy = 4,
  kStopped = 5,
  kTimedOut = 6
};

// A member as it describes itself: the only input of Diagnose. What an earlier release does not tell is 0 or empty.
// Its texts are only quoted to the operator.
struct HealthReport {
  // Known to the node that asks. A member that does not answer has nothing else.
  std::uint64_t id = 0;
  std::string address = {};
  Condition::Contact contact = Condition::Contact::kReported;  // release 1 answers without a report
  std::string silence = {};                                    // why it does not answer
  bool runs_upstream = false;                                  // it was not converted yet, and counts as silent

  std::string version = {};
  std::string revision = {};
  std::uint64_t uptime_ms = 0;

  std::optional<RoleName> role = {};  // none: the node has stopped
  std::uint64_t term = 0;
  std::set<std::uint64_t> voters = {};
  ClusterId cluster = {};
  std::optional<std::string> foreign_leader = {};  // leads another cluster that has this node as a member
  std::optional<std::string> foreign_join = {};    // an address in its `join` that leads to another cluster
  Enrolment enrolment = {};
  std::string waiting = {};  // why it is not a member, with the advice
  bool starting = false;
  StopState stop = {};
  ReadOutcome read = {};
  std::uint64_t entries = 0;
  std::uint64_t committed = 0;
  std::uint64_t applied = 0;
  bool installing = false;

  std::set<std::uint64_t> unreachable = {};  // members that have not answered its last polls
  std::set<std::uint64_t> asked_by = {};     // members whose polls have reached it lately

  std::string directory = {};
  DiskLevel disk = {};
  std::uint64_t sync_ms = 0;
  bool write_hangs = false;
  SpaceLevel space = {};
  std::string shortage = {};  // with the advice
  std::optional<std::string> file_error = {};
  bool quarantined = false;
  std::uint64_t disputes = 0;
  std::uint64_t repairs = 0;  // of a corrupt directory or state, within 24 hours

  std::uint64_t clock_ms = 0;  // its wall clock, since 1970
  std::uint64_t log_time_ms = 0;

  std::vector<access::Warning> access_warnings = {};
  access::Settings access_settings = {};
  std::vector<access::CertificateEnd> certificates = {};
  std::string archive_url = {};     // empty: the archive is off
  std::string archive_key_id = {};  // empty: it is not encrypted
  std::vector<access::Warning> archive_warnings = {};
  std::optional<std::string> left_behind = {};  // archived writes that the cluster lacks
  std::string restore_command = {};             // for them
  bool began_empty = false;                     // it has none of them

  [[nodiscard]] bool leads() const { return role == RoleName::kLeader; }
  [[nodiscard]] Abilities abilities() const;
};

// Empty unless the read has failed.
[[nodiscard]] const char* ReadErrorText(ReadOutcome outcome);

// The fields that a member sends. `archive` has only what a report needs.
[[nodiscard]] nlohmann::ordered_json ToJson(const HealthReport& report);
// `json`: the member's answer, parsed. A field that is missing or has another type counts as not told.
[[nodiscard]] HealthReport ReportOf(const node::MemberReport& member, const nlohmann::ordered_json& json);
[[nodiscard]] std::vector<HealthReport> ReportsOf(const std::vector<node::MemberReport>& answers);
// Null unless the member has answered with an object.
[[nodiscard]] nlohmann::ordered_json ParseAnswer(const node::MemberReport& member);

}  // namespace metasrv::server
