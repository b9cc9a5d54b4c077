#include "net/server_session.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "net/knobs.h"

namespace metasrv::net {
namespace {

// An incomplete frame up to this size is not counted as backlog; it is part of a connection's fixed cost.
constexpr std::size_t kUncountedFrameBytes = 4096;

}  // namespace

ServerSession::ServerSession(const ServerOptions& options, const Methods& methods, Intake& intake, SessionOwner& owner,
                             std::string peer)
    : options_(options),
      methods_(methods),
      intake_(intake),
      owner_(owner),
      peer_(std::make_shared<const std::string>(std::move(peer))),
      backlog_(intake.backlog_, [this] { Abort(); }) {}

// nghttp2 does not notify open streams when it is destroyed, so they are closed here.
ServerSession::~ServerSession() {
  while (!calls_.empty()) calls_.back()->OnClosed(Http2Error::kCancel);
}

void ServerSession::Receive(std::string_view bytes, Instant now) {
  now_ = now;
  if (backlog_.aborted()) return;
  if (!http2_) {
    const Http2Options http2{.streams_max = options_.streams_max,
                             .stream_window = options_.stream_window,
                             .connection_window = options_.connection_window};
    http2_.emplace(http2, static_cast<Http2Server*>(this));
    if (has_announced_close_) http2_->AnnounceClose(false);
  }
  if (is_cut_off_) {
    received_after_cut_off_ = true;
    return;
  }
  is_cut_off_ = !http2_->Receive(bytes);
  const std::size_t incomplete = http2_->incomplete_bytes();
  backlog_.Resize(incomplete_bytes_, incomplete > kUncountedFrameBytes ? kOverheadWeight * incomplete : 0);
  if (!is_cut_off_ && IsFlooding()) {
    is_cut_off_ = true;
    http2_->Terminate(Http2Error::kEnhanceYourCalm);
  }
  if (!is_cut_off_) BeginWaiting();  // a cancelled call may have freed capacity
  if (http2_->wants_to_send()) owner_.WantSend();
}

// Frees the responses at once, because the connection closes only in a later turn of the loop, and this turn may abort
// many more connections.
void ServerSession::Abort() {
  for (const auto& call : calls_) {
    call->ended_ = true;
    call->answer_.Clear();
  }
  answers_bytes_ = 0;
  owner_.Abort();
}

bool ServerSession::IsFlooding() const {
  // A call may queue its headers, its trailers, a RST_STREAM for the rest of the request, and a WINDOW_UPDATE.
  constexpr std::size_t kFramesOfOneCall = 4;
  return *abandoned_ > options_.abandoned_max || resets_ > options_.resets_max ||
         http2_->frames_waiting() > options_.frames_max + kFramesOfOneCall * calls_.size();
}

void ServerSession::Produce(std::size_t bytes_max, std::string& out) {
  if (!http2_ || backlog_.aborted()) return;
  const std::size_t before = out.size();
  http2_->Produce(bytes_max, out);
  if (backlog_.aborted()) return out.resize(before);  // the frames may lack their bodies
  const std::size_t produced = out.size() - before;
  if (produced > 0) backlog_.NoteProgress();
  backlog_.Resize(unsent_bytes_, produced > knobs.uncounted_output_bytes ? produced : 0);
  if (unsent_bytes_ > 0) owner_.WantSend();  // the next Produce shows that the socket has sent them
  BeginWaiting();
}

bool ServerSession::wants_to_send() const {
  return http2_ && !received_after_cut_off_ && !is_silent_ && !backlog_.aborted() && http2_->wants_to_send();
}

// A client that keeps sending after it was cut off may never read the GOAWAY, so the session does not wait for that.
bool ServerSession::over() const {
  return http2_ ? http2_->over() || received_after_cut_off_ || is_silent_ || backlog_.aborted() : has_announced_close_;
}

void ServerSession::AnnounceClose(bool is_final) {
  has_announced_close_ = true;
  if (http2_) http2_->AnnounceClose(is_final);
  owner_.WantSend();
}

void ServerSession::OnTime(Instant now) {
  if (now >= next_deadline_) EndOverdueCalls(now);
  if (now >= next_ping_) TickKeepalive(now);
}

// --- Keepalive

void ServerSession::StartKeepalive() {
  if (next_ping_ == Instant::Never()) TickKeepalive(now_);
}

void ServerSession::TickKeepalive(Instant now) {
  is_silent_ = !keepalive_.Tick(*http2_);
  next_ping_ = is_silent_ ? Instant::Never() : now + Keepalive::kInterval;
  owner_.WantSend();
}

// --- Calls

Http2Stream* ServerSession::OnOpened(std::int32_t stream) {
  const std::size_t calls_max = intake_.limits_.calls_max;
  const bool is_over_limit = intake_.calls_ >= calls_max && calls_.size() >= knobs.guaranteed_calls;
  // Far over the limit, refuse the stream with a reset. A rejection with a status would keep its call open until the
  // client reads it.
  if (is_over_limit && intake_.calls_ - calls_max > calls_max / 4) {
    intake_.CountRefusal(Limit::kCalls);
    return nullptr;
  }
  ++intake_.calls_;
  auto call = std::make_shared<ServerCall>(*this, stream);
  call->is_over_limit_ = is_over_limit;
  call->index_ = calls_.size();
  calls_.push_back(std::move(call));
  return calls_.back().get();
}

// The GOAWAY says that no call was processed, so that a client may repeat even a write elsewhere.
bool ServerSession::Admit(const RequestHead& head) {
  if (is_admitted_) return *is_admitted_;
  is_admitted_ = head.is_from_tool() || !owner_.IsBeyondLimit();
  if (*is_admitted_) return true;
  intake_.CountRefusal(Limit::kConnections);
  http2_->TurnAway("this node has as many connections as it takes: use another node");
  return false;
}

void ServerSession::Forget(ServerCall& call, bool was_reset) {
  constexpr Duration kResetsSpan = Duration::Seconds(1);
  if (!was_reset || now_ - resets_since_ >= kResetsSpan) {
    resets_ = 0;
    resets_since_ = now_;
  }
  if (was_reset) ++resets_;
  const auto is_call = [&call](const auto& other) { return other.get() == &call; };
  std::erase_if(waiting_, is_call);
  if (call.postponed_) std::erase_if(postponed_, is_call);
  const std::size_t index = call.index_;
  CHECK_LT(index, calls_.size());
  calls_.back()->index_ = index;
  std::swap(calls_[index], calls_.back());
  calls_.pop_back();
  --intake_.calls_;
}

std::optional<Status> ServerSession::TooManyCalls() const {
  return Status{Code::kUnavailable,
                "this port has " + std::to_string(intake_.limits_.calls_max) +
                    " calls open already: end some, or raise `memory_budget`",
                Limit::kCalls};
}

void ServerSession::NoteDeadline(Instant deadline) { next_deadline_ = std::min(next_deadline_, deadline); }

// Most calls end long before their deadline, so calls have no timers of their own. This occasional scan is their only
// cost.
void ServerSession::EndOverdueCalls(Instant now) {
  next_deadline_ = Instant::Never();
  const auto calls = calls_;
  for (const auto& call : calls) {
    if (call->deadline_ > now) {
      NoteDeadline(call->deadline_);
    } else if (call->listening()) {
      call->SendStatus({Code::kDeadlineExceeded, "the call took longer than the client wanted to wait"});
      call->StopWork(false);
    }
  }
}

// --- Buffered requests

void ServerSession::Hold(std::size_t bytes) {
  const bool held_nothing = held_bytes_ == 0;
  held_bytes_ += bytes;
  if (held_nothing) intake_.Join(*this);
  intake_.Add(bytes);
}

void ServerSession::Release(std::size_t bytes) {
  if (bytes == 0) return;
  CHECK_LE(bytes, held_bytes_);
  held_bytes_ -= bytes;
  intake_.Remove(bytes);
  if (held_bytes_ == 0) intake_.Leave(*this);
}

void ServerSession::RejectLargestRequest() {
  const auto largest = *std::ranges::max_element(calls_, {}, [](const auto& call) { return call->held_bytes_; });
  largest->DropRequest();
  const Status status{Code::kUnavailable,
                      "more requests are on their way to this node than it has memory for; try again later",
                      Limit::kRequests};
  if (largest->is_dispatched_) return largest->End(status);
  largest->Refuse(status);
}

// --- Unread responses

bool ServerSession::MayBegin() const {
  return answers_bytes_ + expected_bytes_ < options_.answers_bytes_max && !backlog_.aborted();
}

void ServerSession::Begin(ServerCall& call) {
  if (call.head().is_urgent() || (waiting_.empty() && MayBegin())) return call.DispatchUnary();
  waiting_.push_back(call.shared_from_this());
}

void ServerSession::BeginWaiting() {
  while (!postponed_.empty() && MayAnswer()) {
    auto answer = std::exchange(postponed_.front()->postponed_, nullptr);
    postponed_.pop_front();
    if (answer) answer();
  }
  while (!waiting_.empty() && MayBegin()) {
    const auto call = std::move(waiting_.front());
    waiting_.pop_front();
    if (call->listening()) call->DispatchUnary();
  }
}

// Each method has its own estimate. Otherwise, after a large read, writes that wait for a quorum would hold up other
// requests.
std::size_t ServerSession::ExpectAnswer(const Method* method) {
  const std::size_t bytes = recent_answer_bytes_[method];
  expected_bytes_ += bytes;
  return bytes;
}

void ServerSession::OnAnswered(const Method* method, std::size_t expected_bytes, std::size_t bytes) {
  CHECK_LE(expected_bytes, expected_bytes_);
  expected_bytes_ -= expected_bytes;
  std::size_t& recent = recent_answer_bytes_[method];
  recent = std::max(recent - recent / 8, bytes);
}

}  // namespace metasrv::net
