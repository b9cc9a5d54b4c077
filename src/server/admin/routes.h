#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "net/http1_session.h"
#include "server/health/health.h"
#include "server/metrics/telemetry.h"
#include "server/options.h"
#include "server/top_service/service.h"
#include "server/transport/peer_connections.h"

namespace metasrv::server {

// What the admin routes use. All of it outlives the loop's run.
struct AdminContext {
  const ServerOptions& options;
  Platform& platform;
  node::Node& node;
  const stores::StateStore& state;
  Health& health;
  const Telemetry& telemetry;
  const PeerConnections& peers;
  const top::Service& top;
  ArchiveService* archive;  // null while it is off
};

// One request to an admin route. The route runs on the loop, never blocks, and calls `answer` once: at once, or from
// a callback that keeps a copy of the call.
struct AdminCall {
  [[nodiscard]] std::optional<std::string> Text(const char* parameter) const;
  // None when the parameter is absent, or is no number.
  [[nodiscard]] std::optional<std::uint64_t> Number(const char* parameter) const;
  // Answers with what `make` returns in the admin lane, where it may block. Skips it when the client has gone.
  void AnswerInBackground(std::move_only_function<net::HttpReply()> make) const;

  const AdminContext& server;
  net::HttpRequest request;
  net::HttpAnswer answer;
  bool accepts_open_metrics = false;
  access::Role role = access::Role::kNone;
  std::string user = {};   // empty if the caller proved no login
  bool has_token = false;  // `user` is the name of an admin token
};

using Route = void (*)(const AdminCall& call);
using Routes = std::map<std::string_view, Route>;  // by path

// The admin API (administration.md §3.2). Each path needs a rule in access/policy.cc.
[[nodiscard]] const Routes& AdminRoutes();
// Only `/metrics`, for the old separate listener.
[[nodiscard]] const Routes& MetricRoutes();

// The answer of the admin port while no node runs: /v1/health passes, and every other route is 503 and names `phase`.
[[nodiscard]] net::HttpReply AnswerWithoutNode(Phase phase, const net::HttpRequest& request);

// control.cc: the routes that act on the cluster
void TriggerSnapshot(const AdminCall& call);
void TriggerBackup(const AdminCall& call);
void TransferLeader(const AdminCall& call);
void ControlMember(const AdminCall& call);
void RemoveMember(const AdminCall& call);
void ForceSingleVoter(const AdminCall& call);
void ConfirmMove(const AdminCall& call);
void ListFeatures(const AdminCall& call);
void SetFeature(const AdminCall& call);

// profile.cc
void Profile(const AdminCall& call);

}  // namespace metasrv::server
