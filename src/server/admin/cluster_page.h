#pragma once

#include <string_view>

namespace metasrv::server {

// The content of cluster.html, which the admin port serves at `/`. It displays the data of server/health/overview.h.
extern const std::string_view kClusterPage;

}  // namespace metasrv::server
