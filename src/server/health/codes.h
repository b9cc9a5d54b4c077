#pragma once

#include <array>
#include <string>
#include <string_view>

#include "admin.pb.h"

namespace metasrv::server {

// The kind of a health finding.
struct FindingCode {
  std::string_view name;  // released
  pb::Severity severity;
  // The page of the manual that says what to do, and after a `#` its section. By default it is the code's row.
  std::string_view runbook = {};

  friend bool operator==(const FindingCode&, const FindingCode&) = default;
};

[[nodiscard]] inline std::string RunbookOf(const FindingCode& code) {
  return code.runbook.empty() ? "reference/findings.md#`" + std::string(code.name) + "`" : std::string(code.runbook);
}

// Each code has a row in docs/reference/findings.md, which tests/e2e/findings_test.py checks.
namespace codes {
inline constexpr FindingCode kNoQuorum{"no_quorum", pb::SEVERITY_URGENT, "recover/lost-quorum.md"};
inline constexpr FindingCode kNoLeader{"no_leader", pb::SEVERITY_URGENT, "recover/runbooks.md#MetaNoLeader"};
inline constexpr FindingCode kLastQuorum{"last_quorum", pb::SEVERITY_URGENT, "recover/runbooks.md#MetaMemberMissing"};
inline constexpr FindingCode kHalfMigrated{"half_migrated", pb::SEVERITY_URGENT, "deploy/migrate.md"};
inline constexpr FindingCode kTwoVoters{"two_voters", pb::SEVERITY_NOTICE, "operate/add-node.md"};
inline constexpr FindingCode kNoAnswer{"no_answer", pb::SEVERITY_WARNING, "recover/runbooks.md#MetaMemberMissing"};
inline constexpr FindingCode kLinkDown{"link_down", pb::SEVERITY_WARNING};
inline constexpr FindingCode kNotMember{"not_member", pb::SEVERITY_URGENT, "recover/runbooks.md#MetaNodeNotServing"};
inline constexpr FindingCode kRemoved{"removed", pb::SEVERITY_URGENT, "operate/remove-node.md"};
inline constexpr FindingCode kNotReady{"not_ready", pb::SEVERITY_WARNING};
inline constexpr FindingCode kOtherCluster{"other_cluster", pb::SEVERITY_URGENT};
inline constexpr FindingCode kForeignJoin{"foreign_join", pb::SEVERITY_URGENT};
inline constexpr FindingCode kFilesLost{"files_lost", pb::SEVERITY_URGENT, "recover/export.md"};
inline constexpr FindingCode kLowSpace{"low_space", pb::SEVERITY_URGENT, "recover/runbooks.md#MetaDiskFull"};
inline constexpr FindingCode kDiskStalled{"disk_stalled", pb::SEVERITY_URGENT, "recover/runbooks.md#MetaDiskSlow"};
inline constexpr FindingCode kDiskSlow{"disk_slow", pb::SEVERITY_WARNING, "recover/runbooks.md#MetaDiskSlow"};
inline constexpr FindingCode kQuarantined{"quarantined", pb::SEVERITY_WARNING, "recover/runbooks.md#MetaStateWrong"};
inline constexpr FindingCode kRepaired{"repaired", pb::SEVERITY_NOTICE, "recover/corrupt-data.md"};
inline constexpr FindingCode kRepeatedCorruption{"repeated_corruption", pb::SEVERITY_URGENT, "recover/corrupt-data.md"};
inline constexpr FindingCode kStatesDiffer{"states_differ", pb::SEVERITY_URGENT,
                                           "recover/runbooks.md#MetaStateDisputed"};
inline constexpr FindingCode kNoReads{"no_reads", pb::SEVERITY_WARNING};
inline constexpr FindingCode kAtLimit{"at_limit", pb::SEVERITY_WARNING};
inline constexpr FindingCode kBusy{"busy", pb::SEVERITY_NOTICE, "operate/slow.md"};
inline constexpr FindingCode kInstalling{"installing", pb::SEVERITY_NOTICE};
inline constexpr FindingCode kUnapplied{"unapplied", pb::SEVERITY_NOTICE};
inline constexpr FindingCode kFarBehind{"far_behind", pb::SEVERITY_WARNING, "recover/runbooks.md#MetaMemberFarBehind"};
inline constexpr FindingCode kClocksDiffer{"clocks_differ", pb::SEVERITY_WARNING};
inline constexpr FindingCode kLogTimeAhead{"log_time_ahead", pb::SEVERITY_WARNING};
inline constexpr FindingCode kConfiguration{"configuration", pb::SEVERITY_NOTICE, "SECURITY.md"};
inline constexpr FindingCode kAccessDiffers{"access_differs", pb::SEVERITY_WARNING, "operate/passwords.md"};
inline constexpr FindingCode kCertificate{"certificate", pb::SEVERITY_WARNING};
inline constexpr FindingCode kCertificateExpires{"certificate_expires", pb::SEVERITY_WARNING,
                                                 "operate/certificates.md"};
inline constexpr FindingCode kCertificateExpiresSoon{"certificate_expires_soon", pb::SEVERITY_URGENT,
                                                     "operate/certificates.md"};
inline constexpr FindingCode kArchive{"archive", pb::SEVERITY_WARNING, "recover/runbooks.md#MetaArchiveBehind"};
inline constexpr FindingCode kArchivePredecessor{"archive_predecessor", pb::SEVERITY_URGENT, "recover/restore.md"};
inline constexpr FindingCode kArchiveAhead{"archive_ahead", pb::SEVERITY_WARNING, "recover/restore.md"};
inline constexpr FindingCode kArchivesDiffer{"archives_differ", pb::SEVERITY_WARNING, "recover/backup.md"};
inline constexpr FindingCode kVersionsDiffer{"versions_differ", pb::SEVERITY_NOTICE, "operate/upgrade.md"};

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
