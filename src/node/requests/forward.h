#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/driver/raft_driver.h"
#include "node/fitness/space.h"
#include "node/outcome.h"
#include "node/peers/addresses.h"
#include "node/requests/members.h"
#include "node/requests/proposals.h"
#include "node/requests/reads.h"
#include "node/requests/waiting.h"

namespace metasrv::node {

// Counts the bytes of pending writes against a limit. Writes above half the limit are admitted one at a time and
// outside it, so that small writes do not starve a large one, and a large one does not displace them.
class PendingBytes {
 public:
  explicit PendingBytes(std::size_t limit) : limit_(limit) {}

  [[nodiscard]] bool Admits(std::size_t bytes) const { return IsLarge(bytes) ? large_ == 0 : small_ + bytes <= limit_; }
  void Add(std::size_t bytes) { (IsLarge(bytes) ? large_ : small_) += bytes; }
  void Remove(std::size_t bytes) { (IsLarge(bytes) ? large_ : small_) -= bytes; }

 private:
  [[nodiscard]] bool IsLarge(std::size_t bytes) const { return bytes > limit_ / 2; }

  const std::size_t limit_;
  std::size_t small_ = 0;
  std::size_t large_ = 0;
};

// Brings requests to whoever leads: this node, or another one that is asked over the transport. A request without a
// leader waits for one up to leader_wait, and once more if it may be forwarded. Definite refusals are tried again for
// leader_wait, and a leader that can not be connected to for 20 s. A request that was sent is never repeated, because
// it may have taken effect. It waits for its answer until its deadline, also after a change of the leader (decision
// 0030).
class Forwarder {
 public:
  Forwarder(Context& context, RaftDriver& driver, Proposals& proposals, Members& members, Reads& reads,
            const Addresses& addresses, const Space& space);

  enum class Reach : std::uint8_t {
    kAnywhere,  // pass it on, while the request has hops left
    kHere,      // answer FORWARD_NO_LEADER when another node leads
  };
  void Route(pb::ForwardRequest request, Reach reach, OutcomeDone done);
  // Routes a write that originates on this node.
  void Write(pb::Command command, Reach reach, OutcomeDone done);

  // Leadership has changed.
  void OnView(const RaftView& view);
  // A write may have become durable or committed.
  void OnQuiet();
  void Stop();

  // Writes that are not answered yet, proposed ones included.
  [[nodiscard]] std::size_t pending() const { return pending_writes_; }
  [[nodiscard]] std::uint64_t failed() const { return failed_writes_; }

 private:
  struct Job {
    pb::ForwardRequest request;
    std::size_t bytes = 0;  // of the write
    Reach reach{};
    bool has_features = false;    // a confirmed read has shown that the features of the write are on
    Instant give_up;              // for finding a leader
    Instant leaderless_until;     // replaces `give_up` once this node has known no leader
    Instant reconnect_until;      // for a leader that can not be connected to
    Instant deadline;             // for the whole request
    std::optional<NodeId> asked;  // while it waits for this node's answer
    Outcome refusal;              // while it waits for a leader or the next attempt: why
    OutcomeDone done;
  };
  using JobPtr = std::unique_ptr<Job>;

  [[nodiscard]] std::optional<Outcome> Refuse(const pb::ForwardRequest& request, std::size_t bytes) const;
  void Attempt(JobPtr job);
  [[nodiscard]] bool LeadsWithStalledDisk() const;
  [[nodiscard]] bool MustConfirmFeatures(const Job& job) const;
  void ConfirmFeatures(JobPtr job);
  void RunHere(JobPtr job);
  // Returns why this leader must not add or remove the job's node record, if it must not.
  [[nodiscard]] std::optional<Outcome> RefuseOutdatedRecord(const Job& job) const;
  [[nodiscard]] bool has_concurrent_clients() const { return was_large_[0] && was_large_.count() > 1; }
  [[nodiscard]] bool ShouldGather() const;
  void ProposeSoon();
  void ProposeOrGather();
  void ProposeQueued();
  void PassOn(JobPtr job, NodeId leader);
  void OnReply(std::uint64_t call, io::CallEnd end, const std::string& text);
  void OnNotReached(JobPtr job, NodeId asked, const std::string& reason);
  void Park(JobPtr job, Outcome refusal, Instant retry_at);
  void Retry(JobPtr job);
  void Finish(JobPtr job, Outcome&& outcome);

  Context& context_;
  RaftDriver& driver_;
  Proposals& proposals_;
  Members& members_;
  Reads& reads_;
  const Addresses& addresses_;
  const Space& space_;
  std::vector<JobPtr> queued_;  // to be proposed here, together
  std::size_t queued_bytes_ = 0;
  bool propose_posted_ = false;
  Instant gather_until_;
  std::bitset<3> was_large_;  // of the last batches, the newest first
  std::size_t writers_ = 0;   // the most writes that were pending at once since the last batch
  Timer gather_timer_;
  Waiting<std::uint64_t, JobPtr> waiting_;  // for a leader, the next attempt or another node's answer, as they came
  std::uint64_t last_waiting_ = 0;
  std::size_t pending_writes_ = 0;
  PendingBytes pending_bytes_{context_.options.pending_bytes_max};
  std::size_t pending_changes_ = 0;  // joins and leaves
  std::uint64_t failed_writes_ = 0;
};

}  // namespace metasrv::node
