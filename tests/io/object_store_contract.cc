#include "tests/io/object_store_contract.h"

#include <algorithm>

namespace metasrv::io {
namespace {

// Returns content that is larger than the first part of a multipart upload.
std::string LargeContent() {
  std::string block;
  for (int i = 0; block.size() < 100'000; ++i) block += std::to_string(i);
  std::string content;
  while (content.size() < 9'000'000) content += block + std::to_string(content.size());
  return content;
}

TEST_P(ObjectStoreContract, AWriteIsVisibleToAnotherProcessAndReplacesTheObject) {
  const auto other = world_->Connect();
  EXPECT_EQ(NamesIn(*other), ObjectNames());
  ASSERT_TRUE(Succeeds(store_->Put("a/b", "the first content")));
  EXPECT_EQ(ContentOf(*other, "a/b"), "the first content");
  const std::string binary("\0\xff\r\n", 4);
  ASSERT_TRUE(Succeeds(other->Put("a/b", binary)));
  EXPECT_EQ(ContentOf(*store_, "a/b"), binary);
  const auto listed = store_->List("", "", 10).value();
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed[0].size, 4U);
}

TEST_P(ObjectStoreContract, AReadIsShortOnlyAtTheEnd) {
  ASSERT_TRUE(Succeeds(store_->Put("a", "0123456789")));
  ASSERT_TRUE(Succeeds(store_->Put("empty", "")));
  EXPECT_EQ(ContentOf(*store_, "a", 2, 3), "234");
  EXPECT_EQ(ContentOf(*store_, "a", 8, 3), "89");
  EXPECT_EQ(ContentOf(*store_, "a", 8), "89");
  EXPECT_EQ(ContentOf(*store_, "a", 2, 0), "");
  EXPECT_EQ(ContentOf(*store_, "a", 10, 3), "");
  EXPECT_EQ(ContentOf(*store_, "a", 11, 3), "");
  EXPECT_EQ(ContentOf(*store_, "empty", 0, 3), "");
}

TEST_P(ObjectStoreContract, AnAbsentObjectIsNotFoundAndCanBeDeleted) {
  ASSERT_TRUE(Succeeds(store_->Put("folder/a", "x")));
  for (const char* name : {"absent", "absent/too", "folder", "folder/a/below"}) {
    EXPECT_TRUE(FailsWith(store_->Get(name, 0, 1), ErrorKind::kNotFound, name));
    EXPECT_TRUE(FailsWith(store_->Get(name, 0, 0), ErrorKind::kNotFound, name));
    EXPECT_TRUE(Succeeds(store_->Delete(name)));
  }
  EXPECT_EQ(NamesIn(*store_), ObjectNames{"folder/a"});
  ASSERT_TRUE(Succeeds(store_->Delete("folder/a")));
  EXPECT_TRUE(FailsWith(store_->Get("folder/a", 0, 1), ErrorKind::kNotFound, "folder/a"));
  EXPECT_EQ(NamesIn(*store_), ObjectNames());
}

// The names are nested like those in an archive's log folders.
TEST_P(ObjectStoreContract, AListingOfNestedFoldersCanStartAfterAnyNameEvenADeletedOne) {
  const auto name_of = [](int number) {
    const std::string digits = std::to_string(1000 + number);
    return "log/" + digits.substr(1, 1) + "/" + digits.substr(2, 1) + "/" + digits;
  };
  ObjectNames names;
  for (const int number : {1, 2, 15, 31, 32, 205, 217, 450, 451, 452, 470})
    ASSERT_TRUE(Succeeds(store_->Put(names.emplace_back(name_of(number)), "x")));
  for (const int number : {1, 2, 15, 205, 217}) {
    ASSERT_TRUE(Succeeds(store_->Delete(name_of(number))));
    std::erase(names, name_of(number));
  }
  for (const int start : {0, 2, 20, 31, 39, 100, 210, 300, 450, 452, 460, 470, 900}) {
    for (const std::size_t count : {1, 2, 100}) {
      ObjectNames expected(std::ranges::upper_bound(names, name_of(start)), names.end());
      expected.resize(std::min(expected.size(), count));
      EXPECT_EQ(NamesIn(*store_, "log/", name_of(start), count), expected) << count << " after " << start;
    }
  }
  EXPECT_EQ(NamesIn(*store_, "", "", 1), ObjectNames{name_of(31)});
  EXPECT_EQ(NamesIn(*store_, "log/", "log/00", 1), ObjectNames{name_of(450)});
}

TEST_P(ObjectStoreContract, AListingIsInByteOrderForEveryPrefixAndStart) {
  const ObjectNames names = {"B", "a-b", "a.b/c", "a/b/c", "a/b0", "a/c", "a0", "b/a", "\xc3\xa9"};
  for (const std::string& name : names) ASSERT_TRUE(Succeeds(store_->Put(name, "x")));
  const ObjectNames bounds = {"", "a", "a/", "a/b", "a/b/", "a/b0", "a/~", "a0", "c"};
  for (const std::string& prefix : bounds) {
    for (const std::string& after : bounds) {
      ObjectNames expected = names;
      std::erase_if(expected, [&](const std::string& name) { return !name.starts_with(prefix) || name <= after; });
      EXPECT_EQ(NamesIn(*store_, prefix, after), expected) << prefix << " after " << after;
      expected.resize(std::min<std::size_t>(expected.size(), 1));
      EXPECT_EQ(NamesIn(*store_, prefix, after, 1), expected) << prefix << " after " << after;
    }
  }
  EXPECT_EQ(NamesIn(*store_, "", "", 0), ObjectNames());
}

TEST_P(ObjectStoreContract, NamesMayHaveCharactersThatUrlsAndXmlReserve) {
  const std::string name = "a b+c/%41&<d>=\"e\"?#~:'\xc3\xa9";
  ASSERT_TRUE(Succeeds(store_->Put(name, "x")));
  EXPECT_EQ(NamesIn(*store_, "a b+c/%", "a b+c/%4"), ObjectNames{name});
  EXPECT_EQ(ContentOf(*store_, name), "x");
  ASSERT_TRUE(Succeeds(store_->Delete(name)));
  EXPECT_EQ(NamesIn(*store_), ObjectNames());
}

TEST_P(ObjectStoreContract, ANameThatADirectoryCannotHoldIsRefused) {
  for (const char* name : {"", "/a", "a/", "a//b", "../a", "a/.b", "a\nb"}) {
    EXPECT_TRUE(FailsWith(store_->Put(name, "x"), ErrorKind::kIo, "invalid object name"));
    EXPECT_TRUE(FailsWith(store_->BeginUpload(name), ErrorKind::kIo, "invalid object name"));
    EXPECT_TRUE(FailsWith(store_->Get(name, 0, 1), ErrorKind::kIo, "invalid object name"));
    EXPECT_TRUE(FailsWith(store_->Delete(name), ErrorKind::kIo, "invalid object name"));
  }
}

TEST_P(ObjectStoreContract, AnUploadIsInvisibleUntilItIsComplete) {
  for (const std::string& content : {std::string(), std::string("small"), LargeContent()}) {
    const auto upload = store_->BeginUpload("a/b").value();
    ASSERT_TRUE(Succeeds(upload->Append(content.substr(0, content.size() / 100))));
    ASSERT_TRUE(Succeeds(upload->Append("")));
    ASSERT_TRUE(Succeeds(upload->Append(content.substr(content.size() / 100))));
    EXPECT_EQ(NamesIn(*store_), ObjectNames());
    EXPECT_TRUE(FailsWith(store_->Get("a/b", 0, 1), ErrorKind::kNotFound, "a/b"));
    ASSERT_TRUE(Succeeds(upload->Complete()));
    EXPECT_TRUE(ContentOf(*store_, "a/b") == content);
    ASSERT_TRUE(Succeeds(store_->Delete("a/b")));
  }
}

TEST_P(ObjectStoreContract, AnAbortedUploadLeavesTheOldObject) {
  ASSERT_TRUE(Succeeds(store_->Put("a", "old")));
  const auto upload = store_->BeginUpload("a").value();
  ASSERT_TRUE(Succeeds(upload->Append(LargeContent())));
  ASSERT_TRUE(Succeeds(upload->Abort()));
  EXPECT_EQ(ContentOf(*store_, "a"), "old");
}

TEST_P(ObjectStoreContract, AnotherProcessAbortsTheUploadsOfAPrefixOnly) {
  const auto doomed = store_->BeginUpload("a/b1").value();
  const auto spared = store_->BeginUpload("a/c").value();
  ASSERT_TRUE(Succeeds(doomed->Append(LargeContent())));
  ASSERT_TRUE(Succeeds(spared->Append(LargeContent())));
  ASSERT_TRUE(Succeeds(world_->Connect()->AbortUploads("a/b")));
  EXPECT_TRUE(FailsWith(doomed->Complete(), ErrorKind::kIo, "a/b1"));
  EXPECT_TRUE(Succeeds(doomed->Abort()));
  EXPECT_TRUE(Succeeds(spared->Complete()));
  EXPECT_EQ(NamesIn(*store_), ObjectNames{"a/c"});
}

TEST_P(ObjectStoreContract, ACancelledStoreWritesNothing) {
  store_->Cancel();
  EXPECT_TRUE(FailsWith(store_->Put("a", "x"), ErrorKind::kIo, "cancelled"));
  EXPECT_EQ(NamesIn(*world_->Connect()), ObjectNames());
}

}  // namespace
}  // namespace metasrv::io
