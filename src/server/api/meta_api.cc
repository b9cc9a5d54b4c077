#include "server/api/meta_api.h"

#include <utility>

#include "server/api/leader_hint.h"

namespace metasrv::server {
namespace {

// A shorter read has fewer keys than the lowest `read_keys_max` that can be configured.
constexpr std::size_t kUncountedReadBytes = std::size_t{16} << 10U;

}  // namespace

void MetaApi::AddTo(net::Methods& methods) {
  for (const char* header : {kTokenHeader, kRequestIdHeader}) methods.KeepHeader(header);
  const auto one = [&](const char* name, Answer answer, bool streams_promptly = false) {
    methods.Add(
        std::string("/meta.MetaService/") + name,
        {.answer = [this, answer](const CallRef& call, std::string_view bytes) { (this->*answer)(call, bytes); },
         .streams_promptly = streams_promptly});
  };
  one("KvApi", &MetaApi::KvApi);
  one("KvList", &MetaApi::KvList, true);
  one("Transaction", &MetaApi::Transaction);
  one("KvTransaction", &MetaApi::KvTransaction);
  one("MemberList", &MetaApi::MemberList);
  one("GetClusterStatus", &MetaApi::GetClusterStatus);
  one("GetClientInfo", &MetaApi::GetClientInfo);
  one("Export", &MetaApi::Export);
  one("ExportV1", &MetaApi::ExportV1);
  one("SnapshotKeysLayout", &MetaApi::SnapshotKeysLayout);
  one("Watch", &MetaApi::Watch);
  const auto read = [this](const CallRef& call, std::string_view bytes) {
    bytes.size() <= kUncountedReadBytes ? KvReadV1(call, bytes) : LargeKvReadV1(call, bytes);
  };
  methods.Add("/meta.MetaService/KvReadV1", {.answer = read, .streams_promptly = true});
  methods.Add("/meta.MetaService/Handshake", {.open = [this](const CallRef& call) { Handshake(call); }});
  methods.Add("/meta.MetaService/KvGetMany", {.open = [this](const CallRef& call) { KvGetMany(call); }});
}

std::expected<void, net::Status> MetaApi::Admit(net::ServerCall& call, std::string_view bytes,
                                                google::protobuf::Message& request, TokenRule rule) const {
  if (auto allowed = CheckToken(context_, call, rule); !allowed) return allowed;
  if (auto reserved = Reserve(call, bytes.size()); !reserved) return reserved;
  return Parse(bytes, request);
}

void MetaApi::LargeKvReadV1(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallKind::kRead, bytes.size());
  meta::RaftRequest request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  auto read = [this, reply, call](Decoded<backup::ReadRequest> decoded) {
    if (!decoded) return reply.Fail(decoded.error());
    context_.node.Read([this, reply, call, keys = *std::move(decoded)](const node::ReadResult& view) mutable {
      if (view.status == node::ReadStatus::kReady) {
        return AnswerRead(context_, call, reply.meter(), view, std::move(keys));
      }
      context_.observer.ReadFailed();
      reply.Fail(ErrorOfRead(view.status), LeaderHint(context_.node));
    });
  };
  DecodeJson(context_.lists, std::move(*request.mutable_data()), limits_.requests, backup::ParseReadRequest,
             net::Code::kInvalidArgument, std::move(read));
}

}  // namespace metasrv::server
