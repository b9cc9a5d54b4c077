#pragma once

#include <optional>
#include <string>

#include "io/error.h"
#include "io/s3/credentials/profiles.h"
#include "io/s3/location.h"

namespace metasrv::io::s3 {

inline constexpr const char* kCredentialsRemedy =
    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, add credentials_file=/PATH to the URL, or attach a role";

// The credentials file and the config file of the AWS tools (archive-storage.md §3).
class ProfileFiles {
 public:
  // A default file that is absent has no profiles. Blocks.
  [[nodiscard]] static Result<ProfileFiles> Read(FileSystem& files, const Location& location,
                                                 const Environment& environment);

  // Merged from both files.
  [[nodiscard]] std::optional<Profile> Find(const std::string& name) const;
  // The chosen profile, with its `services` section. That adds keys such as "s3.endpoint_url".
  [[nodiscard]] Profile Settings() const;

  // The URL or AWS_PROFILE has named the chosen profile.
  [[nodiscard]] bool is_named() const { return !named_.empty(); }
  [[nodiscard]] std::string chosen() const { return is_named() ? named_ : "default"; }
  [[nodiscard]] const std::string& keys_path() const { return keys_path_; }
  // Why the credentials file does not count, and "; ". Empty if it does.
  [[nodiscard]] const std::string& unread() const { return unread_; }

 private:
  Result<void> ReadOne(FileSystem& files, const std::string& path, bool must_exist, Profiles& profiles);

  std::string named_;
  std::string keys_path_;
  std::string unread_;
  Profiles keys_;
  Profiles config_;
};

}  // namespace metasrv::io::s3
