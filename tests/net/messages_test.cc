// Tests the framing of gRPC messages and the encodings of header values.
#include "net/messages.h"

#include <gtest/gtest.h>
#include <malloc.h>
#include <rapidcheck/gtest.h>

#include "net/text.h"

namespace metasrv::test {
namespace {

using Texts = std::vector<std::string>;

RC_GTEST_PROP(Messages, SurviveFramingForAnyChunkSize, ()) {
  const Texts messages = *rc::gen::container<Texts>(rc::gen::scale(20, rc::gen::arbitrary<std::string>()));
  net::MessageQueue queue;
  for (const std::string& message : messages) {
    switch (*rc::gen::inRange(0, 4)) {
      case 0: queue.Add(message); break;
      case 1: std::ranges::copy(message, queue.Add(message.size())); break;
      case 2: queue.AddShared(std::make_shared<const std::string>(message)); break;
      default: {
        std::string framed;
        net::AppendMessageHead(message.size(), framed);
        queue.AddFramed(framed + message);
      }
    }
  }
  net::MessageReader reader(1'000'000);
  Texts read;
  while (queue.size() > 0) {
    std::string bytes;
    queue.Take(std::min<std::size_t>(queue.size(), *rc::gen::inRange<std::size_t>(1, 3000)), bytes);
    reader.Add(bytes);
    while (const auto message = reader.Next()) read.emplace_back(*message);
  }
  RC_ASSERT(read == messages);
  RC_ASSERT(reader.waiting() == 0U);
  RC_ASSERT(queue.memory() == 0U);
}

// A stream may stay open for months after its only large message, so it must not keep the buffer.
TEST(Messages, ThatWereLargeLeaveNoMemoryBehind) {
  const std::string large(8 << 20, 'x');
  const std::size_t before = mallinfo2().uordblks + mallinfo2().hblkhd;
  net::MessageQueue queue;
  queue.Add(large);
  net::MessageReader reader(large.size());
  while (queue.size() > 0) {
    std::string chunk;
    queue.Take(std::min(queue.size(), std::size_t{100'000}), chunk);
    reader.Add(chunk);
  }
  EXPECT_EQ(reader.Next(), large);
  reader.Add({});
  EXPECT_LT(mallinfo2().uordblks + mallinfo2().hblkhd, before + large.size() / 4);
}

// When a sender has a backlog, its DATA frames do not end at message boundaries.
TEST(Messages, AreFreedAfterReadingEvenIfNoChunkEndsAtAMessageBoundary) {
  for (const std::size_t size : {std::size_t{100}, std::size_t{200'000}, std::size_t{3} << 20U}) {
    std::string framed;
    net::AppendMessageHead(size, framed);
    framed.append(size, 'x');
    const std::string chunk = framed.substr(7) + framed.substr(0, 7);
    const std::size_t before = mallinfo2().uordblks + mallinfo2().hblkhd;
    net::MessageReader reader(size);
    reader.Add(framed.substr(0, 7));
    for (std::size_t sent = 0; sent < (std::size_t{40} << 20U); sent += chunk.size()) {
      reader.Add(chunk);
      ASSERT_EQ(reader.Next().value().size(), size);
    }
    EXPECT_LT(mallinfo2().uordblks + mallinfo2().hblkhd, before + 3 * size + 10'000) << size;
    reader.Compact();
    EXPECT_EQ(reader.memory(), 7U);
    EXPECT_LT(mallinfo2().uordblks + mallinfo2().hblkhd, before + 10'000) << size;
  }
}

TEST(Messages, ThatAreLargeCountWithTheirReservation) {
  constexpr std::size_t kSize = std::size_t{8} << 20U;
  std::string start;
  net::AppendMessageHead(kSize, start);
  start.append(kSize / 4, 'x');
  net::MessageReader reader(kSize);
  reader.Add(start, kSize);
  EXPECT_EQ(reader.memory(), net::kMessageHead + kSize);
  reader.Clear();
  reader.Add(start);
  EXPECT_EQ(reader.memory(), 2 * (net::kMessageHead + kSize)) << "with the room for its copy";
}

TEST(Messages, GetTheirMemoryOnceAnEighthOfThemHasArrived) {
  constexpr std::size_t kSize = std::size_t{256} << 10U;
  std::string start;
  net::AppendMessageHead(kSize, start);
  start.resize(kSize / 8 - 1, 'x');
  net::MessageReader reader(kSize);
  reader.Add(start);
  EXPECT_EQ(reader.memory(), start.size());
  reader.Add("x");
  EXPECT_EQ(reader.memory(), net::kMessageHead + kSize);
}

TEST(Messages, ThatAreTooLargeOrCompressedAreRejectedByTheirPrefix) {
  net::MessageReader reader(3);
  reader.Add(std::string("\0\0\0\0", 4));
  EXPECT_FALSE(reader.Error().has_value());
  reader.Add("\4");
  EXPECT_EQ(reader.Error().value().code, net::Code::kResourceExhausted);
  reader.Clear();
  reader.Add(std::string("\1\0\0\0\1", 5));
  EXPECT_EQ(reader.Error().value().code, net::Code::kUnimplemented) << "compressed";
}

RC_GTEST_PROP(Texts, SurvivePercentAndBase64Encoding, (const std::string& text)) {
  RC_ASSERT(net::DecodePercent(net::EncodePercent(text)) == text);
  RC_ASSERT(net::DecodeBase64(net::EncodeBase64(text)) == text);
}

TEST(Texts, InHeadersArePrintable) {
  EXPECT_EQ(net::EncodePercent("a b%\n\xc3\xa9"), "a b%25%0A%C3%A9");
  EXPECT_EQ(net::DecodePercent("100% %zz %4 %41"), "100% %zz %4 %41");
}

TEST(Texts, InBase64MayUseEitherAlphabetAndOptionalPadding) {
  EXPECT_EQ(net::EncodeBase64("\xfb\xff"), "+/8");
  for (const char* text : {"+/8", "+/8=", "-_8", "-_8="}) EXPECT_EQ(net::DecodeBase64(text), "\xfb\xff") << text;
  for (const char* text : {"+", "+/8*", "+ /8", "+/8,+/8"}) EXPECT_EQ(net::DecodeBase64(text), std::nullopt) << text;
}

TEST(Texts, OfTimeoutsHaveAUnitAndEightDigitsAtMost) {
  const std::pair<const char*, std::optional<Duration>> rows[] = {
      {"1H", Duration::Seconds(3600)},
      {"2M", Duration::Seconds(120)},
      {"3S", Duration::Seconds(3)},
      {"4m", Duration::Millis(4)},
      {"5u", Duration::Micros(5)},
      {"6000n", Duration::Micros(6)},
      {"99999999H", Duration::Seconds(std::int64_t{99'999'999} * 3600)},
      {"", std::nullopt},
      {"5", std::nullopt},
      {"S", std::nullopt},
      {"-1S", std::nullopt},
      {"1s", std::nullopt},
      {"123456789S", std::nullopt}};
  for (const auto& [text, expected] : rows) EXPECT_EQ(net::ParseTimeout(text), expected) << text;
}

RC_GTEST_PROP(Texts, OfTimeoutsAreRoundedUp, ()) {
  const Duration time = Duration::Micros(*rc::gen::inRange<std::int64_t>(0, std::int64_t{1} << 50));
  const auto read = net::ParseTimeout(net::TimeoutText(time));
  RC_ASSERT(read.has_value());
  RC_ASSERT(*read >= time);
  RC_ASSERT(*read - time <= Duration::Micros(time.micros() / 100'000 + 1));
}

}  // namespace
}  // namespace metasrv::test
