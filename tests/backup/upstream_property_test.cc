#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "tests/backup/random_records.h"
#include "tests/backup/upstream_lines.h"

namespace metasrv::backup {
namespace {

RC_GTEST_PROP(Upstream, EveryBackupSurvivesARoundTripThroughUpstreamFiles, ()) {
  const Lines backup = AnyDocument();
  const sim::UpstreamShape shape{.records_per_file = 1 + static_cast<std::size_t>(Below(12)),
                                 .rows_per_block = 1 + static_cast<std::size_t>(Below(12)),
                                 .removed_entries = static_cast<std::size_t>(Below(3))};
  const sim::UpstreamFiles files = sim::UpstreamDirectoryOf(backup, shape);
  RC_ASSERT(ErrorOf(files) == "");
  RC_ASSERT(LinesOf(files) == backup);
}

}  // namespace
}  // namespace metasrv::backup
