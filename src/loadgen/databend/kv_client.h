#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/time.h"
#include "loadgen/spawn.h"

namespace metasrv::loadgen {

struct Record {
  std::string key;
  std::string value;
  std::uint64_t seq = 0;  // the sequence number; 0 if the key does not exist
};

// A transaction. If all conditions hold, it runs `puts` and `deletes`. Otherwise it reads the keys in `else_gets`.
struct Txn {
  struct SeqEquals {
    std::string key;
    std::uint64_t seq = 0;
  };
  struct Put {
    std::string key;
    std::string value;
    Duration ttl{};  // zero if the record does not expire
  };

  std::vector<SeqEquals> conditions;
  std::vector<Put> puts;
  std::vector<std::string> deletes;
  std::vector<std::string> else_gets;
};

// The calls that a Databend query node makes for its catalog. The benchmarks implement them for a meta server and for
// etcd. Reads are linearizable. All calls co_await Abort if they fail.
class KvClient {
 public:
  virtual ~KvClient() = default;
  // Returns one record for each key, in the order of the keys.
  virtual Task<std::vector<Record>> Get(std::vector<std::string> keys) = 0;
  virtual Task<std::vector<Record>> List(std::string prefix) = 0;
  // Returns the sequence number of the first put (0 if there is no put), or nullopt if a condition did not hold.
  virtual Task<std::optional<std::uint64_t>> Commit(Txn txn) = 0;
};

}  // namespace metasrv::loadgen
