#pragma once

#include <cstdint>
#include <string>

#include "node/context.h"
#include "server/health/health.h"
#include "server/platform.h"

namespace metasrv::server {

// Reads the declared size of the cluster again and again. On the leader it removes the members beyond that size.
class SizeEnforcer {
 public:
  // The references outlive this.
  SizeEnforcer(Platform& platform, node::Node& node, const Health& health);

 private:
  void ReadLater();
  void Enforce(std::uint64_t size);
  void Remove(NodeId member, std::uint64_t size);
  // Logs `text` unless it is the last warning.
  void Warn(std::string text);

  Platform& platform_;
  node::Node& node_;
  const Health& health_;
  std::string warning_;
  node::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::server
