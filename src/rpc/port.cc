#include "rpc/port.h"

#include <algorithm>
#include <utility>
#include "rpc/knobs.h"

namespace metasrv::rpc {
namespace {

// So long a new connection has to begin its first request before it counts as idle.
constexpr Duration kFirstWord = Duration::Millis(100);
// Requests that are on their way when the goodbye is said are still taken.
constexpr Duration kNoticeTime = Duration::Millis(50);
// A client has so long to read the last bytes of a session that is over.
constexpr Duration kLinger = Duration::Seconds(20);

}  // namespace

void Connections::Leave(Port& port) {
  std::erase(ports_, &port);
  idle_.clear();
}

bool Connections::MakeRoom() {
  for (int looks = 0; looks < 2; ++looks) {
    while (!idle_.empty()) {
      const Idle next = idle_.back();
      idle_.pop_back();
      if (next.port->CloseIdle(next.connection, next.last_heard)) return true;
    }
    LookForIdle();
  }
  return false;
}

void Connections::LookForIdle() {
  for (Port* port : ports_)
    port->VisitIdle([&](std::uint64_t connection, Instant last_heard) {
      idle_.push_back({port, connection, last_heard});
    });
  const std::size_t count = std::min(idle_.size(), knobs.idle_found_at_a_time);
  std::ranges::partial_sort(idle_, idle_.begin() + static_cast<std::ptrdiff_t>(count), {}, &Idle::last_heard);
  idle_.resize(count);
  std::ranges::reverse(idle_);
}

// The session of one connection, and its timer.
class Port::Connection final : public io::StreamHandler, public net::SessionOwner {
 public:
  Connection(Port& port, std::uint64_t id, std::unique_ptr<io::Stream> stream)
      : port_(port),
        id_(id),
        stream_(std::move(stream)),
        session_(port.make_session_(*this, stream_->peer())),
        last_heard_(port.clock_.Now()) {
    stream_->Start(*this);
    ++port_.all_.open_;
    SetTimer();
  }
  ~Connection() {
    is_aborted_ = true;  // the session may still call Abort while it is destroyed
    if (timer_ != 0) port_.loop_.Cancel(timer_);
    if (close_timer_ != 0) port_.loop_.Cancel(close_timer_);
    --port_.all_.open_;
  }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  [[nodiscard]] net::Session& session() { return *session_; }
  [[nodiscard]] Instant last_heard() const { return last_heard_; }
  [[nodiscard]] bool finished() const { return finished_; }

  // net::SessionOwner
  void WantSend() override { stream_->WantSend(); }
  [[nodiscard]] bool has_tls() const override { return stream_->has_tls(); }
  [[nodiscard]] bool has_node_certificate() const override { return stream_->has_node_certificate(); }
  void Abort() override {
    if (!std::exchange(is_aborted_, true)) CloseAfter(Duration());
  }

 private:
  // io::StreamHandler
  void OnReceived(std::string_view bytes) override {
    last_heard_ = port_.clock_.Now();
    session_->Receive(bytes, last_heard_);
    Settle();
  }
  [[nodiscard]] bool OnReceivedEnd() override { return session_->ReceiveEnd(); }
  void OnRoom(std::string& out) override {
    session_->Produce(knobs.reply_bytes_per_turn, out);
    Settle();
  }
  void OnClosed(io::StreamEnd /*end*/, const std::string& /*reason*/) override { port_.Forget(id_); }

  void Settle() {
    if (!session_->wants_to_send()) return session_->over() ? Finish() : SetTimer();
    stream_->WantSend();
    // Deadlines also pass while sending is blocked. A timeout that OnTime has left standing waits for the sending.
    if (session_->next_timeout() > ticked_at_) SetTimer();
  }

  void SetTimer() {
    const Instant next = session_->next_timeout();
    if (next >= timer_at_) return;
    if (timer_ != 0) port_.loop_.Cancel(timer_);
    timer_at_ = next;
    timer_ = port_.loop_.RunAt(next, [this] {
      timer_ = 0;
      timer_at_ = Instant::Never();
      ticked_at_ = port_.clock_.Now();
      session_->OnTime(ticked_at_);
      Settle();
    });
  }

  void Finish() {
    if (std::exchange(finished_, true)) return;
    stream_->Finish();
    if (!is_aborted_) CloseAfter(kLinger);
    if (port_.on_closed_ && port_.AllFinished()) port_.EndClosing();
  }

  void CloseAfter(Duration delay) {
    if (close_timer_ != 0) port_.loop_.Cancel(close_timer_);
    close_timer_ = port_.loop_.RunAt(port_.clock_.Now() + delay, [this] {
      close_timer_ = 0;
      port_.Forget(id_);
    });
  }

  Port& port_;
  const std::uint64_t id_;
  io::TimerId close_timer_ = 0;
  bool is_aborted_ = false;
  const std::unique_ptr<io::Stream> stream_;
  const std::unique_ptr<net::Session> session_;
  Instant last_heard_;
  io::TimerId timer_ = 0;
  Instant timer_at_ = Instant::Never();
  Instant ticked_at_;  // of the last OnTime
  bool finished_ = false;
};

Port::Port(const PortOptions& options, std::unique_ptr<io::Listener> listener, io::EventLoop& loop,
           const io::Clock& clock, Connections& all, MakeSession make_session)
    : options_(options),
      listener_(std::move(listener)),
      loop_(loop),
      clock_(clock),
      all_(all),
      make_session_(std::move(make_session)) {
  all_.Join(*this);
  listener_->Start([this](std::unique_ptr<io::Stream> stream) { Take(std::move(stream)); },
                   [this] { return all_.MakeRoom(); });
}

Port::~Port() {
  all_.Leave(*this);
  if (closing_ != 0) loop_.Cancel(closing_);
}

void Port::Take(std::unique_ptr<io::Stream> stream) {
  if (all_.open() >= options_.connections_max && !all_.MakeRoom()) return;
  const std::uint64_t id = ++last_connection_;
  connections_.emplace(id, std::make_unique<Connection>(*this, id, std::move(stream)));
}

void Port::VisitIdle(const std::function<void(std::uint64_t connection, Instant last_heard)>& visit) const {
  // Who has just been accepted may be about to say something, while many others wait behind it.
  const Instant heard_before = clock_.Now() - kFirstWord;
  for (const auto& [id, connection] : connections_) {
    const bool is_idle = connection->session().idle() && connection->last_heard() <= heard_before;
    if (is_idle) visit(id, connection->last_heard());
  }
}

bool Port::CloseIdle(std::uint64_t connection, Instant last_heard) {
  const auto found = connections_.find(connection);
  if (found == connections_.end() || found->second->last_heard() != last_heard) return false;
  if (!found->second->session().idle()) return false;
  Forget(connection);
  return true;
}

void Port::Forget(std::uint64_t connection) {
  // It may ask for others while it goes.
  const auto gone = connections_.extract(connection);
  if (on_closed_ && AllFinished()) EndClosing();
}

void Port::SayGoodbye(bool is_final) {
  for (const auto& [id, connection] : connections_) connection->session().SayGoodbye(is_final);
}

bool Port::AllFinished() const {
  return std::ranges::all_of(connections_, [](const auto& entry) { return entry.second->finished(); });
}

void Port::Close(Duration grace, std::function<void()> done) {
  listener_.reset();
  on_closed_ = std::move(done);
  if (AllFinished()) return EndClosing();
  SayGoodbye(false);
  closing_ = loop_.RunAt(clock_.Now() + std::min(kNoticeTime, grace), [this, grace] {
    SayGoodbye(true);
    closing_ = loop_.RunAt(clock_.Now() + grace, [this] {
      closing_ = 0;
      EndClosing();
    });
  });
}

// Not from inside: whoever waits may destroy this.
void Port::EndClosing() {
  if (on_closed_) loop_.Post(std::exchange(on_closed_, nullptr));
}

}  // namespace metasrv::rpc
