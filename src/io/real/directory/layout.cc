#include "io/real/directory/layout.h"

#include <algorithm>
#include <utility>

#include "common/result.h"
#include "io/files.h"
#include "io/real/log/log_directory.h"

namespace metasrv::io {
namespace {

constexpr std::string_view kVersion = "V004";
constexpr std::string_view kVersionMarker = R"({"version":"V004"})";
constexpr std::size_t kMarkerBytesMax = 4096;

bool HasName(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

bool HasNameLike(const std::vector<std::string>& names, std::string_view prefix, std::string_view suffix) {
  return std::ranges::any_of(
      names, [&](const std::string& name) { return name.starts_with(prefix) && name.ends_with(suffix); });
}

// Of any version of any program.
bool IsMarker(std::string_view text) {
  const std::string_view head = kVersionMarker.substr(0, kVersionMarker.find('V') + 1);
  const std::size_t end = text.find_first_not_of("0123456789", head.size());
  return text.starts_with(head) && text.ends_with('}') && text[end] == '"';
}

std::unexpected<Error> Foreign(const std::string& raft_dir, const std::string& why) {
  return std::unexpected(
      Error{ErrorKind::kIncompatible,
            "'" + raft_dir + "' was written by another program or version (" + why +
                "): export it with the databend-metactl that belongs to it, then import the backup here"});
}

std::unexpected<Error> ToBeConverted(const std::string& raft_dir, const std::string& what) {
  return std::unexpected(
      Error{ErrorKind::kIncompatible, "'" + raft_dir + "' " + what +
                                          ": start a databend-meta from 1.2.655 (November 2024) on with it once, which "
                                          "converts it to version V004, stop that, and then start this program"});
}

// A name in `parent_names` that cannot be listed is an error, also when it is a link to nothing.
Result<void> ListStore(FileSystem& files, const std::vector<std::string>& parent_names, const std::string& path,
                       std::vector<std::string>& names) {
  if (!HasName(parent_names, path.substr(path.rfind('/') + 1))) return {};
  auto listed = files.List(path);
  if (!listed) return std::unexpected(ExplainDanglingLink(files, listed.error(), path));
  names = *std::move(listed);
  std::erase(names, "lost+found");
  return {};
}

}  // namespace

DataPaths::DataPaths(const std::string& meta_dir)
    : meta(meta_dir),
      stores(JoinPath(meta, kVersion)),
      log(JoinPath(stores, "log")),
      state(JoinPath(stores, "state")),
      fetched(JoinPath(stores, "state.fetched")),
      snapshot(JoinPath(stores, "snapshot")) {}

Result<DataSurvey> DataSurvey::Of(FileSystem& files, const DataPaths& paths) {
  DataSurvey survey;
  ASSIGN_OR_RETURN(survey.meta, ListIfPresent(files, paths.meta));
  RETURN_IF_ERROR(ListStore(files, survey.meta, paths.stores, survey.stores));
  RETURN_IF_ERROR(ListStore(files, survey.stores, paths.log, survey.log));
  RETURN_IF_ERROR(ListStore(files, survey.stores, paths.state, survey.state));
  RETURN_IF_ERROR(ListStore(files, survey.stores, paths.snapshot, survey.snapshot));
  if (HasName(survey.meta, "VERSION")) {
    ASSIGN_OR_RETURN(survey.version, ReadFile(files, JoinPath(paths.meta, "VERSION"), kMarkerBytesMax));
  }
  std::erase_if(survey.version, [](char c) { return std::string_view(" \t\n\v\f\r").contains(c); });
  survey.has_lost_marker =
      !IsMarker(survey.version) && survey.HasState() && HasNameLike(survey.log, "0", kSegmentSuffix);
  if (survey.has_lost_marker) survey.version = kVersionMarker;
  return survey;
}

bool DataSurvey::IsUpstream() const {
  return (HasNameLike(log, "r-", ".wal") || HasNameLike(snapshot, "", ".snap")) && !HasName(stores, "state");
}

// RocksDB writes the file CURRENT last when it creates a database, and tables only afterwards.
bool DataSurvey::HasState() const { return HasName(state, "CURRENT") || HasNameLike(state, "", ".sst"); }

Result<void> DataSurvey::CheckWriter(const std::string& raft_dir) const {
  if (version.contains("\"upgrading\"")) {
    return ToBeConverted(raft_dir, "holds an upgrade of databend-meta that did not end (" + version + ")");
  }
  for (const std::string older : {"V0", "V001", "V002", "V003"}) {
    if (version.contains("\"" + older + "\"") || (version.empty() && HasName(meta, older))) {
      return ToBeConverted(raft_dir, "holds data of databend-meta in version " + older);
    }
  }
  if (!version.empty() && version != kVersionMarker) return Foreign(raft_dir, "its VERSION is " + version);
  if (IsUpstream()) return {};
  if (HasNameLike(log, "r-", ".wal")) {
    return Foreign(raft_dir, "databend-meta was started on it after its conversion, and left r-*.wal files");
  }
  // A process that died before it wrote the marker has left nothing but empty directories.
  if (version.empty() && HasName(stores, "state") && !IsEmpty())
    return Foreign(raft_dir, "its VERSION file is missing");
  return {};
}

Result<void> CreateLayout(FileSystem& files, const DataPaths& paths) {
  for (const std::string& path : {paths.log, paths.state, paths.snapshot}) {
    RETURN_IF_ERROR(CreateDirectories(files, path));
  }
  return ReplaceFile(files, JoinPath(paths.meta, "VERSION"), kVersionMarker);
}

}  // namespace metasrv::io
