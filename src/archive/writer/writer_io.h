#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "archive/writer/cursor.h"
#include "archive/writer/head.h"
#include "common/trace.h"

// The inputs and the output of Writer::Step.
namespace metasrv::archive::writer {

// The node's cluster and leadership, as far as the archive depends on them.
struct Role {
  ClusterId cluster;                 // 0 until the node is a member
  std::optional<Term> leading_term;  // nullopt unless the node is the leader and its state is intact

  friend bool operator==(const Role&, const Role&) = default;
};

// A periodic input. Its fields carry the state of the archiver's other components.
struct Tick {
  bool is_stopping = false;  // a graceful stop waits for the last upload
  bool is_failing = false;   // the last job has failed
  bool may_retry = true;     // the backoff after a failed job has passed
  bool may_recheck = true;   // the backoff after a failed recheck has passed
  bool is_full_running = false;
  std::optional<ChainFault> fault{};
};

// A full backup of the state after entry `last` has begun.
struct FullBegan {
  LogIndex last;
};

// Each of the next five inputs reports the completion of the job in flight.
struct Listed {
  std::optional<Head> head;  // nullopt if the cluster has no history
};
struct Attached {
  std::optional<Cursor> cursor;             // nullopt if the node could not decide yet
  LogIndex applied{};                       // the node's last applied entry
  std::optional<HistoryId> running_full{};  // the history of the full backup that is running
};
struct Uploaded {
  Shipped shipped;
};
struct Repaired {
  Shipped shipped;
};
struct JobFailed {};

// The listing of the Recheck with this `number` has completed.
struct Rechecked {
  std::uint64_t number = 0;
  io::Result<std::optional<Head>> head;
};

using Input = std::variant<Role, Tick, FullBegan, Listed, Attached, Uploaded, Repaired, JobFailed, Rechecked>;

// The jobs of the log thread. At most one is in flight.
struct List {
  ClusterId cluster;
  std::optional<Head> known;
};
struct Attach {
  ClusterId cluster;
  std::optional<Head> head;
};
struct Upload {
  Cursor from;
  LogIndex needed;
  bool is_repair = false;  // the job completes with Repaired instead of Uploaded
};
using Job = std::variant<List, Attach, Upload>;

// A listing on the check thread, concurrent with the uploads. It detects objects that another node has written or
// deleted.
struct Recheck {
  std::uint64_t number = 0;
  List list;
};

// The effects of one Writer::Step. The Archiver carries them out in the order of the members.
struct Output {
  // A message for the node's log file.
  struct Line {
    TraceKind level{};
    std::string text;
  };
  // The history that the node begins to write.
  struct Adoption {
    Cursor cursor;
    std::optional<Mark> newest_full;
  };

  bool resigns = false;  // the node no longer takes or audits the full backups of its history
  std::optional<Recheck> recheck;
  std::optional<io::Result<void>> recheck_outcome;
  bool clears_error = false;  // a job has succeeded, so the error and the backoff are cleared
  bool clears_fault = false;  // Tick::fault has been handled; the next audit reports it again if it persists
  bool counts_failure = false;
  std::optional<Line> log;
  std::optional<Adoption> adopts;  // the node takes and audits the full backups of this history from now on
  std::optional<LogObject> uploaded;
  bool demands_full = false;  // a full backup is due at once
  // The node must keep its log from the last command at or before this index, because a later leader compares that
  // command with the history.
  std::optional<LogIndex> hold;
  bool ends_drain = false;  // a graceful stop need not wait any longer
  std::optional<Job> job;
};

}  // namespace metasrv::archive::writer
