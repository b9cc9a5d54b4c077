#pragma once

#include <functional>
#include <memory>
#include <string>

#include "io/error.h"
#include "sm/store.h"

namespace metasrv::io {

// The rows in the tables of a state that has no usable MANIFEST. That file alone orders the tables, so the rows' own
// sequence numbers decide between versions, and no deletion in one table hides a row of another. The state hash shows
// whether that has changed anything; `on_loss` is told if so. Changes nothing on the disk. Not thread-safe.
// Errors: kIo, kNotFound.
[[nodiscard]] Result<std::shared_ptr<const sm::Reader>> ReadLooseTables(
    const std::string& directory, std::function<void(const std::string& loss)> on_loss);

}  // namespace metasrv::io
