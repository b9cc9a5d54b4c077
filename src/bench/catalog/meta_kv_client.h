#pragma once

#include "bench/catalog/kv_client.h"

namespace metasrv::bench {

class Connection;

// The KvClient for a meta server. Like Databend's client, it reads with KvReadV1 (MGetKV, also for a single key, and
// ListKV) and writes with Transaction.
class MetaKvClient final : public KvClient {
 public:
  // `connection` must outlive this object.
  explicit MetaKvClient(Connection& connection) : connection_(connection) {}

  Task<std::vector<Record>> Get(std::vector<std::string> keys) override;
  Task<std::vector<Record>> List(std::string prefix) override;
  Task<std::optional<std::uint64_t>> Commit(Txn txn) override;

 private:
  Task<std::vector<Record>> Read(std::string json);

  Connection& connection_;
};

}  // namespace metasrv::bench
