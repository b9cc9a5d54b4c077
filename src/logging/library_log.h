#pragma once

namespace metasrv::logging {

// Redirects the log messages of the gRPC and Protobuf libraries from stderr to the server's log.
void RouteLibraryLogs();

}  // namespace metasrv::logging
