#include "stores/state/state_layers.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace metasrv::stores {
namespace {

// An engine snapshot without visible rows. A real engine's seek takes as long as it has invisible ones to skip.
class InvisibleRows final : public FrozenRows {
 public:
  InvisibleRows() : FrozenRows(1) {}

  [[nodiscard]] std::optional<std::string> Get(std::string_view, ReadMode) const override { return std::nullopt; }
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view) const override {
    return std::nullopt;
  }
  [[nodiscard]] std::unique_ptr<RowCursor> Scan(std::string_view, std::string_view, ReadMode) const override {
    ++seeks_;
    return nullptr;
  }
  void HintTombstones(std::string_view) const override {}

  [[nodiscard]] int seeks() const { return seeks_; }

 private:
  mutable int seeks_ = 0;
};

TEST(StateChunk, SkipsTheEnginesInvisibleRowsOncePerScanAndSnapshot) {
  const auto table = std::make_shared<RowTable>(4096);
  for (char key = 'a'; key <= 'z'; ++key) table->Put({&key, 1}, "value", 1);
  for (const std::string_view upper : {"", "zz"}) {
    const auto first = std::make_shared<InvisibleRows>();
    const auto second = std::make_shared<InvisibleRows>();
    std::string keys;
    std::unique_ptr<StateChunk> chunk;
    do {
      const StateLayers layers{{table}, keys.size() < 13 ? first : second};
      chunk = std::make_unique<StateChunk>(layers, 1, chunk ? *chunk->next() : "", upper, 1, ReadMode::kBlocking,
                                           chunk.get());
      keys += chunk->key(0);
    } while (chunk->next());
    EXPECT_EQ(keys, "abcdefghijklmnopqrstuvwxyz");
    EXPECT_EQ(first->seeks(), 1);
    EXPECT_EQ(second->seeks(), 1);
  }
}

}  // namespace
}  // namespace metasrv::stores
