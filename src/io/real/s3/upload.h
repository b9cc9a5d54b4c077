#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/object_store.h"
#include "io/real/s3/client.h"
#include "io/real/s3/xml.h"

namespace metasrv::io::s3 {

inline constexpr std::size_t kPartsMax = 10'000;  // S3's limit
// Returns the size of the part that follows `parts_before` others: 8 MiB, doubled every 2,000 parts. All parts together
// hold 484 GiB.
[[nodiscard]] constexpr std::size_t PartBytes(std::size_t parts_before) {
  return (std::size_t{8} << 20U) << (parts_before / 2000);
}

[[nodiscard]] Result<void> PutObject(Client& client, const std::string& key, std::string_view bytes);
// Aborting an upload that no longer exists is not an error.
[[nodiscard]] Result<void> AbortUpload(Client& client, const UploadName& upload);

// An S3 multipart upload that buffers one part at a time. An object that fits into the first part is written by
// PutObject instead.
class MultipartUpload final : public ObjectUpload {
 public:
  MultipartUpload(Client& client, std::string key) : client_(client), name_{std::move(key), ""} {}

  [[nodiscard]] Result<void> Append(std::string_view bytes) override;
  [[nodiscard]] Result<void> Complete() override;
  [[nodiscard]] Result<void> Abort() override;

 private:
  [[nodiscard]] Result<void> Create();
  [[nodiscard]] Result<void> SendPart();
  // Whether the object exists and was written by this upload.
  [[nodiscard]] bool HasCompleted();

  Client& client_;
  UploadName name_;                                           // its id is empty until the first part is sent
  const std::string token_ = std::to_string(RandomNumber());  // stored as object metadata, for HasCompleted
  std::string buffer_;
  std::vector<std::string> etags_;
};

}  // namespace metasrv::io::s3
