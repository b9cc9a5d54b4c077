// Tests what it costs to derive the changes of a bulk entry for many key ranges.
#include "sm/bulk/change_log.h"

#include <gtest/gtest.h>

#include <format>
#include <memory>
#include <string>
#include <vector>

#include "sm/bulk/stored_rows.h"
#include "sm/mem_store.h"

namespace metasrv::sm {
namespace {

constexpr std::uint64_t kRecords = 20'000;
constexpr std::uint64_t kExpiryMs = 1'700'000'000'000;

// The log of a sweep of records whose expiry index interleaves `ranges` key ranges. `meter` counts the rows read.
std::shared_ptr<const ChangeLog> SweepOf(MemStore& store, std::uint64_t ranges, WorkMeter& meter) {
  const auto log =
      std::make_shared<ChangeLog>(std::make_shared<MeteredReader>(store, meter, MeteredReader::Mode::kBlocking));
  WriteBatch rows;
  for (std::uint64_t seq = 1; seq <= kRecords; ++seq) {
    pb::ExpireValue named;
    named.set_key(std::format("t{}/{}", seq % ranges, seq));
    meta::SeqV record;
    record.set_seq(seq);
    record.mutable_meta()->set_expire_at(kExpiryMs);
    rows.Put(RecordRow(named.key()), record.SerializeAsString());
    rows.Put(ExpireRow(kExpiryMs, seq), named.SerializeAsString());
    log->Add(RowRun::Kind::kExpiries, ExpireRow(kExpiryMs, seq));
  }
  log->EndRun();
  EXPECT_TRUE(store.Write(std::move(rows)));
  return log;
}

TEST(ChangeCursors, ReadEachExpiredRecordAFewTimesHoweverManyRangesTheyHave) {
  for (const std::uint64_t ranges : {1U, 20U, 400U}) {
    MemStore store;
    WorkMeter meter({.rows = 5 * kRecords});
    const auto log = SweepOf(store, ranges, meter);
    RunIndexCache indexes(std::size_t{16} << 20U);
    for (std::uint64_t range = 0; range < ranges; ++range) {
      ChangeCursor cursor(log, std::format("t{}/", range), std::format("t{}0", range), {}, &indexes);
      const std::vector<Change> changes = cursor.Next({});
      ASSERT_FALSE(meter.is_exhausted()) << ranges;
      EXPECT_EQ(changes.size(), kRecords / ranges);
    }
  }
}

}  // namespace
}  // namespace metasrv::sm
