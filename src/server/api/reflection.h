#pragma once

#include <string>
#include <vector>

#include "net/methods.h"
#include "server/api/reply.h"

namespace metasrv::server {

// `grpc.reflection.v1.ServerReflection` (grpc-api.md §1.1): tells debugging tools about the services of this port.
class Reflection {
 public:
  // `services`: full names of what the port serves besides.
  explicit Reflection(std::vector<std::string> services);
  Reflection(const Reflection&) = delete;
  Reflection& operator=(const Reflection&) = delete;

  // This outlives `methods`.
  void AddTo(net::Methods& methods);

 private:
  void Begin(const CallRef& call);

  std::vector<std::string> services_;
};

}  // namespace metasrv::server
