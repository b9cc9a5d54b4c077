#pragma once

#include <google/protobuf/repeated_field.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "log.pb.h"
#include "sm/knobs.h"

namespace metasrv::sm {

// Each element is a serialized meta::TxnOpResponse.
using TxnResponses = google::protobuf::RepeatedPtrField<std::string>;

// Decides which records a command copies into its reply: none if no client waits for the reply, and never more than can
// be sent.
class ReplyBudget {
 public:
  // Requires: bytes_max >= knobs.reply_bytes_max.
  ReplyBudget(bool is_awaited, std::uint64_t bytes_max) : is_awaited_(is_awaited), bytes_max_(bytes_max) {}

  // Charges a record with `bytes` of data to the budget, and returns true if the record may be copied into the reply.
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
  // Protobuf limits a message to 2 GiB. The difference is reserved for keys.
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

// Replaces responses that are too large by a single empty response. No real response is empty, so the marker is
// unambiguous.
inline void OmitResponses(TxnResponses& responses) {
  TxnResponses().Swap(&responses);  // Clear() would keep the memory
  responses.Add();
}
[[nodiscard]] inline bool AreResponsesOmitted(const pb::AppliedState& reply) {
  const TxnResponses& responses =
      reply.has_transaction() ? reply.transaction().responses() : reply.kv_transaction().responses();
  return responses.size() == 1 && responses[0].empty();
}

}  // namespace metasrv::sm
