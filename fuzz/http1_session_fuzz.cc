// Fuzzes Http1Session, which serves the admin port, with arbitrary client bytes delivered in chunks. Requests must be
// handled one at a time. The first input byte sets the chunk size, and whether the handler responds at once or later.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/check.h"
#include "net/http1_session.h"

namespace metasrv::net {
namespace {

class Owner final : public SessionOwner {
 public:
  void WantSend() override {}
};

void CheckSession(std::string_view bytes, std::size_t chunk_bytes, bool answers_later) {
  std::vector<HttpAnswer> waiting;
  const HttpHandler handler = [&](const HttpRequest& request, HttpAnswer answer) {
    CHECK(waiting.empty());
    if (answers_later) return waiting.push_back(std::move(answer));
    answer({200, request.path});
  };
  Owner owner;
  Backlog backlog(SIZE_MAX);
  Http1Session session(handler, backlog, owner, {});
  const auto settle = [&] {
    while (!waiting.empty()) std::exchange(waiting, {}).front()({404, "none"});
    std::string out;
    session.Produce(100'000, out);
  };
  for (; !bytes.empty() && !session.over(); bytes.remove_prefix(std::min(chunk_bytes, bytes.size()))) {
    session.Receive(bytes.substr(0, chunk_bytes), {});
    settle();
  }
  const bool wants_answer = session.ReceiveEnd();
  CHECK(!wants_answer || !session.over());
  settle();
}

}  // namespace
}  // namespace metasrv::net

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  metasrv::net::CheckSession(bytes, std::size_t{1} + (data[0] & 127U) * 8, data[0] >= 128);
  return 0;
}
