#pragma once

#include <expected>
#include <string>

#include "io/file_system.h"
#include "io/s3/location.h"

namespace metasrv::io::s3 {

struct Credentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token;  // may be empty
};

// The environment's variables, or a profile of a credentials file. Thread-safe.
class CredentialSource {
 public:
  CredentialSource(FileSystem& files, const Location& location, const Environment& environment);

  // Reads the file at every call, so that a rotation takes effect at once; a pipe only once.
  // Errors: the cause and the remedy.
  [[nodiscard]] std::expected<Credentials, std::string> Load() const;
  // Where the credentials come from, for error messages.
  [[nodiscard]] std::string Describe() const;

 private:
  [[nodiscard]] std::expected<Credentials, std::string> LoadFile() const;
  [[nodiscard]] bool uses_file() const { return fixed_.access_key.empty() && fixed_.secret_key.empty(); }

  FileSystem& files_;
  Credentials fixed_;
  std::string path_;
  std::string profile_;
};

}  // namespace metasrv::io::s3
