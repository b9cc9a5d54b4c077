#include "bin/node_ports.h"

#include <sys/resource.h>

#include <algorithm>
#include <future>
#include <utility>

namespace metasrv {
namespace {

// More files than this are not of use to anybody.
constexpr rlim_t kFilesMax = 1'000'000;

}  // namespace

std::size_t RaiseFileLimit() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return 1024;
  const rlim_t before = files.rlim_cur;
  files.rlim_cur = std::max(files.rlim_cur, std::min(files.rlim_max, kFilesMax));
  return setrlimit(RLIMIT_NOFILE, &files) == 0 ? files.rlim_cur : before;
}

NodePorts::NodePorts(io::Sockets& sockets, RunOnLoop run_on_loop)
    : sockets_(sockets), run_on_loop_(std::move(run_on_loop)), files_max_(RaiseFileLimit()) {}

std::expected<void, std::string> NodePorts::Open(const PortPlan& plan, GrpcPort& port) {
  const auto bound = BoundPort::Bind(plan, "h2");
  if (!bound) return std::unexpected(bound.error());
  auto opened = Open(**bound, [&port](net::SessionOwner& owner, const std::string& peer) {
    return std::make_unique<net::ServerSession>(port.options, port.methods, port.intake, owner, peer);
  });
  if (!opened) return std::unexpected(opened.error());
  port.port = std::move(*opened);
  return {};
}

std::expected<void, std::string> NodePorts::Open(const PortPlan& plan, HttpPort& port) {
  const auto bound = BoundPort::Bind(plan, "http/1.1");
  if (!bound) return std::unexpected(bound.error());
  return Open(**bound, port);
}

std::expected<void, std::string> NodePorts::Open(const BoundPort& bound, HttpPort& port) {
  auto opened = Open(bound, [this, &port](net::SessionOwner& owner, const std::string& /*peer*/) {
    return std::make_unique<net::Http1Session>(port.handler, owner, sockets_.clock().Now());
  });
  if (!opened) return std::unexpected(opened.error());
  port.port = std::move(*opened);
  return {};
}

std::expected<std::unique_ptr<rpc::Port>, std::string> NodePorts::Open(const BoundPort& bound,
                                                                       rpc::Port::MakeSession make_session) {
  auto listener = bound.MakeListener(sockets_);
  if (!listener) return std::unexpected(listener.error());
  const std::size_t spare = std::min(bound.plan().files_to_spare, files_max_ / 2);
  std::unique_ptr<rpc::Port> port;
  run_on_loop_([&] {
    port = std::make_unique<rpc::Port>(rpc::PortOptions{files_max_ - spare}, std::move(*listener), sockets_.loop(),
                                       sockets_.clock(), connections_, std::move(make_session));
  });
  return port;
}

void NodePorts::Close(std::unique_ptr<rpc::Port>& port, Duration grace) {
  if (port == nullptr) return;
  std::promise<void> closed;
  run_on_loop_([&] { port->Close(grace, [&closed] { closed.set_value(); }); });
  closed.get_future().wait();
  run_on_loop_([&] { port.reset(); });
}

}  // namespace metasrv
