#include "archive/names.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <string>

#include "io/object_store.h"
#include "tests/archive/recording.h"

namespace metasrv::archive {
namespace {

template <class Number = std::uint64_t>
Number AnyWidthNumber() {
  return static_cast<Number>(*rc::gen::resize(100, rc::gen::arbitrary<Number>()) >>
                             *rc::gen::inRange<std::size_t>(0, 8 * sizeof(Number)));
}

HistoryId AnyHistory() {
  HistoryId history{ClusterId(AnyWidthNumber()), AnyWidthNumber<std::uint32_t>(), AnyWidthNumber<std::uint32_t>(),
                    *rc::gen::element(Reason::kFirst, Reason::kGap, Reason::kDiverged, Reason::kRekey), std::nullopt};
  if (*rc::gen::arbitrary<bool>()) history.key_id = AnyWidthNumber<std::uint32_t>();
  return history;
}

Mark AnyMark() {
  return {LogIndex(AnyWidthNumber() % UINT64_MAX), Term(AnyWidthNumber()), WallMillis(AnyWidthNumber()),
          AnyWidthNumber()};
}

LogObject AnyLogOf(const HistoryId& history) {
  const Mark last = AnyMark();
  return {history, LogIndex(AnyWidthNumber() % (last.index.value() + 1)), last, AnyWidthNumber()};
}

RC_GTEST_PROP(Names, OfLogObjectsAreReadAsWritten, ()) {
  const LogObject log = AnyLogOf(AnyHistory());
  const std::string name = NameOf(log);
  const LogObject read = ParseLogName(name).value();
  RC_ASSERT(read.history == log.history && read.first == log.first && read.last == log.last && read.tag == log.tag);
  RC_ASSERT(ParseHistory(name) == log.history);
  RC_ASSERT(!ParseFullName(name) && !ParseRequestsName(name) && io::CheckObjectName(name));
}

RC_GTEST_PROP(Names, OfFullBackupsAreReadAsWritten, ()) {
  const FullBackup full{AnyHistory(), AnyMark(), AnyWidthNumber(), AnyWidthNumber(), *rc::gen::arbitrary<bool>()};
  RC_ASSERT(ParseFullName(NameOf(full)).value().is_json == full.is_json);
  for (const auto& read : {ParseFullName(NameOf(full)).value(), ParseRequestsName(RequestsNameOf(full)).value()}) {
    RC_ASSERT(read.history == full.history && read.at == full.at);
    RC_ASSERT(read.state_hash == full.state_hash && read.tag == full.tag);
  }
  RC_ASSERT(!ParseFullName(RequestsNameOf(full)) && !ParseRequestsName(NameOf(full)) && !ParseLogName(NameOf(full)));
}

RC_GTEST_PROP(Names, OfOriginsAreReadAsWrittenAndPrecedeAllHistories, ()) {
  const HistoryId history = AnyHistory();
  Origin origin{history.cluster, WallMillis(AnyWidthNumber()), AnyWidthNumber(), std::nullopt};
  if (*rc::gen::arbitrary<bool>())
    origin.parent = {ClusterId(AnyWidthNumber()), AnyWidthNumber<std::uint32_t>(), AnyMark().index};
  RC_ASSERT(ParseOriginName(NameOf(origin)) == origin);
  RC_ASSERT(!ParseHistory(NameOf(origin)) && io::CheckObjectName(NameOf(origin)));
  if (history.ordinal > 0) RC_ASSERT(NameOf(origin) < PrefixOf(history));
}

RC_GTEST_PROP(Names, SortByHistoryAndThenByLastEntry, ()) {
  const HistoryId history = AnyHistory();
  HistoryId other = AnyHistory();
  if (*rc::gen::arbitrary<bool>()) other.cluster = history.cluster;
  if (other.ordinal != history.ordinal) RC_ASSERT((PrefixOf(history) < PrefixOf(other)) == (history < other));
  LogObject a = AnyLogOf(history);
  LogObject b = AnyLogOf(history);
  a.tier = b.tier = *rc::gen::element(Tier::kRecent, Tier::kMerged, Tier::kFlat);
  RC_ASSERT(ParseLogName(NameOf(a)).value().tier == a.tier);
  if (a.last.index < b.last.index) RC_ASSERT(NameOf(a) < NameOf(b));
  RC_ASSERT((NameOf(a) > LogListingStart(history, a.tier, b.last.index)) == (a.last.index >= b.last.index));
  RC_ASSERT(NameOf(a) > LogListingStart(history, a.tier, a.last.index));
}

TEST(Names, OfFoldersStateTheReasonAndTheKey) {
  EXPECT_EQ(PrefixOf(HistoryNumber(1)), "0000000000000001/0000000001-00000101-first/");
  EXPECT_EQ(PrefixOf(HistoryNumber(2, Reason::kGap)), "0000000000000001/0000000002-00000102-gap/");
  EXPECT_EQ(PrefixOf(HistoryNumber(10, Reason::kDiverged)), "0000000000000001/0000000010-0000010a-diverged/");
  HistoryId encrypted = HistoryNumber(3, Reason::kRekey, 0xab);
  encrypted.key_id = 0;
  EXPECT_EQ(PrefixOf(encrypted), "00000000000000ab/0000000003-0000ab03-rekey-00000000/");
}

TEST(Names, ThatDifferFromTheCanonicalFormAreForeign) {
  const std::string name = NameOf(LogObject{HistoryNumber(1), LogIndex(5), {LogIndex(7), Term(2), {}, 9}, 0xab});
  ASSERT_TRUE(ParseLogName(name));
  const std::pair<std::string, std::string> changes[] = {
      {".zst", ".zst.tmp"}, {".zst", ".zst.enc"},
      {".zst", ""},         {"first", "later"},
      {"first", "first-1"}, {"/log/", "/full/"},
      {"-5-", "-05-"},      {"-5-", "-8-"},
      {"-9-", "-+9-"},      {"-9-", "-18446744073709551616-"},
      {"ab.", "AB."},       {"00000000000000000007", "18446744073709551615"},
      {"0", "x/0"}};
  for (const auto& [from, to] : changes) {
    const std::string changed = std::string(name).replace(name.find(from), from.size(), to);
    EXPECT_FALSE(ParseLogName(changed) || ParseFullName(changed) || ParseRequestsName(changed)) << changed;
  }
  for (std::size_t size = 0; size < name.size(); ++size) {
    EXPECT_FALSE(ParseLogName(name.substr(0, size)));
    EXPECT_EQ(ParseHistory(name.substr(0, size)).has_value(), size >= PrefixOf(HistoryNumber(1)).size());
  }
}

}  // namespace
}  // namespace metasrv::archive
