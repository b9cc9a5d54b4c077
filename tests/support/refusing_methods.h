#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "net/methods.h"
#include "net/server_call.h"

namespace metasrv::test {

// Returns the error text with which to refuse `call`, or nullopt to admit it.
using Refusal = std::function<std::optional<std::string>(const net::ServerCall& call)>;

// Makes each of `methods` end with UNAUTHENTICATED when `refusal` returns a text, as a node's Gate does.
inline void RefuseWhen(net::Methods& methods, const Refusal& refusal) {
  const auto guard = [&refusal](auto& handler) {
    if (!handler) return;
    handler = [refusal, next = std::move(handler)](const net::Method::CallRef& call, auto... request) {
      const auto text = refusal(*call);
      if (text) {
        call->End({net::Code::kUnauthenticated, *text});
      } else {
        next(call, request...);
      }
    };
  };
  for (auto& [path, method] : methods.all()) {
    guard(method.open);
    guard(method.answer);
  }
}

}  // namespace metasrv::test
