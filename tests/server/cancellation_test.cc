// Tests that background work stops when its call has ended.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/api/read_items.h"
#include "sm/layout.h"
#include "sm/mem_store.h"
#include "tests/net/call_world.h"

namespace metasrv::server {
namespace {

// How the client abandons its call: it resets the stream, closes the connection, or lets the deadline pass.
enum class Departure { kReset, kClose, kDeadline };

// Provides an open call, and an executor whose tasks run only when the test calls RunTasks.
class Cancellation : public testing::TestWithParam<Departure>, public io::Executor {
 protected:
  Cancellation() {
    methods_.Add("/t.T/Keep", {.answer = [this](const CallRef& call, std::string_view /*request*/) { call_ = call; }});
    made_ = connection_->Call("/t.T/Keep", "", {{"grpc-timeout", "1S"}});
    connection_->Settle();
  }

  void Run(io::Closure work, io::Closure then) override {
    tasks_.push_back(std::move(work));
    tasks_.push_back(std::move(then));
  }
  void RunTasks() {
    for (io::Closure& task : std::exchange(tasks_, {})) task();
  }
  void Depart() {
    if (GetParam() == Departure::kClose) return connection_.reset();
    if (GetParam() == Departure::kDeadline) return connection_->server.OnTime(connection_->server.next_timeout());
    made_.call->Cancel();
    connection_->ToServer();
  }

  const net::ServerOptions options_;
  net::Methods methods_;
  net::Intake intake_{1024};
  std::unique_ptr<test::Connection> connection_ = std::make_unique<test::Connection>(options_, methods_, intake_);
  test::StartedCall made_;
  CallRef call_;
  std::vector<io::Closure> tasks_;
};

TEST_P(Cancellation, SkipsWorkThatWaitsForItsThread) {
  bool has_run = false;
  net::Code code = net::Code::kOk;
  RunOrOffload(
      *this, call_->cancelled(), true,
      [&] {
        has_run = true;
        return Decoded<bool>(true);
      },
      [&](const Decoded<bool>& result) { code = result ? net::Code::kOk : result.error().code; });
  Depart();
  RunTasks();
  EXPECT_FALSE(has_run);
  EXPECT_EQ(code, net::Code::kCancelled);
}

TEST_P(Cancellation, EndsABatchThatIsBeingMade) {
  BatchMaker maker(*this, *call_, 1000, [this](Batch& batch) {
    batch.Add(meta::StreamItem());
    if (batch.count == 3) Depart();
    return true;
  });
  std::size_t count = 0;
  maker.Next([&](const Batch& batch, bool /*is_last*/) { count = batch.count; });
  RunTasks();
  EXPECT_EQ(count, 3U);
}

TEST_P(Cancellation, EndsARunningScan) {
  sm::MemStore store;
  sm::WriteBatch rows;
  for (const char* key : {"a", "b", "c"}) rows.Put(sm::RecordRow(key), "");
  ASSERT_TRUE(store.Write(std::move(rows)));
  BatchMaker::Make list = ListItems({.state = store.NewSnapshot()}, "", std::nullopt).Rest(*call_);
  Batch batch;
  EXPECT_TRUE(list(batch));
  Depart();
  while (list(batch)) {
  }
  EXPECT_EQ(batch.count, 1U);
}

INSTANTIATE_TEST_SUITE_P(Departures, Cancellation,
                         testing::Values(Departure::kReset, Departure::kClose, Departure::kDeadline));

}  // namespace
}  // namespace metasrv::server
