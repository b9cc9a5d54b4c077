#include "server/api/item_stream.h"

#include <cstdint>
#include <utility>

#include "net/messages.h"
#include "server/api/call_error.h"
#include "sm/message_writer.h"

namespace metasrv::server {
namespace {

namespace wire = sm::wire;

void AddMessage(Batch& batch, const auto&... fields) {
  net::AppendMessageHead(wire::SizeOf(fields...), batch.bytes);
  wire::Append(batch.bytes, fields...);
  ++batch.count;
}

}  // namespace

void Batch::Add(const google::protobuf::MessageLite& message) {
  const std::size_t size = message.ByteSizeLong();
  net::AppendMessageHead(size, bytes);
  const std::size_t at = bytes.size();
  bytes.resize_and_overwrite(at + size, [&](char* to, std::size_t /*capacity*/) {
    message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(to + at));
    return at + size;
  });
  ++count;
}

bool Batch::AddRepeated(int number, const std::function<std::optional<std::string_view>()>& next) {
  std::optional<std::string_view> element = next();
  if (!element) return false;
  const std::size_t head_at = bytes.size();
  bytes.append(net::kMessageHead, '\0');
  for (; element; element = next()) wire::Append(bytes, wire::Bytes{number, element});
  std::string head;
  net::AppendMessageHead(bytes.size() - head_at - net::kMessageHead, head);
  bytes.replace(head_at, head.size(), head);
  ++count;
  return true;
}

void Batch::AddItem(std::string_view key, std::optional<std::string_view> record) {
  AddMessage(*this, wire::UnlessEmpty(meta::StreamItem::kKeyFieldNumber, key),
             wire::Bytes{meta::StreamItem::kValueFieldNumber, record});
}

void Batch::AddInitialEvent(const sm::StoredRecord& record) {
  AddMessage(*this,
             wire::Nested(meta::WatchResponse::kEventFieldNumber, wire::Bytes{meta::Event::kKeyFieldNumber, record.key},
                          wire::Bytes{meta::Event::kCurrentFieldNumber, record.value}),
             wire::Varint{meta::WatchResponse::kIsInitializationFieldNumber, 1});
}

void SendBatch(const ApiContext& context, net::ServerCall& call, CallId id, ItemKind kind, Batch batch) {
  if (kind != ItemKind::kNone) context.observer.ItemsSent(kind, batch.count);
  context.observer.Sent(id, batch.bytes.size());
  call.SendFramed(std::move(batch.bytes));
}

struct BatchMaker::Work {
  Make make;
  net::Cancelled cancelled;
  Batch batch = {};
  bool is_last = false;
  bool has_built_batch = false;  // at least one batch has been built before
};

BatchMaker::BatchMaker(io::Executor& executor, net::ServerCall& call, std::size_t batch_bytes, Make make)
    : executor_(&executor),
      batch_bytes_(batch_bytes),
      work_(std::make_shared<Work>(Work{std::move(make), call.cancelled()})) {}

void BatchMaker::Next(Done done) {
  executor_->Run(
      [work = work_, batch_bytes = batch_bytes_] {
        // After one full batch, the next ones are probably full too. The extra eighth is for the last message, which
        // overshoots `batch_bytes`.
        if (work->has_built_batch) work->batch.bytes.reserve(batch_bytes + batch_bytes / 8);
        work->has_built_batch = true;
        while (!work->is_last && work->batch.bytes.size() < batch_bytes && !*work->cancelled) {
          work->is_last = !work->make(work->batch);
        }
      },
      [work = work_, done = std::move(done)]() mutable { done(std::exchange(work->batch, {}), work->is_last); });
}

ItemStream::ItemStream(const ApiContext& context, CallRef call, const CallMeter& meter, ItemKind kind,
                       io::Executor& executor, std::size_t batch_bytes, BatchMaker::Make make)
    : StateHolder(context.node.state_holders()),
      context_(context),
      call_(std::move(call)),
      meter_(meter),
      kind_(kind),
      quarantine_count_(context.node.quarantine_count()),
      maker_(std::in_place, executor, *call_, batch_bytes, std::move(make)) {}

void ItemStream::Begin(Batch first) {
  call_->SendHead();
  if (first.count > 0) SendBatch(context_, *call_, meter_.id(), kind_, std::move(first));
  call_->SetHandler(shared_from_this());
  MakeNext();
}

void ItemStream::MakeNext() {
  if (!call_->listening() || is_making_) return;
  is_making_ = true;
  maker_->Next([self = shared_from_this()](Batch batch, bool is_last) { self->OnBatch(std::move(batch), is_last); });
}

void ItemStream::OnBatch(Batch batch, bool is_last) {
  is_making_ = false;
  OnAdvanced();
  if (context_.node.quarantine_count() != quarantine_count_) return End(ErrorOfState(node::StateDefect::kCorrupt));
  SendBatch(context_, *call_, meter_.id(), kind_, std::move(batch));
  if (is_last) return End({});
  if (kind_ == ItemKind::kList) maker_->MoveTo(context_.lists);
  if (call_->has_capacity()) MakeNext();
}

void ItemStream::EndForSpace() { End(ErrorOfHeldState()); }

// The snapshot goes at once, because the call lasts until the client has read the status.
void ItemStream::End(const net::Status& status) {
  maker_.reset();
  call_->End(status);
}

}  // namespace metasrv::server
