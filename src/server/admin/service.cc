#include "server/admin/service.h"

#include <memory>
#include <string>
#include <utility>

namespace metasrv::server {

AdminService::AdminService(const Health& health, const io::Clock& clock) : clock_(clock) {
  admin_.handler = [&health](const net::HttpRequest& request, const net::HttpAnswer& answer) {
    answer(AnswerWithoutNode(health.phase(), request));
  };
}

void AdminService::Serve(const AdminContext& context, access::Gate& gate) {
  context_.emplace(context);
  admin_.handler = gate.CountPlainText(gate.Guard(Dispatch(AdminRoutes(), gate)));
  // Plaintext requests to the metrics port are not counted. That port never has TLS, so requiring TLS would not lock
  // out its clients.
  metrics_.handler = gate.Guard(Dispatch(MetricRoutes(), gate));
}

net::HttpHandler AdminService::Dispatch(const Routes& routes, const access::Gate& gate) const {
  return [this, &routes, &gate](net::HttpRequest request, net::HttpAnswer answer) {
    const auto route = routes.find(request.path);
    if (route == routes.end()) return answer({404, "not found"});
    const bool accepts_open_metrics = request.Header("accept").value_or("").contains("application/openmetrics-text");
    request.headers.clear();  // a waiting call must not hold memory that no limit of the port accounts for
    route->second({*context_, std::move(request), std::move(answer), accepts_open_metrics, gate.admitted_role(),
                   gate.admitted_user()});
  };
}

rpc::Port::MakeSession AdminService::Sessions(Shared& port) const {
  return [this, &port](net::SessionOwner& owner, const std::string& peer) {
    return std::make_unique<net::Http1Session>(port.handler, port.backlog, owner, clock_.Now(), peer);
  };
}

}  // namespace metasrv::server
