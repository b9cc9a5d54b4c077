#include "server/logging/library_log.h"

#include <google/protobuf/stubs/logging.h>
#include <grpc/support/log.h>

#include <string>

#include "server/logging/log.h"

namespace metasrv::server {
namespace {

void LogFromGrpc(gpr_log_func_args* args) {
  const bool is_error = args->severity == GPR_LOG_SEVERITY_ERROR;
  Log(is_error ? LogLevel::kWarn : LogLevel::kDebug, std::string("grpc: ") + args->message);
}

// Only fatal errors are logged above debug level. The code that parses a malformed message reports that itself, to the
// client or in the log.
void LogFromProtobuf(google::protobuf::LogLevel level, const char* /*file*/, int /*line*/, const std::string& message) {
  Log(level == google::protobuf::LOGLEVEL_FATAL ? LogLevel::kError : LogLevel::kDebug, "protobuf: " + message);
}

}  // namespace

void RouteLibraryLogs() {
  gpr_set_log_function(LogFromGrpc);
  google::protobuf::SetLogHandler(LogFromProtobuf);
}

}  // namespace metasrv::server
