#include "server/api/watch_call.h"

#include <algorithm>
#include <utility>

#include "node/watch/watch_flush.h"
#include "server/api/leader_hint.h"
#include "server/api/meta_api.h"

namespace metasrv::server {
namespace {

// Produces the initial flush: the records of `range`, and then the empty message that marks their end (grpc-api.md
// §7.3).
BatchMaker::Make MakeInitialFlush(std::shared_ptr<const sm::Snapshot> state, const node::KeyRange& range) {
  return [flush = std::make_unique<node::WatchFlush>(std::move(state), range)](Batch& batch) mutable {
    if (flush == nullptr) return false;
    if (const auto record = flush->Next()) {
      batch.AddInitialEvent(*record);
    } else {
      flush.reset();
      batch.Add(meta::WatchResponse());
    }
    return true;
  };
}

// Refuses a watch. A Databend statement that waits for a table lock fails if its watch gets no response headers, but
// survives a watch that begins and then ends. So a transient refusal sends the headers before the error. A watch with
// an initial flush is refused without headers, because Databend's caches clear themselves when the headers arrive.
void Refuse(const Reply& reply, node::WatchRefusal refusal, bool has_initial_flush, std::optional<std::string> hint) {
  const bool is_configured = refusal == node::WatchRefusal::kOff || refusal == node::WatchRefusal::kTooMany;
  if (has_initial_flush || is_configured) return reply.Fail(ErrorOfWatch(refusal), std::move(hint));
  if (hint) reply.call().AddHeader(kLeaderHintHeader, *std::move(hint));
  reply.call().SendHead();
  reply.Fail(ErrorOfWatch(refusal));
}

}  // namespace

WatchCall::WatchCall(const ApiContext& context, CallRef call, std::unique_ptr<WatchObserver> observer,
                     std::function<void()> on_over)
    : StateHolder(context.node.state_holders()),
      context_(context),
      call_(std::move(call)),
      observer_(std::move(observer)),
      on_over_(std::move(on_over)) {}

void WatchCall::Begin(node::WatchStart start, const std::optional<node::KeyRange>& range) {
  if (observer_) observer_->Began(start.applied_end);
  id_ = start.id;
  if (range)
    initial_flush_.emplace(context_.lists, *call_, context_.batch_bytes,
                           MakeInitialFlush(std::move(start.state), *range));
  call_->SendHead();
  call_->SetHandler(shared_from_this());
  MakeFlushBatch();
}

void WatchCall::OnRefused(node::WatchRefusal refusal) {
  if (observer_) observer_->Refused(refusal);
}

void WatchCall::OnPull(std::size_t bytes) {
  OnAdvanced();
  wanted_bytes_ = bytes;
  if (!initial_flush_) context_.node.FeedWatch(id_);
}

bool WatchCall::Take(const node::WatchMessage& message) {
  if (observer_) observer_->Sent(*message);
  context_.observer.ItemsSent(ItemKind::kWatchChange, 1);
  context_.observer.Sent({CallName::kWatch}, message->size());
  call_->SendShared(message);
  wanted_bytes_ -= std::min(wanted_bytes_, net::kMessageHead + message->size());
  if (wanted_bytes_ == 0) last_message_ = message;
  return wanted_bytes_ > 0;
}

// The node no longer counts a message that is half sent, so the port counts this call's share of it from now on.
void WatchCall::End(node::WatchEnd reason) {
  if (observer_) observer_->Ended(reason);
  initial_flush_.reset();
  if (const auto unsent = last_message_.lock())
    call_->SetHandlerBytes(unsent->size() / static_cast<std::size_t>(std::max(unsent.use_count() - 2, 1L)));
  call_->End(ErrorOfWatchEnd(reason));
}

bool WatchCall::HoldsStateForClient() const {
  return initial_flush_ ? !is_making_ : context_.node.WatchHoldsState(id_);
}

void WatchCall::EndForSpace() {
  context_.node.Unwatch(id_);
  End(node::WatchEnd::kNoSpace);
}

void WatchCall::MakeFlushBatch() {
  if (!initial_flush_ || !call_->has_capacity() || is_making_) return;
  is_making_ = true;
  initial_flush_->Next(
      [self = shared_from_this()](Batch batch, bool is_last) { self->OnFlushBatch(std::move(batch), is_last); });
}

void WatchCall::OnFlushBatch(Batch batch, bool is_last) {
  is_making_ = false;
  OnAdvanced();
  context_.observer.ItemsSent(ItemKind::kWatchInitial, batch.count - (is_last ? 1 : 0));
  context_.observer.Sent({CallName::kWatch}, batch.bytes.size());
  call_->SendFramed(std::move(batch.bytes));
  if (is_last) {
    initial_flush_.reset();
    if (observer_) observer_->Flushed();
  }
  MakeFlushBatch();
}

void WatchCall::OnOver(bool /*was_answered*/) {
  context_.node.Unwatch(id_);
  observer_.reset();
  on_over_();
}

void MetaApi::Watch(const CallRef& call, std::string_view bytes) {
  const Reply reply(context_, call, CallName::kWatch, bytes.size());
  meta::WatchRequest request;
  if (auto allowed = Admit(*call, bytes, request); !allowed) return reply.Fail(allowed.error());
  context_.observer.KeysRead(reply.id(), CallName::kWatch, {&request.key(), 1});
  const node::WatchSpec spec = node::ToWatchSpec(request);
  if (spec.range.empty()) return reply.Fail({net::Code::kInvalidArgument, "empty range"});
  auto observer = context_.observer.ObserveWatch(*call, spec, request.initial_flush());
  const auto watch = std::make_shared<WatchCall>(context_, call, std::move(observer), [this, peer = call->peer()] {
    if (--watches_[peer] == 0) watches_.erase(peer);
  });
  const auto flushed = request.initial_flush() ? std::optional(spec.range) : std::nullopt;
  context_.node.Watch(spec, watch, [this, reply, call, watch, flushed](auto started) {
    if (!started) watch->OnRefused(started.error());
    const auto open = watches_.find(call->peer());
    const bool has_capacity = (open == watches_.end() ? 0 : open->second) < limits_.watches_per_connection_max;
    if (started && !(has_capacity && call->listening())) context_.node.Unwatch(started->id);
    if (!call->listening()) return reply.Fail(ErrorOfCancelled());
    if (!has_capacity) return reply.Fail(ErrorOfTooManyOnConnection(limits_.watches_per_connection_max));
    if (!started) {
      return Refuse(reply, started.error(), flushed.has_value(), OtherNodeHint(context_.node, refused_watches_++));
    }
    ++watches_[call->peer()];
    reply.meter().EndStream(true);
    watch->Begin(*std::move(started), flushed);
  });
}

}  // namespace metasrv::server
