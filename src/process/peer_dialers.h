#pragma once

#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "io/posix/socket.h"
#include "io/stream.h"
#include "meta.pb.h"
#include "process/tls_watch.h"
#include "server/config/config.h"

namespace metasrv {

// How this node dials its peers (docs/SECURITY.md). A peer that has published a TLS address is dialled there and
// nowhere else, if this node has a CA for that. Otherwise it is dialled at its raft port: with mutual TLS, in plain
// text, or while that TLS is optional with both in turn. Lives on the node's loop.
class PeerDialers {
 public:
  using NodeTable = std::map<NodeId, meta::Node>;
  using ReadTable = std::function<NodeTable()>;

  // `sockets` outlives this. Errors: a TLS file cannot be used.
  [[nodiscard]] static std::expected<std::unique_ptr<PeerDialers>, std::string> Make(const server::RaftConfig& config,
                                                                                     io::Sockets& sockets,
                                                                                     ReadTable read_table);

  // For rpc::PeerTransport.
  [[nodiscard]] std::vector<io::Dialer*> ways() const;
  // The raft addresses of peers that were last dialled elsewhere than the node table says now.
  [[nodiscard]] std::vector<Endpoint> Misdialled() const;
  // The address at which the peer with this raft address was last dialled.
  [[nodiscard]] Endpoint DialledAt(const Endpoint& peer) const;
  [[nodiscard]] bool dials_tls_ports() const { return tls_port_ != nullptr; }
  [[nodiscard]] const std::vector<std::shared_ptr<TlsWatch>>& watches() const { return watches_; }

 private:
  class Way;

  PeerDialers(io::Sockets& sockets, ReadTable read_table) : sockets_(sockets), read_table_(std::move(read_table)) {}
  [[nodiscard]] std::expected<std::unique_ptr<io::Dialer>, std::string> MakeTlsDialer(const server::TlsFiles& files,
                                                                                      const std::string& server_name,
                                                                                      TlsWatch::Check check);

  io::Sockets& sockets_;
  const ReadTable read_table_;
  std::vector<std::shared_ptr<TlsWatch>> watches_;
  std::unique_ptr<io::Dialer> tls_port_;  // null: no CA for published addresses
  std::vector<std::unique_ptr<io::Dialer>> ways_;
  std::map<Endpoint, Endpoint> tls_addresses_;  // of the peers that were last dialled there, by raft address
};

}  // namespace metasrv
