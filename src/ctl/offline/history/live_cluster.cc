#include "ctl/offline/history/live_cluster.h"

#include <ranges>

#include "common/result.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kKeysPerRead = 1'000;

}  // namespace

CommandResult LiveCluster::ReadEach(std::span<const std::string_view> keys, const OnRecord& on_record) {
  for (const auto batch : std::views::chunk(keys, kKeysPerRead)) {
    auto next = batch.begin();
    RETURN_IF_ERROR(Read({batch.begin(), batch.end()}, [&](const meta::StreamItem& item) -> CommandResult {
      if (next == batch.end() || item.key() != *next++) return std::unexpected("the node has answered for another key");
      on_record(item.key(), item.has_value() ? &item.value() : nullptr);
      return {};
    }));
    if (next != batch.end()) return std::unexpected("the node has not answered for every key");
  }
  return {};
}

}  // namespace metasrv::ctl
