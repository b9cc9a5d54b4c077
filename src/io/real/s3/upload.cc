#include "io/real/s3/upload.h"

#include <algorithm>

#include "common/result.h"

namespace metasrv::io::s3 {
namespace {

constexpr const char* kTokenHeader = "x-amz-meta-upload";
// A server may take minutes to assemble the parts.
constexpr int kCompleteTimeoutFactor = 10;

}  // namespace

Result<void> PutObject(Client& client, const std::string& key, std::string_view bytes) {
  const auto answer = client.Send({.action = "PutObject",
                                   .method = "PUT",
                                   .key = key,
                                   .headers = client.EncryptionHeaders(),
                                   .body = bytes,
                                   .expect = ExpectedResponse::kETag});
  if (!answer) return std::unexpected(answer.error().error);
  return {};
}

Result<void> AbortUpload(Client& client, const UploadName& upload) {
  const auto answer = client.Send(
      {.action = "AbortMultipartUpload", .method = "DELETE", .key = upload.key, .query = {{"uploadId", upload.id}}});
  if (!answer && answer.error().code != "NoSuchUpload") return std::unexpected(answer.error().error);
  return {};
}

Result<void> MultipartUpload::Append(std::string_view bytes) {
  while (!bytes.empty()) {
    if (buffer_.size() == PartBytes(etags_.size())) RETURN_IF_ERROR(SendPart());
    const std::size_t taken = std::min(bytes.size(), PartBytes(etags_.size()) - buffer_.size());
    buffer_.append(bytes.substr(0, taken));
    bytes.remove_prefix(taken);
  }
  return {};
}

Result<void> MultipartUpload::Complete() {
  if (name_.id.empty()) return PutObject(client_, name_.key, buffer_);
  RETURN_IF_ERROR(SendPart());
  const std::string parts = FormatPartList(etags_);
  const auto answer = client_.Send({.action = "CompleteMultipartUpload",
                                    .method = "POST",
                                    .key = name_.key,
                                    .query = {{"uploadId", name_.id}},
                                    .headers = {{"content-type", "application/xml"}},
                                    .body = parts,
                                    .expect = ExpectedResponse::kDocument,
                                    .root = "CompleteMultipartUploadResult",
                                    .timeout_factor = kCompleteTimeoutFactor});
  // If an attempt succeeded but its response was lost, the retry fails with NoSuchUpload.
  if (answer || (answer.error().code == "NoSuchUpload" && HasCompleted())) return {};
  return std::unexpected(answer.error().error);
}

Result<void> MultipartUpload::Abort() { return name_.id.empty() ? Result<void>() : AbortUpload(client_, name_); }

Result<void> MultipartUpload::Create() {
  Headers headers = client_.EncryptionHeaders();
  headers[kTokenHeader] = token_;
  const Request request{.action = "CreateMultipartUpload",
                        .method = "POST",
                        .key = name_.key,
                        .query = {{"uploads", ""}},
                        .headers = headers,
                        .expect = ExpectedResponse::kDocument,
                        .root = "InitiateMultipartUploadResult"};
  const auto answer = client_.Send(request);
  if (!answer) return std::unexpected(answer.error().error);
  const auto id = ParseUploadId(answer->body);
  if (!id) return client_.ErrorOf(request, "the answer has no upload id");
  name_.id = *id;
  return {};
}

Result<void> MultipartUpload::SendPart() {
  if (name_.id.empty()) RETURN_IF_ERROR(Create());
  const Request request{.action = "UploadPart",
                        .method = "PUT",
                        .key = name_.key,
                        .query = {{"partNumber", std::to_string(etags_.size() + 1)}, {"uploadId", name_.id}},
                        .body = buffer_,
                        .expect = ExpectedResponse::kETag};
  if (etags_.size() == kPartsMax) return client_.ErrorOf(request, "the object is larger than the limit of 484 GiB");
  const auto answer = client_.Send(request);
  if (!answer) return std::unexpected(answer.error().error);
  etags_.push_back(answer->Header("etag"));
  buffer_.clear();
  return {};
}

bool MultipartUpload::HasCompleted() {
  const auto answer = client_.Send({.action = "GetObject",
                                    .method = "GET",
                                    .key = name_.key,
                                    .headers = {{"range", "bytes=0-0"}},
                                    .expect = ExpectedResponse::kObject});
  return answer && answer->Header(kTokenHeader) == token_;
}

}  // namespace metasrv::io::s3
