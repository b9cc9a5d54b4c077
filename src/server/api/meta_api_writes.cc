#include <memory>

#include "common/result.h"
#include "common/undo_protocol.h"
#include "json/reply_json.h"
#include "json/request_json.h"
#include "server/api/leader_hint.h"
#include "server/api/meta_api.h"
#include "server/api/origin.h"
#include "sm/admission.h"
#include "sm/dedup.h"
#include "sm/reply_budget.h"
#include "sm/txn_convert.h"

namespace metasrv::server {
namespace {

// Returns the request id that the client has given its write, or an empty string if there is none. A malformed id is
// refused rather than ignored, because the client relies on it to make retries idempotent.
std::expected<std::string, net::Status> RequestIdOf(const net::ServerCall& call) {
  const std::size_t headers = call.head().Count(kRequestIdHeader);
  if (headers == 0) return std::string();
  const std::string_view id = *call.head().Find(kRequestIdHeader);
  if (headers == 1 && sm::IsRequestId(id)) return std::string(id);
  return std::unexpected(net::Status{net::Code::kInvalidArgument,
                                     std::string(kRequestIdHeader) + " must be given at most once and have 1 to " +
                                         std::to_string(sm::kRequestIdBytesMax) +
                                         " visible ASCII characters; use a new one, such as a UUID, for each write"});
}

// Returns the error for a request id that was already used for a write of another kind.
net::Status ErrorOfReusedRequestId() {
  return {net::Code::kInvalidArgument,
          std::string(kRequestIdHeader) +
              " named another kind of write before, so that nothing was written; use a new "
              "one for each write"};
}

Decoded<pb::Command> DecodeTransaction(std::string_view bytes) {
  pb::Command command;
  RETURN_IF_ERROR(ParseMeasured(bytes, *command.mutable_transaction()));
  return command;
}

Decoded<pb::Command> DecodeKvTransaction(std::string_view bytes) {
  meta::KvTransactionRequest request;
  RETURN_IF_ERROR(ParseMeasured(bytes, request));
  pb::Command command;
  *command.mutable_kv_transaction() = sm::FromRequest(request);
  return command;
}

// Returns false only if the transaction has certainly not taken its first branch.
bool MayHaveSucceeded(const node::Outcome& result) {
  return result.ok() ? result.reply.applied().transaction().success() : !result.lacks_leader();
}

}  // namespace

std::expected<void, net::Status> MetaApi::AdmitWrite(CallId id, Decoded<std::string> request_id, pb::Origin origin,
                                                     pb::Command& command) const {
  if (!request_id) return std::unexpected(request_id.error());
  command.set_request_id(*std::move(request_id));
  *command.mutable_origin() = std::move(origin);
  // The status is not retryable, because a retry would always fail in the same way.
  if (const auto invalid = sm::WhyNotAdmitted(command)) {
    return std::unexpected(net::Status{net::Code::kInvalidArgument, invalid->Text()});
  }
  if (auto reason = WhyTooLarge(command, limits_.requests)) {
    return std::unexpected(net::Status{net::Code::kInvalidArgument, *std::move(reason)});
  }
  context_.observer.WriteBegan(id, command);
  return {};
}

template <class Write>
void MetaApi::AdmitTransaction(const Reply& reply, net::ServerCall& call, std::string_view bytes,
                               const google::protobuf::Descriptor* type,
                               Decoded<pb::Command> (*decode)(std::string_view), Write write) const {
  const auto cost = Measure(bytes, type, limits_.requests);
  if (!cost) return reply.Fail(cost.error());
  if (auto reserved = Reserve(call, cost->bytes); !reserved) return reply.Fail(reserved.error());
  auto then = [this, reply, id = RequestIdOf(call), origin = OriginOf(context_.gate, call),
               write = std::move(write)](Decoded<pb::Command> command) mutable {
    if (!command) return reply.Fail(command.error());
    if (auto allowed = AdmitWrite(reply.id(), std::move(id), std::move(origin), *command); !allowed)
      return reply.Fail(allowed.error());
    write(reply, *std::move(command));
  };
  if (!cost->is_slow) return then(decode(bytes));
  RunOrOffload(
      context_.lists, call.cancelled(), true, [copy = std::string(bytes), decode] { return decode(copy); },
      std::move(then));
}

void MetaApi::KvApi(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kUpsert, bytes.size());
  meta::RaftRequest request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  auto write = [this, reply, id = RequestIdOf(*call),
                origin = OriginOf(context_.gate, *call)](Decoded<pb::UpsertKv> upsert) mutable {
    if (!upsert) return reply.Fail(upsert.error());
    pb::Command command;
    *command.mutable_upsert_kv() = std::move(*upsert);
    if (auto allowed = AdmitWrite(reply.id(), std::move(id), std::move(origin), command); !allowed)
      return reply.Fail(allowed.error());
    const bool has_request_id = !command.request_id().empty();
    context_.node.Write(std::move(command), [this, reply, has_request_id](node::Outcome&& result) {
      context_.observer.WriteEnded(reply.id(), result);
      if (!result.ok())
        return reply.Fail(ErrorOfWrite(result, Routing::kForward, has_request_id, context_.leader_retry));
      if (!result.reply.applied().has_kv()) return reply.Fail(ErrorOfReusedRequestId());
      reply.SucceedWithJson(std::move(result.reply), limits_.requests.request_bytes_max,
                            [](const pb::ForwardReply& done) { return json::UpsertReplyJson(done.applied().kv()); });
    });
  };
  // Malformed JSON is reported as INTERNAL, unlike in KvReadV1. Clients depend on the difference (grpc-api.md §3.4).
  DecodeJson(context_.lists, call->cancelled(), std::move(*request.mutable_data()), limits_.requests,
             json::ParseKvApiRequest, net::Code::kInternal, std::move(write));
}

void MetaApi::Transaction(const CallRef& call, std::string_view bytes) {
  const auto write = [this](const Reply& reply, pb::Command command) {
    const bool has_request_id = !command.request_id().empty();
    const bool is_undo = command.origin().query_id().starts_with(kUndoQueryPrefix);
    const auto undo = is_undo ? std::make_shared<const pb::Origin>(command.origin()) : nullptr;
    context_.node.Write(std::move(command), [this, reply, has_request_id, undo](node::Outcome&& result) {
      context_.observer.WriteEnded(reply.id(), result);
      if (undo != nullptr && MayHaveSucceeded(result))
        context_.gate.Audit(reply.call(), undo->login(), undo->query_id());
      if (!result.ok())
        return reply.Fail(ErrorOfWrite(result, Routing::kForward, has_request_id, context_.leader_retry));
      if (!result.reply.applied().has_transaction()) return reply.Fail(ErrorOfReusedRequestId());
      if (sm::AreResponsesOmitted(result.reply.applied())) return reply.Fail(ErrorOfLeftOut(context_.reply_bytes_max));
      reply.SucceedWith(std::move(*result.reply.mutable_applied()->mutable_transaction()),
                        result.forwarded_to ? LeaderHint(context_.node, *result.forwarded_to) : std::nullopt);
    });
  };
  AdmitTransaction(Reply(context_, call, CallName::kTransaction, bytes.size()), *call, bytes,
                   meta::TxnRequest::descriptor(), DecodeTransaction, write);
}

void MetaApi::KvTransaction(const CallRef& call, std::string_view bytes) {
  const auto write = [this](const Reply& reply, pb::Command command) {
    const bool has_request_id = !command.request_id().empty();
    context_.node.WriteHere(std::move(command), [this, reply, has_request_id](node::Outcome&& result) {
      context_.observer.WriteEnded(reply.id(), result);
      if (!result.ok())
        return reply.Fail(ErrorOfWrite(result, Routing::kRedirect, has_request_id, context_.leader_retry),
                          LeaderHint(context_.node));
      if (!result.reply.applied().has_kv_transaction()) return reply.Fail(ErrorOfReusedRequestId());
      if (sm::AreResponsesOmitted(result.reply.applied())) return reply.Fail(ErrorOfLeftOut(context_.reply_bytes_max));
      reply.SucceedWith(std::move(*result.reply.mutable_applied()->mutable_kv_transaction()));
    });
  };
  AdmitTransaction(Reply(context_, call, CallName::kTransaction, bytes.size()), *call, bytes,
                   meta::KvTransactionRequest::descriptor(), DecodeKvTransaction, write);
}

}  // namespace metasrv::server
