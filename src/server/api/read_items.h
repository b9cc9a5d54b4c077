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

// Wraps `state` for use on a background thread. Once `call` is cancelled, scans of the result end, even a scan that is
// skipping rows without yielding items.
[[nodiscard]] std::shared_ptr<const sm::Reader> UntilCancelled(std::shared_ptr<const sm::Reader> state,
                                                               net::ServerCall& call);

// KeyItems and ListItems produce the items of a read. TryFirst adds the items that the loop can read without blocking,
// up to about `batch_bytes`, and returns whether those were all. Rest returns a function that adds the remaining items
// in the background.

// The items of a get or a multi-get: one for each key.
class KeyItems {
 public:
  KeyItems(const node::ReadResult& view, std::vector<std::string> keys)
      : state_(view.state), now_(view.now), keys_(std::move(keys)) {}

  [[nodiscard]] bool TryFirst(std::size_t batch_bytes, Batch& batch);
  [[nodiscard]] BatchMaker::Make Rest(net::ServerCall& /*call*/) && { return std::move(*this); }
  // Adds the next item or group of items, and returns whether keys remain. Requires: at least one key remains.
  bool operator()(Batch& batch);

 private:
  [[nodiscard]] bool AddGroup(Batch& batch);

  std::shared_ptr<const sm::Snapshot> state_;
  WallMillis now_;
  std::vector<std::string> keys_;
  std::size_t next_ = 0;
  bool is_grouped_ = keys_.size() > api_knobs.group_keys / 2;  // whether keys are looked up in groups
};

// The items of a list: the records whose keys have a prefix.
class ListItems {
 public:
  ListItems(const node::ReadResult& view, std::string prefix, std::optional<std::uint64_t> limit)
      : state_(view.state), now_(view.now), prefix_(std::move(prefix)), left_(limit.value_or(UINT64_MAX)) {}

  [[nodiscard]] bool TryFirst(std::size_t batch_bytes, Batch& batch);
  [[nodiscard]] BatchMaker::Make Rest(net::ServerCall& call) &&;
  bool operator()(Batch& batch);

 private:
  std::shared_ptr<const sm::Snapshot> state_;  // must outlive `scan_`
  WallMillis now_;
  std::string prefix_;
  std::uint64_t left_;                   // the number of items that the limit still allows
  std::optional<std::string> last_key_;  // the last key that TryFirst has added
  std::unique_ptr<sm::PrefixScan> scan_;
};

}  // namespace metasrv::server
