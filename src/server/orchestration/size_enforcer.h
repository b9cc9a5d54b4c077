#pragma once

#include <cstdint>
#include <string>

#include "node/context.h"
#include "server/health/health.h"
#include "server/platform.h"

namespace metasrv::server {

// Periodically reads the declared size of the cluster. On the leader, it removes the members beyond that size (see
// NextToRemove).
class SizeEnforcer {
 public:
  // All arguments outlive this object.
  SizeEnforcer(Platform& platform, node::Node& node, const Health& health);

 private:
  void ReadLater();
  void Enforce(std::uint64_t size);
  void Remove(NodeId member, std::uint64_t size);
  // Logs `text` as a warning, unless it repeats the previous warning.
  void Warn(std::string text);

  Platform& platform_;
  node::Node& node_;
  const Health& health_;
  std::string warning_;
  node::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::server
