#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/client_api.h"
#include "server/api/item_stream.h"
#include "server/api/knobs.h"
#include "sm/read.h"

namespace metasrv::server {

// `state` for a background thread. Once `call` is cancelled its scans end, also one that yields no item for long.
[[nodiscard]] std::shared_ptr<const sm::Reader> UntilCancelled(std::shared_ptr<const sm::Reader> state,
                                                               net::ServerCall& call);

// The items of a read. TryFirst makes those that the loop can read without blocking, about `batch_bytes` at most, and
// returns whether that was all. Rest makes the others.

// One item for each key.
class KeyItems {
 public:
  KeyItems(const node::ReadResult& view, std::vector<std::string> keys)
      : state_(view.state), now_(view.now), keys_(std::move(keys)) {}

  [[nodiscard]] bool TryFirst(std::size_t batch_bytes, Batch& batch);
  [[nodiscard]] BatchMaker::Make Rest(net::ServerCall& /*call*/) && { return std::move(*this); }
  // Requires: a key is left.
  bool operator()(Batch& batch);

 private:
  [[nodiscard]] bool AddGroup(Batch& batch);

  std::shared_ptr<const sm::Snapshot> state_;
  WallMillis now_;
  std::vector<std::string> keys_;
  std::size_t next_ = 0;
  bool is_grouped_ = keys_.size() > api_knobs.group_keys / 2;
};

// The records with a prefix.
class ListItems {
 public:
  ListItems(const node::ReadResult& view, std::string prefix, std::optional<std::uint64_t> limit)
      : state_(view.state), now_(view.now), prefix_(std::move(prefix)), left_(limit.value_or(UINT64_MAX)) {}

  [[nodiscard]] bool TryFirst(std::size_t batch_bytes, Batch& batch);
  [[nodiscard]] BatchMaker::Make Rest(net::ServerCall& call) &&;
  bool operator()(Batch& batch);

 private:
  std::shared_ptr<const sm::Snapshot> state_;  // outlives the scan of it
  WallMillis now_;
  std::string prefix_;
  std::uint64_t left_;
  std::optional<std::string> last_key_;  // that TryFirst has made
  std::unique_ptr<sm::PrefixScan> scan_;
};

}  // namespace metasrv::server
