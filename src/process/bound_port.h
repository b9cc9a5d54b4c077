#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "io/posix/socket.h"
#include "io/stream.h"
#include "process/tls_watch.h"
#include "server/config/config.h"
#include "server/config/tls_files.h"

namespace metasrv {

// Where to listen, and how.
struct PortPlan {
  std::string host = {};
  std::uint16_t port = 0;
  std::string setting = {};  // what the configuration calls the address, for errors
  server::TlsFiles tls = {};
  TlsWatch::Check check_tls = {};  // of replaced files; empty: CheckTlsFiles
  bool plain_text_too = false;     // with TLS
  std::size_t files_to_spare = 0;  // that must be left for others when this port takes a connection
};

// The bound sockets and the certificates of a port. Several event loops may accept from it, in turn or at once: the
// kernel queues new connections as long as this object or one of its listeners lives.
class BoundPort {
 public:
  // `protocol`: as ALPN names it. Errors: the reason, naming the address or the file.
  [[nodiscard]] static std::expected<std::unique_ptr<BoundPort>, std::string> Bind(const PortPlan& plan,
                                                                                   const std::string& protocol);
  ~BoundPort();
  BoundPort(const BoundPort&) = delete;
  BoundPort& operator=(const BoundPort&) = delete;

  // A listener on the loop of `sockets`, which may outlive this object. Errors: no file descriptor is left.
  [[nodiscard]] std::expected<std::unique_ptr<io::Listener>, std::string> MakeListener(io::Sockets& sockets) const;
  [[nodiscard]] const PortPlan& plan() const { return plan_; }
  // Null: plain text.
  [[nodiscard]] const std::shared_ptr<TlsWatch>& certificates() const { return certificates_; }

 private:
  explicit BoundPort(PortPlan plan) : plan_(std::move(plan)) {}
  [[nodiscard]] std::unexpected<std::string> CannotListen(const std::string& reason) const;

  const PortPlan plan_;
  std::shared_ptr<TlsWatch> certificates_;  // null: plain text
  std::vector<int> files_;
};

// The plan of a plain HTTP port at `address`, the value of the configuration key `key`. Errors: the address is invalid.
[[nodiscard]] std::expected<PortPlan, std::string> PlanHttpPort(const server::Config& config,
                                                                const std::string& address, const char* key);

}  // namespace metasrv
