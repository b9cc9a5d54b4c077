#pragma once

#include <string_view>

namespace metasrv::server {

// The page at `/` of the admin port: cluster.html, which shows server/health/overview.h.
extern const std::string_view kClusterPage;

}  // namespace metasrv::server
