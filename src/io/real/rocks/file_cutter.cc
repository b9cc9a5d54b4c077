#include "io/real/rocks/file_cutter.h"

#include <cstdint>
#include <span>
#include <string_view>

#include "stores/state/row_key.h"

namespace metasrv::io {
namespace {

// The row limit of a file, because building its Bloom filter takes 8 bytes of memory per row.
constexpr std::uint64_t kRowsMax = 500'000;

class Partitioner final : public rocksdb::SstPartitioner {
 public:
  explicit Partitioner(std::span<const std::string> cuts) : cuts_(cuts) {}

  [[nodiscard]] const char* Name() const override { return "FileCutter"; }

  rocksdb::PartitionerResult ShouldPartition(const rocksdb::PartitionerRequest& request) override {
    const std::string_view previous = request.prev_user_key->ToStringView();
    const std::string_view key = request.current_user_key->ToStringView();
    // RocksDB has started a new file at the size limit.
    if (request.current_output_file_size < file_bytes_) rows_ = 0;
    file_bytes_ = request.current_output_file_size;
    bool is_cut = stores::KeyspaceOf(previous) != stores::KeyspaceOf(key) || (++rows_ > kRowsMax && previous != key);
    for (; !cuts_.empty() && cuts_.front() <= key; cuts_ = cuts_.subspan(1)) is_cut |= previous < cuts_.front();
    if (is_cut) rows_ = 0;
    return is_cut ? rocksdb::kRequired : rocksdb::kNotRequired;
  }

  bool CanDoTrivialMove(const rocksdb::Slice& /*smallest*/, const rocksdb::Slice& /*largest*/) override {
    return false;
  }

 private:
  std::span<const std::string> cuts_;  // the cuts that have not been passed yet
  std::uint64_t rows_ = 0;
  std::uint64_t file_bytes_ = 0;
};

}  // namespace

std::unique_ptr<rocksdb::SstPartitioner> FileCutter::CreatePartitioner(
    const rocksdb::SstPartitioner::Context& /*context*/) const {
  return std::make_unique<Partitioner>(keys_);
}

}  // namespace metasrv::io
