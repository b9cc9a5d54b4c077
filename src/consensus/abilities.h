#pragma once

#include <cstdint>
#include <utility>

#include "consensus/types.h"

// Derives what a member can do now from its condition. Readiness, health findings, the delayed stop, the declared
// cluster size and leadership transfer all call Assess, and have no rules of their own (docs/decisions/0046).
namespace metasrv {

// What is known about the health of one member. It is the input of Assess.
struct Condition {
  // Whether the member does not answer, answers without a health report, or has sent a report.
  enum class Contact : std::uint8_t { kSilent, kReported };
  enum class Read : std::uint8_t { kUnknown, kFailed, kServed };

  Contact contact = Contact::kSilent;  // the other fields are valid only with kReported
  bool is_member = true;
  bool is_starting = false;
  bool is_stopping = false;
  bool is_installing = false;      // it is installing a snapshot
  bool is_quarantined = false;     // its state is corrupt, and must be replaced by a snapshot
  bool has_hanging_write = false;  // a log write has been pending for an election timeout
  bool has_lost_files = false;
  bool declines_to_lead = false;  // the member reports that it may not lead, without giving the cause
  SpaceLevel space = SpaceLevel::kEnough;
  DiskLevel disk = DiskLevel::kOk;
  Read read = Read::kUnknown;  // the outcome of the member's latest linearizable read
};

// A reason why a member cannot do everything. The values are ordered by severity, the worst first, and may be compared.
enum class Limitation : std::uint8_t {
  kSilent,  // the member does not answer
  kNotMember,
  kDiskFull,
  kDiskStalled,
  kInstalling,
  kWriteHangs,
  kFilesLost,
  kQuarantined,
  kStarting,
  kReadFailed,
  kDeclines,   // the member reports that it may not lead
  kNotProbed,  // the outcome of a recent read is not known
  kLowSpace,   // with this or a later value, the member could lead
  kStopping,   // with this or a later value, it would also accept writes as the leader
  kDiskSlow,   // with this or a later value, it would also keep running
  kNone,
};

// Whether a member can do one particular thing, and if not, why.
struct Ability {
  enum class Answer : std::uint8_t { kYes, kNo, kUnknown };

  Answer answer = Answer::kYes;
  Limitation cause = Limitation::kNone;  // the worst limitation that affects this ability

  [[nodiscard]] bool yes() const { return answer == Answer::kYes; }
  [[nodiscard]] bool no() const { return answer == Answer::kNo; }
};

struct Abilities {
  Ability acknowledges;           // the member can store and acknowledge new entries
  Ability reads;                  // the member can serve linearizable reads
  Ability leads;                  // the member would be a good leader
  std::uint32_t limitations = 0;  // a bit set, indexed by Limitation

  [[nodiscard]] bool Has(Limitation one) const { return (limitations >> std::to_underlying(one) & 1U) != 0; }
  // Returns whether automatic operations may rely on this member for a quorum.
  [[nodiscard]] bool Serves() const { return acknowledges.yes() && reads.yes(); }
  [[nodiscard]] bool IsReady() const { return Serves() && !Has(Limitation::kStopping); }
  // Returns whether the member answers, and may be part of a working quorum.
  [[nodiscard]] bool MayAcknowledge() const { return !acknowledges.no() && !Has(Limitation::kSilent); }
  // Returns whether the member, as the leader, would have no limitation that is worse than `worst`.
  [[nodiscard]] bool CanLeadDespite(Limitation worst) const { return leads.cause >= worst; }
};

[[nodiscard]] Abilities Assess(const Condition& condition);

}  // namespace metasrv
