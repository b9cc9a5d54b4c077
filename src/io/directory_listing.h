#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "io/file_system.h"
#include "io/mutex.h"
#include "io/object_store.h"

// Finds the files of a directory store. Names are relative to its root.
namespace metasrv::io {

// Returns the name of an upload's temporary file: "a/b" becomes "a/.b.NUMBER.upload".
[[nodiscard]] std::string TemporaryName(const std::string& name, std::uint64_t number);
// Returns the name of the empty file that hides the object `name` from listings while it is copied into place: "a/b"
// becomes "a/.b.unfinished".
[[nodiscard]] std::string UnfinishedMarkName(const std::string& name);
// Returns the name of the object that `temporary` is to become. Requires: it is a result of TemporaryName.
[[nodiscard]] std::string ObjectOfTemporary(const std::string& temporary);
// Returns the temporary files of the objects whose names begin with `prefix`.
[[nodiscard]] Result<std::vector<std::string>> FindTemporaryFiles(FileSystem& files, const std::string& root,
                                                                  const std::string& prefix);

// Implements ObjectStore::List for a directory. A folder can only be read as a whole, so a listing that pages through a
// large one reads ahead. Thread-safe.
class DirectoryListing {
 public:
  DirectoryListing(FileSystem& files, std::string root) : files_(files), root_(std::move(root)) {}

  [[nodiscard]] Result<std::vector<ObjectInfo>> Page(const std::string& prefix, const std::string& after,
                                                     std::size_t count);

 private:
  // The position after the last page of a large folder, and the objects that were read ahead.
  struct Cursor {
    std::string prefix;
    std::string after;
    std::deque<ObjectInfo> ahead;
    std::size_t batch = 0;  // how many objects the last walk was asked for; 0: there is no cursor
  };

  Cursor Exchange(Cursor cursor);

  FileSystem& files_;
  const std::string root_;
  Mutex mutex_;
  Cursor cursor_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace metasrv::io
