// Derives the findings about one member from that member's own report.
#include <algorithm>

#include "common/remedy_action.h"
#include "net/limit.h"
#include "server/health/findings.h"
#include "server/health/readiness.h"

namespace metasrv::server {
namespace {

constexpr std::uint64_t kDaySeconds = std::uint64_t{24} * 3600;
// A certificate is reported in the last part of its lifetime, and at most for a fixed time. Agents renew it when a
// third is left, so a short-lived certificate that is renewed in time is never reported.
constexpr std::uint64_t kExpiryWarningDivisor = 4;
constexpr std::uint64_t kExpiryWarningDays = 30;
constexpr std::uint64_t kExpiryUrgentDivisor = 12;
constexpr std::uint64_t kExpiryUrgentDays = 7;

class MemberChecker {
 public:
  explicit MemberChecker(const pb::Member& member) : id_(member.id()), report_(member.report()) {}

  std::vector<Finding> Run() {
    CheckLimitations();
    CheckLimits();
    CheckPastCorruption();
    CheckCertificates();
    if (!report_.foreign_join().empty()) {
      Add(codes::kForeignJoin, " ignores its `join`: it runs as another cluster than " + report_.foreign_join(),
          {Action::kBackUpOrCorrectJoin, SplitHostPort(report_.foreign_join()).value_or(Endpoint())});
    }
    return std::move(findings_);
  }

 private:
  using Action = Remedy::Action;

  void Add(const FindingCode& code, const std::string& predicate, Remedy remedy, std::string topic = {}) {
    findings_.push_back(
        {code, id_, "Node " + std::to_string(id_) + predicate + ".", std::move(remedy), std::move(topic)});
  }

  void CheckLimitations() {
    using enum Limitation;
    const Abilities abilities = report::AbilitiesOf(report_);
    if (report_.membership() == pb::MEMBERSHIP_REMOVED) {
      Add(codes::kRemoved, " was removed from its cluster, and still runs", {Action::kRejoin});
    } else if (abilities.Has(kNotMember)) {
      Add(codes::kNotMember, " does not count as a member yet",
          {.action = Action::kQuoted, .quote = report_.waiting()});
    }
    if (abilities.Has(kDiskFull) || abilities.Has(kLowSpace))
      Add(codes::kLowSpace, " is short of disk space",
          {.action = Action::kFreeSpace, .quote = report_.shortage() + "."});
    if (abilities.Has(kDiskStalled))
      Add(codes::kDiskStalled, "'s disk has not completed a write for ten seconds", {Action::kRepairStalledDisk});
    if (abilities.Has(kFilesLost))
      Add(codes::kFilesLost, " may lose its data at a restart: " + report_.file_error(), {Action::kExportRunning});
    if (abilities.Has(kQuarantined))
      Add(codes::kQuarantined, "'s state is corrupt and quarantined until a snapshot replaces it",
          {Action::kAwaitSnapshot});
    if (abilities.Has(kInstalling)) Add(codes::kInstalling, " is installing a snapshot", {Action::kWait});
    // Failed reads are reported only if they are the member's worst limitation. Otherwise the advice to check the link
    // to the leader would mislead.
    if (abilities.leads.cause == kReadFailed) {
      Add(codes::kNoReads, std::string(" serves no reads: ") + ReadErrorText(report_.read()),
          {Action::kCheckLeaderLink});
      if (report_.applied() < report_.committed())
        Add(codes::kUnapplied, " lags: " + DescribeLag(report_), {Action::kAwaitCatchUp});
    }
    const auto is_notice = [](const Finding& finding) { return finding.code.severity == pb::SEVERITY_NOTICE; };
    if (abilities.IsReady() || !std::ranges::all_of(findings_, is_notice)) return;
    Add(codes::kNotReady, " is not ready: " + ChecksOf(report_).front().second, {Action::kWait});
  }

  void CheckLimits() {
    for (const net::Limit limit : net::kLimits) {
      if (!report::Lists(report_.reached_limits(), std::to_underlying(limit))) continue;
      if (limit == net::Limit::kRequests) {
        Add(codes::kBusy, " has asked clients to try again, because too many requests were in progress",
            {Action::kRelieveLoad});
        continue;
      }
      Add(codes::kAtLimit, std::string(" turns clients away, because it has reached its limit of ") + ToString(limit),
          {limit == net::Limit::kWatches ? Action::kRaiseWatchLimit : Action::kRaiseConnectionLimit}, ToString(limit));
    }
  }

  // Reports past corruption, and past disagreements between the voters' states.
  void CheckPastCorruption() {
    if (report_.repairs() == 1) {
      Add(codes::kRepaired, " has met corrupt data within 24 hours",
          {.action = Action::kCheckDisk, .path = report_.directory()});
    } else if (report_.repairs() > 1) {
      Add(codes::kRepeatedCorruption,
          " has met corrupt data " + std::to_string(report_.repairs()) + " times in 24 hours",
          {.action = Action::kReplaceDisk, .path = report_.directory()});
    }
    if (report_.disputes() > 0) {
      Add(codes::kStatesDiffer, " has seen that the voters' states differed, and no majority agreed",
          {Action::kCompareStates});
    }
  }

  void CheckCertificates() {
    const std::uint64_t now = report_.clock_ms() / 1000;
    for (const pb::Certificate& certificate : report_.certificates()) {
      const std::uint64_t not_after = certificate.not_after();
      const std::uint64_t lifetime = not_after - std::min(certificate.not_before(), not_after);
      const std::uint64_t left = not_after - std::min(now, not_after);
      if (left > std::min(lifetime / kExpiryWarningDivisor, kExpiryWarningDays * kDaySeconds)) continue;
      const bool is_urgent = left <= std::min(lifetime / kExpiryUrgentDivisor, kExpiryUrgentDays * kDaySeconds);
      Add(is_urgent ? codes::kCertificateExpiresSoon : codes::kCertificateExpires,
          ", TLS: the certificate " + certificate.file() + (now < not_after ? " expires on " : " expired on ") +
              certificate.date(),
          {.action = Action::kRenewCertificate, .setting = certificate.setting()}, certificate.file());
    }
  }

  const std::uint64_t id_;
  const pb::MemberReport& report_;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> DiagnoseMember(const pb::Member& member) { return MemberChecker(member).Run(); }

}  // namespace metasrv::server
