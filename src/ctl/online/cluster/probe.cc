#include "ctl/online/cluster/probe.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <ranges>
#include <utility>

#include "client/admin_client.h"
#include "client/meta_client.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/online/cluster/probe_status.h"
#include "io/mutex.h"
#include "io/real/posix/thread_workers.h"
#include "report/json.h"

namespace metasrv::ctl {
namespace {

using State = Probe::State;

constexpr Duration kProbeTimeout = Duration::Seconds(3);
// This timeout is longer than the time for which a node holds a call while it waits for a leader, so that the client
// receives the node's own error.
constexpr Duration kAnswerTimeout = Duration::Seconds(30);
// After one endpoint has reported a leader, the others get this long to answer, so that a healthy cluster always gives
// the same choice.
constexpr std::chrono::milliseconds kGracePeriod(300);
constexpr std::uint16_t kDefaultClientPort = 9191;
constexpr std::uint16_t kDefaultAdminPort = 28002;

std::string DefaultAdminAddress(const std::string& host) {
  const std::string scheme = client::Access::OfAdminPort().tls_ca.empty() ? "http://" : "https://";
  return scheme + ToString(Endpoint{host, kDefaultAdminPort});
}

State StateAfter(const client::Failure& failure) {
  if (!failure.is_login) return State::kAnswered;
  if (failure.is_permanent()) return State::kRejected;
  return failure.is_port_closed() ? State::kPortClosed : State::kUnreachable;
}

// Asks one address for its status. Run() blocks, and any other thread may call Cancel().
class Prober {
 public:
  Probe Run(const Address& address) {
    return address.grpc.empty() ? AskAdminPort(address.admin) : AskClientPort(address.grpc);
  }

  void Cancel() {
    calls_.Close();
    admin_.Cancel();
  }

 private:
  Probe AskClientPort(const std::string& address) {
    // An invalid address or TLS file fails the call before `describe` runs, so the initial state is kRejected.
    Probe probe{.address = {.grpc = address}, .state = State::kRejected};
    const auto describe = [&](const client::Failure& failure) {
      const net::Code code = failure.status.code;
      probe.state = StateAfter(failure);
      const bool is_silent = failure.is_login && code == net::Code::kDeadlineExceeded;
      return client::ErrorText(failure) +
             (is_silent ? " (nothing answers there: check the address and the firewall)" : "");
    };
    client::Session session(address, {.timeout = kProbeTimeout, .describe = describe});
    std::optional<client::Result<meta::ClusterStatus>> status;
    session.Ask<meta::ClusterStatus>(calls_, client::OwnStatusCall(), [&status](auto ended) { status = ended; });
    while (!status) calls_.RunOne();
    if (*status) return ProbeOf(address, **status);
    probe.error = status->error();
    return probe;
  }

  Probe AskAdminPort(const std::string& address) {
    const auto response = admin_.Fetch(address, "/v1/cluster/status?probe=true", kProbeTimeout, kProbeTimeout);
    if (!response) return {.address = {.admin = address}, .state = State::kUnreachable, .error = response.error()};
    if (response->status == 401 || response->status == 403)
      return {.address = {.admin = address}, .state = State::kRejected, .error = client::StatusText(*response)};
    return ProbeOfAdminPort(address, response->body);
  }

  client::CallQueue calls_;
  client::AdminClient admin_;
};

enum class WaitMode : std::uint8_t { kUntilOneServes, kUntilAllAnswer };

std::vector<Probe> RunProbes(const std::vector<Address>& addresses, WaitMode wait_mode) {
  std::vector<Prober> probers(addresses.size());
  std::vector<Probe> probes(addresses.size());
  io::Mutex mutex;
  std::condition_variable has_ended;
  std::size_t running = addresses.size();
  std::vector<std::unique_ptr<io::Worker>> threads;
  threads.reserve(addresses.size());
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    threads.emplace_back(io::ThreadWorkers().Start("probe"))->Add([&, i] {
      Probe probe = probers[i].Run(addresses[i]);
      const io::MutexLock lock(mutex);
      probes[i] = std::move(probe);
      --running;
      has_ended.notify_one();
    });
  }
  {
    io::MutexLock lock(mutex);
    has_ended.wait(lock, [&] {
      return running == 0 || (wait_mode == WaitMode::kUntilOneServes && std::ranges::any_of(probes, &Probe::serves));
    });
    has_ended.wait_for(lock, kGracePeriod, [&] { return running == 0; });
  }
  for (Prober& prober : probers) prober.Cancel();
  threads.clear();
  return probes;
}

// Adds the reason for a closed client port to the probe's error. A node keeps that port closed until its cluster
// exists, and only its admin port says why. The admin port is unknown here, so the default one is tried, and only if
// the client port is the default too.
void ExplainClosedPort(Probe& probe) {
  const auto client_port = client::ParseAddress(probe.address.grpc);
  if (probe.state != State::kPortClosed || !client_port || client_port->port != kDefaultClientPort) return;
  const auto answer =
      client::AdminClient().Fetch(DefaultAdminAddress(client_port->host), "/v1/ready", kProbeTimeout, kProbeTimeout);
  if (!answer) {
    probe.error += "; its admin port fails too: " + answer.error() +
                   ". If the node has exited, `journalctl -u databend-meta` on its host says why";
    return;
  }
  pb::Readiness readiness;
  if (!report::ParseJson(answer->body, readiness) || readiness.failed().empty()) return;
  // The check `member` has the remedy, and `started` the phase.
  std::map<std::string, std::string> checks(readiness.failed().begin(), readiness.failed().end());
  auto cause = checks.contains("member") ? checks.find("member") : checks.find("started");
  if (cause == checks.end()) cause = checks.begin();
  probe.error = "the node serves no clients yet: " + cause->second;
}

// Returns the addresses that are not probed yet: those of the context, and the members that the answers list.
std::vector<Address> FurtherAddresses(const Via& via, const std::vector<Probe>& probes) {
  std::vector<Address> further;
  const auto add = [&](const Address& address) {
    const auto is_same = [&address](const Probe& probe) { return probe.address == address; };
    if (std::ranges::none_of(probes, is_same) && std::ranges::count(further, address) == 0) further.push_back(address);
  };
  std::ranges::for_each(via.others, add);
  for (const Probe& probe : probes) std::ranges::for_each(probe.members | std::views::values, add);
  return further;
}

std::string DescribeWithCause(const client::Failure& failure) {
  if (failure.is_login || failure.is_permanent() || failure.status.code == net::Code::kPermissionDenied)
    return client::ErrorText(failure);
  const auto status = client::MetaClient(failure.address, {.timeout = kProbeTimeout}).Status();
  return status ? ExplainFailure(failure, *status) : client::ErrorText(failure);
}

// If no candidate leads to the cluster, only the first one can reject for good, because the others may be the ports of
// other clusters.
Probe ProbeAdminPort(const Probe& node, const std::vector<std::string>& candidates, Substitute substitute) {
  std::optional<Probe> other_member;
  Probe failed{.address = node.address};
  for (const std::string& address : candidates) {
    Probe found = Prober().Run({.admin = address});
    const bool is_same_cluster = found.cluster_id == node.cluster_id;
    if (is_same_cluster && found.id == node.id) return found;
    if (is_same_cluster && found.is_member && !found.runs_upstream && !other_member) other_member = found;
    if (other_member && substitute == Substitute::kAlways) break;
    if (failed.error.empty() && found.state == State::kRejected) failed.state = State::kRejected;
    if (failed.error.empty() || substitute == Substitute::kNever)
      failed.error += (found.has_answered() ? address + " leads to another node from here" : found.error) + "; ";
  }
  if (other_member && substitute != Substitute::kNever) return *other_member;
  failed.error = "the admin port of node " + std::to_string(*node.id) + ": " + failed.error +
                 "--admin-api-address names another address";
  return failed;
}

std::expected<Probe, std::string> AnswerOf(Probe probe) {
  if (!probe.has_answered()) return std::unexpected(probe.error);
  return probe;
}

}  // namespace

std::vector<Probe> ProbeAll(const std::vector<Address>& addresses) {
  std::vector<Probe> probes = RunProbes(addresses, WaitMode::kUntilAllAnswer);
  std::ranges::for_each(probes, ExplainClosedPort);
  return probes;
}

std::expected<Probe, std::string> ChooseNode(const Via& via, Purpose purpose, const Terminal& terminal) {
  std::vector<Probe> probes = RunProbes(via.endpoints, WaitMode::kUntilOneServes);
  if (purpose.needs_overview && std::ranges::none_of(probes, &Probe::has_answered))
    std::ranges::for_each(probes, ExplainClosedPort);
  ASSIGN_OR_RETURN(const Choice choice, Choose(probes, purpose));
  if (!choice.warning.empty()) PrintOneLine(terminal.err, "Warning: " + choice.warning);
  Probe chosen = probes[choice.index];
  if (chosen.serves() || !chosen.id || !(purpose.needs_leader || purpose.needs_overview)) return chosen;

  // A node without a leader may be on the minority side of a partition, so other members may still have a leader.
  std::vector<Probe> further = RunProbes(FurtherAddresses(via, probes), WaitMode::kUntilOneServes);
  chosen.unknown_members = FindUnknownMembers(chosen, probes);
  chosen.unknown_members.merge(FindUnknownMembers(chosen, further));
  std::erase_if(further, [&](const Probe& probe) { return !probe.serves() || !IsOfSameCluster(chosen, probe); });
  further.insert(further.begin(), chosen);
  ASSIGN_OR_RETURN(const Choice better, Choose(further, purpose));
  return further[better.index];
}

std::expected<Probe, std::string> FindAdminPort(const Probe& node, const std::vector<std::string>& candidates,
                                                Substitute substitute) {
  return AnswerOf(ProbeAdminPort(node, candidates, substitute));
}

std::vector<std::string> AdminCandidates(const std::string& host, const std::string& configured) {
  // Upstream does not report its admin port.
  if (configured.empty()) return {DefaultAdminAddress(host)};
  // A node omits the scheme if its admin port has no TLS.
  const std::string reported = (configured.contains("://") ? "" : "http://") + configured;
  const std::string scheme = reported.substr(0, reported.find("://") + 3);
  const std::string at_host =
      ToString(Endpoint{host, client::ParseAddress(reported.substr(scheme.size())).value_or(Endpoint()).port});
  std::vector<std::string> candidates{scheme + at_host};
  if (candidates.front() != reported) candidates.push_back(reported);
  // A tool without a CA uses no TLS on the client port either. With `api_tls_optional`, the admin port accepts that
  // too.
  if (scheme == "https://" && client::Access::OfProcess().tls_ca.empty()) candidates.push_back("http://" + at_host);
  return candidates;
}

// Tries the host at which the client port has answered, because that host also reaches the admin port, even through a
// tunnel.
Probe ProbeAdminPortOf(const Probe& node, Substitute substitute) {
  if (!node.has_answered() || !node.address.admin.empty()) return node;
  if (!node.id) return {.address = node.address, .error = node.error};
  const std::string host = client::ParseAddress(node.address.grpc).value_or(Endpoint()).host;
  return ProbeAdminPort(node, AdminCandidates(host, node.admin_address), substitute);
}

std::expected<Probe, std::string> FindAdminPortOf(const Probe& node, Substitute substitute) {
  return AnswerOf(ProbeAdminPortOf(node, substitute));
}

std::expected<std::unique_ptr<client::MetaClient>, std::string> Connect(const Probe& node) {
  auto client =
      std::make_unique<client::MetaClient>(node.address.grpc, client::SessionOptions{.timeout = kAnswerTimeout,
                                                                                     .describe = &DescribeWithCause,
                                                                                     .login_timeout = kProbeTimeout});
  RETURN_IF_ERROR(client->Open());
  return client;
}

void PrintTargetCluster(const Probe& node, const std::string& address, const Terminal& terminal) {
  const std::string title = ClusterTitle(node);
  PrintOneLine(terminal.err, "Cluster " + title + (title.empty() ? "" : " ") + "at " + address);
}

}  // namespace metasrv::ctl
