#include "server/api/item_stream.h"

#include <google/protobuf/wire_format_lite.h>

#include <cstdint>
#include <utility>

#include "net/messages.h"

namespace metasrv::server {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedOutputStream;

// All fields here have tags of one byte.
std::size_t FieldSize(std::size_t content) { return 1 + WireFormatLite::LengthDelimitedSize(content); }

std::uint8_t* WriteFieldHead(int number, std::size_t content, std::uint8_t* to) {
  to = WireFormatLite::WriteTagToArray(number, WireFormatLite::WIRETYPE_LENGTH_DELIMITED, to);
  return CodedOutputStream::WriteVarint32ToArray(static_cast<std::uint32_t>(content), to);
}

std::uint8_t* WriteField(int number, std::string_view content, std::uint8_t* to) {
  to = WriteFieldHead(number, content.size(), to);
  return to + content.copy(reinterpret_cast<char*>(to), content.size());
}

std::size_t SizeOf(const sm::StoredRecord& record) {
  return FieldSize(record.key.size()) + FieldSize(record.value.size());
}

// Also the key and the current record of a meta::Event.
std::uint8_t* Write(const sm::StoredRecord& record, std::uint8_t* to) {
  to = WriteField(meta::StreamItem::kKeyFieldNumber, record.key, to);
  return WriteField(meta::StreamItem::kValueFieldNumber, record.value, to);
}

void AppendWritten(std::string& bytes, std::size_t size, const auto& write) {
  const std::size_t at = bytes.size();
  bytes.resize_and_overwrite(at + size, [&](char* to, std::size_t /*room*/) {
    write(reinterpret_cast<std::uint8_t*>(to + at));
    return at + size;
  });
}

void Append(Batch& batch, std::size_t size, const auto& write) {
  net::AppendMessageHead(size, batch.bytes);
  AppendWritten(batch.bytes, size, write);
  ++batch.count;
}

}  // namespace

void Batch::Add(const google::protobuf::MessageLite& message) {
  Append(*this, message.ByteSizeLong(), [&](std::uint8_t* to) { message.SerializeWithCachedSizesToArray(to); });
}

bool Batch::AddRepeated(int number, const std::function<std::optional<std::string_view>()>& next) {
  std::optional<std::string_view> element = next();
  if (!element) return false;
  const std::size_t head_at = bytes.size();
  bytes.append(net::kMessageHead, '\0');
  for (; element; element = next()) {
    AppendWritten(bytes, FieldSize(element->size()), [&](std::uint8_t* to) { WriteField(number, *element, to); });
  }
  std::string head;
  net::AppendMessageHead(bytes.size() - head_at - net::kMessageHead, head);
  bytes.replace(head_at, head.size(), head);
  ++count;
  return true;
}

void Batch::AddItem(const sm::StoredRecord& record) {
  Append(*this, SizeOf(record), [&](std::uint8_t* to) { Write(record, to); });
}

void Batch::AddInitialEvent(const sm::StoredRecord& record) {
  const std::size_t event_size = SizeOf(record);
  Append(*this, FieldSize(event_size) + 1 + WireFormatLite::kBoolSize, [&](std::uint8_t* to) {
    to = Write(record, WriteFieldHead(meta::WatchResponse::kEventFieldNumber, event_size, to));
    WireFormatLite::WriteBoolToArray(meta::WatchResponse::kIsInitializationFieldNumber, true, to);
  });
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
  bool is_long = false;
};

BatchMaker::BatchMaker(io::Aside& aside, net::ServerCall& call, std::size_t batch_bytes, Make make)
    : aside_(&aside),
      batch_bytes_(batch_bytes),
      work_(std::make_shared<Work>(Work{std::move(make), call.cancelled()})) {}

void BatchMaker::Next(Done done) {
  aside_->Run(
      [work = work_, batch_bytes = batch_bytes_] {
        // After one full batch the next ones are likely full too. The last message overshoots.
        if (work->is_long) work->batch.bytes.reserve(batch_bytes + batch_bytes / 8);
        work->is_long = true;
        while (!work->is_last && work->batch.bytes.size() < batch_bytes && !*work->cancelled) {
          work->is_last = !work->make(work->batch);
        }
      },
      [work = work_, done = std::move(done)]() mutable { done(std::exchange(work->batch, {}), work->is_last); });
}

ItemStream::ItemStream(const ApiContext& context, CallRef call, const CallMeter& meter, ItemKind kind, io::Aside& aside,
                       std::size_t batch_bytes, BatchMaker::Make make)
    : context_(context),
      call_(std::move(call)),
      meter_(meter),
      kind_(kind),
      maker_(aside, *call_, batch_bytes, std::move(make)) {}

void ItemStream::Begin(Batch first) {
  call_->SendHead();
  if (first.count > 0) SendBatch(context_, *call_, meter_.id(), kind_, std::move(first));
  call_->SetHandler(shared_from_this());
  MakeNext();
}

void ItemStream::MakeNext() {
  if (!call_->listening() || std::exchange(is_making_, true)) return;
  maker_.Next([self = shared_from_this()](Batch batch, bool is_last) { self->Take(std::move(batch), is_last); });
}

void ItemStream::Take(Batch batch, bool is_last) {
  is_making_ = false;
  SendBatch(context_, *call_, meter_.id(), kind_, std::move(batch));
  if (is_last) return call_->End();
  if (kind_ == ItemKind::kList) maker_.MoveTo(context_.lists);
  if (call_->has_room()) MakeNext();
}

}  // namespace metasrv::server
