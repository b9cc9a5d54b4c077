#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/io/state_store_contract.h"

// The contract tests of GetMany, TryGet and TryScan, which must agree with Get and Scan.
namespace metasrv::test {

inline constexpr std::uint64_t kReadContractKeys = 3000;

// Returns a batch that puts or deletes a random range of adjacent keys.
inline sm::WriteBatch RandomRun(Prng& prng) {
  sm::WriteBatch batch;
  const bool deletes = prng.Chance(400'000);
  const std::uint64_t first = prng.Below(kReadContractKeys);
  for (std::uint64_t i = first, end = first + prng.Below(700); i < end; ++i) {
    batch.changes.push_back({Numbered("k", i), deletes ? std::nullopt : std::optional(std::to_string(prng.Next()))});
  }
  return batch;
}

inline void ExpectGetManyAgrees(const sm::Reader& reader, Prng& prng) {
  std::vector<std::string> keys;
  const std::uint64_t stride = prng.Chance(500'000) ? 3 : 200;
  for (std::uint64_t i = 0; i < kReadContractKeys; i += prng.Below(stride)) keys.push_back(Numbered("k", i));
  std::vector<std::pair<std::size_t, std::string>> expected;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (auto value = reader.Get(keys[i])) expected.emplace_back(i, *std::move(value));
  }
  std::vector<std::pair<std::size_t, std::string>> found;
  const std::size_t wanted = 1 + prng.Below(2 * expected.size() + 1);
  reader.GetMany(std::vector<std::string_view>(keys.begin(), keys.end()),
                 [&](std::size_t index, std::string_view value) {
                   found.emplace_back(index, value);
                   return found.size() < wanted;
                 });
  expected.resize(std::min(expected.size(), wanted));
  EXPECT_EQ(found, expected);
}

inline void ExpectTryScanAgrees(const sm::Reader& reader, const std::map<std::string, std::string>& model,
                                const std::string& lower, const std::string& upper) {
  auto expected = model.lower_bound(lower);
  const auto rows = reader.TryScan(lower, upper);
  for (; rows->Valid(); rows->Next(), ++expected) {
    ASSERT_NE(expected, model.lower_bound(upper));
    ASSERT_EQ(rows->key(), expected->first);
    ASSERT_EQ(rows->value(), expected->second);
  }
  EXPECT_TRUE(rows->blocked() || expected == model.lower_bound(upper)) << lower << " to " << upper;
}

TEST_P(StateStoreContract, GetManyAndNonBlockingReadsAgreeWithTheModel) {
  Prng prng(1);
  std::map<std::string, std::string> model;
  for (int step = 1; step <= 60; ++step) {
    const sm::WriteBatch batch = RandomRun(prng);
    ApplyTo(model, batch);
    ASSERT_TRUE(store().Write(batch));
    if (step % 3 == 0) {
      ASSERT_TRUE(Flush());
    }
    if (step % 15 == 0) Reopen();
    if (step % 2 == 0) {
      ASSERT_EQ(Show(store()), Show(model));  // fills the cache
    }
    const auto snapshot = store().NewSnapshot();
    const sm::Reader& reader = step % 4 < 2 ? store() : *snapshot;
    for (std::uint64_t at = 0; at < kReadContractKeys;) {
      const std::string lower = Numbered("k", at);
      at += prng.Below(prng.Chance(950'000) ? 20 : 900);
      ExpectTryScanAgrees(reader, model, lower, Numbered("k", at));
      if (const auto value = reader.TryGet(lower)) {
        ASSERT_EQ(*value, model.contains(lower) ? std::optional(model[lower]) : std::nullopt);
      }
    }
    ExpectGetManyAgrees(reader, prng);
  }
}

// A scan, and the rows that it must return.
struct ModelScan {
  std::unique_ptr<sm::Iterator> rows;
  std::vector<std::pair<std::string, std::string>> expected;
  std::size_t next = 0;

  void Step(std::uint64_t count) {
    for (; count > 0 && next < expected.size(); --count, ++next, rows->Next()) {
      ASSERT_TRUE(rows->Valid());
      ASSERT_EQ(rows->key(), expected[next].first);
      ASSERT_EQ(rows->value(), expected[next].second);
    }
    ASSERT_EQ(rows->Valid(), next < expected.size());
  }
};

TEST_P(StateStoreContract, ConcurrentScansOfOneRangeEachSeeTheirOwnSnapshot) {
  Prng prng(2);
  std::map<std::string, std::string> model;
  const auto write = [&](const sm::WriteBatch& batch) {
    ApplyTo(model, batch);
    ASSERT_TRUE(store().Write(batch));
  };
  for (int round = 0; round < 20; ++round) {
    for (int run = 0; run < 10; ++run) write(RandomRun(prng));
    ASSERT_TRUE(Flush());
    Reopen();  // empties the row tables
    std::vector<ModelScan> scans;
    for (int scan = 0; scan < 8; ++scan) {
      const std::string lower = Numbered("k", prng.Below(2) * 100);
      const std::string upper = Numbered("k", kReadContractKeys - prng.Below(2) * 100);
      scans.push_back(
          {store().NewSnapshot()->Scan(lower, upper), {model.lower_bound(lower), model.lower_bound(upper)}});
      sm::WriteBatch change = RandomRun(prng);
      change.changes.resize(std::min<std::size_t>(change.changes.size(), prng.Below(2)));
      write(change);
      if (prng.Chance(100'000)) {
        ASSERT_TRUE(Flush());
      }
    }
    for (std::uint64_t step = 0; step < 300; ++step) scans[prng.Below(scans.size())].Step(prng.Below(200));
    for (ModelScan& scan : scans) scan.Step(kReadContractKeys);
  }
}

TEST_P(StateStoreContract, RowsThatWereJustWrittenNeverBlock) {
  Put("a", "1");
  EXPECT_EQ(store().TryGet("a").value(), "1");
  const auto rows = store().TryScan("", "");
  ASSERT_TRUE(rows->Valid());
  rows->Next();
  EXPECT_FALSE(rows->Valid() || rows->blocked());
}

}  // namespace metasrv::test
