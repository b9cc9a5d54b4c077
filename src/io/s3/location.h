#pragma once

#include <expected>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "io/file_system.h"

namespace metasrv::io::s3 {

// The parts of an s3:// URL (docs/reference/archive-storage.md). Empty: not given.
struct Location {
  std::string bucket;
  std::string prefix;  // empty, or ends with "/"
  std::string endpoint;
  std::string region;
  std::string addressing;
  std::string credentials_file;
  std::string profile;
  std::string ca_file;
  std::string sse;
  std::string sse_kms_key_id;
  std::string sts_endpoint;  // only a profile sets it
};

// A section of the files of the AWS tools. Keys are in lower case, and no value is empty.
using Profile = std::map<std::string, std::string>;

// The value of an environment variable; empty if it is not set.
using Environment = std::function<std::string(const char* name)>;

// Errors: the cause and the remedy.
[[nodiscard]] std::expected<void, std::string> CheckLocation(const Location& location);
// Takes endpoints, region and CA file from the environment where the URL has none, and otherwise from `profile`.
// Errors: they name the variable or the key.
[[nodiscard]] std::expected<Location, std::string> WithDefaults(Location location, const Environment& environment,
                                                                const Profile& profile = {});
[[nodiscard]] bool IsRegionName(std::string_view text);

// Where the requests for a bucket go.
struct Address {
  std::string scheme;
  std::string host;  // with the port, if the endpoint has one
  std::string path;  // of the bucket: empty, or "/BUCKET"
};
// Requires: CheckLocation has passed.
[[nodiscard]] Address AddressOf(const Location& location, const std::string& region);
// Of the Security Token Service. Errors: they name the variable.
[[nodiscard]] std::expected<Address, std::string> StsAddressOf(const Location& location,
                                                               const Environment& environment);
// `ca_file`, or if that is empty the system's CA certificates.
[[nodiscard]] std::string CaFileOrSystem(FileSystem& files, const std::string& ca_file);

}  // namespace metasrv::io::s3
