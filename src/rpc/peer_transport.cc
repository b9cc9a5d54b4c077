#include "rpc/peer_transport.h"

#include <utility>

#include "net/server_call.h"
#include "peer.pb.h"
#include "rpc/peer_frame.h"
#include "rpc/peer_link.h"

namespace metasrv::rpc {
namespace {

// Sends `bytes` as a PeerFrame without copying them. They may be large: the reply to a put holds both the old and the
// new value.
void AnswerWithFrame(net::ServerCall& call, std::string bytes) {
  const std::string frame_head = bytes.empty() ? "" : FrameHead(bytes.size());
  std::string message_head;
  net::AppendMessageHead(frame_head.size() + bytes.size(), message_head);
  call.SendFramed(message_head + frame_head);
  call.SendFramed(std::move(bytes));
}

const net::Status kInvalidFrame{net::Code::kInternal, "the request is no valid PeerFrame"};
const net::Status kNotRunning{net::Code::kUnavailable, "the node there is starting or stopping"};
const net::Status kWrongNode{kMisrouted, "the address leads to another node or another cluster"};

}  // namespace

// Handles the incoming message stream of one peer.
class PeerTransport::Receiver final : public net::CallHandler {
 public:
  Receiver(PeerTransport& transport, CallRef call)
      : transport_(transport), number_(++transport.last_receiver_), call_(std::move(call)) {
    transport_.receivers_.emplace(number_, this);
  }
  ~Receiver() override { transport_.receivers_.erase(number_); }
  Receiver(const Receiver&) = delete;
  Receiver& operator=(const Receiver&) = delete;

  void End() { call_->End(kNotRunning); }

 private:
  void OnMessage(std::string_view frame) override {
    if (!ReadFrame(frame, [this](std::string_view message) { DeliverMessage(message); })) call_->End(kInvalidFrame);
  }
  void DeliverMessage(std::string_view message) {
    if (!call_->listening() || transport_.DeliverMessage(message)) return;
    call_->End(kWrongNode);
    call_->DrainConnection();  // the sender dials again after GOAWAY, and so resolves the name again
  }
  void OnRequestEnd() override {
    AnswerWithFrame(*call_, {});
    call_->End();
  }
  PeerTransport& transport_;
  const std::uint64_t number_;
  const CallRef call_;
};

PeerTransport::PeerTransport(PeerTransportOptions options, std::vector<io::Dialer*> dialers, io::EventLoop& loop,
                             const io::Clock& clock)
    : options_(std::move(options)), dialers_(std::move(dialers)), loop_(loop), clock_(clock) {}

PeerTransport::~PeerTransport() = default;

// --- Incoming streams and calls

void PeerTransport::AddTo(net::Methods& methods) {
  methods.Add("/metasrv.pb.PeerService/Deliver",
              {.open = [this](const CallRef& call) { Deliver(call); }, .may_be_urgent = true});
  methods.Add(
      "/metasrv.pb.PeerService/Call",
      {.answer = [this](const CallRef& call, std::string_view bytes) { Answer(call, bytes); }, .may_be_urgent = true});
}

bool PeerTransport::Admit(net::ServerCall& call) const {
  if (!on_message_) call.Refuse(kNotRunning);
  return static_cast<bool>(on_message_);
}

void PeerTransport::Deliver(const CallRef& call) {
  if (!Admit(*call)) return;
  call->StartKeepalive();
  call->SetHandler(std::make_shared<Receiver>(*this, call));
}

bool PeerTransport::DeliverMessage(std::string_view message) {
  ++received_messages_;
  received_bytes_ += message.size();
  is_rejected_ = false;
  on_message_(message);
  return !is_rejected_;
}

void PeerTransport::RejectSender() { is_rejected_ = true; }

void PeerTransport::Answer(const CallRef& call, std::string_view bytes) {
  pb::PeerFrame frame;
  if (!Admit(*call)) return;
  if (!frame.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return call->End(kInvalidFrame);
  on_call_(std::move(*frame.mutable_data()), [call](std::string reply) {
    AnswerWithFrame(*call, std::move(reply));
    call->End();
  });
}

// --- Outgoing messages and calls

void PeerTransport::Start(MessageHandler on_message, CallHandler on_call) {
  on_message_ = std::move(on_message);
  on_call_ = std::move(on_call);
}

void PeerTransport::SetDisconnectHandler(DisconnectHandler on_disconnect) { on_disconnect_ = std::move(on_disconnect); }

PeerLink& PeerTransport::LinkTo(const Endpoint& to) {
  if (const auto link = links_.find(to); link != links_.end()) return *link->second;
  std::erase_if(links_, [](const auto& link) { return link.second->IsUnused(); });
  auto link = std::make_unique<PeerLink>(to, options_, dialers_, loop_, clock_, on_disconnect_);
  return *links_.emplace(to, std::move(link)).first->second;
}

void PeerTransport::Send(const Endpoint& to, std::string bytes) { LinkTo(to).Send(std::move(bytes)); }

void PeerTransport::SendShared(const Endpoint& to, std::string head, std::shared_ptr<const std::string> rest) {
  LinkTo(to).SendShared(std::move(head), std::move(rest));
}

void PeerTransport::Call(const Endpoint& to, std::string request, Duration timeout, CallDone done) {
  StartCall(to, std::move(request), timeout, /*is_urgent=*/true, std::move(done));
}

void PeerTransport::CallInBulk(const Endpoint& to, std::string request, Duration timeout, CallDone done) {
  StartCall(to, std::move(request), timeout, /*is_urgent=*/false, std::move(done));
}

bool PeerTransport::IsBacklogged(const Endpoint& to) const {
  const auto link = links_.find(to);
  return link != links_.end() && link->second->is_backlogged();
}

void PeerTransport::SendAhead(const Endpoint& to, std::string bytes) { LinkTo(to).SendAhead(std::move(bytes)); }

void PeerTransport::StartCall(const Endpoint& to, std::string request, Duration timeout, bool is_urgent,
                              CallDone done) {
  if (!is_stopped_) return LinkTo(to).Call(std::move(request), timeout, is_urgent, std::move(done));
  loop_.Post(
      lifetime_.Guard([done = std::move(done)]() mutable { done(io::CallEnd::kNotReached, "this node stops"); }));
}

void PeerTransport::Reconnect(const Endpoint& to) {
  if (const auto link = links_.find(to); link != links_.end()) link->second->Reconnect();
}

bool PeerTransport::IsUpstream(const Endpoint& to) const {
  const auto link = links_.find(to);
  return link != links_.end() && link->second->is_upstream();
}

TransportStats PeerTransport::Stats() const {
  TransportStats stats;
  for (const auto& [to, link] : links_) stats.peers.emplace(to, link->traffic());
  stats.received_messages = received_messages_;
  stats.received_bytes = received_bytes_;
  return stats;
}

void PeerTransport::Stop() {
  is_stopped_ = true;
  on_message_ = nullptr;
  for (const auto& [number, receiver] : std::exchange(receivers_, {})) receiver->End();
  links_.clear();
}

}  // namespace metasrv::rpc
