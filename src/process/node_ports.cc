#include "process/node_ports.h"

#include <sys/resource.h>

#include <algorithm>
#include <future>
#include <utility>

namespace metasrv {
namespace {

// More files than this are not of use to anybody.
constexpr rlim_t kFilesMax = 1'000'000;
// Besides one request of the largest size, the intake always has room for two HTTP/2 stream windows.
constexpr std::size_t kIntakeSlackBytes = std::size_t{8} << 20U;
// One connection may hold this fraction of the port's unread answers before its next requests wait.
constexpr std::size_t kAnswerShares = 4;

net::ServerOptions OptionsOf(std::optional<std::uint64_t> message_bytes_max, std::uint64_t streams_max,
                             const server::MemoryPlan& memory) {
  net::ServerOptions options;
  options.message_bytes_max = message_bytes_max.value_or(options.message_bytes_max);
  options.streams_max = static_cast<std::uint32_t>(std::min<std::uint64_t>(streams_max, UINT32_MAX));
  options.answers_bytes_max = std::min<std::size_t>(options.answers_bytes_max, memory.answers / kAnswerShares);
  return options;
}

// Every port spares this many files for the state, as a part of its `files_to_spare`.
constexpr std::size_t kStateFilesMin = 128;
// From this share on, about 15 GiB of state, the state keeps all its files open, which makes reads faster.
constexpr std::size_t kStateFilesAmple = 2048;
constexpr std::size_t kStateFilesMax = 8192;

std::size_t StateShareOf(std::size_t files_max) { return std::clamp(files_max / 8, kStateFilesMin, kStateFilesMax); }

std::size_t WithoutStateShare(std::size_t files_max) { return files_max - (StateShareOf(files_max) - kStateFilesMin); }

}  // namespace

GrpcPort::GrpcPort(std::optional<std::uint64_t> message_bytes_max, std::uint64_t streams_max,
                   const server::MemoryPlan& memory)
    : options(OptionsOf(message_bytes_max, streams_max, memory)),
      intake(std::max<std::size_t>(memory.intake, options.message_bytes_max + kIntakeSlackBytes),
             {.decoded_bytes_max = memory.decoded, .answers_bytes_max = memory.answers, .calls_max = memory.calls}) {}

std::size_t RaiseFileLimit() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return 1024;
  const rlim_t before = files.rlim_cur;
  files.rlim_cur = std::max(files.rlim_cur, std::min(files.rlim_max, kFilesMax));
  return setrlimit(RLIMIT_NOFILE, &files) == 0 ? files.rlim_cur : before;
}

std::optional<int> FilesForState(std::size_t files_max) {
  const std::size_t share = StateShareOf(files_max);
  return share < kStateFilesAmple ? std::optional(static_cast<int>(share)) : std::nullopt;
}

NodePorts::NodePorts(io::Sockets& sockets, RunOnLoop run_on_loop, std::size_t connections_max)
    : sockets_(sockets),
      run_on_loop_(std::move(run_on_loop)),
      files_max_(std::min(WithoutStateShare(RaiseFileLimit()), connections_max + kFilesForClients)) {}

std::expected<void, std::string> NodePorts::Open(const PortPlan& plan, GrpcPort& port) {
  const auto bound = BoundPort::Bind(plan, "h2");
  if (!bound) return std::unexpected(bound.error());
  auto opened = Open(**bound, [&port](net::SessionOwner& owner, const std::string& peer) {
    return std::make_unique<net::ServerSession>(port.options, port.methods, port.intake, owner, peer);
  });
  if (!opened) return std::unexpected(opened.error());
  port.listeners.push_back(std::move(*opened));
  return {};
}

std::expected<void, std::string> NodePorts::Open(const PortPlan& plan, HttpPort& port) {
  const auto bound = BoundPort::Bind(plan, "http/1.1");
  if (!bound) return std::unexpected(bound.error());
  return Open(**bound, port);
}

std::expected<void, std::string> NodePorts::Open(const BoundPort& bound, HttpPort& port) {
  auto opened = Open(bound, [this, &port](net::SessionOwner& owner, const std::string& peer) {
    return std::make_unique<net::Http1Session>(port.handler, port.backlog, owner, sockets_.clock().Now(), peer);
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
    if (bound.certificates()) watches_.push_back(bound.certificates());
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
