#include "process/bound_port.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "common/ids.h"
#include "io/posix/bind_port.h"
#include "io/posix/socket_listener.h"
#include "server/logging/log.h"

namespace metasrv {
namespace {

// File descriptors that are left for the databases when HTTP clients take all others.
constexpr std::size_t kFilesForOperators = 256;

}  // namespace

std::expected<std::unique_ptr<BoundPort>, std::string> BoundPort::Bind(const PortPlan& plan,
                                                                       const std::string& protocol) {
  std::unique_ptr<BoundPort> port(new BoundPort(plan));
  if (plan.tls.enabled()) {
    const TlsWatch::Check check_files = [files = plan.tls] { return server::CheckTlsFiles(files); };
    auto watch =
        TlsWatch::Start(plan.tls, TlsWatch::Side::kServer, protocol, plan.check_tls ? plan.check_tls : check_files);
    if (!watch) return std::unexpected(watch.error());
    port->certificates_ = std::move(*watch);
  }
  auto files = io::BindPort(plan.host, plan.port);
  if (!files) return port->CannotListen(files.error());
  port->files_ = std::move(*files);
  return port;
}

BoundPort::~BoundPort() { std::ranges::for_each(files_, close); }

std::expected<std::unique_ptr<io::Listener>, std::string> BoundPort::MakeListener(io::Sockets& sockets) const {
  std::vector<int> duplicates;
  for (const int file : files_) {
    duplicates.push_back(fcntl(file, F_DUPFD_CLOEXEC, 0));
    if (duplicates.back() >= 0) continue;
    const std::string reason = std::strerror(errno);
    duplicates.pop_back();
    std::ranges::for_each(duplicates, close);
    return CannotListen(reason + ": raise the limit of open files (`LimitNOFILE` of the unit, `ulimit -n`)");
  }
  io::SocketSecurity security;
  if (certificates_) {
    security.credentials = [certificates = certificates_] { return certificates->Now(); };
    security.plain_text_too = plan_.plain_text_too;
  }
  const auto log = [address = ToString(Endpoint{plan_.host, plan_.port})](const std::string& line) {
    server::LogWarn("port " + address + " " + line);
  };
  return std::make_unique<io::SocketListener>(sockets, std::move(duplicates), std::move(security), log);
}

std::unexpected<std::string> BoundPort::CannotListen(const std::string& reason) const {
  return std::unexpected("cannot listen on " + ToString(Endpoint{plan_.host, plan_.port}) +
                         (plan_.setting.empty() ? "" : ", " + plan_.setting) + ": " + reason);
}

std::expected<PortPlan, std::string> PlanHttpPort(const server::Config& config, const std::string& address,
                                                  const char* key) {
  const auto normal = server::NormalListenAddress(address);
  if (!normal) return std::unexpected(normal.error());
  const Endpoint listen = SplitHostPort(*normal).value();
  return PortPlan{
      .host = listen.host, .port = listen.port, .setting = NameOf(config, key), .files_to_spare = kFilesForOperators};
}

}  // namespace metasrv
