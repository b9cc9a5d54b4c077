#pragma once

#include <string>
#include <utility>

#include "backup/file/export/exporter.h"
#include "backup/file/upstream/upstream.h"
#include "sim/upstream/upstream_writer.h"
#include "tests/backup/directory.h"

namespace metasrv::backup {

// Why a directory of databend-meta can not be read; empty: it can.
inline std::string ErrorOf(const sim::UpstreamFiles& files) {
  const auto data = ReadUpstream(sim::MemFolder(files.log), sim::MemFolder(files.snapshots), io::DieOfFailedRead);
  return data ? "" : data.error().detail;
}

// The backup of a directory of databend-meta; no lines when it can not be read.
inline Lines LinesOf(const sim::UpstreamFiles& files) {
  Lines lines;
  auto data = ReadUpstream(sim::MemFolder(files.log), sim::MemFolder(files.snapshots), io::DieOfFailedRead);
  if (!data) return lines;
  Exporter exporter({data->log.node_id.value_or(NodeId()), data->log.hard_state, data->log.committed, data->log.purged,
                     std::move(data->entries), data->state});
  for (std::string line; exporter.Next(&line);) lines.push_back(line);
  return lines;
}

}  // namespace metasrv::backup
