#include "io/real/s3/s3_store.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "common/parse.h"
#include "common/result.h"
#include "io/mutex.h"
#include "io/real/s3/credentials/profile_files.h"
#include "io/real/s3/text.h"
#include "io/real/s3/upload.h"
#include "io/real/s3/xml.h"

namespace metasrv::io::s3 {
namespace {

constexpr std::size_t kKeysPerPageMax = 1000;  // S3's limit
// Larger than any object, yet small enough that the end of a range fits a signed 64-bit number.
constexpr std::uint64_t kOffsetMax = std::uint64_t{1} << 60U;
constexpr const char* kInvalidListing = "the listing is malformed, out of order, or does not advance";

// Returns the size of the whole object, or nullopt if the response does not state it.
std::optional<std::uint64_t> ObjectSizeOf(const HttpResponse& response) {
  if (response.status != 206) return response.body.size();
  return ParseNumber(SplitAt(response.Header("content-range"), '/').second);  // bytes FIRST-LAST/SIZE
}

// Whether the response holds exactly the requested range, cut off at the end of the object.
bool IsWholeRange(const HttpResponse& response, std::uint64_t offset, std::uint64_t bytes) {
  const auto size = ObjectSizeOf(response);
  const bool begins_there = response.status == 206
                                ? response.Header("content-range").starts_with("bytes " + std::to_string(offset) + "-")
                                : offset == 0;
  return begins_there && size >= offset && response.body.size() == std::min(bytes, *size - offset);
}

class S3Store final : public ObjectStore {
 public:
  S3Store(FileSystem& files, Location location, ObjectAccess access, Environment environment, const Timeouts& timeouts)
      : files_(files),
        location_(std::move(location)),
        access_(access),
        environment_(std::move(environment)),
        timeouts_(timeouts) {}

  Result<void> Put(const std::string& name, std::string_view bytes) override {
    RETURN_IF_ERROR(CheckWrite(name));
    if (bytes.size() <= PartBytes(0)) return PutObject(*client_, KeyOf(name), bytes);
    MultipartUpload upload(*client_, KeyOf(name));
    auto written = upload.Append(bytes);
    if (written) written = upload.Complete();
    if (!written) {
      if (auto aborted = upload.Abort(); !aborted) written.error().detail += "; " + aborted.error().detail;
    }
    return written;
  }

  Result<std::unique_ptr<ObjectUpload>> BeginUpload(const std::string& name) override {
    RETURN_IF_ERROR(CheckWrite(name));
    return std::make_unique<MultipartUpload>(*client_, KeyOf(name));
  }

  // Lists the uploads of the whole bucket, because MinIO treats a prefix as the name of one object.
  Result<void> AbortUploads(const std::string& prefix) override {
    RETURN_IF_ERROR(CheckWritable());
    Request request{.action = "ListMultipartUploads",
                    .method = "GET",
                    .query = {{"uploads", ""}},
                    .expect = ExpectedResponse::kDocument,
                    .root = "ListMultipartUploadsResult"};
    for (UploadName marker;;) {
      const auto answer = client_->Send(request);
      if (!answer) return std::unexpected(answer.error().error);
      const auto page = ParseUploadPage(answer->body);
      if (!page || page->next == marker) return client_->ErrorOf(request, kInvalidListing);
      for (const UploadName& upload : page->uploads) {
        if (!upload.key.starts_with(KeyOf(prefix))) continue;
        RETURN_IF_ERROR(AbortUpload(*client_, upload));
      }
      if (!page->next) return {};
      marker = *page->next;
      request.query["key-marker"] = marker.key;
      request.query["upload-id-marker"] = marker.id;
    }
  }

  Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) override {
    RETURN_IF_ERROR(Connect());
    RETURN_IF_ERROR(CheckObjectName(name));
    offset = std::min(offset, kOffsetMax);
    std::uint64_t asked = std::clamp<std::uint64_t>(bytes, 1, kOffsetMax);  // HTTP cannot request an empty range
    // Some stores return the whole object if a range ends past its end. That is correct only for offset 0, so other
    // ranges are first clipped to the object's size.
    if (offset > 0) {
      ASSIGN_OR_RETURN(const HttpResponse first_byte, GetRange(name, 0, 1));
      const std::uint64_t size = ObjectSizeOf(first_byte).value();
      if (size <= offset) return "";
      asked = std::min(asked, size - offset);
    }
    ASSIGN_OR_RETURN(HttpResponse answer, GetRange(name, offset, asked));
    return bytes == 0 ? "" : std::move(answer.body);
  }

  Result<std::vector<ObjectInfo>> List(const std::string& prefix, const std::string& after,
                                       std::size_t count) override {
    RETURN_IF_ERROR(Connect());
    std::vector<ObjectInfo> listed;
    if (after > prefix && !after.starts_with(prefix)) return listed;
    Request request{.action = "ListObjectsV2",
                    .method = "GET",
                    .query = {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", KeyOf(prefix)}},
                    .expect = ExpectedResponse::kDocument,
                    .root = "ListBucketResult"};
    std::string last_key = after.empty() || after < prefix ? "" : KeyOf(after);
    if (!last_key.empty()) request.query["start-after"] = last_key;
    for (std::string token; listed.size() < count;) {
      request.query["max-keys"] = std::to_string(std::min(count - listed.size(), kKeysPerPageMax));
      const auto answer = client_->Send(request);
      if (!answer) return std::unexpected(answer.error().error);
      auto page = ParseObjectPage(answer->body);
      if (!page || (!token.empty() && page->next_token == token)) return client_->ErrorOf(request, kInvalidListing);
      for (ObjectInfo& object : page->objects) {
        if (object.name <= last_key || !object.name.starts_with(KeyOf(prefix))) {
          return client_->ErrorOf(request, kInvalidListing);
        }
        last_key = object.name;
        object.name.erase(0, client_->prefix().size());
        // CheckObjectName skips the empty objects, such as "a/", that web consoles create for folders.
        if (listed.size() < count && CheckObjectName(object.name)) listed.push_back(std::move(object));
      }
      token = page->next_token;
      if (!token.empty()) {
        request.query["continuation-token"] = token;
      } else if (!page->objects.empty() && last_key == KeyOf(prefix) && listed.empty()) {
        // Asked for one key, MinIO returns the folder object that equals the prefix, and calls the listing complete.
        request.query["start-after"] = last_key;
      } else {
        break;
      }
    }
    return listed;
  }

  Result<void> Delete(const std::string& name) override {
    RETURN_IF_ERROR(CheckWrite(name));
    const auto answer = client_->Send({.action = "DeleteObject", .method = "DELETE", .key = KeyOf(name)});
    if (!answer && answer.error().code != "NoSuchKey") return std::unexpected(answer.error().error);
    if (answer && answer->Header("x-amz-delete-marker") == "true") leaves_delete_markers_ = true;
    return {};
  }

  [[nodiscard]] bool leaves_delete_markers() const override { return leaves_delete_markers_; }

  void Cancel() override {
    const MutexLock lock(mutex_);
    is_cancelled_ = true;
    if (client_) client_->Cancel();
  }

 private:
  // Creates the client on first use. The AWS profile is read only now, because a file on a hung mount must not block
  // startup.
  Result<void> Connect() {
    if (const MutexLock lock(mutex_); client_) return {};
    ASSIGN_OR_RETURN(const auto profiles, ProfileFiles::Read(files_, location_, environment_));
    auto complete = WithDefaults(location_, environment_, profiles.Settings());
    if (!complete) return std::unexpected(Error{ErrorKind::kIo, complete.error()});
    const MutexLock lock(mutex_);
    if (!client_)
      client_ = std::make_unique<Client>(files_, *std::move(complete), environment_, timeouts_,
                                         access_ == ObjectAccess::kWrite);
    if (is_cancelled_) client_->Cancel();
    return {};
  }

  Result<HttpResponse> GetRange(const std::string& name, std::uint64_t offset, std::uint64_t bytes) {
    const Request request{
        .action = "GetObject",
        .method = "GET",
        .key = KeyOf(name),
        .headers = {{"range", "bytes=" + std::to_string(offset) + "-" + std::to_string(offset + bytes - 1)}},
        .expect = ExpectedResponse::kObject,
        .object_bytes = bytes};
    auto answer = client_->Send(request);
    if (!answer && answer.error().status == 416) return HttpResponse();
    if (!answer) return std::unexpected(answer.error().error);
    if (IsWholeRange(*answer, offset, bytes)) return *std::move(answer);
    return client_->ErrorOf(request, "the answer is not the requested range; check that no proxy drops Range headers");
  }

  [[nodiscard]] std::string KeyOf(const std::string& name) const { return client_->prefix() + name; }

  [[nodiscard]] Result<void> CheckWritable() {
    RETURN_IF_ERROR(Connect());
    if (access_ == ObjectAccess::kWrite) return {};
    return client_->ErrorOf({.action = "write to"}, "it is open for reading only");
  }

  [[nodiscard]] Result<void> CheckWrite(const std::string& name) {
    RETURN_IF_ERROR(CheckWritable());
    return CheckObjectName(name);
  }

  FileSystem& files_;
  const Location location_;
  const ObjectAccess access_;
  const Environment environment_;
  const Timeouts timeouts_;
  Mutex mutex_;
  bool is_cancelled_ ABSL_GUARDED_BY(mutex_) = false;
  std::unique_ptr<Client> client_;  // set once, under the mutex; later reads need no lock
  std::atomic<bool> leaves_delete_markers_ = false;
};

}  // namespace

std::expected<std::unique_ptr<ObjectStore>, std::string> OpenStore(FileSystem& files, const Location& location,
                                                                   ObjectAccess access, const Environment& environment,
                                                                   const Timeouts& timeouts) {
  RETURN_IF_ERROR(WithDefaults(location, environment));
  return std::make_unique<S3Store>(files, location, access, environment, timeouts);
}

}  // namespace metasrv::io::s3
