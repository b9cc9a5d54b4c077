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

// Wraps a file system, and fails the calls that the test's interceptor selects. A failed call has no effect.
// Thread-safe.
class FaultyFiles final : public io::FileSystem {
 public:
  explicit FaultyFiles(io::FileSystem& inner) : inner_(inner) {}

  // After a fault with `halts`, every call fails until the next SetInterceptor. Short reads and writes are not
  // injected.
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
  auto UnlessFaulted(io::FileCall call, const std::string& path, Call proceed) -> decltype(proceed()) {
    const int error = ErrorOf(call, path);
    if (error != 0) return io::FailedCall(error, ToString(call), path);
    return proceed();
  }

  io::FileSystem& inner_;
  std::mutex mutex_;
  io::SimFileSystem::Interceptor interceptor_;
  std::optional<std::uint64_t> free_bytes_;
  bool is_halted_ = false;
};

// Returns an interceptor that injects `fault` into call `number`, counted from 0, and then sets `has_struck`.
[[nodiscard]] io::SimFileSystem::Interceptor AtCall(std::uint64_t number, io::CallFault fault, bool& has_struck);

}  // namespace metasrv::test
