#include "server/health/findings.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "consensus/fitness.h"
#include "server/knobs.h"

namespace metasrv::server {
namespace {

// All members are asked at once, and wait a second at most.
constexpr std::uint64_t kClocksApartMs = 3000;
// A member that has started since may still be on the others' lists of unreachable ones.
constexpr std::uint64_t kPollsCatchUpMs = 10'000;

constexpr const char* kHowToReturn =
    "Stop it and back up what only it has. Then remove its df_meta, name a member in its `join`, instead of `single`, "
    "and start it again.";

std::string MemberName(const HealthReport& member) { return "Node " + std::to_string(member.id); }

bool IsWellKnown(const HealthReport& member) { return member.silence.empty() && member.is_known; }

// The cluster that most members are in; between equals, the one with more voters. Empty when nobody tells.
std::string ClusterOf(const std::vector<HealthReport>& members) {
  std::map<std::string, std::pair<std::size_t, std::size_t>> sizes;
  for (const HealthReport& member : members) {
    if (member.cluster.empty()) continue;
    auto& [count, voters] = sizes[member.cluster];
    ++count;
    voters = std::max(voters, member.voters.size());
  }
  const auto largest = std::ranges::max_element(sizes, {}, [](const auto& size) { return size.second; });
  return largest == sizes.end() ? std::string() : largest->first;
}

bool IsStray(const HealthReport& member, const std::string& cluster) {
  return !member.cluster.empty() && member.cluster != cluster;
}

// Who knows the newest membership of `cluster`, or null: the leader if there is one.
const HealthReport* BestInformed(const std::vector<HealthReport>& members, const std::string& cluster) {
  const HealthReport* best = nullptr;
  for (const HealthReport& member : members) {
    if (!IsWellKnown(member) || IsStray(member, cluster)) continue;
    const bool is_better =
        best == nullptr || member.state == "Leader" || (best->state != "Leader" && member.term > best->term);
    if (is_better) best = &member;
  }
  return best;
}

class Judge {
 public:
  explicit Judge(const std::vector<HealthReport>& members) : members_(members), cluster_(ClusterOf(members)) {}

  std::vector<Finding> Run() {
    const HealthReport* informed = BestInformed(members_, cluster_);
    if (informed != nullptr && !informed->voters.empty()) JudgeQuorum(*informed);
    for (const HealthReport& member : members_) {
      if (JudgePresence(member)) JudgeMember(member, *informed);
    }
    JudgeWarnings(&HealthReport::access_warnings, codes::kConfiguration, codes::kCertificate);
    JudgeWarnings(&HealthReport::archive_warnings, codes::kArchive, codes::kArchive);
    JudgeLineage();
    JudgeArchiveSettings();
    JudgeVersions();
    JudgeClocks();
    std::ranges::stable_sort(findings_, std::greater(), [](const Finding& finding) { return finding.code.severity; });
    return std::move(findings_);
  }

 private:
  void Add(const FindingCode& code, std::string text, std::string remedy, std::optional<std::uint64_t> node = {}) {
    findings_.push_back({code, node, std::move(text), std::move(remedy)});
  }

  // Whether the member tells how it is, as one of this cluster.
  bool JudgePresence(const HealthReport& member) {
    const std::string located = MemberName(member) + " at " + member.address;
    if (!member.silence.empty()) {
      Add(codes::kNoAnswer, located + " does not answer: " + member.silence + ".",
          "Start it, or look at the network and its log. If it is gone for good, let it leave: databend-meta "
          "--leave-id " +
              std::to_string(member.id) + " --leave-via <raft address of another node>.",
          member.id);
    } else if (!member.is_known) {
      Add(codes::kVersionsDiffer, MemberName(member) + " runs an earlier version, which does not tell how it is.",
          "Finish the upgrade.", member.id);
    } else if (IsStray(member, cluster_) && !member.waiting.empty()) {
      findings_.push_back(DiagnoseMember(member).front());
    } else if (IsStray(member, cluster_)) {
      Add(codes::kOtherCluster,
          located + " runs as another cluster: it does not have this one's data, and has no vote here.", kHowToReturn,
          member.id);
    }
    return IsWellKnown(member) && !IsStray(member, cluster_);
  }

  void JudgeQuorum(const HealthReport& informed) {
    const std::size_t voters = informed.voters.size();
    const std::size_t majority = voters / 2 + 1;
    const auto answers = static_cast<std::size_t>(std::ranges::count_if(members_, [&](const HealthReport& member) {
      return member.silence.empty() && member.waiting.empty() && !IsStray(member, cluster_) &&
             informed.voters.contains(member.id);
    }));
    const std::string count = std::to_string(answers) + " of " + std::to_string(voters) + " voters";
    if (answers < majority) {
      return Add(codes::kNoQuorum, "Only " + count + " answer: nothing can be written.",
                 "Start the others. If a majority is lost for good, see \"When the quorum is lost\" in the manual of "
                 "operations.");
    }
    if (informed.state != "Leader") {
      return Add(
          codes::kNoLeader, "No node leads at the moment: writes wait.",
          voters == 1
              ? "The only voter's disk is probably full or hangs; its log says what is wrong."
              : "An election takes a second or two. If this stays, look for warnings in the logs of the voters.");
    }
    if (answers == majority && answers < voters) {
      Add(codes::kLastQuorum, "Only " + count + " answer: the next failure stops all writes.",
          "Bring back the others first.");
    } else if (voters == 2) {
      Add(codes::kTwoVoters, "With two voters, the failure of either stops all writes.", "Let a third node join.");
    }
  }

  void JudgeMember(const HealthReport& member, const HealthReport& informed) {
    const std::string name = MemberName(member);
    if (!member.rival.empty() && !HasStrays()) {
      Add(codes::kOtherCluster, name + " runs as another cluster than " + member.rival + ", which has it as a member.",
          kHowToReturn, member.id);
    }
    // Another finding has the cause of these failed reads.
    const bool cannot_read = informed.state != "Leader" || !member.waiting.empty();
    for (Finding& finding : DiagnoseMember(member)) {
      if (!cannot_read || (finding.code != codes::kNoReads && finding.code != codes::kUnapplied))
        findings_.push_back(std::move(finding));
    }
    if (!member.waiting.empty()) return;
    JudgeLatency(member);
    JudgeLinks(member);
    const std::uint64_t behind = informed.entries - std::min(informed.entries, member.applied);
    if (behind > knobs.far_behind_entries && !member.installing) {
      Add(codes::kFarBehind, name + " is " + std::to_string(behind) + " entries behind.",
          "It catches up by itself. If the number grows, its disk or its network is too slow.", member.id);
    }
  }

  // By the rule that also moves leadership.
  void JudgeLatency(const HealthReport& member) {
    const auto fitness = [](const HealthReport& report) {
      return Fitness{.sync_latency = Duration::Millis(
                         static_cast<std::int64_t>(std::min<std::uint64_t>(report.sync_ms, INT32_MAX)))};
    };
    const auto faster = std::ranges::count_if(
        members_, [&](const HealthReport& other) { return IsFaster(fitness(other), fitness(member)); });
    if (member.disk != "slow" && 2 * faster <= std::ssize(members_)) return;
    const std::string latency = member.sync_ms == 0 ? "" : ": an fsync takes " + std::to_string(member.sync_ms) + " ms";
    Add(codes::kDiskSlow, MemberName(member) + "'s disk is slow" + latency + ".",
        "Look for what else uses it. Another node leads meanwhile, if one is quicker.", member.id);
  }

  // The other member must have shown that it runs: to the node that asks, or to this member.
  void JudgeLinks(const HealthReport& member) {
    for (const HealthReport& other : members_) {
      const bool runs = other.silence.empty() ? other.uptime_ms >= kPollsCatchUpMs : member.asked_by.contains(other.id);
      if (!runs || !member.unreachable.contains(other.id)) continue;
      Add(codes::kLinkDown,
          MemberName(member) + " cannot reach node " + std::to_string(other.id) + " at " + other.address +
              ", which runs.",
          "Check firewalls, routes and DNS in this direction. An election may need this link.", member.id);
    }
  }

  // The list itself shows who is in another cluster.
  [[nodiscard]] bool HasStrays() const {
    return std::ranges::any_of(members_, [&](const HealthReport& member) { return IsStray(member, cluster_); });
  }

  // Members with the same warning share one finding.
  void JudgeWarnings(std::vector<access::Warning> HealthReport::*warnings, const FindingCode& code,
                     const FindingCode& fault_code) {
    std::map<std::tuple<std::string, std::string, bool>, std::string> ids;
    for (const HealthReport& member : members_) {
      for (const access::Warning& warning : member.*warnings) {
        std::string& list = ids[{warning.text, warning.remedy, warning.is_fault}];
        list += (list.empty() ? "" : ", ") + std::to_string(member.id);
      }
    }
    for (const auto& [warning, list] : ids) {
      const auto& [text, remedy, is_fault] = warning;
      Add(is_fault ? fault_code : code,
          std::string(list.contains(',') ? "Nodes " : "Node ").append(list).append(": ").append(text).append("."),
          remedy);
    }
  }

  void JudgeLineage() {
    const auto writer =
        std::ranges::find_if(members_, [](const HealthReport& one) { return !one.left_behind.empty(); });
    if (writer == members_.end()) return;
    const std::string remedy = "To get that data, stop all nodes and run `" + writer->restore_command +
                               "`. To give it up, run `databend-metactl backup prune " + writer->archive_url +
                               "` with that `--history`.";
    if (writer->began_empty) {
      return Add(codes::kArchivePredecessor,
                 "This cluster began empty, but its archive holds an earlier one: " + writer->left_behind + ".",
                 remedy);
    }
    Add(codes::kArchiveAhead,
        "This cluster continues older data, and lacks writes that the archive has: " + writer->left_behind + ".",
        remedy);
  }

  void JudgeArchiveSettings() {
    std::map<std::string, std::string> ids;
    for (const HealthReport& member : members_) {
      if (!IsWellKnown(member)) continue;
      const std::string key = member.archive_key_id.empty() ? " without a key" : " with key " + member.archive_key_id;
      std::string& list = ids[member.archive_url.empty() ? "off" : member.archive_url + key];
      list += (list.empty() ? "" : ", ") + std::to_string(member.id);
    }
    if (ids.size() < 2) return;
    std::string text;
    for (const auto& [setting, list] : ids) {
      text.append(text.empty() ? "" : "; ").append(setting).append(list.contains(',') ? " on nodes " : " on node ");
      text += list;
    }
    Add(codes::kArchivesDiffer, "The members' archives differ: " + text + ".",
        "Give every member the same [backup] table and key. Only the leader uploads, so a leader change would "
        "interrupt the archive.");
  }

  void JudgeVersions() {
    std::set<std::string> versions;
    for (const HealthReport& member : members_) {
      if (IsWellKnown(member)) versions.insert(member.version + (member.revision.empty() ? "" : "-" + member.revision));
    }
    if (versions.size() < 2) return;
    std::string list;
    for (const std::string& version : versions) list += (list.empty() ? "" : ", ") + version;
    Add(codes::kVersionsDiffer, "The nodes run different versions: " + list + ".",
        "Finish the upgrade, one node after the other.");
  }

  void JudgeClocks() {
    std::vector<const HealthReport*> told;
    for (const HealthReport& member : members_) {
      if (member.clock_ms != 0) told.push_back(&member);
    }
    if (told.empty()) return;
    std::ranges::stable_sort(told, {}, &HealthReport::clock_ms);
    // Of two clocks the later one is named.
    const HealthReport& median = *told[(told.size() - 1) / 2];
    for (const HealthReport* member : told) {
      const auto [earlier, later] = std::minmax(member->clock_ms, median.clock_ms);
      if (later - earlier < kClocksApartMs) continue;
      Add(codes::kClocksDiffer,
          MemberName(*member) + "'s clock is " + std::to_string((later - earlier) / 1000) +
              (member->clock_ms == later ? " s ahead of" : " s behind") + " that of node " + std::to_string(median.id) +
              ".",
          "Synchronise the clocks of all machines. Expiry follows the majority's.", member->id);
    }
    const HealthReport& ahead = *std::ranges::max(told, {}, &HealthReport::log_time_ms);
    if (ahead.log_time_ms < told.back()->clock_ms + kClocksApartMs) return;
    Add(codes::kLogTimeAhead,
        "The log's time is " + std::to_string((ahead.log_time_ms - told.back()->clock_ms) / 1000) +
            " s ahead of every wall clock.",
        "A clock was ahead, or is behind now. A TTL still lasts as long as it says, but an absolute expiry comes "
        "early, and "
        "the archive's times are too late. The log loses 3 s a minute until the two agree.");
  }

  const std::vector<HealthReport>& members_;
  const std::string cluster_;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> Diagnose(const std::vector<HealthReport>& members) { return Judge(members).Run(); }

}  // namespace metasrv::server
