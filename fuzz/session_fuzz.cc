// Any bytes as the first message of a handshake, as its payload and as a token: only the right password gets a token,
// and only an issued token is accepted.
#include <cstddef>
#include <cstdint>
#include <string>

#include "auth.pb.h"
#include "common/check.h"
#include "io/clock.h"
#include "server/api/handshake.h"

namespace metasrv::server {
namespace {

class StoppedClock final : public io::Clock {
 public:
  [[nodiscard]] Instant Now() const override { return {}; }
  [[nodiscard]] Instant AwakeNow() const override { return {}; }
  [[nodiscard]] WallMillis WallNow() const override { return {}; }
  [[nodiscard]] Duration ThreadCpuTime() const override { return {}; }
};

const access::Login kLogin{"root", "xxx"};

void CheckHandshake(const access::Logins& logins, const meta::HandshakeRequest& request) {
  static const StoppedClock clock;
  static access::GateObserver no_audit;
  static access::Gate gate({.logins = {kLogin}}, clock, no_audit);
  const auto response = AnswerHandshake(gate, request, "10.0.0.1:5");
  if (!response) return CHECK(!response.error().text.empty());
  pb::BasicAuth auth;
  CHECK(auth.ParseFromString(request.payload()));
  CHECK(auth.username() == kLogin.user && auth.password() == kLogin.password);
  CHECK(logins.VerifyToken(response->payload(), 0).has_value());
  CHECK(!logins.VerifyToken(response->payload() + "0", 0).has_value());
}

void CheckBytes(const std::string& bytes) {
  static const access::Logins logins({kLogin});
  CHECK(!logins.VerifyToken(bytes, 1).has_value());
  meta::HandshakeRequest request;
  if (request.ParseFromString(bytes)) CheckHandshake(logins, request);
  meta::HandshakeRequest of_payload;
  of_payload.set_payload(bytes);
  CheckHandshake(logins, of_payload);
}

}  // namespace
}  // namespace metasrv::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  metasrv::server::CheckBytes({reinterpret_cast<const char*>(data), size});
  return 0;
}
