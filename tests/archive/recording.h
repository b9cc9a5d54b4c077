#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/bucket.h"
#include "io/sim/bucket/sim_bucket.h"
#include "log.pb.h"
#include "restore/replay.h"
#include "sm/mem_store.h"

namespace metasrv::archive {

// Returns the key whose 64 hexadecimal digits are all `digit`.
[[nodiscard]] Key KeyOfDigit(char digit);
// Returns the id of the history `ordinal` of `cluster`. Its tag is `cluster` * 0x100 + `ordinal`.
[[nodiscard]] HistoryId HistoryNumber(std::uint32_t ordinal, Reason reason = Reason::kFirst, std::uint64_t cluster = 1);
[[nodiscard]] pb::Command PutAt(std::uint64_t time_ms, const std::string& key, const std::string& value);

// An archive in an in-memory bucket, with helpers that fill, list and restore it.
struct TestArchive {
  explicit TestArchive(const std::optional<Key>& key = std::nullopt);

  void Put(const std::string& name, const std::string& bytes = "") const;
  // Both functions add empty objects, for tests of code that reads only the names. The seq defaults to the index.
  LogObject PutEmptyLog(const HistoryId& id, std::uint64_t first, std::uint64_t last, std::uint64_t time_ms,
                        std::optional<std::uint64_t> seq = std::nullopt) const;
  FullBackup PutEmptyFull(const HistoryId& id, std::uint64_t index, std::uint64_t time_ms,
                          std::optional<std::uint64_t> seq = std::nullopt) const;

  [[nodiscard]] std::vector<std::string> Names() const;
  [[nodiscard]] Catalog List() const { return ReadCatalog(*store).value(); }
  // Restores `target` from the oldest suitable full backup. Requires: exactly one interval matches `target`.
  [[nodiscard]] io::Result<restore::Replayed> Restore(const Target& target, sm::MemStore& state) const;
  [[nodiscard]] io::Result<restore::Replayed> Restore(const Plan& plan, sm::MemStore& state) const;

  io::SimBucket objects;
  const std::unique_ptr<io::ObjectStore> store = objects.Connect();
  const Bucket bucket;
  HistoryId history = HistoryNumber(1);  // carries the id of the bucket's key, if there is one
};

// Records the log of a one-node cluster and its state after each entry, so that tests can archive any range and check a
// restore. Entries 0 and 1 bootstrap the cluster.
class Recording {
 public:
  // The state holds `rows` before the first entry is applied.
  explicit Recording(sm::WriteBatch rows = {});

  void Add(const pb::Command& command);
  void AddMembership(std::vector<NodeId> nodes);
  // Adds the blank entry of a new term.
  void Elect();

  [[nodiscard]] std::size_t last() const { return entries_.size() - 1; }
  [[nodiscard]] const std::vector<TimedEntry>& entries() const { return entries_; }
  [[nodiscard]] const sm::MemStore& StateAt(std::size_t index) const { return states_.at(index); }
  [[nodiscard]] Mark MarkAt(std::size_t index) const;
  [[nodiscard]] LogContent ContentOf(std::size_t first, std::size_t last) const;

  // Both functions write their objects to the history `archive.history`.
  LogObject WriteLog(const TestArchive& archive, std::size_t first, std::size_t last) const;
  FullBackup WriteFull(const TestArchive& archive, std::size_t index, std::size_t step_bytes = 4096) const;

 private:
  [[nodiscard]] LogId NextId() const { return {term_, NodeId(1), LogIndex(entries_.size())}; }
  void Apply(TimedEntry timed);

  sm::MemStore store_;
  std::optional<sm::Machine> machine_;
  Term term_{1};
  std::vector<TimedEntry> entries_;
  std::vector<sm::MemStore> states_;
};

// Returns all rows that a replay must reproduce, as text. The numbers of the remembered requests are left out, because
// a replay renumbers them.
[[nodiscard]] std::vector<std::string> ReplayedRows(const sm::Reader& state);

// Returns the text of the error if it has the expected `kind`, and "" if `result` is a success.
template <class T>
[[nodiscard]] std::string ErrorOf(const io::Result<T>& result, io::ErrorKind kind) {
  if (result) return "";
  return result.error().kind == kind ? result.error().detail : "an error of another kind";
}

}  // namespace metasrv::archive
