#include "process/peer_dialers.h"

#include <utility>

#include "io/posix/socket_dialer.h"
#include "node/peers/addresses.h"
#include "server/config/raft_tls.h"

namespace metasrv {
namespace {

// An address that cannot be read is dialled with TLS at the raft address: never in plain text.
std::optional<Endpoint> TlsAddressOf(const meta::Node& node) {
  if (!node.has_raft_tls_advertise_address()) return std::nullopt;
  return SplitHostPort(node.raft_tls_advertise_address()).value_or(node::EndpointOf(node));
}

}  // namespace

class PeerDialers::Way final : public io::Dialer {
 public:
  Way(PeerDialers& owner, std::unique_ptr<io::Dialer> raft_port) : owner_(owner), raft_port_(std::move(raft_port)) {}

  [[nodiscard]] std::unique_ptr<io::Stream> Dial(const Endpoint& to) override {
    owner_.tls_addresses_.erase(to);
    for (const auto& [id, node] : owner_.tls_port_ ? owner_.read_table_() : NodeTable()) {
      const auto address = node::EndpointOf(node) == to ? TlsAddressOf(node) : std::nullopt;
      if (address) return owner_.tls_port_->Dial(owner_.tls_addresses_[to] = *address);
    }
    return raft_port_->Dial(to);
  }

  void Demote(const Endpoint& to, const std::string& address) override {
    (owner_.tls_addresses_.contains(to) ? owner_.tls_port_ : raft_port_)->Demote(owner_.DialledAt(to), address);
  }

 private:
  PeerDialers& owner_;
  const std::unique_ptr<io::Dialer> raft_port_;
};

std::expected<std::unique_ptr<io::Dialer>, std::string> PeerDialers::MakeTlsDialer(const server::TlsFiles& files,
                                                                                   const std::string& server_name,
                                                                                   TlsWatch::Check check) {
  auto started = TlsWatch::Start(files, TlsWatch::Side::kClient, "h2", std::move(check));
  if (!started) return std::unexpected(started.error());
  const auto credentials = [watch = watches_.emplace_back(std::move(*started))] { return watch->Now(); };
  return std::make_unique<io::SocketDialer>(sockets_,
                                            io::SocketSecurity{.credentials = credentials, .server_name = server_name});
}

std::expected<std::unique_ptr<PeerDialers>, std::string> PeerDialers::Make(const server::RaftConfig& config,
                                                                           io::Sockets& sockets, ReadTable read_table) {
  std::unique_ptr<PeerDialers> self(new PeerDialers(sockets, std::move(read_table)));
  const auto check = [config] { return server::CheckRaftDialling(config); };
  if (const server::TlsFiles files = server::RaftTlsDialFiles(config); !files.ca.empty()) {
    auto dialer = self->MakeTlsDialer(files, config.raft_tls_client_domain_name.value_or(""), check);
    if (!dialer) return std::unexpected(dialer.error());
    self->tls_port_ = std::move(*dialer);
  }
  if (const server::TlsFiles files = server::RaftTlsFiles(config); files.enabled()) {
    auto dialer = self->MakeTlsDialer(files, config.raft_tls_domain, check);
    if (!dialer) return std::unexpected(dialer.error());
    self->ways_.push_back(std::make_unique<Way>(*self, std::move(*dialer)));
  }
  if (!server::DemandsNodeCertificates(config)) {
    self->ways_.push_back(
        std::make_unique<Way>(*self, std::make_unique<io::SocketDialer>(sockets, io::SocketSecurity())));
  }
  return self;
}

std::vector<io::Dialer*> PeerDialers::ways() const {
  std::vector<io::Dialer*> ways;
  for (const auto& way : ways_) ways.push_back(way.get());
  return ways;
}

std::vector<Endpoint> PeerDialers::Misdialled() const {
  std::vector<Endpoint> peers;
  for (const auto& [id, node] : read_table_()) {
    const Endpoint peer = node::EndpointOf(node);
    if (TlsAddressOf(node).value_or(peer) != DialledAt(peer)) peers.push_back(peer);
  }
  return peers;
}

Endpoint PeerDialers::DialledAt(const Endpoint& peer) const {
  const auto found = tls_addresses_.find(peer);
  return found == tls_addresses_.end() ? peer : found->second;
}

}  // namespace metasrv
