#include "io/s3/credentials.h"

#include <algorithm>
#include <optional>

#include "common/text_encoding.h"
#include "io/files.h"
#include "io/s3/text.h"

namespace metasrv::io::s3 {
namespace {

constexpr std::size_t kCredentialsFileBytesMax = std::size_t{1} << 20U;
constexpr const char* kCredentialsRemedy =
    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add credentials_file=/PATH to the URL";

std::optional<Credentials> FindProfile(std::string_view text, std::string_view profile) {
  std::optional<Credentials> found;
  bool is_inside = false;
  while (!text.empty()) {
    const auto [untrimmed, rest] = SplitAt(text, '\n');
    text = rest;
    const std::string_view line = Trimmed(untrimmed);
    if (line.starts_with('[')) {
      is_inside = Trimmed(SplitAt(line.substr(1), ']').first) == profile;
      if (is_inside && !found) found.emplace();
    } else if (is_inside && found) {
      const auto [left, right] = SplitAt(line, '=');
      const std::string key = Lowercase(Trimmed(left));
      if (key == "aws_access_key_id") found->access_key = Trimmed(right);
      if (key == "aws_secret_access_key") found->secret_key = Trimmed(right);
      if (key == "aws_session_token") found->session_token = Trimmed(right);
    }
  }
  return found;
}

bool FitsHeader(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

}  // namespace

CredentialSource::CredentialSource(FileSystem& files, const Location& location, const Environment& environment)
    : files_(files), path_(location.credentials_file), profile_(location.profile) {
  // A value from a Kubernetes secret often ends with a line feed.
  const auto variable = [&](const char* name) { return std::string(Trimmed(environment(name))); };
  if (path_.empty() && profile_.empty()) {
    fixed_ = {variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")};
  }
  if (path_.empty()) path_ = variable("AWS_SHARED_CREDENTIALS_FILE");
  if (path_.empty()) path_ = "~/.aws/credentials";
  if (const std::string home = variable("HOME"); path_.starts_with("~/") && !home.empty()) path_.replace(0, 1, home);
  if (profile_.empty()) profile_ = variable("AWS_PROFILE");
  if (profile_.empty()) profile_ = "default";
}

std::expected<Credentials, std::string> CredentialSource::Load() const {
  auto loaded = uses_file() ? LoadFile() : fixed_;
  if (!loaded) return loaded;
  if (loaded->access_key.empty() || loaded->secret_key.empty()) {
    std::string key = loaded->access_key.empty() ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY";
    return std::unexpected((uses_file() ? Lowercase(key) : key) + " is missing in " + Describe() + ": set it");
  }
  if (!FitsHeader(loaded->access_key) || !FitsHeader(loaded->session_token)) {
    return std::unexpected("the access key or the session token in " + Describe() +
                           " has a space or a character that is not printable ASCII: remove it");
  }
  return loaded;
}

std::string CredentialSource::Describe() const {
  return uses_file() ? "the profile [" + profile_ + "] of " + path_ : "the environment";
}

std::expected<Credentials, std::string> CredentialSource::LoadFile() const {
  const auto file = files_.Open(path_, {});
  const auto size = file ? (*file)->Size() : std::unexpected(file.error());
  if (size && *size > kCredentialsFileBytesMax) {
    return std::unexpected(path_ + " is larger than 1 MiB, and so no credentials file: " + kCredentialsRemedy);
  }
  const auto bytes = size ? ReadExactly(**file, path_, 0, *size) : std::unexpected(size.error());
  if (!bytes) return std::unexpected("no credentials (" + bytes.error().detail + "): " + kCredentialsRemedy);
  const auto text = DecodeText(*bytes);
  if (!text) return std::unexpected(path_ + ": " + text.error());
  if (auto found = FindProfile(*text, profile_)) return *std::move(found);
  return std::unexpected(path_ + " has no profile [" + profile_ +
                         "]: add it, with aws_access_key_id and aws_secret_access_key, or add profile=NAME to the URL");
}

}  // namespace metasrv::io::s3
