#pragma once

#include <cstdint>

#include "loadgen/databend/kv_client.h"

namespace metasrv::loadgen {

class Connection;

// How Databend's client reads: since 1.2.981 with KvGetMany and KvList, and before that with KvReadV1 (MGetKV and
// ListKV). Both use a multi-get also for a single key.
enum class ReadApi : std::uint8_t { kKvGetMany, kKvReadV1 };

// The KvClient for a meta server. Like Databend's client, it writes with Transaction.
class MetaKvClient final : public KvClient {
 public:
  // `connection` must outlive this object.
  MetaKvClient(Connection& connection, ReadApi reads) : connection_(connection), reads_(reads) {}

  Task<std::vector<Record>> Get(std::vector<std::string> keys) override;
  Task<std::vector<Record>> List(std::string prefix) override;
  Task<std::optional<std::uint64_t>> Commit(Txn txn) override;

 private:
  Connection& connection_;
  const ReadApi reads_;
};

}  // namespace metasrv::loadgen
