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

// The size of the prefix that gRPC puts before each message: a compression flag and the length.
inline constexpr std::size_t kMessageHead = 5;

// Appends the gRPC prefix of a message of `size` bytes.
void AppendMessageHead(std::size_t size, std::string& to);

// Splits a body that arrives in chunks into its gRPC messages.
class MessageReader {
 public:
  explicit MessageReader(std::size_t message_bytes_max) : message_bytes_max_(message_bytes_max) {}
  void LowerLimit(std::size_t bytes) { message_bytes_max_ = std::min(message_bytes_max_, bytes); }

  // Appends received bytes. `spare_bytes` is the memory that the caller has left. If it is ample, memory for the copy
  // of a large message is prefaulted.
  void Add(std::string_view bytes, std::size_t spare_bytes = SIZE_MAX);
  // Returns an error if the next message is too large or compressed, which makes the rest of the body unusable. The
  // error is reported as soon as the message's prefix has arrived.
  [[nodiscard]] std::optional<Status> Error() const;
  // Returns the next message, or nullopt if it is incomplete. The view is valid until the reader is changed. Requires:
  // there is no Error().
  [[nodiscard]] std::optional<std::string_view> Next();
  [[nodiscard]] bool HasNext() const;
  // Returns the number of buffered bytes that Next has not returned.
  [[nodiscard]] std::size_t waiting() const { return bytes_.size() - begin_; }
  // Returns the allocated bytes, including the reservation for the rest of a large message.
  [[nodiscard]] std::size_t memory() const { return std::max(bytes_.size(), reserved_) + prefault_bytes_; }
  // Frees the messages that Next has returned. Add does so too; a stream that may go idle calls this after reading.
  void Compact();
  void Clear();

 private:
  [[nodiscard]] std::size_t LengthOfNext() const;
  void FreePrefaultBuffer();

  std::size_t message_bytes_max_;
  std::string bytes_;
  std::size_t begin_ = 0;     // the offset of the next message in bytes_
  std::size_t reserved_ = 0;  // the capacity reserved in bytes_ for a large message
  // A buffer as large as the arriving message, which is filled while the message arrives and freed just before the
  // caller copies the message. Page faults cost more than the copy itself, and this way the allocator has pages that
  // are already mapped.
  std::string prefault_buffer_;
  std::size_t prefault_bytes_ = 0;  // the size that prefault_buffer_ grows to
};

// The outgoing body of a stream: a FIFO queue of gRPC messages.
class MessageQueue {
 public:
  // Adds a message of `size` bytes, and returns where to write them. Requires: they are written before the next call.
  [[nodiscard]] char* Add(std::size_t size);
  void Add(std::string_view message);
  // Adds a message that is shared with other queues. A large one is not copied before it is sent.
  void AddShared(std::shared_ptr<const std::string> message) { AddShared({}, std::move(message)); }
  // Adds one message that consists of a copy of `head`, followed by the shared `rest`.
  void AddShared(std::string_view head, std::shared_ptr<const std::string> rest);
  // Adds messages that already have their gRPC prefixes.
  void AddFramed(std::string messages);

  // Returns the number of queued bytes, including the prefixes.
  [[nodiscard]] std::size_t size() const { return size_; }
  // Returns the bytes that only this queue keeps allocated. Shared messages do not count, but the sent part of the
  // first chunk does.
  [[nodiscard]] std::size_t memory() const { return size_ - shared_size_ + (first_.shared ? 0 : taken_); }
  // Moves the next `count` bytes to the end of `out`. Requires: count <= size().
  void Take(std::size_t count, std::string& out);
  void Clear();

 private:
  struct Chunk {
    std::string own;
    std::shared_ptr<const std::string> shared;  // if set, it is used instead of `own`

    [[nodiscard]] const std::string& bytes() const { return shared ? *shared : own; }
  };
  std::string& WritableTail(std::size_t more);

  Chunk first_;              // kept inline, because most responses need only one chunk
  std::vector<Chunk> more_;  // stays short, because senders wait while the queue is full
  std::size_t taken_ = 0;    // the bytes of first_ that Take has already returned
  std::size_t size_ = 0;
  std::size_t shared_size_ = 0;
};

}  // namespace metasrv::net
