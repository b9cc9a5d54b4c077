#pragma once

#include <expected>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "io/file_system.h"

namespace metasrv::io::s3 {

// The parts of an s3:// URL (docs/reference/archive-storage.md). A part that the URL omits is empty.
struct Location {
  std::string bucket;
  std::string prefix;  // empty, or ends with "/"
  std::string endpoint;
  std::string region;
  std::string addressing;  // "path" or "virtual"
  std::string credentials_file;
  std::string profile;
  std::string ca_file;
  std::string sse;  // the mode of server-side encryption
  std::string sse_kms_key_id;
  std::string sts_endpoint;  // set only by an AWS profile, never by the URL
};

// One section of the AWS config or credentials file. Keys are in lower case, and no value is empty.
using Profile = std::map<std::string, std::string>;

// Returns the value of an environment variable, or "" if it is not set.
using Environment = std::function<std::string(const char* name)>;

// Errors: the cause and the remedy.
[[nodiscard]] std::expected<void, std::string> CheckLocation(const Location& location);
// Fills in the endpoints, region and CA file that the URL omits: from the environment, or failing that from `profile`.
// Errors: they name the invalid variable or key.
[[nodiscard]] std::expected<Location, std::string> WithDefaults(Location location, const Environment& environment,
                                                                const Profile& profile = {});
[[nodiscard]] bool IsRegionName(std::string_view text);

// Where the requests for a bucket go.
struct Address {
  std::string scheme;
  std::string host;  // with the port, if the endpoint has one
  std::string path;  // the bucket's path: "/BUCKET", or empty if `host` names the bucket
};
// Requires: CheckLocation has passed.
[[nodiscard]] Address AddressOf(const Location& location, const std::string& region);
// Returns the address of the Security Token Service (STS). Errors: they name the invalid variable.
[[nodiscard]] std::expected<Address, std::string> StsAddressOf(const Location& location,
                                                               const Environment& environment);
// Returns `ca_file`, or the path of the system's CA certificates if `ca_file` is empty.
[[nodiscard]] std::string CaFileOrSystem(FileSystem& files, const std::string& ca_file);

}  // namespace metasrv::io::s3
