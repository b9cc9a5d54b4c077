#pragma once

#include "net/http1_session.h"

namespace metasrv::server::access {

// Returns whether a browser may have sent `request` on behalf of another site (CSRF), or as a prefetch. Over plain HTTP
// a page can hide the origin of a request, so a browser's request counts as cross-site unless it proves otherwise.
[[nodiscard]] bool MayBeCrossSite(const net::HttpRequest& request);

}  // namespace metasrv::server::access
