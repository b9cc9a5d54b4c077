#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "io/file_system.h"
#include "sm/persistent_map.h"
#include "stores/state/row_key.h"

namespace metasrv::io {

// All rows of a SimEngine at one moment. A copy is cheap and does not change with the original.
struct SimEngineImage {
  std::map<stores::Generation, sm::PersistentMap> generations;

  [[nodiscard]] const sm::PersistentMap& RowsOf(stores::Generation generation) const;
  [[nodiscard]] stores::Generation CurrentGeneration() const;
  // The state that a store opened on this image shows.
  [[nodiscard]] const sm::PersistentMap& CurrentRows() const { return RowsOf(CurrentGeneration()); }
};

// The images of all engines of one simulated world, by number. A state directory has one file, CURRENT, which holds an
// image's number. So the file system decides which image survives a power failure, and a renamed or copied directory
// keeps its state.
class SimEngineImages {
 public:
  using Number = std::uint64_t;

  [[nodiscard]] Number Add(SimEngineImage image);
  // The reference is valid as long as this object. Requires: Add has returned `number`.
  [[nodiscard]] const SimEngineImage& At(Number number) const;

  // Returns the path of the file CURRENT in `directory`.
  [[nodiscard]] static std::string PathIn(const std::string& directory);
  // Returns the content of CURRENT for `number`. Overwriting that content is atomic, even with short writes.
  [[nodiscard]] static std::string Encode(Number number);
  // Reads the image number from the file CURRENT in `directory`. Errors: kNotFound, kCorrupt, kIo.
  [[nodiscard]] Result<Number> Read(FileSystem& files, const std::string& directory) const;

 private:
  std::deque<SimEngineImage> images_;
};

}  // namespace metasrv::io
