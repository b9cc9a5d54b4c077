#include "io/real/posix/socket.h"

#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <iterator>
#include <utility>

#include "common/check.h"
#include "io/real/posix/socket_address.h"

namespace metasrv::io {
namespace {

constexpr std::size_t kReadBytes = std::size_t{256} << 10U;
// A shared scratch buffer releases its memory once its capacity exceeds this size.
constexpr std::size_t kKeepBytes = std::size_t{4} << 20U;
// A TLS handshake step may take a millisecond, so a turn of the loop runs only this many.
constexpr int kHandshakesPerTurn = 4;
// The limit of sockets with an incomplete handshake message. Their buffers take up to 22 MiB together.
constexpr std::size_t kBufferedHandshakesMax = 128;
// After this side has shut down its output, the peer has this long to close the connection.
constexpr Duration kLingerTimeout = Duration::Seconds(2);
// The time limit for sending in one turn, because new requests, heartbeats and timers wait meanwhile. Sockets that were
// not served come first in the next turn.
constexpr Duration kSendingPerTurn = Duration::Millis(5);
constexpr std::uint32_t kErrorEvents = EPOLLERR | EPOLLHUP;

void Clear(std::string& text) {
  text.clear();
  if (text.capacity() > kKeepBytes) text.shrink_to_fit();
}

class SocketStream final : public Stream {
 public:
  explicit SocketStream(std::shared_ptr<Socket> socket) : socket_(std::move(socket)) {}
  ~SocketStream() override { socket_->Drop(); }
  void Start(StreamHandler& handler) override { socket_->Start(handler); }
  void WantSend() override { socket_->WantSend(); }
  void Finish() override { socket_->Finish(); }
  [[nodiscard]] const std::string& peer() const override { return socket_->peer(); }
  [[nodiscard]] std::string LocalAddress() const override { return socket_->LocalAddress(); }
  [[nodiscard]] bool has_tls() const override { return socket_->has_tls(); }
  [[nodiscard]] bool has_node_certificate() const override { return socket_->has_node_certificate(); }
  [[nodiscard]] ConnectionFault fault() const override { return socket_->fault(); }

 private:
  const std::shared_ptr<Socket> socket_;
};

}  // namespace

std::unique_ptr<Stream> MakeStream(std::shared_ptr<Socket> socket) {
  return std::make_unique<SocketStream>(std::move(socket));
}

// --- Sockets

Sockets::Sockets(EpollLoop& loop, const Clock& clock) : loop_(loop), clock_(clock), received_(kReadBytes) {
  loop_.AtTurnEnd([this] { return SendAll(); });
}

bool Sockets::SendAll() {
  handshake_steps_ = 0;
  if (senders_.empty()) return false;
  current_senders_.swap(senders_);
  const Instant end = clock_.Now() + kSendingPerTurn;
  std::size_t served = 0;
  do {
    current_senders_[served++]->Send();
  } while (served < current_senders_.size() && clock_.Now() < end);
  senders_.insert(senders_.begin(),
                  std::make_move_iterator(current_senders_.begin() + static_cast<std::ptrdiff_t>(served)),
                  std::make_move_iterator(current_senders_.end()));
  current_senders_.clear();
  Clear(plain_input_);
  Clear(plain_output_);
  Clear(wire_output_);
  return !senders_.empty();
}

void Sockets::AddBuffering(std::weak_ptr<Socket> socket) {
  buffering_.push_back(std::move(socket));
  if (buffering_.size() <= kBufferedHandshakesMax) return;
  const auto oldest = buffering_.front().lock();
  buffering_.pop_front();
  if (oldest && oldest->tls_->buffers_handshake()) oldest->Close(StreamEnd::kClosed, "too many TLS handshakes stall");
}

// --- Socket

Socket::~Socket() { CloseFile(); }

std::expected<void, std::error_code> Socket::Open(int file, OptionalTls tls, std::shared_ptr<ThrottledLog> error_log) {
  CHECK_EQ(file_, -1);
  const auto watched = shared_.loop_.Watch(file, EPOLLIN, *this);
  if (!watched) {
    close(file);
    return std::unexpected(watched.error());
  }
  file_ = file;
  ++shared_.open_count_;
  tls_ = std::move(tls);
  error_log_ = std::move(error_log);
  state_ = State::kOpen;
  events_ = EPOLLIN;
  watched_ = *watched;
  ScheduleSend();  // a TLS client has its ClientHello to send
  was_established_ = tls_->ready();
  if (was_established_ && handler_ != nullptr) handler_->OnConnected();
  return {};
}

void Socket::OpenDialled(int file, OptionalTls tls, std::string address, Duration handshake_timeout) {
  peer_ = std::move(address);
  if (!tls.ready()) {
    handshake_timer_ = shared_.loop_.RunAt(shared_.clock_.Now() + handshake_timeout, [self = shared_from_this()] {
      self->handshake_timer_ = 0;
      if (!self->was_established_) self->Close(StreamEnd::kNotReached, "the TLS handshake timed out");
    });
  }
  if (const auto opened = Open(file, std::move(tls)); !opened) {
    Close(StreamEnd::kNotReached, "epoll_ctl: " + opened.error().message());
  }
}

void Socket::OnReady(std::uint32_t events) {
  const auto self = shared_from_this();
  if ((events & EPOLLOUT) != 0) ScheduleSend();
  if ((events & (EPOLLIN | kErrorEvents)) == 0) return;
  // After EOF, recv reports no error, and epoll would repeat the hang-up event forever.
  if ((events_ & EPOLLIN) == 0) return CloseAfterPeer();
  if (!tls_->ready() && ++shared_.handshake_steps_ > kHandshakesPerTurn) return;  // epoll reports the event again
  const ssize_t got = recv(file_, shared_.received_.data(), shared_.received_.size(), 0);
  if (got > 0) return HandleInput({shared_.received_.data(), static_cast<std::size_t>(got)});
  if (got == 0) return HandleEof();
  if (errno != EAGAIN && errno != EINTR) CloseAfterError(errno);
}

void Socket::HandleInput(std::string_view bytes) {
  if (state_ != State::kOpen) return;
  const bool was_buffering = tls_->buffers_handshake();
  const auto plain = tls_->Receive(bytes, shared_.plain_input_);
  if (!plain) {
    // The TLS alert is sent only if it is this side's first output, as for a client that does not use TLS. gRPC clients
    // treat a later alert as a permanent error, which reconnecting cannot fix.
    std::string last;
    if (!tls_->has_sent_handshake()) tls_->TakeOutput(last);
    Write(last);
    if (error_log_) error_log_->Add("does not understand " + peer_ + ": " + plain.error().text);
    return Close(StreamEnd::kClosed, plain.error().text, plain.error().fault);
  }
  if (!was_buffering && tls_->buffers_handshake()) shared_.AddBuffering(weak_from_this());
  if (!tls_->is_plain()) ScheduleSend();
  if (!was_established_ && tls_->ready()) {
    was_established_ = true;
    handler_->OnConnected();
  }
  if (!plain->empty() && state_ == State::kOpen) handler_->OnReceived(*plain);
}

void Socket::HandleEof() {
  if (state_ == State::kOpen && was_established_ && handler_->OnReceivedEnd()) return WatchFor(events_ & ~EPOLLIN);
  CloseAfterPeer();
}

void Socket::WantSend() {
  if (state_ == State::kFinishing) return;
  wants_send_ = true;
  ScheduleSend();
}

void Socket::Finish() {
  if (state_ != State::kOpen) return;
  state_ = State::kFinishing;
  wants_send_ = false;
  ScheduleSend();
}

void Socket::Drop() {
  handler_ = nullptr;
  CloseFile();
}

void Socket::Close(StreamEnd end, const std::string& reason, ConnectionFault fault) {
  if (state_ == State::kClosed) return;
  fault_ = fault;
  CloseFile();
  if (end != StreamEnd::kNobody && !was_established_) end = StreamEnd::kNotReached;
  if (handler_ != nullptr) std::exchange(handler_, nullptr)->OnClosed(end, reason);
}

void Socket::CloseAfterPeer() {
  Close(StreamEnd::kClosed, "the other side closed the connection", ConnectionFault::kClosedByPeer);
}

// Every error other than a reset means that the local kernel has given up on the connection.
void Socket::CloseAfterError(int error) {
  if (error == ECONNRESET || error == EPIPE)
    return Close(StreamEnd::kClosed, std::strerror(error), ConnectionFault::kClosedByPeer);
  Close(StreamEnd::kSilent, std::strerror(error));
}

std::string Socket::LocalAddress() const {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  return getsockname(file_, reinterpret_cast<sockaddr*>(&address), &size) == 0 ? HostText(address) : "";
}

void Socket::CloseFile() {
  state_ = State::kClosed;
  if (linger_timer_ != 0) shared_.loop_.Cancel(std::exchange(linger_timer_, 0));
  if (handshake_timer_ != 0) shared_.loop_.Cancel(std::exchange(handshake_timer_, 0));
  if (file_ < 0) return;
  shared_.loop_.Forget(watched_);
  close(std::exchange(file_, -1));
  --shared_.open_count_;
}

// --- Sending, at the end of a turn

void Socket::ScheduleSend() {
  if (file_ < 0 || is_send_scheduled_) return;
  is_send_scheduled_ = true;
  shared_.senders_.push_back(shared_from_this());
}

void Socket::Send() {
  is_send_scheduled_ = false;
  if (file_ < 0) return;
  if (!unsent_.empty()) Write(std::exchange(unsent_, {}));
  if (file_ >= 0 && unsent_.empty()) {
    std::string& out = shared_.wire_output_;
    out.clear();
    CollectOutput(out);
    if (file_ >= 0) Write(out);
  }
  if (file_ < 0) return;
  WatchFor(unsent_.empty() ? events_ & ~EPOLLOUT : events_ | EPOLLOUT);
  if (file_ < 0 || !unsent_.empty()) return;
  if (state_ == State::kFinishing && linger_timer_ == 0) ShutDownOutput();
  if (wants_send_ && tls_->ready()) ScheduleSend();
}

void Socket::CollectOutput(std::string& out) {
  const bool may_send = state_ == State::kOpen && tls_->ready();
  if (may_send && wants_send_) {
    wants_send_ = false;
    if (tls_->is_plain()) return handler_->OnWritable(out);
    shared_.plain_output_.clear();
    handler_->OnWritable(shared_.plain_output_);
    if (file_ >= 0) tls_->Send(shared_.plain_output_, out);
  } else {
    tls_->TakeOutput(out);
  }
}

void Socket::Write(std::string_view bytes) {
  if (bytes.empty()) return;
  const ssize_t sent = send(file_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  if (sent < 0 && errno != EAGAIN && errno != EINTR) return CloseAfterError(errno);
  bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(sent, 0)));
  unsent_.assign(bytes);
}

// Half-closes the connection and waits for the peer to close. Closing at once could reset the connection, and discard
// data that the peer has not read yet.
void Socket::ShutDownOutput() {
  tls_->End();
  std::string last;
  tls_->TakeOutput(last);
  Write(last);
  if (file_ < 0) return;
  shutdown(file_, SHUT_WR);
  if ((events_ & EPOLLIN) == 0) return Close(StreamEnd::kClosed, "both sides ended the connection");
  linger_timer_ = shared_.loop_.RunAt(shared_.clock_.Now() + kLingerTimeout, [self = shared_from_this()] {
    self->linger_timer_ = 0;
    self->Close(StreamEnd::kClosed, "the connection was ended");
  });
}

void Socket::WatchFor(std::uint32_t events) {
  if (file_ < 0 || events_ == events) return;
  events_ = events;
  if (const auto changed = shared_.loop_.Change(watched_, events); !changed) CloseAfterError(changed.error().value());
}

}  // namespace metasrv::io
