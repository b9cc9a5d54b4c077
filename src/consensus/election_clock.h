#pragma once

#include <algorithm>
#include <cstdint>

#include "common/time.h"

namespace metasrv {

// The election timers of a node: when it campaigns, and how long it is *sticky*. A sticky node refuses its vote to
// other candidates, because it has recently received a message from a leader (leader stickiness, thesis §4.2.3). Lease
// reads rely on that promise (§6.4.1).
class ElectionClock {
 public:
  explicit ElectionClock(Instant now) : sticky_until_(now) {}

  // Schedules the next campaign. A message from a leader postpones it.
  void CampaignAt(Instant at) { campaign_at_ = at; }
  [[nodiscard]] Instant campaign_at() const { return campaign_at_; }
  // A node that abstains does not campaign.
  void SetAbstains(bool abstains) { abstains_ = abstains; }
  [[nodiscard]] bool abstains() const { return abstains_; }

  // Starts or renews leader stickiness after a message from the leader. A longer promise on which a lease may depend
  // stays in force.
  void StickToLeaderUntil(Instant until) {
    sticky_until_ = std::max(until, leased_until_);
    fast_retry_until_ = Instant();
    EndTakeover();
  }
  // Keeps the promise that the previous process may have made to a leader before the restart.
  void StickAfterRestartUntil(Instant until) { sticky_until_ = restart_sticky_until_ = leased_until_ = until; }
  // Records until when a leader's lease reads may rely on the current stickiness. SuspectLeader does not end it
  // earlier.
  void SetLeasedUntil(Instant until) { leased_until_ = std::min(until, sticky_until_); }
  [[nodiscard]] bool IsSticky(Instant now) const { return now < sticky_until_; }
  [[nodiscard]] Instant sticky_until() const { return sticky_until_; }
  [[nodiscard]] bool HasJustStarted(Instant now) const { return now < restart_sticky_until_; }

  // Called when the leader is probably dead. Stickiness ends as soon as no lease depends on it, and the campaign begins
  // `delay` later. Until the regular election timeout, pre-votes are retried quickly.
  void SuspectLeader(Instant now, Duration delay) {
    const Instant free_at = std::max(now, leased_until_);
    sticky_until_ = std::min(sticky_until_, free_at);
    fast_retry_until_ = std::max(fast_retry_until_, campaign_at_);
    campaign_at_ = std::min(campaign_at_, free_at + delay);
  }
  [[nodiscard]] bool ShouldRetryFast(Instant now) const { return now < fast_retry_until_; }

  // A takeover lasts from the conversion of upstream's files until the node votes or receives a message from a leader.
  void BeginTakeover() { is_taking_over_ = true; }
  void EndTakeover() { is_taking_over_ = false; }
  [[nodiscard]] bool is_taking_over() const { return is_taking_over_; }

  // An election takes several fsyncs, which may outlast the election timeout on slow disks. So the timeout is
  // multiplied by backoff(), which grows with each term that commits nothing. A single split vote does not raise it.
  static constexpr std::int64_t kBackoffMax = 8;
  void OnNewTerm() { terms_without_commit_ = std::min(terms_without_commit_, kBackoffMax) + 1; }
  void OnCommitInTerm() { terms_without_commit_ = 0; }
  [[nodiscard]] std::int64_t backoff() const { return std::max<std::int64_t>(terms_without_commit_ - 1, 1); }

  void EndedLeading(Instant now) { led_until_ = now; }
  // Returns the latest time at which, as far as this node knows, the cluster may have had a leader.
  [[nodiscard]] Instant last_led() const { return std::max(sticky_until_, led_until_); }

 private:
  Instant campaign_at_;
  bool abstains_ = false;
  bool is_taking_over_ = false;
  Instant sticky_until_;
  Instant restart_sticky_until_;
  Instant led_until_;
  Instant leased_until_;
  Instant fast_retry_until_;
  std::int64_t terms_without_commit_ = 0;  // includes the current term
};

}  // namespace metasrv
