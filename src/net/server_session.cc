#include "net/server_session.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "net/knobs.h"

namespace metasrv::net {
namespace {

// So is a shorter frame that is arriving.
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

// nghttp2 does not tell the streams that are open.
ServerSession::~ServerSession() {
  while (!calls_.empty()) calls_.back()->OnClosed(Http2Error::kCancel);
}

void ServerSession::Receive(std::string_view bytes, Instant now) {
  now_ = now;
  if (backlog_.aborted()) return;
  if (!http2_) {
    const Http2Options http2{.streams_max = options_.streams_max,
                             .stream_window = options_.stream_window,
                             .connection_window = options_.connection_window,
                             .announces_keepalive = options_.announces_keepalive};
    http2_.emplace(http2, static_cast<Http2Server*>(this));
    if (said_goodbye_) http2_->SayGoodbye(false);
  }
  if (is_cut_off_) {
    goes_on_ = true;
    return;
  }
  is_cut_off_ = !http2_->Receive(bytes);
  const std::size_t incomplete = http2_->incomplete_bytes();
  backlog_.Resize(incomplete_bytes_, incomplete > kUncountedFrameBytes ? kOverheadWeight * incomplete : 0);
  if (!is_cut_off_ && Floods()) {
    is_cut_off_ = true;
    http2_->Terminate(Http2Error::kEnhanceYourCalm);
  }
  if (!is_cut_off_) BeginWaiting();  // a call that the client has cancelled leaves room
  if (http2_->wants_to_send()) owner_.WantSend();
}

// The connection closes in a later turn of the loop, and this turn may abort many more.
void ServerSession::Abort() {
  for (const auto& call : calls_) {
    call->ended_ = true;
    call->answer_.Clear();
  }
  answers_bytes_ = 0;
  owner_.Abort();
}

bool ServerSession::Floods() const {
  // Its head, its status, a reset when the rest of the request is not wanted, and room for more of that.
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
  if (unsent_bytes_ > 0) owner_.WantSend();  // the next call shows that the socket has sent them
  BeginWaiting();
}

bool ServerSession::wants_to_send() const {
  return http2_ && !goes_on_ && !is_silent_ && !backlog_.aborted() && http2_->wants_to_send();
}

// Who was cut off and sends on may never read the reason.
bool ServerSession::over() const {
  return http2_ ? http2_->over() || goes_on_ || is_silent_ || backlog_.aborted() : said_goodbye_;
}

void ServerSession::SayGoodbye(bool is_final) {
  said_goodbye_ = true;
  if (http2_) http2_->SayGoodbye(is_final);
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
  // A refusal with a status keeps its call until the client reads it; a reset does not.
  if (is_over_limit && intake_.calls_ - calls_max > calls_max / 4) return nullptr;
  ++intake_.calls_;
  auto call = std::make_shared<ServerCall>(*this, stream);
  call->is_over_limit_ = is_over_limit;
  call->place_ = calls_.size();
  calls_.push_back(std::move(call));
  return calls_.back().get();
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
  const std::size_t place = call.place_;
  CHECK_LT(place, calls_.size());
  calls_.back()->place_ = place;
  std::swap(calls_[place], calls_.back());
  calls_.pop_back();
  --intake_.calls_;
}

std::optional<Status> ServerSession::TooManyCalls() const {
  return Status{Code::kUnavailable, "this port has " + std::to_string(intake_.limits_.calls_max) +
                                        " calls open already: end some, or raise `memory_budget`"};
}

void ServerSession::NoteDeadline(Instant deadline) { next_deadline_ = std::min(next_deadline_, deadline); }

// Most calls end long before their deadline, so that it costs them nothing but this look now and then.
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

// --- Requests that are kept

void ServerSession::Hold(std::size_t bytes) {
  if (std::exchange(held_bytes_, held_bytes_ + bytes) == 0) intake_.Join(*this);
  intake_.Add(bytes);
}

void ServerSession::Release(std::size_t bytes) {
  if (bytes == 0) return;
  CHECK_LE(bytes, held_bytes_);
  held_bytes_ -= bytes;
  intake_.Remove(bytes);
  if (held_bytes_ == 0) intake_.Leave(*this);
}

void ServerSession::GiveUpLargest() {
  const auto largest = *std::ranges::max_element(calls_, {}, [](const auto& call) { return call->held_bytes_; });
  largest->DropRequest();
  largest->End(
      {Code::kUnavailable, "more requests are on their way to this node than it has memory for; try again later"});
}

// --- Answers that wait to be read

bool ServerSession::MayBegin() const {
  return answers_bytes_ + expected_bytes_ < options_.answers_bytes_max && !backlog_.aborted();
}

void ServerSession::Begin(ServerCall& call) {
  if (waiting_.empty() && MayBegin()) return call.AnswerOnly();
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
    if (call->listening()) call->AnswerOnly();
  }
}

// Each method for itself: a write that waits for a quorum holds nobody up because a read was large.
std::size_t ServerSession::ExpectAnswer(const Method* method) {
  const std::size_t bytes = answer_bytes_of_[method];
  expected_bytes_ += bytes;
  return bytes;
}

void ServerSession::OnAnswered(const Method* method, std::size_t expected_bytes, std::size_t bytes) {
  CHECK_LE(expected_bytes, expected_bytes_);
  expected_bytes_ -= expected_bytes;
  std::size_t& lately = answer_bytes_of_[method];
  lately = std::max(lately - lately / 8, bytes);
}

}  // namespace metasrv::net
