#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/file_system.h"
#include "io/sim/disk/sim_file_system.h"

namespace metasrv::test {

// Another file system, whose calls fail when the test says so. A failed call has no effect. Thread-safe.
class FaultyFiles final : public io::FileSystem {
 public:
  explicit FaultyFiles(io::FileSystem& below) : below_(below) {}

  // After `halts` every call fails, until the next SetInterceptor. Calls are not cut short.
  void SetInterceptor(io::SimFileSystem::Interceptor interceptor);
  void SetFreeBytes(std::optional<std::uint64_t> bytes);

  io::Result<std::unique_ptr<io::File>> Open(const std::string& path, io::OpenMode mode) override;
  io::Result<io::FileInfo> Stat(const std::string& path, io::Links links) override;
  io::Result<std::vector<std::string>> List(const std::string& path) override;
  io::Result<std::string> ReadLink(const std::string& path) override;
  io::Result<std::uint64_t> FreeBytes(const std::string& path) override;
  io::Result<bool> MayCreateIn(const std::string& path) override;
  io::Result<void> CreateDirectory(const std::string& path) override;
  io::Result<void> Rename(const std::string& from, const std::string& to) override;
  io::Result<void> Remove(const std::string& path) override;

 private:
  class FaultyFile;

  [[nodiscard]] int ErrorOf(io::FileCall call, const std::string& path);
  template <class Call>
  auto Unless(io::FileCall call, const std::string& path, Call proceed) -> decltype(proceed()) {
    const int error = ErrorOf(call, path);
    if (error != 0) return io::FailedCall(error, ToString(call), path);
    return proceed();
  }

  io::FileSystem& below_;
  std::mutex mutex_;
  io::SimFileSystem::Interceptor interceptor_;
  std::optional<std::uint64_t> free_bytes_;
  bool is_halted_ = false;
};

// An interceptor that gives `fault` to the call with that number, counted from 0, and then sets `has_struck`.
[[nodiscard]] io::SimFileSystem::Interceptor AtCall(std::uint64_t number, io::CallFault fault, bool& has_struck);

}  // namespace metasrv::test
