#include "stores/directory/layout.h"

#include <algorithm>
#include <utility>

#include "common/result.h"
#include "io/files.h"
#include "stores/log/log_directory.h"

namespace metasrv::stores {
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

// Returns whether `text` has the form of a version marker, whichever version or program it names.
bool IsMarker(std::string_view text) {
  const std::string_view head = kVersionMarker.substr(0, kVersionMarker.find('V') + 1);
  const std::size_t end = text.find_first_not_of("0123456789", head.size());
  return text.starts_with(head) && text.ends_with('}') && text[end] == '"';
}

std::unexpected<io::Error> ForeignDataError(const std::string& raft_dir, const std::string& why) {
  return std::unexpected(
      io::Error{io::ErrorKind::kIncompatible,
                "'" + raft_dir + "' was written by another program or version (" + why +
                    "): export it with the databend-metactl that belongs to it, then import the backup here"});
}

std::unexpected<io::Error> NeedsConversionError(const std::string& raft_dir, const std::string& what) {
  return std::unexpected(io::Error{io::ErrorKind::kIncompatible,
                                   "'" + raft_dir + "' " + what +
                                       ": start a databend-meta from 1.2.655 (November 2024) on with it once, which "
                                       "converts it to version V004, stop that, and then start this program"});
}

// Lists `path` if `parent_names` contains it. A failure to list it is an error, even if it is a dangling link.
io::Result<void> ListStore(io::FileSystem& files, const std::vector<std::string>& parent_names, const std::string& path,
                           std::vector<std::string>& names) {
  if (!HasName(parent_names, path.substr(path.rfind('/') + 1))) return {};
  auto listed = files.List(path);
  if (!listed) return std::unexpected(io::ExplainDanglingLink(files, listed.error(), path));
  names = *std::move(listed);
  std::erase(names, "lost+found");
  return {};
}

}  // namespace

DataPaths::DataPaths(const std::string& meta_dir)
    : meta(meta_dir),
      stores(io::JoinPath(meta, kVersion)),
      log(io::JoinPath(stores, "log")),
      state(io::JoinPath(stores, "state")),
      fetched(io::JoinPath(stores, "state.fetched")),
      snapshot(io::JoinPath(stores, "snapshot")) {}

io::Result<DataListing> DataListing::Of(io::FileSystem& files, const DataPaths& paths) {
  DataListing listing;
  ASSIGN_OR_RETURN(listing.meta, io::ListIfPresent(files, paths.meta));
  RETURN_IF_ERROR(ListStore(files, listing.meta, paths.stores, listing.stores));
  RETURN_IF_ERROR(ListStore(files, listing.stores, paths.log, listing.log));
  RETURN_IF_ERROR(ListStore(files, listing.stores, paths.state, listing.state));
  RETURN_IF_ERROR(ListStore(files, listing.stores, paths.snapshot, listing.snapshot));
  if (HasName(listing.meta, "VERSION")) {
    ASSIGN_OR_RETURN(listing.version, io::ReadFile(files, io::JoinPath(paths.meta, "VERSION"), kMarkerBytesMax));
  }
  std::erase_if(listing.version, [](char c) { return std::string_view(" \t\n\v\f\r").contains(c); });
  listing.has_lost_marker =
      !IsMarker(listing.version) && listing.HasState() && HasNameLike(listing.log, "0", kSegmentSuffix);
  if (listing.has_lost_marker) listing.version = kVersionMarker;
  return listing;
}

bool DataListing::IsUpstream() const {
  return (HasNameLike(log, "r-", ".wal") || HasNameLike(snapshot, "", ".snap")) && !HasName(stores, "state");
}

// RocksDB writes the file CURRENT last when it creates a database, and tables only afterwards.
bool DataListing::HasState() const { return HasName(state, "CURRENT") || HasNameLike(state, "", ".sst"); }

io::Result<void> DataListing::CheckWriter(const std::string& raft_dir) const {
  if (version.contains("\"upgrading\"")) {
    return NeedsConversionError(raft_dir, "holds an upgrade of databend-meta that did not end (" + version + ")");
  }
  for (const std::string older : {"V0", "V001", "V002", "V003"}) {
    if (version.contains("\"" + older + "\"") || (version.empty() && HasName(meta, older))) {
      return NeedsConversionError(raft_dir, "holds data of databend-meta in version " + older);
    }
  }
  if (!version.empty() && version != kVersionMarker) return ForeignDataError(raft_dir, "its VERSION is " + version);
  if (IsUpstream()) return {};
  if (HasNameLike(log, "r-", ".wal")) {
    return ForeignDataError(raft_dir, "databend-meta was started on it after its conversion, and left r-*.wal files");
  }
  // A missing marker is fine beside empty folders, which a process leaves if it dies before it writes the marker.
  if (version.empty() && HasName(stores, "state") && !IsEmpty())
    return ForeignDataError(raft_dir, "its VERSION file is missing");
  return {};
}

io::Result<void> CreateLayout(io::FileSystem& files, const DataPaths& paths) {
  for (const std::string& path : {paths.log, paths.state, paths.snapshot}) {
    RETURN_IF_ERROR(io::CreateDirectories(files, path));
  }
  return io::ReplaceFile(files, io::JoinPath(paths.meta, "VERSION"), kVersionMarker);
}

}  // namespace metasrv::stores
