#include "stores/open/takeover.h"

#include <utility>

#include "backup/export/exporter.h"
#include "backup/import/import.h"
#include "common/result.h"
#include "io/snapshot_id.h"
#include "stores/disk_space.h"
#include "stores/knobs.h"
#include "stores/open/new_content.h"
#include "stores/stored_folder.h"

namespace metasrv::stores {
namespace {

using Status = std::expected<void, io::Error>;

// `bytes`, the size of upstream's files with only their newest snapshot, is an upper bound for the size of the new
// files.
Status CheckSpace(io::FileSystem& files, const std::string& path, std::uint64_t bytes) {
  const std::uint64_t needed = bytes + kFreeBytesMin;
  if (FreeDiskBytes(files, path).value_or(needed) >= needed) return {};
  return std::unexpected(ExplainSpace(
      files, {io::ErrorKind::kNoSpace, "upstream's data in " + path + " was not converted"}, path, needed));
}

std::expected<backup::ImportReport, io::Error> Copy(backup::Source from, backup::ImportSink& to, std::uint64_t count,
                                                    const Messages& messages) {
  backup::Importer importer(to);
  const auto failed = [](const backup::ImportError& error) {
    return std::unexpected(io::Error{io::ErrorKind::kCorrupt, "upstream's data: " + ToString(error)});
  };
  std::uint64_t copied = 0;
  for (backup::Record& record : backup::ExportRecords(std::move(from))) {
    if (auto added = importer.Add(std::move(record)); !added) return failed(added.error());
    if (++copied % knobs.records_per_report == 0) {
      messages.info("Converting upstream's data: " + std::to_string(copied) + " of " + std::to_string(count) +
                    " records");
    }
  }
  // The directory is no backup: its cluster goes on, and knows all seqs that it has issued.
  auto report = importer.Finish(std::nullopt, {.is_raised = false});
  if (!report) return failed(report.error());
  return *std::move(report);
}

// This runs before the conversion, so that a failed or interrupted conversion leaves no outdated folder for a rollback
// to upstream.
Status SetAsideEarlierConversions(const DataDir& directory, const Messages& messages) {
  ASSIGN_OR_RETURN(const auto renamed, directory.swap().SetAsideUpstreamFiles());
  for (const DataSwap::Renamed& folder : renamed) {
    messages.warn(folder.from + " held upstream's files from an earlier conversion, and was renamed to " + folder.to +
                  ". The way back does not use that folder; delete it when you no longer need its data");
  }
  return {};
}

}  // namespace

std::expected<backup::UpstreamData, io::Error> ReadUpstreamData(const DataDir& directory,
                                                                const backup::OnReadFailure& on_failure) {
  return backup::ReadUpstream(RealFolder(directory.files(), directory.paths().log),
                              RealFolder(directory.files(), directory.paths().snapshot), on_failure);
}

Status ConvertUpstreamData(const Backend& backend, DataDir& directory, NodeId id, const Messages& messages) {
  RETURN_IF_ERROR(SetAsideEarlierConversions(directory, messages));
  std::optional<io::Error> read_failure;
  ASSIGN_OR_RETURN(auto data,
                   ReadUpstreamData(directory, [&read_failure](const io::Error& error) { read_failure = error; }));
  if (!data.unfinished.empty()) messages.warn("upstream's log: " + data.unfinished);
  RETURN_IF_ERROR(CheckSpace(backend.files, directory.paths().log, data.bytes));
  messages.info("Converting upstream's data: " + std::to_string(data.count) + " records");
  ASSIGN_OR_RETURN(auto content, NewContent::Begin(backend, directory));
  const io::LogContents& log = data.log;
  backup::Source from{log.node_id.value_or(id), log.hard_state, log.committed, log.purged,
                      std::move(data.entries),  data.state};
  const auto report = Copy(std::move(from), *content, data.count, messages);
  if (read_failure) return std::unexpected(*read_failure);
  if (!report) return std::unexpected(content->failure().value_or(report.error()));
  RETURN_IF_ERROR(content->Commit(io::SnapshotId(report->last_applied, backend.clock.WallNow())));
  messages.info(
      "Converted upstream's data. Its own files are in " + directory.swap().upstream_files() +
      ", untouched. As long as nothing was written since, the way back is to stop this node, remove df_meta "
      "and give that folder its name; later it is an export and an import. Delete the folder when every member "
      "runs this program and you do not want to go back");
  return {};
}

// The node only warns and renames nothing, because the highest number need not be the latest conversion.
Status WarnOfNumberedUpstreamFiles(const DataDir& directory, const Messages& messages) {
  ASSIGN_OR_RETURN(const auto numbered, directory.swap().NumberedUpstreamFiles());
  if (numbered.empty()) return {};
  std::string list;
  for (const std::string& path : numbered) list += (list.empty() ? "" : ", ") + path;
  messages.warn("an earlier release has converted this directory more than once, so " +
                directory.swap().upstream_files() + " may hold older data of upstream than " + list +
                ". Before you go back to upstream, give that name to the folder with the newest files, and move the "
                "others away");
  return {};
}

}  // namespace metasrv::stores
