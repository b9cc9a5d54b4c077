#pragma once

#include <cstdint>
#include <utility>

#include "consensus/types.h"

// What a member can do now. Readiness, findings, the delayed stop, the declared size and leadership transfer all ask
// Assess, and have no rule of their own (docs/decisions/0046).
namespace metasrv {

// The evidence about one member.
struct Condition {
  enum class Contact : std::uint8_t { kSilent, kUnreported, kReported };
  enum class Read : std::uint8_t { kUnknown, kFailed, kServed };

  Contact contact = Contact::kSilent;  // the other fields count only with kReported
  bool is_member = true;
  bool is_starting = false;
  bool is_stopping = false;
  bool is_installing = false;
  bool is_quarantined = false;
  bool has_hanging_write = false;  // for an election timeout
  bool has_lost_files = false;
  bool declines = false;  // to lead, for a cause that it does not tell
  SpaceLevel space = SpaceLevel::kEnough;
  DiskLevel disk = DiskLevel::kOk;
  Read read = Read::kUnknown;  // its recent linearizable read
};

// What limits a member. The limitations are a scale, and may be compared: an earlier one is worse.
enum class Limitation : std::uint8_t {
  kSilent,
  kUnreported,
  kNotMember,
  kDiskFull,
  kDiskStalled,
  kInstalling,
  kWriteHangs,
  kFilesLost,
  kQuarantined,
  kStarting,
  kReadFailed,
  kDeclines,
  kNotProbed,
  kLowSpace,  // from here on the member could lead
  kStopping,  // ... and would accept writes
  kDiskSlow,  // ... and would stay
  kNone,
};

struct Ability {
  enum class Answer : std::uint8_t { kYes, kNo, kUnknown };

  Answer answer = Answer::kYes;
  Limitation cause = Limitation::kNone;  // the worst one

  [[nodiscard]] bool yes() const { return answer == Answer::kYes; }
  [[nodiscard]] bool no() const { return answer == Answer::kNo; }
};

struct Abilities {
  Ability acknowledges;  // new entries, durably
  Ability reads;
  Ability leads;  // well
  std::uint32_t limitations = 0;

  [[nodiscard]] bool Has(Limitation one) const { return (limitations >> std::to_underlying(one) & 1U) != 0; }
  // The automation may rely on it for a quorum.
  [[nodiscard]] bool Serves() const { return acknowledges.yes() && reads.yes(); }
  [[nodiscard]] bool IsReady() const { return Serves() && !Has(Limitation::kStopping); }
  // It answers, and a working quorum may include it.
  [[nodiscard]] bool MayAcknowledge() const { return !acknowledges.no() && !Has(Limitation::kSilent); }
  // As the leader it would have no worse limitation than `worst`.
  [[nodiscard]] bool LeadsDespite(Limitation worst) const { return leads.cause >= worst; }
};

[[nodiscard]] Abilities Assess(const Condition& condition);

}  // namespace metasrv
