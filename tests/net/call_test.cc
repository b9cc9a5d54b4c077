// Tests gRPC calls from both ends: requests, replies and statuses, with the bytes arriving in chunks of several sizes.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "net/text.h"
#include "tests/net/call_world.h"

namespace metasrv::test {
namespace {

using net::Code;
using Texts = std::vector<std::string>;

// Echoes every message, and sends "bye" when the client half-closes.
class Echo final : public net::CallHandler {
 public:
  explicit Echo(std::shared_ptr<net::ServerCall> call) : call_(std::move(call)) {}
  void OnMessage(std::string_view message) override { call_->Send(message); }
  void OnRequestEnd() override {
    call_->Send("bye");
    call_->End();
  }

 private:
  const std::shared_ptr<net::ServerCall> call_;
};

class CallTest : public testing::TestWithParam<std::size_t> {
 protected:
  CallTest() {
    methods_.KeepHeader("x-name");
    methods_.Add("/t.T/Echo", {.answer = [](const auto& call, std::string_view request) {
                   call->AddHeader("x-from", call->peer());
                   call->Send(request);
                   call->End();
                 }});
    methods_.Add("/t.T/Greet", {.answer = [](const auto& call, std::string_view /*request*/) {
                   call->Send(std::string(call->head().Find("x-name").value_or("nobody")) + " " +
                              std::to_string(call->head().Count("x-name")));
                   call->End();
                 }});
    methods_.Add("/t.T/Fail", {.answer = [](const auto& call, std::string_view request) {
                   call->AddHeader("x-hint", "elsewhere");
                   if (request == "late") call->Send("first");
                   call->End({Code::kUnavailable, "naïve 100%\n"});
                 }});
    methods_.Add("/t.T/Keep", {.answer = [this](const auto& call, std::string_view) { kept_.push_back(call); }});
    methods_.Add("/t.T/Chat", {.open = [](const auto& call) {
                   call->SendHead();
                   call->SetHandler(std::make_shared<Echo>(call));
                 }});
  }
  void Settle() { connection_.Settle(GetParam()); }

  net::Methods methods_;
  const net::ServerOptions options_;
  net::Intake intake_{std::size_t{1} << 30U};
  std::deque<std::shared_ptr<net::ServerCall>> kept_;
  Connection connection_{options_, methods_, intake_};
};

INSTANTIATE_TEST_SUITE_P(ChunksOf, CallTest, testing::Values(1, 7, 4096, SIZE_MAX / 2),
                         [](const auto& info) { return std::to_string(info.param) + "Bytes"; });

TEST_P(CallTest, ARequestGetsAReplyWithHeadersAndStatus) {
  const std::string large(300'000, 'x');
  for (const std::string& text : {std::string(), std::string("hello"), std::string("\0\xff", 2), large}) {
    const StartedCall made = connection_.Call("/t.T/Echo", text);
    Settle();
    EXPECT_TRUE(made.answer->has_head);
    EXPECT_EQ(made.answer->messages, Texts{text});
    EXPECT_TRUE(made.answer->status().ok());
    EXPECT_EQ(made.call->header("x-from"), "10.0.0.1:5");
  }
  EXPECT_TRUE(connection_.server.idle());
  EXPECT_TRUE(connection_.client.idle());
  EXPECT_EQ(intake_.bytes(), 0U);
}

TEST_P(CallTest, ConcurrentCallsEndInAnyOrder) {
  std::vector<StartedCall> calls;
  for (int i = 0; i < 100; ++i) calls.push_back(connection_.Call("/t.T/Keep", std::to_string(i)));
  Settle();
  ASSERT_EQ(kept_.size(), 100U);
  std::ranges::reverse(kept_);
  for (const auto& call : kept_) call->Send("done");
  for (const auto& call : kept_) call->End();
  Settle();
  for (const StartedCall& made : calls) EXPECT_EQ(made.answer->messages, Texts{"done"});
}

TEST_P(CallTest, OnlyRegisteredHeadersAreKept) {
  const StartedCall named =
      connection_.Call("/t.T/Greet", "", {{"x-name", "Ada"}, {"x-name", "Bob"}, {"x-other", "y"}});
  const StartedCall nameless = connection_.Call("/t.T/Greet", "");
  Settle();
  EXPECT_EQ(named.answer->messages, Texts{"Ada 2"});
  EXPECT_EQ(nameless.answer->messages, Texts{"nobody 0"});
}

TEST_P(CallTest, AFailureBeforeAnyReplyIsSentAsTrailersOnly) {
  const StartedCall early = connection_.Call("/t.T/Fail", "");
  const StartedCall late = connection_.Call("/t.T/Fail", "late");
  Settle();
  EXPECT_FALSE(early.answer->has_head);
  EXPECT_TRUE(late.answer->has_head);
  EXPECT_EQ(late.answer->messages, Texts{"first"});
  for (const StartedCall& made : {early, late}) {
    EXPECT_EQ(made.answer->status().code, Code::kUnavailable);
    EXPECT_EQ(made.answer->status().text, "naïve 100%\n");
    EXPECT_EQ(made.call->header("x-hint"), "elsewhere");
  }
}

TEST_P(CallTest, AStatusTextFitsIntoTheHeadersThatGrpcClientsAccept) {
  std::string text;
  for (int i = 0; i < 3000; ++i) text += "€";
  const StartedCall made = connection_.Call("/t.T/Keep", "");
  Settle();
  kept_.front()->End({Code::kInternal, text});
  Settle();
  const std::string& received = made.answer->status().text;
  EXPECT_LT(net::EncodePercent(received).size(), std::size_t{7} << 10U);
  EXPECT_GT(received.size(), 1000U);
  EXPECT_TRUE(text.starts_with(received) && received.ends_with("€"));
}

TEST(StatusText, NeitherBeginsNorEndsWithABlankOnTheWire) {
  EXPECT_EQ(net::EncodePercent(" a b  "), "%20a b %20");
  EXPECT_EQ(net::EncodePercent(" "), "%20");
}

TEST_P(CallTest, ARefusedCompressionIsAnsweredWithTheAcceptedEncodings) {
  const StartedCall made = connection_.Call("/t.T/Echo", "", {{"grpc-encoding", "gzip"}});
  Settle();
  EXPECT_EQ(made.answer->status().code, Code::kUnimplemented);
  EXPECT_EQ(made.call->header("grpc-accept-encoding"), "identity");
}

TEST_P(CallTest, MessagesGoBothWaysOnOneCall) {
  const StartedCall made = connection_.Call("/t.T/Chat", std::nullopt);
  Settle();
  EXPECT_TRUE(made.answer->has_head) << "before anything was said";
  const std::string large(200'000, 'x');
  for (const std::string& text : {std::string("a"), std::string(), large}) {
    made.call->Send(text);
    Settle();
    EXPECT_EQ(made.answer->messages.back(), text);
  }
  made.call->EndRequest();
  Settle();
  EXPECT_EQ(made.answer->messages, (Texts{"a", "", large, "bye"}));
  EXPECT_TRUE(made.answer->status().ok());
}

TEST_P(CallTest, AnUnknownMethodOrEncodingIsRefusedWithTheReason) {
  struct Row {
    const char* path;
    std::vector<net::Field> headers;
    Code code;
    const char* text;
  };
  const Row rows[] = {
      {"/t.T/None", {}, Code::kUnimplemented, "/t.T/None"},
      {"/t.T/Echo", {{"grpc-encoding", "gzip"}}, Code::kUnimplemented, "gzip"},
  };
  for (const Row& row : rows) {
    const StartedCall made = connection_.Call(row.path, "", row.headers);
    Settle();
    EXPECT_EQ(made.answer->status().code, row.code);
    EXPECT_TRUE(made.answer->status().text.contains(row.text)) << made.answer->status().text;
  }
}

TEST(RequestHead, LimitsTheTotalSizeOfKeptHeaders) {
  net::Methods methods;
  methods.KeepHeader("x-name");
  methods.Add("/t.T/Echo", {});
  net::RequestHead head(methods);
  head.Add(":path", "/t.T/Echo");
  head.Add("x-other", std::string(100'000, 'x'));
  head.Add("x-name", std::string(65'536, 'x'));
  EXPECT_FALSE(head.Refusal().has_value());
  head.Add("x-name", "x");
  ASSERT_TRUE(head.Refusal().has_value());
  EXPECT_EQ(head.Refusal()->code, Code::kResourceExhausted);
}

TEST_P(CallTest, ACallEndsAtItsGrpcTimeout) {
  connection_.now = Instant() + Duration::Seconds(100);
  const StartedCall slow = connection_.Call("/t.T/Keep", "", {{"grpc-timeout", "50m"}});
  const StartedCall long_deadline = connection_.Call("/t.T/Keep", "", {{"grpc-timeout", "2S"}});
  Settle();
  const Instant deadline = connection_.server.next_timeout();
  EXPECT_EQ(deadline, connection_.now + Duration::Millis(50));
  connection_.server.OnTime(deadline);
  Settle();
  EXPECT_EQ(slow.answer->status().code, Code::kDeadlineExceeded);
  EXPECT_FALSE(long_deadline.answer->ended());
  EXPECT_EQ(connection_.server.next_timeout(), connection_.now + Duration::Seconds(2));
  kept_.front()->Send("too late");
  kept_.front()->End();
  Settle();
  EXPECT_TRUE(slow.answer->messages.empty());
}

TEST_P(CallTest, ACancelledCallDeliversNoMoreReplies) {
  const StartedCall made = connection_.Call("/t.T/Keep", "");
  Settle();
  EXPECT_TRUE(kept_.front()->listening());
  made.call->Cancel();
  EXPECT_EQ(made.answer->status().code, Code::kCancelled);
  Settle();
  EXPECT_FALSE(kept_.front()->listening());
  kept_.front()->Send("x");
  kept_.front()->End();
  Settle();
  EXPECT_TRUE(made.answer->messages.empty());
  EXPECT_TRUE(connection_.server.idle());
}

TEST_P(CallTest, AfterAGoawayAServerFinishesAcceptedCallsAndRefusesNewOnes) {
  const StartedCall taken = connection_.Call("/t.T/Keep", "");
  Settle();
  connection_.server.AnnounceClose(false);
  Settle();
  connection_.server.AnnounceClose(true);
  Settle();
  const StartedCall refused = connection_.Call("/t.T/Keep", "");
  Settle();
  EXPECT_FALSE(refused.answer->end.value().may_have_run);
  EXPECT_EQ(refused.answer->status().code, Code::kUnavailable);
  EXPECT_FALSE(connection_.server.over());
  kept_.front()->Send("done");
  kept_.front()->End();
  Settle();
  EXPECT_EQ(taken.answer->messages, Texts{"done"});
  EXPECT_TRUE(connection_.server.over());
  EXPECT_TRUE(connection_.client.over());
}

TEST_P(CallTest, AServerAcceptsNoCallWhileItsFinalGoawayIsQueued) {
  const StartedCall taken = connection_.Call("/t.T/Keep", "");
  Settle();
  connection_.server.AnnounceClose(true);
  const StartedCall refused = connection_.Call("/t.T/Keep", "");
  Settle();
  EXPECT_FALSE(refused.answer->end.value().may_have_run);
  EXPECT_EQ(kept_.size(), 1U);
}

TEST_P(CallTest, ACallAfterAGoawayIsNotTakenEvenIfTheConnectionClosesAtOnce) {
  Settle();
  connection_.server.AnnounceClose(false);
  Settle();
  const StartedCall late = connection_.Call("/t.T/Keep", "");
  connection_.client.Disconnect({{Code::kUnavailable, "closed"}, true});
  EXPECT_FALSE(late.answer->end.value().may_have_run);
}

TEST_P(CallTest, ADisconnectReportsThatTheServerMayHaveStartedTheCall) {
  const StartedCall made = connection_.Call("/t.T/Keep", "");
  Settle();
  connection_.client.Disconnect({{Code::kUnavailable, "cut"}, true});
  EXPECT_EQ(made.answer->status().text, "cut");
  EXPECT_TRUE(made.answer->end.value().may_have_run);
}

TEST_P(CallTest, BytesThatAreNoHttp2EndTheConnection) {
  connection_.server.Receive("GET / HTTP/1.1\r\nHost: x\r\n\r\n", {});
  std::string output;
  connection_.server.Produce(SIZE_MAX / 2, output);
  EXPECT_TRUE(connection_.server.over());
}

}  // namespace
}  // namespace metasrv::test
