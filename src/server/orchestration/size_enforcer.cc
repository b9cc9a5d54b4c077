#include "server/orchestration/size_enforcer.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "report/decisions.h"

namespace metasrv::server {
namespace {

constexpr Duration kInterval = Duration::Seconds(1);

}  // namespace

SizeEnforcer::SizeEnforcer(Platform& platform, node::Node& node, const Health& health)
    : platform_(platform), node_(node), health_(health), timer_(platform.loop()) {
  ReadLater();
}

void SizeEnforcer::ReadLater() {
  timer_.Set(platform_.clock().Now() + kInterval, [this] {
    const auto on_read = [this](const Platform::Result<std::uint64_t>& size) {
      if (size) return Enforce(*size);
      Warn(size.error() + "; no member is removed until that is corrected");
      ReadLater();
    };
    io::Offload(
        platform_.lane(Lane::kAdmin), [&platform = platform_] { return platform.ReadClusterSize(); },
        lifetime_.Guard(on_read));
  });
}

void SizeEnforcer::Enforce(std::uint64_t size) {
  const Membership membership = node_.membership();
  const std::set<std::uint64_t> unreachable = health_.poller().Unreachable();
  const auto is_surplus = [size](std::uint64_t id) { return id >= size; };
  if (!node_.leader() && std::ranges::any_of(unreachable, is_surplus)) {
    Warn("The cluster has no leader, and members beyond its declared size of " + std::to_string(size) +
         " are down. Only a quorum can remove them: go back to the former size, then shrink again");
  }
  const auto member = report::NextToRemove(size, membership, health_.poller().members(), unreachable);
  if (member && node_.raft().leads()) return Remove(*member, size);
  ReadLater();
}

void SizeEnforcer::Remove(NodeId member, std::uint64_t size) {
  const std::string name = "node " + std::to_string(member.value());
  platform_.log().Info("Removing " + name + ", because the declared size of the cluster is " + std::to_string(size));
  pb::ForwardRequest request;
  request.mutable_leave()->set_node_id(member.value());
  node_.Forward(std::move(request), lifetime_.Guard([this, name](const pb::ForwardReply& reply) {
    if (reply.error() != pb::FORWARD_OK) Warn(name + " is still a member: " + reply.detail());
    ReadLater();
  }));
}

void SizeEnforcer::Warn(std::string text) {
  if (text == warning_) return;
  warning_ = std::move(text);
  platform_.log().Warn(warning_);
}

}  // namespace metasrv::server
