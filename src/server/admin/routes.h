#pragma once

#include <map>
#include <string_view>

#include "server/admin/call.h"

namespace metasrv::server {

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
