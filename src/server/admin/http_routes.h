#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "io/aside.h"
#include "net/http1_session.h"

namespace metasrv::server {

using HttpReply = net::HttpReply;
using HttpQuery = std::multimap<std::string, std::string>;

[[nodiscard]] inline HttpReply JsonReply(std::string body) {
  return {200, std::move(body), "application/json; charset=utf-8"};
}

// What is answered on fixed paths.
struct HttpRoutes {
  using Route = std::function<HttpReply(const HttpQuery&)>;

  std::map<std::string, Route> quick = {};     // on the event loop: the answer shows that it goes on
  std::map<std::string, Route> blocking = {};  // off the loop; may wait for it
};

// Answers whatever the method and the caller: access::Gate guards it. `aside` outlives the handler.
[[nodiscard]] net::HttpHandler ServeRoutes(HttpRoutes routes, io::Aside& aside);

}  // namespace metasrv::server
