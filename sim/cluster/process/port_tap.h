#pragma once

#include <memory>

#include "server/platform.h"
#include "sim/base/observer_list.h"
#include "sim/cluster/observer.h"

namespace metasrv::sim {

// Reports the sessions of one gRPC port to the cluster's observers.
class PortTap final : public server::PortObserver {
 public:
  // `observers` and `intake` outlive this.
  PortTap(const ObserverList<ClusterObserver>& observers, NodeId machine, server::PortName port,
          const net::Intake& intake)
      : observers_(observers), machine_(machine), usage_{port, intake} {}
  ~PortTap() override;
  PortTap(const PortTap&) = delete;
  PortTap& operator=(const PortTap&) = delete;

  [[nodiscard]] std::unique_ptr<net::Session> Wrap(std::unique_ptr<net::ServerSession> session) override;
  [[nodiscard]] const PortUsage& usage() const { return usage_; }

 private:
  class Session;

  const ObserverList<ClusterObserver>& observers_;
  const NodeId machine_;
  PortUsage usage_;
};

}  // namespace metasrv::sim
