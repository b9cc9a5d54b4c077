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

std::string MemberName(const HealthReport& member) { return "Node " + std::to_string(member.id); }

bool IsSilent(const HealthReport& member) { return member.contact == Condition::Contact::kSilent; }

// Returns the cluster in which most of `members` are voters. A tie goes to the cluster that lists more of them as
// voters. Learners do not count, because an empty node joins any cluster. Returns 0 if no member reports a cluster id.
ClusterId ClusterOf(const std::vector<HealthReport>& members) {
  std::map<ClusterId, std::pair<std::size_t, std::ptrdiff_t>> sizes;
  for (const HealthReport& member : members) {
    if (member.cluster == ClusterId()) continue;
    auto& [count, voters] = sizes[member.cluster];
    if (member.voters.contains(member.id)) ++count;
    const auto is_voter = [&](const HealthReport& other) { return member.voters.contains(other.id); };
    voters = std::max(voters, std::ranges::count_if(members, is_voter));
  }
  const auto largest = std::ranges::max_element(sizes, {}, [](const auto& size) { return size.second; });
  return largest == sizes.end() ? ClusterId() : largest->first;
}

// Returns whether `member` belongs to a cluster other than `cluster`. That includes an imported node that has no
// cluster id, but has elected itself as its only voter.
bool IsForeign(const HealthReport& member, ClusterId cluster) {
  const bool leads_alone = member.leads() && member.voters.size() == 1;
  return member.cluster != cluster && (member.cluster != ClusterId() || leads_alone);
}

// Returns the member that knows the newest membership of `cluster`: the leader, or else the member with the highest
// term. Returns null if no member of `cluster` has reported.
const HealthReport* BestInformed(const std::vector<HealthReport>& members, ClusterId cluster) {
  const HealthReport* best = nullptr;
  for (const HealthReport& member : members) {
    if (IsSilent(member) || IsForeign(member, cluster)) continue;
    const bool is_better = best == nullptr || member.leads() || (!best->leads() && member.term > best->term);
    if (is_better) best = &member;
  }
  return best;
}

// Collects the findings for one set of member reports. It implements Diagnose.
class ClusterChecker {
 public:
  explicit ClusterChecker(const std::vector<HealthReport>& members) : members_(members), cluster_(ClusterOf(members)) {}

  std::vector<Finding> Run() {
    const bool has_outage = informed_ != nullptr && !informed_->voters.empty() && !CheckQuorum();
    for (const HealthReport& member : members_) {
      if (CheckPresence(member, has_outage)) CheckMember(member, has_outage);
    }
    AddWarnings(&HealthReport::access_warnings, codes::kConfiguration, codes::kCertificate);
    AddWarnings(&HealthReport::archive_warnings, codes::kArchive, codes::kArchive);
    if (auto differences = CompareAccess(members_)) findings_.push_back(*std::move(differences));
    CheckArchiveHistory();
    CheckArchiveSettings();
    CheckVersions();
    CheckClocks();
    std::ranges::stable_sort(findings_, std::greater(), [](const Finding& finding) { return finding.code.severity; });
    return std::move(findings_);
  }

 private:
  using Action = Remedy::Action;

  void Add(const FindingCode& code, std::string text, Remedy remedy, std::optional<std::uint64_t> node = {},
           std::string topic = {}) {
    findings_.push_back({code, node, std::move(text), std::move(remedy), std::move(topic)});
  }

  // Adds a finding if `member` is unreachable or in another cluster. Returns whether it has
  // reported as a member of this cluster.
  bool CheckPresence(const HealthReport& member, bool has_outage) {
    const std::string located = MemberName(member) + " at " + member.address;
    if (IsSilent(member)) {
      const bool can_remove = !has_outage && informed_ != nullptr;
      Add(codes::kNoAnswer, located + " does not answer: " + member.no_answer_reason + ".",
          can_remove ? Remedy{.action = Action::kStartOrRemoveMember, .node = NodeId(member.id)}
                     : Remedy{Action::kStartMember},
          member.id);
    } else if (IsForeign(member, cluster_) && member.membership_state != MembershipState::kMember) {
      findings_.push_back(DiagnoseMember(member).front());
    } else if (IsForeign(member, cluster_)) {
      Add(codes::kOtherCluster,
          located + " runs as another cluster: it does not have this one's data, and has no vote here.",
          {Action::kBackUpAndJoin}, member.id);
    }
    return !IsSilent(member) && !IsForeign(member, cluster_);
  }

  // Adds the findings about the quorum. Returns whether the cluster has a quorum and a leader.
  bool CheckQuorum() {
    const std::size_t voters = informed_->voters.size();
    const std::size_t majority = voters / 2 + 1;
    std::size_t present = 0;
    std::size_t working = 0;
    for (const HealthReport& member : members_) {
      const Abilities abilities = member.abilities();
      if (!informed_->voters.contains(member.id) || IsForeign(member, cluster_)) continue;
      if (!IsSilent(member) && !abilities.Has(Limitation::kNotMember)) ++present;
      if (abilities.MayAcknowledge()) ++working;
    }
    const std::string count = "Only " + std::to_string(working) + " of " + std::to_string(voters) +
                              (working == present ? " voters answer" : " voters can store entries");
    if (present >= majority && !informed_->leads()) {
      Add(codes::kNoLeader, "No node leads at the moment: writes wait.",
          {working < majority ? Action::kRepairVoters : Action::kAwaitElection});
    } else if (working < majority) {
      Add(codes::kNoQuorum, count + ": nothing can be written.",
          {present < majority ? Action::kStartVoters : Action::kRepairVoters});
    } else if (working == majority && working < voters) {
      Add(codes::kLastQuorum, count + ": the next failure stops all writes.", {Action::kRestoreRedundancy});
    } else if (voters == 2) {
      Add(codes::kTwoVoters, "With two voters, the failure of either stops all writes.", {Action::kAddVoter});
    }
    return working >= majority && informed_->leads();
  }

  void CheckMember(const HealthReport& member, bool has_outage) {
    const std::string name = MemberName(member);
    if (member.foreign_leader && !HasForeignMembers()) {
      Add(codes::kOtherCluster,
          name + " runs as another cluster than " + *member.foreign_leader + ", which has it as a member.",
          {Action::kBackUpAndJoin}, member.id);
    }
    for (Finding& finding : DiagnoseMember(member)) {
      // During an outage, failed reads and unapplied entries are omitted, because the finding about the outage explains
      // them.
      if (!has_outage || (finding.code != codes::kNoReads && finding.code != codes::kUnapplied))
        findings_.push_back(std::move(finding));
    }
    if (member.membership_state != MembershipState::kMember) return;
    CheckDiskLatency(member);
    CheckLinks(member);
    const std::uint64_t behind = informed_->entries - std::min(informed_->entries, member.applied);
    if (behind > knobs.far_behind_entries && !member.installing) {
      Add(codes::kFarBehind, name + " is " + std::to_string(behind) + " entries behind.", {Action::kAwaitCatchUp},
          member.id);
    }
  }

  // Reports a slow disk. It compares fsync latencies with IsFaster, the rule that also triggers a leadership transfer.
  void CheckDiskLatency(const HealthReport& member) {
    const auto fitness = [](const HealthReport& report) {
      return Fitness{.sync_latency = Duration::Millis(
                         static_cast<std::int64_t>(std::min<std::uint64_t>(report.sync_ms, INT32_MAX)))};
    };
    const auto faster = std::ranges::count_if(
        members_, [&](const HealthReport& other) { return IsFaster(fitness(other), fitness(member)); });
    const Abilities abilities = member.abilities();
    const bool is_slow = abilities.Has(Limitation::kDiskSlow) || 2 * faster > std::ssize(members_);
    if (!is_slow || abilities.Has(Limitation::kDiskStalled)) return;
    const std::string latency = member.sync_ms == 0 ? "" : ": an fsync takes " + std::to_string(member.sync_ms) + " ms";
    Add(codes::kDiskSlow, MemberName(member) + "'s disk is slow" + latency + ".", {Action::kRelieveDisk}, member.id);
  }

  // Reports the members that `member` cannot reach although they are known to be running: they have answered this node,
  // or have recently polled `member`.
  void CheckLinks(const HealthReport& member) {
    for (const HealthReport& other : members_) {
      const bool runs = !IsSilent(other) ? other.uptime_ms >= kPollsCatchUpMs : member.asked_by.contains(other.id);
      if (!runs || !member.unreachable.contains(other.id)) continue;
      Add(codes::kLinkDown,
          MemberName(member) + " cannot reach node " + std::to_string(other.id) + " at " + other.address +
              ", which runs.",
          {Action::kCheckLink}, member.id, other.address);
    }
  }

  // Returns whether the reports already show a member of another cluster, which then has a finding of its own.
  [[nodiscard]] bool HasForeignMembers() const {
    return std::ranges::any_of(members_, [&](const HealthReport& member) { return IsForeign(member, cluster_); });
  }

  // Members with the same warning share one finding.
  void AddWarnings(std::vector<access::Warning> HealthReport::*warnings, const FindingCode& code,
                   const FindingCode& fault_code) {
    std::map<std::tuple<std::string, std::string, bool>, std::vector<std::uint64_t>> ids;
    for (const HealthReport& member : members_) {
      for (const access::Warning& warning : member.*warnings) {
        ids[{warning.text, warning.remedy, warning.is_fault}].push_back(member.id);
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
    const auto writer =
        std::ranges::find_if(members_, [](const HealthReport& one) { return one.left_behind.has_value(); });
    if (writer == members_.end()) return;
    const Remedy remedy{
        .action = Action::kRestoreOrPrune, .node = NodeId(writer->id), .restore_command = writer->restore_command};
    if (writer->began_empty) {
      return Add(codes::kArchivePredecessor,
                 "This cluster began empty, but its archive holds an earlier one: " + *writer->left_behind + ".",
                 remedy);
    }
    Add(codes::kArchiveAhead,
        "This cluster continues older data, and lacks writes that the archive has: " + *writer->left_behind + ".",
        remedy);
  }

  void CheckArchiveSettings() {
    std::map<std::string, std::vector<std::uint64_t>> ids;
    for (const HealthReport& member : members_) {
      if (IsSilent(member)) continue;
      const std::string key = member.archive_key_id.empty() ? " without a key" : " with key " + member.archive_key_id;
      ids[member.archive_url.empty() ? "off" : member.archive_url + key].push_back(member.id);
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
    for (const HealthReport& member : members_) {
      if (!IsSilent(member)) versions.insert(member.version + (member.revision.empty() ? "" : "-" + member.revision));
    }
    if (versions.size() < 2) return;
    std::string list;
    for (const std::string& version : versions) list += (list.empty() ? "" : ", ") + version;
    Add(codes::kVersionsDiffer, "The nodes run different versions: " + list + ".", {Action::kFinishUpgrade});
  }

  void CheckClocks() {
    std::vector<const HealthReport*> with_clock;
    for (const HealthReport& member : members_) {
      if (member.clock_ms != 0) with_clock.push_back(&member);
    }
    if (with_clock.empty()) return;
    std::ranges::stable_sort(with_clock, {}, &HealthReport::clock_ms);
    // The lower median is the reference, so if there are only two clocks, the finding names the one that is ahead.
    const HealthReport& median = *with_clock[(with_clock.size() - 1) / 2];
    for (const HealthReport* member : with_clock) {
      const auto [earlier, later] = std::minmax(member->clock_ms, median.clock_ms);
      if (later - earlier < kClocksApartMs) continue;
      Add(codes::kClocksDiffer,
          MemberName(*member) + "'s clock is " + std::to_string((later - earlier) / 1000) +
              (member->clock_ms == later ? " s ahead of" : " s behind") + " that of node " + std::to_string(median.id) +
              ".",
          {Action::kSynchroniseClocks}, member->id);
    }
    const HealthReport& ahead = *std::ranges::max(with_clock, {}, &HealthReport::log_time_ms);
    if (ahead.log_time_ms < with_clock.back()->clock_ms + kClocksApartMs) return;
    Add(codes::kLogTimeAhead,
        "The log's time is " + std::to_string((ahead.log_time_ms - with_clock.back()->clock_ms) / 1000) +
            " s ahead of every wall clock.",
        {Action::kAwaitLogTime});
  }

  const std::vector<HealthReport>& members_;
  const ClusterId cluster_;
  const HealthReport* const informed_ = BestInformed(members_, cluster_);  // the member whose membership is used
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> Diagnose(const std::vector<HealthReport>& members) {
  return FoldMigration(members, ClusterChecker(members).Run());
}

}  // namespace metasrv::server
