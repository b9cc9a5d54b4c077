// query-nodes: runs one phase of bench/databend, or one kind of work of bench/instructions. The only argument is a JSON
// object of options.
#include <exception>
#include <iostream>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "phase.h"
#include "repeat.h"

namespace metasrv::loadgen {
namespace {

using Json = nlohmann::json;

ReadApi ReadApiOf(const Json& json) {
  return json.value("old_reads", false) ? ReadApi::kKvReadV1 : ReadApi::kKvGetMany;
}

PhaseOptions OptionsOf(const Json& json) {
  const auto seconds = [&](const char* name) {
    return Duration::Micros(static_cast<std::int64_t>(json.at(name).get<double>() * 1e6));
  };
  PhaseOptions options{.clients = std::bind_back(MetaClients, ReadApiOf(json)),
                       .address = json.at("address").get<std::string>(),
                       .phase = json.at("phase").get<std::string>(),
                       .state = State(json.at("tables").get<std::uint64_t>()),
                       .nodes = json.at("nodes").get<std::uint64_t>(),
                       .rate = json.at("rate").get<std::uint64_t>(),
                       .warm_up = seconds("warm_up_s"),
                       .length = seconds("length_s"),
                       .length_max = seconds("length_max_s"),
                       .pids = json.at("pids").get<std::vector<pid_t>>()};
  if (json.at("etcd").get<bool>()) options.clients = EtcdClients;
  if (options.state.tables() < 100 || options.nodes == 0 || options.rate == 0) {
    throw std::invalid_argument("tables must be at least 100, nodes and rate at least 1");
  }
  return options;
}

double Seconds(Duration duration) { return static_cast<double>(duration.micros()) / 1e6; }

Json Report(const OperationResults& results) {
  const auto millis = [](std::uint64_t nanos) { return static_cast<double>(nanos) / 1e6; };
  return {{"succeeded", results.succeeded},
          {"failed", results.failed},
          {"unsent", results.unsent},
          {"p50_ms", millis(results.latency.Quantile(0.5))},
          {"p99_ms", millis(results.latency.Quantile(0.99))},
          {"max_ms", millis(results.latency.max())},
          {"pause_ms", Seconds(results.longest_pause) * 1000}};
}

Json Report(const PhaseResults& results) {
  Json json = {{"length_s", Seconds(results.length)},         {"servers_cpu_s", Seconds(results.servers_cpu)},
               {"client_cpu_s", Seconds(results.client_cpu)}, {"watch_events", results.watch_events},
               {"first_error", results.first_error},          {"bursts_s", Json::array()},
               {"burst_error", results.bursts.error}};
  std::uint64_t calls = 0;
  for (std::size_t kind = 0; kind < kOperationCount; ++kind) {
    json["operations"][kOperations[kind].name] = Report(results.operations[kind]);
    calls += results.operations[kind].succeeded * kOperations[kind].calls;
  }
  json["calls"] = calls;
  for (const Duration duration : results.bursts.durations) json["bursts_s"].push_back(Seconds(duration));
  return json;
}

Json Run(const Json& json) {
  if (json.contains("repeat")) {
    return Repeat(json.at("address"), ReadApiOf(json), State(json.at("tables")), json.at("repeat"), json.at("count"));
  }
  const PhaseOptions options = OptionsOf(json);
  if (options.phase != "fill") return Report(RunPhase(options));
  if (const TaskOutcome filled = Fill(options); !filled) throw std::runtime_error(filled.error());
  return Json::object();
}

}  // namespace
}  // namespace metasrv::loadgen

int main(int argc, char** argv) {
  try {
    if (argc != 2) throw std::invalid_argument("expected one JSON object of options; run bench/databend instead");
    std::cout << metasrv::loadgen::Run(nlohmann::json::parse(argv[1])) << "\n";
  } catch (const std::exception& error) {
    std::cerr << "query-nodes: " << error.what() << "\n";
    return 1;
  }
}
