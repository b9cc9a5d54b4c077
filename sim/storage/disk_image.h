#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "backup/file/import/recluster.h"
#include "sim/storage/log_image.h"
#include "sm/persistent_map.h"

namespace metasrv::sim {

// What a data directory holds, as plain values.
struct DiskImage {
  LogImage log;
  sm::PersistentMap state;
};

[[nodiscard]] bool HasSameContent(const DiskImage& one, const DiskImage& other);

// The backup of `image`.
[[nodiscard]] std::vector<std::string> ExportLines(const DiskImage& image);
// What an import makes of a backup. Errors: those of the importer.
[[nodiscard]] std::expected<DiskImage, std::string> ImportLines(const std::vector<std::string>& lines,
                                                                const std::optional<backup::NewCluster>& cluster = {});

}  // namespace metasrv::sim
