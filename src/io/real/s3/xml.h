#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/object_store.h"
#include "io/real/s3/credentials/credentials.h"

// The XML documents of S3. A parser returns nullopt for a document that is malformed, or of another kind.
namespace metasrv::io::s3 {

struct ErrorDocument {
  std::string code;
  std::string message;
  std::string region;  // the bucket's region, if the request was signed for another one
};
[[nodiscard]] std::optional<ErrorDocument> ParseError(std::string_view xml);

// Whether `xml` is well-formed, and its root element is `root`.
[[nodiscard]] bool IsDocument(std::string_view xml, std::string_view root);

struct ObjectPage {
  std::vector<ObjectInfo> objects;
  std::string next_token;  // empty on the last page
};
[[nodiscard]] std::optional<ObjectPage> ParseObjectPage(std::string_view xml);

// Identifies a multipart upload.
struct UploadName {
  std::string key;
  std::string id;
  friend bool operator==(const UploadName&, const UploadName&) = default;
};
struct UploadPage {
  std::vector<UploadName> uploads;
  std::optional<UploadName> next;  // the marker at which the next page begins; nullopt on the last page
};
[[nodiscard]] std::optional<UploadPage> ParseUploadPage(std::string_view xml);

[[nodiscard]] std::optional<std::string> ParseUploadId(std::string_view xml);
// Parses the response of the Security Token Service to `action`.
[[nodiscard]] std::optional<Credentials> ParseRoleCredentials(std::string_view xml, const std::string& action);
// The body of CompleteMultipartUpload for the parts 1, 2, ...
[[nodiscard]] std::string FormatPartList(const std::vector<std::string>& etags);

}  // namespace metasrv::io::s3
