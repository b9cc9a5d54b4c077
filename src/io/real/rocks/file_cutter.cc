#include "io/real/rocks/file_cutter.h"

#include <cstdint>
#include <span>
#include <string_view>

#include "io/real/state/row_key.h"

namespace metasrv::io {
namespace {

// Building a filter takes 8 bytes a row.
constexpr std::uint64_t kRowsMax = 500'000;

class Partitioner final : public rocksdb::SstPartitioner {
 public:
  explicit Partitioner(std::span<const std::string> cuts) : cuts_(cuts) {}

  [[nodiscard]] const char* Name() const override { return "FileCutter"; }

  rocksdb::PartitionerResult ShouldPartition(const rocksdb::PartitionerRequest& request) override {
    const std::string_view previous = request.prev_user_key->ToStringView();
    const std::string_view key = request.current_user_key->ToStringView();
    if (request.current_output_file_size < file_bytes_) rows_ = 0;  // RocksDB has begun a file by size
    file_bytes_ = request.current_output_file_size;
    bool is_cut = KeyspaceOf(previous) != KeyspaceOf(key) || (++rows_ > kRowsMax && previous != key);
    for (; !cuts_.empty() && cuts_.front() <= key; cuts_ = cuts_.subspan(1)) is_cut |= previous < cuts_.front();
    if (is_cut) rows_ = 0;
    return is_cut ? rocksdb::kRequired : rocksdb::kNotRequired;
  }

  bool CanDoTrivialMove(const rocksdb::Slice& /*smallest*/, const rocksdb::Slice& /*largest*/) override {
    return false;
  }

 private:
  std::span<const std::string> cuts_;  // those behind the last key
  std::uint64_t rows_ = 0;
  std::uint64_t file_bytes_ = 0;
};

}  // namespace

std::unique_ptr<rocksdb::SstPartitioner> FileCutter::CreatePartitioner(
    const rocksdb::SstPartitioner::Context& /*context*/) const {
  return std::make_unique<Partitioner>(keys_);
}

}  // namespace metasrv::io
