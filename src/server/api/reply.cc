#include "server/api/reply.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>
#include "common/result.h"
#include "server/api/knobs.h"

namespace metasrv::server {
namespace {

// Serializes deterministically, because by default protobuf orders the entries of a map differently in each process.
// Requires: `message` has cached its sizes.
void Encode(const google::protobuf::MessageLite& message, std::size_t size, char* to) {
  google::protobuf::io::ArrayOutputStream array(to, static_cast<int>(size));
  google::protobuf::io::CodedOutputStream out(&array);
  out.SetSerializationDeterministic(true);
  message.SerializeWithCachedSizes(&out);
}

std::string Framed(const google::protobuf::MessageLite& message, std::size_t size) {
  std::string framed;
  net::AppendMessageHead(size, framed);
  const std::size_t head = framed.size();
  framed.resize_and_overwrite(head + size, [&](char* to, std::size_t /*capacity*/) {
    Encode(message, size, to + head);
    return head + size;
  });
  return framed;
}

}  // namespace

std::expected<void, net::Status> Parse(std::string_view bytes, google::protobuf::Message& request) {
  // A message up to this size cannot exceed the limit on unknown fields, so it is measured only to explain a parse
  // error.
  constexpr std::size_t kUncountedBytes = std::size_t{16} << 10U;
  if (bytes.size() <= kUncountedBytes && ParseMeasured(bytes, request)) return {};
  RETURN_IF_ERROR(Measure(bytes, request.GetDescriptor(), {}));
  return ParseMeasured(bytes, request);
}

std::expected<void, net::Status> Admit(net::ServerCall& call, std::string_view bytes,
                                       google::protobuf::Message& request) {
  // Each pair of quotes in JSON may become a std::string, whose memory is reserved too.
  const bool is_json = dynamic_cast<meta::RaftRequest*>(&request) != nullptr;
  const std::size_t strings = is_json ? static_cast<std::size_t>(std::ranges::count(bytes, '"')) / 2 : 0;
  if (auto reserved = Reserve(call, bytes.size() + strings * sizeof(std::string)); !reserved) return reserved;
  return Parse(bytes, request);
}

std::expected<void, net::Status> ParseMeasured(std::string_view bytes, google::protobuf::Message& request) {
  if (request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return {};
  return std::unexpected(ErrorOfMalformed(request.GetDescriptor()->name()));
}

void SendMessage(net::ServerCall& call, const google::protobuf::MessageLite& message) {
  const std::size_t size = message.ByteSizeLong();
  call.Send(size, [&message, size](char* to) { Encode(message, size, to); });
}

meta::RaftReply ToRaftReply(std::expected<std::string, std::string> json) {
  meta::RaftReply reply;
  if (json) {
    reply.set_data(*std::move(json));
  } else {
    reply.set_error(std::move(json).error());
  }
  return reply;
}

void Reply::Succeed(const google::protobuf::MessageLite& message, std::optional<std::string> leader_hint) const {
  SucceedNow(message.ByteSizeLong(), message, std::move(leader_hint));
}

void Reply::SucceedNow(std::size_t size, const google::protobuf::MessageLite& message,
                       std::optional<std::string> leader_hint) const {
  if (leader_hint) call_->AddHeader(kLeaderHintHeader, *std::move(leader_hint));
  call_->Send(size, [&message, size](char* to) { Encode(message, size, to); });
  EndWithOk(size);
}

void Reply::SucceedInBackground(std::size_t size, std::shared_ptr<google::protobuf::MessageLite> message,
                                std::optional<std::string> leader_hint) const {
  constexpr std::size_t kEncodableBytes = std::numeric_limits<int>::max();
  if (size > kEncodableBytes) {
    return Fail(ErrorOfLargeAnswer(size, kEncodableBytes));
  }
  if (leader_hint) call_->AddHeader(kLeaderHintHeader, *std::move(leader_hint));
  RunOrOffload(
      context_->replies, call_->cancelled(), true,
      [size, message]() -> Decoded<std::string> { return Framed(*message, size); },
      [size, reply = *this](Decoded<std::string> framed) {
        if (!framed) return reply.Fail(framed.error());
        reply.call_->SendFramed(*std::move(framed));
        reply.EndWithOk(size);
      });
  // Freeing the message takes as long as encoding it, so a separate job frees it without delaying the reply.
  context_->replies.Run([message = std::move(message)]() mutable { message.reset(); }, [] {});
}

void Reply::SucceedWithJson(pb::ForwardReply done, std::uint64_t request_bytes_max,
                            std::function<std::string(const pb::ForwardReply& done)> render) const {
  const std::size_t size = done.ByteSizeLong();
  if (const auto error = ErrorOfLargeJson(size, request_bytes_max)) return Fail(*error);
  SucceedWithWork(context_->replies, size >= api_knobs.large_answer_bytes,
                  [done = std::move(done), render = std::move(render)] { return ToRaftReply(render(done)); });
}

void Reply::SucceedWithWork(io::Executor& executor, bool is_slow,
                            std::move_only_function<Decoded<meta::RaftReply>()> work) const {
  RunOrOffload(executor, call_->cancelled(), is_slow, std::move(work),
               [reply = *this](Decoded<meta::RaftReply> answer) {
                 if (!answer) return reply.Fail(answer.error());
                 reply.SucceedWith(*std::move(answer));
               });
}

void Reply::EndWithOk(std::size_t sent_bytes) const {
  context_->observer.Sent(id(), sent_bytes);
  call_->End();
  meter_.End(true);
}

void Reply::Fail(const net::Status& error, std::optional<std::string> leader_hint) const {
  if (leader_hint) call_->AddHeader(kLeaderHintHeader, *std::move(leader_hint));
  call_->End(error);
  meter_.End(false);
}

}  // namespace metasrv::server
