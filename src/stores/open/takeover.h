#pragma once

#include <expected>
#include <functional>
#include <string>

#include "backup/upstream/upstream.h"
#include "common/ids.h"
#include "stores/backend.h"
#include "stores/directory/data_dir.h"

namespace metasrv::stores {

// Reads the files that upstream has left in `directory`, in place. Requires: directory.is_upstream().
// Errors: those of backup::ReadUpstream.
[[nodiscard]] std::expected<backup::UpstreamData, io::Error> ReadUpstreamData(const DataDir& directory,
                                                                              const backup::OnReadFailure& on_failure);

// Callbacks that report lines to the operator. They may be called on any thread.
struct Messages {
  std::function<void(const std::string& line)> info;
  std::function<void(const std::string& line)> warn;
};

// Converts upstream's files into this program's format. A crash at any moment leaves one of the two complete.
// Upstream's files are kept in DataSwap::upstream_files(), and those of earlier conversions are set aside. `id` is used
// if the files record no node id. Requires: directory.is_upstream().
// Errors: kNoSpace; those of backup::ReadUpstream and of the stores.
[[nodiscard]] std::expected<void, io::Error> ConvertUpstreamData(const Backend& backend, DataDir& directory, NodeId id,
                                                                 const Messages& messages);

// Warns if an earlier release has left upstream's files in several folders. Errors: kIo.
[[nodiscard]] std::expected<void, io::Error> WarnOfNumberedUpstreamFiles(const DataDir& directory,
                                                                         const Messages& messages);

}  // namespace metasrv::stores
