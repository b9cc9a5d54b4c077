#include "stores/state/row_table.h"

#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace metasrv::stores {
namespace {

using Model = std::map<std::string, std::optional<std::string>>;

std::string Show(const std::optional<RowTable::Value>& value) {
  if (!value) return "unknown";
  return *value ? "=" + std::string(**value) : "deleted";
}

// Returns all rows of the table as of `version`, and checks that the cursor and point lookups agree.
Model ContentOf(const RowTable& table, RowTable::Version version) {
  Model found;
  std::string last;
  for (RowTable::Cursor row(table, {}); row.Valid(); row.Next()) {
    EXPECT_TRUE(found.empty() || last < row.key());
    last = row.key();
    const auto value = row.Find(0, version);
    EXPECT_EQ(Show(value), Show(table.Find(row.key(), version)));
    if (value) found[last] = *value ? std::optional<std::string>(**value) : std::nullopt;
  }
  return found;
}

std::string RandomValue(Prng& prng) {
  const std::size_t size = prng.Below(prng.Chance(20'000) ? 20'000 : 60);
  return std::string(size, static_cast<char>('a' + prng.Below(26)));
}

TEST(RowTable, AnswersWhatAMapAnswersAtTheNewestVersionAndAtEveryOneThatIsHeld) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng(seed);
    const auto table = std::make_shared<RowTable>(4096);
    Model model;
    struct Held {
      RowTable::Hold hold;
      RowTable::Version version;
      Model model;
    };
    std::vector<std::unique_ptr<Held>> held;
    for (RowTable::Version version = 1; version <= 300; ++version) {
      for (std::uint64_t changes = prng.Below(5); changes > 0; --changes) {
        const std::string key = "key " + std::to_string(prng.Below(60));
        std::optional<std::string> value;
        if (!prng.Chance(250'000)) value = RandomValue(prng);
        model[key] = value;
        table->Put(key, std::move(value), version);
      }
      if (prng.Chance(30'000)) held.emplace_back(new Held{RowTable::Hold(table), version, model});
      if (!held.empty() && prng.Chance(30'000)) held.erase(held.begin());
    }
    EXPECT_TRUE(ContentOf(*table, 300) == model);
    for (const auto& each : held) EXPECT_TRUE(ContentOf(*table, each->version) == each->model) << each->version;
  }
}

TEST(RowTable, ACursorReportsWhatChangedBetweenTwoVersions) {
  const auto table = std::make_shared<RowTable>(0);
  table->Put("row", "one", 1);
  const RowTable::Hold hold_of_one(table);
  table->Put("row", "two", 2);
  table->Put("row", std::nullopt, 3);
  const RowTable::Hold hold_of_three(table);
  table->Put("row", "five", 5);
  const RowTable::Cursor row(*table, "r");
  ASSERT_TRUE(row.Valid());
  EXPECT_EQ(Show(row.Find(0, 1)), "=one");
  EXPECT_EQ(Show(row.Find(1, 1)), "unknown");
  EXPECT_EQ(Show(row.Find(1, 3)), "deleted");
  EXPECT_EQ(Show(row.Find(0, 9)), "=five");
}

TEST(RowTable, OneRowThatChangesForEverTakesMemoryOnlyForWhatIsHeld) {
  const auto table = std::make_shared<RowTable>(0);
  table->Put("row", std::string(1000, 'x'), 1);
  const std::size_t before = table->bytes();
  for (RowTable::Version version = 2; version < 1000; ++version) table->Put("row", std::string(1000, 'y'), version);
  EXPECT_EQ(table->bytes(), before);
  table->Put("row", std::string(1 << 20U, 'z'), 1000);
  const std::size_t with_large = table->bytes();
  table->Put("row", std::string(1 << 20U, 'z'), 1001);
  EXPECT_LT(table->bytes(), with_large + 1000);
  const RowTable::Hold hold(table);
  table->Put("row", std::string(1 << 20U, 'z'), 1002);
  EXPECT_GT(table->bytes(), with_large + (1 << 20U));
  table->Put("row", std::string(1000, 'y'), 1003);
  const std::size_t with_held = table->bytes();
  for (RowTable::Version version = 1004; version < 2000; ++version) table->Put("row", std::string(1000, 'y'), version);
  EXPECT_EQ(table->bytes(), with_held);
}

TEST(RowTable, OtherThreadsReadWholeVersionsWhileItIsWritten) {
  const auto table = std::make_shared<RowTable>(1 << 20U);
  constexpr int kKeys = 500;
  for (int key = 0; key < kKeys; ++key) table->Put(std::to_string(key), "1", 1);
  auto hold = std::make_unique<RowTable::Hold>(table);
  std::atomic<int> wrong = 0;
  {
    std::vector<std::jthread> readers;
    for (int i = 0; i < 2; ++i) {
      readers.emplace_back([&] {
        for (int round = 0; round < 50; ++round) {
          int seen = 0;
          for (RowTable::Cursor row(*table, {}); row.Valid(); row.Next()) {
            const auto value = row.Find(0, 1);
            if (value && Show(value) != "=1") ++wrong;
            seen += value.has_value() ? 1 : 0;
          }
          if (seen != kKeys) ++wrong;
        }
      });
    }
    for (RowTable::Version version = 2; version < 20'000; ++version) {
      table->Put(std::to_string(version % (2 * kKeys)), std::to_string(version), version);
    }
  }
  EXPECT_EQ(wrong, 0);
}

}  // namespace
}  // namespace metasrv::stores
