#pragma once

#include <memory>
#include <ostream>

#include "io/object_store.h"

namespace metasrv::ctl {

// Wraps `store` with the prefetching and retries that the tool uses for archives. `warnings` must outlive the result.
[[nodiscard]] std::unique_ptr<io::ObjectStore> WithPrefetchAndRetries(std::unique_ptr<io::ObjectStore> store,
                                                                      std::ostream& warnings);

}  // namespace metasrv::ctl
