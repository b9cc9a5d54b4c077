#pragma once

namespace metasrv::server {

// Sends what gRPC and Protobuf themselves have to say to the log instead of stderr.
void RouteLibraryLogs();

}  // namespace metasrv::server
