#pragma once

#include <optional>

#include "net/backlog.h"
#include "rpc/port.h"
#include "server/access/gate.h"
#include "server/admin/routes.h"

namespace metasrv::server {

// The HTTP side of a server: the admin port and the metrics port. Lives on the loop, and outlives the sessions.
class AdminService {
 public:
  // Answers only health probes until Serve is called. All arguments outlive this object.
  AdminService(const Health& health, access::Gate& gate, const io::Clock& clock);

  // Serves all routes from now on, also on connections that are already open.
  void Serve(const AdminContext& context);

  // Requires: Serve has been called.
  [[nodiscard]] const AdminContext& context() const { return context_.value(); }

  [[nodiscard]] rpc::Port::MakeSession AdminSessions() { return Sessions(admin_); }
  [[nodiscard]] rpc::Port::MakeSession MetricSessions() { return Sessions(metrics_); }

 private:
  // The state that all connections of one port share.
  struct Shared {
    net::HttpHandler handler;
    net::Backlog backlog{std::size_t{8} << 20U};
  };

  [[nodiscard]] net::HttpHandler Dispatch(const Routes& routes) const;
  [[nodiscard]] rpc::Port::MakeSession Sessions(Shared& port) const;

  access::Gate& gate_;
  const io::Clock& clock_;
  std::optional<AdminContext> context_;
  Shared admin_;
  Shared metrics_;
};

}  // namespace metasrv::server
