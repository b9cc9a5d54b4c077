#pragma once

#include <expected>
#include <memory>
#include <string>

#include "archive/bucket.h"
#include "archive/catalog.h"
#include "ctl/offline/sources/backends.h"
#include "ctl/offline/sources/options.h"
#include "ctl/offline/terminal/terminal.h"

namespace metasrv::ctl {

// An open backup archive, with the catalog from its last listing.
class OpenArchive {
 public:
  // Reads the key files and lists the archive. `backends` and `terminal` must outlive the result.
  // Errors: also if the archive has no history.
  [[nodiscard]] static std::expected<std::unique_ptr<OpenArchive>, std::string> Open(
      const SourceOptions& source, const Backends& backends, const Terminal& terminal,
      io::ObjectAccess access = io::ObjectAccess::kRead);
  ~OpenArchive() = default;
  OpenArchive(const OpenArchive&) = delete;
  OpenArchive& operator=(const OpenArchive&) = delete;

  [[nodiscard]] const archive::Bucket& bucket() const { return bucket_; }
  [[nodiscard]] const archive::Catalog& catalog() const { return catalog_; }
  [[nodiscard]] const Backends& backends() const { return backends_; }
  [[nodiscard]] const Terminal& terminal() const { return terminal_; }

  // Fails if none of the given keys is the encryption key of `history`.
  [[nodiscard]] std::expected<void, std::string> CheckKey(const archive::HistoryId& history) const;
  // Lists the archive again. Pointers into catalog() become invalid.
  [[nodiscard]] CommandResult List(const std::string& url);
  // Waits a few seconds for the log of `history` to reach `index`, and returns whether it has. Does not update
  // catalog().
  [[nodiscard]] std::expected<bool, std::string> AwaitEntry(const archive::HistoryId& history, LogIndex index) const;

 private:
  OpenArchive(std::unique_ptr<io::ObjectStore> store, archive::Bucket bucket, const Backends& backends,
              const Terminal& terminal);

  const Backends& backends_;
  const Terminal& terminal_;
  const std::unique_ptr<io::ObjectStore> store_;
  const archive::Bucket bucket_;
  archive::Catalog catalog_;
};

}  // namespace metasrv::ctl
