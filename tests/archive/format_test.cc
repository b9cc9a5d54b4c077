// Checks objects against docs/reference/archive-format.md with an independent reader. Covers newly written objects
// and the archive that is stored in tests/data/archive.

#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/util/delimited_message_util.h>
#include <gtest/gtest.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <zstd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <regex>
#include <string>

#include "archive.pb.h"
#include "common/check.h"
#include "common/prng.h"
#include "peer.pb.h"
#include "sm/read.h"
#include "tests/archive/recording.h"

namespace metasrv::archive {
namespace {

constexpr std::uint64_t kStartMillis = 1'798'113'600'000;  // the example's start time, in Unix milliseconds

unsigned char* BytesOf(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

// Returns the HMAC-SHA256 of `label` under the test key, whose 64 hexadecimal digits are all 1.
std::string Hmac(std::string label) {
  const std::string key(32, '\x11');
  std::string digest(32, '\0');
  HMAC(EVP_sha256(), key.data(), 32, BytesOf(label), label.size(), BytesOf(digest), nullptr);
  return digest;
}

std::string DecryptByHand(const std::string& name, const std::string& bytes) {
  std::string key = Hmac(name);
  std::string plain;
  for (std::size_t number = 0; number * 65552 < bytes.size(); ++number) {
    std::string chunk = bytes.substr(number * 65552, 65552);
    int size = static_cast<int>(chunk.size()) - 16;
    std::array<unsigned char, 12> nonce{};
    nonce.back() = static_cast<unsigned char>(number);
    const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> gcm(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
    EVP_DecryptInit(gcm.get(), EVP_aes_256_gcm(), BytesOf(key), nonce.data());
    EVP_CIPHER_CTX_ctrl(gcm.get(), EVP_CTRL_GCM_SET_TAG, 16, BytesOf(chunk) + size);
    EVP_DecryptUpdate(gcm.get(), BytesOf(chunk), &size, BytesOf(chunk), size);
    EXPECT_EQ(EVP_DecryptFinal(gcm.get(), BytesOf(chunk), &size), 1) << name;
    plain += chunk.substr(0, chunk.size() - 16);
  }
  return plain;
}

std::string ContentByHand(const std::string& name, const std::string& bytes) {
  const std::string frame = name.ends_with(".enc") ? DecryptByHand(name, bytes) : bytes;
  std::string content(1U << 20U, '\0');
  const std::size_t size = ZSTD_decompress(content.data(), content.size(), frame.data(), frame.size());
  CHECK(ZSTD_isError(size) == 0);
  return content.substr(0, size);
}

// Parses `content` as length-delimited protobuf messages. Returns the header and the records that follow it.
template <class Header, class Record>
std::pair<Header, std::vector<Record>> RecordsByHand(const std::string& content) {
  namespace protobuf = google::protobuf;
  protobuf::io::ArrayInputStream in(content.data(), static_cast<int>(content.size()));
  std::pair<Header, std::vector<Record>> read;
  bool is_at_end = false;
  EXPECT_TRUE(protobuf::util::ParseDelimitedFromZeroCopyStream(&read.first, &in, &is_at_end));
  for (Record record; protobuf::util::ParseDelimitedFromZeroCopyStream(&record, &in, &is_at_end); record.Clear()) {
    read.second.push_back(record);
  }
  EXPECT_TRUE(is_at_end);
  return read;
}

// Writes a full backup at entry 3, and a log object with the entries 4 to 8. With the `value` "two", this is the
// content of tests/data/archive.
void WriteExample(const TestArchive& archive, const std::string& value) {
  Recording recording;
  pb::Command lease = PutAt(kStartMillis, "lease", "held");
  lease.mutable_upsert_kv()->mutable_value_meta()->set_ttl_ms(2500);
  recording.Add(lease);
  pb::Command named = PutAt(kStartMillis + 1000, "a", "one");
  named.set_request_id("request-1");
  recording.Add(named);
  recording.Elect();
  recording.Add(PutAt(kStartMillis + 2000, "a", value));
  named.set_time_ms(kStartMillis + 2200);
  recording.Add(named);
  recording.AddMembership({NodeId(1), NodeId(2)});
  recording.Add(PutAt(kStartMillis + 3000, "b", "three"));
  recording.WriteFull(archive, 3);
  recording.WriteLog(archive, 4, 8);
}

void CheckLogByHand(const std::string& content, const std::string& value) {
  const auto [header, entries] = RecordsByHand<pb::ArchivedLogHeader, pb::ArchivedEntry>(content);
  EXPECT_EQ(header.previous_term(), 1U);
  EXPECT_EQ(header.previous_time_ms(), kStartMillis + 1000);
  ASSERT_EQ(entries.size(), 5U);
  EXPECT_EQ(entries[0].ShortDebugString(), "term: 2 leader: 1");
  EXPECT_EQ(entries[1].time_ms(), kStartMillis + 2000);
  pb::Command command;
  ASSERT_TRUE(command.ParseFromString(entries[1].command()));
  EXPECT_TRUE(command.upsert_kv().value().update() == value);
  EXPECT_EQ(entries[3].membership().nodes_size(), 2);
}

constexpr const char* kHeaderLine = R"(["header",{"DataHeader":{"key":"header","value":{"version":"V004")";

void CheckBinaryByHand(const std::string& content, std::uint64_t state_hash) {
  const std::string first_line = "databend-meta rows 1\n";
  ASSERT_TRUE(content.starts_with(first_line));
  const auto [first, parts] = RecordsByHand<pb::BackupPart, pb::BackupPart>(content.substr(first_line.size()));
  EXPECT_TRUE(first.line().starts_with(kHeaderLine));
  pb::StateRows state;
  ASSERT_TRUE(state.ParseFromString(parts.at(parts.size() - 2).rows()));
  EXPECT_EQ(state.rows().rbegin()->key().front(), 'k');
  EXPECT_EQ(parts.back().state_hash(), state_hash);
}

void CheckByHand(const TestArchive& archive, const std::string& value, const std::string& log_folder, bool is_json) {
  std::vector<std::string> names = archive.Names();
  ASSERT_EQ(names.size(), 3U);
  if (is_json) std::swap(names[0], names[1]);
  std::string key_id;
  for (const char byte : Hmac("key id").substr(0, 4)) {
    key_id += {"0123456789abcdef"[byte >> 4 & 15], "0123456789abcdef"[byte & 15]};
  }
  const std::string folder = "0{15}1/0{9}1-00000101-first" + (archive.bucket.key ? "-" + key_id : "");
  const std::string full = folder + "/full/0{19}3-1798113601000-1-2-[0-9a-f]{16}-[0-9a-f]{16}";
  const std::string patterns[] = {full + "\\.requests", full + (is_json ? "\\.jsonl" : "\\.rows"),
                                  folder + log_folder + "0{19}8-4-1798113603000-2-4-[0-9a-f]{16}\\.log"};
  std::vector<std::string> contents;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::regex pattern(patterns[i] + (archive.bucket.key ? "\\.zst\\.enc" : "\\.zst"));
    EXPECT_TRUE(std::regex_match(names[i], pattern)) << names[i];
    contents.push_back(ContentByHand(names[i], archive.objects.objects().at(names[i]).bytes));
  }
  if (is_json) {
    EXPECT_TRUE(contents[1].starts_with(kHeaderLine));
  } else {
    CheckBinaryByHand(contents[1], ParseFullName(names[1]).value().state_hash);
  }
  const auto [header, rows] = RecordsByHand<pb::ArchivedRequestsHeader, pb::ArchivedRow>(contents[0]);
  EXPECT_EQ(header.log_time_ms(), kStartMillis + 1000);
  EXPECT_EQ(rows.at(0).request().id(), "request-1");
  CheckLogByHand(contents[2], value);
}

// Restores the archive to `target`, and returns "key=value " for each key of the example that exists then.
std::string RecordsAt(const TestArchive& archive, const Target& target) {
  sm::MemStore state;
  EXPECT_TRUE(archive.Restore(target, state).value().mismatches.empty());
  std::string text;
  for (const std::string key : {"a", "b", "lease"}) {
    if (const auto record = sm::GetRecord(state, key, WallMillis())) text += key + "=" + record->data() + " ";
  }
  return text;
}

class Format : public ::testing::TestWithParam<bool> {
 protected:
  TestArchive archive_{GetParam() ? std::optional(KeyOfDigit('1')) : std::nullopt};
};
INSTANTIATE_TEST_SUITE_P(Archive, Format, ::testing::Bool(),
                         [](const auto& test) { return test.param ? "Encrypted" : "Plain"; });

TEST_P(Format, OfNewObjectsIsTheDocumentedOne) {
  std::string several_chunks;
  for (Prng random(1); several_chunks.size() < 150'000;) several_chunks += static_cast<char>(random.Next());
  WriteExample(archive_, several_chunks);
  CheckByHand(archive_, several_chunks, "/log/recent/0{11}/000/000/", /*is_json=*/false);
}

TEST_P(Format, OfAStoredArchiveIsStillRestored) {
  const auto root =
      std::filesystem::path(METASRV_SOURCE_DIR "/tests/data/archive") / (GetParam() ? "encrypted" : "plain");
  for (const auto& file : std::filesystem::recursive_directory_iterator(root)) {
    if (!file.is_regular_file()) continue;
    std::ifstream in(file.path(), std::ios::binary);
    archive_.Put(file.path().lexically_relative(root), {std::istreambuf_iterator<char>(in), {}});
  }
  CheckByHand(archive_, "two", "/log/", /*is_json=*/true);
  EXPECT_EQ(RecordsAt(archive_, {.index = LogIndex(4)}), "a=one lease=held ");
  EXPECT_EQ(RecordsAt(archive_, {.time = WallMillis(kStartMillis + 2999)}), "a=two lease=held ");
  EXPECT_EQ(RecordsAt(archive_, {}), "a=two b=three ");
}

}  // namespace
}  // namespace metasrv::archive
