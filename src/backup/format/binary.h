#pragma once

#include <google/protobuf/message_lite.h>

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <variant>

#include "archive.pb.h"
#include "backup/format/parse.h"
#include "sm/state_hash.h"

// The binary form of a backup (binary-backup.md): a first line, and then records of the type pb::BackupPart.
namespace metasrv::backup {

// Every version of the first line begins with these bytes, and no JSON backup does.
inline constexpr std::string_view kBinarySignature = "databend-meta rows ";
// The reason why a reader refuses a binary backup whose last part is not the end marker.
inline constexpr std::string_view kLacksEndMarker = "it ends before its end marker";

// Errors: the line names a version that this release cannot read.
[[nodiscard]] std::expected<void, ParseError> CheckBinaryVersion(std::string_view first_line);

// Appends `message` to `content`, preceded by its size as a varint.
void AppendRecord(const google::protobuf::MessageLite& message, std::string& content);

// Consecutive records and expiry entries, as rows that are not checked yet (state_row.h).
struct RowBlock {
  sm::RowBatch batch;
  std::uint64_t old_expiries = 0;
};

struct EndMarker {
  std::uint64_t state_hash = 0;
};

// What a part of a binary backup says. A part that cannot be read counts as a line with an error.
using Item = std::variant<std::expected<Line, ParseError>, RowBlock, EndMarker>;

[[nodiscard]] Item ParsePart(pb::BackupPart part, LineParser& parser);
// Returns how many lines of a JSON backup `item` stands for.
[[nodiscard]] std::uint64_t LineCount(const Item& item);

// Checks that the rows of each table ascend, which is how a binary backup rules out a repeated key.
class RowOrder {
 public:
  [[nodiscard]] bool Advance(std::string_view key);

 private:
  std::map<char, std::string> last_;  // by table
};

// Writes a binary backup, and computes its state hash. Each method appends bytes to `out`.
class BinaryEncoder {
 public:
  using Status = std::expected<void, std::string>;

  // Adds a line or rows, and returns how many lines of a JSON backup that is. The line of a record or an expiry entry
  // becomes a row. Errors: the part cannot be read, or such a line is out of order.
  [[nodiscard]] std::expected<std::uint64_t, std::string> Add(pb::BackupPart part, std::string& out);
  // Adds the end marker, and returns the state hash in it. Must be the last call.
  std::uint64_t Finish(std::string& out);

 private:
  Status AddLine(const pb::BackupPart& part, std::string& out);
  Status AddRow(const sm::Row& row, std::string& out);
  void FlushRows(std::string& out);
  void Append(const pb::BackupPart& part, std::string& out);

  LineParser parser_;
  bool has_begun_ = false;
  std::uint64_t last_seq_ = 0;
  sm::RowsHash hash_;
  RowOrder order_;
  std::string rows_;  // the rows that lines have become, and that no part has yet
  std::uint64_t old_expiries_ = 0;
};

}  // namespace metasrv::backup
