#include "client/session.h"

#include <array>

#include "auth.pb.h"
#include "client/tls_diagnosis.h"
#include "common/utf8.h"
#include "common/version.h"
#include "meta.pb.h"

namespace metasrv::client {
namespace {

using io::ConnectionFault;

bool IsHandshakeRefused(ConnectionFault fault) {
  using enum ConnectionFault;
  return fault == kSpeaksPlain || fault == kUntrusted || fault == kWrongName || fault == kTlsFailed;
}

const char* AddressRemedy(const Failure& failure) {
  using enum ConnectionFault;
  const ConnectionFault fault = FaultOf(failure.status);
  if (failure.address.contains("://")) return " (write <host>:<port>, without what stands before)";
  if (fault == kSpeaksHttp1) return " (is that an admin port? Clients use `grpc_api_address`)";
  if (fault == kUnknownCall) return " (is that the port of `raft_api_port`? Clients use `grpc_api_address`)";
  if (fault == kPortClosed) return " (does databend-meta run there, and is this its `grpc_api_address`?)";
  if (fault == kUnresolvedName) return " (check the host name in the address)";
  if (IsHandshakeRefused(fault)) return " (does the port have TLS, and do the CA and the name fit its certificate?)";
  if (fault == kClosedByPeer)
    return " (does the port need TLS, or a client certificate? Name a context with -c, or the CA in METACTL_TLS_CA)";
  return "";
}

const char* QuorumRemedy(const Failure& failure) {
  if (failure.status.code != net::Code::kDeadlineExceeded) return "";
  return " (the node accepts the login, but does not answer: has it a quorum? `databend-metactl member list` shows "
         "that)";
}

Call HandshakeCall(const Access& access) {
  pb::BasicAuth auth;
  auth.set_username(access.user);
  auth.set_password(access.password);
  meta::HandshakeRequest request;
  request.set_protocol_version(kProtocolVersionDigits);
  request.set_payload(auth.SerializeAsString());
  return {"/meta.MetaService/Handshake", request.SerializeAsString()};
}

}  // namespace

bool Failure::is_port_closed() const { return FaultOf(status) == ConnectionFault::kPortClosed; }

bool Failure::is_permanent() const {
  return !tls_cause.empty() || FaultOf(status) == ConnectionFault::kSpeaksHttp1 ||
         status.code == net::Code::kUnauthenticated || status.code == net::Code::kInvalidArgument ||
         status.code == net::Code::kUnimplemented;
}

std::string ErrorText(const Failure& failure) {
  static constexpr std::array kNames = {
      "Ok",       "Cancelled",      "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  const auto code = static_cast<std::size_t>(failure.status.code);
  const std::string name = code < kNames.size() ? kNames[code] : std::to_string(code);
  const std::string head = "gRPC error: status: " + name + ", message: ";
  if (!failure.tls_cause.empty()) return head + failure.tls_cause + " (" + failure.status.text + ")";
  return head + MessageOf(failure.status) + (failure.is_login ? AddressRemedy(failure) : QuorumRemedy(failure));
}

std::string MessageOf(const net::Status& status) {
  if (status.code != net::Code::kUnauthenticated) return status.text;
  return status.text +
         " (the request does not have valid authentication credentials: check --user and --password-file)";
}

Done Session::Open() {
  return Await<void>([this](CallQueue& queue, auto done) { WhenLoggedIn(queue, done); });
}

Session::Login Session::login() const {
  const io::MutexLock lock(mutex_);
  return login_;
}

void Session::Send(CallQueue& queue, const std::shared_ptr<PendingCall>& pending) {
  WhenLoggedIn(queue, [this, &queue, pending](const Done& logged_in) {
    if (logged_in) {
      Transmit(queue, pending);
    } else {
      pending->done(logged_in);
    }
  });
}

void Session::Transmit(CallQueue& queue, const std::shared_ptr<PendingCall>& pending) {
  const Headers token = login().headers;
  for (const auto& [name, value] : token) pending->call.headers[name] = value;
  const auto on_reply = [pending](std::string_view bytes) {
    pending->may_retry = false;
    pending->consumed = pending->on_reply(bytes);
    return pending->consumed.has_value();
  };
  const auto on_end = [this, &queue, pending, token](const net::Status& status) {
    if (!pending->consumed || status.ok()) return pending->done(pending->consumed);
    if (status.code != net::Code::kUnauthenticated || !options_.logs_in || !pending->may_retry) {
      return pending->done(std::unexpected(options_.describe({address_, status})));
    }
    pending->may_retry = false;
    // A new login is needed only if no other call has replaced the rejected token meanwhile.
    if (const io::MutexLock lock(mutex_); login_.headers == token) is_logged_in_ = false;
    Send(queue, pending);
  };
  connection_->Start(queue, pending->call, options_.timeout, on_reply, on_end);
}

void Session::WhenLoggedIn(CallQueue& queue, Callback<void> next) {
  io::MutexLock lock(mutex_);
  if (is_logged_in_) {
    lock.Unlock();
    return next({});
  }
  waiting_[&queue].push_back(std::move(next));
  if (waiting_[&queue].size() > 1) return;
  const auto opened =
      connection_ ? *connection_
                  : Connection::Open(address_, options_.access, options_.shares_connection, options_.message_bytes_max);
  if (opened && !connection_) connection_ = *opened;
  lock.Unlock();
  if (!opened) return EndLogin(queue, std::unexpected(opened.error()));
  if (options_.logs_in) {
    Handshake(queue);
  } else {
    EndLogin(queue, Login());
  }
}

void Session::Handshake(CallQueue& queue) {
  const auto fail = [this, &queue](const net::Status& status) {
    Failure failure{address_, status, /*is_login=*/true};
    if (const ConnectionFault fault = FaultOf(status);
        IsHandshakeRefused(fault) || fault == ConnectionFault::kClosedByPeer)
      failure.tls_cause = DiagnoseTls(address_, options_.access);
    EndLogin(queue, std::unexpected(options_.describe(failure)));
  };
  if (!IsUtf8(options_.access.user) || !IsUtf8(options_.access.password)) {
    return fail({net::Code::kInvalidArgument,
                 "the user or password to log in with is not UTF-8; see METACTL_USERNAME and METACTL_PASSWORD"});
  }
  const auto reply = std::make_shared<std::optional<meta::HandshakeResponse>>();
  connection_->Start(
      queue, HandshakeCall(options_.access), options_.login_timeout ? options_.login_timeout : options_.timeout,
      [reply](std::string_view bytes) {
        if (!reply->emplace().ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) reply->reset();
        return true;
      },
      [this, &queue, reply, fail](const net::Status& status) {
        if (!status.ok()) return fail(status);
        if (!*reply) return fail({net::Code::kInternal, "the server ended the handshake without an answer"});
        EndLogin(queue, Login{{{"auth-token-bin", (*reply)->payload()}}, (*reply)->protocol_version()});
      });
}

void Session::EndLogin(CallQueue& queue, const Result<Login>& login) {
  io::MutexLock lock(mutex_);
  is_logged_in_ = login.has_value();
  if (login) login_ = *login;
  const std::vector<Callback<void>> waiting = std::move(waiting_.extract(&queue).mapped());
  lock.Unlock();
  for (const Callback<void>& next : waiting) next(login ? Done() : std::unexpected(login.error()));
}

}  // namespace metasrv::client
