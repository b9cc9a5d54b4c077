#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "common/time.h"

// The names of an archive's objects. The names carry enough information to decide from a listing alone what can be
// restored.
namespace metasrv::archive {

// Why a leader has begun a history instead of continuing the previous one.
enum class Reason : std::uint8_t {
  kFirst,     // the cluster had no history, because it is new or was restored
  kGap,       // the leader had purged entries that the archive lacks
  kDiverged,  // the previous history has entries that the leader's log lacks
  kRekey,     // the encryption key has changed
};
[[nodiscard]] std::string_view ToString(Reason reason);

// Identifies a history: one contiguous log of one cluster, with full backups along it. The newest history of a cluster
// has the greatest id.
struct HistoryId {
  ClusterId cluster;
  std::uint32_t ordinal = 0;  // counts the cluster's histories from 1
  std::uint32_t tag = 0;      // random, because two leaders may choose the same ordinal
  Reason reason{};
  std::optional<std::uint32_t> key_id;  // the id of the key that encrypts its objects; nullopt if unencrypted

  friend auto operator<=>(const HistoryId&, const HistoryId&) = default;
};

// A position in a history's log, as object names record it.
struct Mark {
  LogIndex index;
  Term term;
  WallMillis time;        // no entry up to `index` has a later log time
  std::uint64_t seq = 0;  // no entry up to `index` has used a greater seq

  friend bool operator==(const Mark&, const Mark&) = default;
};

// The folder of a log object. In a versioned bucket, a listing must scan the delete marker of every deleted object in
// its range. The many small objects that are soon merged and deleted therefore have a folder of their own.
enum class Tier : std::uint8_t {
  kRecent,  // uploaded by the leader, and not merged yet
  kMerged,  // merged from recent objects
  kFlat,    // format 1, which release b26aab3 writes
};

// Describes an object that holds the log entries [first, last.index].
struct LogObject {
  HistoryId history;
  LogIndex first;
  Mark last;              // its time is that of the newest command, or 0 if the history has had no command
  std::uint64_t tag = 0;  // random, so that no name is used for two contents
  Tier tier = Tier::kRecent;
  WallMillis stored_at{};  // for kMerged: the store's upload time of the last merged object; 0 if unknown
};

// Describes a backup of the state after one entry. It consists of two objects: the backup, and the remembered request
// ids (requests.h).
struct FullBackup {
  HistoryId history;
  Mark at;  // the last applied entry; the time is when the backup began
  std::uint64_t state_hash = 0;
  std::uint64_t tag = 0;  // random, so that no name is used for two contents
  bool is_json = false;   // the object has JSON lines instead of a binary backup
};

// How a cluster began. Its first leader stores it as an empty object.
struct Origin {
  // The point of another cluster from which this cluster was restored or forked.
  struct Parent {
    ClusterId cluster;          // 0 if unknown, as for a backup file
    std::uint32_t history = 0;  // the tag of the source history; 0 if the source was not an archive
    LogIndex index;

    friend bool operator==(const Parent&, const Parent&) = default;
  };

  ClusterId cluster;
  WallMillis time;               // when the cluster began to archive
  std::uint64_t seq = 0;         // the cluster's seq before its own writes, or else at that time
  std::optional<Parent> parent;  // nullopt if the cluster began empty

  friend bool operator==(const Origin&, const Origin&) = default;
};

// The fact that restored data runs at the addresses of the cluster that it is from, so that it is no rehearsal beside
// that cluster. The leader stores it as an empty object, before it begins the first history of that data.
struct Replacement {
  ClusterId cluster;
  WallMillis time;
  std::uint64_t seq = 0;      // the seq before the first write after the restore
  std::uint32_t ordinal = 0;  // of that history
};

// Returns the history's tag in hex, as operators see it and pass it to --history.
[[nodiscard]] std::string ShortName(const HistoryId& history);
[[nodiscard]] std::string KeyIdText(std::uint32_t key_id);

// These four functions return folder names, which end with "/".
[[nodiscard]] std::string PrefixOf(ClusterId cluster);
[[nodiscard]] std::string PrefixOf(const HistoryId& history);
[[nodiscard]] std::string OriginPrefixOf(ClusterId cluster);  // sorts before all histories of the cluster
[[nodiscard]] std::string FullPrefixOf(const HistoryId& history);
// Returns the common prefix of the names of the log objects in `tier`.
[[nodiscard]] std::string LogPrefixOf(const HistoryId& history, Tier tier);
// Returns the name after which a listing starts: within `tier`, exactly the log objects that end at or after `index`
// have greater names.
[[nodiscard]] std::string LogListingStart(const HistoryId& history, Tier tier, LogIndex index);
// Returns the name of the empty object that marks a deleted history. It sorts before the history's other objects, so
// that a listing need not scan their delete markers.
[[nodiscard]] std::string TombstoneOf(const HistoryId& history);

[[nodiscard]] std::string NameOf(const Origin& origin);
[[nodiscard]] std::string NameOf(const Replacement& replacement);
[[nodiscard]] std::string NameOf(const LogObject& log);
[[nodiscard]] std::string NameOf(const FullBackup& full);
[[nodiscard]] std::string RequestsNameOf(const FullBackup& full);

// Each parser returns nullopt if `name` is not the name of such an object. ParseHistory and ParseCluster look only at
// the folders.
[[nodiscard]] std::optional<HistoryId> ParseHistory(std::string_view name);
[[nodiscard]] std::optional<ClusterId> ParseCluster(std::string_view name);
[[nodiscard]] std::optional<Origin> ParseOriginName(std::string_view name);
[[nodiscard]] std::optional<Replacement> ParseReplacementName(std::string_view name);
[[nodiscard]] std::optional<LogObject> ParseLogName(std::string_view name);
[[nodiscard]] std::optional<FullBackup> ParseFullName(std::string_view name);
[[nodiscard]] std::optional<FullBackup> ParseRequestsName(std::string_view name);

}  // namespace metasrv::archive
