// Tests how SocketDialer resolves a name and chooses among its addresses.
#include "io/real/posix/socket_dialer.h"

#include <gtest/gtest.h>
#include <nss.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "common/check.h"
#include "io/real/posix/bind_port.h"
#include "tests/support/held_loop.h"
#include "tests/support/tls_pems.h"

namespace metasrv::test {
namespace {

const Endpoint kName{.host = "peer", .port = 1};

// A loopback port that no server reads from. Depending on its Kind, the kernel accepts, refuses or ignores connection
// attempts.
class RawPort {
 public:
  enum Kind { kAccepts, kRefuses, kBlackHole };

  explicit RawPort(Kind kind) {
    socklen_t size = io::SizeOf(address_);
    CHECK_EQ(bind(file_, raw(), size), 0);
    CHECK_EQ(getsockname(file_, raw(), &size), 0);
    if (kind == kAccepts) Listen();
    if (kind != kBlackHole) return;
    // The kernel drops SYNs while the accept queue is full.
    CHECK_EQ(listen(file_, 0), 0);
    CHECK_EQ(connect(filler_, raw(), size), 0);
  }
  ~RawPort() {
    close(filler_);
    close(file_);
  }
  RawPort(const RawPort&) = delete;
  RawPort& operator=(const RawPort&) = delete;

  void Listen() const { CHECK_EQ(listen(file_, SOMAXCONN), 0); }
  [[nodiscard]] const sockaddr_storage& address() const { return address_; }
  [[nodiscard]] std::string text() const { return io::AddressText(address_); }

 private:
  sockaddr* raw() { return reinterpret_cast<sockaddr*>(&address_); }

  sockaddr_storage address_ = io::ParseAddress("127.0.0.1", 0).front();
  const int file_ = socket(AF_INET, SOCK_STREAM, 0);
  const int filler_ = socket(AF_INET, SOCK_STREAM, 0);  // a connection that fills the accept queue
};

class Outcome final : public io::StreamHandler {
 public:
  void OnConnected() override { connected = true; }
  void OnReceived(std::string_view /*bytes*/) override {}
  void OnWritable(std::string& /*out*/) override {}
  void OnClosed(io::StreamEnd /*end*/, const std::string& reason) override { failure = reason; }

  bool connected = false;
  std::optional<std::string> failure;
};

class SocketDialerTest : public testing::Test {
 protected:
  io::DialerOptions Options() {
    return {.connect_timeout = Duration::Millis(200),
            .handshake_timeout = Duration::Millis(50),
            .lookup_timeout = Duration::Seconds(60),
            .look_up = [this](const std::string&, std::uint16_t) -> std::expected<io::Addresses, io::LookupError> {
              if (addresses_.empty()) return std::unexpected(io::LookupError{true, "no such name"});
              return addresses_;
            }};
  }
  // Dials kName, and returns the address that was reached or else the error.
  std::string Dial(io::Dialer& dialer) {
    Outcome outcome;
    const auto stream = dialer.Dial(kName);
    stream->Start(outcome);
    loop_.RunUntil([&] { return outcome.connected || outcome.failure; });
    return outcome.failure.value_or(stream->peer());
  }

  HeldLoop loop_;
  io::Addresses addresses_;  // what kName resolves to; empty for an unknown name
  io::SocketDialer dialer_{loop_.sockets(), {}, Options()};
  const RawPort first_{RawPort::kAccepts};
  const RawPort second_{RawPort::kAccepts};
};

TEST_F(SocketDialerTest, EveryDialResolvesTheNameAfresh) {
  EXPECT_EQ(Dial(dialer_), "no such name");
  addresses_ = {first_.address()};
  EXPECT_EQ(Dial(dialer_), first_.text());
  addresses_ = {second_.address()};
  EXPECT_EQ(Dial(dialer_), second_.text());
}

TEST_F(SocketDialerTest, DemotionsRotateThroughAllAddressesThoughTheResolverShufflesThem) {
  const RawPort third(RawPort::kAccepts);
  addresses_ = {first_.address(), second_.address(), third.address()};
  for (int round = 0; round < 3; ++round) {
    std::set<std::string> reached;
    for (int i = 0; i < 3; ++i) {
      dialer_.Demote(kName, *reached.insert(Dial(dialer_)).first);
      std::ranges::rotate(addresses_, addresses_.end() - 1);
    }
    EXPECT_EQ(reached, (std::set{first_.text(), second_.text(), third.text()}));
  }
}

TEST_F(SocketDialerTest, ADemotionAppliesToOneNameOnly) {
  addresses_ = {first_.address(), second_.address()};
  dialer_.Demote({.host = "another", .port = 1}, first_.text());
  EXPECT_EQ(Dial(dialer_), first_.text());
}

TEST_F(SocketDialerTest, ABlackHoledAddressIsPassedOverAndTriedLastFromThenOn) {
  const RawPort hole(RawPort::kBlackHole);
  addresses_ = {hole.address(), first_.address()};
  EXPECT_EQ(Dial(dialer_), first_.text());
  hole.Listen();
  EXPECT_EQ(Dial(dialer_), first_.text());
}

TEST_F(SocketDialerTest, AnAddressThatRefusesIsNotDemoted) {
  const RawPort restarting(RawPort::kRefuses);
  addresses_ = {restarting.address(), first_.address()};
  EXPECT_EQ(Dial(dialer_), first_.text());
  restarting.Listen();
  EXPECT_EQ(Dial(dialer_), restarting.text());
}

// Overrides the `hosts` line of nsswitch.conf with `nss_modules`, calls `fail` while no file descriptor is available,
// prints its result and exits.
[[noreturn]] void PrintErrorWithoutDescriptors(const char* nss_modules, std::string (*fail)()) {
  rlimit usual{};
  CHECK(getrlimit(RLIMIT_NOFILE, &usual) == 0);
  const rlimit none{.rlim_cur = 0, .rlim_max = usual.rlim_max};
  CHECK(__nss_configure_lookup("hosts", nss_modules) == 0 && setrlimit(RLIMIT_NOFILE, &none) == 0);
  const std::string error = fail();
  // Restore the limit first, because UBSan needs a pipe to check the dynamic type of std::cerr.
  CHECK(setrlimit(RLIMIT_NOFILE, &usual) == 0);
  std::cerr << error << std::endl;
  _exit(0);
}

// The NSS module "absent" is not installed, so it overwrites errno as libnss-mdns does.
TEST(LookUp, ANameIsNotUnknownBecauseTheProcessLacksDescriptors) {
  ::testing::FLAGS_gtest_death_test_style = "threadsafe";
  const auto look_up = [] {
    const io::LookupError error = io::LookUp("localhost", 1).error();
    return error.is_unknown ? "unknown" : error.reason;
  };
  const auto bind = [] { return io::LocalAddressesOf("localhost").error(); };
  for (const char* modules : {"files", "files dns", "files absent", "files absent dns"}) {
    SCOPED_TRACE(modules);
    EXPECT_EXIT(PrintErrorWithoutDescriptors(modules, look_up), ::testing::ExitedWithCode(0), "Too many open files");
    EXPECT_EXIT(PrintErrorWithoutDescriptors(modules, bind), ::testing::ExitedWithCode(0), "limit of open files");
  }
}

TEST_F(SocketDialerTest, AnUnansweredTlsHandshakeTimesOut) {
  io::SocketDialer tls(loop_.sockets(), MutualTls().client, Options());
  addresses_ = {first_.address()};
  EXPECT_EQ(Dial(tls), "the TLS handshake timed out");
}

}  // namespace
}  // namespace metasrv::test
