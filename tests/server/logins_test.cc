#include "server/access/logins.h"

#include <gtest/gtest.h>

#include <string>

#include "io/real/posix/os_clock.h"
#include "server/api/handshake.h"

namespace metasrv::server::access {
namespace {

using Source = Login::Source;

constexpr std::uint64_t kCluster = 7;
constexpr std::uint64_t kNow = 1'800'000'000'000;

std::string TokenOf(const Logins& logins, const std::string& user, const std::string& password) {
  return logins.IssueToken(logins.Check(user, password).value(), kCluster, kNow);
}

TEST(Logins, RefuseWithTheErrorTextOfTheSettingThatDefinesThem) {
  const Logins logins(
      {{"ours", "a"}, {"strict", "b", true, Source::kStrictTable}, {"lenient", "c", false, Source::kLenientTable}});
  EXPECT_EQ(logins.Check("ours", "b").error(), "Wrong password of user: ours");
  EXPECT_EQ(logins.Check("strict", "").error(), "Invalid password");
  EXPECT_EQ(logins.Check("root", "a").error(), "Unknown user: root");
  EXPECT_EQ(logins.Check("ours", "a")->role, Role::kReadWrite);
  EXPECT_EQ(logins.Check("strict", "b")->role, Role::kReadOnly);
  EXPECT_TRUE(logins.Check("lenient", "c")->is_verified);
  EXPECT_FALSE(logins.Check("lenient", "wrong")->is_verified);
}

TEST(Tokens, AreValidOnlyWithTheSameLoginInTheSameCluster) {
  const Logins one({Login{"admin", "open sesame"}});
  const Logins with_more({{"next", "x"}, {"admin", "open sesame", true}});
  const std::string token = TokenOf(one, "admin", "open sesame");
  EXPECT_EQ(with_more.VerifyToken(token, kCluster)->role, Role::kReadOnly);
  EXPECT_FALSE(one.VerifyToken(token, kCluster + 1));
  EXPECT_FALSE(Logins({Login{"admin", "changed"}}).VerifyToken(token, kCluster));
  EXPECT_FALSE(Logins({Login{"root", "open sesame"}}).VerifyToken(token, kCluster));
  EXPECT_FALSE(Logins().VerifyToken(token, kCluster));
  const std::string free = TokenOf(Logins(), "root", "anything");
  EXPECT_TRUE(Logins().VerifyToken(free, kCluster + 1));
  EXPECT_FALSE(one.VerifyToken(free, kCluster));
}

TEST(Tokens, OfUnchangedLoginsStayValidAfterAReloadThatInheritsTheirKeys) {
  const std::vector<Login> before{{"kept", "a"}, {"changed", "b"}};
  Logins old(before);
  const std::string kept = TokenOf(old, "kept", "a");
  const std::string changed = TokenOf(old, "changed", "b");
  Logins reloaded({{"changed", "c"}, {"kept", "a"}}, before);
  reloaded.InheritKeys(std::move(old));
  EXPECT_TRUE(reloaded.VerifyToken(kept, kCluster));
  EXPECT_FALSE(reloaded.VerifyToken(changed, kCluster));
  EXPECT_TRUE(reloaded.VerifyToken(TokenOf(reloaded, "changed", "c"), kCluster));
}

TEST(Tokens, AreRefusedAfterAnyChangeOrTruncation) {
  const Logins logins({Login{"admin", "open sesame"}});
  const std::string token = TokenOf(logins, "admin", "open sesame");
  EXPECT_FALSE(logins.VerifyToken(token + "0", kCluster));
  for (std::size_t at = 0; at < token.size(); ++at) {
    std::string other = token;
    other[at] = other[at] == '0' ? '1' : '0';
    EXPECT_FALSE(logins.VerifyToken(other, kCluster)) << at;
    EXPECT_FALSE(logins.VerifyToken(token.substr(0, at), kCluster)) << at;
  }
}

TEST(Tokens, ForAWrongPasswordAreInvalidInStrictModeAndRevealNothingOfTheRightOne) {
  const Logins lenient({{"meta", "right", false, Source::kLenientTable}});
  const Logins strict({{"meta", "right", false, Source::kStrictTable}});
  const std::string waived = TokenOf(lenient, "meta", "wrong");
  EXPECT_TRUE(lenient.VerifyToken(waived, kCluster));
  EXPECT_FALSE(strict.VerifyToken(waived, kCluster));
  EXPECT_TRUE(strict.VerifyToken(TokenOf(lenient, "meta", "right"), kCluster));
  EXPECT_EQ(waived, TokenOf(Logins({Login{"meta", "another", false, Source::kLenientTable}}), "meta", "wrong"));
}

TEST(Tokens, AgeFromTheirIssueTimeEvenIfTheIssuersClockIsAhead) {
  const Logins logins({Login{"meta", "p"}});
  const Identity identity = logins.VerifyToken(TokenOf(logins, "meta", "p"), kCluster).value();
  EXPECT_FALSE(identity.IsOlderThan(1000, kNow - 5000));
  EXPECT_FALSE(identity.IsOlderThan(1000, kNow + 1000));
  EXPECT_TRUE(identity.IsOlderThan(1000, kNow + 1001));
}

TEST(Handshake, ChecksVersionBeforePayloadBeforeUser) {
  const io::OsClock clock;
  GateObserver no_audit;
  Gate gate({}, clock, no_audit);
  meta::HandshakeRequest request;
  request.set_payload("\xff");
  request.set_protocol_version(1);
  EXPECT_EQ(AnswerHandshake(gate, request, "").error().code, net::Code::kInvalidArgument);
  request.set_protocol_version(0);
  EXPECT_EQ(AnswerHandshake(gate, request, "").error().code, net::Code::kInternal);
  request.clear_payload();
  EXPECT_EQ(AnswerHandshake(gate, request, "").error().text, "Unknown user: ");
}

}  // namespace
}  // namespace metasrv::server::access
