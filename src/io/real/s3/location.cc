#include "io/real/s3/location.h"

#include <charconv>
#include <cstdint>
#include <initializer_list>

#include "common/ids.h"
#include "common/parse.h"
#include "common/result.h"
#include "io/files.h"
#include "io/real/s3/text.h"

namespace metasrv::io::s3 {
namespace {

constexpr std::string_view kLabelCharacters = "abcdefghijklmnopqrstuvwxyz0123456789-";

bool ConsistsOf(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
}

// Whether `text` consists of letters, digits, hyphens and the characters in `more`.
bool IsName(std::string_view text, const char* more) {
  return ConsistsOf(Lowercase(text), std::string(kLabelCharacters) + more);
}

bool IsHostAndPort(std::string_view text) {
  if (const auto endpoint = SplitHostPort(text); endpoint && endpoint->port != 0)
    text = text.substr(0, endpoint->host.size());
  if (text.starts_with('[') && text.ends_with(']')) return IsName(text.substr(1, text.size() - 2), ":.");
  return IsName(text, "._");
}

std::expected<Address, std::string> ParseEndpoint(std::string_view endpoint) {
  if (endpoint.contains('@')) {
    return std::unexpected(
        "the endpoint must not hold credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add "
        "credentials_file=/PATH to the URL");
  }
  const std::string lower = Lowercase(endpoint);
  auto [scheme, host] = SplitAt(lower, ':');
  while (host.ends_with('/')) host.remove_suffix(1);
  if ((scheme != "http" && scheme != "https") || !host.starts_with("//") || !IsHostAndPort(host.substr(2))) {
    return std::unexpected("the endpoint must be https://HOST[:PORT] or http://HOST[:PORT], without a path");
  }
  return Address{std::string(scheme), std::string(host.substr(2)), ""};
}

std::string DomainOf(const std::string& region) {
  if (region.starts_with("eusc-")) return ".amazonaws.eu";
  return region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com";
}

// The domain alone is not enough, because load balancers and EC2 instances have names in it too.
bool IsAmazonS3(const std::string& host, const std::string& domain) {
  const bool names_s3 = host.starts_with("s3.") || host.starts_with("s3-") || host.contains(".s3.");
  return host.ends_with(domain) && names_s3 && !host.contains(".elb.");
}

std::expected<void, std::string> CheckEncryption(const Location& location) {
  const bool is_kms = location.sse == "aws:kms" || location.sse == "aws:kms:dsse";
  if (!is_kms && !location.sse.empty() && location.sse != "AES256")
    return std::unexpected("sse must be AES256, aws:kms or aws:kms:dsse");
  if (!is_kms && !location.sse_kms_key_id.empty()) return std::unexpected("sse_kms_key_id needs sse=aws:kms");
  return {};
}

}  // namespace

bool IsRegionName(std::string_view text) { return text.size() < 64 && IsName(text, "_"); }

std::expected<void, std::string> CheckLocation(const Location& location) {
  if (location.bucket.empty()) return std::unexpected("the URL names no bucket: use s3://BUCKET/PREFIX");
  if (!IsName(location.bucket, "._") || location.bucket.starts_with('.')) {
    return std::unexpected(
        "the name of a bucket consists of letters, digits, dots and hyphens; name a server as "
        "s3://BUCKET/PREFIX?endpoint=https://HOST:PORT");
  }
  if (!location.endpoint.empty()) {
    ASSIGN_OR_RETURN(const auto address, ParseEndpoint(location.endpoint));
    const std::string_view host = SplitAt(address.host, ':').first;
    if (location.addressing == "virtual" && (host.starts_with('[') || ConsistsOf(host, "0123456789."))) {
      return std::unexpected("addressing=virtual needs an endpoint with a host name: use addressing=path");
    }
  }
  if (!location.region.empty() && !IsRegionName(location.region)) {
    return std::unexpected("the region must be a name such as eu-central-1");
  }
  if (!location.addressing.empty() && location.addressing != "path" && location.addressing != "virtual") {
    return std::unexpected("addressing must be path or virtual");
  }
  return CheckEncryption(location);
}

std::expected<Location, std::string> WithDefaults(Location location, const Environment& environment,
                                                  const Profile& profile) {
  using Default = std::pair<std::string*, const char*>;
  for (const auto& [field, variable] :
       {Default{&location.endpoint, "AWS_ENDPOINT_URL_S3"}, Default{&location.endpoint, "AWS_ENDPOINT_URL"},
        Default{&location.region, "AWS_REGION"}, Default{&location.region, "AWS_DEFAULT_REGION"},
        Default{&location.ca_file, "AWS_CA_BUNDLE"}}) {
    if (!field->empty()) continue;
    *field = TrimSpace(environment(variable));
    if (auto valid = CheckLocation(location); !valid) return std::unexpected(variable + (": " + valid.error()));
  }
  for (const auto& [field, key] :
       {Default{&location.endpoint, "s3.endpoint_url"}, Default{&location.endpoint, "endpoint_url"},
        Default{&location.sts_endpoint, "sts.endpoint_url"}, Default{&location.sts_endpoint, "endpoint_url"},
        Default{&location.region, "region"}, Default{&location.ca_file, "ca_bundle"}}) {
    if (!field->empty() || !profile.contains(key)) continue;
    *field = profile.at(key);
    if (auto valid = CheckLocation(location); !valid)
      return std::unexpected(key + (" of the AWS profile: " + valid.error()));
  }
  if (location.region.empty()) location.region = "us-east-1";
  return location;
}

Address AddressOf(const Location& location, const std::string& region) {
  const std::string domain = DomainOf(region);
  Address address = ParseEndpoint(location.endpoint).value_or(Address{"https", "s3." + region + domain, ""});
  // A wildcard certificate covers only one DNS label, so a bucket name with dots goes into the path.
  const bool prefers_host = IsAmazonS3(address.host, domain) && ConsistsOf(location.bucket, kLabelCharacters);
  if (location.addressing.empty() ? prefers_host : location.addressing == "virtual") {
    address.host.insert(0, location.bucket + ".");
  } else {
    address.path = "/" + location.bucket;
  }
  return address;
}

std::expected<Address, std::string> StsAddressOf(const Location& location, const Environment& environment) {
  for (const char* variable : {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"}) {
    const std::string endpoint(TrimSpace(environment(variable)));
    if (endpoint.empty()) continue;
    auto address = ParseEndpoint(endpoint);
    return address ? address : std::unexpected(variable + (": " + address.error()));
  }
  if (location.sts_endpoint.empty()) return Address{"https", "sts." + location.region + DomainOf(location.region), ""};
  auto address = ParseEndpoint(location.sts_endpoint);
  return address ? address : std::unexpected("endpoint_url of the AWS profile: " + address.error());
}

// The statically linked programs also run on systems that do not keep their CA certificates where Debian does.
std::string CaFileOrSystem(FileSystem& files, const std::string& ca_file) {
  if (!ca_file.empty()) return ca_file;
  for (const char* path : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                           "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (Exists(files, path).value_or(false)) return path;
  }
  return "";
}

}  // namespace metasrv::io::s3
