#include "io/real/s3/credentials/profiles.h"

#include <algorithm>

#include "common/parse.h"
#include "io/real/s3/text.h"

namespace metasrv::io::s3 {
namespace {

// Returns the first word of `value` if a comment follows that word, and otherwise all of `value`.
std::string_view StripComment(std::string_view value) {
  const std::size_t end = std::min(value.find_first_of(" \t"), value.size());
  return TrimSpace(value.substr(end)).find_first_of("#;") == 0 ? value.substr(0, end) : value;
}

void SetKey(Profile& profile, const std::string& key, std::string_view value) {
  // Servers other than Amazon's allow blanks and `#` in a secret key. So a comment is stripped only from a secret key
  // of Amazon's length.
  constexpr std::size_t kAmazonSecretChars = 40;
  const std::string_view word = StripComment(value);
  const bool keeps_all = key == "aws_secret_access_key" && word.size() != kAmazonSecretChars;
  if (!value.empty()) profile[key] = keeps_all ? value : word;
}

}  // namespace

Profiles ParseProfiles(std::string_view text) {
  Profiles profiles;
  std::string section;
  std::string parent;                                  // the key under which nested lines belong
  std::size_t nested_beyond = std::string_view::npos;  // lines that are indented further belong to a key such as `s3 =`
  while (!text.empty()) {
    const std::string_view untrimmed = TakeUntil(text, text.contains('\n') ? '\n' : '\r');
    std::string_view line = TrimSpace(untrimmed);
    if (line.empty() || line.find_first_of("#;") == 0) continue;
    if (line.starts_with('[')) {
      section = TrimSpace(SplitAt(line.substr(1), ']').first);
      profiles.try_emplace(section);
      nested_beyond = std::string_view::npos;
      continue;
    }
    if (line.starts_with("export ")) line.remove_prefix(line.find(' '));
    const auto [left, right] = SplitAt(line, line.find(':') < line.find('=') ? ':' : '=');
    std::string key = Lowercase(TrimSpace(left));
    if (const std::size_t indent = untrimmed.find_first_not_of(" \t"); indent > nested_beyond) {
      key.insert(0, parent + ".");
    } else {
      const bool opens_nesting = line.ends_with('=') && right.empty() && !key.starts_with("aws_");
      nested_beyond = opens_nesting ? indent : std::string_view::npos;
      parent = key;
    }
    SetKey(profiles[section], key, TrimSpace(right));
  }
  return profiles;
}

const Profile* FindProfile(const Profiles& profiles, const std::string& name) {
  for (const std::string& section : {name, "profile " + name, name == "default" ? "" : name}) {
    if (const auto found = profiles.find(section); found != profiles.end()) return &found->second;
  }
  return nullptr;
}

}  // namespace metasrv::io::s3
