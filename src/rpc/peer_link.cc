#include "rpc/peer_link.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "peer.pb.h"
#include "rpc/peer_frame.h"

namespace metasrv::rpc {
namespace {

constexpr const char* kDeliver = "/metasrv.pb.PeerService/Deliver";
constexpr const char* kCall = "/metasrv.pb.PeerService/Call";
// What a message takes besides its bytes.
constexpr std::size_t kFrameOverhead = 64;
// Who took the stream for so long is tried again at once, and told of again when it is lost.
constexpr Duration kStable = Duration::Seconds(1);
// A peer that was only restarted is back by then, and serves nothing until its leader has reached it.
constexpr Duration kRestart = Duration::Seconds(1);
// A connection on which the peer refuses the stream is replaced after this time.
constexpr Duration kRefusedMax = Duration::Seconds(5);
// A link without a connection may be dropped this long after its last dial.
constexpr Duration kUnusedAfter = Duration::Seconds(600);

constexpr const char* kUpstream = "it still runs databend-meta from upstream; convert that node too";

void SendFrame(net::ClientCall& call, std::string bytes) {
  pb::PeerFrame frame;
  frame.set_data(std::move(bytes));
  call.Send(frame.ByteSizeLong(),
            [&frame](char* to) { frame.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(to)); });
}

}  // namespace

// What becomes of the stream.
class PeerLink::Messages final : public net::AnswerHandler {
 public:
  explicit Messages(PeerLink& link) : link_(link), alive_(link.lifetime_.Watch()) {}

 private:
  void OnMessage(std::string_view /*message*/) override {}
  void OnEnd(const net::CallEnd& end) override {
    if (!alive_.expired() && link_.messages_ == this) link_.OnStreamEnd(end);
  }

  PeerLink& link_;
  const io::Lifetime::Token alive_;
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
    // Who gave up while the connection was still being made has asked nobody.
    const bool was_taken = end.was_taken && (end.status.code != net::Code::kCancelled || connection_.has_stood());
    const io::CallEnd how = was_taken                   ? io::CallEnd::kUnanswered
                            : connection_.was_refused() ? io::CallEnd::kNobody
                                                        : io::CallEnd::kNotReached;
    if (timed_out_) return done_(how, "the call timed out");
    done_(how, link_.Explained(end.status.text, connection_.fault()));
  }

  PeerLink& link_;
  const ClientConnection& connection_;
  const io::Lifetime::Token alive_;
  io::Transport::CallDone done_;
  io::TimerId timer_ = 0;
  bool timed_out_ = false;
  std::optional<std::string> reply_;
};

PeerLink::PeerLink(const Endpoint& to, const PeerTransportOptions& options, const std::vector<io::Dialer*>& ways,
                   io::EventLoop& loop, const io::Clock& clock, const io::Transport::DisconnectHandler& on_disconnect)
    : to_(to),
      options_(options),
      ways_(ways),
      loop_(loop),
      clock_(clock),
      on_disconnect_(on_disconnect),
      back_off_(options.reconnect_min) {}

PeerLink::~PeerLink() {
  lifetime_.End();
  if (retry_ != 0) loop_.Cancel(retry_);
}

std::vector<net::Field> PeerLink::Headers() const {
  if (options_.secret.empty()) return {};
  return {{kSecretHeader, options_.secret}};
}

void PeerLink::Send(std::string bytes) {
  if (!HasRoomFor(bytes.size())) {
    ++traffic_.dropped_messages;
    return;
  }
  if (stream_ == nullptr && retry_ == 0) Connect();
  if (stream_ != nullptr) return Write(std::move(bytes));
  queue_bytes_ += bytes.size();
  queue_.push_back(std::move(bytes));
}

bool PeerLink::HasRoomFor(std::size_t bytes) const {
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
  if (stream_ == nullptr || !HasRoomFor(size)) return Send(std::move(head += *rest));
  ++traffic_.sent_messages;
  traffic_.sent_bytes += size;
  stream_->SendShared(FrameHead(size) + head, std::move(rest));
}

void PeerLink::Connect() {
  if (retry_ != 0) loop_.Cancel(std::exchange(retry_, 0));
  if (IsRefusedForLong()) Reconnect();
  if (IsUsedUp()) Retire();
  if (connection_ == nullptr) Dial();
  if (stream_ != nullptr) return;
  auto messages = std::make_shared<Messages>(*this);
  messages_ = messages.get();
  stream_ = Open(kDeliver, std::move(messages));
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
      ToString(to_), ways_[way_]->Dial(to_), clock_,
      ClientConnection::Events{[this] { OnConnected(); },
                               [this, number](io::StreamEnd end, const std::string& reason) {
                                 if (!ending_.contains(number)) OnEnd(end, reason);
                               },
                               [this, number] { ending_.erase(number); }});
  connection_->EnableKeepalive(loop_);
}

bool PeerLink::IsUsedUp() const { return traffic_.connected && calls_ >= options_.calls_max; }

bool PeerLink::IsRefusedForLong() const {
  return traffic_.connected && stream_ == nullptr && refused_since_ <= clock_.Now() - kRefusedMax;
}

bool PeerLink::IsStreamStable() const { return stream_since_ <= clock_.Now() - kStable; }

// A refused dial, or the end of a working connection, is no evidence against the way.
bool PeerLink::HasWayFailed() const { return connection_ == nullptr && end_ == io::StreamEnd::kNotReached; }

bool PeerLink::IsUnused() const {
  return connection_ == nullptr && ending_.empty() && retry_ == 0 && clock_.Now() - dialled_at_ >= kUnusedAfter;
}

// A connection that is still being made has reached no process yet, so the request is about an earlier one.
void PeerLink::Reconnect() {
  if (!traffic_.connected) return;
  ways_[way_]->Demote(to_, connection_->address());
  end_ = io::StreamEnd::kClosed;
  reason_ = "the address led to another process";
  Retire();
}

void PeerLink::Retire() {
  traffic_.connected = false;
  stream_since_ = Instant::Never();
  messages_ = nullptr;
  if (stream_ != nullptr) std::exchange(stream_, nullptr)->EndRequest();
  connection_->session().SayGoodbye(true);
  ending_.emplace(connection_number_, std::move(connection_));
}

std::shared_ptr<net::ClientCall> PeerLink::Open(std::string_view path, std::shared_ptr<net::AnswerHandler> handler) {
  ++calls_;
  return connection_->session().Open(path, Headers(), std::move(handler));
}

void PeerLink::OnConnected() {
  traffic_.connected = true;
  connected_at_ = clock_.Now();
  stream_since_ = connected_at_;
}

// Whoever is told next may ask again at once, and then needs another connection.
void PeerLink::OnEnd(io::StreamEnd end, const std::string& reason) {
  // A peer that closes a long-lived connection is probably restarting at the same address.
  const bool may_restart = end == io::StreamEnd::kClosed && clock_.Now() - connected_at_ >= kStable;
  if (!may_restart && end != io::StreamEnd::kNobody) ways_[way_]->Demote(to_, connection_->address());
  const io::ConnectionFault fault = connection_->fault();
  ending_.emplace(connection_number_, std::move(connection_));
  end_ = end;
  reason_ = reason;
  if (!std::exchange(traffic_.connected, false)) ++traffic_.connect_failures;
  is_upstream_ = false;
  OnStreamLost(reason, fault);
  if (end == io::StreamEnd::kClosed && on_disconnect_) on_disconnect_(to_);
}

void PeerLink::OnStreamEnd(const net::CallEnd& end) {
  is_upstream_ = end.was_told && end.status.code == net::Code::kUnimplemented;
  if (IsStreamStable() || refused_since_ == Instant::Never()) refused_since_ = clock_.Now();
  if (end.was_told && end.status.code == kMisrouted) Reconnect();
  OnStreamLost(is_upstream_ ? kUpstream : end.status.text, io::ConnectionFault::kOther);
}

void PeerLink::OnStreamLost(const std::string& reason, io::ConnectionFault fault) {
  const bool was_stable = IsStreamStable();
  stream_since_ = Instant::Never();
  stream_ = nullptr;
  messages_ = nullptr;
  ++traffic_.failures;
  if (is_upstream_) {
    back_off_ = options_.reconnect_max;  // it is not to be disturbed
  } else if (was_stable) {
    back_off_ = options_.reconnect_min;
    restarts_until_ = clock_.Now() + kRestart;
    told_unreachable_ = false;
    has_worked_ = true;
  } else if (HasWayFailed()) {
    way_ = (way_ + 1) % ways_.size();
  }
  BackOff(reason, fault);
}

void PeerLink::BackOff(const std::string& reason, io::ConnectionFault fault) {
  if (retry_ == 0) {
    retry_ = loop_.RunAt(clock_.Now() + back_off_, [this] {
      retry_ = 0;
      // Calls alone would try one way each, and leave the link without a connection until the last one.
      const bool has_untried_way = HasWayFailed() && way_ != 0;
      if (!queue_.empty() || has_untried_way) Connect();
    });
  }
  if (clock_.Now() >= restarts_until_) back_off_ = std::min(back_off_ * 3 / 2, options_.reconnect_max);
  if (std::exchange(told_unreachable_, true) || !options_.on_unreachable) return;
  options_.on_unreachable(to_, Explained(reason, fault));
}

std::string PeerLink::Explained(const std::string& reason, io::ConnectionFault fault) const {
  return options_.explain ? options_.explain(reason, fault, has_worked_) : reason;
}

// The wrong process answers calls too, but its connection is replaced before the stream is stable.
void PeerLink::OnAnswered() {
  has_worked_ = true;
  if (IsStreamStable() && !std::exchange(is_confirmed_, true)) ways_[way_]->Confirm(to_, connection_->address());
}

void PeerLink::Call(std::string request, Duration timeout, io::Transport::CallDone done) {
  // Many may ask for a peer that is down, and each would dial.
  if (connection_ == nullptr && retry_ != 0 && clock_.Now() - dialled_at_ < options_.reconnect_min) {
    const auto how = end_ == io::StreamEnd::kNobody ? io::CallEnd::kNobody : io::CallEnd::kNotReached;
    return loop_.Post(
        lifetime_.Guard([how, reason = reason_, done = std::move(done)]() mutable { done(how, std::move(reason)); }));
  }
  if (connection_ == nullptr || IsUsedUp() || IsRefusedForLong()) Connect();
  const auto pending = std::make_shared<PendingCall>(*this, std::move(done));
  const auto call = Open(kCall, pending);
  pending->EndAfter(timeout, call);
  SendFrame(*call, std::move(request));
  call->EndRequest();
}

}  // namespace metasrv::rpc
