#pragma once

#include <ranges>
#include <string>
#include <utility>

#include "backup/export/exporter.h"
#include "backup/upstream/upstream.h"
#include "sim/upstream/upstream_writer.h"
#include "tests/backup/directory.h"

namespace metasrv::backup {

// Returns the error from reading an upstream data directory, or an empty string if the read succeeds.
inline std::string ErrorOf(const sim::UpstreamFiles& files) {
  const auto data = ReadUpstream(sim::MemFolder(files.log), sim::MemFolder(files.snapshots), io::DieOfFailedRead);
  return data ? "" : data.error().detail;
}

// Returns the backup lines of an upstream data directory, or no lines if the directory cannot be read.
inline Lines LinesOf(const sim::UpstreamFiles& files) {
  auto data = ReadUpstream(sim::MemFolder(files.log), sim::MemFolder(files.snapshots), io::DieOfFailedRead);
  if (!data) return {};
  return std::ranges::to<Lines>(
      ExportLines({data->log.node_id.value_or(NodeId()), data->log.hard_state, data->log.committed, data->log.purged,
                   std::move(data->entries), data->state}));
}

}  // namespace metasrv::backup
