// Tests that a dialer does not depend on DNS for a name that it has resolved before.
#include "io/name_cache.h"

#include <gtest/gtest.h>

#include "tests/support/node_world.h"

namespace metasrv::io {
namespace {

class NameCacheTest : public testing::Test {
 protected:
  NameCacheTest() {
    Dial();
    Resolve(std::vector<HostAddress>{{"first", ""}, {"second", ""}});
  }
  void Dial() {
    dialled_.clear();
    names_.Resolve({"name", 1}, [this](const LookupResult& lookup) {
      dialled_ = lookup ? lookup->front().text : lookup.error().reason;
    });
  }
  void Resolve(LookupResult lookup) { std::exchange(lookups_, {}).at(0)(std::move(lookup)); }

  test::ManualLoop loop_;
  std::vector<NameCache::Done> lookups_;
  NameCache names_{loop_, loop_,
                   [this](const Endpoint& /*name*/, NameCache::Done done) { lookups_.push_back(std::move(done)); }};
  std::string dialled_;
};

TEST_F(NameCacheTest, DialsUseTheAddressThatWorkedWhileOneLookupHangs) {
  names_.Demote("name", "first");
  for (int dial = 0; dial < 3; ++dial) {
    Dial();
    loop_.RunFor(NameCache::kLookupTimeout);
    EXPECT_EQ(dialled_, "second");
  }
  EXPECT_EQ(lookups_.size(), 1U);
}

TEST_F(NameCacheTest, ALateAnswerServesTheNextDial) {
  Dial();
  loop_.RunFor(NameCache::kLookupTimeout);
  Resolve(std::vector<HostAddress>{{"moved", ""}});
  Dial();
  Resolve(std::unexpected(LookupError{false, "the resolver is down"}));
  EXPECT_EQ(dialled_, "moved");
}

TEST_F(NameCacheTest, ANameThatDnsDeniesKeepsItsAddresses) {
  Dial();
  Resolve(std::unexpected(LookupError{true, "no such name"}));
  EXPECT_EQ(dialled_, "first");
}

TEST_F(NameCacheTest, AnAddressThatHasWorkedIsKeptUntilAnotherOneWorks) {
  const auto dial = [this] {
    Dial();
    Resolve(std::vector<HostAddress>{{"new", ""}});
    return dialled_;
  };
  names_.Confirm({"name", 1}, "second");
  EXPECT_EQ(dial(), "new");
  names_.Demote("name", "new");
  EXPECT_EQ(dial(), "second");
  names_.Confirm({"name", 1}, "new");
  EXPECT_EQ(dial(), "new");
}

TEST_F(NameCacheTest, ManyOtherNamesEvictANameOnlyIfNoneOfItsAddressesHasWorked) {
  const auto dial_without_dns = [this] {
    for (int other = 0; other < 300; ++other) {
      names_.Resolve({"other-" + std::to_string(other), 1}, [](const LookupResult&) {});
      Resolve(std::vector<HostAddress>{{"other", ""}});
    }
    Dial();
    Resolve(std::unexpected(LookupError{true, "denied"}));
    return dialled_;
  };
  EXPECT_EQ(dial_without_dns(), "denied");
  Dial();
  Resolve(std::vector<HostAddress>{{"first", ""}});
  names_.Confirm({"name", 1}, "first");
  EXPECT_EQ(dial_without_dns(), "first");
}

}  // namespace
}  // namespace metasrv::io
