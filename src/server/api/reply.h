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
// The limit on a request of the handshake and of reflection, which copy their input several times and echo it.
inline constexpr std::size_t kEchoedBytesMax = std::size_t{1} << 20U;

using CallRef = std::shared_ptr<net::ServerCall>;

// For a message without lists. Errors: `bytes` are no such message, or have too many unknown fields.
[[nodiscard]] std::expected<void, net::Status> Parse(std::string_view bytes, google::protobuf::Message& request);
// What every call of one message begins with: memory for the request, then Parse.
[[nodiscard]] std::expected<void, net::Status> Admit(net::ServerCall& call, std::string_view bytes,
                                                     google::protobuf::Message& request);
// For a message that has passed Measure (input/decode.h). Errors: `bytes` are no such message.
[[nodiscard]] std::expected<void, net::Status> ParseMeasured(std::string_view bytes,
                                                             google::protobuf::Message& request);

void SendMessage(net::ServerCall& call, const google::protobuf::MessageLite& message);

// JSON as the data or the error of a reply.
[[nodiscard]] meta::RaftReply ToRaftReply(std::expected<std::string, std::string> json);

// Measures one call for the observer.
class CallMeter {
 public:
  // Requires: the method of `call` is running.
  CallMeter(const ApiContext& context, const net::ServerCall& call, CallName name, std::size_t request_bytes)
      : context_(&context),
        id_(context.observer.CallStarted({name, call, context.gate.admitted_user(), request_bytes})),
        start_(context.clock.Now()) {}

  [[nodiscard]] CallId id() const { return id_; }
  void End(bool ok) const { Tell(ok, false); }
  void EndStream(bool ok) const { Tell(ok, true); }

 private:
  void Tell(bool ok, bool is_stream) const {
    const Instant now = context_->clock.Now();
    context_->observer.CallEnded({KindOf(id_.name), ok, is_stream, now - start_, now, id_});
  }

  const ApiContext* context_;
  CallId id_;
  Instant start_;
};

// The answer to a call of one question and one answer; copies name the same call. Exactly one of Succeed and Fail must
// be used, once.
class Reply {
 public:
  Reply(const ApiContext& context, CallRef call, CallName name, std::size_t request_bytes)
      : context_(&context), call_(std::move(call)), meter_(context, *call_, name, request_bytes) {}

  // A hint goes into the head (rule R3).
  void Succeed(const google::protobuf::MessageLite& message, std::optional<std::string> leader_hint = {}) const;
  // As above; a message that would hold up the loop is encoded beside it.
  template <class Message>
  void SucceedWith(Message message, std::optional<std::string> leader_hint = {}) const {
    const std::size_t size = message.ByteSizeLong();
    if (size < api_knobs.large_answer_bytes) return SucceedNow(size, message, std::move(leader_hint));
    SucceedAside(size, std::make_shared<Message>(std::move(message)), std::move(leader_hint));
  }
  // Answers with what `work` returns, which runs as in RunOrOffload.
  void SucceedWithWork(io::Executor& aside, bool is_slow,
                       std::move_only_function<Decoded<meta::RaftReply>()> work) const;
  // Answers with the JSON that `render` makes of the reply to a write, off the loop if that is large.
  void SucceedWithJson(pb::ForwardReply done, std::uint64_t request_bytes_max,
                       std::function<std::string(const pb::ForwardReply& done)> render) const;
  // Nothing was sent, so the status comes alone and carries the hint (rules R2, R3).
  void Fail(const net::Status& error, std::optional<std::string> leader_hint = {}) const;
  // For an answer that is more than one message: it ends the measuring instead.
  [[nodiscard]] const CallMeter& meter() const { return meter_; }
  [[nodiscard]] CallId id() const { return meter_.id(); }
  [[nodiscard]] net::ServerCall& call() const { return *call_; }

 private:
  // Both require that `message` has cached the sizes of its parts.
  void SucceedNow(std::size_t size, const google::protobuf::MessageLite& message,
                  std::optional<std::string> leader_hint) const;
  void SucceedAside(std::size_t size, std::shared_ptr<google::protobuf::MessageLite> message,
                    std::optional<std::string> leader_hint) const;
  void EndWell(std::size_t sent_bytes) const;

  const ApiContext* context_;
  CallRef call_;
  CallMeter meter_;
};

}  // namespace metasrv::server
