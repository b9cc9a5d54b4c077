#pragma once

#include <condition_variable>
#include <optional>
#include <string>
#include <utility>

#include "io/mutex.h"
#include "io/real/s3/credentials/issuers.h"

namespace metasrv::io::s3 {

struct FoundCredentials {
  Credentials keys;
  std::string source;  // where the credentials came from, for error messages
};

// The AWS credential chain (archive-storage.md §3). Keys in variables and files are read at every call, so that a
// rotation takes effect at once. Temporary credentials are renewed before they expire, by one caller, while the others
// use the old ones. Thread-safe.
class CredentialChain {
 public:
  explicit CredentialChain(IssuerContext context) : context_(std::move(context)) {}

  // Errors: as in issuers.h.
  [[nodiscard]] Result<FoundCredentials> Load(WallMillis now = SystemTime());
  // Reports that the server has rejected the credentials, so that the next Load renews them.
  void OnRefused();

 private:
  const IssuerContext context_;
  Mutex mutex_;
  std::condition_variable renewed_;
  bool is_renewing_ ABSL_GUARDED_BY(mutex_) = false;
  std::optional<FoundCredentials> temporary_ ABSL_GUARDED_BY(mutex_);  // the cached credentials, if they are temporary
  WallMillis renew_at_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace metasrv::io::s3
