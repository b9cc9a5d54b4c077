#pragma once

#include <string>

#include "io/error.h"
#include "io/file_system.h"
#include "io/real/http/http_client.h"
#include "io/real/s3/credentials/credentials.h"
#include "io/real/s3/location.h"

// The services and programs that issue temporary credentials. Every call blocks. An error states the cause and the
// remedy, and has the code EAGAIN if it is transient.
namespace metasrv::io::s3 {

struct IssuerContext {
  FileSystem& files;
  HttpClient& http;  // HttpClient::Cancel ends every call to an issuer
  const Location location;
  const Environment environment;

  // Returns an environment variable, trimmed: a value from a Kubernetes secret often ends with a line feed.
  [[nodiscard]] std::string Variable(const char* name) const;
};

struct Role {
  std::string arn;
  std::string session_name;  // if empty, the program's name is used
  std::string external_id{};
};

// Roles from the Security Token Service (sts.cc).
[[nodiscard]] Result<Credentials> AssumeRole(const IssuerContext& context, const Role& role, const Credentials& source);
[[nodiscard]] Result<Credentials> AssumeRoleWithToken(const IssuerContext& context, const Role& role,
                                                      const std::string& token_file);

// Credentials from the metadata endpoint of a container or an EC2 instance (metadata.cc).
[[nodiscard]] bool HasContainerEndpoint(const IssuerContext& context);
[[nodiscard]] Result<Credentials> FetchContainerCredentials(const IssuerContext& context);
[[nodiscard]] Result<Credentials> FetchInstanceCredentials(const IssuerContext& context);

// Runs a profile's credential_process (process.cc). `command` is split into words, and runs without a shell.
[[nodiscard]] Result<Credentials> RunCredentialProcess(const IssuerContext& context, const std::string& command);

// Helpers that the issuers share (issuers.cc).
[[nodiscard]] std::unexpected<Error> NoCredentials(std::string cause, bool is_retryable = false);
struct IssuerError : Error {
  long http_status = 0;  // 0 if the issuer did not respond
};
// Sends `request` to `issuer`, and returns the body of a successful response. Sets the request's size limit and
// timeouts; a nonzero `request.timeout` replaces the default.
[[nodiscard]] std::expected<std::string, IssuerError> SendToIssuer(const IssuerContext& context,
                                                                   const std::string& issuer, HttpRequest request);
// Reads a token file, and trims its content.
[[nodiscard]] Result<std::string> ReadToken(const IssuerContext& context, const std::string& path);
// Parses the JSON that a credential_process or a metadata endpoint returns. Errors never quote the JSON.
[[nodiscard]] Result<Credentials> ParseJsonCredentials(const std::string& text, const std::string& issuer);
[[nodiscard]] WallMillis SystemTime();

}  // namespace metasrv::io::s3
