#include "sim/cluster/shared_terms.h"

#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "backup/format/record.h"
#include "backup/import/recluster.h"
#include "common/prng.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kCampaigns = 10;
constexpr int kAttempts = 200;           // Most attempts end with logs that agree.
constexpr std::uint64_t kWritesMax = 4;  // per leader

// Adds an operation that an earlier version did not know, and so replicated but skipped. `position` selects the branch
// of the transaction that gets it.
void AddNewerOperation(std::uint64_t position, bool is_cascade, pb::Command& command) {
  meta::TxnOp operation;
  if (is_cascade) {
    operation.mutable_enable_cascade()->mutable_owner()->set_key("old/0");
  } else {
    operation.mutable_delete_first()->set_prefix("old/");
    operation.mutable_delete_first()->set_limit(1);
  }
  if (position == 0)
    return command.mutable_kv_transaction()->add_branches()->mutable_operations()->Add(std::move(operation));
  meta::TxnRequest& txn = *command.mutable_transaction();
  if (position == 1) txn.add_condition()->set_seq(1);
  *(position == 1   ? txn.add_else_then()
    : position == 2 ? txn.add_if_then()
                    : txn.add_operations()->add_operations()) = operation;
}

// Models the votes and logs of an upstream cluster. Each candidate and each leader reaches a random subset of the other
// members.
class UpstreamLogModel {
 public:
  UpstreamLogModel(Prng& draws, const std::vector<Entry>& first_entries, const NodeSet& ids)
      : draws_(draws), committed_(LeadersOf(first_entries)) {
    for (const NodeId id : ids) members_[id] = {{Term(0), ids.front(), true}, first_entries};
  }

  void Campaign() {
    const NodeId self = DrawMember();
    const backup::Vote vote{Term(members_[self].vote.term.value() + 1), self, false};
    const LogId last = members_[self].log.back().id;
    NodeSet voters = {self};
    members_[self].vote = vote;
    for (auto& [id, member] : members_) {
      const bool grants = Rank(member.vote) < Rank(vote) && member.log.back().id <= last;
      if (id == self || !grants || !DrawIsReachable()) continue;
      member.vote = vote;
      voters.push_back(id);
    }
    if (2 * voters.size() > members_.size()) Lead(self);
  }

  [[nodiscard]] DiskImage DiskOf(NodeId id) const {
    const Member& member = members_.at(id);
    DiskImage disk;
    io::LogBatch batch;
    batch.node_id = id;
    batch.hard_state = backup::HardStateOf(member.vote);
    batch.append = member.log;
    disk.log.Apply(batch);
    return disk;
  }
  // Returns the leader id of each committed entry.
  [[nodiscard]] const std::vector<LeaderId>& committed() const { return committed_; }

 private:
  struct Member {
    backup::Vote vote;
    std::vector<Entry> log;
  };

  static LeaderId Rank(const backup::Vote& vote) { return {vote.term, vote.node_id}; }
  static std::vector<LeaderId> LeadersOf(const std::vector<Entry>& log) {
    std::vector<LeaderId> leaders;
    for (const Entry& entry : log) leaders.push_back(entry.id.leader_id());
    return leaders;
  }
  NodeId DrawMember() {
    return std::next(members_.begin(), static_cast<std::ptrdiff_t>(draws_.Below(members_.size())))->first;
  }
  bool DrawIsReachable() { return draws_.Chance(600'000); }

  void Lead(NodeId self) {
    Member& leader = members_[self];
    leader.vote.committed = true;
    const std::uint64_t writes = draws_.Between(1, kWritesMax);
    for (std::uint64_t i = 0; i < writes; ++i) leader.log.push_back(NextEntry(leader, i == 0));
    std::size_t holders = 1;
    for (auto& [id, member] : members_) {
      if (id == self || Rank(member.vote) > Rank(leader.vote) || !DrawIsReachable()) continue;
      member.vote = leader.vote;
      member.log = leader.log;
      ++holders;
    }
    if (2 * holders > members_.size()) committed_ = LeadersOf(leader.log);
  }

  static Entry NextEntry(const Member& leader, bool is_first) {
    const LogId id{leader.vote.term, leader.vote.node_id, leader.log.back().id.index.Next()};
    if (is_first) return Entry::Blank(id);
    pb::Command command;
    command.set_time_ms(id.index.value());
    if (id.index.value() % 5 == 0) {
      AddNewerOperation(id.term.value() % 4, id.index.value() % 2 == 0, command);
      return Entry::Normal(id, command.SerializeAsString());
    }
    pb::UpsertKv& put = *command.mutable_upsert_kv();
    put.set_key("old/" + std::to_string(id.index.value() % 3));
    put.mutable_seq()->mutable_any();
    put.mutable_value()->set_update(ToString(id));
    // No server admits an AsIs any more, but one in an old log keeps its meaning.
    if (id.index.value() % 4 == 0) put.mutable_value()->mutable_as_is();
    return Entry::Normal(id, command.SerializeAsString());
  }

  Prng& draws_;
  std::map<NodeId, Member> members_;
  std::vector<LeaderId> committed_;
};

}  // namespace

Restored DisksWithSharedTerms(const RunOptions& options) {
  backup::NewCluster members{NodeId(options.first_id), {}};
  for (std::uint64_t i = 0; i < options.nodes; ++i) {
    const NodeId id(options.first_id + i);
    members.members[id] = FirstEndpointOf(id);
  }
  Restored restored{};
  restored.membership = members.MembershipOf();
  Prng draws = Prng(options.seed).Fork("shared_terms");
  for (int attempt = 0; attempt < kAttempts && !SharesTerm(restored); ++attempt) {
    UpstreamLogModel old(draws, members.EntriesAfter(std::nullopt), restored.membership.nodes);
    for (std::uint64_t i = 0; i < kCampaigns; ++i) old.Campaign();
    for (const NodeId id : restored.membership.nodes) restored.disks[id] = old.DiskOf(id);
    restored.committed = old.committed();
  }
  return restored;
}

bool SharesTerm(const Restored& restored) {
  for (const auto& [one, disk] : restored.disks) {
    for (const auto& [other, second] : restored.disks) {
      for (const Entry& entry : disk.log.entries) {
        const Entry* const there = second.log.Find(entry.id.index);
        if (there != nullptr && there->id.term == entry.id.term && there->id != entry.id) return true;
      }
    }
  }
  return false;
}

}  // namespace metasrv::sim
