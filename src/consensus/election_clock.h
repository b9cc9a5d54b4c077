#pragma once

#include <algorithm>
#include <cstdint>

#include "common/time.h"

namespace metasrv {

// When this node campaigns, and until when it refuses to help others against a leader that may count on it (thesis
// §4.2.3; for lease reads §6.4.1).
class ElectionClock {
 public:
  explicit ElectionClock(Instant now) : loyal_until_(now) {}

  // Unless a leader is heard before.
  void CampaignAt(Instant at) { campaign_at_ = at; }
  [[nodiscard]] Instant campaign_at() const { return campaign_at_; }
  void SetAbstains(bool abstains) { abstains_ = abstains; }
  [[nodiscard]] bool abstains() const { return abstains_; }

  // A leader was heard, or may have been heard in a former life. A longer promise that a lease may rest on stays.
  void BeLoyalUntil(Instant until) {
    loyal_until_ = std::max(until, leased_until_);
    hurried_until_ = Instant();
    EndTakeover();
  }
  void BeLoyalAfterStartUntil(Instant until) { loyal_until_ = started_until_ = leased_until_ = until; }
  // Whether a leader may serve reads on the strength of the present stickiness. Then no hint shortens it.
  void SetLeased(bool is_leased) { leased_until_ = is_leased ? loyal_until_ : Instant(); }
  [[nodiscard]] bool IsLoyal(Instant now) const { return now < loyal_until_; }
  [[nodiscard]] Instant loyal_until() const { return loyal_until_; }
  [[nodiscard]] bool HasJustStarted(Instant now) const { return now < started_until_; }

  // The leader is probably dead: stickiness ends as soon as no lease depends on it, and the campaign begins `delay`
  // later. Pre-votes are repeated quickly until the regular election timeout.
  void SuspectLeader(Instant now, Duration delay) {
    const Instant free_at = std::max(now, leased_until_);
    loyal_until_ = std::min(loyal_until_, free_at);
    hurried_until_ = std::max(hurried_until_, campaign_at_);
    campaign_at_ = std::min(campaign_at_, free_at + delay);
  }
  [[nodiscard]] bool IsHurried(Instant now) const { return now < hurried_until_; }

  // A takeover lasts from the conversion of upstream's files until the node votes or hears a leader.
  void BeginTakeover() { is_taking_over_ = true; }
  void EndTakeover() { is_taking_over_ = false; }
  [[nodiscard]] bool is_taking_over() const { return is_taking_over_; }

  // An election takes several fsyncs, which may outlast the timeout on slow disks. So it gets longer with each term
  // that commits nothing. One split vote is no sign of that.
  static constexpr std::int64_t kBackoffMax = 8;
  void OnNewTerm() { futile_terms_ = std::min(futile_terms_, kBackoffMax) + 1; }
  void OnCommitInTerm() { futile_terms_ = 0; }
  [[nodiscard]] std::int64_t backoff() const { return std::max<std::int64_t>(futile_terms_ - 1, 1); }

  void EndedLeading(Instant now) { led_until_ = now; }
  // The last time that somebody may have led, as far as this node can tell.
  [[nodiscard]] Instant last_led() const { return std::max(loyal_until_, led_until_); }

 private:
  Instant campaign_at_;
  bool abstains_ = false;
  bool is_taking_over_ = false;
  Instant loyal_until_;
  Instant started_until_;
  Instant led_until_;
  Instant leased_until_;
  Instant hurried_until_;
  std::int64_t futile_terms_ = 0;  // the present one included
};

}  // namespace metasrv
