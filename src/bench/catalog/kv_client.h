#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bench/task.h"
#include "common/time.h"

namespace metasrv::bench {

struct Record {
  std::string key;
  std::string value;
  std::uint64_t seq = 0;  // 0: there is no such record
};

struct Txn {
  struct SeqEquals {
    std::string key;
    std::uint64_t seq = 0;
  };
  struct Put {
    std::string key;
    std::string value;
    Duration ttl{};  // zero: the record does not expire
  };

  std::vector<SeqEquals> conditions;
  std::vector<Put> puts;
  std::vector<std::string> deletes;
  std::vector<std::string> else_gets;
};

// The calls that a Databend query node makes for its catalog. Reads are linearizable. All throw OperationFailed.
class KvClient {
 public:
  virtual ~KvClient() = default;
  // One record for each key, in the order of the keys.
  virtual Task<std::vector<Record>> Get(std::vector<std::string> keys) = 0;
  virtual Task<std::vector<Record>> List(std::string prefix) = 0;
  // The seq of the first put (0 without a put); none if a condition did not hold.
  virtual Task<std::optional<std::uint64_t>> Commit(Txn txn) = 0;
};

}  // namespace metasrv::bench
