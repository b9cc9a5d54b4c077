#include <iostream>
#include <nlohmann/json.hpp>

#include "client/session.h"
#include "common/escape.h"
#include "common/refusals.h"
#include "common/result.h"
#include "config/raft_tls.h"
#include "json/request_json.h"
#include "logging/log.h"
#include "process/commands/commands.h"
#include "server/access/gate.h"

namespace metasrv {
namespace {

using Json = nlohmann::json;

constexpr Duration kTimeout = Duration::Seconds(10);

// The text of an AnyError and of the error that carries it (grpc-api.md §5.6).
std::string Describe(const std::string& error_json) {
  const Json error = Json::parse(error_json, nullptr, false);
  if (error.contains("CanNotForward")) {
    return "can not forward any more: " + error["CanNotForward"].value("msg", error_json);
  }
  const Json::json_pointer read_error("/DataError/ReadError");
  if (error.is_object() && error.contains(read_error)) {
    const Json& read = error[read_error];
    const std::string source = read.value("/source/msg"_json_pointer, "");
    const std::string text =
        "fail to " + read.value("action", "") + ": " + read.value("msg", "") + ", source: " + source;
    const char* const remedy =
        " (that node is the leader: `databend-metactl member remove` transfers leadership first)";
    return text + (source == kLeaveViaSelf ? remedy : "");
  }
  return error_json;
}

client::Access RaftAccessOf(const config::Config& config) {
  const config::RaftConfig& raft = config.raft;
  // A secret proves enough, and the password need not travel.
  const client::Access login = raft.raft_secret ? client::Access() : LoginOfCommand(config);
  return {login.user, login.password, raft.raft_tls_ca, raft.raft_tls_domain, raft.raft_tls_cert, raft.raft_tls_key};
}

// Returns whether the node was a member. Upstream's leader does not tell, and that counts as yes.
client::Result<bool> LeaveVia(const config::RaftConfig& config, const client::Access& access,
                              const std::string& address) {
  meta::RaftRequest request;
  request.set_data(json::LeaveRequestJson(1, NodeId(*config.leave_id)));
  client::Call call{"/meta.RaftService/Forward", request.SerializeAsString()};
  bool was_member = true;
  call.on_headers = [&was_member](const client::Headers& headers) {
    was_member = !headers.contains(json::kWasNoMemberHeader);
  };
  if (config.raft_secret) call.headers["x-databend-meta-raft-secret"] = *config.raft_secret;
  if (!access.password.empty()) call.headers[server::access::kAuthorizationHeader] = access.BasicAuthorization();
  const auto describe = [&](const client::Failure& failure) {
    const io::ConnectionFault fault = client::FaultOf(failure.status);
    const std::string reason =
        fault == io::ConnectionFault::kUnknownCall ? "the call is unknown there" : failure.status.text;
    return address + ": " + config::ExplainUnreachable(config, reason, fault);
  };
  client::Session session(address, {.access = access, .timeout = kTimeout, .describe = describe, .logs_in = false});
  ASSIGN_OR_RETURN(const auto reply, session.Ask<meta::RaftReply>(std::move(call)));
  if (reply.data().empty()) return std::unexpected(Describe(reply.error()));
  return was_member;
}

}  // namespace

std::expected<void, std::string> Leave(const config::Config& whole) {
  const config::RaftConfig& config = whole.raft;
  RETURN_IF_ERROR(config::CheckRaftTls(config, config::PeerRole::kCaller));
  const client::Access access = RaftAccessOf(whole);
  const std::string id = std::to_string(*config.leave_id);
  std::string addresses;
  std::string errors;
  for (const std::string& address : config.leave_via) {
    auto left = LeaveVia(config, access, address);
    if (left && !*left) {
      logging::LogWarn("node " + id +
                       " is not a member, so nothing was removed; `databend-metactl member list` shows the ids");
      return {};
    }
    if (left) {
      logging::LogInfo("node Some(" + id + ") has left cluster");
      return {};
    }
    logging::LogWarn("leave via " + address + " failed: " + left.error());
    addresses += (addresses.empty() ? "" : ", ") + address;
    errors += (errors.empty() ? "" : ", ") + Printable(left.error());
  }
  return std::unexpected("fail to leave " + id + " cluster via [" + addresses + "], caused by errors: " + errors);
}

}  // namespace metasrv
