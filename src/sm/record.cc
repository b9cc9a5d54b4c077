#include "sm/record.h"

#include <google/protobuf/io/coded_stream.h>

#include "common/check.h"
#include "proto/wire_format.h"
#include "sm/layout.h"
#include "sm/message_writer.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

RecordHead Parse(std::string_view record, std::string_view& data) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(record.data()),
                                            static_cast<int>(record.size()));
  RecordHead head;
  while (const std::uint32_t tag = in.ReadTag()) {
    std::uint64_t number = 0;  // a varint's value, or the length of a length-delimited field
    CHECK(in.ReadVarint64(&number));
    const int field = proto::FieldNumberOf(tag);
    if (field == meta::SeqV::kSeqFieldNumber) head.seq = number;
    const std::string_view content = record.substr(static_cast<std::size_t>(in.CurrentPosition()), number);
    if (field == meta::SeqV::kDataFieldNumber) {
      data = content;
      CHECK(in.Skip(static_cast<int>(number)));
    }
    if (field != meta::SeqV::kMetaFieldNumber) continue;
    const auto meta = ParseRow<meta::KVMeta>(content);
    if (meta.has_expire_at()) head.expiry_ms = ExpireMillis(meta.expire_at());
    break;
  }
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
