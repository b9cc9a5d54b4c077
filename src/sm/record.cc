#include "sm/record.h"

#include <utility>

#include "common/check.h"
#include "sm/layout.h"
#include "sm/message_fields.h"
#include "sm/message_writer.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

// Returns false if `record` is malformed.
bool Parse(std::string_view record, RecordOutline& outline, std::string_view& data) {
  std::string_view meta;
  const auto on_field = [&](int field, std::uint64_t number, std::string_view content) {
    if (field == meta::SeqV::kSeqFieldNumber) outline.head.seq = number;
    if (field == meta::SeqV::kDataFieldNumber) data = content;
    if (field == meta::SeqV::kMetaFieldNumber) meta = content;
  };
  const auto on_meta_field = [&outline](int field, std::uint64_t number, std::string_view) {
    if (field == meta::KVMeta::kExpireAtFieldNumber) outline.head.expiry_ms = ExpireMillis(number);
    if (field == meta::KVMeta::kCascadeIdFieldNumber) outline.ids.own = number;
    if (field == meta::KVMeta::kOwnerCascadeIdFieldNumber) outline.ids.owner = number;
  };
  return VisitStoredFields(record, on_field) && VisitStoredFields(meta, on_meta_field);
}

RecordOutline ParseValid(std::string_view record, std::string_view& data) {
  RecordOutline outline;
  CHECK(Parse(record, outline, data));
  return outline;
}

}  // namespace

RecordOutline ParseRecordOutline(std::string_view record) {
  std::string_view data;
  return ParseValid(record, data);
}

CascadeIds ParseCascadeIds(std::string_view record) {
  RecordOutline outline;
  std::string_view data;
  return Parse(record, outline, data) ? outline.ids : CascadeIds();
}

Record::Record(std::string stored) : stored_(std::move(stored)) {
  std::string_view data = std::string_view(stored_).substr(0, 0);  // an empty value has no field
  const RecordOutline outline = ParseValid(stored_, data);
  data_begin_ = static_cast<std::uint32_t>(data.data() - stored_.data());
  data_size_ = static_cast<std::uint32_t>(data.size());
  head_ = outline.head;
  has_ids_ = outline.ids.any();
}

Record::Record(std::uint64_t seq, std::string_view data, std::optional<std::uint64_t> expire_at,
               std::uint64_t proposed_at_ms, const CascadeIds& ids)
    : head_{seq, expire_at.transform(ExpireMillis)},
      data_size_(static_cast<std::uint32_t>(data.size())),
      has_ids_(ids.any()) {
  const wire::Nested meta(meta::SeqV::kMetaFieldNumber, wire::Varint{meta::KVMeta::kExpireAtFieldNumber, expire_at},
                          wire::Varint{meta::KVMeta::kProposedAtMsFieldNumber, proposed_at_ms},
                          wire::Varint{meta::KVMeta::kCascadeIdFieldNumber, ids.own},
                          wire::Varint{meta::KVMeta::kOwnerCascadeIdFieldNumber, ids.owner});
  wire::Append(stored_, wire::UnlessZero(meta::SeqV::kSeqFieldNumber, seq),
               wire::UnlessEmpty(meta::SeqV::kDataFieldNumber, data), meta);
  data_begin_ = static_cast<std::uint32_t>(stored_.size() - meta.size() - data.size());
}

meta::SeqV Record::Decode() const { return ParseRow<meta::SeqV>(stored_); }

}  // namespace metasrv::sm
