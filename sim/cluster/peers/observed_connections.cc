#include "sim/cluster/peers/observed_connections.h"

#include <optional>
#include <string_view>
#include <utility>

namespace metasrv::sim {

class ObservedConnections::Connection final : public io::Stream, private io::StreamHandler {
 public:
  // `to` is nullopt for an accepted connection.
  Connection(ObservedConnections& all, std::unique_ptr<io::Stream> stream, std::optional<Endpoint> to)
      : observers_(all.peers_.observers_),
        stream_(std::move(stream)),
        facts_{all.machine_.node(), ++all.last_connection_, std::move(to), *stream_} {
    observers_.Notify(&PeerObserver::OnBegun, facts_);
  }
  ~Connection() override { observers_.Notify(&PeerObserver::OnReleased, facts_); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void Start(io::StreamHandler& handler) override {
    handler_ = &handler;
    stream_->Start(*this);
  }
  void WantSend() override { stream_->WantSend(); }
  void Finish() override {
    observers_.Notify(&PeerObserver::OnReleased, facts_);
    stream_->Finish();
  }
  [[nodiscard]] const std::string& peer() const override { return stream_->peer(); }

 private:
  // The handler may destroy this connection in OnReceived and OnClosed.
  void OnConnected() override {
    observers_.Notify(&PeerObserver::OnConnected, facts_);
    handler_->OnConnected();
  }
  void OnReceived(std::string_view bytes) override {
    observers_.Notify(&PeerObserver::OnReceived, facts_);
    handler_->OnReceived(bytes);
  }
  [[nodiscard]] bool OnReceivedEnd() override { return handler_->OnReceivedEnd(); }
  void OnWritable(std::string& out) override { handler_->OnWritable(out); }
  void OnClosed(io::StreamEnd end, const std::string& reason) override {
    observers_.Notify(&PeerObserver::OnClosed, facts_, end);
    handler_->OnClosed(end, reason);
  }

  const ObserverList<PeerObserver>& observers_;
  const std::unique_ptr<io::Stream> stream_;
  const PeerObserver::Connection facts_;
  io::StreamHandler* handler_ = nullptr;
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
      names_(machine.loop(), machine.clock(), peers.streams_.ResolverOf(peers.network_, machine.loop().actor())) {}

std::unique_ptr<io::Stream> ObservedConnections::Dial(const Endpoint& to) {
  peers_.probes_.Hit(Probe::k_peer_dialled);
  return std::make_unique<Connection>(
      *this, peers_.streams_.DialOver(peers_.network_, to, machine_.loop().actor(), names_), to);
}

std::unique_ptr<io::Listener> ObservedConnections::Listen() {
  return std::make_unique<Listener>(*this, peers_.streams_.Listen(machine_.endpoint(), machine_.loop().actor()));
}

}  // namespace metasrv::sim
