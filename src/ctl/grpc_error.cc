#include "ctl/grpc_error.h"

#include <cstddef>
#include <iterator>

#include "client/session.h"

namespace metasrv::ctl {

std::string ErrorText(const grpc::Status& status) {
  static constexpr const char* kNames[] = {
      "Ok",       "Cancelled",      "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  const auto code = static_cast<std::size_t>(status.error_code());
  const std::string name = code < std::size(kNames) ? kNames[code] : std::to_string(code);
  return "gRPC error: status: " + name + ", message: " + client::MessageOf(status);
}

std::string FirstErrorText(const std::string& address, const grpc::Status& status) {
  std::string text = ErrorText(status);
  const auto says = [&text](const char* part) { return text.find(part) != std::string::npos; };
  if (address.find("://") != std::string::npos) return text + " (write <host>:<port>, without what stands before)";
  if (says("http1.x server")) return text + " (is that an admin port? Clients use `grpc_api_address`)";
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED) {
    return text + " (is that the port of `raft_api_port`? Clients use `grpc_api_address`)";
  }
  if (!says("Connection refused")) return text;
  return text + " (does databend-meta run there, and is this its `grpc_api_address`?)";
}

}  // namespace metasrv::ctl
