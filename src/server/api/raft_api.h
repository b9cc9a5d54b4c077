#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "json/request_json.h"
#include "net/methods.h"
#include "peer.pb.h"
#include "server/api/context.h"
#include "server/api/input/decode.h"
#include "server/api/limits.h"
#include "server/api/reply.h"

namespace metasrv::server {

// Implements the part of `meta.RaftService` that tools and older scripts use: Forward and KvReadV1 with their JSON
// bodies (grpc-api.md §5.4, §9). It shares the raft port with the private peer service. Lives on the node's loop.
class RaftApi {
 public:
  // `context` outlives this object.
  explicit RaftApi(const ApiContext& context, const RequestLimits& limits = {}) : context_(context), limits_(limits) {}
  RaftApi(const RaftApi&) = delete;
  RaftApi& operator=(const RaftApi&) = delete;

  // Registers the handlers in `methods`, which must not outlive this object. If `methods` already has PeerService.Call,
  // that call is wrapped so that the request limits also apply to forwarded commands.
  void AddTo(net::Methods& methods);

 private:
  void Forward(const CallRef& call, std::string_view bytes);
  void KvReadV1(const CallRef& call, std::string_view bytes);
  // Checks the message and the JSON in it, and calls `serve(request)` or fails `reply`.
  void Admit(const Reply& reply, net::ServerCall& call, std::string_view bytes,
             std::function<void(json::ForwardRequest request)> serve) const;
  // Returns false if a peer's call exceeds a limit, in which case it has been answered.
  [[nodiscard]] bool AdmitPeerCall(net::ServerCall& call, std::string_view bytes) const;
  // Authorizes and audits a peer call that changes or controls the cluster. Returns false if it has refused the call.
  [[nodiscard]] bool AdmitPeerChange(net::ServerCall& call, std::string_view bytes) const;

  void Serve(const Reply& reply, std::uint32_t hops, const json::Ping& ping);
  void Serve(const Reply& reply, std::uint32_t hops, json::ReadRequest read);
  void Serve(const Reply& reply, std::uint32_t hops, const json::Join& join);
  void Serve(const Reply& reply, std::uint32_t hops, const json::Leave& leave);
  void Serve(const Reply& reply, std::uint32_t hops, pb::Command command);
  using Render = std::function<std::string(const pb::ForwardReply& done)>;
  // Forwards `request` to the leader, and answers with the JSON that `render` makes of a successful reply.
  void ForwardToLeader(const Reply& reply, std::uint32_t hops, pb::ForwardRequest request, const char* action,
                       Render render);

  const ApiContext& context_;
  const RequestLimits limits_;
};

// Returns the JSON for RaftReply.error after a failed Forward (grpc-api.md §5.6). `action` is "join", "leave" or
// "write".
[[nodiscard]] std::string ForwardErrorJson(const pb::ForwardReply& reply, const std::string& action,
                                           Duration leader_retry);

}  // namespace metasrv::server
