#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "archive/bucket.h"

// Deleting the beginning of a history, or all of it: for a leader's retention and for `backup prune`. Both block.
namespace metasrv::archive {

struct Expired {
  // Full backups come first, so that an interruption leaves none without the log that follows it.
  std::vector<std::string> names;
  std::uint64_t bytes = 0;
  bool has_more = false;
  std::optional<HistoryId> ends;  // they are the last objects of this history
};

// Up to `count_max` objects that no restore from the full backup at `kept` on needs. Without `kept`: any object.
[[nodiscard]] io::Result<Expired> ListExpired(io::ObjectStore& store, const HistoryId& history,
                                              const std::optional<Mark>& kept, std::size_t count_max);

[[nodiscard]] io::Result<void> Delete(io::ObjectStore& store, const Expired& expired,
                                      const std::function<void()>& on_deleted = {});

}  // namespace metasrv::archive
