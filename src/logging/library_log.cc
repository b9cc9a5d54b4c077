#include "logging/library_log.h"

#include <google/protobuf/stubs/logging.h>
#include <grpc/support/log.h>

#include <string>

#include "logging/log.h"

namespace metasrv::logging {
namespace {

void LogFromGrpc(gpr_log_func_args* args) {
  const bool is_error = args->severity == GPR_LOG_SEVERITY_ERROR;
  Log(is_error ? server::LogLevel::kWarn : server::LogLevel::kDebug, std::string("grpc: ") + args->message);
}

// Only fatal errors are logged above debug level. The code that parses a malformed message reports that itself, to the
// client or in the log.
void LogFromProtobuf(google::protobuf::LogLevel level, const char* /*file*/, int /*line*/, const std::string& message) {
  Log(level == google::protobuf::LOGLEVEL_FATAL ? server::LogLevel::kError : server::LogLevel::kDebug,
      "protobuf: " + message);
}

}  // namespace

void RouteLibraryLogs() {
  gpr_set_log_function(LogFromGrpc);
  google::protobuf::SetLogHandler(LogFromProtobuf);
}

}  // namespace metasrv::logging
