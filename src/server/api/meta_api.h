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

// What one client may take of the client port.
struct ClientLimits {
  RequestLimits requests = {};
  std::size_t watches_per_connection_max = 16384;
};

// `meta.MetaService`, one .cc per topic (grpc-api.md §3). Lives on the node's loop. It admits every caller: the gate
// of the context guards it. Order of checks after that: payload, leadership, execution (§3.1).
class MetaApi {
 public:
  // `context` outlives this.
  explicit MetaApi(const ApiContext& context, const ClientLimits& limits = {}) : context_(context), limits_(limits) {}
  MetaApi(const MetaApi&) = delete;
  MetaApi& operator=(const MetaApi&) = delete;

  // This outlives `methods`.
  void AddTo(net::Methods& methods);
  void BeginDrain() { drain_.Begin(context_.clock.Now()); }

 private:
  using Answer = void (MetaApi::*)(const CallRef& call, std::string_view bytes);

  // meta_api_reads.cc
  void KvReadV1(const CallRef& call, std::string_view bytes);
  void KvList(const CallRef& call, std::string_view bytes);
  void KvGetMany(const CallRef& call);
  // Returns whether it has failed `reply`, to move the client away from this stopping node.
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
  void StartExport(const CallRef& call, const Reply& reply, std::uint64_t chunk_lines);
  void SnapshotKeysLayout(const CallRef& call, std::string_view bytes);

  // watch_call.cc
  void Watch(const CallRef& call, std::string_view bytes);

  // Admits a transaction of `type`, turns it into a command with `decode`, and calls `write(command)` or fails `reply`.
  template <class Write>
  void AdmitTransaction(const Reply& reply, net::ServerCall& call, std::string_view bytes,
                        const google::protobuf::Descriptor* type, Decoded<pb::Command> (*decode)(std::string_view),
                        Write write) const;
  // Completes `command`. Errors: its request id is invalid, or it is too large.
  [[nodiscard]] std::expected<void, net::Status> AdmitWrite(CallId id, Decoded<std::string> request_id,
                                                            pb::Origin origin, pb::Command& command) const;

  const ApiContext& context_;
  const ClientLimits limits_;
  std::map<std::string, std::size_t> watches_;  // open ones, by the client's address
  std::size_t refused_watches_ = 0;
  ClientDrain drain_;
  meta::RaftRequest read_request_;  // of a short KvReadV1; keeps its memory from call to call
};

// Answers one of the three reads of KvReadV1 once the view is ready.
void AnswerRead(const ApiContext& context, const CallRef& call, const CallMeter& meter, const node::ReadResult& view,
                json::ReadRequest request);

}  // namespace metasrv::server
