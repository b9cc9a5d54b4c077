#include "server/config/repair.h"

#include "common/ids.h"
#include "server/config/config.h"

namespace metasrv::server {

std::string FirstLine(const std::string& text) { return text.substr(0, text.find_first_of("\r\n")); }

std::string Trimmed(const std::string& text) {
  constexpr const char* kWhiteSpace = " \t\r\n";
  const std::size_t first = text.find_first_not_of(kWhiteSpace);
  if (first == std::string::npos) return "";
  return text.substr(first, text.find_last_not_of(kWhiteSpace) - first + 1);
}

std::string RepairAdvertisedHost(const std::string& text) {
  const std::string host = Trimmed(text);
  return host.empty() ? DefaultConfig().raft.raft_advertise_host : host;
}

std::string RepairAddress(const std::string& text) {
  const std::string address = Trimmed(text);
  const std::size_t colon = address.rfind(':');
  if (colon == std::string::npos) return text;
  const std::string host(WithoutBrackets(std::string_view(address).substr(0, colon)));
  return (host.contains(':') ? "[" + host + "]" : host) + address.substr(colon);
}

}  // namespace metasrv::server
