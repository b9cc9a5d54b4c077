#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/time.h"
#include "io/error.h"

namespace metasrv::io {

struct ObjectInfo {
  std::string name;
  std::uint64_t size = 0;
  std::optional<WallMillis> modified;  // by the store's clock; a copied object may show the time of the copy
};

enum class ObjectAccess : std::uint8_t { kRead, kWrite };

// An object that is written in chunks and stays invisible until it is complete. Used by one thread at a time. After an
// error only Abort may be called. The destructor never blocks: it leaves the uploaded chunks to
// ObjectStore::AbortUploads.
class ObjectUpload {
 public:
  virtual ~ObjectUpload() = default;
  // Appends a chunk of any size. The upload buffers only a bounded amount.
  [[nodiscard]] virtual Result<void> Append(std::string_view bytes) = 0;
  // Has the effect of ObjectStore::Put with all the appended chunks.
  [[nodiscard]] virtual Result<void> Complete() = 0;
  [[nodiscard]] virtual Result<void> Abort() = 0;
};

// Rejects a name that has a control character, or a component that is empty or begins with a dot. Every store applies
// this check.
[[nodiscard]] Result<void> CheckObjectName(std::string_view name);

// The storage of the backup archive: a bucket, or a directory that serves as one. Thread-safe. Every call may block for
// a bounded time, so none may run on an event loop. Names are relative to the store's URL; "/" separates their
// components.
//
// A write is atomic, and is durable and visible to every read and listing when it returns. A write or a deletion that
// has failed may still take effect, also later and more than once.
//
// Errors name the call, the object, the cause and, if there is one, the remedy; never a secret. kNotFound: the object
// is absent. kNoSpace: the store is full. kIo: everything else, an absent bucket included.
class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // Replaces an object of the same name.
  [[nodiscard]] virtual Result<void> Put(const std::string& name, std::string_view bytes) = 0;
  [[nodiscard]] virtual Result<std::unique_ptr<ObjectUpload>> BeginUpload(const std::string& name) = 0;
  // Discards the unfinished uploads whose names begin with `prefix`, those of other processes too.
  [[nodiscard]] virtual Result<void> AbortUploads(const std::string& prefix) = 0;

  // Returns `bytes` bytes from `offset` on. Returns fewer only at the end of the object, and none if `offset` is past
  // the end.
  [[nodiscard]] virtual Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) = 0;
  // Returns the first `count` objects whose names begin with `prefix` and are greater than `after`, in byte order;
  // fewer only if there are no more. A call whose `after` is the last name of the previous call continues that listing,
  // and may miss changes made since the listing began.
  [[nodiscard]] virtual Result<std::vector<ObjectInfo>> List(const std::string& prefix, const std::string& after,
                                                             std::size_t count) = 0;
  // Deleting an absent object is not an error.
  [[nodiscard]] virtual Result<void> Delete(const std::string& name) = 0;

  // Whether a deletion has left a delete marker, as in a bucket with versioning. Deleted objects then still slow down
  // listings.
  [[nodiscard]] virtual bool leaves_delete_markers() const { return false; }

  // Returns the free space, or nullopt if the store cannot measure it. A bucket never can, because it may check its
  // quota against an old measurement.
  [[nodiscard]] virtual std::optional<std::uint64_t> FreeBytes() { return std::nullopt; }

  // For shutdown: makes running and future calls that wait for the network fail promptly. Never blocks.
  virtual void Cancel() = 0;

  // Hints that the caller will Get `names` in this order, or stop early. Replaces the previous hint.
  virtual void Prefetch(std::vector<std::string> /*names*/) {}
};

}  // namespace metasrv::io
