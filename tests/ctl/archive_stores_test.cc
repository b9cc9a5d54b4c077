// Tests the object store decorators (prefetching, retries) through which the commands read an archive.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <sstream>

#include "ctl/cli/tool_store/prefetching_store.h"
#include "ctl/cli/tool_store/retrying_store.h"
#include "ctl/cli/tool_store/tool_store.h"
#include "io/sim/bucket/sim_bucket.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kReadBytes = std::size_t{4} << 20U;

// Counts reads, and fails the number of reads that Fail sets.
class CountingStore final : public StoreDecorator {
 public:
  using StoreDecorator::StoreDecorator;

  io::Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) override {
    const std::scoped_lock lock(mutex_);
    ++gets_;
    changed_.notify_all();
    if (failures_ == 0) return StoreDecorator::Get(name, offset, bytes);
    --failures_;
    return std::unexpected(error_);
  }

  void Fail(std::size_t count, io::Error error = {io::ErrorKind::kIo, "connection refused", EAGAIN}) {
    const std::scoped_lock lock(mutex_);
    failures_ = count;
    error_ = std::move(error);
  }
  std::size_t WaitForGets(std::size_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return gets_ >= count; });
    return gets_;
  }
  std::size_t gets() { return WaitForGets(0); }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t gets_ = 0;
  std::size_t failures_ = 0;
  io::Error error_;
};

class ArchiveStores : public testing::Test {
 protected:
  // Stores `count` objects, each with its own name as content, and returns the names.
  std::vector<std::string> PutObjects(std::size_t count) {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < count; ++i) {
      names.push_back("object" + std::to_string(i));
      EXPECT_TRUE(counting_.Put(names.back(), names.back()));
    }
    return names;
  }

  io::SimBucket bucket_;
  std::unique_ptr<io::ObjectStore> connection_ = bucket_.Connect();
  CountingStore counting_{*connection_};
  std::ostringstream warnings_;
  Duration slept_;
  RetryingStore retrying_{
      counting_, warnings_, {[this] { return Instant() + slept_; }, [this](Duration span) { slept_ = slept_ + span; }}};
};

TEST_F(ArchiveStores, TheToolsStoreRetriesAFailedRead) {
  const auto names = PutObjects(1);
  auto inner = std::make_unique<CountingStore>(*connection_);
  inner->Fail(1);
  const auto store = WithPrefetchAndRetries(std::move(inner), warnings_);
  EXPECT_EQ(names[0], store->Get(names[0], 0, kReadBytes).value_or("the read failed"));
}

TEST_F(ArchiveStores, PrefetchingFetchesEachObjectOnce) {
  const auto names = PutObjects(200);
  PrefetchingStore store(counting_);
  store.Prefetch(names);
  for (const std::string& name : names) EXPECT_EQ(name, store.Get(name, 0, kReadBytes).value());
  EXPECT_EQ(names.size(), counting_.gets());
}

TEST_F(ArchiveStores, PrefetchingRunsOneWindowAheadOfTheReader) {
  const auto names = PutObjects(200);
  PrefetchingStore store(counting_);
  store.Prefetch(names);
  counting_.WaitForGets(PrefetchingStore::kWindow);
  EXPECT_TRUE(store.Get(names[0], 0, kReadBytes));
  counting_.WaitForGets(PrefetchingStore::kWindow + 1);
  store.Prefetch({});
  EXPECT_EQ(PrefetchingStore::kWindow + 1, counting_.gets());
}

TEST_F(ArchiveStores, AnObjectAroundThePrefetchedSizeArrivesWhole) {
  for (const std::size_t size : {PrefetchingStore::kObjectBytes - 1, PrefetchingStore::kObjectBytes,
                                 PrefetchingStore::kObjectBytes + 1, kReadBytes + 1}) {
    const std::string content = "<" + std::string(size - 2, 'x') + ">";
    ASSERT_TRUE(counting_.Put("large", content));
    PrefetchingStore store(counting_);
    store.Prefetch({"large"});
    EXPECT_TRUE(content.substr(0, kReadBytes) == store.Get("large", 0, kReadBytes).value()) << size;
  }
}

TEST_F(ArchiveStores, AFailedPrefetchAndAnOutOfOrderReadFallBackToTheStore) {
  const auto names = PutObjects(2);
  PrefetchingStore store(counting_);
  counting_.Fail(1);
  store.Prefetch({names[0]});
  counting_.WaitForGets(1);
  EXPECT_EQ(names[1], store.Get(names[1], 0, kReadBytes).value());
  EXPECT_EQ(names[0], store.Get(names[0], 0, kReadBytes).value());
}

TEST_F(ArchiveStores, AnOutageIsRetriedForLongOnlyAfterTheStoreHasAnswered) {
  const std::string name = PutObjects(1).front();
  counting_.Fail(4);
  EXPECT_FALSE(retrying_.Get(name, 0, kReadBytes));
  counting_.Fail(3);
  EXPECT_TRUE(retrying_.Get(name, 0, kReadBytes));
  counting_.Fail(10);
  EXPECT_EQ(name, retrying_.Get(name, 0, kReadBytes).value());
  EXPECT_EQ("WARN: connection refused; retrying for 60 s\n", warnings_.str());
}

TEST_F(ArchiveStores, APermanentOutageCostsOneMinuteInTotal) {
  EXPECT_TRUE(retrying_.List("", "", 1));
  counting_.Fail(1000);
  for (int i = 0; i < 3; ++i) EXPECT_FALSE(retrying_.Get("a", 0, kReadBytes));
  EXPECT_THAT(slept_.millis(), testing::AllOf(testing::Ge(60'000), testing::Le(70'000)));
}

TEST_F(ArchiveStores, AnAbsentOrForbiddenObjectIsNotRetried) {
  EXPECT_TRUE(retrying_.List("", "", 1));
  EXPECT_EQ(io::ErrorKind::kNotFound, retrying_.Get("absent", 0, kReadBytes).error().kind);
  counting_.Fail(1, {io::ErrorKind::kIo, "permission denied", EACCES});
  EXPECT_FALSE(retrying_.Get("a", 0, kReadBytes));
  counting_.Fail(1, {io::ErrorKind::kIo, "HTTP 403 AccessDenied"});
  EXPECT_FALSE(retrying_.Get("a", 0, kReadBytes));
  EXPECT_EQ(3U, counting_.gets());
}

}  // namespace
}  // namespace metasrv::ctl
