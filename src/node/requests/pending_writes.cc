#include "node/requests/pending_writes.h"

#include <google/protobuf/arena.h>

#include <algorithm>
#include <utility>

#include "node/knobs.h"
#include "sm/command_keys.h"
#include "sm/row_codec.h"

namespace metasrv::node {
namespace {

constexpr std::size_t kMergedBytesMax = std::size_t{64} << 10U;

std::shared_ptr<const sm::KeySet> KeysWrittenBy(const std::vector<Entry>& entries) {
  sm::KeySet::Items items;
  for (const Entry& entry : entries) {
    google::protobuf::Arena arena;
    pb::Command& command = *google::protobuf::Arena::CreateMessage<pb::Command>(&arena);
    if (entry.kind == EntryKind::kNormal && sm::ParseCommand(*entry.payload, command))
      sm::AddWrittenKeys(command, items);
  }
  return std::make_shared<const sm::KeySet>(std::move(items));
}

}  // namespace

PendingWrites::PendingWrites(Context& context, const RaftDriver& driver, std::function<void()> on_extended)
    : context_(context), driver_(driver), on_extended_(std::move(on_extended)) {}

void PendingWrites::Extend() {
  Trim();
  const Log& log = driver_.raft().log();
  const LogIndex begin = end();
  if (is_extending_ || begin >= log.end() || begin < log.cached_begin() || bytes_ >= knobs.pending_key_bytes_max)
    return;
  std::vector<Entry> entries = log.Slice(begin, knobs.apply_batch_entries, knobs.pending_key_bytes_max - bytes_);
  const LogId last = entries.back().id;
  std::size_t bytes = 0;
  for (const Entry& entry : entries) bytes += entry.ByteSize();
  if (last == log.last() && bytes < knobs.large_entry_bytes) return Add({last, KeysWrittenBy(entries)});
  is_extending_ = true;
  io::Offload(
      context_.env.short_reads, [entries = std::move(entries)] { return KeysWrittenBy(entries); },
      context_.lifetime.Guard([this, begin, last](std::shared_ptr<const sm::KeySet> keys) {
        is_extending_ = false;
        Trim();
        const bool continues = begin <= end() && end() <= last.index;
        if (continues && driver_.raft().log().IdAt(last.index) == last) Add({last, std::move(keys)});
        on_extended_();
      }));
}

// Merges small runs of similar size, so that their number grows only logarithmically during a long apply.
void PendingWrites::Add(Run run) {
  while (!runs_.empty() && runs_.back().keys->bytes() <= 2 * run.keys->bytes() && run.keys->bytes() < kMergedBytesMax) {
    run.keys = std::make_shared<const sm::KeySet>(*runs_.back().keys, *run.keys);
    DropLast();
  }
  bytes_ += run.keys->bytes();
  runs_.push_back(std::move(run));
}

void PendingWrites::DropLast() {
  bytes_ -= runs_.back().keys->bytes();
  runs_.pop_back();
}

// By Raft's log matching property, a run is still valid if the log still has its last entry.
void PendingWrites::Trim() {
  while (!runs_.empty() && runs_.front().last.index < driver_.applied_end()) {
    bytes_ -= runs_.front().keys->bytes();
    runs_.pop_front();
  }
  while (!runs_.empty() && driver_.raft().log().IdAt(runs_.back().last.index) != runs_.back().last) DropLast();
}

LogIndex PendingWrites::end() const { return runs_.empty() ? driver_.applied_end() : runs_.back().last.index.Next(); }

std::vector<std::shared_ptr<const sm::KeySet>> PendingWrites::keys() const {
  std::vector<std::shared_ptr<const sm::KeySet>> sets(runs_.size());
  std::ranges::transform(runs_, sets.begin(), &Run::keys);
  return sets;
}

}  // namespace metasrv::node
