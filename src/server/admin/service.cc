#include "server/admin/service.h"

#include <memory>
#include <string>
#include <utility>

namespace metasrv::server {

AdminService::AdminService(const Health& health, access::Gate& gate, const io::Clock& clock)
    : gate_(gate), clock_(clock) {
  admin_.handler = gate.GuardWithoutRoutes([&health](const net::HttpRequest& request, const net::HttpAnswer& answer) {
    answer(AnswerWithoutNode(health.phase(), request));
  });
}

void AdminService::Serve(const AdminContext& context) {
  context_.emplace(context);
  admin_.handler = gate_.CountPlainText(gate_.Guard(Dispatch(AdminRoutes())));
  // Plaintext requests to the metrics port are not counted. That port never has TLS, so requiring TLS would not lock
  // out its clients.
  metrics_.handler = gate_.Guard(Dispatch(MetricRoutes()));
}

net::HttpHandler AdminService::Dispatch(const Routes& routes) const {
  return [this, &routes](net::HttpRequest request, net::HttpAnswer answer) {
    const auto route = routes.find(request.path);
    if (route == routes.end()) return answer({404, "not found"});
    if (request.method == "GET" && access::FindRule(access::Port::kAdmin, request.path)->prefers_post)
      context_->platform.log().Warn("Admin API: GET " + request.path + " is deprecated: use POST");
    const bool accepts_open_metrics = request.Header("accept").value_or("").contains("application/openmetrics-text");
    request.headers.clear();  // a waiting call must not hold memory that no limit of the port accounts for
    route->second({*context_, std::move(request), std::move(answer), accepts_open_metrics, gate_.admitted_role(),
                   gate_.admitted_user(), gate_.admitted_by_token()});
  };
}

rpc::Port::MakeSession AdminService::Sessions(Shared& port) const {
  return [this, &port](net::SessionOwner& owner, const std::string& peer) {
    return std::make_unique<net::Http1Session>(port.handler, port.backlog, owner, clock_.Now(), peer);
  };
}

}  // namespace metasrv::server
