#include "sm/seq_raise.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <string>
#include <vector>

#include "sm/layout.h"
#include "sm/machine.h"
#include "sm/mem_store.h"
#include "sm/state_hash.h"

namespace metasrv::sm {
namespace {

constexpr WallMillis kNow(1'800'000'000'000);

std::uint64_t FloorOf(std::uint64_t last_seq, WallMillis now) { return SeqRaise(Seq(last_seq), now).seq_floor(); }

TEST(SeqRaise, ContinuesAtTheClockInMicrosecondsPlusOneStride) {
  EXPECT_EQ(FloorOf(160, kNow), 1'900'000'000'000'000U);
}

// Release 7 raised the seq to the clock, and each of its restores from an archive put it up to 50 days further ahead.
RC_GTEST_PROP(SeqRaise, OfAnyBackupPassesTheOriginalAndEveryEarlierRestore, ()) {
  WallMillis now = kNow;
  std::vector<std::uint64_t> backups = {160, now.value() * 1000, now.value() * 1000 + 20'000'000'000'000};
  std::uint64_t highest = backups.back();
  for (const std::uint64_t millis : *rc::gen::container<std::vector<std::uint64_t>>(rc::gen::inRange(1U, 1U << 28U))) {
    const std::uint64_t floor = FloorOf(*rc::gen::elementOf(backups), now);
    RC_ASSERT(floor > highest);
    now = WallMillis(now.value() + millis);
    highest = backups.emplace_back(floor + *rc::gen::inRange<std::uint64_t>(0, millis * 1000));
  }
}

TEST(SeqRaise, GrowsWithTheClockEvenIfTheSeqIsYearsAhead) {
  const std::uint64_t seq = kNow.value() * 2001;
  EXPECT_EQ(FloorOf(seq, WallMillis(kNow.value() + 1000)), FloorOf(seq, kNow) + 1'000'000);
}

RC_GTEST_PROP(SeqRaise, GoesUpAndStaysExactInADoubleWhateverTheClockSays, (std::uint64_t millis)) {
  const auto seq = *rc::gen::inRange<std::uint64_t>(0, std::uint64_t{1} << 52U);
  const std::uint64_t floor = FloorOf(seq, WallMillis(millis));
  RC_ASSERT(floor > seq && floor >= 1'000'000'000'000U && floor < std::uint64_t{1} << 53U);
}

TEST(SeqRaise, StaysDueUntilAnEntryOfANewTermHasRaisedTheSeq) {
  pb::Import import;
  import.set_term(3);
  import.set_is_seq_raise_due(true);
  WriteBatch imported;
  imported.Put(std::string(kImportRow), import.SerializeAsString());
  MemStore store;
  ASSERT_TRUE(store.Write(std::move(imported)));
  Machine machine(store);
  const auto raise = [&machine](std::uint64_t term, std::uint64_t index, std::uint64_t floor) {
    pb::Command command;
    command.set_seq_floor(floor);
    const std::string bytes = command.SerializeAsString();
    const LogEntry entry{{Term(term), NodeId(1), LogIndex(index)}, bytes};
    ASSERT_TRUE(machine.Apply({&entry, 1}).has_value());
  };
  raise(3, 0, 500);
  EXPECT_TRUE(machine.is_seq_raise_due());
  raise(4, 1, 400);
  EXPECT_FALSE(machine.is_seq_raise_due());
  EXPECT_FALSE(Machine(store).is_seq_raise_due());
  EXPECT_EQ(machine.last_seq(), Seq(500)) << "a raise never lowers the seq";
  EXPECT_EQ(machine.state_hash(), ComputeStateHash(store));
}

}  // namespace
}  // namespace metasrv::sm
