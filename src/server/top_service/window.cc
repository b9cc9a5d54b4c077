#include "server/top_service/window.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <unordered_map>
#include "server/knobs.h"

namespace metasrv::server::top {
namespace {

void AddPayload(const Stats& stats, Row& row) { row.stats.Merge(stats); }

void AddPayload(const Window::KeyStats& key, Row& row) {
  row.stats.Merge(key.stats);
  for (const auto& client : key.clients.entries()) row.clients[client.name] += client.count;
}

// Returns the rows with the highest counts over all windows. It ranks by count first and merges only the chosen rows,
// because merging is the costly part.
template <class Sketch>
Table HeaviestRows(std::span<const Window* const> windows, Sketch Window::*sketch) {
  std::unordered_map<std::string_view, std::uint64_t> counts;
  for (const Window* window : windows) {
    for (const auto& entry : (window->*sketch).entries()) counts[entry.name] += entry.count;
  }
  std::vector<std::pair<std::string_view, std::uint64_t>> ranked(counts.begin(), counts.end());
  const auto end = ranked.begin() + static_cast<std::ptrdiff_t>(std::min(ranked.size(), Summary::kRowsMax));
  std::partial_sort(ranked.begin(), end, ranked.end(), [](const auto& a, const auto& b) {
    return a.second != b.second ? a.second > b.second : a.first < b.first;
  });
  Table table;
  for (const auto& [name, count] : std::span(ranked.begin(), end)) table[std::string(name)].count = count;
  for (const Window* window : windows) {
    for (const auto& entry : (window->*sketch).entries()) {
      if (const auto row = table.find(entry.name); row != table.end()) AddPayload(entry.payload, row->second);
    }
  }
  return table;
}

void AddCallTotals(const Window& window, Table& table) {
  for (std::size_t name = 0; name < window.calls.size(); ++name) {
    const Window::CallTotal& total = window.calls[name];
    if (total.count == 0 && total.stats.sent_bytes == 0) continue;
    Row& row = table[CallText(static_cast<CallName>(name))];
    row.count += total.count;
    row.stats.Merge(total.stats);
  }
}

}  // namespace

const char* CallText(CallName name) {
  static constexpr std::array kTexts = {"get",   "mget",   "list",      "upsert", "transaction",
                                        "watch", "export", "handshake", "other"};
  static_assert(kTexts.size() == std::to_underlying(CallName::kOther) + 1);
  return kTexts[std::to_underlying(name)];
}

void Window::Reset(Instant now) {
  begin = now;
  is_sampled = false;
  calls = {};
  clients.Clear();
  prefixes.Clear();
  keys.Clear();
  failed_conditions.Clear();
  slowest.clear();
}

void Window::AddSlow(TimedCall slow) {
  if (slowest.size() == knobs.top_slowest_max) slowest.pop_back();
  const auto faster =
      std::ranges::find_if(slowest, [&](const TimedCall& one) { return one.call.took < slow.call.took; });
  slowest.insert(faster, std::move(slow));
}

Summary Summarize(std::span<const Window* const> windows, Instant now, WallMillis wall_now) {
  Summary summary;
  for (const Window* window : windows) {
    summary.span = std::max(summary.span, now - window->begin);
    summary.is_sampled |= window->is_sampled;
    AddCallTotals(*window, summary.calls);
    for (const auto& [ended, call] : window->slowest) {
      const auto age = static_cast<std::uint64_t>((now - ended).millis());
      summary.slowest.emplace_back(call).ended = WallMillis(wall_now.value() - age);
    }
  }
  std::ranges::sort(summary.slowest, std::greater(), &SlowCall::took);
  summary.slowest.resize(std::min(summary.slowest.size(), knobs.top_slowest_max));
  summary.clients = HeaviestRows(windows, &Window::clients);
  summary.prefixes = HeaviestRows(windows, &Window::prefixes);
  summary.keys = HeaviestRows(windows, &Window::keys);
  summary.failed_conditions = HeaviestRows(windows, &Window::failed_conditions);
  return summary;
}

}  // namespace metasrv::server::top
