#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/status.h"

namespace metasrv::net {

// gRPC puts five bytes before each message: whether it is compressed, and its length.
inline constexpr std::size_t kMessageHead = 5;

// Appends what comes before a message of `size` bytes.
void AppendMessageHead(std::size_t size, std::string& to);

// Cuts a body that arrives in pieces into its messages.
class MessageReader {
 public:
  explicit MessageReader(std::size_t message_bytes_max) : message_bytes_max_(message_bytes_max) {}
  void LowerLimit(std::size_t bytes) { message_bytes_max_ = std::min(message_bytes_max_, bytes); }

  // `spare_bytes`: memory that the caller has left. With plenty of it, the copy of a large message is prefaulted.
  void Add(std::string_view bytes, std::size_t spare_bytes = SIZE_MAX);
  // Why the rest of the body is no use: the next message is too large or compressed. Told as soon as its head is there.
  [[nodiscard]] std::optional<Status> Error() const;
  // The next message, valid until this is changed; none when it is not complete. Requires: there is no error.
  [[nodiscard]] std::optional<std::string_view> Next();
  [[nodiscard]] bool HasNext() const;
  // Bytes that are kept.
  [[nodiscard]] std::size_t waiting() const { return bytes_.size() - begin_; }
  // Bytes that are allocated, with the reservation for the rest of a large message.
  [[nodiscard]] std::size_t memory() const { return std::max(bytes_.size(), reserved_) + copy_bytes_; }
  // Frees the messages that Next has returned. Add does so too; a stream that may go idle calls this after reading.
  void Compact();
  void Clear();

 private:
  [[nodiscard]] std::size_t LengthOfNext() const;
  void DropRoomForCopy();

  std::size_t message_bytes_max_;
  std::string bytes_;
  std::size_t begin_ = 0;     // of the next message
  std::size_t reserved_ = 0;  // of bytes_, for a large message
  // As much memory as a large message takes, written to while that arrives: the first write to new memory takes longer
  // than the copy that somebody is about to make, and now the allocator has some that is not new.
  std::string room_for_copy_;
  std::size_t copy_bytes_ = 0;  // the size that room_for_copy_ grows to
};

// The body that waits to be sent: messages in their order.
class MessageQueue {
 public:
  // Adds a message of `size` bytes and returns where they belong. Requires: they are written before the next call.
  [[nodiscard]] char* Add(std::size_t size);
  void Add(std::string_view message);
  // Adds a message that others have, too; large ones are not copied before they are sent.
  void AddShared(std::shared_ptr<const std::string> message) { AddShared({}, std::move(message)); }
  // As above, with `head` as its own beginning.
  void AddShared(std::string_view head, std::shared_ptr<const std::string> rest);
  // Adds messages that have their heads already.
  void AddFramed(std::string messages);

  // All of it, heads included.
  [[nodiscard]] std::size_t size() const { return size_; }
  // Bytes that this queue alone keeps allocated: shared messages do not count, the taken part of a chunk does.
  [[nodiscard]] std::size_t memory() const { return size_ - shared_size_ + (first_.shared ? 0 : taken_); }
  // Appends the next `count` bytes to `out`. Requires: count <= size().
  void Take(std::size_t count, std::string& out);
  void Clear();

 private:
  struct Chunk {
    std::string own;
    std::shared_ptr<const std::string> shared;  // set: instead of `own`

    [[nodiscard]] const std::string& bytes() const { return shared ? *shared : own; }
  };
  std::string& OwnEnd(std::size_t more);

  Chunk first_;              // most answers need no other
  std::vector<Chunk> more_;  // few: who sends waits for room
  std::size_t taken_ = 0;    // of the first one
  std::size_t size_ = 0;
  std::size_t shared_size_ = 0;
};

}  // namespace metasrv::net
