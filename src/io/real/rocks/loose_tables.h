#pragma once

#include <functional>
#include <memory>
#include <string>

#include "io/error.h"
#include "sm/store.h"

namespace metasrv::io {

// Salvages the rows from the SST files of a state that has no usable MANIFEST. Only the MANIFEST orders the files, so
// each record's own sequence number decides between its versions, and a tombstone in one file hides no row of another.
// If the state hash shows that the result differs from the original, `on_loss` is called. Changes nothing on the disk.
// Not thread-safe. Errors: kIo, kNotFound.
[[nodiscard]] Result<std::shared_ptr<const sm::Reader>> ReadLooseTables(
    const std::string& directory, std::function<void(const std::string& loss)> on_loss);

}  // namespace metasrv::io
