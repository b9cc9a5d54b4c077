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

// Whether a node is a member of its cluster, waits to become one, or was removed. The numeric values of MembershipState
// and ReadOutcome are part of the peer protocol.
enum class MembershipState : std::uint8_t { kMember = 0, kWaiting = 1, kRemoved = 2 };
enum class StopState : std::uint8_t {
  kNone,
  kWaiting,  // asked to stop, but still serving because the quorum needs it
  kStopping,
};
// The outcome of a member's last linearizable read.
enum class ReadOutcome : std::uint8_t {
  kServed = 0,
  kUnknown = 1,
  kLeaderUnknown = 2,
  kUnconfirmed = 3,
  kBusy = 4,
  kStopped = 5,
  kTimedOut = 6
};

// A member's description of its own health, which is the only input of Diagnose. A field that the previous release does
// not send is 0 or empty. The texts are only shown to the operator, and never parsed.
struct HealthReport {
  // The polling node fills in this first group of fields. They are all that is known of a member that does not answer.
  std::uint64_t id = 0;
  std::string address = {};
  Condition::Contact contact = Condition::Contact::kReported;
  std::string no_answer_reason = {};  // why the member does not answer
  bool runs_upstream = false;         // not yet migrated; counts as not answering

  std::string version = {};
  std::string revision = {};
  std::uint64_t uptime_ms = 0;

  std::optional<RoleName> role = {};  // nullopt if the node has stopped
  std::uint64_t term = 0;
  std::set<std::uint64_t> voters = {};
  ClusterId cluster = {};
  std::optional<std::string> foreign_leader = {};  // the leader of another cluster that lists this node
  std::optional<std::string> foreign_join = {};    // an address in `join` that leads to another cluster
  MembershipState membership_state = {};
  std::string waiting = {};  // why the node is not a member, and what to do
  bool starting = false;
  StopState stop = {};
  ReadOutcome read = {};
  std::uint64_t entries = 0;  // the end of the log: last index plus one
  std::uint64_t committed = 0;
  std::uint64_t applied = 0;
  bool installing = false;

  std::set<std::uint64_t> unreachable = {};     // members that have not answered this member's last polls
  std::set<std::uint64_t> asked_by = {};        // members that have recently polled this member
  std::set<std::uint64_t> reached_limits = {};  // the values of each net::Limit that has lately refused a client

  std::string directory = {};
  DiskLevel disk = {};
  std::uint64_t sync_ms = 0;  // the median fsync latency; 0 if unknown
  bool write_hangs = false;   // a log write has been pending for an election timeout
  SpaceLevel space = {};
  std::string shortage = {};                   // describes a lack of disk space, and what to do
  std::optional<std::string> file_error = {};  // the error of the last FileProbe check
  bool quarantined = false;
  std::uint64_t disputes = 0;  // checkpoints at which the voters' states differed without a majority
  std::uint64_t repairs = 0;   // repairs of a corrupt directory or state in the last 24 hours

  std::uint64_t clock_ms = 0;     // the member's wall clock, since 1970
  std::uint64_t log_time_ms = 0;  // the log time of an entry that the member would propose now

  std::vector<access::Warning> access_warnings = {};
  access::Settings access_settings = {};
  std::vector<access::CertificateExpiry> certificates = {};
  std::string archive_url = {};     // empty if the archive is off
  std::string archive_key_id = {};  // empty if the archive is not encrypted
  std::vector<access::Warning> archive_warnings = {};
  std::optional<std::string> left_behind = {};  // describes archived writes that the cluster lacks
  std::string restore_command = {};             // the command that restores those writes
  bool began_empty = false;                     // the cluster has none of the archived history

  [[nodiscard]] bool leads() const { return role == RoleName::kLeader; }
  [[nodiscard]] Abilities abilities() const;
};

// Returns why a read has failed, or an empty string if it has not.
[[nodiscard]] const char* ReadErrorText(ReadOutcome outcome);

// Serializes the fields that a member sends. The JSON member `archive` gets only the fields that HealthReport has.
[[nodiscard]] nlohmann::ordered_json ToJson(const HealthReport& report);
// Builds a report from `json`, the member's parsed answer. A field that is missing or has the wrong type counts as not
// reported.
[[nodiscard]] HealthReport ReportOf(const node::MemberReport& member, const nlohmann::ordered_json& json);
[[nodiscard]] std::vector<HealthReport> ReportsOf(const std::vector<node::MemberReport>& answers);
// Returns the member's answer as JSON, or null unless the answer is a JSON object.
[[nodiscard]] nlohmann::ordered_json ParseAnswer(const node::MemberReport& member);

}  // namespace metasrv::server
