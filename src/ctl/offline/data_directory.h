#pragma once

#include "ctl/offline/offline.h"
#include "stores/backend.h"

namespace metasrv::ctl {

// Opens the data directories of stopped nodes with the stores of `backend`.
[[nodiscard]] OpenDirectory DirectoryOpener(stores::Backend backend);

}  // namespace metasrv::ctl
