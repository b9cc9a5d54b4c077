#include "ctl/offline/sources/open_archive.h"

#include <cstring>
#include <utility>

#include "archive/object_reader.h"
#include "common/result.h"
#include "ctl/offline/terminal/progress.h"
#include "io/secret_file.h"

namespace metasrv::ctl {
namespace {

// The total wait of 5 s covers more than two uploads at the default upload interval.
constexpr int kAwaitListings = 25;
constexpr Duration kAwaitPause = Duration::Millis(200);

std::expected<archive::Key, std::string> ReadKey(io::FileSystem& files, const std::string& path) {
  const auto content = io::ReadTextFile(files, path);
  if (!content) return std::unexpected("cannot read --key-file '" + path + "': " + content.error());
  const auto key = archive::Key::Parse(*content);
  if (!key) return std::unexpected("--key-file '" + path + "': " + key.error());
  return *key;
}

}  // namespace

std::expected<std::unique_ptr<OpenArchive>, std::string> OpenArchive::Open(const SourceOptions& source,
                                                                           const Backends& backends,
                                                                           const Terminal& terminal,
                                                                           io::ObjectAccess access) {
  const auto failure = [&source](const std::string& cause) {
    const std::string origin = "\nThe context " + source.context_file + " names this archive and its keys.";
    return std::unexpected(cause + (source.context_file.empty() ? "" : origin));
  };
  auto store = backends.open_store(source.url, access);
  if (!store) return failure("invalid archive URL: " + store.error());
  archive::Bucket bucket{**store, std::nullopt, {}, source.allows_unencrypted};
  for (const std::string& path : source.key_files) {
    const auto key = ReadKey(terminal.files, path);
    if (!key) return failure(key.error());
    if (bucket.key) {
      bucket.more_keys.push_back(*key);
    } else {
      bucket.key = *key;
    }
  }
  std::unique_ptr<OpenArchive> opened(new OpenArchive(*std::move(store), std::move(bucket), backends, terminal));
  if (const auto listed = opened->List(source.url); !listed) return failure(listed.error());
  return opened;
}

OpenArchive::OpenArchive(std::unique_ptr<io::ObjectStore> store, archive::Bucket bucket, const Backends& backends,
                         const Terminal& terminal)
    : backends_(backends), terminal_(terminal), store_(std::move(store)), bucket_(std::move(bucket)) {}

std::expected<void, std::string> OpenArchive::List(const std::string& url) {
  Progress progress(terminal_, "Listing: ", "objects");
  const auto advance = [&](std::uint64_t) { progress.Advance([] { return std::nullopt; }); };
  auto catalog = archive::ReadCatalog(*store_, {.on_progress = advance});
  if (!catalog) return std::unexpected("cannot list the archive: " + catalog.error().detail);
  catalog_ = *std::move(catalog);
  if (!catalog_.histories.empty()) return {};
  if (catalog_.HoldsData()) {
    return std::unexpected("the archive at " + url +
                           " is incomplete: it has the folder of a cluster, but no history that this version can read. "
                           "If it is being copied or its cluster has just started, wait");
  }
  const std::uint64_t foreign = catalog_.foreign_objects;
  return std::unexpected(
      "there is no archive at " + url + ": " +
      (foreign == 0 ? "it is empty" : "none of its objects (" + std::to_string(foreign) + ") belongs to one") +
      ". Give the URL exactly as backup.url has it in the configuration of the nodes");
}

std::expected<bool, std::string> OpenArchive::AwaitEntry(const archive::HistoryId& history, LogIndex index) const {
  for (int listing = 0; listing < kAwaitListings; ++listing) {
    backends_.sleep(kAwaitPause);
    const auto end = archive::FindLogEnd(*store_, history, index);
    if (!end) return std::unexpected("cannot list the archive: " + end.error().detail);
    if (end->has_value()) return true;
  }
  return false;
}

std::expected<void, std::string> OpenArchive::CheckKey(const archive::HistoryId& history) const {
  const auto checked = archive::CheckKey(bucket_, history);
  if (!checked) return std::unexpected(checked.error().detail + " (--key-file)");
  return {};
}

}  // namespace metasrv::ctl
