#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/ids.h"
#include "io/error.h"
#include "sm/store.h"

namespace metasrv::io {

// Returns a reader for the readable rows of a corrupt state. Reads skip unreadable rows, and report the affected key
// range to `on_loss`. If the files of the last flush are lost, the rows are those of an earlier flush, provided that it
// has applied all entries before `needed_end`. Otherwise they come from ReadLooseTables. Changes nothing on the disk.
// Not thread-safe. Errors: those of OpenDbToRead.
[[nodiscard]] Result<std::shared_ptr<const sm::Reader>> SalvageState(
    const std::string& directory, LogIndex needed_end, std::function<void(const std::string& loss)> on_loss);

}  // namespace metasrv::io
