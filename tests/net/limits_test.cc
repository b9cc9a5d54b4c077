// Tests the limits on what one client may use of a server, and that other clients are not affected.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/net/call_world.h"

namespace metasrv::test {
namespace {

using net::Code;

constexpr std::size_t kMiB = std::size_t{1} << 20U;

// Sends items while the stream is writable.
class Items final : public net::CallHandler {
 public:
  explicit Items(std::shared_ptr<net::ServerCall> call, std::size_t& sent) : call_(std::move(call)), sent_(sent) {}
  void OnWritable() override {
    while (call_->listening() && call_->has_capacity()) {
      call_->Send(std::string(10'000, 'i'));
      ++sent_;
    }
  }
  void OnOver(bool /*was_answered*/) override { sent_ = 0; }

 private:
  const std::shared_ptr<net::ServerCall> call_;
  std::size_t& sent_;
};

class LimitsTest : public testing::Test {
 protected:
  LimitsTest() {
    options_.message_bytes_max = 4 * kMiB;
    options_.streams_max = 100;
    options_.answers_bytes_max = 8 * kMiB;
    options_.abandoned_max = 50;
    options_.resets_max = 200;
    methods_.Add("/t.T/Take", {.answer = [this](const auto& call, std::string_view /*request*/) {
                   ++begun_;
                   call->Send("ok");
                   call->End();
                 }});
    methods_.Add("/t.T/Large", {.answer = [this](const auto& call, std::string_view /*request*/) {
                   ++begun_;
                   call->Send(std::string(kMiB, 'a'));
                   call->End();
                 }});
    methods_.Add("/t.T/Keep", {.answer = [this](const auto& call, std::string_view) { kept_.push_back(call); }});
    methods_.Add("/t.T/Items", {.answer = [this](const auto& call, std::string_view) {
                   const auto items = std::make_shared<Items>(call, items_);
                   call->SetHandler(items);
                   items->OnWritable();
                 }});
  }

  net::ServerOptions options_;
  net::Methods methods_;
  net::Intake intake_{16 * kMiB};
  std::size_t begun_ = 0;
  std::size_t items_ = 0;
  std::vector<std::shared_ptr<net::ServerCall>> kept_;
  Connection client_{options_, methods_, intake_};
  Connection other_{options_, methods_, intake_};
};

TEST_F(LimitsTest, ARequestThatIsTooLargeIsRefusedAndTheConnectionGoesOn) {
  const StartedCall kept = client_.Call("/t.T/Keep", "");
  const StartedCall large = client_.Call("/t.T/Take", std::string(4 * kMiB + 1, 'x'));
  const StartedCall fits = client_.Call("/t.T/Take", std::string(4 * kMiB, 'x'));
  client_.Settle();
  EXPECT_EQ(large.answer->status().code, Code::kResourceExhausted);
  EXPECT_TRUE(large.answer->status().text.contains("4194305 bytes, at most 4194304")) << large.answer->status().text;
  EXPECT_TRUE(fits.answer->status().ok());
  EXPECT_FALSE(kept.answer->ended());
  EXPECT_EQ(intake_.bytes(), 0U);
}

TEST_F(LimitsTest, TheLargestRequestIsRefusedWhenAllRequestsExceedTheMemoryLimit) {
  std::vector<StartedCall> greedy;
  const StartedCall modest = other_.Call("/t.T/Take", std::nullopt);
  modest.call->Send(std::string(kMiB, 'x'));
  for (int i = 0; i < 6; ++i) {
    greedy.push_back(client_.Call("/t.T/Take", std::nullopt));
    greedy.back().call->Send(std::string(3 * kMiB - 1000, 'x'));
  }
  other_.Settle();
  client_.Settle();
  EXPECT_LE(intake_.bytes(), 16 * kMiB);
  const auto refused = std::ranges::count_if(greedy, [](const StartedCall& made) { return made.answer->ended(); });
  EXPECT_EQ(refused, 1) << "five of them fit beside the modest one";
  for (const StartedCall& made : greedy) {
    EXPECT_TRUE(!made.answer->ended() || made.answer->status().code == Code::kUnavailable) << "another node has room";
  }
  EXPECT_FALSE(modest.answer->ended());
  modest.call->EndRequest();
  other_.Settle();
  EXPECT_TRUE(modest.answer->status().ok());
}

TEST_F(LimitsTest, HeadersOfRequestsThatHaveNotBegunMayFillASixteenthOfTheIntake) {
  methods_.KeepHeader("x-kept");
  net::Intake intake(16 * kMiB);
  Connection client(options_, methods_, intake);
  const std::string value(30'000, 'h');
  std::vector<StartedCall> calls;
  for (int i = 0; i < 100; ++i) calls.push_back(client.Call("/t.T/Keep", std::nullopt, {{"x-kept", value}}));
  client.Settle();
  EXPECT_EQ(std::ranges::count_if(calls, [](const StartedCall& made) { return !made.answer->ended(); }), 34);
  for (const StartedCall& made : calls) {
    made.call->Send("");
    made.call->EndRequest();
  }
  client.Settle();
  EXPECT_EQ(kept_.size(), 34U);
  EXPECT_EQ(intake.bytes(), 0U);
  EXPECT_FALSE(kept_.front()->head().Find("x-kept").has_value()) << "a call that has begun frees them";
}

TEST_F(LimitsTest, EmptyHeadersAreLimitedByTheirNumber) {
  methods_.KeepHeader("x-kept");
  const StartedCall made = client_.Call("/t.T/Take", "", std::vector<net::Field>(1025, {"x-kept", ""}));
  client_.Settle();
  EXPECT_EQ(made.answer->status().text, "the request has more than 1024 headers");
}

TEST_F(LimitsTest, APortRefusesCallsBeyondItsLimitButNotThoseOfAModestClient) {
  net::Intake intake(kMiB, {.calls_max = 40});
  Connection greedy(options_, methods_, intake);
  Connection modest(options_, methods_, intake);
  std::vector<StartedCall> calls;
  for (int i = 0; i < 100; ++i) calls.push_back(greedy.Call("/t.T/Keep", ""));
  greedy.Settle();
  EXPECT_EQ(kept_.size(), 40U);
  EXPECT_TRUE(calls[40].answer->status().text.contains("`memory_budget`"));
  EXPECT_EQ(calls[99].answer->status().code, Code::kUnavailable);
  const StartedCall quick = modest.Call("/t.T/Take", "");
  modest.Settle();
  EXPECT_TRUE(quick.answer->status().ok());
}

TEST_F(LimitsTest, LargeDecodedRequestsWaitForMemoryAndSmallOnesDoNot) {
  net::Intake intake(kMiB, {.decoded_bytes_max = kMiB});
  Connection client(options_, methods_, intake);
  for (int i = 0; i < 2; ++i) client.Call("/t.T/Keep", "");
  client.Settle();
  EXPECT_TRUE(kept_[0]->Reserve(5 * kMiB)) << "the first one may have any size";
  EXPECT_FALSE(kept_[1]->Reserve(10'000));
  EXPECT_TRUE(kept_[1]->Reserve(100));
  kept_[0]->End();
  EXPECT_TRUE(kept_[1]->Reserve(10'000));
  kept_[1]->Postpone([] {});
  EXPECT_EQ(intake.backlog().bytes(), 10'000U);
}

TEST_F(LimitsTest, AClientThatDoesNotReadIsAbortedWhenThePortRunsOutOfMemoryAndAReaderIsNot) {
  net::Intake intake(kMiB, {.answers_bytes_max = 10 * kMiB});
  Connection stalled(options_, methods_, intake);
  Connection reader(options_, methods_, intake);
  std::vector<StartedCall> calls;
  for (Connection* connection : {&stalled, &reader}) {
    connection->Settle();
    for (int i = 0; i < 7; ++i) calls.push_back(connection->Call("/t.T/Large", ""));
    connection->ToServer();
  }
  EXPECT_TRUE(stalled.server.over());
  reader.Settle();
  EXPECT_TRUE(calls.back().answer->status().ok());
  EXPECT_EQ(intake.backlog().bytes(), 0U);
}

TEST_F(LimitsTest, OneAnswerMayBeLargerThanTheLimitOfThePort) {
  net::Intake intake(kMiB, {.answers_bytes_max = kMiB / 2});
  Connection client(options_, methods_, intake);
  Connection other(options_, methods_, intake);
  client.Settle();
  const StartedCall large = client.Call("/t.T/Large", "");
  client.ToServer();
  const StartedCall small = other.Call("/t.T/Take", "");
  other.Settle();
  client.Settle();
  EXPECT_TRUE(small.answer->status().ok());
  EXPECT_TRUE(large.answer->status().ok());
}

TEST_F(LimitsTest, RequestsOfAClientThatDoesNotReadWaitUntilItReads) {
  client_.Settle();
  const StartedCall first = client_.Call("/t.T/Large", "");  // teaches the server the size of this method's replies
  client_.Settle();
  begun_ = 0;
  std::vector<StartedCall> calls;
  for (int i = 0; i < 60; ++i) calls.push_back(client_.Call("/t.T/Large", ""));
  client_.ToServer();
  EXPECT_GE(begun_, 4U);
  EXPECT_LE(begun_, 9U);
  const StartedCall quick = other_.Call("/t.T/Take", "");
  other_.Settle();
  EXPECT_TRUE(quick.answer->status().ok());
  client_.Settle();
  EXPECT_EQ(begun_, 61U);
  for (const StartedCall& made : calls) EXPECT_TRUE(made.answer->status().ok());
}

TEST_F(LimitsTest, StreamsThatAreAboutToSendCountWithTheSizeOfRecentOnes) {
  const auto stream = [this](const auto& call, std::string_view /*request*/) {
    call->SetHandler(std::make_shared<net::CallHandler>());
    kept_.push_back(call);
  };
  methods_.Add("/t.T/Cold", {.answer = stream, .streams_promptly = true});
  client_.Call("/t.T/Cold", "");
  client_.Settle();
  kept_[0]->Send(std::string(kMiB, 'a'));
  client_.Settle();
  for (int i = 0; i < 20; ++i) client_.Call("/t.T/Cold", "");
  client_.Settle();
  EXPECT_EQ(kept_.size(), 1U + 8U);
  kept_[1]->End();
  client_.Settle();
  EXPECT_GT(kept_.size(), 1U + 8U);
}

TEST_F(LimitsTest, CancellingUnreadAnswersUnblocksWaitingRequests) {
  client_.Settle();
  std::vector<StartedCall> unread;
  for (int i = 0; i < 9; ++i) unread.push_back(client_.Call("/t.T/Large", ""));
  const StartedCall waits = client_.Call("/t.T/Take", "");
  client_.ToServer();
  EXPECT_EQ(begun_, 8U);
  for (const StartedCall& made : unread) made.call->Cancel();
  client_.ToServer();
  EXPECT_TRUE(client_.server.wants_to_send());
  client_.ToClient();
  EXPECT_TRUE(waits.answer->status().ok());
}

TEST_F(LimitsTest, ASlowCallBlocksNoOtherCallAfterAnotherMethodGaveALargeAnswer) {
  methods_.Add("/t.T/Huge", {.answer = [](const auto& call, std::string_view) {
                 call->Send(std::string(9 * kMiB, 'a'));
                 call->End();
               }});
  client_.Call("/t.T/Huge", "");
  client_.Settle();
  const StartedCall slow = client_.Call("/t.T/Keep", "");
  const StartedCall quick = client_.Call("/t.T/Take", "");
  client_.Settle();
  EXPECT_FALSE(slow.answer->ended());
  EXPECT_TRUE(quick.answer->ended());
}

TEST_F(LimitsTest, AStreamIsProducedNoFasterThanItIsRead) {
  client_.Settle();
  const StartedCall made = client_.Call("/t.T/Items", "");
  client_.ToServer();
  const std::size_t unread = items_;
  EXPECT_LE(unread, 8U);
  for (int i = 0; i < 20; ++i) client_.ToClient(SIZE_MAX, 50'000);
  EXPECT_GE(made.answer->messages.size(), 80U);
  EXPECT_LE(items_, made.answer->messages.size() + 2 * unread);
  made.call->Cancel();
  client_.ToServer();
  EXPECT_EQ(items_, 0U) << "it was told that nobody reads any more";
}

TEST_F(LimitsTest, CallsBeyondTheStreamLimitWaitForOthersToEnd) {
  std::vector<StartedCall> calls;
  for (int i = 0; i < 150; ++i) calls.push_back(client_.Call("/t.T/Keep", ""));
  client_.Settle();
  EXPECT_EQ(kept_.size(), 100U);
  for (std::size_t i = 0; i < 100; ++i) kept_[i]->End();
  client_.Settle();
  EXPECT_EQ(kept_.size(), 150U);
}

TEST_F(LimitsTest, AClientThatAbandonsTooManyRunningCallsIsDisconnected) {
  for (int i = 0; i < 40; ++i) {
    const StartedCall made = client_.Call("/t.T/Keep", "");
    client_.Settle();
    made.call->Cancel();
    client_.Settle();
  }
  EXPECT_FALSE(client_.server.over());
  for (const auto& call : kept_) call->End();
  kept_.clear();
  for (int i = 0; i < 60 && !client_.server.over(); ++i) {
    const StartedCall made = client_.Call("/t.T/Keep", "");
    client_.Settle();
    made.call->Cancel();
    client_.Settle();
  }
  EXPECT_TRUE(client_.server.over()) << "51 calls are worked for and nobody waits for them";
  EXPECT_EQ(kept_.size(), 51U);
}

TEST_F(LimitsTest, AClientThatOpensStreamsWithoutReadingIsDisconnectedAndSentNothingMore) {
  options_.frames_max = 500;
  options_.streams_max = 100;  // responses to 100 streams may queue up, but refusals of further ones may not
  Connection non_reader(options_, methods_, intake_);
  non_reader.server.Receive(std::string("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0", 33), non_reader.now);
  std::uint32_t stream = 1;
  const auto ask = [&](int count) {
    for (int i = 0; i < count; ++i, stream += 2) {
      std::string head("\0\0\3\1\4\0\0\0\0\x83\x86\x84", 12);  // HEADERS for POST http /, without END_STREAM
      head[7] = static_cast<char>(stream >> 8);
      head[8] = static_cast<char>(stream);
      non_reader.server.Receive(head, non_reader.now);
    }
  };
  ask(400);
  EXPECT_TRUE(non_reader.server.wants_to_send());
  EXPECT_FALSE(non_reader.server.over());
  ask(600);
  EXPECT_FALSE(non_reader.server.wants_to_send()) << "nobody waits for the answers";
  EXPECT_TRUE(non_reader.server.over());
}

TEST_F(LimitsTest, AClientThatCancelsTooManyCallsInARowIsDisconnected) {
  const auto cancel = [this](int count) {
    for (int i = 0; i < count && !client_.server.over(); ++i) {
      const StartedCall made = client_.Call("/t.T/Take", std::nullopt);
      client_.Settle();
      made.call->Cancel();
      client_.Settle();
    }
  };
  cancel(200);
  client_.Call("/t.T/Take", "");
  client_.Settle();
  cancel(200);
  EXPECT_FALSE(client_.server.over());
  cancel(1);
  EXPECT_TRUE(client_.server.over());
}

TEST_F(LimitsTest, AClientThatCancelsAtALowRateStaysConnected) {
  for (int i = 0; i < 400; ++i) {
    const StartedCall made = client_.Call("/t.T/Take", std::nullopt);
    client_.Settle();
    made.call->Cancel();
    client_.Settle();
    client_.now = client_.now + Duration::Millis(10);
  }
  EXPECT_FALSE(client_.server.over());
}

TEST_F(LimitsTest, AStreamThatHasEndedIsNotWritable) {
  client_.Call("/t.T/Keep", "");
  client_.Settle();
  EXPECT_TRUE(kept_[0]->has_capacity());
  kept_[0]->End();
  EXPECT_FALSE(kept_[0]->has_capacity());
}

TEST_F(LimitsTest, APostponedAnswerIsReleasedWhenItsCallIsCancelled) {
  const StartedCall made = client_.Call("/t.T/Keep", "");
  client_.Settle();
  for (int i = 0; i < 9; ++i) client_.Call("/t.T/Large", "");
  client_.ToServer();
  bool has_run = false;
  kept_[0]->Postpone([&] { has_run = true; });
  made.call->Cancel();
  client_.ToServer();
  EXPECT_TRUE(has_run);
}

TEST_F(LimitsTest, AnUnreadStatusTextCountsAgainstTheBacklog) {
  client_.Call("/t.T/Keep", "");
  client_.Settle();
  kept_[0]->End({Code::kInvalidArgument, std::string(4000, 'e')});
  EXPECT_GE(intake_.backlog().bytes(), 4000U);
  client_.Settle();
  EXPECT_EQ(intake_.backlog().bytes(), 0U);
}

TEST_F(LimitsTest, AnIncompleteFrameCountsAgainstTheBacklog) {
  using namespace std::string_view_literals;
  client_.Settle();
  client_.server.Receive("\x01\0\0\x07\0\0\0\0\0"sv, {});  // the frame header of a 64 KiB GOAWAY
  EXPECT_GE(intake_.backlog().bytes(), 65536U);
  client_.server.Receive(std::string(65536, '\0'), {});
  EXPECT_EQ(intake_.backlog().bytes(), 0U);

  other_.Settle();
  other_.server.Receive("\0\0\x01\x01\0\0\0\0\x01\x83"sv, {});  // HEADERS that a CONTINUATION must follow
  EXPECT_GE(intake_.backlog().bytes(), 65536U);
}

TEST_F(LimitsTest, TheMemoryOfAHandlerCountsAgainstTheBacklogUntilItsCallIsOver) {
  const StartedCall made = client_.Call("/t.T/Keep", "");
  client_.Settle();
  kept_[0]->SetHandlerBytes(kMiB);
  EXPECT_EQ(intake_.backlog().bytes(), kMiB);
  made.call->Cancel();
  client_.Settle();
  EXPECT_EQ(intake_.backlog().bytes(), 0U);
}

}  // namespace
}  // namespace metasrv::test
