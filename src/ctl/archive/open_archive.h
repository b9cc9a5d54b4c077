#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "archive/bucket.h"
#include "archive/catalog.h"
#include "ctl/archive/backend.h"
#include "ctl/archive/prefetching_store.h"
#include "ctl/archive/retrying_store.h"
#include "ctl/run.h"

namespace metasrv::ctl {

// An archive that is open for reading, and what it held at that moment.
class OpenArchive {
 public:
  // Reads the key file and lists the archive. `backend` and `terminal` outlive the result.
  // Errors: also for an archive without a history.
  [[nodiscard]] static std::expected<std::unique_ptr<OpenArchive>, std::string> Open(
      const std::string& url, const std::optional<std::string>& key_file, const ArchiveBackend& backend,
      const Terminal& terminal);
  ~OpenArchive();
  OpenArchive(const OpenArchive&) = delete;
  OpenArchive& operator=(const OpenArchive&) = delete;

  [[nodiscard]] const archive::Bucket& bucket() const { return bucket_; }
  [[nodiscard]] const archive::Catalog& catalog() const { return catalog_; }
  [[nodiscard]] const ArchiveBackend& backend() const { return backend_; }
  [[nodiscard]] const Terminal& terminal() const { return terminal_; }

  // Errors: the key is not that of `history`.
  [[nodiscard]] std::expected<void, std::string> CheckKey(const archive::HistoryId& history) const;
  // Begins to fetch the log objects of `plan`.
  void Prefetch(const archive::Plan& plan);

 private:
  OpenArchive(std::unique_ptr<io::ObjectStore> store, const std::optional<archive::Key>& key,
              const ArchiveBackend& backend, const Terminal& terminal);
  [[nodiscard]] std::expected<void, std::string> List(const std::string& url);

  const ArchiveBackend& backend_;
  const Terminal& terminal_;
  const std::unique_ptr<io::ObjectStore> store_;
  PrefetchingStore prefetching_;
  RetryingStore retrying_;
  const archive::Bucket bucket_;
  archive::Catalog catalog_;
};

}  // namespace metasrv::ctl
