#include "rpc/client_connection.h"

#include <utility>
#include "rpc/knobs.h"

namespace metasrv::rpc {
namespace {

// Identifies the protocol of a server that does not speak HTTP/2 from the first byte that it has sent.
io::ConnectionFault FaultOfFirstByte(char first_byte) {
  constexpr char kTlsAlert = 0x15;
  if (first_byte == kTlsAlert) return io::ConnectionFault::kSpeaksTls;
  return first_byte == 'H' ? io::ConnectionFault::kSpeaksHttp1 : io::ConnectionFault::kOther;
}

std::string DescribeWrongProtocol(io::ConnectionFault fault) {
  if (fault == io::ConnectionFault::kSpeaksTls) return "the port speaks TLS";
  return fault == io::ConnectionFault::kSpeaksHttp1 ? "the port speaks HTTP/1.1, not gRPC"
                                                    : "the port does not speak gRPC";
}

}  // namespace

ClientConnection::ClientConnection(const std::string& authority, std::unique_ptr<io::Stream> stream,
                                   const io::Clock& clock, Events events, const net::Http2Options& http2)
    : clock_(clock),
      events_(std::move(events)),
      stream_(std::move(stream)),
      session_({.authority = authority, .http2 = http2}, *this) {
  stream_->Start(*this);
}

ClientConnection::~ClientConnection() {
  if (keepalive_timer_ != 0) keepalive_loop_->Cancel(keepalive_timer_);
}

// Keepalive starts only now, because the dialer has its own timeouts for the earlier steps. One timeout for everything
// would keep a node with a slow resolver from ever connecting.
void ClientConnection::OnConnected() {
  if (keepalive_loop_ != nullptr) TickKeepalive();
}

void ClientConnection::TickKeepalive() {
  if (!session_.TickKeepalive()) return OnClosed(io::StreamEnd::kSilent, "the peer does not answer HTTP/2 pings");
  keepalive_timer_ = keepalive_loop_->RunAt(clock_.Now() + net::Keepalive::kInterval, [this] { TickKeepalive(); });
}

void ClientConnection::OnReceived(std::string_view bytes) {
  const bool is_first = !has_received_bytes_;
  has_received_bytes_ = true;
  if (is_first) first_byte_ = bytes.front();
  session_.Receive(bytes, clock_.Now());
  if (is_first && !session_.is_broken()) events_.on_connected();
  if (session_.over()) stream_->Finish();
}

void ClientConnection::OnWritable(std::string& out) {
  session_.Produce(knobs.request_bytes_per_turn, out);
  if (session_.wants_to_send()) return stream_->WantSend();
  if (session_.over()) stream_->Finish();
}

void ClientConnection::OnClosed(io::StreamEnd end, const std::string& reason) {
  fault_ = session_.is_broken() ? FaultOfFirstByte(first_byte_) : stream_->fault();
  const std::string why = session_.is_broken() ? DescribeWrongProtocol(fault_) : reason;
  if (end != io::StreamEnd::kNobody && !was_established()) end = io::StreamEnd::kNotReached;
  was_refused_ = end == io::StreamEnd::kNobody;
  events_.on_end(end, why);
  session_.Disconnect({{net::Code::kUnavailable, why}, was_established()});
  const auto on_closed = events_.on_closed;  // a copy, because the callback may destroy this
  on_closed();
}

}  // namespace metasrv::rpc
