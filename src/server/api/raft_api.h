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

// The part of `meta.RaftService` that tools and older scripts use: Forward with its JSON bodies (grpc-api.md §5.4, §9).
// Lives on the raft port beside the private service of the peers, and on the node's loop.
class RaftApi {
 public:
  // `context` outlives this.
  explicit RaftApi(const ApiContext& context, const RequestLimits& limits = {}) : context_(context), limits_(limits) {}
  RaftApi(const RaftApi&) = delete;
  RaftApi& operator=(const RaftApi&) = delete;

  // Also puts the limits in front of the peers' forwarded commands, if `methods` have that call already. This outlives
  // `methods`.
  void AddTo(net::Methods& methods);

 private:
  void Forward(const CallRef& call, std::string_view bytes);
  void KvReadV1(const CallRef& call, std::string_view bytes);
  // Checks the message and the JSON in it, and calls `serve(request)` or fails `reply`.
  void Admit(const Reply& reply, net::ServerCall& call, std::string_view bytes,
             std::function<void(json::ForwardRequest request)> serve) const;
  // False: the call of a peer is beyond a limit and was answered.
  [[nodiscard]] bool AdmitPeerCall(net::ServerCall& call, std::string_view bytes) const;

  void Serve(const Reply& reply, std::uint32_t hops, const json::Ping& ping);
  void Serve(const Reply& reply, std::uint32_t hops, json::ReadRequest read);
  void Serve(const Reply& reply, std::uint32_t hops, const json::Join& join);
  void Serve(const Reply& reply, std::uint32_t hops, const json::Leave& leave);
  void Serve(const Reply& reply, std::uint32_t hops, pb::Command command);
  using Render = std::function<std::string(const pb::ForwardReply& done)>;
  void Pass(const Reply& reply, std::uint32_t hops, pb::ForwardRequest request, const char* action, Render render);

  const ApiContext& context_;
  const RequestLimits limits_;
};

// What RaftReply.error says about a Forward that failed (grpc-api.md §5.6). `action` is "join", "leave" or "write".
[[nodiscard]] std::string ForwardErrorJson(const pb::ForwardReply& reply, const std::string& action);

}  // namespace metasrv::server
