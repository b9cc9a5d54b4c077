// Tests the AWS credential chain against in-memory files and a mock server on loopback.
#include <gmock/gmock.h>
#include <httplib.h>

#include <cerrno>
#include <cstdlib>
#include <functional>
#include <mutex>
#include <thread>

#include "io/files.h"
#include "io/real/bucket/url.h"
#include "io/real/s3/credentials/chain.h"
#include "io/real/s3/text.h"
#include "io/sim/disk/sim_file_system.h"

namespace metasrv::io::s3 {
namespace {

using testing::HasSubstr;
using Variables = std::map<std::string, std::string>;

constexpr const char* kExpiry = "2030-01-01T01:00:00+01:00";
constexpr std::uint64_t kExpiryMillis = 1'893'456'000'000;
constexpr std::uint64_t kMinute = 60'000;

std::string TextOf(const Result<FoundCredentials>& found) {
  if (!found) return found.error().detail;
  return found->keys.access_key + "/" + found->keys.secret_key + "/" + found->keys.session_token;
}

std::string JsonOf(const std::string& key) {
  return R"({"AccessKeyId":")" + key + R"(","SecretAccessKey":"s","Token":"t","Expiration":")" + kExpiry + "\"}";
}

class S3Credentials : public testing::Test {
 public:
  S3Credentials() {
    setenv("no_proxy", "*", 1);
    const auto handler = [this](const httplib::Request& request, httplib::Response& response) {
      if (on_request_) on_request_(request);
      const std::scoped_lock lock(mutex_);
      requests_.push_back(request);
      response.status = status_;
      response.body = status_ == 200 ? AnswerTo(request)
                                     : "<ErrorResponse><Error><Code>" + code_ + "</Code></Error></ErrorResponse>";
    };
    server_.Get(".*", handler).Put(".*", handler).Post(".*", handler);
    mock_ = "http://127.0.0.1:" + std::to_string(server_.bind_to_any_port("127.0.0.1"));
    thread_ = std::thread([this] { server_.listen_after_bind(); });
    while (!server_.is_running()) std::this_thread::yield();
  }
  ~S3Credentials() override {
    http_.reset();
    server_.stop();
    thread_.join();
  }

 protected:
  // Returns a chain in which every credential endpoint either points to the mock or is disabled.
  std::unique_ptr<CredentialChain> ChainOf(Variables variables, std::string_view url = "s3://b?region=r") {
    variables.insert({{"AWS_EC2_METADATA_DISABLED", "true"},
                      {"AWS_EC2_METADATA_SERVICE_ENDPOINT", mock_ + "/"},
                      {"AWS_ENDPOINT_URL_STS", mock_},
                      {"AWS_CONFIG_FILE", "/config"}});
    const Environment environment = [variables](const char* name) mutable { return variables[name]; };
    return std::make_unique<CredentialChain>(
        IssuerContext{files_, *http_, std::get<Location>(ParseObjectUrl(url).value()), environment});
  }
  std::string WithConfig(const std::string& text, const Variables& variables = {}) {
    EXPECT_TRUE(ReplaceFile(files_, "/config", text));
    return TextOf(ChainOf(variables)->Load());
  }
  Variables WebIdentity() {
    EXPECT_TRUE(ReplaceFile(files_, "/token", "a.b+c\n"));
    return {{"AWS_ROLE_ARN", "arn:web"}, {"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"}};
  }
  std::vector<httplib::Request> ReceivedRequests() {
    const std::scoped_lock lock(mutex_);
    return requests_;
  }
  void AnswerWith(int status, std::string code = "AccessDenied") {
    const std::scoped_lock lock(mutex_);
    status_ = status;
    code_ = std::move(code);
  }

  SimFileSystem files_{1};
  std::string mock_;
  std::function<void(const httplib::Request&)> on_request_;  // runs on the server's thread before it responds

 private:
  static std::string AnswerTo(const httplib::Request& request) {
    if (request.path == "/container") return JsonOf("container");
    if (request.path == "/latest/api/token") return "session";
    if (request.path.ends_with("/security-credentials/")) return "role\n";
    if (request.path.ends_with("/security-credentials/role")) return JsonOf("instance");
    const std::string action = request.get_param_value("Action");
    return "<" + action + "Response><" + action + "Result><Credentials><AccessKeyId>" +
           request.get_param_value("RoleArn") +
           "</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>" + kExpiry +
           "</Expiration></Credentials></" + action + "Result></" + action + "Response>";
  }

  std::unique_ptr<HttpClient> http_ = std::make_unique<HttpClient>();
  httplib::Server server_;
  std::thread thread_;
  std::mutex mutex_;
  std::vector<httplib::Request> requests_;
  int status_ = 200;
  std::string code_;
};

TEST_F(S3Credentials, AreReadAsEditorsAndTheAwsToolsWriteThem) {
  const std::string amazon(40, 's');
  const std::string keys = "aws_access_key_id = a\naws_secret_access_key = b\n";
  const std::map<std::string, std::string> files{
      {"; note\n\n  [default] # note\n\taws_access_key_id=a\n\t\taws_secret_access_key=b\n\n\n", "a/b/"},
      {"[default]\raws_access_key_id: a\raws_secret_access_key: b=:\r", "a/b=:/"},
      {"[default]\n" + keys + "s3 =\n  aws_access_key_id = nested\naws_session_token = c=\n", "a/b/c="},
      {"[default]\naws_session_token =\n  aws_access_key_id = a\n  aws_secret_access_key = b", "a/b/"},
      {"[profile default]\n" + keys, "a/b/"},
      {"[default]\n" + keys + "[profile default]\naws_access_key_id = other\n", "a/b/"},
      {"export AWS_ACCESS_KEY_ID=a\nexport AWS_SECRET_ACCESS_KEY=b\nexport AWS_SESSION_TOKEN=c\n", "a/b/c"},
      {"[default]\naws_access_key_id = a # note\naws_secret_access_key = " + amazon + " ; note", "a/" + amazon + "/"},
      {"[default]\naws_access_key_id = a\naws_secret_access_key = my #1 secret", "a/my #1 secret/"}};
  for (const auto& [text, expected] : files) {
    ASSERT_TRUE(ReplaceFile(files_, "/keys", text));
    EXPECT_EQ(TextOf(ChainOf({}, "s3://b?credentials_file=/keys")->Load()), expected) << text;
  }
}

TEST_F(S3Credentials, TheUrlOverridesTheVariablesWhichOverrideTheSharedFile) {
  ASSERT_TRUE(CreateDirectories(files_, "/home/.aws"));
  ASSERT_TRUE(ReplaceFile(
      files_, "/home/.aws/credentials",
      "\xef\xbb\xbf[default]\r\naws_access_key_id=d\r\n#aws_access_key_id=x\r\naws_secret_access_key = e\r\n"
      "[ other ]\nAWS_ACCESS_KEY_ID = o\naws_secret_access_key = p\naws_session_token = q==\n[half]\n"));
  const auto load = [&](std::string_view url, Variables variables) {
    variables["HOME"] = "/home";
    return TextOf(ChainOf(variables, url)->Load());
  };
  const Variables keys = {{"AWS_ACCESS_KEY_ID", "a"}, {"AWS_SECRET_ACCESS_KEY", "b\n"}, {"AWS_SESSION_TOKEN", "c"}};
  EXPECT_EQ(load("s3://b", keys), "a/b/c");
  EXPECT_EQ(load("s3://b?profile=other", keys), "o/p/q==");
  EXPECT_EQ(load("s3://b?credentials_file=~/.aws/credentials", keys), "d/e/");
  EXPECT_EQ(load("s3://b", {}), "d/e/");
  EXPECT_EQ(load("s3://b", {{"AWS_PROFILE", "other"}}), "o/p/q==");
  EXPECT_TRUE(load("s3://b", {{"AWS_SHARED_CREDENTIALS_FILE", "/absent"}}).starts_with("no credentials (open /absent"));
  EXPECT_TRUE(load("s3://b", {{"AWS_ACCESS_KEY_ID", "a"}}).starts_with("AWS_SECRET_ACCESS_KEY is missing"));
  EXPECT_TRUE(
      load("s3://b", {{"AWS_ACCESS_KEY_ID", "a\nb"}, {"AWS_SECRET_ACCESS_KEY", "c"}}).contains("not printable"));
  EXPECT_TRUE(load("s3://b?profile=half", {}).starts_with("aws_access_key_id is missing in the profile [half]"));
  EXPECT_TRUE(load("s3://b?profile=absent", {}).contains("has no profile [absent]"));
}

TEST_F(S3Credentials, EachSourceComesBeforeTheNextInTheDocumentedOrder) {
  Variables variables = {{"AWS_EC2_METADATA_DISABLED", "false"}};
  EXPECT_EQ(WithConfig("[default]\nregion = r\n", variables), "instance/s/t");
  EXPECT_EQ(ReceivedRequests().back().get_header_value("x-aws-ec2-metadata-token"), "session");
  variables.merge(WebIdentity());
  variables.insert({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", mock_ + "/container"},
                    {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "/token"}});
  EXPECT_EQ(WithConfig("", variables), "arn:web/s/t");
  EXPECT_EQ(ReceivedRequests().back().get_param_value("WebIdentityToken"), "a.b+c");
  const std::string process =
      R"([default]
credential_process = echo '{"Version": 1,' "\"AccessKeyId\": \"process\"," '"SecretAccessKey": "s"}'
)";
  EXPECT_EQ(WithConfig(process, variables), "process/s/");
  EXPECT_EQ(WithConfig(process + "aws_access_key_id = a\naws_secret_access_key = b\n", variables), "a/b/");
  variables.erase("AWS_WEB_IDENTITY_TOKEN_FILE");
  EXPECT_EQ(WithConfig("", variables), "container/s/t");
  EXPECT_EQ(ReceivedRequests().back().get_header_value("Authorization"), "a.b+c");
}

TEST_F(S3Credentials, ARoleIsAssumedWithTheKeysOfItsSource) {
  EXPECT_EQ(WithConfig("[default]\nrole_arn = arn:last\nsource_profile = first\nexternal_id = x\n"
                       "[profile first]\nrole_arn = arn:first\ncredential_source = EcsContainer\n",
                       {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", mock_ + "/container"}}),
            "arn:last/s/t");
  EXPECT_THAT(ReceivedRequests().at(1).get_header_value("Authorization"), HasSubstr("Credential=container/"));
  EXPECT_THAT(ReceivedRequests().at(2).get_header_value("Authorization"),
              testing::ContainsRegex("=arn:first/[0-9]+/r/sts/"));
  EXPECT_EQ(ReceivedRequests().at(2).get_param_value("ExternalId"), "x");
}

TEST_F(S3Credentials, AreRenewedBeforeTheyExpireAndOutlastAnOutageOfTheIssuer) {
  const auto chain = ChainOf(WebIdentity());
  const auto requests_after = [&](std::uint64_t minutes_left) {
    EXPECT_EQ(TextOf(chain->Load(WallMillis(kExpiryMillis - minutes_left * kMinute))), "arn:web/s/t");
    return ReceivedRequests().size();
  };
  EXPECT_EQ(requests_after(60), 1U);
  EXPECT_EQ(requests_after(50), 1U);
  chain->OnRefused();
  EXPECT_EQ(requests_after(50), 2U);
  EXPECT_EQ(requests_after(6), 2U);
  AnswerWith(503);
  EXPECT_EQ(requests_after(4), 3U);
  EXPECT_EQ(requests_after(4), 3U);
  EXPECT_EQ(chain->Load(WallMillis(kExpiryMillis)).error().code, EAGAIN);
}

TEST_F(S3Credentials, ThatAreValidServeOtherCallersDuringARenewal) {
  const auto chain = ChainOf(WebIdentity());
  const WallMillis late(kExpiryMillis - kMinute);
  int requests = 0;
  on_request_ = [&](const httplib::Request&) {
    if (++requests == 1) return;
    EXPECT_EQ(TextOf(chain->Load(late)), "arn:web/s/t");
  };
  ASSERT_TRUE(chain->Load(WallMillis(kExpiryMillis - 60 * kMinute)));
  ASSERT_TRUE(chain->Load(late));
  EXPECT_EQ(ReceivedRequests().size(), 2U);
}

TEST_F(S3Credentials, AThrottlingErrorCodeIsRetryable) {
  AnswerWith(400, "Throttling");
  EXPECT_EQ(ChainOf(WebIdentity())->Load().error().code, EAGAIN);
}

TEST_F(S3Credentials, AnInstanceThatDemandsATokenAndGivesNoneNamesTheHopLimit) {
  on_request_ = [this](const httplib::Request& request) { AnswerWith(request.method == "PUT" ? 503 : 401); };
  EXPECT_THAT(WithConfig("", {{"AWS_EC2_METADATA_DISABLED", "false"}}), HasSubstr("hop limit"));
}

TEST_F(S3Credentials, ASourceThatFailsNamesTheCauseAndIsNotSkipped) {
  Variables variables = WebIdentity();
  variables["AWS_EC2_METADATA_DISABLED"] = "false";
  AnswerWith(403);
  EXPECT_EQ(WithConfig("", variables), "AssumeRoleWithWebIdentity arn:web at " + mock_ + "/: HTTP 403 AccessDenied: ");
  const Variables causes = {{"credential_process = false hush", "credential_process false has failed: exit status 1"},
                            {"credential_process = /absent", "/absent has failed: No such file"},
                            {"credential_process = yes", "at most 64 KiB"},
                            {"credential_process = echo hush", "must give JSON"},
                            {"role_arn = a", "add source_profile"},
                            {"role_arn = a\nsource_profile = default", "in a circle"},
                            {"sso_session = a", "export-credentials"}};
  for (const auto& [lines, cause] : causes)
    EXPECT_THAT(WithConfig("[default]\n" + lines, variables), AllOf(HasSubstr(cause), Not(HasSubstr("hush"))));
  EXPECT_EQ(ReceivedRequests().size(), 1U);
}

// The user name in the URL makes the chain reject it. If the chain accepted the URL, the request would only reach the
// mock.
TEST_F(S3Credentials, AContainersTokenIsNeverSentInPlaintextToAnUntrustedHost) {
  const std::string url = "http://localhost:1@" + mock_.substr(std::string_view("http://").size()) + "/container";
  EXPECT_THAT(WithConfig("", {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", url}}), HasSubstr("must lead to https://"));
  EXPECT_TRUE(ReceivedRequests().empty());
}

}  // namespace
}  // namespace metasrv::io::s3
