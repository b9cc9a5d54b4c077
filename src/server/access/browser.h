#pragma once

#include "net/http1_session.h"

namespace metasrv::server::access {

// Whether a browser may have sent `request` on behalf of another site, or ahead of a click. Over plain HTTP a page can
// hide where a request comes from, so a browser's request counts as such unless it proves the opposite.
[[nodiscard]] bool MayBeCrossSite(const net::HttpRequest& request);

}  // namespace metasrv::server::access
