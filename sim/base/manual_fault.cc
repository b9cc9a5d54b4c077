#include "sim/base/manual_fault.h"

#include <array>
#include <charconv>

namespace metasrv::sim {
namespace {

constexpr std::array<std::string_view, static_cast<std::size_t>(ManualFault::Kind::kCount)> kNames = {
    "crash", "kill", "pause", "cut", "stall", "lead", "remove"};

}  // namespace

std::expected<ManualFault, std::string> ParseManualFault(std::string_view text) {
  const auto wrong = [text] {
    return std::unexpected("an order is <what>:<node>:<microsecond>:<for how many ms>, not " + std::string(text));
  };
  const std::size_t colon = std::min(text.find(':'), text.size());
  std::size_t kind = 0;
  while (kind < kNames.size() && kNames[kind] != text.substr(0, colon)) ++kind;
  std::array<std::int64_t, 3> numbers{};
  const char* at = text.data() + colon;
  const char* end = text.data() + text.size();
  for (std::int64_t& number : numbers) {
    if (at == end || *at != ':') return wrong();
    const auto parsed = std::from_chars(at + 1, end, number);
    if (parsed.ec != std::errc() || number < 0) return wrong();
    at = parsed.ptr;
  }
  if (kind == kNames.size() || at != end) return wrong();
  return ManualFault{static_cast<ManualFault::Kind>(kind), NodeId(static_cast<std::uint64_t>(numbers[0])),
                     Instant() + Duration::Micros(numbers[1]), Duration::Millis(numbers[2])};
}

std::string ToString(const ManualFault& fault) {
  return std::string(kNames[static_cast<std::size_t>(fault.kind)]) + ":" + std::to_string(fault.node.value()) + ":" +
         std::to_string(fault.at.micros()) + ":" + std::to_string(fault.span.millis());
}

}  // namespace metasrv::sim
