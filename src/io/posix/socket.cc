#include "io/posix/socket.h"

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

namespace metasrv::io {
namespace {

constexpr std::size_t kReadBytes = std::size_t{256} << 10U;
// Buffers that all sockets share keep no more memory than this.
constexpr std::size_t kKeepBytes = std::size_t{4} << 20U;
// A step of TLS may take a millisecond.
constexpr int kHandshakesPerTurn = 4;
// Together they take up to 22 MiB.
constexpr std::size_t kBufferedHandshakesMax = 128;
// Who was told the last word has so long to close.
constexpr Duration kPatience = Duration::Seconds(2);
// Who has not been served by then comes first in the next turn: new requests, heartbeats and timers wait meanwhile.
constexpr Duration kSendingPerTurn = Duration::Millis(5);
constexpr std::uint32_t kBroken = EPOLLERR | EPOLLHUP;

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
  handshakes_ = 0;
  if (senders_.empty()) return false;
  turn_.swap(senders_);
  const Instant end = clock_.Now() + kSendingPerTurn;
  std::size_t served = 0;
  do {
    turn_[served++]->Send();
  } while (served < turn_.size() && clock_.Now() < end);
  senders_.insert(senders_.begin(), std::make_move_iterator(turn_.begin() + static_cast<std::ptrdiff_t>(served)),
                  std::make_move_iterator(turn_.end()));
  turn_.clear();
  Clear(plain_);
  Clear(text_);
  Clear(out_);
  return !senders_.empty();
}

void Sockets::AddBuffering(std::weak_ptr<Socket> socket) {
  buffering_.push_back(std::move(socket));
  if (buffering_.size() <= kBufferedHandshakesMax) return;
  const auto oldest = buffering_.front().lock();
  buffering_.pop_front();
  if (oldest && oldest->speech_->buffers_handshake())
    oldest->Close(StreamEnd::kClosed, "too many TLS handshakes stall");
}

// --- Socket

Socket::~Socket() { CloseFile(); }

std::expected<void, std::error_code> Socket::Open(int file, Speech speech, std::shared_ptr<Complaints> complaints) {
  CHECK_EQ(file_, -1);
  const auto watched = shared_.loop_.Watch(file, EPOLLIN, *this);
  if (!watched) {
    close(file);
    return std::unexpected(watched.error());
  }
  file_ = file;
  ++shared_.open_count_;
  speech_ = std::move(speech);
  complaints_ = std::move(complaints);
  state_ = State::kOpen;
  events_ = EPOLLIN;
  watched_ = *watched;
  SendSoon();  // TLS may begin the talk
  stood_ = speech_->ready();
  if (stood_ && handler_ != nullptr) handler_->OnConnected();
  return {};
}

void Socket::OpenDialled(int file, Speech speech, std::string address, Duration handshake_timeout) {
  peer_ = std::move(address);
  if (!speech.ready()) {
    handshake_timer_ = shared_.loop_.RunAt(shared_.clock_.Now() + handshake_timeout, [self = shared_from_this()] {
      self->handshake_timer_ = 0;
      if (!self->stood_) self->Close(StreamEnd::kNotReached, "the TLS handshake timed out");
    });
  }
  if (const auto opened = Open(file, std::move(speech)); !opened) {
    Close(StreamEnd::kNotReached, "epoll_ctl: " + opened.error().message());
  }
}

void Socket::OnReady(std::uint32_t events) {
  const auto self = shared_from_this();
  if ((events & EPOLLOUT) != 0) SendSoon();
  if ((events & (EPOLLIN | kBroken)) == 0) return;
  // After the end of the input recv reports no error, and epoll repeats a hang-up for ever.
  if ((events_ & EPOLLIN) == 0) return CloseAfterPeer();
  if (!speech_->ready() && ++shared_.handshakes_ > kHandshakesPerTurn) return;  // the loop tells again
  const ssize_t got = recv(file_, shared_.received_.data(), shared_.received_.size(), 0);
  if (got > 0) return Take({shared_.received_.data(), static_cast<std::size_t>(got)});
  if (got == 0) return TakeEnd();
  if (errno != EAGAIN && errno != EINTR) CloseAfterError(errno);
}

void Socket::Take(std::string_view bytes) {
  if (state_ != State::kOpen) return;
  const bool was_buffering = speech_->buffers_handshake();
  const auto plain = speech_->Receive(bytes, shared_.plain_);
  if (!plain) {
    // Who speaks no TLS is told; gRPC's clients take what is said later for an error that no other connection would
    // mend.
    std::string last;
    if (!speech_->has_spoken()) speech_->TakeOutput(last);
    Write(last);
    if (complaints_) complaints_->Add("does not understand " + peer_ + ": " + plain.error());
    return Close(StreamEnd::kClosed, plain.error());
  }
  if (!was_buffering && speech_->buffers_handshake()) shared_.AddBuffering(weak_from_this());
  if (!speech_->is_plain()) SendSoon();
  if (!stood_ && speech_->ready()) {
    stood_ = true;
    handler_->OnConnected();
  }
  if (!plain->empty() && state_ == State::kOpen) handler_->OnReceived(*plain);
}

void Socket::TakeEnd() {
  if (state_ == State::kOpen && stood_ && handler_->OnReceivedEnd()) return WatchFor(events_ & ~EPOLLIN);
  CloseAfterPeer();
}

void Socket::WantSend() {
  if (state_ == State::kFinishing) return;
  wants_room_ = true;
  SendSoon();
}

void Socket::Finish() {
  if (state_ != State::kOpen) return;
  state_ = State::kFinishing;
  wants_room_ = false;
  SendSoon();
}

void Socket::Drop() {
  handler_ = nullptr;
  CloseFile();
}

void Socket::Close(StreamEnd end, const std::string& reason, ConnectionFault fault) {
  if (state_ == State::kClosed) return;
  fault_ = fault;
  CloseFile();
  if (end != StreamEnd::kNobody && !stood_) end = StreamEnd::kNotReached;
  if (handler_ != nullptr) std::exchange(handler_, nullptr)->OnClosed(end, reason);
}

void Socket::CloseAfterPeer() {
  Close(StreamEnd::kClosed, "the other side closed the connection", ConnectionFault::kClosedByPeer);
}

// Every error but a reset means that the local kernel gave the connection up.
void Socket::CloseAfterError(int error) {
  const bool was_reset = error == ECONNRESET || error == EPIPE;
  Close(was_reset ? StreamEnd::kClosed : StreamEnd::kSilent, std::strerror(error));
}

void Socket::CloseFile() {
  state_ = State::kClosed;
  if (patience_ != 0) shared_.loop_.Cancel(std::exchange(patience_, 0));
  if (handshake_timer_ != 0) shared_.loop_.Cancel(std::exchange(handshake_timer_, 0));
  if (file_ < 0) return;
  shared_.loop_.Forget(watched_);
  close(std::exchange(file_, -1));
  --shared_.open_count_;
}

// --- Sending, at the end of a turn

void Socket::SendSoon() {
  if (file_ < 0 || std::exchange(sends_soon_, true)) return;
  shared_.senders_.push_back(shared_from_this());
}

void Socket::Send() {
  sends_soon_ = false;
  if (file_ < 0) return;
  if (!unsent_.empty()) Write(std::exchange(unsent_, {}));
  if (file_ >= 0 && unsent_.empty()) {
    std::string& out = shared_.out_;
    out.clear();
    Gather(out);
    if (file_ >= 0) Write(out);
  }
  if (file_ < 0) return;
  WatchFor(unsent_.empty() ? events_ & ~EPOLLOUT : events_ | EPOLLOUT);
  if (file_ < 0 || !unsent_.empty()) return;
  if (state_ == State::kFinishing && patience_ == 0) SayLast();
  if (wants_room_ && speech_->ready()) SendSoon();
}

void Socket::Gather(std::string& out) {
  const bool may_speak = state_ == State::kOpen && speech_->ready();
  if (may_speak && std::exchange(wants_room_, false)) {
    if (speech_->is_plain()) return handler_->OnRoom(out);
    shared_.text_.clear();
    handler_->OnRoom(shared_.text_);
    if (file_ >= 0) speech_->Send(shared_.text_, out);
  } else {
    speech_->TakeOutput(out);
  }
}

void Socket::Write(std::string_view bytes) {
  if (bytes.empty()) return;
  const ssize_t sent = send(file_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  if (sent < 0 && errno != EAGAIN && errno != EINTR) return CloseAfterError(errno);
  bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(sent, 0)));
  unsent_.assign(bytes);
}

// Closing at once could destroy what the other side has not read yet.
void Socket::SayLast() {
  speech_->End();
  std::string last;
  speech_->TakeOutput(last);
  Write(last);
  if (file_ < 0) return;
  shutdown(file_, SHUT_WR);
  if ((events_ & EPOLLIN) == 0) return Close(StreamEnd::kClosed, "both sides ended the connection");
  patience_ = shared_.loop_.RunAt(shared_.clock_.Now() + kPatience, [self = shared_from_this()] {
    self->patience_ = 0;
    self->Close(StreamEnd::kClosed, "the connection was ended");
  });
}

void Socket::WatchFor(std::uint32_t events) {
  if (file_ < 0 || std::exchange(events_, events) == events) return;
  if (const auto changed = shared_.loop_.Change(watched_, events); !changed) CloseAfterError(changed.error().value());
}

}  // namespace metasrv::io
