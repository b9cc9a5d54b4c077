// Tests store URLs, environment variables, profiles and S3 signatures. No test here opens a connection.
#include <map>

#include "io/files.h"
#include "io/real/bucket/open.h"
#include "io/real/bucket/url.h"
#include "io/real/s3/credentials/profile_files.h"
#include "io/real/s3/signature.h"
#include "io/real/s3/text.h"
#include "io/real/s3/upload.h"
#include "io/sim/disk/sim_file_system.h"
#include "tests/io/object_store_contract.h"

namespace metasrv::io::s3 {
namespace {

using Variables = std::map<std::string, std::string>;

Environment EnvironmentOf(Variables variables) {
  return [variables](const char* name) mutable { return variables[name]; };
}

Location LocationOf(std::string_view url) { return std::get<Location>(ParseObjectUrl(url).value()); }

std::string Resolved(std::string_view url, const Variables& variables = {}) {
  const auto location = WithDefaults(LocationOf(url), EnvironmentOf(variables));
  if (!location) return location.error();
  const Address address = AddressOf(*location, location->region);
  return address.scheme + "://" + address.host + address.path + "/" + location->prefix;
}

TEST(ObjectUrl, ADirectoryHasManySpellings) {
  for (const char* url :
       {"/mnt/a b", "/mnt/a b//", "file:///mnt/a%20b/", "FILE:/mnt/a b", "file://localhost/mnt/a b"}) {
    EXPECT_EQ(std::get<DirectoryLocation>(ParseObjectUrl(url).value()).path, "/mnt/a b") << url;
  }
  EXPECT_EQ(std::get<DirectoryLocation>(ParseObjectUrl("/100%?").value()).path, "/100%?");
}

TEST(ObjectUrl, OpeningMakesNoCallAndTheStoreIsAtThePath) {
  SimFileSystem files(1);
  int calls = 0;
  files.SetInterceptor([&](FileCall, const std::string&) {
    ++calls;
    return CallFault();
  });
  ASSERT_TRUE(OpenObjectStore("s3://b?endpoint=http://127.0.0.1:1&region=r&profile=p", files, ObjectAccess::kWrite));
  const auto store = OpenObjectStore("file:///archive", files, ObjectAccess::kWrite).value();
  EXPECT_EQ(calls, 0);
  ASSERT_TRUE(Succeeds(store->Put("a", "x")));
  EXPECT_EQ(ReadFile(files, "/archive/a", 10), "x");
}

TEST(ObjectUrl, TheAddressFollowsBucketRegionAndEndpoint) {
  EXPECT_EQ(LocationOf("s3://b?sse=aws:kms&sse_kms_key_id=alias/a").sse_kms_key_id, "alias/a");
  EXPECT_EQ(ParseObjectUrl("s3://b?sse_kms_key_id=a").error(), "sse_kms_key_id needs sse=aws:kms");
  EXPECT_EQ(Resolved("s3://b"), "https://b.s3.us-east-1.amazonaws.com/");
  EXPECT_EQ(Resolved("s3://b?region=eusc-de-east-1"), "https://b.s3.eusc-de-east-1.amazonaws.eu/");
  EXPECT_EQ(Resolved("S3://b//p%20q/r/?region=cn-north-1&"), "https://b.s3.cn-north-1.amazonaws.com.cn/p q/r/");
  EXPECT_EQ(Resolved("s3://a.b/p"), "https://s3.us-east-1.amazonaws.com/a.b/p/");
  EXPECT_EQ(Resolved("s3://b?addressing=path"), "https://s3.us-east-1.amazonaws.com/b/");
  EXPECT_EQ(Resolved("s3://b?endpoint=HTTP%3A%2F%2Fhost:9000/"), "http://host:9000/b/");
  EXPECT_EQ(Resolved("s3://b?endpoint=https://[::1]"), "https://[::1]/b/");
  EXPECT_EQ(Resolved("s3://b?endpoint=https://host&addressing=virtual"), "https://b.host/");
  EXPECT_EQ(Resolved("s3://b?endpoint=https://s3-fips.us-east-1.amazonaws.com"),
            "https://b.s3-fips.us-east-1.amazonaws.com/");
  EXPECT_EQ(Resolved("s3://b?endpoint=https://s3-1.r.elb.amazonaws.com"), "https://s3-1.r.elb.amazonaws.com/b/");
}

TEST(ObjectUrl, AProfileGivesWhatTheUrlAndTheVariablesLack) {
  SimFileSystem files(1);
  ASSERT_TRUE(ReplaceFile(files, "/config",
                          "[default]\nregion = r\nendpoint_url = http://general\n[profile p]\nservices = own\n"
                          "endpoint_url = http://general\n[services own]\ns3 =\n  endpoint_url = http://specific\n"));
  const auto resolved = [&](std::string_view url, Variables variables = {}) {
    variables["AWS_CONFIG_FILE"] = "/config";
    const Environment environment = EnvironmentOf(variables);
    const Profile profile = ProfileFiles::Read(files, LocationOf(url), environment).value().Settings();
    const Location location = WithDefaults(LocationOf(url), environment, profile).value();
    return location.endpoint + " " + location.region + " " + StsAddressOf(location, environment).value().host;
  };
  EXPECT_EQ(resolved("s3://b"), "http://general r general");
  EXPECT_EQ(resolved("s3://b?profile=p"), "http://specific us-east-1 general");
  EXPECT_EQ(resolved("s3://b?region=u", {{"AWS_ENDPOINT_URL", "http://variable"}}), "http://variable u variable");
}

TEST(ObjectUrl, TheUrlOverridesTheS3VariableWhichOverridesTheGeneralOne) {
  const Variables both = {{"AWS_ENDPOINT_URL_S3", "http://specific"}, {"AWS_ENDPOINT_URL", "http://general"}};
  EXPECT_EQ(Resolved("s3://b?endpoint=http://url", both), "http://url/b/");
  EXPECT_EQ(Resolved("s3://b", both), "http://specific/b/");
  EXPECT_EQ(Resolved("s3://b", {{"AWS_ENDPOINT_URL", "http://general"}}), "http://general/b/");
  EXPECT_EQ(Resolved("s3://b", {{"AWS_REGION", "r1"}, {"AWS_DEFAULT_REGION", "r2"}}), "https://b.s3.r1.amazonaws.com/");
  EXPECT_EQ(Resolved("s3://b", {{"AWS_DEFAULT_REGION", "r2"}}), "https://b.s3.r2.amazonaws.com/");
  EXPECT_TRUE(Resolved("s3://b", {{"AWS_ENDPOINT_URL", "host"}}).starts_with("AWS_ENDPOINT_URL: the endpoint must"));
}

TEST(ObjectUrl, AMistakeIsRefusedWithItsRemedyAndWithoutASecret) {
  const Variables remedies = {{"", "is empty"},
                              {"backups", "absolute path"},
                              {"file://mnt/backups", "three slashes"},
                              {"file:///a?b", "%3F"},
                              {"file:///a%2", "%25"},
                              {"file:///a%00", "control character"},
                              {"gs://b", "unknown scheme 'gs'"},
                              {"https://host/b", "?endpoint=https://"},
                              {"s3://", "names no bucket"},
                              {"s3://host:9000/b", "?endpoint="},
                              {"s3://b/../p", "component"},
                              {"s3://b/p&region=r", "begin with ?"},
                              {"s3://b?region=r?profile=p", "with &"},
                              {"s3://b?regoin=r", "unknown parameter 'regoin'"},
                              {"s3://b?region=r&region=s", "twice"},
                              {"s3://b?region=", "no value"},
                              {"s3://b?region=a.b/", "eu-central-1"},
                              {"s3://b?addressing=dns", "path or virtual"},
                              {"s3://b?endpoint=host:9000", "https://HOST"},
                              {"s3://b?endpoint=http://host:99999", "https://HOST"},
                              {"s3://b?endpoint=http://host/b", "without a path"},
                              {"s3://b?endpoint=http://127.0.0.1&addressing=virtual", "addressing=path"},
                              {"s3://key:hush@b", "AWS_SECRET_ACCESS_KEY"},
                              {"s3://key:hush/hush@b", "AWS_SECRET_ACCESS_KEY"},
                              {"s3://b?secret_access_key=hush", "AWS_SECRET_ACCESS_KEY"},
                              {"s3://b?endpoint=http://key:hush@host", "AWS_SECRET_ACCESS_KEY"}};
  for (const auto& [url, remedy] : remedies) {
    const auto checked = ParseObjectUrl(url);
    ASSERT_FALSE(checked) << url;
    EXPECT_TRUE(checked.error().contains(remedy) && !checked.error().contains("hush"))
        << url << ": " << checked.error();
  }
}

// The four examples of "Signature Calculations for the Authorization Header" in the S3 API reference.
TEST(S3Signature, EqualsTheExamplesOfTheDocumentation) {
  const auto sign = [](const char* method, const char* path, const Query& query, Headers headers, const char* body) {
    headers["host"] = "examplebucket.s3.amazonaws.com";
    const Credentials keys{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", ""};
    const std::string value =
        Sign({method, PercentEncode(path, "/"), CanonicalQuery(query), body, "us-east-1", 1'369'353'600}, headers, keys)
            .value()["authorization"];
    return value.substr(value.rfind('=') + 1);
  };
  EXPECT_EQ(sign("GET", "/test.txt", {}, {{"range", "bytes=0-9"}}, ""),
            "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  EXPECT_EQ(sign("PUT", "/test$file.text", {},
                 {{"date", "Fri, 24 May 2013 00:00:00 GMT"}, {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
                 "Welcome to Amazon S3."),
            "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
  EXPECT_EQ(sign("GET", "/", {{"lifecycle", ""}}, {}, ""),
            "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  EXPECT_EQ(sign("GET", "/", {{"prefix", "J"}, {"max-keys", "2"}}, {}, ""),
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST(S3Upload, ThePartsHoldTheDocumentedLimit) {
  std::uint64_t bytes = 0;
  for (std::size_t part = 0; part < kPartsMax; ++part) bytes += PartBytes(part);
  EXPECT_EQ(bytes >> 30U, 484U);
}

}  // namespace
}  // namespace metasrv::io::s3
