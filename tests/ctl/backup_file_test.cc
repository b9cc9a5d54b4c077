#include "ctl/offline/streams/backup_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>
#include <tuple>

#include "common/prng.h"
#include "ctl/offline/streams/backup_writer.h"
#include "ctl/offline/streams/packing.h"
#include "ctl/offline/terminal/progress.h"
#include "io/real/host/memory_limit.h"
#include "io/real/posix/os_clock.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/thread_workers.h"
#include "tests/ctl/test_terminal.h"
#include "tests/support/temp_dir.h"

namespace metasrv::ctl {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;

using Lines = std::vector<std::string>;

std::string Content(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

void WriteContent(const std::string& path, const std::string& content) {
  std::ofstream(path, std::ios::binary) << content;
}

std::expected<Lines, std::string> Read(const std::string& db, std::istream& otherwise) {
  auto reader = BackupReader::Open(io::PosixFileSystem(), db, otherwise, io::ReadSystemMemory());
  if (!reader) return std::unexpected(reader.error());
  Lines lines;
  while (true) {
    auto line = (*reader)->Next();
    if (!line) return std::unexpected(line.error());
    if (!*line) return lines;
    lines.emplace_back(**line);
  }
}

std::expected<Lines, std::string> ReadFile(const std::string& db) {
  std::istringstream none;
  return Read(db, none);
}

std::expected<Lines, std::string> ReadStream(const std::string& text) {
  std::istringstream stream(text);
  return Read("", stream);
}

void WriteFile(const std::string& db, const Lines& lines) {
  const TestTerminal tool(io::PosixFileSystem());
  auto writer = BackupWriter::Open(tool.terminal, db);
  ASSERT_TRUE(writer.has_value()) << writer.error();
  for (const std::string& line : lines) ASSERT_TRUE((*writer)->Write(line).has_value());
  const auto finished = (*writer)->Finish();
  ASSERT_TRUE(finished.has_value()) << finished.error();
  EXPECT_EQ(tool.out.str(), "");
}

// Lines of many lengths, among them some far larger than a block, of bytes that do not pack well.
Lines RandomLines(std::uint64_t seed) {
  Prng prng(seed);
  Lines lines;
  for (int i = 0; i < 300; ++i) {
    const std::uint64_t size = i % 100 == 50 ? 700'000 + prng.Below(100'000) : prng.Below(3000);
    std::string line(size, ' ');
    for (char& c : line) c = static_cast<char>('!' + prng.Below(90));
    lines.push_back(std::move(line));
  }
  return lines;
}

class Packed : public testing::TestWithParam<const char*> {
 protected:
  test::TempDir dir_;
  std::string db_ = dir_ / (std::string("backup.jsonl") + GetParam());
};

TEST_P(Packed, LinesComeBackAsTheyWereWritten) {
  const Lines lines = RandomLines(1);
  WriteFile(db_, lines);
  EXPECT_EQ(ReadFile(db_), lines);
  EXPECT_EQ(ReadStream(Content(db_)), lines) << "from standard input";
  EXPECT_EQ(PackingOfContent(Content(db_)), PackingOfName(db_));
  EXPECT_FALSE(fs::exists(db_ + ".partial"));
}

TEST_P(Packed, SeveralArchivesInOneFileAreOneText) {
  WriteFile(db_, {"a", "b"});
  const std::string first = Content(db_);
  WriteFile(db_, {"c"});
  WriteContent(db_, first + Content(db_));
  EXPECT_EQ(ReadFile(db_), (Lines{"a", "b", "c"}));
}

TEST_P(Packed, AnArchiveThatIsCutShortAnywhereIsRefused) {
  if (PackingOfName(db_) == Packing::kNone) return;
  WriteFile(db_, {"one", "two", "three"});
  const std::string whole = Content(db_);
  for (std::size_t size = kMagicBytes; size < whole.size(); ++size) {
    WriteContent(db_, whole.substr(0, size));
    const auto read = ReadFile(db_);
    ASSERT_FALSE(read.has_value()) << size;
    EXPECT_THAT(read.error(), HasSubstr("cut short")) << size;
    EXPECT_THAT(read.error(), HasSubstr(db_));
  }
}

TEST_P(Packed, ADamagedArchiveIsRefused) {
  if (PackingOfName(db_) == Packing::kNone) return;
  const Lines lines = RandomLines(2);
  WriteFile(db_, lines);
  const std::string whole = Content(db_);
  Prng prng(3);
  for (int i = 0; i < 20; ++i) {
    std::string damaged = whole;
    damaged[kMagicBytes + 20 + prng.Below(whole.size() - kMagicBytes - 20)] ^= static_cast<char>(1U << prng.Below(8));
    WriteContent(db_, damaged);
    EXPECT_FALSE(ReadFile(db_).has_value());
  }
  WriteContent(db_, whole + "more");
  EXPECT_FALSE(ReadFile(db_).has_value());
}

INSTANTIATE_TEST_SUITE_P(Ending, Packed, testing::Values("", ".zst", ".gz"));

// Writes a small binary backup to `db`, and returns its lines.
Lines WriteBinary(const std::string& db) {
  Lines lines{R"(["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}])"};
  for (const std::string key : {"a", "b"}) {
    lines.push_back(R"(["state_machine/0",{"GenericKV":{"key":")" + key +
                    R"(","value":{"seq":1,"meta":null,"data":[7]}}}])");
  }
  WriteFile(db, lines);
  return lines;
}

std::string Unpacked(const std::string& db) {
  return ReadFirst(*Unpack(Packing::kZstd, Prepend(Content(db), nullptr)), 4096).value();
}

TEST(BinaryFile, IsKnownByItsContentPackedOrNotAndReadsAsItsLines) {
  const test::TempDir dir;
  const Lines lines = WriteBinary(dir / "backup.rows.zst");
  EXPECT_THAT(Unpacked(dir / "backup.rows.zst"), testing::StartsWith("databend-meta rows 1\n"));
  EXPECT_EQ(ReadStream(Content(dir / "backup.rows.zst")), lines);
  EXPECT_EQ(ReadStream(Unpacked(dir / "backup.rows.zst")), lines);
}

TEST(BinaryFile, IsRefusedIfItIsCutAtAnyByteOrGoesOnAfterItsEnd) {
  const test::TempDir dir;
  WriteBinary(dir / "backup.rows.zst");
  const std::string bytes = Unpacked(dir / "backup.rows.zst");
  for (std::size_t size = backup::kBinarySignature.size(); size < bytes.size(); ++size) {
    EXPECT_THAT(ReadStream(bytes.substr(0, size)).error_or(""), HasSubstr("the binary backup is corrupt")) << size;
  }
  EXPECT_THAT(ReadStream(bytes + bytes).error_or(""), HasSubstr("goes on after its end marker"));
}

TEST(BackupReader, KnowsWhetherTheLastLineEnds) {
  for (const bool ends : {true, false}) {
    std::istringstream stream(ends ? "a\nb\n" : "a\nb");
    auto reader = BackupReader::Open(io::PosixFileSystem(), "", stream, io::ReadSystemMemory());
    ASSERT_TRUE(reader.has_value());
    for (int i = 0; i < 2; ++i) EXPECT_TRUE((*reader)->Next().value().has_value());
    EXPECT_EQ((*reader)->Next().value(), std::nullopt);
    EXPECT_EQ((*reader)->ends_within_a_line(), !ends);
    EXPECT_EQ((*reader)->share_read(), std::nullopt);
  }
}

TEST(BackupReader, BlankLinesAtTheEndAreNoLinesAndOthersAreRefusedWithTheirPlace) {
  EXPECT_EQ(ReadStream(""), Lines());
  EXPECT_EQ(ReadStream("\n \r\n"), Lines());
  for (const char* end : {"", "\n", "\n\n", "\n\r\n \t\n", "\n\n "}) {
    EXPECT_EQ(ReadStream(std::string("a\nb") + end), (Lines{"a", "b"})) << end;
  }
  EXPECT_THAT(ReadStream("a\n\n \nb\n").error(), HasSubstr("(line 2, column 1)"));
}

// `text` in UTF-16.
std::string Utf16(const std::u16string& text, bool big_endian) {
  std::string bytes;
  for (const char16_t unit : text) {
    const std::string little = {static_cast<char>(unit & 0xff), static_cast<char>(unit >> 8)};
    bytes += big_endian ? std::string(little.rbegin(), little.rend()) : little;
  }
  return bytes;
}

TEST(BackupReader, ReadsATextHoweverItWasSaved) {
  const Lines lines = {"[\"m\u00fcller\"]", "\u20ac \U0001f600"};
  const std::u16string text = u"[\"m\u00fcller\"]\n\u20ac \U0001f600\n";
  EXPECT_EQ(ReadStream("\xef\xbb\xbf" + lines[0] + "\n" + lines[1]), lines);
  for (const bool big_endian : {false, true}) {
    const std::string whole = Utf16(u"\ufeff" + text, big_endian);
    EXPECT_EQ(ReadStream(whole), lines) << big_endian;
    EXPECT_THAT(ReadStream(whole.substr(0, whole.size() - 1)).error(), HasSubstr("cut short"));
    EXPECT_THAT(ReadStream(whole.substr(0, whole.size() - 4)).error(), HasSubstr("half of a UTF-16 pair"));
  }
}

TEST(BackupReader, NamesCarriageReturnsThatEndLinesAlone) {
  EXPECT_THAT(ReadStream("[1]\r[2]\r").error_or(""), HasSubstr("end with a carriage return and no line feed"));
  EXPECT_EQ(ReadStream("[1]\r\n[2]\r\n"), (Lines{"[1]\r", "[2]\r"}));
}

TEST(BackupReader, ReadsAUtf16TextThatIsLargerThanABlock) {
  const Lines lines = RandomLines(4);
  std::u16string text = u"\ufeff";
  for (const std::string& line : lines) text += std::u16string(line.begin(), line.end()) + u"\r\n";
  auto read = ReadStream(Utf16(text, false));
  ASSERT_TRUE(read.has_value()) << read.error();
  for (std::string& line : *read) {
    ASSERT_TRUE(line.ends_with('\r'));
    line.pop_back();
  }
  EXPECT_EQ(*read, lines);
}

// As pzstd writes: a frame without data before each one with some, which holds the size of the latter.
TEST(BackupReader, SkipsFramesWithoutDataAndZerosBehindTheLast) {
  const test::TempDir dir;
  const auto packed = [&dir](const std::string& line) {
    WriteFile(dir / "part.zst", {line});
    return Content(dir / "part.zst");
  };
  const std::string skipped("\x50\x2a\x4d\x18\x04\0\0\0size", 12);
  const std::string other("\x5f\x2a\x4d\x18\0\0\0\0", 8);
  for (const std::string& end : {std::string(), other, std::string(1000, '\0')}) {
    WriteContent(dir / "a.zst", skipped + packed("one") + skipped + packed("two") + end);
    EXPECT_EQ(ReadFile(dir / "a.zst"), (Lines{"one", "two"}));
    EXPECT_EQ(ReadStream(Content(dir / "a.zst")), (Lines{"one", "two"}));
  }
}

TEST(BackupReader, RefusesALineThatWouldFillTheMemory) {
  std::istringstream stream("short\n" + std::string(3'000'000, 'x') + "\n");
  auto reader = BackupReader::Open(io::PosixFileSystem(), "", stream, io::ReadSystemMemory(), 1'000'000);
  EXPECT_EQ((*reader)->Next().value(), "short");
  EXPECT_EQ((*reader)->Next().error(),
            "<stdin>: line 2 is longer than 1000000 bytes: no meta service writes such a line");
}

TEST(BackupReader, RefusesALineWhoseDecodingWouldExceedTheMemoryLimitBeforeItHasReadIt) {
  const io::SystemMemory memory{.ram_bytes = 1U << 30U, .limit = io::MemoryLimit{20U << 20U, "RLIMIT_AS"}};
  std::istringstream long_line(std::string(9'000'000, 'x'));
  auto reader = BackupReader::Open(io::PosixFileSystem(), "", long_line, memory);
  EXPECT_EQ((*reader)->Next().error(),
            "<stdin>: line 1 is longer than 1048576 bytes, which is the limit with the 20 MiB of RLIMIT_AS: check that "
            "the file is a backup, or give this command more memory");
  EXPECT_LT(long_line.rdbuf()->pubseekoff(0, std::ios::cur, std::ios::in), 2'000'000);
  for (const char* end : {"", "\n"}) {
    std::istringstream objects(std::string(30'000, '{') + end);
    reader = BackupReader::Open(io::PosixFileSystem(), "", objects, memory);
    EXPECT_TRUE((*reader)->Next().error().contains("line 1 has more than 20480 objects"));
  }
}

TEST(BackupReader, RefusesAFileThatDoesNotHoldWhatItsNameSays) {
  const test::TempDir dir;
  WriteContent(dir / "a.zst", "[\"header\"]\n");
  EXPECT_THAT(ReadFile(dir / "a.zst").error(), HasSubstr("does not hold zstd data"));
  EXPECT_THAT(ReadFile(dir / "none").error(), HasSubstr("No such file"));
  EXPECT_THAT(ReadFile(dir / "").error(), HasSubstr("Is a directory"));
}

TEST(BackupWriter, WritesPlainTextToStandardOutput) {
  const TestTerminal tool(io::PosixFileSystem());
  auto writer = BackupWriter::Open(tool.terminal, "");
  ASSERT_TRUE((*writer)->Write("a").has_value());
  ASSERT_TRUE((*writer)->Finish().has_value());
  EXPECT_EQ(tool.out.str(), "a\n");
}

TEST(BackupWriter, KeepsTheOldFileUntilTheNewOneIsComplete) {
  const test::TempDir dir;
  const std::string db = dir / "backup";
  WriteFile(db, {"old"});
  const TestTerminal tool(io::PosixFileSystem());
  {
    auto writer = BackupWriter::Open(tool.terminal, db);
    ASSERT_TRUE((*writer)->Write("new").has_value());
    EXPECT_EQ(BackupWriter::Open(tool.terminal, db).error(), "another export is writing to " + db);
  }
  EXPECT_EQ(Content(db), "old\n");
  EXPECT_EQ(Content(db + ".partial"), "new\n") << "what was written stays";
  WriteFile(db, {"newer"});
  EXPECT_EQ(Content(db), "newer\n");
  EXPECT_FALSE(fs::exists(db + ".partial"));
}

// Mode, owner and group.
std::tuple<mode_t, uid_t, gid_t> AccessOf(const std::string& path) {
  struct stat file {};
  EXPECT_EQ(stat(path.c_str(), &file), 0) << path;
  return {file.st_mode, file.st_uid, file.st_gid};
}

TEST(BackupWriter, GivesNobodyMoreAccessThanTheOldFileDidNotEvenBeforeTheEnd) {
  const test::TempDir dir;
  const std::string db = dir / "backup";
  WriteContent(db, "old\n");
  WriteContent(db + ".partial", "of a failed export\n");
  ASSERT_EQ(chmod(db.c_str(), 0600), 0);
  ASSERT_EQ(chmod((db + ".partial").c_str(), 0644), 0);
  std::ifstream reader(db + ".partial");
  if (geteuid() == 0) {
    ASSERT_EQ(chown(db.c_str(), 1234, 4321), 0);
  }
  const auto access = AccessOf(db);
  const TestTerminal tool(io::PosixFileSystem());
  auto writer = BackupWriter::Open(tool.terminal, db);
  ASSERT_TRUE(writer.has_value()) << writer.error();
  EXPECT_EQ(AccessOf(db + ".partial"), access);
  ASSERT_TRUE((*writer)->Write("new").has_value() && (*writer)->Finish().has_value());
  EXPECT_EQ(AccessOf(db), access);
  EXPECT_EQ((std::string{std::istreambuf_iterator<char>(reader), {}}), "of a failed export\n") << "was open before";
}

TEST(BackupWriter, LeavesLinksAndDevicesWhatTheyAre) {
  const test::TempDir dir;
  WriteFile(dir / "target", {"old"});
  fs::create_symlink(dir / "target", dir / "link");
  WriteFile(dir / "link", {"new"});
  EXPECT_TRUE(fs::is_symlink(dir / "link"));
  EXPECT_EQ(Content(dir / "target"), "new\n");
  fs::create_symlink("later", dir / "to-later");
  fs::create_symlink(dir / "to-later", dir / "to-link");
  WriteFile(dir / "to-link", {"first"});
  EXPECT_TRUE(fs::is_symlink(dir / "to-link") && fs::is_symlink(dir / "to-later"));
  EXPECT_EQ(Content(dir / "later"), "first\n");
  WriteFile("/dev/null", {"lost"});
  EXPECT_TRUE(fs::is_character_file("/dev/null"));
}

TEST_P(Packed, LinesPassThroughANamedPipe) {
  ASSERT_EQ(mkfifo(db_.c_str(), 0600), 0);
  const Lines lines = RandomLines(5);
  const std::jthread writer([&] { WriteFile(db_, lines); });
  EXPECT_EQ(ReadFile(db_), lines);
  EXPECT_TRUE(fs::is_fifo(db_));
}

TEST(BackupWriter, SaysWhyAFileCanNotBeWritten) {
  const TestTerminal tool(io::PosixFileSystem());
  EXPECT_THAT(BackupWriter::Open(tool.terminal, "/proc/none/backup").error(),
              HasSubstr("can not write to /proc/none/backup"));
  const test::TempDir dir;
  fs::create_symlink("circle", dir / "circle");
  EXPECT_THAT(BackupWriter::Open(tool.terminal, dir / "circle").error(),
              HasSubstr("Too many levels of symbolic links"));
}

TEST(Progress, SaysHowFarHowFastAndHowLong) {
  EXPECT_EQ(ProgressText(12000, 3, std::nullopt), "12,000 lines, 4,000 lines/s");
  EXPECT_EQ(ProgressText(1234567, 4, 0.4), "1,234,567 lines, 308,641 lines/s, 40 % done, 6 s left");
  EXPECT_EQ(ProgressText(7, 0, 0), "7 lines, 0 lines/s");
}

TEST(Progress, SaysNothingWhenNobodyWatches) {
  std::stringstream none;
  const io::OsClock clock;
  const Terminal terminal{io::PosixFileSystem(), io::ThreadWorkers(), clock, {}, none, none, none};
  Progress progress(terminal);
  for (int i = 0; i < 1000; ++i) progress.Advance([] { return std::optional<double>(); });
  EXPECT_EQ(progress.lines(), 1000u);
}

}  // namespace
}  // namespace metasrv::ctl
