#include "rpc/peer_link.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "peer.pb.h"
#include "rpc/knobs.h"
#include "rpc/peer_frame.h"

namespace metasrv::rpc {
namespace {

constexpr const char* kDeliver = "/metasrv.pb.PeerService/Deliver";
constexpr const char* kCall = "/metasrv.pb.PeerService/Call";
// SendAhead drops its message while this many earlier ones are unanswered.
constexpr long kAheadMax = 16;
// The allowance for a message's framing, on top of its payload.
constexpr std::size_t kFrameOverhead = 64;
// A stream that has lasted this long is stable. Losing a stable stream resets the backoff, and is reported again.
constexpr Duration kStableAfter = Duration::Seconds(1);
// The backoff stays minimal for this long after a stable stream is lost. A restarting peer is back by then, and serves
// nothing until its leader has reached it.
constexpr Duration kRestartGrace = Duration::Seconds(1);
// A connection on which the peer refuses the stream is replaced after this time.
constexpr Duration kRefusedMax = Duration::Seconds(5);
// A link without a connection may be dropped this long after its last dial.
constexpr Duration kUnusedAfter = Duration::Seconds(600);

constexpr const char* kUpstreamReason = "it still runs databend-meta from upstream; convert that node too";

void SendFrame(net::ClientCall& call, std::string bytes) {
  pb::PeerFrame frame;
  frame.set_data(std::move(bytes));
  call.Send(frame.ByteSizeLong(),
            [&frame](char* to) { frame.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(to)); });
}

}  // namespace

// Notifies the link when its message stream ends.
class PeerLink::StreamObserver final : public net::AnswerHandler {
 public:
  explicit StreamObserver(PeerLink& link) : link_(link), alive_(link.lifetime_.Watch()) {}

 private:
  void OnMessage(std::string_view /*message*/) override {}
  void OnEnd(const net::CallEnd& end) override {
    if (!alive_.expired() && link_.stream_observer_ == this) link_.OnStreamEnd(end);
  }

  PeerLink& link_;
  const io::Lifetime::Token alive_;
};

class PeerLink::IgnoredAnswer final : public net::AnswerHandler {
  void OnMessage(std::string_view /*message*/) override {}
  void OnEnd(const net::CallEnd& /*end*/) override {}
};

class PeerLink::PendingCall final : public net::AnswerHandler {
 public:
  PendingCall(PeerLink& link, io::Transport::CallDone done)
      : link_(link), connection_(*link.connection_), alive_(link.lifetime_.Watch()), done_(std::move(done)) {}
  ~PendingCall() override {
    if (!alive_.expired()) link_.loop_.Cancel(timer_);
  }
  PendingCall(const PendingCall&) = delete;
  PendingCall& operator=(const PendingCall&) = delete;

  void EndAfter(Duration timeout, const std::shared_ptr<net::ClientCall>& call) {
    call_ = call.get();
    timer_ = link_.loop_.RunAt(link_.clock_.Now() + timeout, [this, call, alive = alive_] {
      if (alive.expired()) return;  // the link's destructor has ended the call and freed this handler
      timed_out_ = true;
      call->Cancel();
    });
  }

 private:
  void OnMessage(std::string_view message) override {
    pb::PeerFrame frame;
    if (frame.ParseFromArray(message.data(), static_cast<int>(message.size())))
      reply_ = std::move(*frame.mutable_data());
  }
  void OnEnd(const net::CallEnd& end) override {
    if (alive_.expired()) return;
    if (end.status.ok() && reply_) {
      link_.OnAnswered();
      return done_(io::CallEnd::kAnswered, *std::move(reply_));
    }
    // A call that was cancelled while the connection was still being established has not reached the peer.
    const bool may_have_run = end.may_have_run && !(call_ != nullptr && call_->header(net::kNotRunHeader)) &&
                              (end.status.code != net::Code::kCancelled || connection_.was_established());
    const io::CallEnd how = may_have_run                ? io::CallEnd::kUnanswered
                            : connection_.was_refused() ? io::CallEnd::kNobody
                                                        : io::CallEnd::kNotReached;
    if (timed_out_) return done_(how, "the call timed out");
    const bool is_unknown = end.status.code == net::Code::kUnimplemented;
    done_(how,
          link_.ExplainFailure(end.status.text, is_unknown ? io::ConnectionFault::kUnknownCall : connection_.fault()));
  }

  PeerLink& link_;
  const ClientConnection& connection_;
  const io::Lifetime::Token alive_;
  io::Transport::CallDone done_;
  const net::ClientCall* call_ = nullptr;  // owns this handler
  io::TimerId timer_ = 0;
  bool timed_out_ = false;
  std::optional<std::string> reply_;
};

PeerLink::PeerLink(const Endpoint& to, const PeerTransportOptions& options, const std::vector<io::Dialer*>& dialers,
                   io::EventLoop& loop, const io::Clock& clock, const io::Transport::DisconnectHandler& on_disconnect)
    : to_(to),
      options_(options),
      dialers_(dialers),
      loop_(loop),
      clock_(clock),
      on_disconnect_(on_disconnect),
      ahead_(std::make_shared<IgnoredAnswer>()),
      back_off_(options.reconnect_min) {}

PeerLink::~PeerLink() {
  lifetime_.End();
  if (retry_ != 0) loop_.Cancel(retry_);
}

void PeerLink::Send(std::string bytes) {
  if (!CanQueue(bytes.size())) {
    ++traffic_.dropped_messages;
    return;
  }
  if (stream_ == nullptr && retry_ == 0) Connect();
  if (stream_ != nullptr) return Write(std::move(bytes));
  queue_bytes_ += bytes.size();
  queue_.push_back(std::move(bytes));
}

bool PeerLink::CanQueue(std::size_t bytes) const {
  const std::size_t waiting = stream_ != nullptr ? stream_->waiting() : queue_bytes_;
  return bytes + kFrameOverhead <= options_.message_bytes_max && waiting < options_.queue_bytes_max;
}

void PeerLink::Write(std::string bytes) {
  ++traffic_.sent_messages;
  traffic_.sent_bytes += bytes.size();
  SendFrame(*stream_, std::move(bytes));
}

void PeerLink::SendShared(std::string head, std::shared_ptr<const std::string> rest) {
  const std::size_t size = head.size() + rest->size();
  if (stream_ == nullptr || !CanQueue(size)) return Send(std::move(head += *rest));
  ++traffic_.sent_messages;
  traffic_.sent_bytes += size;
  stream_->SendShared(FrameHead(size) + head, std::move(rest));
}

bool PeerLink::is_backlogged() const { return stream_ != nullptr && stream_->waiting() >= knobs.backlog_bytes; }

void PeerLink::SendAhead(std::string bytes) {
  if (ahead_.use_count() > kAheadMax || HasReachedCallLimit()) return;
  const auto call = Open(kDeliver, /*is_urgent=*/true, ahead_);
  SendFrame(*call, std::move(bytes));
  call->EndRequest();
}

void PeerLink::Connect() {
  if (retry_ != 0) loop_.Cancel(std::exchange(retry_, 0));
  if (IsRefusedForLong()) Reconnect();
  if (HasReachedCallLimit()) DrainConnection();
  if (connection_ == nullptr) Dial();
  if (stream_ != nullptr) return;
  auto observer = std::make_shared<StreamObserver>(*this);
  stream_observer_ = observer.get();
  stream_ = Open(kDeliver, /*is_urgent=*/false, std::move(observer));
  if (traffic_.connected) stream_since_ = clock_.Now();
  queue_bytes_ = 0;
  for (std::string& bytes : std::exchange(queue_, {})) Write(std::move(bytes));
}

void PeerLink::Dial() {
  dialled_at_ = clock_.Now();
  calls_ = 0;
  is_confirmed_ = false;
  refused_since_ = Instant::Never();
  const std::uint64_t number = ++connection_number_;
  connection_ = std::make_unique<ClientConnection>(
      ToString(to_), dialers_[dialer_index_]->Dial(to_), clock_,
      ClientConnection::Events{[this] { OnConnected(); },
                               [this, number](io::StreamEnd end, const std::string& reason) {
                                 if (!draining_.contains(number)) OnEnd(end, reason);
                               },
                               [this, number] { draining_.erase(number); }});
  connection_->EnableKeepalive(loop_);
}

bool PeerLink::HasReachedCallLimit() const { return traffic_.connected && calls_ >= options_.calls_max; }

bool PeerLink::IsRefusedForLong() const {
  return traffic_.connected && stream_ == nullptr && refused_since_ <= clock_.Now() - kRefusedMax;
}

bool PeerLink::IsStreamStable() const { return stream_since_ <= clock_.Now() - kStableAfter; }

// A refused dial, or the end of a working connection, is no evidence that the dialer (TLS or plaintext) is the wrong
// one.
bool PeerLink::HasDialerFailed() const { return connection_ == nullptr && end_ == io::StreamEnd::kNotReached; }

bool PeerLink::IsUnused() const {
  return connection_ == nullptr && draining_.empty() && retry_ == 0 && clock_.Now() - dialled_at_ >= kUnusedAfter;
}

// A connection that is still being established has reached no process yet, so the request to reconnect concerns an
// earlier connection.
void PeerLink::Reconnect() {
  if (!traffic_.connected) return;
  dialers_[dialer_index_]->Demote(to_, connection_->address());
  end_ = io::StreamEnd::kClosed;
  reason_ = "the address led to another process";
  DrainConnection();
}

void PeerLink::DrainConnection() {
  traffic_.connected = false;
  stream_since_ = Instant::Never();
  stream_observer_ = nullptr;
  if (stream_ != nullptr) std::exchange(stream_, nullptr)->EndRequest();
  connection_->session().AnnounceClose(true);
  draining_.emplace(connection_number_, std::move(connection_));
}

std::shared_ptr<net::ClientCall> PeerLink::Open(std::string_view path, bool is_urgent,
                                                std::shared_ptr<net::AnswerHandler> handler) {
  ++calls_;
  std::vector<net::Field> headers;
  if (options_.add_credentials) options_.add_credentials(headers);
  if (is_urgent) headers.push_back({net::kUrgentHeader, "1"});
  return connection_->session().Open(path, headers, std::move(handler));
}

void PeerLink::OnConnected() {
  traffic_.connected = true;
  connected_at_ = clock_.Now();
  stream_since_ = connected_at_;
}

// Releases the connection first, because a callback that runs next may call again at once, and then needs a new
// connection.
void PeerLink::OnEnd(io::StreamEnd end, const std::string& reason) {
  // A peer that closes a long-lived connection is probably restarting at the same address.
  const bool may_restart = end == io::StreamEnd::kClosed && clock_.Now() - connected_at_ >= kStableAfter;
  if (!may_restart && end != io::StreamEnd::kNobody) dialers_[dialer_index_]->Demote(to_, connection_->address());
  const io::ConnectionFault fault = connection_->fault();
  draining_.emplace(connection_number_, std::move(connection_));
  end_ = end;
  reason_ = reason;
  if (!traffic_.connected) ++traffic_.connect_failures;
  traffic_.connected = false;
  is_upstream_ = false;
  OnStreamLost(reason, fault);
  if (end == io::StreamEnd::kClosed && on_disconnect_) on_disconnect_(to_);
}

void PeerLink::OnStreamEnd(const net::CallEnd& end) {
  is_upstream_ = end.is_from_server && end.status.code == net::Code::kUnimplemented;
  if (IsStreamStable() || refused_since_ == Instant::Never()) refused_since_ = clock_.Now();
  if (end.is_from_server && end.status.code == kMisrouted) Reconnect();
  OnStreamLost(is_upstream_ ? kUpstreamReason : end.status.text, io::ConnectionFault::kOther);
}

void PeerLink::OnStreamLost(const std::string& reason, io::ConnectionFault fault) {
  const bool was_stable = IsStreamStable();
  stream_since_ = Instant::Never();
  stream_ = nullptr;
  stream_observer_ = nullptr;
  ++traffic_.failures;
  if (is_upstream_) {
    back_off_ = options_.reconnect_max;  // disturb an upstream node as little as possible
  } else if (was_stable) {
    back_off_ = options_.reconnect_min;
    restart_grace_until_ = clock_.Now() + kRestartGrace;
    has_reported_unreachable_ = false;
    has_worked_ = true;
  } else if (HasDialerFailed()) {
    dialer_index_ = (dialer_index_ + 1) % dialers_.size();
  }
  BackOff(reason, fault);
}

void PeerLink::BackOff(const std::string& reason, io::ConnectionFault fault) {
  if (retry_ == 0) {
    retry_ = loop_.RunAt(clock_.Now() + back_off_, [this] {
      retry_ = 0;
      // Try the remaining dialers even with an empty queue. Otherwise each call would try only one, and the link would
      // have no connection until the last.
      const bool has_untried_dialer = HasDialerFailed() && dialer_index_ != 0;
      if (!queue_.empty() || has_untried_dialer) Connect();
    });
  }
  if (clock_.Now() >= restart_grace_until_) back_off_ = std::min(back_off_ * 3 / 2, options_.reconnect_max);
  if (has_reported_unreachable_) return;
  has_reported_unreachable_ = true;
  if (options_.on_unreachable) options_.on_unreachable(to_, ExplainFailure(reason, fault));
}

std::string PeerLink::ExplainFailure(const std::string& reason, io::ConnectionFault fault) const {
  return options_.explain ? options_.explain(reason, fault, has_worked_) : reason;
}

// Confirms the address only once the stream is stable. A wrong process answers calls too, but its connection is
// replaced before then.
void PeerLink::OnAnswered() {
  has_worked_ = true;
  if (!IsStreamStable() || is_confirmed_) return;
  is_confirmed_ = true;
  dialers_[dialer_index_]->Confirm(to_, connection_->address());
}

void PeerLink::Call(std::string request, Duration timeout, bool is_urgent, io::Transport::CallDone done) {
  // Fail fast right after a failed dial. Otherwise each of many calls to a peer that is down would dial.
  if (connection_ == nullptr && retry_ != 0 && clock_.Now() - dialled_at_ < options_.reconnect_min) {
    const auto how = end_ == io::StreamEnd::kNobody ? io::CallEnd::kNobody : io::CallEnd::kNotReached;
    return loop_.Post(
        lifetime_.Guard([how, reason = reason_, done = std::move(done)]() mutable { done(how, std::move(reason)); }));
  }
  if (connection_ == nullptr || HasReachedCallLimit() || IsRefusedForLong()) Connect();
  const auto pending = std::make_shared<PendingCall>(*this, std::move(done));
  const auto call = Open(kCall, is_urgent, pending);
  pending->EndAfter(timeout, call);
  SendFrame(*call, std::move(request));
  call->EndRequest();
}

}  // namespace metasrv::rpc
