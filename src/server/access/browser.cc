#include "server/access/browser.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "common/parse.h"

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

bool HasBrowserAgent(const net::HttpRequest& request) {
  const std::string_view agent = request.Header("user-agent").value_or("");
  return agent.starts_with("Mozilla/") && !agent.contains("PowerShell");
}

// A page can replace the user agent, so the other headers of a browser count too. Browsers send the user's languages,
// while `fetch` of Node.js and Deno sends `*`.
bool IsFromBrowser(const net::HttpRequest& request) {
  constexpr std::array kHeaders{"origin", "referer", "sec-fetch-site"};
  return HasBrowserAgent(request) || request.Header("accept-language").value_or("*") != "*" ||
         std::ranges::any_of(kHeaders, [&](const char* name) { return request.Header(name).has_value(); });
}

std::string NormalName(std::string_view name) {
  if (name.ends_with('.')) name.remove_suffix(1);
  return Lowercase(name);
}

}  // namespace

bool HasForeignHost(const net::HttpRequest& request, const std::vector<std::string>& own_names) {
  if (request.has_tls || !IsFromBrowser(request)) return false;
  const std::string_view authority = request.Header("host").value_or("");
  const std::string host = NormalName(authority.substr(0, authority.find(':')));
  const bool is_address = host.starts_with('[') || host.find_first_not_of("0123456789.") == std::string::npos;
  const auto is_meant = [&host](const std::string& own) {
    return host == NormalName(own) || host == NormalName(own.substr(0, own.find('.')));
  };
  return !is_address && host != "localhost" && std::ranges::none_of(own_names, is_meant);
}

bool MayBeCrossSite(const net::HttpRequest& request) {
  if (request.Header("sec-purpose") || request.Header("purpose")) return true;
  // Browsers send this header only to HTTPS and to localhost.
  if (const auto site = request.Header("sec-fetch-site")) return site != "same-origin" && site != "none";
  // A page of another origin can add a header only after a CORS preflight request, which no route answers.
  if (request.Header("x-requested-with") == "databend-meta") return false;
  for (const char* name : {"origin", "referer"}) {
    if (const auto url = request.Header(name)) return AuthorityOf(*url) != request.Header("host");
  }
  return HasBrowserAgent(request);
}

}  // namespace metasrv::server::access
