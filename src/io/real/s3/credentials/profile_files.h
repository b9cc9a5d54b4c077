#pragma once

#include <optional>
#include <string>

#include "io/error.h"
#include "io/real/s3/credentials/profiles.h"
#include "io/real/s3/location.h"

namespace metasrv::io::s3 {

inline constexpr const char* kCredentialsRemedy =
    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, add credentials_file=/PATH to the URL, or attach a role";

// The credentials file and the config file of the AWS tools (archive-storage.md §3).
class ProfileFiles {
 public:
  // Reads both files, and blocks. An absent file at a default path counts as empty.
  [[nodiscard]] static Result<ProfileFiles> Read(FileSystem& files, const Location& location,
                                                 const Environment& environment);

  // Returns the profile `name`, merged from both files.
  [[nodiscard]] std::optional<Profile> Find(const std::string& name) const;
  // Returns the chosen profile merged with its `services` section, which adds keys such as "s3.endpoint_url".
  [[nodiscard]] Profile Settings() const;

  // Whether the URL or AWS_PROFILE has named the chosen profile.
  [[nodiscard]] bool is_named() const { return !named_.empty(); }
  [[nodiscard]] std::string chosen() const { return is_named() ? named_ : "default"; }
  [[nodiscard]] const std::string& keys_path() const { return keys_path_; }
  // Returns why the credentials file was skipped, followed by "; ". Empty if the file was read.
  [[nodiscard]] const std::string& read_error_prefix() const { return read_error_prefix_; }

 private:
  Result<void> ReadOne(FileSystem& files, const std::string& path, bool must_exist, Profiles& profiles);

  std::string named_;      // the profile that the URL or AWS_PROFILE names; empty if neither does
  std::string keys_path_;  // the path of the credentials file
  std::string read_error_prefix_;
  Profiles keys_;
  Profiles config_;
};

}  // namespace metasrv::io::s3
