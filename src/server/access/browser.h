#pragma once

#include <string>
#include <vector>

#include "net/http1_session.h"

namespace metasrv::server::access {

// Returns whether a browser may have sent `request` on behalf of another site (CSRF), or as a prefetch. Over plain HTTP
// a page can hide the origin of a request, so a browser's request counts as cross-site unless it proves otherwise.
[[nodiscard]] bool MayBeCrossSite(const net::HttpRequest& request);

// Returns whether a browser has sent `request` to another host than an IP address, localhost or one of `own_names`.
// Another site can let its name resolve to this node, and then counts as the same origin (DNS rebinding). With TLS the
// certificate rules that out.
[[nodiscard]] bool HasForeignHost(const net::HttpRequest& request, const std::vector<std::string>& own_names);

}  // namespace metasrv::server::access
