#include "net/messages.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <utility>

#include "common/check.h"
#include "net/knobs.h"

namespace metasrv::net {
namespace {

// Smaller messages are not prefaulted, because copying them hardly delays the event loop.
constexpr std::size_t kPrefaultBytesMin = std::size_t{2} << 20U;

void ClearAndShrink(std::string& bytes) {
  bytes.clear();
  if (bytes.capacity() > knobs.idle_capacity) std::string().swap(bytes);
}

}  // namespace

void AppendMessageHead(std::size_t size, std::string& to) {
  CHECK_LE(size, std::size_t{UINT32_MAX});
  const std::array<char, kMessageHead> head = {'\0', static_cast<char>(size >> 24U), static_cast<char>(size >> 16U),
                                               static_cast<char>(size >> 8U), static_cast<char>(size)};
  to.append(head.data(), head.size());
}

// --- MessageReader

std::size_t MessageReader::LengthOfNext() const {
  std::size_t length = 0;
  for (std::size_t i = 1; i < kMessageHead; ++i) length = length << 8U | static_cast<unsigned char>(bytes_[begin_ + i]);
  return length;
}

void MessageReader::Add(std::string_view bytes, std::size_t spare_bytes) {
  Compact();
  bytes_.append(bytes);
  if (waiting() < knobs.proof_bytes_min || LengthOfNext() > message_bytes_max_) return;
  if (waiting() < std::min(LengthOfNext() / 8, knobs.proof_bytes_max)) return;
  const std::size_t whole = begin_ + kMessageHead + LengthOfNext();
  if (bytes_.size() < whole && reserved_ < whole) {
    reserved_ = whole;
    std::string larger;  // a new string, because reserve() on a used one may double its capacity
    larger.reserve(whole + std::min(whole, knobs.slack_bytes));
    bytes_ = std::move(larger.append(bytes_));
    prefault_bytes_ = whole >= kPrefaultBytesMin && spare_bytes / 4 >= whole ? whole : 0;
    prefault_buffer_.reserve(prefault_bytes_);
  }
  prefault_buffer_.append(std::min(bytes.size(), prefault_bytes_ - prefault_buffer_.size()), '\0');
}

// Moves no more bytes than it drops, so the cost is linear in the length of the stream.
void MessageReader::Compact() {
  if (begin_ == 0 || begin_ < waiting()) return;
  if (bytes_.capacity() > knobs.idle_capacity) {
    bytes_.substr(begin_).swap(bytes_);
  } else {
    bytes_.erase(0, begin_);
  }
  begin_ = reserved_ = 0;
}

void MessageReader::FreePrefaultBuffer() {
  ClearAndShrink(prefault_buffer_);
  prefault_bytes_ = 0;
}

std::optional<Status> MessageReader::Error() const {
  if (waiting() < kMessageHead) return std::nullopt;
  if (bytes_[begin_] != 0) {
    return Status{Code::kUnimplemented, "a message is marked as compressed, but no compression was agreed on"};
  }
  const std::size_t length = LengthOfNext();
  if (length <= message_bytes_max_) return std::nullopt;
  return Status{Code::kResourceExhausted, "the message has " + std::to_string(length) + " bytes, at most " +
                                              std::to_string(message_bytes_max_) + " are taken"};
}

bool MessageReader::HasNext() const { return waiting() >= kMessageHead && waiting() - kMessageHead >= LengthOfNext(); }

std::optional<std::string_view> MessageReader::Next() {
  if (!HasNext()) return std::nullopt;
  const std::size_t at = begin_ + kMessageHead;
  const std::size_t length = LengthOfNext();
  begin_ = at + length;
  FreePrefaultBuffer();
  return std::string_view(bytes_).substr(at, length);
}

void MessageReader::Clear() {
  ClearAndShrink(bytes_);
  FreePrefaultBuffer();
  begin_ = reserved_ = 0;
}

// --- MessageQueue

// Returns the unshared buffer at the end of the queue to which `more` bytes can be appended.
std::string& MessageQueue::WritableTail(std::size_t more) {
  Chunk* last = more_.empty() ? &first_ : &more_.back();
  const bool is_used = last->shared != nullptr || !last->own.empty();
  const bool has_capacity = last->shared == nullptr && last->own.size() + more <= knobs.chunk_bytes;
  if (is_used && !has_capacity) last = &more_.emplace_back();
  return last->own;
}

char* MessageQueue::Add(std::size_t size) {
  std::string& own = WritableTail(kMessageHead + size);
  own.reserve(own.size() + kMessageHead + size);
  AppendMessageHead(size, own);
  const std::size_t at = own.size();
  own.resize_and_overwrite(at + size, [](char*, std::size_t end) { return end; });
  size_ += kMessageHead + size;
  return own.data() + at;
}

void MessageQueue::Add(std::string_view message) {
  std::string& own = WritableTail(kMessageHead + message.size());
  AppendMessageHead(message.size(), own);
  own.append(message);
  size_ += kMessageHead + message.size();
}

void MessageQueue::AddShared(std::string_view head, std::shared_ptr<const std::string> rest) {
  const std::size_t size = head.size() + rest->size();
  std::string& own = WritableTail(kMessageHead + head.size());
  AppendMessageHead(size, own);
  own.append(head);
  size_ += kMessageHead + size;
  if (rest->size() <= knobs.copy_bytes_max) {
    own.append(*rest);
    return;
  }
  shared_size_ += rest->size();
  more_.push_back({{}, std::move(rest)});
}

void MessageQueue::AddFramed(std::string messages) {
  if (messages.empty()) return;
  const bool is_empty = size_ == 0;
  size_ += messages.size();
  if (is_empty) {
    first_.own = std::move(messages);
  } else {
    more_.push_back({std::move(messages), nullptr});
  }
}

void MessageQueue::Take(std::size_t count, std::string& out) {
  CHECK_LE(count, size_);
  size_ -= count;
  while (count > 0) {
    const std::string& bytes = first_.bytes();
    const std::size_t part = std::min(count, bytes.size() - taken_);
    out.append(bytes, taken_, part);
    taken_ += part;
    if (first_.shared) shared_size_ -= part;
    count -= part;
    if (taken_ < bytes.size()) return;
    taken_ = 0;
    ClearAndShrink(first_.own);
    first_ = more_.empty() ? Chunk() : std::move(more_.front());
    if (!more_.empty()) more_.erase(more_.begin());
  }
}

void MessageQueue::Clear() {
  ClearAndShrink(first_.own);
  first_ = Chunk();
  more_.clear();
  taken_ = size_ = shared_size_ = 0;
}

}  // namespace metasrv::net
