#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "common/escape.h"
#include "common/undo_protocol.h"
#include "server/api/handshake.h"
#include "server/api/meta_api.h"
#include "server/api/status_text.h"

namespace metasrv::server {
namespace {

// Serves a Handshake stream. It answers the first request with one message, and ignores further requests (grpc-api.md
// §4.2).
class HandshakeCall final : public net::CallHandler {
 public:
  HandshakeCall(const ApiContext& context, CallRef call)
      : context_(context), call_(std::move(call)), meter_(context, *call_, CallName::kHandshake, 0) {}

 private:
  void OnMessage(std::string_view message) override {
    meta::HandshakeRequest request;
    if (auto parsed = Parse(message, request); !parsed) return call_->End(parsed.error());
    const auto response = AnswerHandshake(context_.gate, request, call_->peer());
    if (!response) return call_->End(response.error());
    SendMessage(*call_, *response);
    call_->End();
    ok_ = true;
  }
  void OnRequestEnd() override { call_->End({net::Code::kInternal, "Error request next is None"}); }
  void OnOver(bool was_answered) override { meter_.EndStream(ok_ && was_answered); }

  const ApiContext& context_;
  const CallRef call_;
  const CallMeter meter_;
  bool ok_ = false;
};

// Steps back from `index` over blank and membership entries, and passes the index at which it stops to `done`. An entry
// that is purged or not applied yet stops it too, because that may be a command.
void FindLastCommand(node::Node& node, LogIndex index, int steps_left, std::function<void(LogIndex)> done) {
  if (index == LogIndex() || steps_left == 0) return done(index);
  node.ReadApplied(index, 1, 1, [&node, index, steps_left, done = std::move(done)](const std::vector<Entry>& entries) {
    if (entries.empty() || entries.front().kind == EntryKind::kNormal) return done(index);
    FindLastCommand(node, index.Prev(), steps_left - 1, done);
  });
}

}  // namespace

void MetaApi::Handshake(const CallRef& call) { call->SetHandler(std::make_shared<HandshakeCall>(context_, call)); }

void MetaApi::MemberList(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kOther, bytes.size());
  meta::MemberListRequest request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  meta::MemberListReply members;
  for (const auto& [id, record] : context_.node.nodes()) {
    members.add_data(record.grpc_api_advertise_address());
  }
  reply.Succeed(members);
}

void MetaApi::GetClusterStatus(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kOther, bytes.size());
  meta::Empty request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  meta::ClusterStatus status = MakeClusterStatus(context_.node.status());
  status.set_cluster_id(context_.node.cluster().value());
  status.set_cluster_name(context_.cluster_name);
  status.set_admin_address(context_.admin_address);
  status.set_command_bytes_max(context_.command_bytes_max);
  status.set_archives(context_.archives);
  const access::Report report = context_.access();
  for (const std::string& line : report.lines) status.add_access(line);
  for (const access::Warning& warning : report.warnings)
    status.add_access_warnings(EscapeControls(ToString(warning), LineFeeds::kEscaped));
  // A diagnosis waits for the reports of all members, so it is made only for callers that ask for it.
  const auto answer = [this, reply, status, diagnoses = call->head().Find(kDiagnoseHeader).has_value()] {
    if (!diagnoses) return reply.Succeed(status);
    context_.node.AskMembers(node::ReportDetail::kBrief, [this, reply, status = status](const auto& answers) mutable {
      *status.mutable_diagnosis() = context_.diagnose(answers);
      reply.Succeed(status);
    });
  };
  if (!call->head().Find(kLastCommandHeader)) return answer();
  constexpr int kStepsMax = 256;
  FindLastCommand(context_.node, LogIndex(status.last_log_index()), kStepsMax, [reply, answer](LogIndex index) {
    reply.call().AddHeader(kLastCommandHeader, std::to_string(index.value()));
    answer();
  });
}

void MetaApi::GetClientInfo(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kOther, bytes.size());
  meta::Empty request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  meta::ClientInfo info;
  info.set_client_addr(call->peer());
  info.set_server_time(context_.clock.WallNow().value());
  reply.Succeed(info);
}

}  // namespace metasrv::server
