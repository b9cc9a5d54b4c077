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
  std::optional<WallMillis> modified;  // by the clock of the store; a copy may have the time of the copying
};

enum class ObjectAccess : std::uint8_t { kRead, kWrite };

// An object that is written in pieces and stays invisible until it is complete. Used by one thread at a time. After an
// error only Abort may be called. The destructor never blocks: it leaves the pieces to ObjectStore::AbortUploads.
class ObjectUpload {
 public:
  virtual ~ObjectUpload() = default;
  // Pieces may have any size. The upload buffers a bounded amount.
  [[nodiscard]] virtual Result<void> Append(std::string_view bytes) = 0;
  // As ObjectStore::Put of all pieces.
  [[nodiscard]] virtual Result<void> Complete() = 0;
  [[nodiscard]] virtual Result<void> Abort() = 0;
};

// Every store refuses a name with a component that is empty or begins with a dot, or with a control character.
[[nodiscard]] Result<void> CheckObjectName(std::string_view name);

// A bucket, or a directory that serves as one. Thread-safe. Every call may block for a bounded time, so none belongs on
// an event loop. Names are relative to the store's URL; "/" separates their components.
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

  // `bytes` from `offset` on; fewer only at the end of the object, and none behind it.
  [[nodiscard]] virtual Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) = 0;
  // The first `count` objects whose names begin with `prefix` and are greater than `after`, in byte order; fewer only
  // if there are no more. A call that continues at the last name of the call before it belongs to the same listing,
  // which may miss changes made since its first call.
  [[nodiscard]] virtual Result<std::vector<ObjectInfo>> List(const std::string& prefix, const std::string& after,
                                                             std::size_t count) = 0;
  // An absent object is no error.
  [[nodiscard]] virtual Result<void> Delete(const std::string& name) = 0;

  // Whether a deletion has left a delete marker, as in a bucket with versioning. Listings then pay for what is deleted.
  [[nodiscard]] virtual bool leaves_markers() const { return false; }

  // None: the store cannot tell. A bucket never can, because it may check its quota against an old measurement.
  [[nodiscard]] virtual std::optional<std::uint64_t> FreeBytes() { return std::nullopt; }

  // For shutdown: calls that wait for the network fail promptly, now and from now on. Never blocks.
  virtual void Cancel() = 0;

  // A hint: the caller will get `names` in this order, or stop early. Replaces the previous one.
  virtual void Prefetch(std::vector<std::string> /*names*/) {}
};

}  // namespace metasrv::io
