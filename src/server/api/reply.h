#pragma once

#include <google/protobuf/message.h>

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "net/server_call.h"
#include "server/api/call_error.h"
#include "server/api/context.h"
#include "server/api/input/decode.h"
#include "server/api/knobs.h"

namespace metasrv::server {

inline constexpr const char* kLeaderHintHeader = "x-databend-meta-leader-grpc-endpoint";
inline constexpr const char* kDiagnoseHeader = "x-databend-meta-diagnose";
inline constexpr const char* kRequestIdHeader = "x-databend-meta-request-id";
// The size limit for Handshake and reflection requests. It is low because these calls copy their input several times
// and echo it.
inline constexpr std::size_t kEchoedBytesMax = std::size_t{1} << 20U;

using CallRef = std::shared_ptr<net::ServerCall>;

// Parses a message type that has no repeated fields. Errors: `bytes` are malformed, or have too many unknown fields.
[[nodiscard]] std::expected<void, net::Status> Parse(std::string_view bytes, google::protobuf::Message& request);
// Reserves memory for the request, and then calls Parse. Handlers of calls with a single request message begin with
// this.
[[nodiscard]] std::expected<void, net::Status> Admit(net::ServerCall& call, std::string_view bytes,
                                                     google::protobuf::Message& request);
// Parses a message that has passed Measure (input/decode.h). Errors: `bytes` are malformed.
[[nodiscard]] std::expected<void, net::Status> ParseMeasured(std::string_view bytes,
                                                             google::protobuf::Message& request);

void SendMessage(net::ServerCall& call, const google::protobuf::MessageLite& message);

// Returns a reply with the JSON text in its `data` field, or in its `error` field if `json` is an error.
[[nodiscard]] meta::RaftReply ToRaftReply(std::expected<std::string, std::string> json);

// Reports the start, the end and the duration of one call to the CallObserver.
class CallMeter {
 public:
  // Requires: the handler of `call` is running.
  CallMeter(const ApiContext& context, const net::ServerCall& call, CallName name, std::size_t request_bytes)
      : context_(&context),
        id_(context.observer.CallStarted({name, call, context.gate.admitted_user(), request_bytes})),
        start_(context.clock.Now()) {}

  [[nodiscard]] CallId id() const { return id_; }
  void End(bool ok) const { ReportEnd(ok, false); }
  void EndStream(bool ok) const { ReportEnd(ok, true); }

 private:
  void ReportEnd(bool ok, bool is_stream) const {
    const Instant now = context_->clock.Now();
    context_->observer.CallEnded({KindOf(id_.name), ok, is_stream, now - start_, now, id_});
  }

  const ApiContext* context_;
  CallId id_;
  Instant start_;
};

// Sends the response to a unary call. Copies refer to the same call. The call must be ended exactly once, by one of the
// Succeed methods or by Fail.
class Reply {
 public:
  Reply(const ApiContext& context, CallRef call, CallName name, std::size_t request_bytes)
      : context_(&context), call_(std::move(call)), meter_(context, *call_, name, request_bytes) {}

  // Sends `message`. The leader hint goes into the response headers (grpc-api.md, rule R3).
  void Succeed(const google::protobuf::MessageLite& message, std::optional<std::string> leader_hint = {}) const;
  // Like Succeed, but a message that is large enough to stall the loop is encoded in the background.
  template <class Message>
  void SucceedWith(Message message, std::optional<std::string> leader_hint = {}) const {
    const std::size_t size = message.ByteSizeLong();
    if (size < api_knobs.large_answer_bytes) return SucceedNow(size, message, std::move(leader_hint));
    SucceedInBackground(size, std::make_shared<Message>(std::move(message)), std::move(leader_hint));
  }
  // Sends the result of `work`, which runs on `executor` if `is_slow` is set (see RunOrOffload).
  void SucceedWithWork(io::Executor& executor, bool is_slow,
                       std::move_only_function<Decoded<meta::RaftReply>()> work) const;
  // Sends the JSON that `render` makes of the reply to a write. A large reply is rendered in the background.
  void SucceedWithJson(pb::ForwardReply done, std::uint64_t request_bytes_max,
                       std::function<std::string(const pb::ForwardReply& done)> render) const;
  // Ends the call with `error`. If nothing was sent before, the response is Trailers-Only and carries the leader hint
  // (grpc-api.md, rules R2 and R3).
  void Fail(const net::Status& error, std::optional<std::string> leader_hint = {}) const;
  // A streamed response uses neither Succeed nor Fail, and reports its end through this meter instead.
  [[nodiscard]] const CallMeter& meter() const { return meter_; }
  [[nodiscard]] CallId id() const { return meter_.id(); }
  [[nodiscard]] net::ServerCall& call() const { return *call_; }

 private:
  // The next two methods require that `message` has cached the sizes of its parts, as ByteSizeLong does.
  void SucceedNow(std::size_t size, const google::protobuf::MessageLite& message,
                  std::optional<std::string> leader_hint) const;
  void SucceedInBackground(std::size_t size, std::shared_ptr<google::protobuf::MessageLite> message,
                           std::optional<std::string> leader_hint) const;
  void EndWithOk(std::size_t sent_bytes) const;

  const ApiContext* context_;
  CallRef call_;
  CallMeter meter_;
};

}  // namespace metasrv::server
