#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "common/prng.h"
#include "io/event_loop.h"
#include "io/real/log_disk.h"

namespace metasrv::test {

// A log's disk in memory. When the power goes, any sectors of the write that is under way are there and the others are
// as they were. It can fail and be full at the call of the test's choice.
class TornDisk final : public io::LogDisk {
 public:
  // Some writes are begun, others are not; `loop` runs what was begun.
  TornDisk(std::uint64_t seed, io::EventLoop& loop) : prng_(seed), loop_(loop) {}

  // From now on every call fails, and what was begun is never answered.
  void PowerOff();
  void PowerOn() { power_off_at_ = kNever; }
  // The power goes in the middle of the `call`-th call from now on that changes the disk.
  void PowerOffAtCall(std::uint64_t call) { power_off_at_ = calls_ + call; }
  [[nodiscard]] std::uint64_t calls() const { return calls_; }
  void FailNextWrite() { fails_next_ = true; }
  void SetFull(bool full) { is_full_ = full; }

  // What is on it, by name. Requires: nobody uses it.
  [[nodiscard]] std::map<std::string, std::shared_ptr<std::string>>& files() { return files_; }
  // A copy of that, also while a log makes or removes a file.
  [[nodiscard]] std::map<std::string, std::string> Image() const;

  [[nodiscard]] std::expected<std::vector<std::string>, io::Error> List() const override;
  [[nodiscard]] std::expected<std::shared_ptr<io::LogFile>, io::Error> Open(const std::string& name) override;
  [[nodiscard]] std::expected<std::shared_ptr<io::LogFile>, io::Error> Create(const std::string& name,
                                                                              std::uint64_t bytes) override;
  [[nodiscard]] Result Remove(const std::string& name) override;
  [[nodiscard]] std::optional<std::uint64_t> FreeBytes() const override { return is_full_ ? 0 : SIZE_MAX; }
  [[nodiscard]] bool BeginWrite(io::LogFile& file, std::uint64_t at, std::string_view bytes, Written& done) override;
  [[nodiscard]] Result FinishWrite() override;

 private:
  class File;
  struct Begun {
    File* file;
    std::uint64_t at;
    std::string_view bytes;
    Written done;
  };
  static constexpr std::uint64_t kNever = std::numeric_limits<std::uint64_t>::max();

  // Counts a call that changes the disk. Errors: kIo without power.
  [[nodiscard]] Result Call();
  [[nodiscard]] bool has_power() const { return calls_ < power_off_at_; }
  [[nodiscard]] Result Write(File& file, std::uint64_t at, std::string_view bytes);
  void Tear(File& file, std::uint64_t at, std::string_view bytes);

  mutable std::mutex mutex_;
  Prng prng_;
  io::EventLoop& loop_;
  std::map<std::string, std::shared_ptr<std::string>> files_;
  std::optional<Begun> begun_;
  std::uint64_t calls_ = 0;
  std::uint64_t power_off_at_ = kNever;
  bool fails_next_ = false;
  bool is_full_ = false;
};

}  // namespace metasrv::test
