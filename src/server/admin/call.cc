#include "server/admin/call.h"

#include <memory>
#include <utility>

#include "common/parse.h"

namespace metasrv::server {

std::optional<std::string> AdminCall::Text(const char* parameter) const {
  const auto found = request.query.find(parameter);
  return found == request.query.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::uint64_t> AdminCall::Number(const char* parameter) const {
  return ParseNumber(Text(parameter).value_or(""));
}

void AdminCall::AnswerInBackground(std::move_only_function<net::HttpReply()> make) const {
  io::Offload(
      server.platform.lane(Lane::kAdmin),
      [connection = request.connection, make = std::move(make)]() mutable {
        return connection.expired() ? net::HttpReply() : make();
      },
      answer);
}

}  // namespace metasrv::server
