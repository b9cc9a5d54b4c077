#include "loadgen/workload.h"

#include <cstring>

namespace metasrv::loadgen {

Call Workload::Make(std::uint64_t, std::uint64_t, Prng&) const { return {}; }

Task<> Workload::Chain(std::uint64_t, std::uint64_t, Prng&, Connection&) const {
  co_await Abort("the operation is not a chain of calls");
}

std::expected<void, std::string> Workload::Perform(std::uint64_t, std::uint64_t, const CallTarget&) const {
  return std::unexpected("the operation is a single call");
}

std::string NumberedKey(const WorkloadOptions& options, std::uint64_t number) {
  std::string key = std::to_string(options.prefix) + "-";
  const std::string digits = std::to_string(number);
  if (key.size() + digits.size() < options.key_size) key.append(options.key_size - key.size() - digits.size(), '0');
  return key + digits;
}

std::string RandomValue(std::size_t size, Prng& random) {
  constexpr std::uint64_t kEachByte = 0x0101'0101'0101'0101;
  std::string value(size + sizeof(std::uint64_t), '\0');
  for (std::size_t at = 0; at < size; at += sizeof(std::uint64_t)) {
    const std::uint64_t letters = (random.Next() & 63 * kEachByte) + '!' * kEachByte;
    std::memcpy(&value[at], &letters, sizeof letters);
  }
  value.resize(size);
  return value;
}

}  // namespace metasrv::loadgen
