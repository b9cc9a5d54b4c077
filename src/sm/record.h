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

// Parses the head of a serialized meta.SeqV, and skips the value, which may be long.
[[nodiscard]] RecordHead ParseRecordHead(std::string_view record);

// An immutable record in its stored form, a serialized meta.SeqV. Rows and responses embed these bytes.
class Record {
 public:
  explicit Record(std::string_view stored);
  Record(std::uint64_t seq, std::string_view data, std::optional<std::uint64_t> expire_at,
         std::uint64_t proposed_at_ms);
  Record(const Record&) = delete;
  Record& operator=(const Record&) = delete;

  [[nodiscard]] const RecordHead& head() const { return head_; }
  [[nodiscard]] std::uint64_t seq() const { return head_.seq; }
  [[nodiscard]] std::string_view data() const { return data_; }
  [[nodiscard]] const std::string& stored() const { return stored_; }
  [[nodiscard]] meta::SeqV Decode() const;

 private:
  std::string stored_;
  std::string_view data_;  // inside `stored_`
  RecordHead head_;        // points into `stored_`
};

// Readers share a record, because its value may be large. Null means that the key has no record.
using SharedRecord = std::shared_ptr<const Record>;

[[nodiscard]] inline std::optional<std::string_view> StoredFormOf(const SharedRecord& record) {
  return record == nullptr ? std::nullopt : std::optional<std::string_view>(record->stored());
}

}  // namespace metasrv::sm
