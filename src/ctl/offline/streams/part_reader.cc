#include "ctl/offline/streams/part_reader.h"

#include <google/protobuf/io/coded_stream.h>

#include <cstdint>
#include <utility>

#include "backup/format/encode.h"
#include "backup/format/state_row.h"
#include "common/result.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kFirstLineBytesMax = 64;
constexpr std::size_t kVarintBytesMax = 10;

std::unexpected<std::string> CorruptPart(std::string_view why) {
  return std::unexpected("the binary backup is corrupt, because " + std::string(why) +
                         ": copy the file again, or use another backup");
}

// Reads single bytes up to the first one that `is_last`, so that it takes nothing of what follows.
std::expected<std::string, std::string> ReadThrough(ByteSource& source, std::size_t bytes_max, bool is_last(char)) {
  std::string bytes;
  while (bytes.size() < bytes_max && (bytes.empty() || !is_last(bytes.back()))) {
    ASSIGN_OR_RETURN(const std::string next, ReadFirst(source, 1));
    if (next.empty()) break;
    bytes += next;
  }
  return bytes;
}

}  // namespace

std::expected<void, std::string> PartReader::ReadFirstLine() {
  ASSIGN_OR_RETURN(std::string line, ReadThrough(*source_, kFirstLineBytesMax, [](char byte) { return byte == '\n'; }));
  if (!line.ends_with('\n')) return CorruptPart("its first line has no end");
  line.pop_back();
  return backup::CheckBinaryVersion(line).transform_error([](const json::ParseError& error) { return error.reason; });
}

std::expected<std::optional<std::size_t>, std::string> PartReader::ReadSize() {
  const auto ends_varint = [](char byte) { return static_cast<unsigned char>(byte) < 0x80U; };
  ASSIGN_OR_RETURN(const std::string bytes, ReadThrough(*source_, kVarintBytesMax, ends_varint));
  if (bytes.empty()) return std::nullopt;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                            static_cast<int>(bytes.size()));
  std::uint64_t size = 0;
  if (!in.ReadVarint64(&size)) return CorruptPart("the size of a part is malformed");
  if (size <= part_bytes_max_) return size;
  return std::unexpected("a part has more than " + std::to_string(part_bytes_max_) +
                         " bytes: check that the file is intact, or give this command more memory");
}

std::expected<std::optional<pb::BackupPart>, std::string> PartReader::Next() {
  if (!std::exchange(has_begun_, true)) RETURN_IF_ERROR(ReadFirstLine());
  ASSIGN_OR_RETURN(const auto size, ReadSize());
  if (has_ended_ && size) return CorruptPart("it goes on after its end marker");
  if (has_ended_) return std::nullopt;
  ASSIGN_OR_RETURN(const std::string bytes, ReadFirst(*source_, size.value_or(0)));
  if (bytes.size() != size) return CorruptPart(backup::kLacksEndMarker);
  pb::BackupPart part;
  if (!part.ParseFromString(bytes)) return CorruptPart("a part is malformed");
  has_ended_ = part.has_state_hash();
  return part;
}

std::expected<std::optional<std::string_view>, std::string> PartReader::NextLine() {
  while (next_row_ == block_.batch.rows.size()) {
    ASSIGN_OR_RETURN(auto part, Next());
    if (!part) return std::nullopt;
    line_ = part->line();
    backup::Item item = backup::ParsePart(*std::move(part), parser_);
    if (const auto* line = std::get_if<std::expected<backup::Line, json::ParseError>>(&item)) {
      if (!*line) return std::unexpected(line->error().reason);
      return line_;
    }
    if (auto* block = std::get_if<backup::RowBlock>(&item)) {
      block_ = std::move(*block);
      next_row_ = 0;
    }
  }
  const auto& [key, value] = block_.batch.rows[next_row_++];
  if (const auto read = backup::ReadRow(key, value, block_.old_expiries, record_); !read) {
    return std::unexpected(read.error().reason);
  }
  line_.clear();
  backup::AppendLine(record_, &line_);
  return line_;
}

}  // namespace metasrv::ctl
