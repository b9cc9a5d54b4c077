#include "io/sim/disk/sim_engine_images.h"

#include <utility>

#include "common/check.h"
#include "common/prng.h"
#include "common/result.h"
#include "io/files.h"

namespace metasrv::io {
namespace {

constexpr std::size_t kRecordBytes = 16;

// Returns the number and its checksum, each as 8 big-endian bytes.
std::string RecordOf(SimEngineImages::Number number) {
  const std::string bytes = stores::GenerationPrefix(number);
  return bytes + stores::GenerationPrefix(Hash64(bytes));
}

}  // namespace

const sm::PersistentMap& SimEngineImage::RowsOf(stores::Generation generation) const {
  static const sm::PersistentMap kNoRows;
  const auto found = generations.find(generation);
  return found == generations.end() ? kNoRows : found->second;
}

stores::Generation SimEngineImage::CurrentGeneration() const {
  const std::string* row = RowsOf(stores::kNoGeneration).Find(stores::kCurrentRow);
  return row == nullptr ? stores::kFirstGeneration : stores::ParseGeneration(*row).value_or(stores::kFirstGeneration);
}

SimEngineImages::Number SimEngineImages::Add(SimEngineImage image) {
  images_.push_back(std::move(image));
  return images_.size() - 1;
}

const SimEngineImage& SimEngineImages::At(Number number) const {
  CHECK_LT(number, images_.size());
  return images_[number];
}

std::string SimEngineImages::PathIn(const std::string& directory) { return JoinPath(directory, "CURRENT"); }

// The file holds two copies of the record in one sector, so a write that stops anywhere leaves one copy intact.
std::string SimEngineImages::Encode(Number number) { return RecordOf(number) + RecordOf(number); }

Result<SimEngineImages::Number> SimEngineImages::Read(FileSystem& files, const std::string& directory) const {
  ASSIGN_OR_RETURN(const auto bytes, ReadFile(files, PathIn(directory), 2 * kRecordBytes));
  for (std::size_t at = 0; at + kRecordBytes <= bytes.size(); at += kRecordBytes) {
    const std::string_view record = std::string_view(bytes).substr(at, kRecordBytes);
    const Number number = stores::ParseGeneration(record).value_or(0);
    if (number < images_.size() && record == RecordOf(number)) return number;
  }
  return std::unexpected(Error{ErrorKind::kCorrupt, "read " + PathIn(directory) + ": checksum mismatch"});
}

}  // namespace metasrv::io
