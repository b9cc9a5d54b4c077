// Fuzzes ClientSession with arbitrary server bytes, delivered in chunks as the responses to two open calls. Every call
// must end exactly once. The first input byte sets the chunk size.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "common/check.h"
#include "net/client_session.h"

namespace metasrv::net {
namespace {

constexpr std::size_t kMessageBytes = 1000;

class Owner final : public SessionOwner {
 public:
  void WantSend() override {}
};

class Answer final : public AnswerHandler {
 public:
  void OnMessage(std::string_view message) override {
    CHECK(!ended_);
    CHECK_LE(message.size(), kMessageBytes);
  }
  void OnEnd(const CallEnd& /*end*/) override {
    CHECK(!ended_);
    ended_ = true;
  }
  [[nodiscard]] bool ended() const { return ended_; }

 private:
  bool ended_ = false;
};

void CheckSession(std::string_view bytes, std::size_t chunk_bytes) {
  const auto first = std::make_shared<Answer>();
  const auto second = std::make_shared<Answer>();
  {
    Owner owner;
    ClientSession session({.authority = "a", .message_bytes_max = kMessageBytes}, owner);
    const auto call = session.Open("/E", {}, first);
    call->Send("question");
    call->EndRequest();
    session.Open("/C", {}, second)->Send("question");
    for (; !bytes.empty() && !session.over(); bytes.remove_prefix(std::min(chunk_bytes, bytes.size()))) {
      session.Receive(bytes.substr(0, chunk_bytes), {});
      std::string out;
      session.Produce(500, out);
    }
  }
  CHECK(first->ended());
  CHECK(second->ended());
}

}  // namespace
}  // namespace metasrv::net

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  metasrv::net::CheckSession(bytes, std::size_t{1} + data[0] * 4U);
  return 0;
}
