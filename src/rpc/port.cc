#include "rpc/port.h"

#include <algorithm>
#include <utility>
#include "rpc/knobs.h"

namespace metasrv::rpc {
namespace {

// A connection counts as idle only after this long without input, so that a new one has time to begin its first
// request.
constexpr Duration kFirstRequestGrace = Duration::Millis(100);
// Input other than a request keeps a new connection from counting as idle for this long at most.
constexpr Duration kOpeningMax = Duration::Seconds(2);
// The time between the first and the final GOAWAY. Requests that are in flight at the first one are still served.
constexpr Duration kCloseNoticeTime = Duration::Millis(50);
// A client has this long to read the last bytes of a session that is over.
constexpr Duration kLinger = Duration::Seconds(20);

}  // namespace

void Connections::Leave(Port& port) {
  std::erase(ports_, &port);
  idle_.clear();
}

bool Connections::EvictIdle(Duration working_idle_min) {
  for (const bool is_last_look : {false, true}) {
    while (!idle_.empty()) {
      const Idle next = idle_.back();
      idle_.pop_back();
      if (next.port->CloseIdle(next.connection, next.since, working_idle_min)) return true;
    }
    if (!is_last_look) CollectIdle(working_idle_min);
  }
  return false;
}

void Connections::CollectIdle(Duration working_idle_min) {
  for (Port* port : ports_)
    port->VisitIdle(working_idle_min, [&](std::uint64_t connection, Instant since) {
      idle_.push_back({port, connection, since});
    });
  const std::size_t count = std::min(idle_.size(), knobs.idle_found_at_a_time);
  std::ranges::partial_sort(idle_, idle_.begin() + static_cast<std::ptrdiff_t>(count), {}, &Idle::since);
  idle_.resize(count);
  std::ranges::reverse(idle_);
}

// One accepted connection. It joins a stream to its session, and runs the session's timer.
class Port::Connection final : public io::StreamHandler, public net::SessionOwner {
 public:
  Connection(Port& port, std::uint64_t id, std::unique_ptr<io::Stream> stream, bool is_in_reserve)
      : port_(port),
        id_(id),
        is_in_reserve_(is_in_reserve),
        stream_(std::move(stream)),
        session_(port.make_session_(*this, stream_->peer())),
        accepted_at_(port.clock_.Now()) {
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
  [[nodiscard]] Instant idle_since() const { return idle_since_; }
  [[nodiscard]] bool MayBeEvicted(Instant now, Duration working_idle_min) const {
    const bool is_protected = has_worked_ && !is_in_reserve_;
    return session_->idle() &&
           now >= idle_since_ + std::max(kFirstRequestGrace, is_protected ? working_idle_min : Duration());
  }
  [[nodiscard]] bool finished() const { return finished_; }

  // net::SessionOwner
  void WantSend() override { stream_->WantSend(); }
  [[nodiscard]] bool IsBeyondLimit() const override {
    return is_in_reserve_ && port_.all_.open() > port_.options_.connections_max;
  }
  [[nodiscard]] std::string LocalAddress() const override { return stream_->LocalAddress(); }
  [[nodiscard]] bool has_tls() const override { return stream_->has_tls(); }
  [[nodiscard]] bool has_node_certificate() const override { return stream_->has_node_certificate(); }
  void Abort() override {
    if (is_aborted_) return;
    is_aborted_ = true;
    CloseAfter(Duration());
  }

 private:
  // io::StreamHandler
  void OnReceived(std::string_view bytes) override {
    const Instant now = port_.clock_.Now();
    session_->Receive(bytes, now);
    // Pings and the bytes of an incomplete request are no work, so a trickle of them does not keep the connection.
    has_worked_ |= !session_->idle();
    if (!session_->idle() || now < accepted_at_ + kOpeningMax) idle_since_ = now;
    ScheduleNextStep();
  }
  [[nodiscard]] bool OnReceivedEnd() override { return session_->ReceiveEnd(); }
  void OnWritable(std::string& out) override {
    if (!session_->idle()) idle_since_ = port_.clock_.Now();
    session_->Produce(knobs.reply_bytes_per_turn, out);
    ScheduleNextStep();
  }
  void OnClosed(io::StreamEnd /*end*/, const std::string& /*reason*/) override { port_.Forget(id_); }

  // After each event, does what the session needs next: send, finish, or wait for its timeout.
  void ScheduleNextStep() {
    if (!session_->wants_to_send()) {
      if (session_->over()) {
        Finish();
      } else {
        SetTimer();
      }
      return;
    }
    stream_->WantSend();
    // Deadlines also pass while sending is blocked, so set the timer here too. A timeout that the last OnTime did not
    // clear is not set again until the output is sent.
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
      ScheduleNextStep();
    });
  }

  void Finish() {
    if (finished_) return;
    finished_ = true;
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
  const bool is_in_reserve_;
  io::TimerId close_timer_ = 0;
  bool is_aborted_ = false;
  const std::unique_ptr<io::Stream> stream_;
  const std::unique_ptr<net::Session> session_;
  const Instant accepted_at_;
  Instant idle_since_ = accepted_at_;
  bool has_worked_ = false;  // the connection has carried a request
  io::TimerId timer_ = 0;
  Instant timer_at_ = Instant::Never();
  Instant ticked_at_;  // the time of the last OnTime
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
  listener_->Start([this](std::unique_ptr<io::Stream> stream) { OnAccepted(std::move(stream)); },
                   [this] { return all_.EvictIdle(); });
}

Port::~Port() {
  all_.Leave(*this);
  if (closing_timer_ != 0) loop_.Cancel(closing_timer_);
}

void Port::OnAccepted(std::unique_ptr<io::Stream> stream) {
  const bool has_evicted = all_.open() >= options_.connections_max && all_.EvictIdle(options_.working_idle_min);
  const bool is_full = all_.open() >= options_.connections_max;
  if (is_full && !has_evicted && all_.open() - options_.connections_max >= options_.reserve) {
    if (options_.refusals != nullptr) options_.refusals->Count(net::Limit::kConnections);
    return;
  }
  const std::uint64_t id = ++last_connection_;
  connections_.emplace(id, std::make_unique<Connection>(*this, id, std::move(stream), is_full && options_.reserve > 0));
}

void Port::VisitIdle(Duration working_idle_min,
                     const std::function<void(std::uint64_t connection, Instant since)>& visit) const {
  const Instant now = clock_.Now();
  for (const auto& [id, connection] : connections_) {
    if (connection->MayBeEvicted(now, working_idle_min)) visit(id, connection->idle_since());
  }
}

bool Port::CloseIdle(std::uint64_t connection, Instant since, Duration working_idle_min) {
  const auto found = connections_.find(connection);
  if (found == connections_.end() || found->second->idle_since() != since) return false;
  if (!found->second->MayBeEvicted(clock_.Now(), working_idle_min)) return false;
  Forget(connection);
  return true;
}

void Port::Forget(std::uint64_t connection) {
  // Remove the connection from the map before destroying it, because its destructor may look at the other connections.
  const auto gone = connections_.extract(connection);
  if (on_closed_ && AllFinished()) EndClosing();
}

void Port::AnnounceClose(bool is_final) {
  for (const auto& [id, connection] : connections_) connection->session().AnnounceClose(is_final);
}

bool Port::AllFinished() const {
  return std::ranges::all_of(connections_, [](const auto& entry) { return entry.second->finished(); });
}

void Port::Close(Duration grace, std::function<void()> done) {
  listener_.reset();
  on_closed_ = std::move(done);
  if (AllFinished()) return EndClosing();
  AnnounceClose(false);
  closing_timer_ = loop_.RunAt(clock_.Now() + std::min(kCloseNoticeTime, grace), [this, grace] {
    AnnounceClose(true);
    closing_timer_ = loop_.RunAt(clock_.Now() + grace, [this] {
      closing_timer_ = 0;
      EndClosing();
    });
  });
}

// The callback is posted and not called directly, because it may destroy the port.
void Port::EndClosing() {
  if (on_closed_) loop_.Post(std::exchange(on_closed_, nullptr));
}

}  // namespace metasrv::rpc
