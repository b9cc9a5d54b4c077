#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "backup/archive/log_listing.h"
#include "backup/archive/log_object.h"

namespace metasrv::archive {

// Reads a chain of log objects. In place of one that is lost it takes another object with the same entries: a leader
// may have merged it since the listing, or replaced it because it is corrupt.
class LogReader {
 public:
  struct Piece {
    LogObject log;
    LogContent content;     // without the entries behind the chain's end
    Mark last{};            // of `content`
    std::size_t known = 0;  // the number of its first entries that precede the reader's position
  };

  // `chain`: as of ChainAfter(`after`). `term`: of that entry, if it is known. `bucket` and `chain` outlive the reader.
  LogReader(const Bucket& bucket, std::span<const LogObject> chain, LogIndex after, std::optional<Term> term)
      : bucket_(bucket), chain_(chain), last_(after), term_(term) {}

  // Tells the store which objects will be read.
  void Prefetch() const;
  // None at the end. Errors: those of ObjectReader; kCorrupt when an object does not continue the entries before it.
  [[nodiscard]] io::Result<std::optional<Piece>> Next();

 private:
  [[nodiscard]] io::Result<Piece> ReadInsteadOf(const LogObject& lost, const io::Error& error) const;
  [[nodiscard]] bool IsContinuedBy(const Piece& piece) const;

  const Bucket& bucket_;
  std::span<const LogObject> chain_;  // not yet read
  LogIndex last_;                     // that was read
  std::optional<Term> term_;
  WallMillis time_;  // of the previous object; 0: not known
};

}  // namespace metasrv::archive
