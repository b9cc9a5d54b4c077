#include "server/metrics/request_log.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/server/recording_log.h"

namespace metasrv::server {
namespace {

std::vector<std::string> LinesOfAWrite(LogLevel level) {
  RecordingLog log(level);
  RequestLog requests(log);
  pb::Command command;
  command.mutable_upsert_kv()->set_key("k");
  requests.Write(command);
  requests.WriteResult({.entry = LogId{Term(2), NodeId(1), LogIndex(7)}});
  return log.lines();
}

TEST(RequestLog, LogsAWriteAndItsResultAtTheLevelDebugOnly) {
  EXPECT_TRUE(LinesOfAWrite(LogLevel::kInfo).empty());
  EXPECT_EQ(LinesOfAWrite(LogLevel::kDebug),
            (std::vector<std::string>{"write LogEntry: UpsertKV key=k", "raft.client_write res ok: log_id: T2-N1.7"}));
}

TEST(RequestLog, LogsOneSlowCallASecondAndCountsTheOthers) {
  RecordingLog log;
  RequestLog requests(log);
  for (const std::int64_t millis : {0, 500, 999, 1000}) {
    requests.SlowCall(CallKind::kRead, Instant() + Duration::Millis(millis), {.took = Duration::Seconds(9)});
  }
  ASSERT_EQ(log.lines().size(), 2U);
  EXPECT_TRUE(log.lines()[1].starts_with("Elapsed: total: 9000ms; read; others since the last such line: 2;"));
}

}  // namespace
}  // namespace metasrv::server
