#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "client/meta_client.h"
#include "common/prng.h"
#include "common/time.h"
#include "loadgen/spawn.h"

namespace metasrv::loadgen {

class Connection;

// One call as it goes to the server.
struct Call {
  const char* method = nullptr;     // "/package.Service/Method"; lives as long as the program
  std::string request;              // serialized
  bool is_stream = false;           // the reply is a stream of any length; false: exactly one message
  std::size_t reply_bytes_min = 0;  // a shorter reply (of all messages together) counts as an error
};

// Sizes and counts that the operations share.
struct WorkloadOptions {
  std::string rpc;         // name of the operation
  std::string parameters;  // JSON object, or empty
  std::uint64_t prefix = 0;
  std::uint64_t key_count = 10000;
  std::size_t key_size = 32;
  std::size_t value_size = 256;
  std::uint64_t workers = 1;
};

// Where calls go, and how long one may take.
struct CallTarget {
  std::shared_ptr<client::MetaClient> client;
  Duration timeout;
};

// What the workers do. Immutable, hence thread-safe.
class Workload {
 public:
  virtual ~Workload() = default;
  // An operation blocks: each worker gets a thread of its own and calls Perform.
  [[nodiscard]] virtual bool is_composite() const { return false; }
  // An operation is a chain of dependent calls: the workers call Chain on their event loop.
  [[nodiscard]] virtual bool is_chained() const { return false; }
  // The call for operation `number` (from 0) of worker `worker` (from 1). Random choices come from `random`. Requires:
  // neither is_composite() nor is_chained().
  [[nodiscard]] virtual Call Make(std::uint64_t worker, std::uint64_t number, Prng& random) const;
  // The calls of one operation. Requires: is_chained().
  virtual Task<> Chain(std::uint64_t worker, std::uint64_t number, Prng& random, Connection& connection) const;
  // Runs one operation to its end. Errors: why it failed. Requires: is_composite().
  [[nodiscard]] virtual std::expected<void, std::string> Perform(std::uint64_t worker, std::uint64_t number,
                                                                 const CallTarget& target) const;
  // Pause of a worker between two operations.
  [[nodiscard]] virtual Duration pause() const { return {}; }
  // Operations per worker when the workload itself has an end; 0: none.
  [[nodiscard]] virtual std::uint64_t operations() const { return 0; }
};

// An API that can be put under load.
struct Protocol {
  bool logs_in = false;  // with the handshake of the meta service
  // Errors: an unknown name or bad parameters, for the operator.
  std::expected<std::unique_ptr<Workload>, std::string> (*make)(const WorkloadOptions& options);
};

// Key number `number` of `options`: "<prefix>-00..0<number>", filled with zeros up to key_size.
[[nodiscard]] std::string NumberedKey(const WorkloadOptions& options, std::uint64_t number);
// `size` bytes that do not compress to nothing.
[[nodiscard]] std::string RandomValue(std::size_t size, Prng& random);

}  // namespace metasrv::loadgen
