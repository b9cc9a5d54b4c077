#pragma once

#include <string>

#include "io/error.h"
#include "io/file_system.h"
#include "io/http/http_client.h"
#include "io/s3/credentials/credentials.h"
#include "io/s3/location.h"

// The services and programs that issue temporary credentials. Every call blocks. An error has the cause and the remedy,
// and the code EAGAIN if it may pass.
namespace metasrv::io::s3 {

struct IssuerContext {
  FileSystem& files;
  HttpClient& http;  // its Cancel ends every call
  const Location location;
  const Environment environment;

  // Without the line feed that a value from a Kubernetes secret often has.
  [[nodiscard]] std::string Variable(const char* name) const;
};

struct Role {
  std::string arn;
  std::string session_name;  // empty: the program's name
  std::string external_id{};
};

// sts.cc
[[nodiscard]] Result<Credentials> AssumeRole(const IssuerContext& context, const Role& role, const Credentials& source);
[[nodiscard]] Result<Credentials> AssumeRoleWithToken(const IssuerContext& context, const Role& role,
                                                      const std::string& token_file);

// metadata.cc
[[nodiscard]] bool HasContainerEndpoint(const IssuerContext& context);
[[nodiscard]] Result<Credentials> AskContainerEndpoint(const IssuerContext& context);
[[nodiscard]] Result<Credentials> AskInstanceMetadata(const IssuerContext& context);

// process.cc. `command` is split into words, and needs no shell.
[[nodiscard]] Result<Credentials> RunCredentialProcess(const IssuerContext& context, const std::string& command);

// issuers.cc
[[nodiscard]] std::unexpected<Error> NoCredentials(std::string cause, bool may_pass = false);
struct IssuerError : Error {
  long http_status = 0;  // 0: the issuer has not answered
};
// The body of a successful answer of `issuer`. Sets the request's limit and missing timeouts.
[[nodiscard]] std::expected<std::string, IssuerError> Ask(const IssuerContext& context, const std::string& issuer,
                                                          HttpRequest request);
// The content of a file with a token.
[[nodiscard]] Result<std::string> ReadToken(const IssuerContext& context, const std::string& path);
// The JSON that a process and the metadata endpoints give. Errors never repeat it.
[[nodiscard]] Result<Credentials> ParseJsonCredentials(const std::string& text, const std::string& issuer);
[[nodiscard]] WallMillis SystemTime();

}  // namespace metasrv::io::s3
