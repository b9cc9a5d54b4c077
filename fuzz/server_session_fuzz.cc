// Fuzzes ServerSession, which serves a gRPC port, with arbitrary client bytes delivered in chunks. The session must
// keep to its limits, end every call exactly once, and release all memory that it reserved. The first input byte sets
// the chunk size. If its highest bit is set, the harness sends the HTTP/2 preface itself, so that the remaining input
// is read as frames.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/check.h"
#include "net/server_session.h"

namespace metasrv::net {
namespace {

constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr std::string_view kEmptySettingsFrame("\0\0\0\4\0\0\0\0\0", 9);
constexpr std::size_t kIntakeBytes = 3000;

class Owner final : public SessionOwner {
 public:
  void WantSend() override {}
};

// Sends every message back to the client.
class Echo final : public CallHandler {
 public:
  Echo(std::shared_ptr<ServerCall> call, int& open) : call_(std::move(call)), open_(open) { ++open_; }
  void OnMessage(std::string_view message) override { call_->Send(message); }
  void OnRequestEnd() override { call_->End(); }
  void OnOver(bool /*was_answered*/) override { --open_; }

 private:
  const std::shared_ptr<ServerCall> call_;
  int& open_;
};

void CheckSession(std::string_view bytes, std::size_t chunk_bytes, bool adds_preface) {
  const ServerOptions options{
      .message_bytes_max = 1000, .streams_max = 10, .answers_bytes_max = 2000, .abandoned_max = 5};
  int open = 0;
  std::vector<std::shared_ptr<ServerCall>> kept;
  Methods methods;
  methods.KeepHeader("k");
  methods.Add("/E", {.answer = [](const auto& call, std::string_view request) {
                call->Send(request);
                call->End();
              }});
  methods.Add("/K", {.answer = [&](const auto& call, std::string_view) { kept.push_back(call); }});
  methods.Add("/C", {.open = [&](const auto& call) { call->SetHandler(std::make_shared<Echo>(call, open)); }});
  Intake intake(kIntakeBytes);
  {
    Owner owner;
    ServerSession session(options, methods, intake, owner, "10.0.0.1:5");
    Instant now;
    const auto receive = [&](std::string_view part) {
      session.Receive(part, now);
      CHECK_LE(intake.bytes(), kIntakeBytes);
      now = now + Duration::Millis(10);
      if (session.next_timeout() <= now) session.OnTime(now);
      std::string out;
      session.Produce(500, out);
    };
    if (adds_preface) receive(std::string(kPreface) + std::string(kEmptySettingsFrame));
    for (; !bytes.empty() && !session.over(); bytes.remove_prefix(std::min(chunk_bytes, bytes.size()))) {
      receive(bytes.substr(0, chunk_bytes));
    }
    for (const auto& call : kept) call->End({Code::kUnavailable, "é%"});
    std::string out;
    session.Produce(100'000, out);
  }
  CHECK_EQ(open, 0);
  CHECK_EQ(intake.bytes(), 0U);
}

}  // namespace
}  // namespace metasrv::net

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  metasrv::net::CheckSession(bytes, std::size_t{1} + (data[0] & 127U) * 8, data[0] >= 128);
  return 0;
}
