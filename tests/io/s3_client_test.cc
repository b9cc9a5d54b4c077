// Tests the S3 client against a mock server on loopback that gives scripted responses.
#include <httplib.h>

#include <cstdlib>
#include <future>
#include <mutex>
#include <thread>

#include "io/files.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/s3/s3_store.h"
#include "io/real/s3/upload.h"
#include "tests/io/object_store_contract.h"
#include "tests/support/temp_dir.h"
#include "tests/support/tls_pems.h"

namespace metasrv::io::s3 {
namespace {

using namespace std::chrono_literals;
using Step = httplib::Server::Handler;

Step Reply(int status, std::string body = "", httplib::Headers headers = {}) {
  return [=](const httplib::Request&, httplib::Response& response) {
    response.status = status;
    response.body = body;
    response.headers = headers;
  };
}

Step Refuse(int status, const std::string& code, httplib::Headers headers = {}) {
  return Reply(status, " \n<?xml version=\"1.0\"?><Error><Code>" + code + "</Code><Message>No.</Message></Error>",
               headers);
}

Step Stored() { return Reply(200, "", {{"ETag", "\"1\""}}); }

Step Listing(const std::string& key, const std::string& token) {
  const std::string content =
      "<Contents><Key>" + key + "</Key><Size>3</Size><LastModified>2013-05-24T00:00:01.25Z</LastModified></Contents>";
  return Reply(200, "<ListBucketResult>" + (key.empty() ? "" : content) + "<IsTruncated>" +
                        (token.empty() ? "false" : "true") + "</IsTruncated><NextContinuationToken>" + token +
                        "</NextContinuationToken></ListBucketResult>");
}

class S3Client : public testing::Test {
 public:
  S3Client() { setenv("no_proxy", "*", 1); }
  ~S3Client() override {
    store_.reset();
    ended_.set_value();
    StopServer();
  }

 protected:
  // Starts the mock, which answers the nth request with the nth step. The last step also answers all further requests.
  void Serve(std::vector<Step> steps, const std::string& scheme = "http") {
    const Step handler = [this, steps](const httplib::Request& request, httplib::Response& response) {
      std::unique_lock lock(mutex_);
      const Step& step = steps[std::min(requests_.size(), steps.size() - 1)];
      requests_.push_back(request);
      lock.unlock();
      step(request, response);
    };
    server_->Get(".*", handler).Put(".*", handler).Post(".*", handler).Delete(".*", handler);
    location_.endpoint = scheme + "://127.0.0.1:" + std::to_string(server_->bind_to_any_port("127.0.0.1"));
    thread_ = std::thread([this] { server_->listen_after_bind(); });
    while (!server_->is_running()) std::this_thread::yield();
    Open();
  }

  // Scripts the start of a multipart upload and its two parts, followed by the steps `from_complete_on`.
  void ServeUpload(const std::vector<Step>& from_complete_on) {
    std::vector<Step> steps = {
        Reply(200, "<InitiateMultipartUploadResult><UploadId>id</UploadId></InitiateMultipartUploadResult>"), Stored(),
        Stored()};
    steps.insert(steps.end(), from_complete_on.begin(), from_complete_on.end());
    Serve(steps);
  }

  void Open(ObjectAccess access = ObjectAccess::kWrite) {
    const auto environment = [](std::string_view name) -> std::string {
      if (name == "AWS_EC2_METADATA_DISABLED") return "true";
      if (name == "AWS_SESSION_TOKEN") return "token";
      return name == "AWS_ACCESS_KEY_ID" || name == "AWS_SECRET_ACCESS_KEY" ? "key" : "";
    };
    store_ = OpenStore(PosixFileSystem(), location_, access, environment, timeouts_).value();
  }

  void StopServer() {
    server_->stop();
    if (thread_.joinable()) thread_.join();
  }

  Result<void> PutTwoParts() { return store_->Put("a", std::string(PartBytes(0) + 1, 'x')); }
  Step Hang() {
    return [this](const httplib::Request&, httplib::Response&) { end_.wait(); };
  }
  httplib::Request RequestAt(std::size_t number) {
    const std::scoped_lock lock(mutex_);
    return requests_.at(number);
  }
  std::size_t RequestCount() {
    const std::scoped_lock lock(mutex_);
    return requests_.size();
  }

  Location location_{.bucket = "bucket", .prefix = "p/"};
  Timeouts timeouts_{.pause_percent = 1};
  std::unique_ptr<httplib::Server> server_ = std::make_unique<httplib::Server>();
  std::unique_ptr<ObjectStore> store_;

 private:
  std::promise<void> ended_;
  std::shared_future<void> end_ = ended_.get_future();
  std::mutex mutex_;
  std::vector<httplib::Request> requests_;
  std::thread thread_;
};

TEST_F(S3Client, WritesCarryChecksumsAndTheTokenAndShareAConnection) {
  Serve({Stored()});
  ASSERT_TRUE(Succeeds(store_->Put("a", "abc")));
  ASSERT_TRUE(Succeeds(store_->Put("b", "")));
  EXPECT_EQ(RequestAt(0).path, "/bucket/p/a");
  EXPECT_EQ(RequestAt(0).get_header_value("Content-MD5"), "kAFQmDzST7DWlj99KOF/cg==");
  EXPECT_TRUE(RequestAt(0).get_header_value("x-amz-content-sha256").starts_with("ba7816bf8f01cfea"));
  EXPECT_EQ(RequestAt(0).get_header_value("x-amz-security-token"), "token");
  EXPECT_EQ(RequestAt(0).remote_port, RequestAt(1).remote_port);
}

TEST_F(S3Client, AStoreForReadingLeavesRetriesToItsCallerAndMarksRetryableErrors) {
  Serve({Refuse(503, "SlowDown"), Refuse(403, "AccessDenied")});
  Open(ObjectAccess::kRead);
  EXPECT_EQ(store_->Get("a", 0, 1).error().code, EAGAIN);
  EXPECT_EQ(store_->Get("a", 0, 1).error().code, 0);
  EXPECT_EQ(RequestCount(), 2U);
}

TEST_F(S3Client, TransientErrorsAreRetriedThreeTimes) {
  Serve({Refuse(503, "SlowDown"), Reply(502, "<html>"), Refuse(400, "RequestTimeout"), Stored(),
         Refuse(500, "InternalError")});
  EXPECT_TRUE(Succeeds(store_->Put("a", "abc")));
  EXPECT_EQ(RequestAt(3).body, "abc");
  EXPECT_TRUE(FailsWith(store_->Put("a", "abc"), ErrorKind::kIo,
                        "PutObject s3://bucket/p/a at " + location_.endpoint + ": HTTP 500 InternalError: No"));
  EXPECT_EQ(RequestCount(), 8U);
}

TEST_F(S3Client, PermanentErrorsAreNotRetried) {
  Serve({Refuse(403, "AccessDenied"), Refuse(507, "XMinioStorageFull"), Reply(404, "<html/>")});
  EXPECT_TRUE(FailsWith(store_->Delete("a"), ErrorKind::kIo, "allow this action"));
  EXPECT_TRUE(FailsWith(store_->Put("a", "x"), ErrorKind::kNoSpace, "507"));
  EXPECT_TRUE(FailsWith(store_->Get("a", 0, 1), ErrorKind::kIo, "check that the endpoint is the S3 API"));
  EXPECT_EQ(RequestCount(), 3U);
}

TEST_F(S3Client, AProxysLimitOnUploadsIsNamed) {
  Serve({Reply(413, "<html/>")});
  EXPECT_TRUE(FailsWith(store_->Put("a", "x"), ErrorKind::kIo, "too large for a proxy"));
}

TEST_F(S3Client, AWebServerThatAcceptsEverythingIsNoBucket) {
  Serve({Reply(200, "<html/>")});
  EXPECT_TRUE(FailsWith(store_->Put("a", "x"), ErrorKind::kIo, "S3 API"));
  EXPECT_TRUE(FailsWith(store_->Delete("a"), ErrorKind::kIo, "S3 API"));
  EXPECT_TRUE(FailsWith(store_->List("", "", 1), ErrorKind::kIo, "S3 API"));
}

TEST_F(S3Client, RequestsUseTheServersClockAfterASkewError) {
  Serve({Refuse(403, "RequestTimeTooSkewed", {{"Date", "Fri, 24 May 2013 12:00:00 GMT"}}), Stored()});
  ASSERT_TRUE(Succeeds(store_->Put("a", "x")));
  ASSERT_TRUE(Succeeds(store_->Put("a", "x")));
  EXPECT_TRUE(RequestAt(2).get_header_value("x-amz-date").starts_with("20130524T12"));
}

TEST_F(S3Client, ARedirectChangesTheRegionButNotTheEndpoint) {
  Serve({Refuse(301, "PermanentRedirect", {{"x-amz-bucket-region", "eu-west-1"}, {"Location", "/other"}}), Stored()});
  ASSERT_TRUE(Succeeds(store_->Put("a", "x")));
  EXPECT_EQ(RequestAt(1).path, "/bucket/p/a");
  EXPECT_TRUE(RequestAt(1).get_header_value("Authorization").contains("/eu-west-1/s3/"));
}

TEST_F(S3Client, AnErrorInsideA200FailsTheUploadAndAbortsIt) {
  ServeUpload({Refuse(200, "InternalError"), Reply(200, "   "), Refuse(200, "InvalidPart"), Reply(204)});
  EXPECT_TRUE(FailsWith(PutTwoParts(), ErrorKind::kIo, "HTTP 200 InvalidPart"));
  EXPECT_EQ(RequestAt(6).method + RequestAt(6).get_param_value("uploadId"), "DELETEid");
}

TEST_F(S3Client, ACompletionWhoseAnswerWasLostSucceedsIfTheObjectIsOurs) {
  ServeUpload({Reply(504), Refuse(404, "NoSuchUpload"), [this](const httplib::Request&, httplib::Response& response) {
                 response.body = "x";
                 response.set_header("x-amz-meta-upload", RequestAt(0).get_header_value("x-amz-meta-upload"));
               }});
  EXPECT_TRUE(Succeeds(PutTwoParts()));
}

TEST_F(S3Client, AnOlderObjectOfTheNameDoesNotCountAsTheCompletion) {
  ServeUpload({Reply(504), Refuse(404, "NoSuchUpload"), Reply(200, "x", {{"x-amz-meta-upload", "1"}}), Reply(204)});
  EXPECT_TRUE(FailsWith(PutTwoParts(), ErrorKind::kIo, "NoSuchUpload"));
}

TEST_F(S3Client, AListingContinuesAfterShortPagesAndSkipsFolderMarkers) {
  Serve({Listing("p/a/", "1"), Listing("", "2"), Listing("p/a/b+c", "")});
  const auto listed = store_->List("", "", 2).value();
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed[0].name, "a/b+c");
  EXPECT_EQ(listed[0].modified, WallMillis(1'369'353'601'250));
  EXPECT_EQ(RequestAt(2).get_param_value("continuation-token"), "2");
}

TEST_F(S3Client, AListingThatEndsWithTheFolderObjectOfItsPrefixContinuesAfterIt) {
  Serve({Listing("p/", ""), Listing("p/a", "")});
  EXPECT_EQ(store_->List("", "", 1).value().at(0).name, "a");
  EXPECT_EQ(RequestAt(1).get_param_value("start-after"), "p/");
}

TEST_F(S3Client, AListingThatIsOutOfOrderOrDoesNotAdvanceFails) {
  Serve({Listing("p/b", "1"), Listing("p/a", ""), Listing("", "same")});
  EXPECT_TRUE(FailsWith(store_->List("", "", 9), ErrorKind::kIo, "out of order"));
  EXPECT_TRUE(FailsWith(store_->List("", "", 9), ErrorKind::kIo, "does not advance"));
}

TEST_F(S3Client, AbortUploadsReadsAllPagesAndSparesOtherPrefixes) {
  const auto page = [](const std::string& key, const std::string& is_truncated) {
    return Reply(200, "<ListMultipartUploadsResult><Upload><Key>" + key +
                          "</Key><UploadId>id</UploadId></Upload><IsTruncated>" + is_truncated +
                          "</IsTruncated><NextKeyMarker>" + key + "</NextKeyMarker></ListMultipartUploadsResult>");
  };
  Serve({page("other/a", "true"), page("p/a", "false"), Refuse(404, "NoSuchUpload")});
  ASSERT_TRUE(Succeeds(store_->AbortUploads("")));
  EXPECT_EQ(RequestAt(1).get_param_value("key-marker"), "other/a");
  EXPECT_EQ(RequestAt(2).method + RequestAt(2).path, "DELETE/bucket/p/a");
}

TEST_F(S3Client, ASilentServerTimesOutAndAStoppedOneYieldsAnEndpointHint) {
  timeouts_.stall = 100ms;
  Serve({Hang()});
  EXPECT_TRUE(FailsWith(store_->Put("a", "x"), ErrorKind::kIo, "no progress for "));
  server_->stop();
  timeouts_ = {.pause_percent = 1};
  Open();
  EXPECT_TRUE(FailsWith(store_->Put("a", "x"), ErrorKind::kIo, "check the endpoint"));
}

TEST_F(S3Client, EachTimeoutDoublesTheNextOne) {
  timeouts_.stall = 50ms;
  Serve({Hang()});
  Open(ObjectAccess::kRead);
  for (const char* limit : {"for 50 ms", "for 100 ms", "for 200 ms"})
    EXPECT_TRUE(FailsWith(store_->List("", "", 1), ErrorKind::kIo, limit));
}

TEST_F(S3Client, ARangeAtANonZeroOffsetIsClampedToTheObjectsSize) {
  Serve({[](const httplib::Request&, httplib::Response& response) { response.set_content("abcdef", "text/plain"); }});
  EXPECT_EQ(store_->Get("a", 4, 100), "ef");
  EXPECT_EQ(RequestAt(1).get_header_value("Range"), "bytes=4-5");
  EXPECT_EQ(store_->Get("a", 6, 100), "");
  EXPECT_EQ(RequestCount(), 3U);
}

TEST_F(S3Client, AnAnswerThatIgnoresTheRangeIsRefused) {
  Serve({[](const httplib::Request&, httplib::Response& response) { response.set_content("abcdef", "text/plain"); },
         Reply(200, "abcdef")});
  EXPECT_TRUE(FailsWith(store_->Get("a", 2, 100), ErrorKind::kIo, "not the requested range"));
}

TEST_F(S3Client, OnlyRequestsThatCreateAnObjectCarryTheEncryptionHeaders) {
  location_.sse = "aws:kms";
  location_.sse_kms_key_id = "alias/meta";
  ServeUpload({Reply(200, "<CompleteMultipartUploadResult/>"), Stored()});
  ASSERT_TRUE(Succeeds(PutTwoParts()));
  ASSERT_TRUE(Succeeds(store_->Put("b", "")));
  for (std::size_t i = 0; i < 5; ++i) {
    const bool creates = i == 0 || i == 4;
    EXPECT_EQ(RequestAt(i).get_header_value("x-amz-server-side-encryption"), creates ? "aws:kms" : "");
    EXPECT_EQ(RequestAt(i).get_header_value("x-amz-server-side-encryption-aws-kms-key-id"),
              creates ? "alias/meta" : "");
  }
}

TEST_F(S3Client, ARefusalOfThePathStyleNamesTheParameter) {
  Serve({Refuse(403, "SecondLevelDomainForbidden")});
  EXPECT_TRUE(FailsWith(store_->List("", "", 1), ErrorKind::kIo, "addressing=virtual"));
}

TEST_F(S3Client, CancelEndsACallThatWaitsForTheAnswer) {
  const auto cancelled = std::make_shared<std::promise<void>>();
  const std::future<void> has_returned = cancelled->get_future();
  Serve({[this, cancelled](const httplib::Request& request, httplib::Response& response) {
    const Step hang = Hang();
    store_->Cancel();
    cancelled->set_value();
    hang(request, response);
  }});
  EXPECT_TRUE(FailsWith(store_->Put("a", "x"), ErrorKind::kIo, "cancelled"));
  has_returned.wait();  // the store must outlive Cancel
}

TEST_F(S3Client, AReaderSendsNoWrite) {
  Serve({Stored()});
  Open(ObjectAccess::kRead);
  EXPECT_TRUE(FailsWith(store_->Put("a", "x"), ErrorKind::kIo, "reading only"));
  EXPECT_TRUE(FailsWith(store_->Delete("a"), ErrorKind::kIo, "reading only"));
  EXPECT_TRUE(FailsWith(store_->AbortUploads(""), ErrorKind::kIo, "reading only"));
}

TEST_F(S3Client, TlsNeedsACertificateOfTheGivenAuthority) {
  const test::TempDir dir;
  ASSERT_TRUE(ReplaceFile(PosixFileSystem(), dir / "ca", test::kCaPem));
  ASSERT_TRUE(ReplaceFile(PosixFileSystem(), dir / "node", std::string(test::kNodePem) + test::kNodeKeyPem));
  server_ = std::make_unique<httplib::SSLServer>((dir / "node").c_str(), (dir / "node").c_str());
  Serve({Stored()}, "https");
  EXPECT_TRUE(FailsWith(store_->Put("a", "x"), ErrorKind::kIo, "ca_file="));
  location_.ca_file = dir / "ca";
  Open();
  EXPECT_TRUE(Succeeds(store_->Put("a", "x")));
}

}  // namespace
}  // namespace metasrv::io::s3
