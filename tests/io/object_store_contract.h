#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "io/object_store.h"

namespace metasrv::io {

// The environment of a contract test: an empty object store, and the resources behind it.
class ObjectWorld {
 public:
  virtual ~ObjectWorld() = default;
  // Opens a new connection to the store, as another process would.
  [[nodiscard]] virtual std::unique_ptr<ObjectStore> Connect() = 0;
};

struct ObjectWorldMaker {
  const char* name;
  std::unique_ptr<ObjectWorld> (*make)();

  friend std::ostream& operator<<(std::ostream& out, const ObjectWorldMaker& maker) { return out << maker.name; }
};

// The tests that every ObjectStore must pass. They are defined in object_store_contract.cc.
class ObjectStoreContract : public testing::TestWithParam<ObjectWorldMaker> {
 protected:
  std::unique_ptr<ObjectWorld> world_ = GetParam().make();
  std::unique_ptr<ObjectStore> store_ = world_->Connect();
};

using ObjectNames = std::vector<std::string>;

template <class T>
testing::AssertionResult Succeeds(const Result<T>& result) {
  return result ? testing::AssertionSuccess() : testing::AssertionFailure() << result.error().detail;
}

template <class T>
testing::AssertionResult FailsWith(const Result<T>& result, ErrorKind kind, std::string_view text) {
  if (result) return testing::AssertionFailure() << "it succeeded";
  return testing::AssertionResult(result.error().kind == kind && result.error().detail.contains(text))
         << ToString(result.error().kind) << ": " << result.error().detail;
}

inline ObjectNames NamesIn(ObjectStore& store, const std::string& prefix = "", const std::string& after = "",
                           std::size_t count = 1000) {
  const auto listed = store.List(prefix, after, count);
  if (!listed) return {"error: " + listed.error().detail};
  ObjectNames names;
  for (const ObjectInfo& object : *listed) names.push_back(object.name);
  return names;
}

inline std::string ContentOf(ObjectStore& store, const std::string& name, std::uint64_t offset = 0,
                             std::size_t bytes = SIZE_MAX) {
  const auto content = store.Get(name, offset, bytes);
  return content ? *content : "error: " + content.error().detail;
}

}  // namespace metasrv::io
