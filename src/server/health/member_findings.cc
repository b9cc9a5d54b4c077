// What one member's report says about that member.
#include "server/health/findings.h"

namespace metasrv::server {
namespace {

class MemberJudge {
 public:
  explicit MemberJudge(const HealthReport& member) : member_(member) {}

  std::vector<Finding> Run() {
    if (!member_.waiting.empty())
      Add(codes::kNotMember, " does not count as a member yet", member_.waiting, member_.waiting);
    JudgeDisk();
    JudgeState();
    JudgeReads();
    return std::move(findings_);
  }

 private:
  void Add(const FindingCode& code, const std::string& predicate, std::string remedy, std::string reason = {}) {
    findings_.push_back({code, member_.id, "Node " + std::to_string(member_.id) + predicate + ".", std::move(remedy),
                         std::move(reason)});
  }

  void JudgeDisk() {
    if (!member_.shortage.empty()) Add(codes::kLowSpace, " is short of disk space", member_.shortage + ".");
    if (member_.disk == "stalled") {
      Add(codes::kDiskStalled, "'s disk has not completed a write for ten seconds",
          "Repair or replace it. The process ends by itself after a minute.");
    }
    if (member_.repairs == 1) {
      Add(codes::kRepaired, " has met corrupt data within 24 hours",
          "It repairs itself from the other voters. Its log names the file; check the disk of " + member_.directory +
              ".");
    } else if (member_.repairs > 1) {
      Add(codes::kRepeatedCorruption, " has met corrupt data " + std::to_string(member_.repairs) + " times in 24 hours",
          "Replace the disk of " + member_.directory +
              ", and test the machine's memory. The node refills its directory at most three times a day.");
    }
  }

  void JudgeState() {
    if (member_.quarantined) {
      Add(codes::kQuarantined, "'s state is corrupt and quarantined until a snapshot replaces it",
          "If this does not end by itself within minutes, or comes back, check its memory and disk.",
          "the state is corrupt and quarantined until a snapshot replaces it");
    }
    if (member_.disputes > 0) {
      Add(codes::kStatesDiffer, " has seen that the voters' states differed, and no majority agreed",
          "Compare /v1/cluster/state_hash of all nodes, and keep a backup of each.");
    }
  }

  // A successful read proves that the node has applied every earlier commit, so lag counts only when the read failed.
  void JudgeReads() {
    const bool has_failed = !member_.read_error.empty();
    if (has_failed)
      Add(codes::kNoReads, " serves no reads: " + member_.read_error,
          "Check that it reaches the leader, and the leader a majority.", member_.read_error);
    if (member_.installing) {
      Add(codes::kInstalling, " is installing a snapshot", "It serves again by itself.",
          "the node is installing a snapshot");
    } else if (has_failed && member_.applied < member_.committed) {
      const std::string lag =
          std::to_string(member_.committed - member_.applied) + " committed entries are not applied yet";
      Add(codes::kUnapplied, " lags: " + lag, "It catches up by itself.", lag);
    }
  }

  const HealthReport& member_;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> DiagnoseMember(const HealthReport& member) { return MemberJudge(member).Run(); }

}  // namespace metasrv::server
