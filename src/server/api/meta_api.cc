#include "server/api/meta_api.h"

#include "common/undo_protocol.h"
#include "server/api/origin.h"

namespace metasrv::server {

void MetaApi::AddTo(net::Methods& methods) {
  methods.KeepHeader(kRequestIdHeader);
  methods.KeepHeader(kQueryIdHeader);
  methods.KeepHeader(kDiagnoseHeader);
  methods.KeepHeader(kLastCommandHeader);
  const auto add_method = [&](const char* name, Answer answer, bool streams_promptly = false) {
    methods.Add(
        std::string("/meta.MetaService/") + name,
        {.answer = [this, answer](const CallRef& call, std::string_view bytes) { (this->*answer)(call, bytes); },
         .streams_promptly = streams_promptly});
  };
  add_method("KvApi", &MetaApi::KvApi);
  add_method("KvReadV1", &MetaApi::KvReadV1, true);
  add_method("KvList", &MetaApi::KvList, true);
  add_method("Transaction", &MetaApi::Transaction);
  add_method("KvTransaction", &MetaApi::KvTransaction);
  add_method("MemberList", &MetaApi::MemberList);
  add_method("GetClusterStatus", &MetaApi::GetClusterStatus);
  add_method("GetClientInfo", &MetaApi::GetClientInfo);
  add_method("Export", &MetaApi::Export);
  add_method("ExportV1", &MetaApi::ExportV1);
  add_method("SnapshotKeysLayout", &MetaApi::SnapshotKeysLayout);
  add_method("Watch", &MetaApi::Watch);
  methods.Add("/meta.MetaService/Handshake",
              {.open = [this](const CallRef& call) { Handshake(call); }, .message_bytes_max = kEchoedBytesMax});
  methods.Add("/meta.MetaService/KvGetMany", {.open = [this](const CallRef& call) { KvGetMany(call); }});
}

}  // namespace metasrv::server
