#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "meta.pb.h"
#include "sm/store.h"

namespace metasrv::server {

// Counts the keys below every directory of the key space, children before parents, the grand total last
// (grpc-api.md §8.3). Produces one item at a time and holds one row and one path.
class KeysLayout {
 public:
  KeysLayout(std::shared_ptr<const sm::Reader> state, const meta::KeysLayoutRequest& request);

  // The next item, or none at the end.
  [[nodiscard]] std::optional<meta::KeysCount> Next();

 private:
  struct Total {
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;
  };
  struct Directory {
    std::size_t slash = 0;  // where its name ends in `path_`
    Total before;
  };

  // Whether `key` is below the deepest open directory. The root is always open.
  [[nodiscard]] bool IsInOpenDirectory(std::string_view key) const;
  // Opens the directories of `key`. Requires: IsInOpenDirectory(key).
  void CountKey(std::string_view key);

  std::shared_ptr<const sm::Reader> state_;
  std::uint32_t depth_max_;  // in segments
  bool counts_bytes_;
  bool has_begun_ = false;  // the scan may block, so that Next opens it
  std::unique_ptr<sm::Iterator> rows_;
  std::vector<Directory> open_;  // from the top down to the directory of the last key
  std::string path_;             // a key below all of them
  Total total_;
};

}  // namespace metasrv::server
