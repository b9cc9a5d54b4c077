#include "server/health/findings.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "common/remedy_action.h"
#include "consensus/fitness.h"
#include "server/health/access_findings.h"
#include "server/health/migration.h"
#include "server/knobs.h"

namespace metasrv::server {
namespace {

using report::AbilitiesOf;
using report::IsForeign;
using report::Leads;
using report::Lists;

// Clocks that differ by this much are reported. The reported times are comparable, because all members are asked at
// once, with a timeout of one second.
constexpr std::uint64_t kClocksApartMs = 3000;
// A member with a shorter uptime may still be listed as unreachable by the others, whose polls have not caught up.
constexpr std::uint64_t kPollsCatchUpMs = 10'000;

// Returns a text such as "1, 2, 3".
std::string IdList(const std::vector<std::uint64_t>& ids) {
  std::string list;
  for (const std::uint64_t id : ids) list += (list.empty() ? "" : ", ") + std::to_string(id);
  return list;
}

std::string MemberName(const pb::Member& member) { return "Node " + std::to_string(member.id()); }

ClusterId ReportedCluster(const pb::Member& member) { return ClusterId(member.report().cluster()); }

// Returns the cluster in which most of `members` are voters. A tie goes to the cluster that lists more of them as
// voters. Learners do not count, because an empty node joins any cluster. Returns 0 if no member has data.
ClusterId ClusterOf(const report::Members& members) {
  std::map<ClusterId, std::pair<std::size_t, std::ptrdiff_t>> sizes;
  for (const pb::Member& member : members) {
    if (member.report().voters().empty()) continue;
    auto& [count, voters] = sizes[ReportedCluster(member)];
    if (Lists(member.report().voters(), member.id())) ++count;
    const auto is_voter = [&](const pb::Member& other) { return Lists(member.report().voters(), other.id()); };
    voters = std::max(voters, std::ranges::count_if(members, is_voter));
  }
  const auto largest = std::ranges::max_element(sizes, {}, [](const auto& size) { return size.second; });
  return largest == sizes.end() ? ClusterId() : largest->first;
}

// Returns the member that knows the newest membership of `cluster`: the leader, or else the member with the highest
// term. Returns null if no member of `cluster` has reported.
const pb::Member* BestInformed(const report::Members& members, ClusterId cluster) {
  const pb::Member* best = nullptr;
  for (const pb::Member& member : members) {
    if (!member.has_report() || IsForeign(member, cluster)) continue;
    const bool is_better =
        best == nullptr || Leads(member) || (!Leads(*best) && member.report().term() > best->report().term());
    if (is_better) best = &member;
  }
  return best;
}

// Collects the findings for one set of member reports. It implements Diagnose.
class ClusterChecker {
 public:
  explicit ClusterChecker(const report::Members& members) : members_(members), cluster_(ClusterOf(members)) {}

  Diagnosis Run() {
    const bool knows_voters = informed_ != nullptr && !informed_->report().voters().empty();
    const bool has_outage = knows_voters && !CheckQuorum();
    for (const pb::Member& member : members_) {
      if (CheckPresence(member, has_outage)) CheckMember(member, has_outage);
    }
    AddWarnings([](const pb::MemberReport& report) { return report.access_warnings(); }, codes::kConfiguration,
                codes::kCertificate);
    AddWarnings([](const pb::MemberReport& report) { return report.archive().warnings(); }, codes::kArchive,
                codes::kArchive);
    if (auto differences = CompareAccess(members_)) findings_.push_back(*std::move(differences));
    CheckArchiveHistory();
    CheckArchiveSettings();
    CheckVersions();
    CheckClocks();
    std::ranges::stable_sort(findings_, std::greater(), [](const Finding& finding) { return finding.code.severity; });
    return {verdict_, std::move(findings_)};
  }

 private:
  using Action = Remedy::Action;

  void Add(const FindingCode& code, std::string text, Remedy remedy, std::optional<std::uint64_t> node = {},
           std::string topic = {}) {
    findings_.push_back({code, node, std::move(text), std::move(remedy), std::move(topic)});
  }

  // Adds a finding if `member` is unreachable or in another cluster. Returns whether it has
  // reported as a member of this cluster.
  bool CheckPresence(const pb::Member& member, bool has_outage) {
    const std::string located = MemberName(member) + " at " + member.address();
    if (!member.has_report()) {
      const bool can_remove = !has_outage && informed_ != nullptr;
      Add(codes::kNoAnswer, located + " does not answer: " + member.silence() + ".",
          can_remove ? Remedy{.action = Action::kStartOrRemoveMember, .node = NodeId(member.id())}
                     : Remedy{Action::kStartMember},
          member.id());
    } else if (IsForeign(member, cluster_) && member.report().membership() != pb::MEMBERSHIP_MEMBER) {
      findings_.push_back(DiagnoseMember(member).front());
    } else if (IsForeign(member, cluster_)) {
      Add(codes::kOtherCluster,
          located + " runs as another cluster: it does not have this one's data, and has no vote here.",
          {Action::kBackUpAndJoin}, member.id());
    }
    return member.has_report() && !IsForeign(member, cluster_);
  }

  // Adds the findings about the quorum. Sets the verdict, and returns whether the cluster has a quorum and a leader.
  bool CheckQuorum() {
    const auto voters = static_cast<std::size_t>(informed_->report().voters_size());
    const std::size_t majority = voters / 2 + 1;
    std::size_t present = 0;
    std::size_t working = 0;
    bool serves_reads = false;
    for (const pb::Member& member : members_) {
      const Abilities abilities = AbilitiesOf(member);
      if (!Lists(informed_->report().voters(), member.id()) || IsForeign(member, cluster_)) continue;
      if (member.has_report() && !abilities.Has(Limitation::kNotMember)) ++present;
      if (abilities.MayAcknowledge()) ++working;
      serves_reads |= abilities.reads.yes();
    }
    const Abilities leader = AbilitiesOf(*informed_);
    const bool takes_writes = working >= majority && !leader.acknowledges.no() && !leader.Has(Limitation::kLowSpace);
    if (Leads(*informed_) && present >= majority && (takes_writes || serves_reads))
      verdict_ = takes_writes ? pb::VERDICT_SERVING : pb::VERDICT_READS_ONLY;
    const std::string count = "Only " + std::to_string(working) + " of " + std::to_string(voters) +
                              (working == present ? " voters answer" : " voters can store entries");
    if (present >= majority && !Leads(*informed_)) {
      Add(codes::kNoLeader, "No node leads at the moment: reads and writes wait.",
          {working < majority ? Action::kRepairVoters : Action::kAwaitElection});
    } else if (working < majority) {
      Add(codes::kNoQuorum,
          count + (verdict_ == pb::VERDICT_DOWN ? ": nothing can be written or read." : ": nothing can be written."),
          {present < majority ? Action::kStartVoters : Action::kRepairVoters});
    } else if (working == majority && working < voters) {
      Add(codes::kLastQuorum, count + ": the next failure stops all writes.", {Action::kRestoreRedundancy});
    } else if (voters == 2) {
      Add(codes::kTwoVoters, "With two voters, the failure of either stops all writes.", {Action::kAddVoter});
    }
    return working >= majority && Leads(*informed_);
  }

  void CheckMember(const pb::Member& member, bool has_outage) {
    const std::string name = MemberName(member);
    if (!member.report().foreign_leader().empty() && !HasForeignMembers()) {
      Add(codes::kOtherCluster,
          name + " runs as another cluster than " + member.report().foreign_leader() + ", which has it as a member.",
          {Action::kBackUpAndJoin}, member.id());
    }
    for (Finding& finding : DiagnoseMember(member)) {
      // During an outage, failed reads and unapplied entries are omitted, because the finding about the outage explains
      // them.
      if (!has_outage || (finding.code != codes::kNoReads && finding.code != codes::kUnapplied))
        findings_.push_back(std::move(finding));
    }
    if (member.report().membership() != pb::MEMBERSHIP_MEMBER) return;
    CheckDiskLatency(member);
    CheckLinks(member);
    const std::uint64_t behind =
        informed_->report().entries() - std::min(informed_->report().entries(), member.report().applied());
    if (behind > knobs.far_behind_entries && !member.report().installing()) {
      Add(codes::kFarBehind, name + " is " + std::to_string(behind) + " entries behind.", {Action::kAwaitCatchUp},
          member.id());
    }
  }

  // Reports a slow disk. It compares fsync latencies with IsFaster, the rule that also triggers a leadership transfer.
  void CheckDiskLatency(const pb::Member& member) {
    const auto fitness = [](const pb::Member& one) {
      return Fitness{.sync_latency = Duration::Millis(
                         static_cast<std::int64_t>(std::min<std::uint64_t>(one.report().sync_ms(), INT32_MAX)))};
    };
    const auto faster = std::ranges::count_if(
        members_, [&](const pb::Member& other) { return IsFaster(fitness(other), fitness(member)); });
    const Abilities abilities = AbilitiesOf(member);
    const bool is_slow = abilities.Has(Limitation::kDiskSlow) || 2 * faster > std::ssize(members_);
    if (!is_slow || abilities.Has(Limitation::kDiskStalled)) return;
    const std::string latency =
        member.report().sync_ms() == 0 ? "" : ": an fsync takes " + std::to_string(member.report().sync_ms()) + " ms";
    Add(codes::kDiskSlow, MemberName(member) + "'s disk is slow" + latency + ".", {Action::kRelieveDisk}, member.id());
  }

  // Reports the members that `member` cannot reach although they are known to be running: they have answered this node,
  // or have recently polled `member`.
  void CheckLinks(const pb::Member& member) {
    for (const pb::Member& other : members_) {
      const bool runs = other.has_report() ? other.report().uptime_ms() >= kPollsCatchUpMs
                                           : Lists(member.report().asked_by(), other.id());
      if (!runs || !Lists(member.report().unreachable(), other.id())) continue;
      Add(codes::kLinkDown,
          MemberName(member) + " cannot reach node " + std::to_string(other.id()) + " at " + other.address() +
              ", which runs.",
          {Action::kCheckLink}, member.id(), other.address());
    }
  }

  // Returns whether the reports already show a member of another cluster, which then has a finding of its own.
  [[nodiscard]] bool HasForeignMembers() const {
    return std::ranges::any_of(members_, [&](const pb::Member& member) { return IsForeign(member, cluster_); });
  }

  // Members with the same warning share one finding.
  void AddWarnings(const auto& warnings_of, const FindingCode& code, const FindingCode& fault_code) {
    std::map<std::tuple<std::string, std::string, bool>, std::vector<std::uint64_t>> ids;
    for (const pb::Member& member : members_) {
      for (const pb::Warning& warning : warnings_of(member.report())) {
        ids[{warning.text(), warning.remedy(), warning.is_fault()}].push_back(member.id());
      }
    }
    for (const auto& [warning, list] : ids) {
      const auto& [text, remedy, is_fault] = warning;
      Add(is_fault ? fault_code : code,
          std::string(list.size() > 1 ? "Nodes " : "Node ").append(IdList(list)).append(": ").append(text).append("."),
          {.action = Action::kQuoted, .quote = remedy}, std::nullopt, remedy);
    }
  }

  // Reports writes that the archive has and this cluster lacks.
  void CheckArchiveHistory() {
    const auto writer = std::ranges::find_if(
        members_, [](const pb::Member& one) { return !one.report().archive().left_behind().empty(); });
    if (writer == members_.end()) return;
    const pb::ArchiveReport& archive = writer->report().archive();
    const Remedy remedy{
        .action = Action::kRestoreOrPrune, .node = NodeId(writer->id()), .restore_command = archive.restore_command()};
    if (archive.began_empty()) {
      return Add(codes::kArchivePredecessor,
                 "This cluster began empty, but its archive holds an earlier one: " + archive.left_behind() + ".",
                 remedy);
    }
    Add(codes::kArchiveAhead,
        "This cluster continues older data, and lacks writes that the archive has: " + archive.left_behind() + ".",
        remedy);
  }

  void CheckArchiveSettings() {
    std::map<std::string, std::vector<std::uint64_t>> ids;
    for (const pb::Member& member : members_) {
      if (!member.has_report()) continue;
      const pb::ArchiveReport& archive = member.report().archive();
      const std::string key = archive.key_id().empty() ? " without a key" : " with key " + archive.key_id();
      ids[archive.url().empty() ? "off" : archive.url() + key].push_back(member.id());
    }
    if (ids.size() < 2) return;
    std::string text;
    for (const auto& [setting, list] : ids) {
      text.append(text.empty() ? "" : "; ").append(setting).append(list.size() > 1 ? " on nodes " : " on node ");
      text += IdList(list);
    }
    Add(codes::kArchivesDiffer, "The members' archives differ: " + text + ".", {Action::kAlignArchives});
  }

  void CheckVersions() {
    std::set<std::string> versions;
    for (const pb::Member& member : members_) {
      if (member.has_report())
        versions.insert(member.report().version() +
                        (member.report().revision().empty() ? "" : "-" + member.report().revision()));
    }
    if (versions.size() < 2) return;
    std::string list;
    for (const std::string& version : versions) list += (list.empty() ? "" : ", ") + version;
    Add(codes::kVersionsDiffer, "The nodes run different versions: " + list + ".", {Action::kFinishUpgrade});
  }

  void CheckClocks() {
    std::vector<const pb::Member*> with_clock;
    for (const pb::Member& member : members_) {
      if (member.report().clock_ms() != 0) with_clock.push_back(&member);
    }
    if (with_clock.empty()) return;
    std::ranges::stable_sort(with_clock, {}, [](const pb::Member* member) { return member->report().clock_ms(); });
    // The lower median is the reference, so if there are only two clocks, the finding names the one that is ahead.
    const pb::Member& median = *with_clock[(with_clock.size() - 1) / 2];
    for (const pb::Member* member : with_clock) {
      const auto [earlier, later] = std::minmax({member->report().clock_ms(), median.report().clock_ms()});
      if (later - earlier < kClocksApartMs) continue;
      Add(codes::kClocksDiffer,
          MemberName(*member) + "'s clock is " + std::to_string((later - earlier) / 1000) +
              (member->report().clock_ms() == later ? " s ahead of" : " s behind") + " that of node " +
              std::to_string(median.id()) + ".",
          {Action::kSynchroniseClocks}, member->id());
    }
    const pb::Member& ahead =
        *std::ranges::max(with_clock, {}, [](const pb::Member* member) { return member->report().log_time_ms(); });
    if (ahead.report().log_time_ms() < with_clock.back()->report().clock_ms() + kClocksApartMs) return;
    Add(codes::kLogTimeAhead,
        "The log's time is " +
            std::to_string((ahead.report().log_time_ms() - with_clock.back()->report().clock_ms()) / 1000) +
            " s ahead of every wall clock.",
        {Action::kAwaitLogTime});
  }

  const report::Members& members_;
  const ClusterId cluster_;
  const pb::Member* const informed_ = BestInformed(members_, cluster_);  // the member whose membership is used
  pb::Verdict verdict_ = pb::VERDICT_DOWN;
  std::vector<Finding> findings_;
};

}  // namespace

Diagnosis Diagnose(const report::Members& members) {
  auto [verdict, found] = ClusterChecker(members).Run();
  std::vector<Finding> findings = FoldMigration(members, std::move(found));
  const bool has_urgent = !findings.empty() && findings.front().code.severity == pb::SEVERITY_URGENT;
  return {verdict == pb::VERDICT_SERVING && has_urgent ? pb::VERDICT_AT_RISK : verdict, std::move(findings)};
}

const char* SummaryOf(pb::Verdict verdict) {
  if (verdict == pb::VERDICT_SERVING) return "Serving: clients can read and write.";
  if (verdict == pb::VERDICT_AT_RISK) return "At risk: clients can read and write, but a finding is urgent.";
  if (verdict == pb::VERDICT_READS_ONLY) return "Reads only: clients can read, but their writes fail or wait.";
  return "Down: clients can neither read nor write through this node.";
}

}  // namespace metasrv::server
