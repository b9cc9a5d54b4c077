#include "server/admin/http_routes.h"

#include <memory>

namespace metasrv::server {

net::HttpHandler ServeRoutes(HttpRoutes routes, io::Aside& aside) {
  const auto shared = std::make_shared<const HttpRoutes>(std::move(routes));
  return [shared, &aside](net::HttpRequest request, const net::HttpAnswer& answer) {
    if (const auto quick = shared->quick.find(request.path); quick != shared->quick.end()) {
      return answer(quick->second(request.query));
    }
    const auto route = shared->blocking.find(request.path);
    if (route == shared->blocking.end()) return answer({404, "not found"});
    const auto reply = std::make_shared<HttpReply>();
    aside.Run([shared, &run = route->second, query = std::move(request.query), reply] { *reply = run(query); },
              [reply, answer] { answer(std::move(*reply)); });
  };
}

}  // namespace metasrv::server
