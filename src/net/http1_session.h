#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/time.h"
#include "net/backlog.h"
#include "net/session.h"

namespace metasrv::net {

struct HttpRequest {
  std::string method = {};
  std::string path = {};                                         // percent-decoded
  std::multimap<std::string, std::string> query = {};            // percent-decoded
  std::map<std::string, std::string, std::less<>> headers = {};  // by lower-case name; the first value wins
  std::string peer = {};                                         // the client's address
  // Expires when the client has disconnected; work for the request should then be cancelled. Any thread may test it.
  std::weak_ptr<const void> connection = {};
  bool has_tls = false;
  std::string local_address = {};  // see io::Stream::LocalAddress

  [[nodiscard]] std::optional<std::string_view> Header(std::string_view name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::nullopt : std::optional<std::string_view>(found->second);
  }
};

struct HttpReply {
  int status = 200;
  std::string body = {};
  const char* content_type = "text/plain; charset=utf-8";
  const char* header = nullptr;  // an optional extra header, as "Name: value"
};

[[nodiscard]] inline HttpReply JsonReply(std::string body, int status = 200) {
  return {status, std::move(body), "application/json; charset=utf-8"};
}

// Sends the reply to a request. The handler calls it once, now or later, on the session's thread.
using HttpAnswer = std::function<void(HttpReply reply)>;
using HttpHandler = std::function<void(HttpRequest request, HttpAnswer answer)>;

// The server side of one HTTP/1.1 connection, which handles one request at a time. Bodies are read and ignored.
// Pipelined requests wait until the client has read the earlier responses; both count against `backlog`.
class Http1Session final : public Session {
 public:
  // `handler`, `backlog` and `owner` must outlive the session.
  Http1Session(const HttpHandler& handler, Backlog& backlog, SessionOwner& owner, Instant now, std::string peer = {});
  ~Http1Session() override;
  Http1Session(const Http1Session&) = delete;
  Http1Session& operator=(const Http1Session&) = delete;

  void Receive(std::string_view bytes, Instant now) override;
  [[nodiscard]] bool ReceiveEnd() override;
  void Produce(std::size_t bytes_max, std::string& out) override;
  [[nodiscard]] bool wants_to_send() const override;
  [[nodiscard]] bool over() const override;
  [[nodiscard]] bool idle() const override;
  [[nodiscard]] Instant next_timeout() const override;
  void OnTime(Instant now) override;
  void AnnounceClose(bool is_final) override;

 private:
  struct Impl;
  const std::shared_ptr<Impl> impl_;
};

}  // namespace metasrv::net
