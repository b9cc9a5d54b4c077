// Tests the HTTP/1.1 session with requests as scripts, browsers and metrics scrapers send them.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "io/sim/sim_clock.h"
#include "io/sim/sim_loop.h"
#include "io/sim/sim_streams.h"
#include "net/http1_session.h"
#include "rpc/port.h"

namespace metasrv::test {
namespace {

class Http1Test : public testing::Test, public net::SessionOwner {
 protected:
  void WantSend() override {}

  // Feeds `text` to the session in chunks of `chunk_bytes`, and returns the session's output.
  std::string Ask(std::string_view text, std::size_t chunk_bytes = SIZE_MAX) {
    for (std::size_t at = 0; at < text.size(); at += std::min(chunk_bytes, text.size() - at)) {
      session_->Receive(text.substr(at, chunk_bytes), now_);
    }
    return Read();
  }
  std::string Read() {
    std::string out;
    session_->Produce(SIZE_MAX, out);
    return out;
  }

  Instant now_ = Instant() + Duration::Seconds(1000);
  std::deque<net::HttpAnswer> waiting_;
  net::HttpHandler handler_ = [this](const net::HttpRequest& request, net::HttpAnswer answer) {
    if (request.path == "/wait") return waiting_.push_back(std::move(answer));
    std::string text = request.method + " " + request.path;
    for (const auto& [name, value] : request.query) text += " " + name + "=" + value;
    answer({200, text});
  };
  net::Backlog backlog_{std::size_t{4} << 20U};
  std::unique_ptr<net::Http1Session> session_ = std::make_unique<net::Http1Session>(handler_, backlog_, *this, now_);
};

std::string Ok(const std::string& body, const char* connection = "Keep-Alive: timeout=20") {
  return "HTTP/1.1 200 OK\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: " +
         std::to_string(body.size()) + "\r\n" + connection + "\r\n\r\n" + body;
}

TEST_F(Http1Test, RequestsOnOneConnectionAreAnsweredInOrderForAnyChunkSize) {
  const std::string two =
      "GET /a/b%20c?x=1&y=a+b%26&z HTTP/1.1\r\nHost: h\r\n\r\n"
      "POST /d HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nhello";
  for (const std::size_t chunk_bytes : {std::size_t{1}, std::size_t{10}, std::size_t{1000}}) {
    EXPECT_EQ(Ask(two, chunk_bytes), Ok("GET /a/b c x=1 y=a b& z=") + Ok("POST /d"));
    EXPECT_FALSE(session_->over());
    EXPECT_TRUE(session_->idle());
  }
}

TEST_F(Http1Test, BareLineFeedsAndTheAbsoluteFormAreUnderstood) {
  EXPECT_EQ(Ask("\r\nGET http://h:1/a?x=1 HTTP/1.1\nHost: h\n\n", 3), Ok("GET /a x=1"));
}

TEST_F(Http1Test, AChunkedBodyIsNeverReadAndEndsTheConnection) {
  EXPECT_EQ(Ask("GET /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n", 1), Ok("GET /a", "Connection: close"));
  EXPECT_TRUE(session_->over());
}

TEST_F(Http1Test, TheIdleTimeoutStartsAtTheResponseAndNotAtTheRequest) {
  EXPECT_EQ(Ask("GET /wait HTTP/1.1\r\n\r\n"), "");
  now_ = now_ + Duration::Seconds(30);
  waiting_.front()({200, "at last"});
  EXPECT_EQ(Read(), Ok("at last"));
  ASSERT_LE(session_->next_timeout(), now_);
  session_->OnTime(now_);
  EXPECT_FALSE(session_->over());
  EXPECT_EQ(session_->next_timeout(), now_ + Duration::Seconds(20));
}

TEST_F(Http1Test, ATrickleOfBytesDoesNotPostponeTheEndOfARequest) {
  EXPECT_EQ(Ask("GET /a HTTP/1.1\r\nName: "), "");
  for (int second = 0; second < 20; ++second) {
    EXPECT_FALSE(session_->over());
    now_ = now_ + Duration::Seconds(1);
    EXPECT_EQ(Ask("x"), "");
    session_->OnTime(now_);
  }
  EXPECT_TRUE(session_->over());
}

TEST_F(Http1Test, TheNextRequestWaitsForTheAnswerOfTheOneBefore) {
  EXPECT_EQ(Ask("GET /wait HTTP/1.1\r\n\r\nGET /b HTTP/1.1\r\n\r\n"), "");
  EXPECT_FALSE(session_->idle());
  EXPECT_EQ(session_->next_timeout(), Instant::Never()) << "the server takes its time";
  waiting_.front()({200, "at last"});
  EXPECT_EQ(Read(), Ok("at last") + Ok("GET /b"));
}

TEST_F(Http1Test, AHeadRequestGetsTheLengthButNoBody) {
  const std::string reply = Ask("HEAD /a HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(reply.contains("Content-Length: 7\r\n")) << reply;
  EXPECT_TRUE(reply.ends_with("\r\n\r\n"));
}

TEST_F(Http1Test, Http10OrConnectionCloseEndsTheConnection) {
  for (const char* text : {"GET / HTTP/1.0\r\n\r\n", "GET / HTTP/1.1\r\nConnection: close\r\n\r\n"}) {
    session_ = std::make_unique<net::Http1Session>(handler_, backlog_, *this, now_);
    EXPECT_EQ(Ask(text), Ok("GET /", "Connection: close"));
    EXPECT_TRUE(session_->over());
  }
}

TEST_F(Http1Test, AClientThatHalfClosesStillGetsItsResponses) {
  Ask("GET /wait HTTP/1.1\r\n\r\nGET /b HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(session_->ReceiveEnd());
  waiting_.front()({200, "a"});
  EXPECT_EQ(Read(), Ok("a") + Ok("GET /b"));
  EXPECT_TRUE(session_->over());
}

TEST_F(Http1Test, AClientThatHalfClosesGetsTheFirstBytesOfAPendingResponseEarly) {
  Ask("GET /wait HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(session_->ReceiveEnd());
  const std::string ahead = Read();
  EXPECT_EQ(ahead, "HTTP/1.1 ");
  waiting_.front()({200, "a"});
  EXPECT_EQ(ahead + Read(), Ok("a"));
}

TEST_F(Http1Test, AHandlerLearnsThatItsConnectionHasEnded) {
  std::weak_ptr<const void> connection;
  handler_ = [&](const net::HttpRequest& request, const net::HttpAnswer&) { connection = request.connection; };
  Ask("GET / HTTP/1.1\r\n\r\n");
  EXPECT_FALSE(connection.expired());
  session_.reset();
  EXPECT_TRUE(connection.expired());
}

TEST_F(Http1Test, AHalfCloseWithoutARequestEndsTheConnection) { EXPECT_FALSE(session_->ReceiveEnd()); }

TEST_F(Http1Test, AMalformedOrOversizedRequestIsRefusedAndEndsTheConnection) {
  const std::pair<std::string, const char*> rows[] = {
      {"hello\r\n\r\n", "400 Bad Request"},
      {std::string("\x16\x03\x01\x02\x00", 5), "400 Bad Request"},  // the start of a TLS handshake
      {"GET /" + std::string(20'000, 'x') + " HTTP/1.1\r\n\r\n", "400 Bad Request"},
      {"GET / HTTP/1.1\r\nA: " + std::string(100'000, 'x') + "\r\n\r\n", "400 Bad Request"},
      {"POST / HTTP/1.1\r\nContent-Length: 2000000\r\n\r\n" + std::string(2'000'000, 'x'), "413 Payload Too Large"},
  };
  for (const auto& [text, status] : rows) {
    session_ = std::make_unique<net::Http1Session>(handler_, backlog_, *this, now_);
    EXPECT_TRUE(Ask(text).starts_with(std::string("HTTP/1.1 ") + status)) << text.substr(0, 50);
    EXPECT_TRUE(session_->over());
  }
}

TEST_F(Http1Test, AConnectionWithAnIncompleteRequestTimesOut) {
  Ask("GET /a HTTP/1.1\r\n\r\nGET /b HT");
  const Instant timeout = session_->next_timeout();
  EXPECT_EQ(timeout, now_ + Duration::Seconds(20));
  session_->OnTime(timeout);
  EXPECT_TRUE(session_->over());
}

class SilentClient final : public io::StreamHandler {
 public:
  explicit SilentClient(std::unique_ptr<io::Stream> stream) : stream_(std::move(stream)) { stream_->Start(*this); }
  void OnReceived(std::string_view /*bytes*/) override {}
  void OnWritable(std::string& /*out*/) override {}
  void OnClosed(io::StreamEnd /*end*/, const std::string& /*reason*/) override {}

 private:
  const std::unique_ptr<io::Stream> stream_;
};

TEST_F(Http1Test, AConnectionOnWhichNothingWasEverSentIsClosed) {
  const Endpoint address{.host = "n1", .port = 28002};
  io::World world(1);
  io::SimStreams streams(world);
  const io::Actor actor = world.StartLife(NodeId(1));
  const io::SimClock clock(world);
  io::SimLoop loop(world, clock, actor);
  rpc::Connections connections;
  const rpc::Port port({10}, streams.Listen(address, actor), loop, clock, connections,
                       [&](net::SessionOwner& owner, const std::string& /*peer*/) {
                         return std::make_unique<net::Http1Session>(handler_, backlog_, owner, clock.Now());
                       });
  const SilentClient client(streams.Dial(address, io::Actor::Harness()));
  world.RunFor(Duration::Seconds(19));
  EXPECT_EQ(connections.open(), 1U);
  world.RunFor(Duration::Seconds(2));
  EXPECT_EQ(connections.open(), 0U);
}

TEST_F(Http1Test, PipelinedRequestsWaitUntilTheClientReadsAndAreAllAnswered) {
  std::size_t served = 0;
  const std::string page(30'000, 'p');
  handler_ = [&](const net::HttpRequest&, const net::HttpAnswer& answer) {
    ++served;
    answer({200, page});
  };
  std::string requests;
  for (int i = 0; i < 1000; ++i) requests += "GET / HTTP/1.1\r\n\r\n";
  session_->Receive(requests, now_);
  EXPECT_EQ(served, 3U);
  EXPECT_TRUE(session_->ReceiveEnd());
  std::size_t bytes = 0;
  while (session_->wants_to_send()) bytes += Read().size();
  EXPECT_EQ(bytes, 1000 * Ok(page).size());
  EXPECT_TRUE(session_->over());
}

TEST_F(Http1Test, TheConnectionThatHasNotReadForLongestIsAbortedWhenAllTogetherHoldTooMuch) {
  handler_ = [](const net::HttpRequest&, const net::HttpAnswer& answer) { answer({200, std::string(1'000'000, 'p')}); };
  std::deque<net::Http1Session> sessions;
  for (int i = 0; i < 6; ++i)
    sessions.emplace_back(handler_, backlog_, *this, now_).Receive("GET / HTTP/1.1\r\n\r\n", now_);
  EXPECT_TRUE(sessions[0].over());
  for (std::size_t i = 1; i < sessions.size(); ++i) EXPECT_TRUE(sessions[i].wants_to_send()) << i;
  sessions.clear();
  EXPECT_EQ(backlog_.bytes(), 0U);
}

TEST_F(Http1Test, AnAnswerForAClientThatHasGoneIsDropped) {
  Ask("GET /wait HTTP/1.1\r\n\r\n");
  session_.reset();
  waiting_.front()({200, std::string(100'000, 'x')});
  EXPECT_EQ(backlog_.bytes(), 0U) << "an answer without a connection is not kept";
}

TEST_F(Http1Test, ARequestCountsAgainstTheBacklogUntilItIsAnswered) {
  EXPECT_EQ(Ask("GET /wait HTTP/1.1\r\nA: " + std::string(60'000, 'x') + "\r\n\r\n"), "");
  EXPECT_GE(backlog_.bytes(), 60'000U);
  waiting_.front()({200, "done"});
  EXPECT_LT(backlog_.bytes(), 1000U);
}

TEST_F(Http1Test, AQueryWithThousandsOfParametersIsRefused) {
  std::string target = "/?";
  while (target.size() < 16'000) target += "a&";
  EXPECT_TRUE(Ask("GET " + target + " HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 400"));
}

}  // namespace
}  // namespace metasrv::test
