#include "consensus/progress.h"

#include <algorithm>

#include "common/check.h"

namespace metasrv {

bool Progress::CanSend(std::size_t count_max, std::size_t bytes_max) const {
  switch (mode_) {
    case Mode::kProbe: return probe_ == Probe::kDue;
    case Mode::kReplicate:
      return in_flight_.size() < count_max && in_flight_bytes_ < std::min(bytes_max, window_.bytes());
    case Mode::kSnapshot: return false;
  }
  return false;
}

void Progress::Answered(Instant now, const AppendResponse& response, const RaftOptions& options) {
  Heard(now);
  fitness_ = response.fitness;
  if (response.round >= round_) {
    round_ = response.round;
    promise_ = response.promise;
  }
  // A heartbeat without a log position may have overtaken the entries, so its round trip says nothing about them.
  const bool may_have_overtaken =
      mode_ == Mode::kReplicate && response.success && std::max(response.end, response.received_end) == LogIndex(0);
  if (!window_.is_timing() || response.round < timed_round_ || may_have_overtaken) return;
  // An idle link tells nothing about its bandwidth.
  window_.EndRoundTrip(now, is_timed_under_load_ ? options.inflight_bytes_max : window_.bytes(), options);
}

// A small probe costs about as much as the heartbeat that it replaces. A large one may still be on its way, so it is
// repeated only when the member answers without acknowledging it.
void Progress::OnHeartbeat(Instant now, std::uint64_t round, const RaftOptions& options) {
  if (probe_ != Probe::kDue) probe_ = probe_bytes_ > options.window_bytes_min ? Probe::kOverdue : Probe::kDue;
  if (load_ == Load::kFutile) load_ = Load::kNone;
  if (window_.is_timing()) return window_.Shrink(options.inflight_bytes_max, options);
  window_.BeginRoundTrip(now);
  timed_round_ = round;
  is_timed_under_load_ = in_flight_bytes_ >= window_.bytes() / 2;
}

void Progress::AllowOverdueProbe() {
  if (probe_ == Probe::kOverdue) probe_ = Probe::kDue;
}

void Progress::MarkProbeSent(std::size_t bytes) {
  probe_ = Probe::kSent;
  probe_bytes_ = bytes;
}

void Progress::Sent(LogIndex end, std::size_t bytes) {
  CHECK(mode_ != Mode::kSnapshot);
  CHECK_GE(end, next_);
  if (mode_ == Mode::kProbe) return MarkProbeSent(bytes);
  next_ = end;
  in_flight_.push_back({end, bytes});
  in_flight_bytes_ += bytes;
}

void Progress::ForgetInFlight() {
  in_flight_.clear();
  in_flight_bytes_ = 0;
}

void Progress::WaitForSpace() {
  if (mode_ == Mode::kSnapshot) return;
  mode_ = Mode::kProbe;
  MarkProbeSent(0);
  next_ = match_end_;
  ForgetInFlight();
}

void Progress::Restart(Incarnation disk, LogIndex next) {
  const Instant heard = last_heard_;
  const Incarnation stranger = stranger_;
  const std::uint64_t trusted = trusted_round_;
  *this = Progress(next, heard);
  incarnation_ = disk;
  stranger_ = stranger;
  trusted_round_ = trusted;
}

bool Progress::LostTail(const AppendResponse& response) const {
  if (response.success || mode_ == Mode::kSnapshot || match_end_ == LogIndex(0)) return false;
  const LogIndex refused_end = response.refused ? response.refused->index.Next() : LogIndex(0);
  return refused_end <= match_end_ && response.end < match_end_ && response.round > match_round_;
}

void Progress::Acked(LogIndex end, std::uint64_t round) {
  if (end > match_end_) match_round_ = round;
  match_end_ = std::max(match_end_, end);
  Received(end);
  CHECK(in_flight_.empty() || in_flight_.front().end >= match_end_);
}

void Progress::Received(LogIndex end) {
  if (mode_ == Mode::kProbe && end >= next_) mode_ = Mode::kReplicate;
  next_ = std::max(next_, end);
  while (!in_flight_.empty() && in_flight_.front().end <= end) {
    CHECK_GE(in_flight_bytes_, in_flight_.front().bytes);
    in_flight_bytes_ -= in_flight_.front().bytes;
    in_flight_.pop_front();
  }
}

void Progress::Refused(LogIndex retry_from) {
  CHECK(mode_ != Mode::kSnapshot);
  mode_ = Mode::kProbe;
  probe_ = Probe::kDue;
  ForgetInFlight();
  next_ = std::max(match_end_, retry_from);
  CHECK_GE(next_, match_end_);
}

void Progress::StartSnapshot() {
  CHECK(!takes_snapshot_);
  takes_snapshot_ = true;
}

void Progress::AwaitSnapshot() {
  CHECK(takes_snapshot_);
  mode_ = Mode::kSnapshot;
  ForgetInFlight();
}

void Progress::EndSnapshot(LogIndex end, std::uint64_t round) {
  CHECK(takes_snapshot_);
  takes_snapshot_ = false;
  if (mode_ != Mode::kSnapshot) return;
  if (end > match_end_) match_round_ = round;
  mode_ = Mode::kProbe;
  match_end_ = std::max(match_end_, end);
  next_ = std::max(next_, match_end_);
  // The next probe waits for a heartbeat, so that a peer that keeps failing is not flooded.
  MarkProbeSent(0);
}

}  // namespace metasrv
