#include "sm/record_head.h"

#include <google/protobuf/io/coded_stream.h>

#include "common/check.h"
#include "meta.pb.h"
#include "sm/layout.h"
#include "sm/row_codec.h"

namespace metasrv::sm {

RecordHead ParseRecordHead(std::string_view record) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(record.data()),
                                            static_cast<int>(record.size()));
  RecordHead head;
  while (const std::uint32_t tag = in.ReadTag()) {
    std::uint64_t number = 0;  // or how many bytes follow
    CHECK(in.ReadVarint64(&number));
    if (tag >> 3U == meta::SeqV::kSeqFieldNumber) head.seq = number;
    if (tag >> 3U == meta::SeqV::kDataFieldNumber) CHECK(in.Skip(static_cast<int>(number)));
    if (tag >> 3U != meta::SeqV::kMetaFieldNumber) continue;
    const auto meta = ParseRow<meta::KVMeta>(record.substr(static_cast<std::size_t>(in.CurrentPosition()), number));
    if (meta.has_expire_at()) head.expiry_ms = ExpireMillis(meta.expire_at());
    break;
  }
  return head;
}

}  // namespace metasrv::sm
