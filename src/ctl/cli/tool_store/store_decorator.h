#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/object_store.h"

namespace metasrv::ctl {

// An object store that forwards every call to an inner store. Subclasses override the calls that they change.
class StoreDecorator : public io::ObjectStore {
 public:
  explicit StoreDecorator(io::ObjectStore& inner) : inner_(inner) {}
  // Copying is deleted because `StoreDecorator(other_decorator)` would copy `other_decorator` instead of wrapping it.
  StoreDecorator(const StoreDecorator&) = delete;
  StoreDecorator& operator=(const StoreDecorator&) = delete;

  io::Result<void> Put(const std::string& name, std::string_view bytes) override { return inner_.Put(name, bytes); }
  io::Result<std::unique_ptr<io::ObjectUpload>> BeginUpload(const std::string& name) override {
    return inner_.BeginUpload(name);
  }
  io::Result<void> AbortUploads(const std::string& prefix) override { return inner_.AbortUploads(prefix); }
  io::Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) override {
    return inner_.Get(name, offset, bytes);
  }
  io::Result<std::vector<io::ObjectInfo>> List(const std::string& prefix, const std::string& after,
                                               std::size_t count) override {
    return inner_.List(prefix, after, count);
  }
  io::Result<void> Delete(const std::string& name) override { return inner_.Delete(name); }
  [[nodiscard]] bool leaves_delete_markers() const override { return inner_.leaves_delete_markers(); }
  std::optional<std::uint64_t> FreeBytes() override { return inner_.FreeBytes(); }
  void Cancel() override { inner_.Cancel(); }
  void Prefetch(std::vector<std::string> names) override { inner_.Prefetch(std::move(names)); }

 private:
  io::ObjectStore& inner_;
};

}  // namespace metasrv::ctl
