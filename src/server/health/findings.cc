#include "server/health/findings.h"

#include <algorithm>
#include <map>
#include <utility>
#include "server/knobs.h"

namespace metasrv::server {
namespace {

// All members are asked at once, and wait a second at most.
constexpr std::uint64_t kClocksApartMs = 3000;

constexpr const char* kHowToReturn =
    "Stop it and back up what only it has. Then remove its df_meta, name a member in its `join`, instead of `single`, "
    "and start it again.";

std::string MemberName(const MemberView& member) { return "Node " + std::to_string(member.id); }

bool IsWellKnown(const MemberView& member) { return member.silence.empty() && member.is_known; }

// The cluster that most members are in; between equals, the one with more voters. Empty when nobody tells.
std::string ClusterOf(const std::vector<MemberView>& members) {
  std::map<std::string, std::pair<std::size_t, std::size_t>> sizes;
  for (const MemberView& member : members) {
    if (member.cluster.empty()) continue;
    auto& [count, voters] = sizes[member.cluster];
    ++count;
    voters = std::max(voters, member.voters.size());
  }
  const auto largest = std::ranges::max_element(sizes, {}, [](const auto& size) { return size.second; });
  return largest == sizes.end() ? std::string() : largest->first;
}

bool IsStray(const MemberView& member, const std::string& cluster) {
  return !member.cluster.empty() && member.cluster != cluster;
}

// Who knows the newest membership of `cluster`, or null: the leader if there is one.
const MemberView* BestInformed(const std::vector<MemberView>& members, const std::string& cluster) {
  const MemberView* best = nullptr;
  for (const MemberView& member : members) {
    if (!IsWellKnown(member) || IsStray(member, cluster)) continue;
    const bool is_better =
        best == nullptr || member.state == "Leader" || (best->state != "Leader" && member.term > best->term);
    if (is_better) best = &member;
  }
  return best;
}

class Judge {
 public:
  explicit Judge(const std::vector<MemberView>& members) : members_(members), cluster_(ClusterOf(members)) {}

  std::vector<Finding> Run() {
    const MemberView* informed = BestInformed(members_, cluster_);
    if (informed != nullptr) JudgeQuorum(*informed);
    for (const MemberView& member : members_) {
      if (!member.silence.empty()) {
        Add(false, MemberName(member) + " at " + member.address + " does not answer: " + member.silence + ".",
            "Start it, or look at the network and its log. If it is gone for good, let it leave: databend-meta "
            "--leave-id " +
                std::to_string(member.id) + " --leave-via <raft address of another node>.");
      } else if (!member.is_known) {
        Add(false, MemberName(member) + " runs an earlier version, which does not tell how it is.",
            "Finish the upgrade.");
      } else if (!member.waiting.empty()) {
        Add(true, MemberName(member) + " does not count as a member yet.", member.waiting);
      } else if (IsStray(member, cluster_)) {
        Add(true,
            MemberName(member) + " at " + member.address +
                " runs as another cluster: it does not have this one's data, and has no vote here.",
            kHowToReturn);
      } else {
        JudgeMember(member, informed->entries);
      }
    }
    JudgeWarnings(&MemberView::access_warnings);
    JudgeWarnings(&MemberView::archive_warnings);
    JudgeArchiveSettings();
    JudgeVersions();
    JudgeClocks();
    std::ranges::stable_sort(findings_, std::greater(), &Finding::is_urgent);
    return std::move(findings_);
  }

 private:
  void Add(bool is_urgent, std::string text, std::string remedy) {
    findings_.push_back({is_urgent, std::move(text), std::move(remedy)});
  }

  void JudgeQuorum(const MemberView& informed) {
    const std::size_t voters = informed.voters.size();
    const std::size_t majority = voters / 2 + 1;
    const auto answers = static_cast<std::size_t>(std::ranges::count_if(members_, [&](const MemberView& member) {
      return member.silence.empty() && member.waiting.empty() && !IsStray(member, cluster_) &&
             informed.voters.contains(member.id);
    }));
    const std::string count = std::to_string(answers) + " of " + std::to_string(voters) + " voters";
    if (answers < majority) {
      return Add(true, "Only " + count + " answer: nothing can be written.",
                 "Start the others. If a majority is lost for good, see \"When the quorum is lost\" in the manual of "
                 "operations.");
    }
    if (informed.state != "Leader") {
      return Add(true, "No node leads at the moment: writes wait.",
                 "An election takes a second or two. If this stays, look for warnings in the logs of the voters.");
    }
    if (answers == majority && answers < voters) {
      Add(true, "Only " + count + " answer: the next failure stops all writes.", "Bring back the others first.");
    } else if (voters == 2) {
      Add(false, "With two voters, the failure of either stops all writes.", "Let a third node join.");
    }
  }

  void JudgeMember(const MemberView& member, std::uint64_t entries) {
    const std::string name = MemberName(member);
    if (!member.rival.empty() && !HasStrays()) {
      Add(true, name + " runs as another cluster than " + member.rival + ", which has it as a member.", kHowToReturn);
    }
    if (!member.shortage.empty()) Add(true, name + " is short of disk space.", member.shortage + ".");
    if (member.disk == "stalled") {
      Add(true, name + "'s disk has not completed a write for ten seconds.",
          "Repair or replace it. The process ends by itself after a minute.");
    } else if (member.disk == "slow") {
      Add(false, name + "'s disk is slow.",
          "Look for what else uses it. Another node leads meanwhile, if one is quicker.");
    }
    if (member.quarantined) {
      Add(false, name + " has found its state to be wrong, and takes that of another node.",
          "If this does not end by itself within minutes, or comes back, check its memory and disk.");
    }
    if (member.disputes > 0) {
      Add(true, "The voters' states differed, and no majority agreed.",
          "Compare /v1/cluster/state_hash of all nodes, and keep a backup of each.");
    }
    const std::uint64_t behind = entries - std::min(entries, member.applied);
    if (behind > knobs.far_behind_entries && !member.installing) {
      Add(false, name + " is " + std::to_string(behind) + " entries behind.",
          "It catches up by itself. If the number grows, its disk or its network is too slow.");
    }
  }

  // The list itself shows who is in another cluster.
  [[nodiscard]] bool HasStrays() const {
    return std::ranges::any_of(members_, [&](const MemberView& member) { return IsStray(member, cluster_); });
  }

  // Members with the same warning share one finding.
  void JudgeWarnings(std::vector<access::Warning> MemberView::*warnings) {
    std::map<std::pair<std::string, std::string>, std::string> ids;
    for (const MemberView& member : members_) {
      for (const access::Warning& warning : member.*warnings) {
        std::string& list = ids[{warning.text, warning.remedy}];
        list += (list.empty() ? "" : ", ") + std::to_string(member.id);
      }
    }
    for (const auto& [warning, list] : ids) {
      Add(false, (list.contains(',') ? "Nodes " : "Node ") + list + ": " + warning.first + ".", warning.second);
    }
  }

  void JudgeArchiveSettings() {
    std::map<std::string, std::string> ids;
    for (const MemberView& member : members_) {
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
    Add(false, "The members' archives differ: " + text + ".",
        "Give every member the same [backup] table and key. Only the leader uploads, so a leader change would "
        "interrupt the archive.");
  }

  void JudgeVersions() {
    std::set<std::string> versions;
    for (const MemberView& member : members_) {
      if (IsWellKnown(member)) versions.insert(member.version);
    }
    if (versions.size() < 2) return;
    std::string list;
    for (const std::string& version : versions) list += (list.empty() ? "" : ", ") + version;
    Add(false, "The nodes run different versions: " + list + ".", "Finish the upgrade, one node after the other.");
  }

  void JudgeClocks() {
    std::vector<const MemberView*> told;
    for (const MemberView& member : members_) {
      if (member.clock_ms != 0) told.push_back(&member);
    }
    if (told.empty()) return;
    const auto [behind, ahead] = std::ranges::minmax(told, {}, &MemberView::clock_ms);
    const std::uint64_t apart = ahead->clock_ms - behind->clock_ms;
    if (apart < kClocksApartMs) return;
    Add(false,
        MemberName(*ahead) + "'s clock is " + std::to_string(apart / 1000) + " s ahead of that of node " +
            std::to_string(behind->id) + ": keys with a time to live end early there.",
        "Synchronise the clocks of all machines.");
  }

  const std::vector<MemberView>& members_;
  const std::string cluster_;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> FindTroubles(const std::vector<MemberView>& members) { return Judge(members).Run(); }

}  // namespace metasrv::server
