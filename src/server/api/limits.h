#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace metasrv::pb {
class Command;
}  // namespace metasrv::pb

namespace metasrv::server {

// What one request of a client may ask for; generous, against mistakes rather than users. 0: no limit.
struct RequestLimits {
  std::uint64_t key_bytes_max = 64 * 1024;
  std::uint64_t value_bytes_max = 0;  // besides the limit on a message
  std::uint64_t txn_operations_max = 100'000;
  std::uint64_t txn_conditions_max = 100'000;
  std::uint64_t txn_expressions_max = 50'000;
  std::uint64_t txn_branches_max = 10'000;
  std::uint64_t read_keys_max = 500'000;  // of an MGetKV
  std::uint64_t request_bytes_max = 0;    // of a write or of JSON; follows from the memory limits
};

// Why a key or a value of a write is too long, naming limit and remedy; none when all fit. Deletions are never refused
// for the length of a key. The numbers of elements are checked before decoding (input/element_count.h).
[[nodiscard]] std::optional<std::string> WhyTooLarge(const pb::Command& command, const RequestLimits& limits);

}  // namespace metasrv::server
