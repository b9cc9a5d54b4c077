#include "client/session.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "auth.pb.h"
#include "common/utf8.h"
#include "common/version.h"

namespace metasrv::client {

namespace {

// gRPC would take another one.
bool HasNoPort(const std::string& address) {
  const bool is_plain_ipv6 = std::ranges::count(address, ':') > 1 &&
                             address.find_first_not_of("0123456789abcdefABCDEF:.") == std::string::npos;
  return address.find(':') == std::string::npos || address.ends_with(']') || is_plain_ipv6;
}

// gRPC takes a port that is too large for another one.
bool HasPortBeyondAll(const std::string& address) {
  const std::string port = address.substr(address.rfind(':') + 1);
  const bool is_number = !port.empty() && port.find_first_not_of("0123456789") == std::string::npos;
  constexpr std::size_t kDigitsMax = 5;
  return is_number && port.size() < address.size() && (port.size() > kDigitsMax || std::stoi(port) > UINT16_MAX);
}

}  // namespace

std::expected<std::shared_ptr<grpc::Channel>, std::string> OpenChannel(const std::string& address, const Access& access,
                                                                       ChannelOptions options) {
  if (HasNoPort(address)) {
    return std::unexpected("gRPC error: the address " + address + " has no port; write <host>:<port>, and an IPv6 " +
                           "host in brackets");
  }
  if (HasPortBeyondAll(address)) {
    return std::unexpected("gRPC error: the address " + address + " has no valid port; ports end at 65535");
  }
  auto credentials = access.Credentials();
  if (!credentials) return std::unexpected(credentials.error());
  options.server_name = access.tls_domain;
  return grpc::CreateCustomChannel(address, *credentials, MakeChannelArguments(options));
}

std::expected<Session, grpc::Status> Handshake(meta::MetaService::Stub& stub, const Access& access,
                                               std::optional<Duration> timeout) {
  if (!IsUtf8(access.user) || !IsUtf8(access.password)) {
    return std::unexpected(grpc::Status(grpc::StatusCode::INVALID_ARGUMENT,
                                        "the user or password to log in with is not UTF-8; see METACTL_USERNAME and "
                                        "METACTL_PASSWORD"));
  }
  grpc::ClientContext context;
  if (timeout) SetDeadline(context, *timeout);
  pb::BasicAuth auth;
  auth.set_username(access.user);
  auth.set_password(access.password);
  meta::HandshakeRequest request;
  request.set_protocol_version(kProtocolVersionDigits);
  request.set_payload(auth.SerializeAsString());
  auto stream = stub.Handshake(&context);
  stream->Write(request);
  stream->WritesDone();
  meta::HandshakeResponse response;
  const bool answered = stream->Read(&response);
  if (auto status = stream->Finish(); !status.ok()) return std::unexpected(std::move(status));
  if (!answered) {
    return std::unexpected(
        grpc::Status(grpc::StatusCode::INTERNAL, "the server ended the handshake without an answer"));
  }
  return Session{response.payload(), response.protocol_version()};
}

std::string MessageOf(const grpc::Status& status) {
  if (status.error_code() != grpc::StatusCode::UNAUTHENTICATED) return status.error_message();
  return status.error_message() +
         " (the request does not have valid authentication credentials: check --user and --password-file)";
}

void SetDeadline(grpc::ClientContext& context, Duration timeout) {
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::microseconds(timeout.micros()));
}

}  // namespace metasrv::client
