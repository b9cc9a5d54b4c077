#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "backup/writer/cursor.h"
#include "backup/writer/head.h"
#include "common/trace.h"

// The inputs and the output of Writer::Step.
namespace metasrv::archive::writer {

// The node's place in its cluster, as far as the archive depends on it.
struct Role {
  ClusterId cluster;                 // 0 until the node is a member
  std::optional<Term> leading_term;  // empty unless the node leads with an intact state

  friend bool operator==(const Role&, const Role&) = default;
};

// Time has passed. The fields describe the parts beside the Writer.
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

// The next five inputs end the job in flight.
struct Listed {
  std::optional<Head> head;  // empty if the cluster has no history
};
struct Attached {
  std::optional<Cursor> cursor;             // empty if the node could not decide yet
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

// The listing of Recheck `number` has ended.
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
  bool is_repair = false;  // it ends with Repaired instead of Uploaded
};
using Job = std::variant<List, Attach, Upload>;

// A listing on the check thread, beside the uploads. It notices objects that another node has written or deleted.
struct Recheck {
  std::uint64_t number = 0;
  List list;
};

// The node must not purge the entries from `first` on.
struct LogHold {
  LogIndex first;
  // The hold begins at the last command up to `first`. That command's time proves to a later leader that the history
  // is its own.
  bool includes_last_command = false;
};

// The driver carries the members out in this order.
struct Output {
  struct Line {
    TraceKind level{};
    std::string text;
  };
  struct Adoption {
    Cursor cursor;
    std::optional<Mark> newest_full;
  };

  bool resigns = false;  // the node no longer takes or audits the full backups of its history
  std::optional<Recheck> recheck;
  std::optional<io::Result<void>> recheck_outcome;
  bool ends_failure = false;  // the archiving of the log works
  bool takes_fault = false;   // Tick::fault is handled, and the next audit reports it again if it lasts
  bool counts_failure = false;
  std::optional<Line> log;
  std::optional<Adoption> adopts;  // the node takes and audits the full backups of this history from now on
  std::optional<LogObject> uploaded;
  bool demands_full = false;
  std::optional<LogHold> hold;
  bool ends_drain = false;  // a graceful stop need not wait any longer
  std::optional<Job> job;
};

}  // namespace metasrv::archive::writer
