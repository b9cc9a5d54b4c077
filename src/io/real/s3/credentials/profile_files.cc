#include "io/real/s3/credentials/profile_files.h"

#include <cerrno>

#include "common/parse.h"
#include "common/result.h"
#include "io/real/s3/credentials/issuers.h"
#include "io/secret_file.h"
#include "io/text_encoding.h"

namespace metasrv::io::s3 {

Result<ProfileFiles> ProfileFiles::Read(FileSystem& files, const Location& location, const Environment& environment) {
  const auto variable = [&](const char* name) { return std::string(TrimSpace(environment(name))); };
  const auto path_of = [&](const std::string& given, const char* otherwise) {
    std::string path = given.empty() ? otherwise : given;
    if (path.starts_with("~/") && !variable("HOME").empty()) path.replace(0, 1, variable("HOME"));
    return path;
  };
  const std::string& own = location.credentials_file;
  ProfileFiles read;
  read.named_ = location.profile.empty() ? variable("AWS_PROFILE") : location.profile;
  read.keys_path_ = path_of(own.empty() ? variable("AWS_SHARED_CREDENTIALS_FILE") : own, "~/.aws/credentials");
  RETURN_IF_ERROR(read.ReadOne(files, read.keys_path_, !own.empty(), read.keys_));
  if (own.empty())
    RETURN_IF_ERROR(read.ReadOne(files, path_of(variable("AWS_CONFIG_FILE"), "~/.aws/config"), false, read.config_));
  return read;
}

// An inaccessible ~/.aws counts as absent, because a service may have no home directory, or no right to enter it.
Result<void> ProfileFiles::ReadOne(FileSystem& files, const std::string& path, bool must_exist, Profiles& profiles) {
  const auto bytes = ReadSecretFile(files, path);
  if (!bytes) {
    const int code = bytes.error().code;
    const bool is_absent = code == ENOENT || code == ENOTDIR || (code == EACCES && path.contains("/.aws/"));
    if (!is_absent || must_exist)
      return NoCredentials("no credentials (" + bytes.error().detail + "): " + kCredentialsRemedy);
    if (path == keys_path_) read_error_prefix_ = bytes.error().detail + "; ";
    return {};
  }
  const auto text = DecodeText(*bytes);
  if (!text) return NoCredentials(path + ": " + text.error());
  profiles = ParseProfiles(*text);
  return {};
}

std::optional<Profile> ProfileFiles::Find(const std::string& name) const {
  std::optional<Profile> merged;
  for (const Profile* part : {FindProfile(keys_, name), FindProfile(config_, name)}) {
    if (part == nullptr) continue;
    if (!merged) merged.emplace();
    merged->insert(part->begin(), part->end());
  }
  return merged;
}

Profile ProfileFiles::Settings() const {
  Profile settings = Find(chosen()).value_or(Profile());
  const auto services =
      settings.contains("services") ? config_.find("services " + settings["services"]) : config_.end();
  if (services != config_.end()) settings.insert(services->second.begin(), services->second.end());
  return settings;
}

}  // namespace metasrv::io::s3
