// HTTP requests that the operator's tools do not make: from browsers, without the right login, pipelined or malformed.
#include <string>
#include <string_view>
#include <vector>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr Property kRequestsEndAsSpecified = {
    "an admin request ends as the API says",
    "The admin port answers each request once and in order, and refuses what its policy or HTTP forbids.",
    "administration.md §3; docs/SECURITY.md"};

constexpr Duration kOddRequestTimeout = Duration::Seconds(30);

struct OddRequest {
  std::string bytes;
  std::string statuses;     // the expected HTTP statuses, each followed by a space
  std::string ending = {};  // the expected end of the received bytes
};

std::string RequestOf(const std::string& start, const std::string& headers) {
  return start + " HTTP/1.1\r\nHost: meta\r\n" + headers + "Connection: close\r\n\r\n";
}

// Once the gate has admitted this request, its route answers with 400 in every state of the node.
constexpr const char* kControlRequest = "GET /v1/features/set?feature=none&enable=true";
constexpr const char* kAdmitted = "400 ";

void AddLogins(const RunOptions& options, std::vector<OddRequest>& requests) {
  const bool guards_control = options.admin_login >= 1;
  const char* const without_login = guards_control ? "401 " : kAdmitted;
  requests.push_back({RequestOf(kControlRequest, ""), without_login});
  requests.push_back({RequestOf(kControlRequest, LoginHeader(kWriter, "wrong")), without_login});
  requests.push_back({RequestOf(kControlRequest, LoginHeader("stranger", kPassword)), without_login});
  requests.push_back({RequestOf(kControlRequest, "Authorization: Bearer x\r\n"), without_login});
  requests.push_back(
      {RequestOf(kControlRequest, LoginHeader(kReader, kPassword)), guards_control ? "403 " : kAdmitted});
  requests.push_back({RequestOf("GET /v1/config", ""), options.admin_login == 2 ? "401 " : "200 "});
  requests.push_back({RequestOf("GET /", LoginHeader(kReader, kPassword)), "200 ", "</html>\n"});
  const char* const of_keys = options.admin_apart != 0 ? "403 " : options.logins != 0 ? "401 " : "200 ";
  requests.push_back({RequestOf("GET /v1/cluster/top/keys", ""), of_keys});
}

void AddBrowsers(std::vector<OddRequest>& requests) {
  const auto add = [&](const std::string& header, const char* status) {
    requests.push_back({RequestOf(kControlRequest, LoginHeader(kWriter, kPassword) + header), status});
  };
  add("Origin: http://elsewhere\r\n", "403 ");
  add("Origin: null\r\n", "403 ");
  add("Referer: http://meta/page\r\n", kAdmitted);
  add("Sec-Fetch-Site: cross-site\r\n", "403 ");
  add("Sec-Fetch-Site: same-origin\r\n", kAdmitted);
  add("Sec-Purpose: prefetch\r\n", "403 ");
  add("User-Agent: Mozilla/5.0\r\n", "403 ");
  add("User-Agent: Mozilla/5.0\r\nX-Requested-With: databend-meta\r\n", kAdmitted);
}

// Adds requests at and just beyond each limit. The header count starts at 2, because RequestOf adds two fields.
void AddLimits(std::vector<OddRequest>& requests) {
  std::string fields;
  for (int count = 2; count < 200; ++count) fields += "A" + std::to_string(count) + ": b\r\n";
  requests.push_back({RequestOf("GET /v1/health", fields), "200 "});
  requests.push_back({RequestOf("GET /v1/health", fields + "A: b\r\n"), "400 "});
  std::string target = "/v1/health?&";
  target.resize(16 << 10, 'x');
  requests.push_back({RequestOf("GET " + target, ""), "200 "});
  requests.push_back({RequestOf("GET " + target + "x", ""), "400 "});
  std::string query = "GET /v1/health?0";
  for (int count = 1; count < 200; ++count) query += "&" + std::to_string(count);
  requests.push_back({RequestOf(query, ""), "200 "});
  requests.push_back({RequestOf(query + "&200", ""), "400 "});
}

std::vector<OddRequest> MakeOddRequests(const RunOptions& options) {
  const std::string login = LoginHeader(kWriter, kPassword);
  const std::string health = "GET /v1/health HTTP/1.1\r\n\r\n";
  const std::string last = RequestOf("GET /v1/health", "");
  const std::string passes = R"({"status":"pass"})";
  std::vector<OddRequest> requests = {
      {health, "200 ", passes},  // the node closes the idle connection
      {health + "GET /v1/metrics HTTP/1.1\r\n" + login + "\r\n" + last, "200 200 200 ", passes},
      {RequestOf("HEAD /v1/health", ""), "200 ", "\r\n\r\n"},
      {RequestOf("HEAD /v1/ctrl/trigger_snapshot", login), "405 ", "Allow: GET, POST\r\n\r\n"},
      {RequestOf("HEAD /v1/ctrl/trigger_backup", login), "405 ", "Allow: GET\r\n\r\n"},
      {"POST /v1/health HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}" + last, "405 200 "},
      {"PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n" + last, "405 "},
      {"POST / HTTP/1.1\r\nContent-Length: 99999999\r\n\r\n", "413 "},
      {"no request\r\n\r\n", "400 "},
      {RequestOf("GET v1/health", ""), "400 "},
      {"\r\nGET /v1/health HTTP/1.1\nConnection: close\n\n", "200 ", passes},
      {RequestOf("GET /v1/%68ealth?x=%20&y", ""), "200 ", passes},
      {RequestOf("GET http://meta/v1/health", ""), "200 ", passes},
      {RequestOf("GET /v1/nothing", login), "404 "},
      {RequestOf("GET /debug/home", login), "200 "},
      {RequestOf("GET /debug/pprof/profile?seconds=1&frequency=1000", login), "200 ", "1000 ms at 1000 Hz"},
      {RequestOf("GET /debug/pprof/profile?seconds=1&frequency=1001", login), "200 ", "1000 ms at 99 Hz"},
      {RequestOf("GET /v1/ctrl/member?id=1&order=none", login), "400 "},
      {RequestOf("GET /v1/ctrl/member?id=77&order=snapshot", login), "409 "},
      {RequestOf("GET /v1/ctrl/force_single_voter?id=77", login), "400 "},
      {RequestOf(kControlRequest, login), kAdmitted},
  };
  AddLogins(options, requests);
  AddBrowsers(requests);
  AddLimits(requests);
  return requests;
}

std::string StatusesIn(const std::string& received) {
  constexpr std::string_view kStart = "HTTP/1.1 ";
  std::string statuses;
  for (auto at = received.find(kStart); at != std::string::npos; at = received.find(kStart, at + 1)) {
    statuses += received.substr(at + kStart.size(), 4);
  }
  return statuses;
}

class OddRequests final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    const OddRequest& odd = requests_[tools_.Draw("which", 0, requests_.size() - 1)];
    const bool was_running = cluster_.Running(node);
    const auto check = [this, &odd, node, was_running,
                        restart_count = cluster_.Incarnation(node)](const std::string& received) {
      const bool has_served = was_running && cluster_.Running(node) && !cluster_.Stopping(node);
      if (received.empty() || !has_served || cluster_.Incarnation(node) != restart_count) return;
      if (StatusesIn(received) == "403 ") checkers_.AuditOf(node).ExpectRefused();
      if (StatusesIn(received) == odd.statuses && received.ends_with(odd.ending)) return;
      tools_.Broken(kRequestsEndAsSpecified, Name(node) + " answers " + odd.bytes + " with " + received);
    };
    tools_.Hit();
    cluster_.admin().Send(node, odd.bytes, check, kOddRequestTimeout);
  }

 private:
  const std::vector<OddRequest> requests_ = MakeOddRequests(options_);
};

}  // namespace

extern const FaultKind k_odd_request = {
    .name = "odd_request",
    .group = FaultGroup::kOperators,
    .line = "a request to the admin port is malformed, pipelined, unauthorised, or comes from a browser",
    .options = {EveryMs("odd_request_every_ms", 150'000, 100, 1000)},
    .make = Make<OddRequests>,
};

}  // namespace metasrv::sim
