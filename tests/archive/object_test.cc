// Tests key files, and the compression and encryption of single archive objects.

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "archive.pb.h"
#include "archive/object_encoder.h"
#include "archive/object_reader.h"
#include "common/prng.h"
#include "tests/archive/recording.h"

namespace metasrv::archive {
namespace {

constexpr std::size_t kChunk = ChunkCipher::kChunkBytes;
constexpr std::size_t kTag = ChunkCipher::kTagBytes;

TEST(KeyFile, IsReadHoweverItWasSaved) {
  const std::string hex = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f";
  const std::string base64 = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
  std::string utf16 = "\xff\xfe";
  for (const char c : hex + "\r\n") utf16 += {c, '\0'};
  const std::string forms[] = {hex + "\n",
                               "  " + hex + "\r\n\r\n",
                               "\xef\xbb\xbf" + hex,
                               utf16,
                               hex.substr(0, 60) + "\n" + hex.substr(60) + "\n",  // xxd -p
                               "000102030405060708090A0B0C0D0E0F101112131415161718191A1B1C1D1E1F",
                               base64 + "\n"};
  for (const std::string& form : forms) {
    EXPECT_EQ(Key::Parse(form).value().Derive("x"), Key::Parse(hex).value().Derive("x")) << form;
  }
  EXPECT_NE(Key::Parse(hex).value().id(), KeyOfDigit('0').id());
}

TEST(KeyFile, WithAnythingElseIsRefusedWithTheRemedy) {
  const std::string forms[] = {"",
                               "correct horse battery staple",
                               std::string(32, 'a'),
                               std::string(63, 'a'),
                               std::string(66, 'a'),
                               std::string(63, 'a') + "g",
                               std::string(44, 'A'),
                               std::string(42, 'A') + "==",
                               std::string(42, 'A') + "!=",
                               std::string(32, '\xc3')};
  for (const std::string& form : forms) {
    const auto key = Key::Parse(form);
    EXPECT_TRUE(!key && key.error().contains("openssl rand -hex 32")) << form;
  }
}

io::Result<std::string> ReadText(const Bucket& bucket, const HistoryId& history, const std::string& name = "x") {
  ObjectReader reader(bucket, history, name);
  for (std::string text;; text += '\n') {
    const auto line = reader.NextLine();
    if (!line) return std::unexpected(line.error());
    if (!*line) return text;
    text += **line;
  }
}

io::Result<std::string> Reread(const TestArchive& archive, const std::string& bytes) {
  archive.Put("x", bytes);
  return ReadText(archive.bucket, archive.history);
}

// Returns `size` random bytes, which do not compress. The last one is a newline.
std::string Noise(std::size_t size) {
  static const std::string kNoise = [] {
    Prng random(1);
    std::string noise;
    while (noise.size() <= kFetchBytes + kChunk) {
      const std::uint64_t word = random.Next();
      noise.append(reinterpret_cast<const char*>(&word), sizeof(word));
    }
    return noise;
  }();
  return kNoise.substr(0, size - 1) + "\n";
}

// Returns content whose zstd frame has exactly `size` bytes.
std::string NoiseCompressingTo(std::size_t size) {
  const std::size_t overhead = ObjectEncoder({}, "x").Finish(Noise(size - 64)).size() - (size - 64);
  return Noise(size - overhead);
}

class Object : public ::testing::TestWithParam<bool> {
 protected:
  [[nodiscard]] std::string Encoded(std::string_view content) const {
    return ObjectEncoder(archive_.bucket.key, "x").Finish(content);
  }

  TestArchive archive_{GetParam() ? std::optional(KeyOfDigit('1')) : std::nullopt};
};
INSTANTIATE_TEST_SUITE_P(Archive, Object, ::testing::Bool(),
                         [](const auto& test) { return test.param ? "Encrypted" : "Plain"; });

TEST_P(Object, IsReadAsWrittenAroundTheEndsOfChunksAndFetches) {
  for (const std::size_t boundary : {kChunk, 2 * kChunk + kChunk, GetParam() ? 64 * kChunk : kFetchBytes}) {
    for (const std::size_t size : {boundary - 1, boundary, boundary + 1}) {
      const std::string content = NoiseCompressingTo(size);
      const std::string bytes = Encoded(content);
      ASSERT_EQ(bytes.size(), size + (GetParam() ? (size / kChunk + 1) * kTag : 0));
      EXPECT_TRUE(Reread(archive_, bytes) == content) << size;
      EXPECT_FALSE(Reread(archive_, bytes + '\0')) << size;
      EXPECT_FALSE(Reread(archive_, bytes.substr(0, bytes.size() - kTag))) << size;
    }
  }
}

TEST_P(Object, IsReadAsWrittenInPartsOfAnySize) {
  const std::string content = Noise(3 * kChunk) + std::string(1'000'000, 'a') + "\n\n" + Noise(100);
  for (const std::size_t part_bytes : {std::size_t{777}, kChunk, content.size()}) {
    ObjectEncoder encoder(archive_.bucket.key, "x");
    std::string bytes = encoder.Add("");
    for (std::size_t at = 0; at < content.size(); at += part_bytes)
      bytes += encoder.Add(content.substr(at, part_bytes));
    bytes += encoder.Finish("");
    EXPECT_TRUE(Reread(archive_, bytes) == content) << part_bytes;
  }
  EXPECT_EQ(Reread(archive_, Encoded("")), "");
}

TEST_P(Object, ThatIsTruncatedOrHasAFlippedBitNeverGivesOtherContent) {
  const std::string content = "one line\nanother line\nanother line\nanother line\n";
  const std::string bytes = Encoded(content);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_TRUE(ErrorOf(Reread(archive_, bytes.substr(0, size)), io::ErrorKind::kCorrupt).contains("'x'")) << size;
  }
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    std::string flipped = bytes;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ 1 << bit % 8);
    const auto read = Reread(archive_, flipped);
    // A zstd frame has unused bits, so an unencrypted object may survive a flip with its content unchanged.
    EXPECT_TRUE(read ? !GetParam() && *read == content : read.error().kind == io::ErrorKind::kCorrupt) << bit;
  }
}

TEST_P(Object, ThatEndsWithinALineOrRecordIsCorrupt) {
  EXPECT_TRUE(ErrorOf(Reread(archive_, Encoded("a\nb")), io::ErrorKind::kCorrupt).contains("within a line"));
  const std::pair<std::string, std::string> cases[] = {{"\x03\x08\x01", "within a record"},
                                                       {"\x80", "size of a record"},
                                                       {"\xff\xff\xff\xff\x7f", "exceeds the limit"},
                                                       {"\x01\x08", "a record is malformed"}};
  for (const auto& [content, cause] : cases) {
    archive_.Put("x", Encoded(content));
    pb::ArchivedEntry record;
    ObjectReader reader(archive_.bucket, archive_.history, "x");
    EXPECT_TRUE(ErrorOf(reader.NextRecord(record), io::ErrorKind::kCorrupt).contains(cause)) << cause;
  }
}

TEST(EncryptedObject, FailsAuthenticationWhenRenamedOrReordered) {
  const TestArchive archive(KeyOfDigit('1'));
  const std::string bytes = ObjectEncoder(archive.bucket.key, "x").Finish(Noise(3 * kChunk));
  archive.Put("y", bytes);
  EXPECT_TRUE(ErrorOf(ReadText(archive.bucket, archive.history, "y"), io::ErrorKind::kCorrupt).contains("renamed"));
  constexpr std::size_t kStep = kChunk + kTag;
  const std::string swapped = bytes.substr(kStep, kStep) + bytes.substr(0, kStep) + bytes.substr(2 * kStep);
  EXPECT_TRUE(ErrorOf(Reread(archive, swapped), io::ErrorKind::kCorrupt).contains("authentication"));
}

TEST(EncryptedObject, NamesTheKeyThatItNeeds) {
  const TestArchive archive(KeyOfDigit('1'));
  archive.Put("x", ObjectEncoder(archive.bucket.key, "x").Finish("a\n"));
  for (const auto& key : {std::optional(KeyOfDigit('2')), std::optional<Key>()}) {
    const std::string error = ErrorOf(ReadText({*archive.store, key}, archive.history), io::ErrorKind::kIncompatible);
    EXPECT_TRUE(error.contains("encrypted with the key " + KeyIdText(KeyOfDigit('1').id()))) << error;
  }
}

TEST(PlainObject, IsRefusedWhenAKeyIsGiven) {
  const TestArchive archive;
  archive.Put("x", ObjectEncoder({}, "x").Finish("a\n"));
  const auto read = ReadText({*archive.store, KeyOfDigit('1')}, archive.history);
  EXPECT_TRUE(ErrorOf(read, io::ErrorKind::kIncompatible).contains("is not encrypted"));
}

}  // namespace
}  // namespace metasrv::archive
