#include "stores/log/log_record.h"

#include <concepts>
#include <cstring>
#include <ranges>
#include <utility>

namespace metasrv::stores {
namespace {

// The flags of an encoded batch. They say which optional fields follow, or hold a boolean themselves.
enum Part : std::uint32_t {
  kNodeId = 1,
  kHardState = 2,
  kVoted = 4,
  kEstablished = 8,
  kCommitted = 16,
  kResetTo = 32,
  kTruncateFrom = 64,
  kPurgeTo = 128,
  kIncarnation = 256,
  kAnchored = 512,
  kDirectoryRecord = 1024,
};

// Stored instead of an EntryKind for a membership entry that is followed by the description of its fork.
constexpr std::uint8_t kForkedMembership = 3;

// The last byte of a DirectoryRecord has this value if the id before it is `bound`. With 0 and 1 it is `bootstrapped`.
constexpr std::uint8_t kBoundDirectory = 2;
// Decoding rejects larger indexes, so that incrementing a decoded index cannot overflow.
constexpr std::uint64_t kIndexMax = std::uint64_t{1} << 62U;

// Matches `Plain` with or without const, so that one function serves both Writer and Reader.
template <class Type, class Plain>
concept Is = std::same_as<std::remove_const_t<Type>, Plain>;

// These overloads list the stored members of each type, in their order on disk. `codec` is a Writer or a Reader.
void VisitMembers(auto& codec, Is<RecordHead> auto& head) { codec(head.bytes, head.needed_from); }
void VisitMembers(auto& codec, Is<LogId> auto& id) { codec(id.term, id.leader, id.index); }
void VisitMembers(auto& codec, Is<LogExtent> auto& extent) { codec(extent.first, extent.end); }
void VisitMembers(auto& codec, Is<RecordedDisk> auto& recorded) { codec(recorded.node, recorded.disk); }
void VisitMembers(auto& codec, Is<Endpoint> auto& endpoint) { codec(endpoint.host, endpoint.port); }
void VisitMembers(auto& codec, Is<FormerAddress> auto& former) { codec(former.node, former.address); }
void VisitMembers(auto& codec, Is<Fork> auto& fork) { codec(fork.parent, fork.entry, fork.former); }
void VisitMembers(auto& codec, Is<Membership> auto& membership) {
  codec(membership.configs, membership.nodes, membership.identity.cluster, membership.identity.disks);
}
// Calls `codec` for each optional field of a batch, together with the field's flag.
void VisitOptionalFields(Is<io::LogBatch> auto& batch, auto codec) {
  codec(kNodeId, batch.node_id);
  codec(kHardState, batch.hard_state);
  codec(kCommitted, batch.committed);
  codec(kResetTo, batch.reset_to);
  codec(kTruncateFrom, batch.truncate_from);
  codec(kPurgeTo, batch.purge_to);
  codec(kIncarnation, batch.incarnation);
  codec(kDirectoryRecord, batch.record);
}

struct Writer {
  std::string bytes;

  void operator()(const auto&... values) { (Put(values), ...); }
  void Put(const HardState& state) { (*this)(state.term, state.voted_for.value_or(NodeId())); }
  void Put(const io::DirectoryRecord& record) {
    const bool is_bound = record.bound != ClusterId();
    (*this)(record.home, record.former, record.pledge, record.follows, is_bound ? record.bound : record.bootstrapped,
            is_bound ? kBoundDirectory : std::uint8_t{0});
  }
  void Put(const Entry& entry) {
    const bool is_forked = entry.kind == EntryKind::kMembership && entry.membership->identity.fork;
    (*this)(is_forked ? kForkedMembership : static_cast<std::uint8_t>(entry.kind), entry.id);
    if (entry.kind == EntryKind::kMembership) Put(*entry.membership);
    if (is_forked) Put(*entry.membership->identity.fork);
    if (entry.kind == EntryKind::kNormal) Put(*entry.payload);
  }
  void Put(const std::string& text) {
    Put(static_cast<std::uint32_t>(text.size()));
    bytes += text;
  }
  void Put(const LogChange& change) {
    const std::optional<HardState>& state = change.batch.hard_state;
    std::uint32_t parts = change.after.anchored ? kAnchored : 0U;
    if (state && state->voted_for) parts |= kVoted;
    if (state && state->leader_established) parts |= kEstablished;
    VisitOptionalFields(change.batch, [&](Part part, const auto& member) { parts |= member ? part : 0U; });
    (*this)(parts, change.after);
    VisitOptionalFields(change.batch, [&](Part, const auto& member) {
      if (member) Put(*member);
    });
    Put(change.batch.append);
  }
  template <class Type>
  void Put(const Type& value) {
    if constexpr (std::unsigned_integral<Type>) {
      bytes.append(reinterpret_cast<const char*>(&value), sizeof value);
    } else if constexpr (std::ranges::range<Type>) {
      Put(static_cast<std::uint32_t>(value.size()));
      for (const auto& item : value) Put(item);
    } else if constexpr (requires { value.value(); }) {
      Put(value.value());
    } else {
      VisitMembers(*this, value);
    }
  }
};

// Decodes the output of Writer.
struct Reader {
  std::string_view rest;
  Payloads payloads;
  bool ok = true;  // false once the input was truncated or invalid

  void operator()(auto&... values) { (Take(values), ...); }
  std::string_view TakeBytes(std::size_t count) {
    ok &= count <= rest.size();
    return ok ? std::exchange(rest, rest.substr(count)).substr(0, count) : "";
  }
  template <class Type>
  Type Take() {
    Type value{};
    Take(value);
    return value;
  }
  void Take(HardState& state) { (*this)(state.term, state.voted_for.emplace()); }
  void Take(std::string& text) { text = TakeBytes(Take<std::uint32_t>()); }
  void Take(io::DirectoryRecord& record) {
    (*this)(record.home, record.former, record.pledge, record.follows, record.bootstrapped);
    if (Take<std::uint8_t>() == kBoundDirectory) std::swap(record.bound, record.bootstrapped);
  }
  void Take(Entry& entry) {
    const auto kind = Take<std::uint8_t>();
    entry.kind = kind == kForkedMembership ? EntryKind::kMembership : static_cast<EntryKind>(kind);
    Take(entry.id);
    if (entry.kind == EntryKind::kMembership) {
      auto membership = Take<Membership>();
      if (kind == kForkedMembership) Take(membership.identity.fork.emplace());
      entry = Entry::OfMembership(entry.id, std::move(membership));
    } else if (entry.kind == EntryKind::kNormal) {
      const std::string_view payload = TakeBytes(Take<std::uint32_t>());
      if (payloads == Payloads::kRead) entry = Entry::Normal(entry.id, std::string(payload));
    } else {
      ok &= entry.kind == EntryKind::kBlank;
    }
  }
  void Take(LogChange& change) {
    const auto parts = Take<std::uint32_t>();
    Take(change.after);
    ok &= change.after.first <= change.after.end;
    change.after.anchored = (parts & kAnchored) != 0;
    VisitOptionalFields(change.batch, [&](Part part, auto& member) {
      if ((parts & part) != 0) Take(member.emplace());
    });
    if (std::optional<HardState>& state = change.batch.hard_state) {
      if ((parts & kVoted) == 0) state->voted_for.reset();
      state->leader_established = (parts & kEstablished) != 0;
    }
    Take(change.batch.append);
  }
  template <class Type>
  void Take(Type& value) {
    if constexpr (std::unsigned_integral<Type>) {
      TakeBytes(sizeof value).copy(reinterpret_cast<char*>(&value), sizeof value);
    } else if constexpr (std::ranges::range<Type>) {
      for (auto left = Take<std::uint32_t>(); left > 0 && ok; --left) Take(value.emplace_back());
    } else if constexpr (requires { value.value(); }) {
      value = Type(Take<std::uint64_t>());
      ok &= !std::same_as<Type, LogIndex> || value.value() <= kIndexMax;
    } else {
      VisitMembers(*this, value);
    }
  }
};

}  // namespace

void LogChange::ApplyTo(std::deque<Entry>& entries) const {
  while (!entries.empty() && entries.back().id.index >= begin()) entries.pop_back();
  entries.insert(entries.end(), batch.append.begin(), batch.append.end());
  while (!entries.empty() && entries.front().id.index < after.first) entries.pop_front();
}

std::string EncodeRecord(std::uint64_t needed_from, const std::vector<LogChange>& changes) {
  constexpr std::size_t kFieldBytes = 128;  // the estimated size of a change or an entry, without the payload
  std::size_t estimate = 0;
  for (const LogChange& change : changes) {
    estimate += kFieldBytes;
    for (const Entry& entry : change.batch.append) estimate += kFieldBytes + entry.ByteSize();
  }
  Writer out;
  out.bytes.reserve(estimate);
  out(RecordHead{0, needed_from});
  for (const LogChange& change : changes) out(change);
  const auto size = static_cast<std::uint32_t>(out.bytes.size());
  std::memcpy(out.bytes.data(), &size, sizeof size);
  return std::move(out.bytes);
}

std::optional<LogRecord> DecodeRecord(std::string_view bytes, Payloads payloads) {
  Reader in{bytes, payloads};
  LogRecord record{in.Take<RecordHead>(), {}};
  while (in.ok && !in.rest.empty()) in(record.changes.emplace_back());
  if (!in.ok || record.changes.empty()) return std::nullopt;
  return record;
}

}  // namespace metasrv::stores
