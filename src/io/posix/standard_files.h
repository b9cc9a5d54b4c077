#pragma once

namespace metasrv::io {

// Occupies the descriptors of stdin, stdout and stderr if the parent has closed them, as `>&-` does in a shell.
// Otherwise the next opened files would get these descriptors, and printed output would be written into them. Reading
// and writing still fail, so a backup to a closed stdout is not lost silently. Requires: called first in `main`.
void ReserveClosedStandardFiles();

}  // namespace metasrv::io
