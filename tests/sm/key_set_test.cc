#include "sm/key_set.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <numeric>
#include <string>
#include <vector>

#include "sm/command_keys.h"
#include "sm/key_order.h"
#include "sm/layout.h"
#include "sm/machine.h"
#include "sm/mem_store.h"
#include "sm/row_codec.h"
#include "tests/sm/random_commands.h"

namespace metasrv::testing {
namespace {

// Generates keys with long common prefixes, and with the bytes 0x00 and 0xff.
rc::Gen<std::string> AnySimilarKey() {
  const auto part = rc::gen::element<std::string>("a", "aaaaaaa", "aaaaaa", std::string(1, '\0'), "\xff");
  return rc::gen::map(rc::gen::resize(5, rc::gen::container<std::vector<std::string>>(part)),
                      [](const auto& parts) { return std::accumulate(parts.begin(), parts.end(), std::string()); });
}

sm::KeySet::Items AnyItems() {
  sm::KeySet::Items items;
  for (int i = *rc::gen::inRange(0, 8); i > 0; --i) items.push_back({*AnySimilarKey(), *rc::gen::inRange(0, 4) == 0});
  return items;
}

RC_GTEST_PROP(AscendingOrder, IsThatOfAStableSort, ()) {
  const auto texts = *rc::gen::container<std::vector<std::string>>(AnySimilarKey());
  const std::vector<std::string_view> keys(texts.begin(), texts.end());
  std::vector<std::size_t> expected(keys.size());
  std::iota(expected.begin(), expected.end(), 0);
  std::ranges::stable_sort(expected, {}, [&](std::size_t position) { return keys[position]; });
  RC_ASSERT(sm::AscendingOrder(keys) == expected);
}

RC_GTEST_PROP(KeySet, AnswersAsAScanOfItsItemsDoes, ()) {
  sm::KeySet::Items items = AnyItems();
  const sm::KeySet::Items more = AnyItems();
  const sm::KeySet merged{sm::KeySet(items), sm::KeySet(more)};
  items.insert(items.end(), more.begin(), more.end());
  for (const std::string& key : *rc::gen::container<std::vector<std::string>>(AnySimilarKey())) {
    const bool contains = std::ranges::any_of(
        items, [&](const auto& item) { return item.is_prefix ? key.starts_with(item.text) : key == item.text; });
    const bool has_longer = std::ranges::any_of(items, [&](const auto& item) { return item.text.starts_with(key); });
    RC_ASSERT(merged.Contains(key) == contains);
    RC_ASSERT(merged.ContainsAnyUnder(key) == (contains || has_longer));
  }
}

RC_GTEST_PROP(WrittenKeys, CoverEveryChangeToAStateWithoutCascadesButTheRemovalOfAnExpiredRecord, ()) {
  sm::MemStore store;
  sm::Machine machine(store);
  LogIndex index;
  for (const pb::Command& command : *rc::gen::container<std::vector<pb::Command>>(AnyCommand())) {
    if (machine.row_counts().with_cascade_ids > 0) break;
    sm::KeySet::Items items;
    sm::AddWrittenKeys(command, items);
    const sm::KeySet written(std::move(items));
    const std::string payload = sm::Serialize(command);
    const sm::LogEntry entry{{Term(1), NodeId(1), std::exchange(index, index.Next())}, payload};
    const auto applied = machine.Apply({&entry, 1});
    for (const sm::Change& change : applied.value().front().changes) {
      const bool has_expired =
          !change.after && change.before->head().expiry_ms.value_or(UINT64_MAX) < command.time_ms();
      RC_ASSERT(has_expired || written.Contains(change.key));
    }
  }
}

}  // namespace
}  // namespace metasrv::testing
