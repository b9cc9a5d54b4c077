#include <grpcpp/grpcpp.h>

#include <chrono>
#include <nlohmann/json.hpp>

#include "backup/request_json.h"
#include "client/channel.h"
#include "meta.grpc.pb.h"
#include "net/text.h"
#include "server/access/gate.h"
#include "server/commands/commands.h"
#include "server/logging/log.h"
#include "server/raft_tls.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::json;

constexpr std::chrono::seconds kTimeout{10};

// The text of an AnyError and of the error that carries it (grpc-api.md §5.6).
std::string Describe(const std::string& error_json) {
  const Json error = Json::parse(error_json, nullptr, false);
  if (error.contains("CanNotForward")) {
    return "can not forward any more: " + error["CanNotForward"].value("msg", error_json);
  }
  const Json::json_pointer read_error("/DataError/ReadError");
  if (error.is_object() && error.contains(read_error)) {
    const Json& read = error[read_error];
    return "fail to " + read.value("action", "") + ": " + read.value("msg", "") +
           ", source: " + read.value("/source/msg"_json_pointer, "");
  }
  return error_json;
}

using Credentials = std::shared_ptr<grpc::ChannelCredentials>;

std::expected<void, std::string> LeaveVia(const RaftConfig& config, const Credentials& credentials,
                                          const client::Access& login, const std::string& address) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kTimeout);
  context.set_wait_for_ready(false);
  if (config.raft_secret) context.AddMetadata("x-databend-meta-raft-secret", *config.raft_secret);
  if (!login.password.empty()) {
    context.AddMetadata(access::kAuthorizationHeader, "Basic " + net::EncodeBase64(login.user + ":" + login.password));
  }
  meta::RaftRequest request;
  request.set_data(backup::LeaveRequestJson(1, NodeId(*config.leave_id)));
  meta::RaftReply reply;
  const auto arguments = client::MakeChannelArguments({.server_name = config.raft_tls_domain});
  const auto stub = meta::RaftService::NewStub(grpc::CreateCustomChannel(address, credentials, arguments));
  const grpc::Status status = stub->Forward(&context, request, &reply);
  if (!status.ok()) {
    const bool is_unknown = status.error_code() == grpc::StatusCode::UNIMPLEMENTED;
    const std::string reason = is_unknown ? "the call is unknown there" : status.error_message();
    return std::unexpected(address + ": " + ExplainUnreachable(config, reason));
  }
  if (reply.data().empty()) return std::unexpected(Describe(reply.error()));
  return {};
}

}  // namespace

std::expected<void, std::string> Leave(const Config& whole) {
  const RaftConfig& config = whole.raft;
  // A secret proves enough, and the password need not travel.
  const client::Access login = config.raft_secret ? client::Access() : LoginOfCommand(whole);
  const std::string id = std::to_string(*config.leave_id);
  const auto credentials = RaftChannelCredentials(config);
  if (!credentials) return std::unexpected(credentials.error());
  std::string addresses;
  std::string errors;
  for (const std::string& address : config.leave_via) {
    auto left = LeaveVia(config, *credentials, login, address);
    if (left) {
      LogInfo("node Some(" + id + ") has left cluster");
      return {};
    }
    LogWarn("leave via " + address + " failed: " + left.error());
    addresses += (addresses.empty() ? "" : ", ") + address;
    errors += (errors.empty() ? "" : ", ") + left.error();
  }
  return std::unexpected("fail to leave " + id + " cluster via [" + addresses + "], caused by errors: " + errors);
}

}  // namespace metasrv::server
