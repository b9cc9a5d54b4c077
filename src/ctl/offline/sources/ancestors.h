#pragma once

#include <vector>

#include "ctl/offline/sources/open_archive.h"

namespace metasrv::ctl {

// Returns `last`, preceded by the intervals from which its cluster was restored, as far as the archive has them and
// their keys are given. Each of those ends with the entry that the restore took over, so it lacks the discarded writes.
// All are extended across changes of the encryption key.
[[nodiscard]] io::Result<std::vector<archive::Interval>> LineageUpTo(const OpenArchive& from,
                                                                     const archive::Interval& last);

}  // namespace metasrv::ctl
