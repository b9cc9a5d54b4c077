#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "common/time.h"

// The names of an archive's objects. A name says all that a listing needs to tell what can be restored.
namespace metasrv::archive {

// Why a leader has begun a history instead of continuing the previous one.
enum class Reason : std::uint8_t {
  kFirst,     // the cluster had none: it is new, or was restored
  kGap,       // the leader had purged entries that the archive lacks
  kDiverged,  // the previous history has entries that the leader's log does not
  kRekey,     // the encryption key has changed
};
[[nodiscard]] std::string_view ToString(Reason reason);

// One contiguous log of one cluster, with full backups along it. Of a cluster's histories the greatest is the newest.
struct HistoryId {
  ClusterId cluster;
  std::uint32_t ordinal = 0;
  std::uint32_t tag = 0;  // random: two leaders may choose the same ordinal
  Reason reason{};
  std::optional<std::uint32_t> key_id;  // of the key that encrypts all its objects

  friend auto operator<=>(const HistoryId&, const HistoryId&) = default;
};

// A point of a history.
struct Mark {
  LogIndex index;
  Term term;
  WallMillis time;        // no entry up to here has a later one
  std::uint64_t seq = 0;  // no entry up to here has used a greater one

  friend bool operator==(const Mark&, const Mark&) = default;
};

// The folder of a log object. In a bucket with versioning a listing pays for every deleted object that it passes, so
// the many objects that are soon merged have a folder of their own.
enum class Tier : std::uint8_t {
  kRecent,
  kMerged,
  kFlat,  // format 1, which release b26aab3 writes
};

// Entries [first, last.index].
struct LogObject {
  HistoryId history;
  LogIndex first;
  Mark last;              // its time is that of the newest command; 0 if the history has had none
  std::uint64_t tag = 0;  // random, so that no name is used for two contents
  Tier tier = Tier::kRecent;
  WallMillis stored_at{};  // kMerged: the store's time of the last object in it; 0: not known
};

// The state after an entry. It consists of two objects: the V004 backup, and the known requests (requests.h).
struct FullBackup {
  HistoryId history;
  Mark at;  // its time is when the backup began
  std::uint64_t state_hash = 0;
  std::uint64_t tag = 0;  // as above
};

// How a cluster began. Its first leader stores it as an empty object.
struct Origin {
  // The point of another cluster that it began with.
  struct Parent {
    ClusterId cluster;          // 0: not known, as for a backup file
    std::uint32_t history = 0;  // its tag; 0: the source was no archive
    LogIndex index;

    friend bool operator==(const Parent&, const Parent&) = default;
  };

  ClusterId cluster;
  WallMillis time;               // when it began to archive ...
  std::uint64_t seq = 0;         // ... and its seq then
  std::optional<Parent> parent;  // none: it began empty

  friend bool operator==(const Origin&, const Origin&) = default;
};

// The tag as operators see it and pass it to --history.
[[nodiscard]] std::string ShortName(const HistoryId& history);
[[nodiscard]] std::string KeyIdText(std::uint32_t key_id);

// Each ends with "/".
[[nodiscard]] std::string PrefixOf(ClusterId cluster);
[[nodiscard]] std::string PrefixOf(const HistoryId& history);
[[nodiscard]] std::string OriginPrefixOf(ClusterId cluster);  // before all histories
[[nodiscard]] std::string FullPrefixOf(const HistoryId& history);
// Of the names of the log objects in `tier`.
[[nodiscard]] std::string LogPrefixOf(const HistoryId& history, Tier tier);
// The names of the log objects that end at or after `index` are greater than this, and no others of the tier.
[[nodiscard]] std::string BeforeLogAt(const HistoryId& history, Tier tier, LogIndex index);
// An empty object that precedes all others of a deleted history, so that no listing must pass their delete markers.
[[nodiscard]] std::string TombstoneOf(const HistoryId& history);

[[nodiscard]] std::string NameOf(const Origin& origin);
[[nodiscard]] std::string NameOf(const LogObject& log);
[[nodiscard]] std::string NameOf(const FullBackup& full);
[[nodiscard]] std::string RequestsNameOf(const FullBackup& full);

// None when `name` is not that of such an object. ParseHistory and ParseCluster look at the folders only.
[[nodiscard]] std::optional<HistoryId> ParseHistory(std::string_view name);
[[nodiscard]] std::optional<ClusterId> ParseCluster(std::string_view name);
[[nodiscard]] std::optional<Origin> ParseOriginName(std::string_view name);
[[nodiscard]] std::optional<LogObject> ParseLogName(std::string_view name);
[[nodiscard]] std::optional<FullBackup> ParseFullName(std::string_view name);
[[nodiscard]] std::optional<FullBackup> ParseRequestsName(std::string_view name);

}  // namespace metasrv::archive
