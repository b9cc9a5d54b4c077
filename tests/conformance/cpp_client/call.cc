#include "call.h"

#include <chrono>
#include <map>
#include <vector>

namespace conformance {
namespace {

grpc::ByteBuffer ToBuffer(const std::string& bytes) {
  const grpc::Slice slice(bytes);
  return grpc::ByteBuffer(&slice, 1);
}

void CopyMetadata(const std::multimap<grpc::string_ref, grpc::string_ref>& from, Metadata& to) {
  for (const auto& [key, value] : from) {
    Header& header = *to.add_entries();
    header.set_key(key.data(), key.size());
    header.set_value(value.data(), value.size());
  }
}

}  // namespace

std::unique_ptr<Call> Call::Make(std::uint32_t id, const Begin& begin, const std::shared_ptr<grpc::Channel>& channel,
                                 Listener& listener) {
  if (begin.kind() == UNARY) return std::make_unique<UnaryCall>(id, begin, channel, listener);
  return std::make_unique<StreamCall>(id, begin, channel, listener);
}

Call::Call(std::uint32_t id, const Begin& begin, const std::shared_ptr<grpc::Channel>& channel, Listener& listener)
    : stub_(channel), id_(id), listener_(listener) {
  for (const Header& header : begin.metadata()) context_.AddMetadata(header.key(), header.value());
  context_.set_deadline(std::chrono::system_clock::now() + std::chrono::milliseconds(begin.timeout_ms()));
}

Event Call::MakeEvent() const {
  Event event;
  event.set_call(id_);
  return event;
}

void Call::ReportHeaders() const {
  Event event = MakeEvent();
  CopyMetadata(context_.GetServerInitialMetadata(), *event.mutable_headers());
  listener_(event);
}

void Call::ReportReply(const grpc::ByteBuffer& reply) const {
  std::vector<grpc::Slice> slices;
  if (!reply.Dump(&slices).ok()) return;  // a unary call may succeed without a reply
  Event event = MakeEvent();
  std::string& bytes = *event.mutable_reply();
  for (const grpc::Slice& slice : slices) bytes.append(reinterpret_cast<const char*>(slice.begin()), slice.size());
  listener_(event);
}

void Call::ReportStatus(const grpc::Status& status) const {
  Event event = MakeEvent();
  Status& reported = *event.mutable_status();
  reported.set_code(status.error_code());
  reported.set_details(status.error_message());
  CopyMetadata(context_.GetServerTrailingMetadata(), *reported.mutable_trailers());
  listener_(event);
}

UnaryCall::UnaryCall(std::uint32_t id, const Begin& begin, const std::shared_ptr<grpc::Channel>& channel,
                     Listener& listener)
    : Call(id, begin, channel, listener), method_(begin.method()) {}

void UnaryCall::Write(const std::string& request) { request_ = ToBuffer(request); }

void UnaryCall::End() {
  stub_.PrepareUnaryCall(&context_, method_, {}, &request_, &reply_, this);
  StartCall();
}

void UnaryCall::OnReadInitialMetadataDone(bool ok) {
  if (ok) ReportHeaders();
}

void UnaryCall::OnDone(const grpc::Status& status) {
  if (status.ok()) ReportReply(reply_);
  ReportStatus(status);
}

StreamCall::StreamCall(std::uint32_t id, const Begin& begin, const std::shared_ptr<grpc::Channel>& channel,
                       Listener& listener)
    : Call(id, begin, channel, listener), has_one_request_(begin.kind() == SERVER_STREAM) {
  context_.set_initial_metadata_corked(has_one_request_);
  stub_.PrepareBidiStreamingCall(&context_, begin.method(), {}, this);
  AddHold();  // keeps the call alive while Write and End are called from outside the reactor
  if (!has_one_request_) StartCall();
}

void StreamCall::Write(const std::string& request) {
  const std::lock_guard lock(mutex_);
  requests_.push_back(ToBuffer(request));
  if (requests_.size() == 1 && !has_one_request_) SendNext();
}

void StreamCall::End() {
  const std::lock_guard lock(mutex_);
  has_all_requests_ = true;
  if (has_one_request_) {
    StartWriteLast(&requests_.front(), {});
    StartCall();
  } else if (requests_.empty()) {
    SendNext();
  }
}

void StreamCall::SendNext() {
  if (!takes_requests_) return;
  if (!requests_.empty()) {
    StartWrite(&requests_.front());
  } else if (has_all_requests_) {
    StartWritesDone();
  }
}

void StreamCall::TakeNoMoreRequests() {
  {
    const std::lock_guard lock(mutex_);
    takes_requests_ = false;
  }
  RemoveHold();
}

void StreamCall::OnWriteDone(bool ok) {
  if (!ok || has_one_request_) return;
  const std::lock_guard lock(mutex_);
  requests_.pop_front();
  SendNext();
}

// The first read starts only here, so that the headers are reported before any reply.
void StreamCall::OnReadInitialMetadataDone(bool ok) {
  if (!ok) return TakeNoMoreRequests();
  ReportHeaders();
  StartRead(&reply_);
}

void StreamCall::OnReadDone(bool ok) {
  if (!ok) return TakeNoMoreRequests();
  ReportReply(reply_);
  StartRead(&reply_);
}

void StreamCall::OnDone(const grpc::Status& status) { ReportStatus(status); }

}  // namespace conformance
