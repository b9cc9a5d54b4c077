#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace metasrv::server {

// The severities are ordered and may be compared: a later one is worse.
enum class Severity : std::uint8_t {
  kNotice,   // a deliberate choice of the operator, or a transient state
  kWarning,  // the operator has to act
  kUrgent,   // clients are affected, or soon will be
};

[[nodiscard]] constexpr const char* ToString(Severity severity) {
  if (severity == Severity::kNotice) return "notice";
  return severity == Severity::kWarning ? "warning" : "urgent";
}

// The kind of a health finding: its released name and its severity.
struct FindingCode {
  std::string_view name;
  Severity severity;

  friend bool operator==(const FindingCode&, const FindingCode&) = default;
};

// Each code has a row in docs/reference/findings.md, which tests/e2e/findings_test.py checks.
namespace codes {
inline constexpr FindingCode kNoQuorum{"no_quorum", Severity::kUrgent};
inline constexpr FindingCode kNoLeader{"no_leader", Severity::kUrgent};
inline constexpr FindingCode kLastQuorum{"last_quorum", Severity::kUrgent};
inline constexpr FindingCode kHalfMigrated{"half_migrated", Severity::kUrgent};
inline constexpr FindingCode kTwoVoters{"two_voters", Severity::kNotice};
inline constexpr FindingCode kNoAnswer{"no_answer", Severity::kWarning};
inline constexpr FindingCode kLinkDown{"link_down", Severity::kWarning};
inline constexpr FindingCode kNotMember{"not_member", Severity::kUrgent};
inline constexpr FindingCode kRemoved{"removed", Severity::kUrgent};
inline constexpr FindingCode kNotReady{"not_ready", Severity::kWarning};
inline constexpr FindingCode kOtherCluster{"other_cluster", Severity::kUrgent};
inline constexpr FindingCode kForeignJoin{"foreign_join", Severity::kUrgent};
inline constexpr FindingCode kFilesLost{"files_lost", Severity::kUrgent};
inline constexpr FindingCode kLowSpace{"low_space", Severity::kUrgent};
inline constexpr FindingCode kDiskStalled{"disk_stalled", Severity::kUrgent};
inline constexpr FindingCode kDiskSlow{"disk_slow", Severity::kWarning};
inline constexpr FindingCode kQuarantined{"quarantined", Severity::kWarning};
inline constexpr FindingCode kRepaired{"repaired", Severity::kNotice};
inline constexpr FindingCode kRepeatedCorruption{"repeated_corruption", Severity::kUrgent};
inline constexpr FindingCode kStatesDiffer{"states_differ", Severity::kUrgent};
inline constexpr FindingCode kNoReads{"no_reads", Severity::kWarning};
inline constexpr FindingCode kAtLimit{"at_limit", Severity::kWarning};
inline constexpr FindingCode kBusy{"busy", Severity::kNotice};
inline constexpr FindingCode kInstalling{"installing", Severity::kNotice};
inline constexpr FindingCode kUnapplied{"unapplied", Severity::kNotice};
inline constexpr FindingCode kFarBehind{"far_behind", Severity::kWarning};
inline constexpr FindingCode kClocksDiffer{"clocks_differ", Severity::kWarning};
inline constexpr FindingCode kLogTimeAhead{"log_time_ahead", Severity::kWarning};
inline constexpr FindingCode kConfiguration{"configuration", Severity::kNotice};
inline constexpr FindingCode kAccessDiffers{"access_differs", Severity::kWarning};
inline constexpr FindingCode kCertificate{"certificate", Severity::kWarning};
inline constexpr FindingCode kCertificateExpires{"certificate_expires", Severity::kWarning};
inline constexpr FindingCode kCertificateExpiresSoon{"certificate_expires_soon", Severity::kUrgent};
inline constexpr FindingCode kArchive{"archive", Severity::kWarning};
inline constexpr FindingCode kArchivePredecessor{"archive_predecessor", Severity::kUrgent};
inline constexpr FindingCode kArchiveAhead{"archive_ahead", Severity::kWarning};
inline constexpr FindingCode kArchivesDiffer{"archives_differ", Severity::kWarning};
inline constexpr FindingCode kVersionsDiffer{"versions_differ", Severity::kNotice};

inline constexpr std::array kAll = {kNoQuorum,
                                    kNoLeader,
                                    kLastQuorum,
                                    kHalfMigrated,
                                    kTwoVoters,
                                    kNoAnswer,
                                    kLinkDown,
                                    kNotMember,
                                    kOtherCluster,
                                    kLowSpace,
                                    kDiskStalled,
                                    kDiskSlow,
                                    kQuarantined,
                                    kRepaired,
                                    kRepeatedCorruption,
                                    kStatesDiffer,
                                    kNoReads,
                                    kInstalling,
                                    kUnapplied,
                                    kFarBehind,
                                    kClocksDiffer,
                                    kLogTimeAhead,
                                    kConfiguration,
                                    kAccessDiffers,
                                    kCertificate,
                                    kArchive,
                                    kArchivePredecessor,
                                    kArchiveAhead,
                                    kArchivesDiffer,
                                    kRemoved,
                                    kNotReady,
                                    kForeignJoin,
                                    kFilesLost,
                                    kCertificateExpires,
                                    kCertificateExpiresSoon,
                                    kVersionsDiffer,
                                    kAtLimit,
                                    kBusy};
}  // namespace codes

}  // namespace metasrv::server
