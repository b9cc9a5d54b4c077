#include "sm/record.h"

#include "common/check.h"
#include "proto/wire_format.h"
#include "sm/layout.h"
#include "sm/message_writer.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

std::uint64_t TakeVarint(std::string_view& bytes) {
  std::uint64_t value = 0;
  for (unsigned shift = 0;; shift += 7) {
    CHECK(!bytes.empty() && shift < 64);
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80U) return value;
  }
}

// Calls `visit(field, number, content)` for each field of a stored message that has only varints and length-delimited
// fields. `number` is a varint's value, or the length of `content`.
void VisitFields(std::string_view message, const auto& visit) {
  while (!message.empty()) {
    const auto tag = static_cast<std::uint32_t>(TakeVarint(message));
    const std::uint64_t number = TakeVarint(message);
    const std::size_t length = proto::WireTypeOf(tag) == proto::WireType::kLengthDelimited ? number : 0;
    CHECK_LE(length, message.size());
    visit(proto::FieldNumberOf(tag), number, std::string_view(message.data(), length));
    message.remove_prefix(length);
  }
}

RecordHead Parse(std::string_view record, std::string_view& data) {
  RecordHead head;
  VisitFields(record, [&](int field, std::uint64_t number, std::string_view content) {
    if (field == meta::SeqV::kSeqFieldNumber) head.seq = number;
    if (field == meta::SeqV::kDataFieldNumber) data = content;
    if (field != meta::SeqV::kMetaFieldNumber) return;
    VisitFields(content, [&head](int meta_field, std::uint64_t time, std::string_view) {
      if (meta_field == meta::KVMeta::kExpireAtFieldNumber) head.expiry_ms = ExpireMillis(time);
    });
  });
  return head;
}

}  // namespace

RecordHead ParseRecordHead(std::string_view record) {
  std::string_view data;
  return Parse(record, data);
}

Record::Record(std::string_view stored) : stored_(stored), head_(Parse(stored_, data_)) {}

Record::Record(std::uint64_t seq, std::string_view data, std::optional<std::uint64_t> expire_at,
               std::uint64_t proposed_at_ms)
    : head_{seq, expire_at.transform(ExpireMillis)} {
  const wire::Nested meta(meta::SeqV::kMetaFieldNumber, wire::Varint{meta::KVMeta::kExpireAtFieldNumber, expire_at},
                          wire::Varint{meta::KVMeta::kProposedAtMsFieldNumber, proposed_at_ms});
  wire::Append(stored_, wire::UnlessZero(meta::SeqV::kSeqFieldNumber, seq),
               wire::UnlessEmpty(meta::SeqV::kDataFieldNumber, data), meta);
  data_ = std::string_view(stored_).substr(stored_.size() - meta.size() - data.size(), data.size());
}

meta::SeqV Record::Decode() const { return ParseRow<meta::SeqV>(stored_); }

}  // namespace metasrv::sm
