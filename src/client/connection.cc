#include "client/connection.h"

#include <grpc/support/log.h>
#include <grpcpp/alarm.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "client/address.h"
#include "client/tls.h"
#include "common/refusals.h"
#include "common/result.h"
#include "io/mutex.h"
#include "io/real/posix/thread_workers.h"

namespace metasrv::client {
namespace {

// Both the interval of keepalive pings during a call, and the time after which an unanswered ping closes the
// connection.
constexpr int kKeepaliveMillis = 20'000;

std::chrono::system_clock::time_point DeadlineAfter(std::optional<Duration> timeout) {
  using Clock = std::chrono::system_clock;
  return timeout ? Clock::now() + std::chrono::microseconds(timeout->micros()) : Clock::time_point::max();
}

Result<std::shared_ptr<grpc::ChannelCredentials>> CredentialsOf(const Access& access) {
  if (access.tls_ca.empty()) return grpc::InsecureChannelCredentials();
  ASSIGN_OR_RETURN(const auto pems, ReadPems(access));
  return grpc::SslCredentials({.pem_root_certs = pems.ca, .pem_private_key = pems.key, .pem_cert_chain = pems.cert});
}

// gRPC ignores it if the system refuses one of its threads, and its calls then wait for ever. The system refuses the
// next thread too, and that ends the program with the cause.
void RequireSpareThread() noexcept { const io::ThreadWorker spare({.name = "spare"}); }

// A call in flight. It always has exactly one gRPC operation pending, whose completion tag is the call's address.
struct RunningCall {
  enum class Step : std::uint8_t { kWrite, kReadHeaders, kRead, kFinish };

  // Handles the outcome of the pending operation and starts the next one. Returns false if the call has ended.
  bool Proceed(bool ok) {
    if (step == Step::kFinish) return false;
    if (step == Step::kWrite && on_headers) {
      step = Step::kReadHeaders;
      stream->ReadInitialMetadata(this);
      return true;
    }
    if (step == Step::kReadHeaders) DeliverHeaders();
    // A failed write is followed by a read like a successful one, because the server's status is still to come.
    if (step != Step::kRead || (ok && DeliverReply())) {
      step = Step::kRead;
      stream->Read(&reply, this);
    } else {
      step = Step::kFinish;
      stream->Finish(&status, this);
    }
    return true;
  }

  void DeliverHeaders() const {
    Headers headers;
    for (const auto& [name, value] : context.GetServerInitialMetadata()) {
      headers.emplace(std::string(name.begin(), name.end()), std::string(value.begin(), value.end()));
    }
    on_headers(headers);
  }

  bool DeliverReply() {
    grpc::Slice bytes;
    const bool is_taken =
        reply.DumpToSingleSlice(&bytes).ok() && on_reply({reinterpret_cast<const char*>(bytes.begin()), bytes.size()});
    reply.Clear();
    if (!is_taken) context.TryCancel();
    return is_taken;
  }

  std::function<void(const Headers&)> on_headers;
  std::function<bool(std::string_view)> on_reply;
  std::function<void(const net::Status&)> on_end;
  grpc::ClientContext context;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> stream;
  Step step = Step::kWrite;
  grpc::ByteBuffer reply;
  grpc::Status status;
};

}  // namespace

void SilenceGrpcLog() {
  if (std::getenv("GRPC_VERBOSITY") == nullptr && std::getenv("GRPC_TRACE") == nullptr)
    gpr_set_log_function([](gpr_log_func_args* /*line*/) {});
}

io::ConnectionFault FaultOf(const net::Status& status) {
  using enum io::ConnectionFault;
  if (status.code == net::Code::kUnimplemented) return kUnknownCall;
  // The first match counts, because the text of a specific cause may include a general one.
  static constexpr auto kTexts = std::to_array<std::pair<std::string_view, io::ConnectionFault>>({
      {"http1.x server", kSpeaksHttp1},
      {"Connection refused", kPortClosed},
      {"DNS resolution failed", kUnresolvedName},
      {"Domain name not found", kUnresolvedName},
      {"wrong version number", kSpeaksPlain},
      {"is not in peer certificate", kWrongName},
      {"Hostname Verification", kWrongName},
      {"certificate verify failed", kUntrusted},
      {"Ssl handshake failed", kTlsFailed},
      {"Socket closed", kClosedByPeer},
      {"Connection reset", kClosedByPeer},
      {"Broken pipe", kClosedByPeer},
  });
  for (const auto& [text, fault] : kTexts) {
    if (status.text.contains(text)) return fault;
  }
  return kOther;
}

struct CallQueue::Impl {
  grpc::CompletionQueue events;  // is shut down once the queue is closed and has no calls
  io::Mutex mutex;
  std::map<void*, std::unique_ptr<RunningCall>> calls ABSL_GUARDED_BY(mutex);
  bool is_closed ABSL_GUARDED_BY(mutex) = false;
  std::optional<grpc::Alarm> wake_up ABSL_GUARDED_BY(mutex);  // set while its event, whose tag is null, is pending
};

CallQueue::CallQueue() : impl_(std::make_unique<Impl>()) {}

CallQueue::~CallQueue() {
  Close();
  while (RunOne()) {
  }
}

bool CallQueue::RunOne(std::optional<Duration> timeout) noexcept {
  void* tag = nullptr;
  bool ok = false;
  if (impl_->events.AsyncNext(&tag, &ok, DeadlineAfter(timeout)) != grpc::CompletionQueue::GOT_EVENT) return false;
  // The first event may arrive while Connection::Start still uses the call on another thread.
  io::MutexLock lock(impl_->mutex);
  if (tag == nullptr) {
    impl_->wake_up.reset();
    return true;
  }
  RunningCall& call = *impl_->calls.at(tag);
  lock.Unlock();
  if (call.Proceed(ok)) return true;
  lock.Lock();
  const std::unique_ptr<RunningCall> ended = std::move(impl_->calls.extract(tag).mapped());
  if (impl_->is_closed && impl_->calls.empty()) impl_->events.Shutdown();
  lock.Unlock();
  ended->on_end({static_cast<net::Code>(ended->status.error_code()), ended->status.error_message()});
  return true;
}

void CallQueue::Wake() {
  const io::MutexLock lock(impl_->mutex);
  if (impl_->is_closed || impl_->wake_up) return;
  impl_->wake_up.emplace().Set(&impl_->events, gpr_inf_past(GPR_CLOCK_MONOTONIC), nullptr);
}

void CallQueue::Close() {
  const io::MutexLock lock(impl_->mutex);
  if (impl_->is_closed) return;
  impl_->is_closed = true;
  for (const auto& [tag, call] : impl_->calls) call->context.TryCancel();
  if (impl_->calls.empty()) impl_->events.Shutdown();
}

struct Connection::Stub {
  grpc::GenericStub generic;
};

Result<Connection> Connection::Open(const std::string& address, const Access& access, bool is_shared,
                                    std::optional<int> message_bytes_max) {
  RETURN_IF_ERROR(CheckGrpcAddress(address));
  ASSIGN_OR_RETURN(const auto credentials, CredentialsOf(access));
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(message_bytes_max.value_or(-1));
  arguments.SetMaxSendMessageSize(message_bytes_max.value_or(-1));
  arguments.SetUserAgentPrefix(kToolUserAgent);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMillis);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveMillis);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  if (!is_shared) arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  // gRPC compares the IP addresses in a certificate as text, so an IPv6 host must be given in its normal form.
  if (!access.tls_domain.empty()) arguments.SetSslTargetNameOverride(NormalHost(access.tls_domain));
  const auto ipv6 = address.starts_with('[') ? ParseAddress(address) : std::nullopt;
  std::string target = ipv6 ? ToString(Endpoint{NormalHost(ipv6->host), ipv6->port}) : address;
  if (auto reachable = TargetBehindSilentAddress(address)) {
    if (access.tls_domain.empty()) arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, address);
    target = *std::move(reachable);
  }
  Connection connection;
  connection.stub_ =
      std::make_shared<Stub>(Stub{grpc::GenericStub(grpc::CreateCustomChannel(target, credentials, arguments))});
  RequireSpareThread();
  return connection;
}

void Connection::Start(CallQueue& queue, const Call& call, std::optional<Duration> timeout,
                       std::function<bool(std::string_view)> on_reply,
                       std::function<void(const net::Status&)> on_end) const {
  io::MutexLock lock(queue.impl_->mutex);
  if (queue.impl_->is_closed) {
    lock.Unlock();
    return on_end({net::Code::kCancelled, "the client was closed"});
  }
  auto running = std::make_unique<RunningCall>();
  running->on_headers = call.on_headers;
  running->on_reply = std::move(on_reply);
  running->on_end = std::move(on_end);
  if (call.has_deadline) running->context.set_deadline(DeadlineAfter(timeout));
  for (const auto& [name, value] : call.headers) running->context.AddMetadata(name, value);
  // The headers are sent together with the request, so StartCall produces no completion event.
  running->context.set_initial_metadata_corked(true);
  running->stream = stub_->generic.PrepareCall(&running->context, call.method, &queue.impl_->events);
  running->stream->StartCall(nullptr);
  const grpc::Slice request(call.request);
  RunningCall* const tag = running.get();
  queue.impl_->calls.emplace(tag, std::move(running));
  tag->stream->WriteLast(grpc::ByteBuffer(&request, 1), {}, tag);
}

}  // namespace metasrv::client
