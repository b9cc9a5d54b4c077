#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "archive/log_listing.h"
#include "archive/log_object.h"

namespace metasrv::archive {

// Reads a chain of log objects for a replay or a merge. If an object is missing or corrupt, the reader looks for
// another object with the same entries, because a leader may have merged or re-uploaded it since the listing.
class LogReader {
 public:
  struct LoadedObject {
    LogObject log;
    LogContent content;       // without the entries beyond the end of the chain
    Mark last{};              // the last entry of `content`
    std::size_t overlap = 0;  // leading entries of `content` that precede the reader's position
  };

  // `chain` is the result of ChainAfter(after). `term` is the term of entry `after`, if known. `bucket` and `chain`
  // must outlive the reader.
  LogReader(const Bucket& bucket, std::span<const LogObject> chain, LogIndex after, std::optional<Term> term)
      : bucket_(bucket), chain_(chain), last_(after), term_(term) {}

  // Tells the store which objects will be read.
  void Prefetch() const;
  // Returns the next object, or nullopt at the end of the chain. Errors: those of ObjectReader; kCorrupt if an object
  // does not continue the entries before it.
  [[nodiscard]] io::Result<std::optional<LoadedObject>> Next();

 private:
  [[nodiscard]] io::Result<LoadedObject> ReadInsteadOf(const LogObject& lost, const io::Error& error) const;
  [[nodiscard]] bool IsContinuedBy(const LoadedObject& loaded) const;

  const Bucket& bucket_;
  std::span<const LogObject> chain_;  // the objects that are not read yet
  LogIndex last_;                     // the index of the last entry that was read
  std::optional<Term> term_;          // the term of that entry, if known
  WallMillis time_;                   // the log time at the end of the previous object; 0 if unknown
};

}  // namespace metasrv::archive
