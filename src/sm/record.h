#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "meta.pb.h"

namespace metasrv::sm {

// The seq and the expiry time of a record, which together identify its row in the expiry index.
struct RecordHead {
  std::uint64_t seq = 0;
  std::optional<std::uint64_t> expiry_ms;

  friend bool operator==(const RecordHead&, const RecordHead&) = default;
};

// The place of a record in cascades (cascade.h).
struct CascadeIds {
  std::optional<std::uint64_t> own = {};    // the record is an owner
  std::optional<std::uint64_t> owner = {};  // the record is a target

  [[nodiscard]] bool any() const { return own || owner; }
};

struct RecordOutline {
  RecordHead head;
  CascadeIds ids;
};

// These functions parse a serialized meta.SeqV, and skip the value, which may be long.
[[nodiscard]] RecordOutline ParseRecordOutline(std::string_view record);
[[nodiscard]] inline RecordHead ParseRecordHead(std::string_view record) { return ParseRecordOutline(record).head; }
// This one accepts any bytes, because rows are also counted before their hash is checked.
[[nodiscard]] CascadeIds ParseCascadeIds(std::string_view record);

// An immutable record in its stored form, a serialized meta.SeqV. Rows and responses embed these bytes.
class Record {
 public:
  explicit Record(std::string stored);
  Record(std::uint64_t seq, std::string_view data, std::optional<std::uint64_t> expire_at, std::uint64_t proposed_at_ms,
         const CascadeIds& ids = {});
  Record(const Record&) = delete;
  Record& operator=(const Record&) = delete;

  [[nodiscard]] const RecordHead& head() const { return head_; }
  [[nodiscard]] std::uint64_t seq() const { return head_.seq; }
  [[nodiscard]] CascadeIds ids() const { return has_ids_ ? ParseCascadeIds(stored_) : CascadeIds(); }
  [[nodiscard]] std::string_view data() const { return std::string_view(stored_).substr(data_begin_, data_size_); }
  [[nodiscard]] const std::string& stored() const { return stored_; }
  [[nodiscard]] meta::SeqV Decode() const;

 private:
  std::string stored_;
  RecordHead head_;
  std::uint32_t data_begin_ = 0;  // in `stored_`
  std::uint32_t data_size_ = 0;
  bool has_ids_;  // few records have any, so the ids themselves are parsed on demand
};

// Readers share a record, because its value may be large. Null means that the key has no record.
using SharedRecord = std::shared_ptr<const Record>;

[[nodiscard]] inline CascadeIds IdsOf(const SharedRecord& record) { return record ? record->ids() : CascadeIds(); }

[[nodiscard]] inline std::optional<std::string_view> StoredFormOf(const SharedRecord& record) {
  return record == nullptr ? std::nullopt : std::optional<std::string_view>(record->stored());
}

}  // namespace metasrv::sm
