#include "server/access/browser.h"

#include <string_view>

namespace metasrv::server::access {
namespace {

// Returns the "host:port" part of "scheme://host:port/path". The result is empty for "null" and other text that is no
// URL.
std::string_view AuthorityOf(std::string_view url) {
  const std::size_t scheme_end = url.find("://");
  if (scheme_end == std::string_view::npos) return {};
  url.remove_prefix(scheme_end + 3);
  return url.substr(0, url.find('/'));
}

}  // namespace

bool MayBeCrossSite(const net::HttpRequest& request) {
  if (request.Header("sec-purpose") || request.Header("purpose")) return true;
  // Browsers send this header only to HTTPS and to localhost.
  if (const auto site = request.Header("sec-fetch-site")) return site != "same-origin" && site != "none";
  // A page of another origin can add a header only after a CORS preflight request, which no route answers.
  if (request.Header("x-requested-with") == "databend-meta") return false;
  for (const char* name : {"origin", "referer"}) {
    if (const auto url = request.Header(name)) return AuthorityOf(*url) != request.Header("host");
  }
  const std::string_view agent = request.Header("user-agent").value_or("");
  return agent.starts_with("Mozilla/") && !agent.contains("PowerShell");
}

}  // namespace metasrv::server::access
