#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "backup/archive/object_reader.h"
#include "sm/store.h"

// The request ids that a state remembers (sm/dedup.h). The V004 format lacks them, and a replay needs them: it would
// apply a retried write twice if the full backup lies between the two attempts. The same object has the expiry rows
// that an import would not reproduce (ArchivedExpiry).
namespace metasrv::archive {

class RequestsEncoder {
 public:
  // `state` is frozen, and outlives this.
  explicit RequestsEncoder(const sm::Reader& state) : state_(state) {}
  // Reads about `bytes` of rows, and appends their records to `content`. False after the last one.
  [[nodiscard]] bool Next(std::size_t bytes, std::string& content);

 private:
  const sm::Reader& state_;
  std::unique_ptr<sm::Iterator> places_;
  std::unique_ptr<sm::Iterator> expiries_;
};

// Gives the object's rows to `write`, in bounded batches; the requests are consistent whatever it holds. Returns the
// state hash after them, from `state_hash` before. Errors: those of `reader` and of `write`.
[[nodiscard]] io::Result<std::uint64_t> ReadRequests(ObjectReader& reader, std::uint64_t state_hash,
                                                     const std::function<io::Result<void>(sm::WriteBatch)>& write);

}  // namespace metasrv::archive
