#include "server/api/meta_api.h"

#include "server/api/origin.h"

namespace metasrv::server {

void MetaApi::AddTo(net::Methods& methods) {
  methods.KeepHeader(kRequestIdHeader);
  methods.KeepHeader(kQueryIdHeader);
  methods.KeepHeader(kDiagnoseHeader);
  const auto one = [&](const char* name, Answer answer, bool streams_promptly = false) {
    methods.Add(
        std::string("/meta.MetaService/") + name,
        {.answer = [this, answer](const CallRef& call, std::string_view bytes) { (this->*answer)(call, bytes); },
         .streams_promptly = streams_promptly});
  };
  one("KvApi", &MetaApi::KvApi);
  one("KvReadV1", &MetaApi::KvReadV1, true);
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
  methods.Add("/meta.MetaService/Handshake",
              {.open = [this](const CallRef& call) { Handshake(call); }, .message_bytes_max = kEchoedBytesMax});
  methods.Add("/meta.MetaService/KvGetMany", {.open = [this](const CallRef& call) { KvGetMany(call); }});
}

}  // namespace metasrv::server
