#pragma once

namespace metasrv::io {

// Keeps the numbers of standard files that the parent has closed, as `>&-` does in a shell. The next files that the
// process opens would get them otherwise, and what it prints would end in these. Reading and writing fails as before,
// so that no backup goes nowhere unnoticed. Requires: called first in `main`.
void ReserveClosedStandardFiles();

}  // namespace metasrv::io
