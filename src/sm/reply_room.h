#pragma once

#include <google/protobuf/repeated_field.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "log.pb.h"
#include "sm/knobs.h"

namespace metasrv::sm {

// Each is a serialized meta::TxnOpResponse.
using TxnResponses = google::protobuf::RepeatedPtrField<std::string>;

// Decides which records a command copies into its reply: none when no client reads it, and no more than can be sent.
class ReplyRoom {
 public:
  // Requires: bytes_max >= knobs.reply_bytes_max.
  ReplyRoom(bool is_awaited, std::uint64_t bytes_max) : is_awaited_(is_awaited), bytes_max_(bytes_max) {}

  // Whether to copy a record with so much data.
  [[nodiscard]] bool Take(std::uint64_t bytes) {
    if (!is_awaited_ || is_exceeded_) return false;
    taken_ += bytes;
    largest_ = std::max(largest_, bytes);
    is_exceeded_ = Exceeds(bytes_max_);
    exceeds_default_ = exceeds_default_ || Exceeds(knobs.reply_bytes_max);
    return !is_exceeded_;
  }
  [[nodiscard]] bool is_awaited() const { return is_awaited_; }
  [[nodiscard]] bool is_exceeded() const { return is_exceeded_; }
  [[nodiscard]] bool exceeds_default() const { return exceeds_default_; }

 private:
  // Protobuf's limit is 2 GiB; the rest is for keys.
  static constexpr std::uint64_t kEncodableBytes = 1'900'000'000;

  [[nodiscard]] bool Exceeds(std::uint64_t limit) const {
    return taken_ > std::min(std::max(2 * largest_ + knobs.beside_put_bytes, limit), kEncodableBytes);
  }

  const bool is_awaited_;
  const std::uint64_t bytes_max_;
  bool is_exceeded_ = false;
  bool exceeds_default_ = false;
  std::uint64_t taken_ = 0;
  std::uint64_t largest_ = 0;
};

// A transaction whose responses are too large has a single one, which says nothing. No other response does that.
inline void LeaveOut(TxnResponses& responses) {
  TxnResponses().Swap(&responses);  // Clear() would keep the memory
  responses.Add();
}
[[nodiscard]] inline bool IsLeftOut(const pb::AppliedState& reply) {
  const TxnResponses& responses =
      reply.has_transaction() ? reply.transaction().responses() : reply.kv_transaction().responses();
  return responses.size() == 1 && responses[0].empty();
}

}  // namespace metasrv::sm
