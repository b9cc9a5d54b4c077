#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/ids.h"
#include "io/error.h"
#include "sm/store.h"

namespace metasrv::io {

// The readable rows of a corrupt state. Reads skip the others and tell `on_loss` which keys they may lack. The rows may
// be those of an earlier flush, if the files of the last one are lost, as long as it has `needed_end` entries;
// otherwise they are those of ReadLooseTables. Changes nothing on the disk. Not thread-safe. Errors: those of
// OpenDbToRead.
[[nodiscard]] Result<std::shared_ptr<const sm::Reader>> SalvageState(
    const std::string& directory, LogIndex needed_end, std::function<void(const std::string& loss)> on_loss);

}  // namespace metasrv::io
