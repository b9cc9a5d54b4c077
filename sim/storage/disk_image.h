#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "backup/import/recluster.h"
#include "backup/import/verify.h"
#include "sim/storage/log_image.h"
#include "sm/persistent_map.h"

namespace metasrv::sim {

// The log and the state of a data directory, as plain values that checkers can copy and compare.
struct DiskImage {
  LogImage log;
  sm::PersistentMap state;
};

[[nodiscard]] bool HasSameContent(const DiskImage& one, const DiskImage& other);

// Returns the lines that an export of `image` produces.
[[nodiscard]] std::vector<std::string> ExportLines(const DiskImage& image);
// Returns the directory content that an import of the backup `lines` produces. Errors: those of the importer.
[[nodiscard]] std::expected<DiskImage, std::string> ImportLines(const std::vector<std::string>& lines,
                                                                const std::optional<backup::NewCluster>& cluster = {});
// Returns the directory content that a takeover produces, if upstream's files hold the backup `lines`.
[[nodiscard]] std::expected<DiskImage, std::string> TakeOverLines(const std::vector<std::string>& lines);
// Returns the report of `verify` on the backup `lines`. Errors: those of the importer.
[[nodiscard]] std::expected<backup::VerifyReport, std::string> VerifyLines(const std::vector<std::string>& lines);
// Returns the findings and warnings of `report` as one text.
[[nodiscard]] std::string AnomaliesOf(const backup::VerifyReport& report);

}  // namespace metasrv::sim
