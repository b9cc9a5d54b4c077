#include "io/s3/credentials.h"

#include <algorithm>
#include <map>

#include "common/parse.h"
#include "common/text_encoding.h"
#include "io/s3/text.h"
#include "io/secret_file.h"

namespace metasrv::io::s3 {
namespace {

constexpr const char* kCredentialsRemedy =
    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add credentials_file=/PATH to the URL";

// Without a comment behind it.
std::string_view FirstWord(std::string_view value) {
  const std::size_t end = std::min(value.find_first_of(" \t"), value.size());
  return TrimSpace(value.substr(end)).find_first_of("#;") == 0 ? value.substr(0, end) : value;
}

void SetKey(Credentials& profile, std::string_view key, std::string_view value) {
  // Other servers allow blanks and `#` in a secret key, so only one of Amazon's length can have a comment.
  constexpr std::size_t kAmazonSecretChars = 40;
  const std::string_view word = FirstWord(value);
  if (key == "aws_access_key_id") profile.access_key = word;
  if (key == "aws_secret_access_key") profile.secret_key = word.size() == kAmazonSecretChars ? word : value;
  if (key == "aws_session_token") profile.session_token = word;
}

// The INI dialect of the AWS tools. Keys above the first section, as from `aws configure export-credentials`, form the
// profile "".
std::map<std::string, Credentials> ParseProfiles(std::string_view text) {
  std::map<std::string, Credentials> profiles;
  std::string section;
  std::size_t nested_beyond = std::string_view::npos;  // lines that are indented further belong to a key such as `s3 =`
  while (!text.empty()) {
    const std::string_view untrimmed = TakeUntil(text, text.contains('\n') ? '\n' : '\r');
    std::string_view line = TrimSpace(untrimmed);
    if (line.empty() || line.find_first_of("#;") == 0) continue;
    if (line.starts_with('[')) {
      section = TrimSpace(SplitAt(line.substr(1), ']').first);
      profiles.try_emplace(section);
      nested_beyond = std::string_view::npos;
    } else if (const std::size_t indent = untrimmed.find_first_not_of(" \t"); indent <= nested_beyond) {
      if (line.starts_with("export ")) line.remove_prefix(line.find(' '));
      const auto [left, right] = SplitAt(line, line.find(':') < line.find('=') ? ':' : '=');
      const std::string key = Lowercase(TrimSpace(left));
      const bool opens_nesting = line.ends_with('=') && right.empty() && !key.starts_with("aws_");
      nested_beyond = opens_nesting ? indent : std::string_view::npos;
      SetKey(profiles[section], key, TrimSpace(right));
    }
  }
  return profiles;
}

bool FitsHeader(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

}  // namespace

CredentialSource::CredentialSource(FileSystem& files, const Location& location, const Environment& environment)
    : files_(files), path_(location.credentials_file), profile_(location.profile) {
  // A value from a Kubernetes secret often ends with a line feed.
  const auto variable = [&](const char* name) { return std::string(TrimSpace(environment(name))); };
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
  const auto bytes = ReadSecretFile(files_, path_);
  if (!bytes) return std::unexpected("no credentials (" + bytes.error().detail + "): " + kCredentialsRemedy);
  const auto text = DecodeText(*bytes);
  if (!text) return std::unexpected(path_ + ": " + text.error());
  const auto profiles = ParseProfiles(*text);
  for (const std::string& name : {profile_, "profile " + profile_, profile_ == "default" ? "" : profile_}) {
    if (const auto found = profiles.find(name); found != profiles.end()) return found->second;
  }
  return std::unexpected(path_ + " has no profile [" + profile_ +
                         "]: add it, with aws_access_key_id and aws_secret_access_key, or add profile=NAME to the URL");
}

}  // namespace metasrv::io::s3
