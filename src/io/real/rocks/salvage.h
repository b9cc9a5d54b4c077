#pragma once

#include <functional>
#include <memory>
#include <string>

#include "io/error.h"
#include "sm/store.h"

namespace metasrv::io {

// The readable rows of a corrupt state. Reads skip the others and tell `on_loss` which keys they may lack. The rows may
// be those of an earlier flush, if the files of the last one are lost. Changes nothing on the disk. Not thread-safe.
// Errors: those of OpenDbToRead.
[[nodiscard]] Result<std::shared_ptr<const sm::Reader>> SalvageState(
    const std::string& directory, std::function<void(const std::string& loss)> on_loss);

}  // namespace metasrv::io
