#include "io/real/rocks/file_samples.h"

#include <charconv>
#include <string_view>
#include <utility>

#include "common/prng.h"

namespace metasrv::io {
namespace {

constexpr const char* kProperty = "metasrv.samples";
constexpr std::size_t kSamplesMax = 64;
constexpr std::size_t kKeyBytesMax = 512;
// A small file's samples are halved until at most this many remain, or the stride reaches kSmallFileStride.
constexpr std::size_t kSmallFileSamples = 8;
constexpr std::uint64_t kSmallFileStride = std::uint64_t{128} << 10U;

// The property is text: "<obsolete> <sampled> ", then "<bytes> <key size> <key>" for each row.
std::string Encode(const FileSamples& samples) {
  std::string text = std::to_string(samples.obsolete_bytes) + ' ' + std::to_string(samples.sampled_bytes) + ' ';
  for (const FileSamples::Row& row : samples.rows) {
    text += std::to_string(row.bytes) + ' ' + std::to_string(row.key.size()) + ' ' + row.key;
  }
  return text;
}

bool TakeNumber(std::string_view& text, std::uint64_t& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const auto digits = static_cast<std::size_t>(end - text.data());
  if (error != std::errc() || digits == text.size()) return false;
  text.remove_prefix(digits + 1);
  return true;
}

// Takes one sample at a random offset in each stride of bytes, and doubles the stride when it has too many samples.
class Sampler final : public rocksdb::TablePropertiesCollector {
 public:
  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice& value, rocksdb::EntryType type,
                             rocksdb::SequenceNumber /*sequence*/, std::uint64_t /*file_size*/) override {
    const std::uint64_t bytes = key.size() + value.size();
    const bool is_hidden = key == previous_;
    if (type != rocksdb::kEntryRangeDeletion) previous_.assign(key.data(), key.size());
    if (type != rocksdb::kEntryPut || is_hidden) {
      samples_.obsolete_bytes += bytes;
      return {};
    }
    samples_.sampled_bytes += bytes;
    while (next_ < samples_.sampled_bytes) {
      samples_.rows.push_back({key.size() <= kKeyBytesMax ? previous_ : std::string(), bytes});
      if (samples_.rows.size() == kSamplesMax) Halve();
      next_ = samples_.rows.size() * stride_ + random_.Below(stride_);
    }
    return {};
  }

  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    while (samples_.rows.size() > kSmallFileSamples && stride_ < kSmallFileStride) Halve();
    properties->emplace(kProperty, Encode(samples_));
    return {};
  }

  [[nodiscard]] rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }
  [[nodiscard]] const char* Name() const override { return kProperty; }

 private:
  void Halve() {
    std::vector<FileSamples::Row> kept;
    for (std::size_t i = 0; i + 1 < samples_.rows.size(); i += 2) {
      kept.push_back(std::move(samples_.rows[i + random_.Below(2)]));
    }
    samples_.rows = std::move(kept);
    stride_ *= 2;
  }

  FileSamples samples_;
  std::string previous_;
  Prng random_{1};
  std::uint64_t stride_ = 16;
  std::uint64_t next_ = 0;  // the offset of the next sample among the sampled bytes
};

class SamplerFactory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return new Sampler;
  }
  [[nodiscard]] const char* Name() const override { return kProperty; }
};

}  // namespace

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewFileSampler() {
  return std::make_shared<SamplerFactory>();
}

std::optional<FileSamples> ReadFileSamples(const rocksdb::TableProperties& properties) {
  const auto found = properties.user_collected_properties.find(kProperty);
  if (found == properties.user_collected_properties.end()) return std::nullopt;
  std::string_view text = found->second;
  FileSamples samples;
  if (!TakeNumber(text, samples.obsolete_bytes) || !TakeNumber(text, samples.sampled_bytes)) return std::nullopt;
  while (!text.empty()) {
    FileSamples::Row& row = samples.rows.emplace_back();
    std::uint64_t key_size = 0;
    if (!TakeNumber(text, row.bytes) || !TakeNumber(text, key_size) || key_size > text.size()) return std::nullopt;
    row.key = text.substr(0, key_size);
    text.remove_prefix(key_size);
  }
  return samples;
}

}  // namespace metasrv::io
