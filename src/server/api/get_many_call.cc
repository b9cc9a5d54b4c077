#include "server/api/get_many_call.h"

#include <utility>

#include "server/api/read_items.h"

namespace metasrv::server {
namespace {

constexpr std::size_t kWaitingKeyCharge = 256;

}  // namespace

GetManyCall::GetManyCall(const ApiContext& context, CallRef call, const CallMeter& meter, node::ReadResult view)
    : context_(context), call_(std::move(call)), meter_(meter), view_(std::move(view)) {}

void GetManyCall::OnMessage(std::string_view message) {
  meta::KvGetManyRequest request;
  if (auto parsed = Parse(message, request); !parsed) return EndWith(parsed.error());
  context_.observer.KeysRead(meter_.id(), CallName::kMGet, {&request.key(), 1});
  // Also for a key that has to wait, since it prefetches the row.
  Batch batch;
  const bool is_read = KeyItems(view_, {request.key()}).TryFirst(context_.batch_bytes, batch);
  if (is_read && !maker_ && waiting_.empty())
    return SendBatch(context_, *call_, meter_.id(), ItemKind::kMGet, std::move(batch));
  waiting_bytes_ += request.key().size() + kWaitingKeyCharge;
  waiting_.push_back(std::move(*request.mutable_key()));
  MakeNext();
}

void GetManyCall::EndWith(net::Status status) {
  end_ = std::move(status);
  MakeNext();
}

void GetManyCall::MakeNext() {
  call_->SetHandlerBytes(making_bytes_ + waiting_bytes_);
  if (is_making_ || !call_->listening()) return;
  if (!maker_ && waiting_.empty()) {
    if (end_) call_->End(*end_);
    return;
  }
  if (!call_->has_room()) return;
  if (!maker_) {
    maker_.emplace(context_.lists, *call_, context_.batch_bytes, KeyItems(view_, std::exchange(waiting_, {})));
    making_bytes_ = std::exchange(waiting_bytes_, 0);
  }
  is_making_ = true;
  maker_->Next([self = shared_from_this()](Batch batch, bool is_last) { self->Take(std::move(batch), is_last); });
}

void GetManyCall::Take(Batch batch, bool is_last) {
  is_making_ = false;
  if (is_last) {
    maker_.reset();
    making_bytes_ = 0;
  }
  SendBatch(context_, *call_, meter_.id(), ItemKind::kMGet, std::move(batch));
  MakeNext();
  call_->ResumeMessages();
}

}  // namespace metasrv::server
