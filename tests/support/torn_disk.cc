#include "tests/support/torn_disk.h"

#include <utility>

#include "io/real/log_sectors.h"

namespace metasrv::test {
namespace {

std::unexpected<io::Error> Failed(const char* what) { return std::unexpected(io::Error{io::ErrorKind::kIo, what}); }

}  // namespace

class TornDisk::File final : public io::LogFile {
 public:
  File(TornDisk& disk, std::shared_ptr<std::string> bytes) : disk_(disk), bytes_(std::move(bytes)) {}
  [[nodiscard]] std::uint64_t size() const override { return bytes_->size(); }
  [[nodiscard]] std::expected<std::string, io::Error> Read(std::uint64_t at, std::size_t bytes) const override {
    const std::lock_guard lock(disk_.mutex_);
    return bytes_->substr(at, bytes);
  }
  [[nodiscard]] std::expected<void, io::Error> Write(std::uint64_t at, std::string_view bytes) override {
    const std::lock_guard lock(disk_.mutex_);
    return disk_.Write(*this, at, bytes);
  }
  void Put(std::uint64_t at, std::string_view bytes) { bytes_->replace(at, bytes.size(), bytes); }

 private:
  TornDisk& disk_;
  const std::shared_ptr<std::string> bytes_;
};

TornDisk::Result TornDisk::Call() {
  if (!has_power()) return Failed("no power");
  ++calls_;
  return {};
}

void TornDisk::PowerOff() {
  const std::lock_guard lock(mutex_);
  if (begun_) Tear(*begun_->file, begun_->at, begun_->bytes);
  begun_.reset();
  power_off_at_ = 0;
}

void TornDisk::Tear(File& file, std::uint64_t at, std::string_view bytes) {
  const std::uint64_t style = prng_.Below(4);  // none, all, or some of them
  for (std::size_t sector = 0; sector < bytes.size(); sector += io::kSectorBytes) {
    const bool is_there = style == 1 || (style > 1 && prng_.Chance(500'000));
    if (is_there) file.Put(at + sector, bytes.substr(sector, io::kSectorBytes));
  }
}

TornDisk::Result TornDisk::Write(File& file, std::uint64_t at, std::string_view bytes) {
  if (auto called = Call(); !called) return called;
  if (std::exchange(fails_next_, false)) return Failed("planted");
  if (!has_power()) {
    Tear(file, at, bytes);
    return Failed("no power");
  }
  file.Put(at, bytes);
  return {};
}

std::map<std::string, std::string> TornDisk::Image() const {
  const std::lock_guard lock(mutex_);
  std::map<std::string, std::string> image;
  for (const auto& [name, bytes] : files_) image[name] = *bytes;
  return image;
}

std::expected<std::vector<std::string>, io::Error> TornDisk::List() const {
  if (!has_power()) return Failed("no power");
  std::vector<std::string> names;
  for (const auto& [name, bytes] : files_) names.push_back(name);
  return names;
}

std::expected<std::shared_ptr<io::LogFile>, io::Error> TornDisk::Open(const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (!has_power()) return Failed("no power");
  return std::make_shared<File>(*this, files_.at(name));
}

std::expected<std::shared_ptr<io::LogFile>, io::Error> TornDisk::Create(const std::string& name, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  if (auto called = Call(); !called) return std::unexpected(called.error());
  if (!has_power() && prng_.Chance(500'000)) return Failed("no power");
  const auto& file = files_[name] = std::make_shared<std::string>(bytes, '\0');
  if (!has_power()) return Failed("no power");
  return std::make_shared<File>(*this, file);
}

TornDisk::Result TornDisk::Remove(const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (auto called = Call(); !called) return called;
  if (has_power() || prng_.Chance(500'000)) files_.erase(name);
  return {};
}

bool TornDisk::BeginWrite(io::LogFile& file, std::uint64_t at, std::string_view bytes, Written& done) {
  const std::lock_guard lock(mutex_);
  if (prng_.Chance(300'000)) return false;
  begun_.emplace(Begun{&static_cast<File&>(file), at, bytes, std::move(done)});
  loop_.Post([this] {
    Written answer;
    {
      const std::lock_guard ending(mutex_);
      if (!begun_) return;
      answer = std::move(begun_->done);
    }
    answer(FinishWrite());
  });
  return true;
}

TornDisk::Result TornDisk::FinishWrite() {
  const std::lock_guard lock(mutex_);
  if (!begun_) return Failed("no power");
  const Begun begun = *std::exchange(begun_, std::nullopt);
  return Write(*begun.file, begun.at, begun.bytes);
}

}  // namespace metasrv::test
