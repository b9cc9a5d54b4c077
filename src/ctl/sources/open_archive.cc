#include "ctl/sources/open_archive.h"

#include <cstring>
#include <utility>

#include "archive/object_reader.h"
#include "common/result.h"
#include "ctl/terminal/progress.h"
#include "io/secret_file.h"

namespace metasrv::ctl {
namespace {

std::expected<std::optional<archive::Key>, std::string> ReadKey(io::FileSystem& files,
                                                                const std::optional<std::string>& path) {
  if (!path) return std::nullopt;
  const auto content = io::ReadSecretFile(files, *path);
  if (!content)
    return std::unexpected("cannot read --key-file '" + *path + "': " + std::strerror(content.error().code));
  const auto key = archive::Key::Parse(*content);
  if (!key) return std::unexpected("--key-file '" + *path + "': " + key.error());
  return *key;
}

}  // namespace

std::expected<std::unique_ptr<OpenArchive>, std::string> OpenArchive::Open(const std::string& url,
                                                                           const std::optional<std::string>& key_file,
                                                                           const Backends& backends,
                                                                           const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto key, ReadKey(terminal.files, key_file));
  auto store = backends.open_store(url);
  if (!store) return std::unexpected("invalid archive URL: " + store.error());
  std::unique_ptr<OpenArchive> opened(new OpenArchive(*std::move(store), key, backends, terminal));
  RETURN_IF_ERROR(opened->List(url));
  return opened;
}

OpenArchive::OpenArchive(std::unique_ptr<io::ObjectStore> store, const std::optional<archive::Key>& key,
                         const Backends& backends, const Terminal& terminal)
    : backends_(backends), terminal_(terminal), store_(std::move(store)), bucket_{*store_, key} {}

std::expected<void, std::string> OpenArchive::List(const std::string& url) {
  Progress progress(terminal_, "Listing: ", "objects");
  auto catalog = archive::ReadCatalog(*store_, [&](std::uint64_t) { progress.Advance([] { return std::nullopt; }); });
  if (!catalog) return std::unexpected("cannot list the archive: " + catalog.error().detail);
  catalog_ = *std::move(catalog);
  if (!catalog_.histories.empty()) return {};
  const std::uint64_t foreign = catalog_.foreign_objects;
  return std::unexpected(
      "there is no archive at " + url + ": " +
      (foreign == 0 ? "it is empty" : "none of its objects (" + std::to_string(foreign) + ") belongs to one") +
      ". Give the URL exactly as backup.url has it in the configuration of the nodes");
}

std::expected<void, std::string> OpenArchive::CheckKey(const archive::HistoryId& history) const {
  const auto checked = archive::CheckKey(bucket_, history);
  if (!checked) return std::unexpected(checked.error().detail + " (--key-file)");
  return {};
}

}  // namespace metasrv::ctl
