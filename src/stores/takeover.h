#pragma once

#include <expected>
#include <functional>
#include <string>

#include "backup/file/upstream/upstream.h"
#include "common/ids.h"
#include "io/real/data_dir.h"
#include "stores/backend.h"

namespace metasrv::stores {

// Reads what databend-meta has left in a directory, in place. Requires: directory.is_upstream().
// Errors: those of backup::ReadUpstream.
[[nodiscard]] std::expected<backup::UpstreamData, io::Error> ReadUpstreamData(const io::DataDir& directory,
                                                                              const backup::OnReadFailure& on_failure);

// For the operator. Called on any thread.
struct Messages {
  std::function<void(const std::string& line)> info;
  std::function<void(const std::string& line)> warn;
};

// Makes this program's own files of what upstream has left; a crash at any moment leaves either, whole. Upstream's
// files stay, in DataSwap::upstream_files(), and those of earlier conversions are set aside. `id` is for a node that
// never was given one. Requires: directory.is_upstream().
// Errors: kNoSpace; those of backup::ReadUpstream and of the stores.
[[nodiscard]] std::expected<void, io::Error> ConvertUpstreamData(const Backend& backend, io::DataDir& directory,
                                                                 NodeId id, const Messages& messages);

// Warns if an earlier release has left upstream's files in several folders. Errors: kIo.
[[nodiscard]] std::expected<void, io::Error> WarnOfNumberedUpstreamFiles(const io::DataDir& directory,
                                                                         const Messages& messages);

}  // namespace metasrv::stores
