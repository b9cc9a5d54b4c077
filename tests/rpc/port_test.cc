// Tests a port with real sockets whose clients disconnect or stop reading.
#include "rpc/port.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <memory>
#include <string>

#include "tests/net/call_world.h"
#include "tests/support/held_loop.h"
#include "tests/support/loopback_port.h"

namespace metasrv::test {
namespace {

// One accepted socket whose handler keeps it open after the client has half-closed.
class SocketTest : public testing::Test, public io::StreamHandler {
 protected:
  SocketTest() {
    CHECK_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, files_), 0);
    CHECK(socket_->Open(files_[0], io::OptionalTls(nullptr, false)).has_value());
    socket_->Start(*this);
  }
  void OnReceived(std::string_view /*bytes*/) override {}
  bool OnReceivedEnd() override {
    has_input_ended_ = true;
    return true;
  }
  void OnWritable(std::string& /*out*/) override {}
  void OnClosed(io::StreamEnd /*end*/, const std::string& /*reason*/) override { is_closed_ = true; }

  std::uint64_t TurnsUntilClosed() {
    constexpr std::uint64_t kSpinning = 1000;
    std::uint64_t turns = 0;
    loop_.RunUntil([&] { return is_closed_ || ++turns == kSpinning; });
    return turns;
  }

  HeldLoop loop_;
  int files_[2] = {};
  std::shared_ptr<io::Socket> socket_ = std::make_shared<io::Socket>(loop_.sockets(), "client");
  bool has_input_ended_ = false;
  bool is_closed_ = false;
};

TEST_F(SocketTest, AClientThatHangsUpAfterItsEndOfInputClosesTheSocket) {
  shutdown(files_[1], SHUT_WR);
  loop_.RunUntil([&] { return has_input_ended_; });
  close(files_[1]);
  EXPECT_LT(TurnsUntilClosed(), 10U);
}

TEST_F(SocketTest, WantSendAfterFinishDoesNotSpinTheLoop) {
  socket_->Finish();
  socket_->WantSend();
  EXPECT_LT(TurnsUntilClosed(), 10U);
  close(files_[1]);
}

// Sends 1 MiB each time the stream becomes writable.
class EndlessAnswer final : public net::CallHandler {
 public:
  EndlessAnswer(net::ServerCall& call, bool& is_over) : call_(call), is_over_(is_over) {}
  void OnWritable() override { call_.Send(std::string(std::size_t{1} << 20U, 'a')); }
  void OnOver(bool /*was_answered*/) override { is_over_ = true; }

 private:
  net::ServerCall& call_;
  bool& is_over_;
};

TEST(Port, ADeadlineStopsAStreamWhoseClientDoesNotRead) {
  bool is_over = false;
  net::Methods methods;
  methods.Add("/t.T/Endless", {.answer = [&](const auto& call, std::string_view /*request*/) {
                const auto answer = std::make_shared<EndlessAnswer>(*call, is_over);
                call->SetHandler(answer);
                answer->OnWritable();
              }});
  HeldLoop loop;
  const LoopbackPort port(loop.sockets(), methods);

  // Record the bytes of a client that opens a wide flow-control window and starts a call. A server session without
  // methods provides the server's half of the handshake.
  const net::ServerOptions options;
  const net::Methods none;
  net::Intake intake(1024);
  Connection script(options, none, intake);
  std::string bytes;
  script.client.Produce(SIZE_MAX / 2, bytes);
  script.server.Receive(bytes, {});
  script.ToClient();
  script.Call("/t.T/Endless", "", {{"grpc-timeout", "100m"}});
  script.client.Produce(SIZE_MAX / 2, bytes);

  const int client = socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in address{AF_INET, htons(port.endpoint().port), {htonl(INADDR_LOOPBACK)}, {}};
  ASSERT_EQ(connect(client, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(write(client, bytes.data(), bytes.size()), std::ssize(bytes));
  const Instant give_up = loop.clock().Now() + Duration::Seconds(10);
  loop.RunUntil([&] { return is_over || loop.clock().Now() > give_up; });
  EXPECT_TRUE(is_over);
  close(client);
}

}  // namespace
}  // namespace metasrv::test
