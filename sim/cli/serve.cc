#include "sim/cli/serve.h"

#include <httplib.h>

#include <charconv>
#include <cstdio>
#include <fstream>

#include "sim/cli/page.h"

namespace metasrv::sim {
namespace {

std::vector<std::string> ParamValues(const httplib::Request& request, const char* name) {
  std::vector<std::string> values;
  for (std::size_t i = 0; i < request.get_param_value_count(name); ++i) {
    values.push_back(request.get_param_value(name, i));
  }
  return values;
}

void Refuse(httplib::Response& response, const std::string& why) {
  response.status = 400;
  response.set_content(why, "text/plain; charset=utf-8");
}

void AnswerRun(const ServePlan& plan, const httplib::Request& request, httplib::Response& response) {
  const std::string text = request.get_param_value("seed");
  std::uint64_t seed = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), seed);
  if (text.empty() || parsed.ptr != text.data() + text.size()) return Refuse(response, "not a seed: " + text);
  const auto run = RunForPage({seed, ParamValues(request, "set")}, plan.mutant, true);
  if (!run) return Refuse(response, run.error());
  response.set_content(*run, "application/json");
}

void AppendRegressionLine(const ServePlan& plan, const httplib::Request& request, httplib::Response& response) {
  const std::string line = request.get_param_value("line");
  if (!line.starts_with("seed=") || line.find('\n') != std::string::npos) return Refuse(response, "not a situation");
  std::ofstream(plan.regressions_path, std::ios::app) << line << " # kept from the page\n";
  response.set_content("in " + plan.regressions_path + ": " + line, "text/plain; charset=utf-8");
}

}  // namespace

int Serve(const ServePlan& plan) {
  httplib::Server server;
  // One thread suffices, because each run forks and occupies a processor.
  server.new_task_queue = [] { return new httplib::ThreadPool(1); };
  server.Get("/", [&plan](const httplib::Request&, httplib::Response& response) {
    const auto run = RunForPage({plan.seed, plan.overrides}, plan.mutant, true);
    if (!run) return Refuse(response, run.error());
    response.set_content(PageWith(*run), "text/html; charset=utf-8");
  });
  server.Get("/run", [&plan](const auto& request, auto& response) { AnswerRun(plan, request, response); });
  server.Get("/keep", [&plan](const auto& request, auto& response) { AppendRegressionLine(plan, request, response); });
  const int port = plan.port == 0 ? server.bind_to_any_port("127.0.0.1")
                                  : (server.bind_to_port("127.0.0.1", plan.port) ? plan.port : -1);
  if (port <= 0) {
    std::fprintf(stderr, "metasim: port %d can not be had; choose another\n", plan.port);
    return 1;
  }
  std::printf("http://127.0.0.1:%d/\n", port);
  std::fflush(stdout);
  return server.listen_after_bind() ? 0 : 1;
}

}  // namespace metasrv::sim
