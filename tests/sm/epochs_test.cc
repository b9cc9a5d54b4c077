#include "sm/epochs.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "sm/layout.h"
#include "sm/machine.h"
#include "sm/mem_store.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

struct TimedEntry {
  std::uint64_t term = 0;
  std::uint64_t time_ms = 0;  // 0 for a blank entry

  friend bool operator==(const TimedEntry&, const TimedEntry&) = default;
};
using TimedLog = std::vector<TimedEntry>;

LogId IdOf(const TimedLog& log, std::size_t index) { return {Term(log[index].term), NodeId(1), LogIndex(index)}; }

std::string PayloadOf(const TimedEntry& entry) {
  if (entry.time_ms == 0) return "";
  pb::Command command;
  command.set_time_ms(entry.time_ms);
  command.mutable_transaction();
  return Serialize(command);
}

Epochs EpochsOf(const TimedLog& log) {
  Epochs epochs;
  for (std::size_t i = 0; i < log.size(); ++i) epochs.Append(IdOf(log, i), PayloadOf(log[i]));
  return epochs;
}

void ApplyTo(MemStore& store, const TimedLog& log, std::size_t begin) {
  for (std::size_t i = begin; i < log.size(); ++i) {
    const std::string payload = PayloadOf(log[i]);
    const LogEntry entry{.id = IdOf(log, i), .command = payload};
    ASSERT_TRUE(Machine(store).Apply({&entry, 1}));
  }
}

// Appends one to three epochs with terms above `term`. Callers pass distinct values of `first_time`, so that writes
// from different calls differ.
TimedLog Continued(TimedLog log, std::uint64_t term, std::uint64_t first_time) {
  for (int epochs = *rc::gen::inRange(1, 4); epochs > 0; --epochs) {
    term += *rc::gen::inRange<std::uint64_t>(1, 3);
    log.push_back({term, 0});
    for (int writes = *rc::gen::inRange(0, 3); writes > 0; --writes) log.push_back({term, first_time++});
  }
  return log;
}

TimedLog SomePrefixOf(TimedLog log) {
  log.resize(*rc::gen::inRange<std::size_t>(1, log.size() + 1));
  return log;
}

// The leader and the follower extend a shared log independently, so they may use the same terms for different entries.
RC_GTEST_PROP(Epochs, FindADivergenceExactlyWhenRaftsGuaranteesAreBroken, ()) {
  const TimedLog shared = Continued({}, 0, 100);
  const TimedLog leader = Continued(SomePrefixOf(shared), shared.back().term, 200);
  const TimedLog follower = SomePrefixOf(Continued(SomePrefixOf(shared), shared.back().term, 300));
  RC_PRE(follower.back().term <= leader.back().term);
  const std::size_t commit_end = *rc::gen::inRange<std::size_t>(0, follower.size() + 1);

  const auto equal_end = static_cast<std::size_t>(std::ranges::mismatch(follower, leader).in1 - follower.begin());
  bool is_broken = equal_end < commit_end;
  for (std::size_t i = equal_end; i < follower.size(); ++i) {
    const std::uint64_t term = follower[i].term;
    const auto begins = [term](const TimedLog& log) {
      return std::ranges::find(log, term, &TimedEntry::term) - log.begin();
    };
    const bool leader_has_term = std::ranges::find(leader, term, &TimedEntry::term) != leader.end();
    is_broken |= term == leader.back().term || (i < leader.size() && leader[i].term == term) ||
                 (leader_has_term && begins(leader) != begins(follower));
  }
  const auto sent = Epochs::FromProto(EpochsOf(follower).ToProto(LogIndex(std::max<std::size_t>(commit_end, 1) - 1)));
  RC_ASSERT(EpochsOf(leader).FindDivergence(sent.value(), LogIndex(commit_end)).has_value() == is_broken);
}

RC_GTEST_PROP(Epochs, CoverAnotherLogExactlyWhenItIsAPrefix, ()) {
  const TimedLog shared = Continued({}, 0, 100);
  const TimedLog own = SomePrefixOf(Continued(SomePrefixOf(shared), shared.back().term, 200));
  const TimedLog other = SomePrefixOf(Continued(SomePrefixOf(shared), shared.back().term, 300));
  RC_ASSERT(EpochsOf(own).Covers(EpochsOf(other)) == (std::ranges::mismatch(other, own).in1 == other.end()));
}

RC_GTEST_PROP(Epochs, OfAStateAreThoseOfItsEntries, ()) {
  const TimedLog log = Continued({}, 0, 100);
  MemStore store;
  ApplyTo(store, log, 0);
  RC_ASSERT(Epochs::Load(store).ToProto().DebugString() == EpochsOf(log).ToProto().DebugString());
}

RC_GTEST_PROP(Epochs, ThatAnOlderVersionHasLeftBehindCauseNoFalseAlarm, ()) {
  const TimedLog log = Continued({}, 0, 100);
  const TimedLog before_upgrade = SomePrefixOf(log);
  const TimedLog before_downgrade = SomePrefixOf(before_upgrade);
  MemStore store;
  ApplyTo(store, before_downgrade, 0);
  WriteBatch stale;
  stale.Put(std::string(kEpochsRow), store.Get(kEpochsRow).value());
  ApplyTo(store, before_upgrade, before_downgrade.size());
  RC_ASSERT(store.Write(std::move(stale)));
  ApplyTo(store, log, before_upgrade.size());
  const LogIndex end(log.size());
  RC_ASSERT(!EpochsOf(log).FindDivergence(Epochs::Load(store), end));
  RC_ASSERT(!Epochs::Load(store).FindDivergence(EpochsOf(log), end));
}

TEST(Epochs, ForgetTheMarkOfAnEntryThatIsReplaced) {
  Epochs epochs = EpochsOf({{1, 0}, {1, 100}});
  epochs.Append({Term(2), NodeId(1), LogIndex(1)}, "");
  EXPECT_EQ(epochs.ToProto().DebugString(), EpochsOf({{1, 0}, {2, 0}}).ToProto().DebugString());
}

}  // namespace
}  // namespace metasrv::sm
