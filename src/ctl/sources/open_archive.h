#pragma once

#include <expected>
#include <memory>
#include <string>

#include "backup/archive/bucket.h"
#include "backup/archive/catalog.h"
#include "ctl/sources/backends.h"
#include "ctl/sources/options.h"
#include "ctl/terminal/terminal.h"

namespace metasrv::ctl {

// An open archive, and what it held at that moment.
class OpenArchive {
 public:
  // Reads the key files and lists the archive. `backends` and `terminal` outlive the result.
  // Errors: also for an archive without a history.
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

  // Errors: no key is that of `history`.
  [[nodiscard]] std::expected<void, std::string> CheckKey(const archive::HistoryId& history) const;
  // Lists the archive again. Pointers into catalog() become invalid.
  [[nodiscard]] CommandResult List(const std::string& url);
  // Waits a few seconds until the log of `history` reaches `index`. False: it does not. Does not update catalog().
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
