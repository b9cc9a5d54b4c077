#include <algorithm>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "json/request_json.h"
#include "server/api/get_many_call.h"
#include "server/api/knobs.h"
#include "server/api/leader_hint.h"
#include "server/api/meta_api.h"
#include "server/api/read_items.h"

namespace metasrv::server {
namespace {

// Sends `items`. A short response whose rows are in memory is built on the loop, and any other is streamed from a
// background thread.
void AnswerWith(const ApiContext& context, const CallRef& call, const CallMeter& meter, ItemKind kind, auto items) {
  if (!call->listening()) return meter.EndStream(false);
  Batch first;
  if (!items.TryFirst(context.batch_bytes, first)) {
    const auto stream = std::make_shared<ItemStream>(context, call, meter, kind, context.short_reads,
                                                     context.batch_bytes, std::move(items).Rest(*call));
    return stream->Begin(std::move(first));
  }
  SendBatch(context, *call, meter.id(), kind, std::move(first));
  const bool is_answered = call->listening();
  call->End();
  meter.EndStream(is_answered);
}

// Returns a callback for a read. It calls `answer(meter, view)` if the read is confirmed, and otherwise fails `reply`.
auto IfReady(const ApiContext& context, const Reply& reply, auto answer) {
  return [&context, reply, answer = std::move(answer)](const node::ReadResult& view) mutable {
    if (view.status == node::ReadStatus::kReady) return answer(reply.meter(), view);
    context.observer.ReadFailed();
    reply.Fail(ErrorOfRead(view.status), LeaderHint(context.node));
  };
}

// Databend's client follows the leader hint of any response, even a successful one. That is how its caches find the
// leader.
void AddLeaderHint(const ApiContext& context, net::ServerCall& call) {
  if (auto hint = LeaderHint(context.node)) call.AddHeader(kLeaderHintHeader, *std::move(hint));
}

// A visitor that returns whether a read may depend on the committed entries that are not yet applied (`lag`).
struct DependsOn {
  const node::Lag& lag;

  bool operator()(const json::GetKv& get) const { return lag.MayWrite(get.key); }
  bool operator()(const json::MGetKv& mget) const {
    return mget.keys.size() > api_knobs.compared_keys_max ||
           std::ranges::any_of(mget.keys, [this](const std::string& key) { return lag.MayWrite(key); });
  }
  bool operator()(const json::ListKv& list) const { return lag.MayWriteUnder(list.prefix); }
};

// Calls `answer(meter, view, read)` with a view that is valid for `read`, or fails `reply`.
void ReadThen(const ApiContext& context, const Reply& reply, json::ReadRequest read, auto answer) {
  auto on_view = [&context, reply, read = std::move(read), answer = std::move(answer)](
                     const CallMeter& meter, const node::ReadResult& view) mutable {
    if (!view.lag || !std::visit(DependsOn{*view.lag}, read)) return answer(meter, view, std::move(read));
    auto on_full_view = [read = std::move(read), answer = std::move(answer)](
                            const CallMeter& same, const auto& full) mutable { answer(same, full, std::move(read)); };
    context.node.AwaitFullView(view, node::Redirect::kPossible, IfReady(context, reply, std::move(on_full_view)));
  };
  context.node.ReadEarly(IfReady(context, reply, std::move(on_view)));
}

void AnswerWithItems(const ApiContext& context, const CallRef& call, const CallMeter& meter,
                     const node::ReadResult& view, json::ReadRequest request) {
  if (auto* list = std::get_if<json::ListKv>(&request)) {
    return AnswerWith(context, call, meter, ItemKind::kList, ListItems(view, std::move(list->prefix), std::nullopt));
  }
  auto* const get = std::get_if<json::GetKv>(&request);
  std::vector<std::string> keys;
  if (auto* mget = std::get_if<json::MGetKv>(&request)) keys = std::move(mget->keys);
  if (get != nullptr) keys.push_back(std::move(get->key));
  AnswerWith(context, call, meter, get != nullptr ? ItemKind::kGet : ItemKind::kMGet, KeyItems(view, std::move(keys)));
}

struct ReportKeys {
  CallObserver& observer;
  CallId id;

  void operator()(const json::GetKv& get) const { observer.KeysRead(id, CallName::kGet, {&get.key, 1}); }
  void operator()(const json::MGetKv& mget) const { observer.KeysRead(id, CallName::kMGet, mget.keys); }
  void operator()(const json::ListKv& list) const { observer.KeysRead(id, CallName::kList, {&list.prefix, 1}); }
};

}  // namespace

void AnswerRead(const ApiContext& context, const CallRef& call, const CallMeter& meter, const node::ReadResult& view,
                json::ReadRequest request) {
  context.observer.ReadServed(*call, view);
  if (call->may_answer()) return AnswerWithItems(context, call, meter, view, std::move(request));
  // The response is postponed until the client has read its earlier ones, because values may be large and a client may
  // send many reads at once.
  call->Postpone([&context, call, meter, view, request = std::move(request)]() mutable {
    AnswerWithItems(context, call, meter, view, std::move(request));
  });
}

bool MetaApi::RefuseForDrain(const Reply& reply) {
  if (!drain_.has_begun() || !drain_.ShouldRefuseRead(reply.call().peer(), context_.clock.Now())) return false;
  reply.Fail(ErrorOfRead(node::ReadStatus::kStopped), LeaderHint(context_.node));
  return true;
}

void MetaApi::KvReadV1(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kGet, bytes.size());
  if (RefuseForDrain(reply)) return;
  const bool is_long = bytes.size() > api_knobs.uncounted_read_bytes;
  meta::RaftRequest long_request;
  if (auto allowed = Admit(*call, bytes, is_long ? long_request : read_request_); !allowed)
    return reply.Fail(allowed.error());
  const auto serve = [this, reply, call](Decoded<json::ReadRequest> request) {
    if (!request) return reply.Fail(request.error());
    std::visit(ReportKeys{context_.observer, reply.id()}, *request);
    ReadThen(context_, reply, *std::move(request),
             [this, call](const CallMeter& meter, const auto& view, json::ReadRequest read) {
               AddLeaderHint(context_, *call);
               AnswerRead(context_, call, meter, view, std::move(read));
             });
  };
  if (is_long) {
    return DecodeJson(context_.lists, call->cancelled(), std::move(*long_request.mutable_data()), limits_.requests,
                      json::ParseReadRequest, net::Code::kInvalidArgument, serve);
  }
  auto read = json::ParseReadRequest(read_request_.data());
  if (!read) return reply.Fail(ErrorOfJson(read.error(), net::Code::kInvalidArgument));
  serve(*std::move(read));
}

void MetaApi::KvList(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kList, bytes.size());
  if (RefuseForDrain(reply)) return;
  meta::KvListRequest request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  context_.observer.KeysRead(reply.id(), CallName::kList, {&request.prefix(), 1});
  const auto limit = request.has_limit() ? std::optional(request.limit()) : std::nullopt;
  const auto on_view = [this, call, limit](const CallMeter& meter, const auto& view, json::ReadRequest read) {
    context_.observer.ReadServed(*call, view);
    if (drain_.has_begun()) AddLeaderHint(context_, *call);
    std::string& prefix = std::get<json::ListKv>(read).prefix;
    auto answer = [this, call, meter, list = ListItems(view, std::move(prefix), limit)]() mutable {
      AnswerWith(context_, call, meter, ItemKind::kList, std::move(list));
    };
    if (call->may_answer()) return answer();
    call->Postpone(std::move(answer));
  };
  ReadThen(context_, reply, json::ListKv{request.prefix()}, on_view);
}

void MetaApi::KvGetMany(const CallRef& call) {
  const Reply reply(context_, call, CallName::kMGet, 0);
  if (RefuseForDrain(reply)) return;
  context_.node.ReadEarly(IfReady(context_, reply, [this, call](const CallMeter& meter, const auto& view) {
    context_.observer.ReadServed(*call, view);
    if (drain_.has_begun() || view.lag) AddLeaderHint(context_, *call);
    // The client sends no key before it has the response headers (grpc-api.md, rule R1).
    call->SendHead();
    call->SetHandler(std::make_shared<GetManyCall>(context_, call, meter, view));
  }));
}

}  // namespace metasrv::server
