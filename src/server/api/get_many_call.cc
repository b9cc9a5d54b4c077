#include "server/api/get_many_call.h"

#include <utility>

#include "server/api/call_error.h"
#include "server/api/read_items.h"

namespace metasrv::server {
namespace {

// The bytes that each queued key is charged in addition to its length.
constexpr std::size_t kWaitingKeyCharge = 128;

}  // namespace

GetManyCall::GetManyCall(const ApiContext& context, CallRef call, const CallMeter& meter, node::ReadResult view)
    : StateHolder(context.node.state_holders()),
      context_(context),
      call_(std::move(call)),
      meter_(meter),
      quarantine_count_(context.node.quarantine_count()),
      view_(std::move(view)) {}

void GetManyCall::OnMessage(std::string_view message) {
  if (auto parsed = Parse(message, request_); !parsed) return EndWith(parsed.error());
  const std::string& key = request_.key();
  context_.observer.KeysRead(meter_.id(), CallName::kMGet, {&key, 1});
  const bool needs_full_view = view_.lag && !awaits_view_ && view_.lag->MayWrite(key);
  if (needs_full_view) MakeNext();
  waiting_bytes_ += key.size() + kWaitingKeyCharge;
  waiting_.push_back(std::move(*request_.mutable_key()));
  if (needs_full_view) AwaitFullView();
  if (!call_->has_next_message() || !WantsMessage() || !call_->has_capacity()) MakeNext();
}

// Waits until the entries that `view_` lacks are applied.
void GetManyCall::AwaitFullView() {
  awaits_view_ = true;
  context_.node.AwaitFullView(view_, node::Redirect::kTooLate, [self = shared_from_this()](node::ReadResult full) {
    if (full.status != node::ReadStatus::kReady) {
      self->context_.observer.ReadFailed();
      return self->call_->End(ErrorOfRead(full.status));
    }
    full.now = self->view_.now;
    self->view_ = std::move(full);
    self->awaits_view_ = false;
    self->MakeNext();
    self->call_->ResumeMessages();
  });
}

void GetManyCall::EndWith(net::Status status) {
  end_ = std::move(status);
  MakeNext();
}

void GetManyCall::EndForSpace() {
  view_ = {};
  maker_.reset();
  call_->End(ErrorOfHeldState());
}

void GetManyCall::MakeNext() {
  call_->SetHandlerBytes(making_bytes_ + waiting_bytes_);
  if (is_making_ || awaits_view_ || !call_->listening()) return;
  if (!maker_ && !waiting_.empty() && call_->has_capacity()) AnswerWaiting();
  if (!maker_ && waiting_.empty() && end_) call_->End(*end_);
  if (!maker_ || !call_->has_capacity()) return;
  is_making_ = true;
  maker_->Next([self = shared_from_this()](Batch batch, bool is_last) { self->OnBatch(std::move(batch), is_last); });
}

// Answers what the loop can read at once, and leaves the rest to `maker_`.
void GetManyCall::AnswerWaiting() {
  KeyItems items(view_, std::exchange(waiting_, {}));
  const std::size_t bytes = std::exchange(waiting_bytes_, 0);
  Batch first;
  if (!items.TryFirst(context_.batch_bytes, first)) {
    maker_.emplace(context_.short_reads, *call_, context_.batch_bytes, std::move(items));
    making_bytes_ = bytes;
  }
  call_->SetHandlerBytes(making_bytes_);
  if (first.count > 0) Send(std::move(first));
}

void GetManyCall::OnBatch(Batch batch, bool is_last) {
  is_making_ = false;
  if (is_last) {
    maker_.reset();
    making_bytes_ = 0;
  }
  Send(std::move(batch));
  MakeNext();
  call_->ResumeMessages();
}

void GetManyCall::Send(Batch batch) {
  OnAdvanced();
  if (context_.node.quarantine_count() != quarantine_count_)
    return call_->End(ErrorOfState(node::StateDefect::kCorrupt));
  SendBatch(context_, *call_, meter_.id(), ItemKind::kMGet, std::move(batch));
}

}  // namespace metasrv::server
