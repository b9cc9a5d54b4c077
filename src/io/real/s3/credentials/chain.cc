#include "io/real/s3/credentials/chain.h"

#include <algorithm>
#include <chrono>

#include "common/result.h"
#include "io/real/s3/credentials/profile_files.h"

namespace metasrv::io::s3 {
namespace {

// Credentials are renewed this long before they expire, or after half of their validity if that is later.
constexpr std::uint64_t kRenewBeforeMillis = 5 * std::uint64_t{60'000};
// The delay before a failed renewal is retried.
constexpr std::uint64_t kRenewPauseMillis = 10'000;
constexpr int kRoleDepthMax = 8;

std::string ValueOf(const Profile& profile, const char* key) { return profile.contains(key) ? profile.at(key) : ""; }

bool ConfiguresCredentials(const Profile& profile) {
  const auto keys = {"aws_access_key_id",  "aws_secret_access_key", "role_arn",
                     "credential_process", "sso_session",           "sso_start_url"};
  return std::ranges::any_of(keys, [&](const char* key) { return profile.contains(key); });
}

bool IsValidInHeader(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

Result<FoundCredentials> ValidatedFrom(std::string source, const Result<Credentials>& keys) {
  if (!keys) return std::unexpected(keys.error());
  if (IsValidInHeader(keys->access_key) && IsValidInHeader(keys->session_token))
    return FoundCredentials{*keys, std::move(source)};
  return NoCredentials("the access key or the session token in " + source +
                       " has a space or a character that is not printable ASCII: remove it");
}

// One pass along the credential chain. If a configured source fails, the search stops, because the next source may be
// another identity.
class ChainSearch {
 public:
  explicit ChainSearch(const IssuerContext& context) : context_(context) {}

  Result<FoundCredentials> Run() {
    const Location& url = context_.location;
    const bool is_in_url = !url.credentials_file.empty() || !url.profile.empty();
    if (!is_in_url && !(context_.Variable("AWS_ACCESS_KEY_ID") + context_.Variable("AWS_SECRET_ACCESS_KEY")).empty())
      return FromVariables();
    ASSIGN_OR_RETURN(files_, ProfileFiles::Read(context_.files, url, context_.environment));
    const std::optional<Profile> profile = files_.Find(files_.chosen());
    if (is_in_url || (profile ? ConfiguresCredentials(*profile) : files_.is_named()))
      return FromProfile(files_.chosen(), 0);
    if (const std::string file = context_.Variable("AWS_WEB_IDENTITY_TOKEN_FILE"); !file.empty()) {
      const Role role{context_.Variable("AWS_ROLE_ARN"), context_.Variable("AWS_ROLE_SESSION_NAME")};
      if (role.arn.empty()) return NoCredentials("AWS_WEB_IDENTITY_TOKEN_FILE is set without AWS_ROLE_ARN: set it");
      return ValidatedFrom("the role " + role.arn, AssumeRoleWithToken(context_, role, file));
    }
    if (HasContainerEndpoint(context_)) return FromContainer();
    auto found = FromInstance();
    if (found) return found;
    return NoCredentials("no credentials (" + files_.read_error_prefix() + found.error().detail +
                         "): " + kCredentialsRemedy);
  }

 private:
  Result<FoundCredentials> FromProfile(const std::string& name, int depth) {
    const std::optional<Profile> profile = files_.Find(name);
    if (!profile) {
      return NoCredentials(
          files_.read_error_prefix() + files_.keys_path() + " has no profile [" + name +
          "]: add it, with aws_access_key_id and aws_secret_access_key, or add profile=NAME to the URL");
    }
    const std::string source = "the profile [" + name + "] of " + files_.keys_path();
    // A `source_profile` (depth > 0) uses its own keys, even if it names a role too.
    const bool has_keys = profile->contains("aws_access_key_id");
    if (profile->contains("role_arn") && (depth == 0 || !has_keys)) return FromRole(*profile, source, depth);
    if (!has_keys && profile->contains("credential_process"))
      return ValidatedFrom(source, RunCredentialProcess(context_, profile->at("credential_process")));
    if (!has_keys && (profile->contains("sso_session") || profile->contains("sso_start_url"))) {
      return NoCredentials(source + " uses IAM Identity Center: use another one with `credential_process = aws " +
                           "configure export-credentials --profile " + name + "`");
    }
    for (const char* key : {"aws_access_key_id", "aws_secret_access_key"}) {
      if (!profile->contains(key)) return NoCredentials(key + (" is missing in " + source) + ": set it");
    }
    return ValidatedFrom(source, Credentials{profile->at("aws_access_key_id"), profile->at("aws_secret_access_key"),
                                             ValueOf(*profile, "aws_session_token")});
  }

  Result<FoundCredentials> FromRole(const Profile& profile, const std::string& source, int depth) {
    const Role role{profile.at("role_arn"), ValueOf(profile, "role_session_name"), ValueOf(profile, "external_id")};
    const std::string name = "the role " + role.arn;
    if (profile.contains("web_identity_token_file"))
      return ValidatedFrom(name, AssumeRoleWithToken(context_, role, profile.at("web_identity_token_file")));
    ASSIGN_OR_RETURN(const FoundCredentials caller, SourceCredentialsOf(profile, source, depth));
    return ValidatedFrom(name, AssumeRole(context_, role, caller.keys));
  }

  Result<FoundCredentials> SourceCredentialsOf(const Profile& profile, const std::string& source, int depth) {
    if (depth == kRoleDepthMax) return NoCredentials("source_profile leads in a circle through " + source);
    if (profile.contains("source_profile")) return FromProfile(profile.at("source_profile"), depth + 1);
    const std::string kind = ValueOf(profile, "credential_source");
    if (kind == "Environment") return FromVariables();
    if (kind == "EcsContainer") return FromContainer();
    if (kind == "Ec2InstanceMetadata") return FromInstance();
    return NoCredentials(source +
                         " has a role_arn: add source_profile, web_identity_token_file, or a credential_source of "
                         "Environment, EcsContainer or Ec2InstanceMetadata");
  }

  Result<FoundCredentials> FromVariables() {
    for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"}) {
      if (context_.Variable(name).empty())
        return NoCredentials(name + std::string(" is missing in the environment: set it"));
    }
    return ValidatedFrom("the environment",
                         Credentials{context_.Variable("AWS_ACCESS_KEY_ID"), context_.Variable("AWS_SECRET_ACCESS_KEY"),
                                     context_.Variable("AWS_SESSION_TOKEN")});
  }

  Result<FoundCredentials> FromContainer() {
    return ValidatedFrom("the container's role", FetchContainerCredentials(context_));
  }
  Result<FoundCredentials> FromInstance() {
    return ValidatedFrom("the instance's role", FetchInstanceCredentials(context_));
  }

  const IssuerContext& context_;
  ProfileFiles files_;
};

}  // namespace

Result<FoundCredentials> CredentialChain::Load(WallMillis now) {
  MutexLock lock(mutex_);
  const auto is_valid = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return temporary_ && now < temporary_->keys.expires_at;
  };
  renewed_.wait(lock, [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return !is_renewing_ || is_valid(); });
  if (temporary_ && (is_renewing_ || now < renew_at_)) return *temporary_;
  is_renewing_ = true;
  lock.Unlock();
  const auto began = std::chrono::steady_clock::now();
  auto found = ChainSearch(context_).Run();
  const auto took = std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
  now = WallMillis(now.value() + static_cast<std::uint64_t>(took.count()));
  lock.Lock();
  is_renewing_ = false;
  renewed_.notify_all();
  if (found) temporary_ = found->keys.expires_at ? std::optional(*found) : std::nullopt;
  if (!temporary_) return found;
  const std::uint64_t expiry = temporary_->keys.expires_at.value().value();
  const std::uint64_t left = expiry - std::min(expiry, now.value());
  // An outage of the issuer does no harm while the old credentials are valid.
  if (!found && left == 0) return found;
  const std::uint64_t early = left - std::min(left / 2, kRenewBeforeMillis);
  renew_at_ = WallMillis(now.value() + (found ? early : std::min(left, kRenewPauseMillis)));
  return *temporary_;
}

void CredentialChain::OnRefused() {
  const MutexLock lock(mutex_);
  renew_at_ = WallMillis();
}

}  // namespace metasrv::io::s3
