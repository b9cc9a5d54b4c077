#include "sim/cluster/peers/observed_connections.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include "common/check.h"
#include "io/sim/sim_pipe.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {
namespace {

constexpr Duration kConnectionTick = Duration::Seconds(1);
// The transport's keepalive tolerates five silent ticks of its own timer, which is not aligned with this one.
constexpr int kSilentTicksMax = 7;
// A connection with at most this many bytes sent in a tick or still in flight is only exchanging pings.
constexpr std::size_t kIdleTickBytes = 60;

}  // namespace

class ObservedConnections::Connection final : public io::Stream, private io::StreamHandler {
 public:
  // `to` is nullopt for an accepted connection.
  Connection(ObservedConnections& all, std::unique_ptr<io::Stream> stream, std::optional<Endpoint> to)
      : owner_(all),
        number_(++all.last_connection_),
        stream_(std::move(stream)),
        to_(std::move(to)),
        dial_(to_ ? all.addresses_[*to_].dials : 0) {
    owner_.open_[number_] = this;
  }
  ~Connection() override { owner_.open_.erase(number_); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void Start(io::StreamHandler& handler) override {
    handler_ = &handler;
    stream_->Start(*this);
  }
  void WantSend() override { stream_->WantSend(); }
  void Finish() override {
    owner_.open_.erase(number_);
    stream_->Finish();
  }
  [[nodiscard]] const std::string& peer() const override { return stream_->peer(); }

  // Returns why the connection should have been closed by now, or null if it may stay open.
  [[nodiscard]] const char* Tick() {
    if (has_keepalive) {
      ++silent_ticks_;
      if (silent_ticks_ > kSilentTicksMax) return "silent";
    }
    if (!to_ || IsNewest()) return nullptr;
    const std::uint64_t bytes = std::exchange(sent_bytes_, 0) + io::SimPipe::InFlightBytes(*stream_);
    // A silent connection is not idle: its last bytes may be delayed, and then the peer's keepalive closes it.
    const bool is_idle = bytes <= kIdleTickBytes && silent_ticks_ <= 1 &&
                         std::ranges::count(owner_.addresses_[*to_].open_calls | std::views::values, dial_) == 0;
    replaced_ticks_ = is_idle && has_keepalive ? replaced_ticks_ + 1 : 0;
    return replaced_ticks_ > kSilentTicksMax ? "replaced" : nullptr;
  }

  TransportContract::Stream stream = 0;  // the last message stream that the dialling side has opened
  bool has_keepalive = false;            // true once the connection is established between two nodes

 private:
  [[nodiscard]] bool IsNewest() const { return to_ && owner_.addresses_[*to_].dials == dial_; }

  // The handler may destroy this connection in OnReceived and OnClosed.
  void OnConnected() override {
    has_keepalive = to_.has_value();
    handler_->OnConnected();
  }
  void OnReceived(std::string_view bytes) override {
    silent_ticks_ = 0;
    ObservedConnections& all = owner_;
    all.receiving_ = this;
    handler_->OnReceived(bytes);
    all.receiving_ = nullptr;
  }
  [[nodiscard]] bool OnReceivedEnd() override { return handler_->OnReceivedEnd(); }
  void OnWritable(std::string& out) override {
    handler_->OnWritable(out);
    sent_bytes_ += out.size();
  }
  void OnClosed(io::StreamEnd end, const std::string& reason) override {
    ObservedConnections& all = owner_;
    if (IsNewest() && end == io::StreamEnd::kClosed) all.disconnecting_ = to_;
    if (IsNewest() && end == io::StreamEnd::kNobody) {
      ++all.addresses_[*to_].refusals;
      all.addresses_[*to_].is_refused = true;
    }
    handler_->OnClosed(end, reason);
    all.disconnecting_.reset();
  }

  ObservedConnections& owner_;
  const std::uint64_t number_;
  const std::unique_ptr<io::Stream> stream_;
  const std::optional<Endpoint> to_;
  const std::uint64_t dial_;  // the value of Address::dials when this connection was dialled
  io::StreamHandler* handler_ = nullptr;
  int silent_ticks_ = 0;
  int replaced_ticks_ = 0;      // consecutive idle ticks since a newer connection replaced this one
  std::size_t sent_bytes_ = 0;  // Tick resets it, but only after the connection has been replaced.
};

class ObservedConnections::Listener final : public io::Listener {
 public:
  Listener(ObservedConnections& all, std::unique_ptr<io::Listener> listener)
      : owner_(all), listener_(std::move(listener)) {}

  void Start(Take take, EvictIdle evict_idle) override {
    listener_->Start(
        [this, take = std::move(take)](std::unique_ptr<io::Stream> stream) {
          take(std::make_unique<Connection>(owner_, std::move(stream), std::nullopt));
        },
        std::move(evict_idle));
  }

 private:
  ObservedConnections& owner_;
  const std::unique_ptr<io::Listener> listener_;
};

ObservedConnections::ObservedConnections(PeerNetwork& peers, io::SimMachine& machine)
    : peers_(peers),
      machine_(machine),
      names_(machine.loop(), machine.clock(), peers.streams_.ResolverOf(peers.network_, machine.loop().actor())) {
  Tick();
}

ObservedConnections::~ObservedConnections() { peers_.world_.Cancel(timer_); }

std::unique_ptr<io::Stream> ObservedConnections::Dial(const Endpoint& to) {
  peers_.probes_.Hit(Probe::k_peer_dialled);
  Address& address = addresses_[to];
  const Instant now = machine_.clock().Now();
  const Duration pause = now - std::exchange(address.dialled_at, now);
  const bool was_refused = std::exchange(address.is_refused, false);
  if (was_refused && pause < kDialPauseMin) {
    peers_.verdict_.Broken(kDialsBackOff, Name(machine_.node()) + " dials " + ToString(to) + " again after " +
                                              std::to_string(pause.micros()) + " us");
  }
  ++address.dials;
  address.calls_left.reset();
  return std::make_unique<Connection>(
      *this, peers_.streams_.DialOver(peers_.network_, to, machine_.loop().actor(), names_), to);
}

void ObservedConnections::Demote(const Endpoint& to, const std::string& address) { names_.Demote(to.host, address); }

std::unique_ptr<io::Listener> ObservedConnections::Listen() {
  return std::make_unique<Listener>(*this, peers_.streams_.Listen(machine_.endpoint(), machine_.loop().actor()));
}

void ObservedConnections::OnCallAnswered(Address& address, TransportContract::Id id) {
  if (address.open_calls.at(id) != address.dials) return;
  if (!address.calls_left) address.calls_left = peers_.calls_max_ + address.open_calls.size();
  if (*address.calls_left == 0) peers_.verdict_.Broken(kStreamIdsSuffice, "call " + std::to_string(id));
  --*address.calls_left;
}

void ObservedConnections::OnStreamOpened() {
  CHECK(receiving_ != nullptr);
  receiving_->stream = ++peers_.last_stream_;
}

// The dialling side pings before it sends its first message, so keepalive is active by now.
TransportContract::Stream ObservedConnections::OnMessage() {
  CHECK(receiving_ != nullptr);
  receiving_->has_keepalive = true;
  return receiving_->stream;
}

void ObservedConnections::Tick() {
  for (const auto& [number, connection] : open_) {
    const char* const why = connection->Tick();
    if (why == nullptr) continue;
    peers_.verdict_.NotLive(kConnectionsEnd,
                            Name(machine_.node()) + " keeps a " + why + " connection with " + connection->peer());
  }
  timer_ = machine_.loop().RunAt(machine_.clock().Now() + kConnectionTick, [this] { Tick(); });
}

}  // namespace metasrv::sim
