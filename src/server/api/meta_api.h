#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "json/request_json.h"
#include "net/methods.h"
#include "server/api/client_drain.h"
#include "server/api/context.h"
#include "server/api/input/decode.h"
#include "server/api/limits.h"
#include "server/api/reply.h"

namespace metasrv::server {

// Limits on the resources that one client may use on the client port.
struct ClientLimits {
  RequestLimits requests = {};
  std::size_t watches_per_connection_max = 16384;
};

// Implements `meta.MetaService`, with one .cc file for each topic (grpc-api.md §3). It does not authenticate callers,
// because the context's gate does that first. It then checks the payload, checks leadership, and executes the call, in
// this order (§3.1). Lives on the node's loop.
class MetaApi {
 public:
  // `context` outlives this object.
  explicit MetaApi(const ApiContext& context, const ClientLimits& limits = {}) : context_(context), limits_(limits) {}
  MetaApi(const MetaApi&) = delete;
  MetaApi& operator=(const MetaApi&) = delete;

  // Registers the handlers in `methods`, which must not outlive this object.
  void AddTo(net::Methods& methods);
  void BeginDrain() { drain_.Begin(context_.clock.Now()); }

 private:
  using Answer = void (MetaApi::*)(const CallRef& call, std::string_view bytes);

  // meta_api_reads.cc
  void KvReadV1(const CallRef& call, std::string_view bytes);
  void KvList(const CallRef& call, std::string_view bytes);
  void KvGetMany(const CallRef& call);
  // Fails `reply` if the client should move away from this stopping node. Returns whether it did.
  [[nodiscard]] bool RefuseForDrain(const Reply& reply);

  // meta_api_writes.cc
  void KvApi(const CallRef& call, std::string_view bytes);
  void Transaction(const CallRef& call, std::string_view bytes);
  void KvTransaction(const CallRef& call, std::string_view bytes);

  // meta_api_cluster.cc
  void Handshake(const CallRef& call);
  void MemberList(const CallRef& call, std::string_view bytes);
  void GetClusterStatus(const CallRef& call, std::string_view bytes);
  void GetClientInfo(const CallRef& call, std::string_view bytes);

  // meta_api_export.cc
  void Export(const CallRef& call, std::string_view bytes);
  void ExportV1(const CallRef& call, std::string_view bytes);
  void StartExport(const CallRef& call, const Reply& reply, const meta::ExportRequest& request);
  void SnapshotKeysLayout(const CallRef& call, std::string_view bytes);

  // watch_call.cc
  void Watch(const CallRef& call, std::string_view bytes);

  // Checks a serialized transaction of `type` against the limits, and turns it into a command with `decode`. Then calls
  // `write(reply, command)`, or fails `reply`.
  template <class Write>
  void AdmitTransaction(const Reply& reply, net::ServerCall& call, std::string_view bytes,
                        const google::protobuf::Descriptor* type, Decoded<pb::Command> (*decode)(std::string_view),
                        Write write) const;
  // Adds the request id and the origin to `command`. Errors: the request id is invalid, or the command is too large.
  [[nodiscard]] std::expected<void, net::Status> AdmitWrite(CallId id, Decoded<std::string> request_id,
                                                            pb::Origin origin, pb::Command& command) const;

  const ApiContext& context_;
  const ClientLimits limits_;
  std::map<std::string, std::size_t> watches_;  // the number of open watches, by client address
  std::size_t refused_watches_ = 0;
  ClientDrain drain_;
  meta::RaftRequest read_request_;  // reused by short KvReadV1 requests to avoid allocations
};

// Answers a KvReadV1 request (get, multi-get or list) from `view`, which must be ready.
void AnswerRead(const ApiContext& context, const CallRef& call, const CallMeter& meter, const node::ReadResult& view,
                json::ReadRequest request);

}  // namespace metasrv::server
