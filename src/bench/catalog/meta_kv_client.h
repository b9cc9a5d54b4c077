#pragma once

#include "bench/catalog/kv_client.h"

namespace metasrv::bench {

class Connection;

// Reads with KvReadV1 (MGetKV, also for one key, and ListKV) and writes with Transaction, as Databend's client does.
class MetaKvClient final : public KvClient {
 public:
  // `connection` outlives this.
  explicit MetaKvClient(Connection& connection) : connection_(connection) {}

  Task<std::vector<Record>> Get(std::vector<std::string> keys) override;
  Task<std::vector<Record>> List(std::string prefix) override;
  Task<std::optional<std::uint64_t>> Commit(Txn txn) override;

 private:
  Task<std::vector<Record>> Read(std::string json);

  Connection& connection_;
};

}  // namespace metasrv::bench
