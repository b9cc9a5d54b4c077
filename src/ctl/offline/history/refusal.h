#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "ctl/offline/catalog/names.h"

namespace metasrv::ctl {

// The entries that a table must lose to get old rows back which time travel does not reach.
struct Rewind {
  std::string key;  // of the table's record
  ObjectName table;
  LogIndex first;
  LogIndex last;
};

// Why an undo does not take place. It is a refusal if it has a reason, and otherwise a failure, such as an outage.
struct Refusal {
  // These are the values of `error` in the JSON (json-output.md).
  static constexpr std::string_view kConflict = "conflict";
  static constexpr std::string_view kDependents = "dependents";
  static constexpr std::string_view kInconsistent = "inconsistent";
  static constexpr std::string_view kUncertain = "uncertain";
  static constexpr std::string_view kVacuumed = "vacuumed";
  static constexpr std::string_view kCascades = "cascades";
  static constexpr std::string_view kUnknown = "unknown";
  static constexpr std::string_view kNoChange = "no_change";
  static constexpr std::string_view kAmbiguous = "ambiguous";
  static constexpr std::string_view kTooLarge = "too_large";
  static constexpr std::string_view kOtherCluster = "other_cluster";

  // The conversion lets RETURN_IF_ERROR pass the failures of a timeline or a cluster on.
  Refusal(std::string failure) : text(std::move(failure)) {}  // NOLINT(google-explicit-constructor)
  Refusal(std::string_view why, std::string message) : reason(why), text(std::move(message)) {}

  std::string_view reason = {};
  std::string text;                    // for the operator, with the advice
  std::vector<std::string> keys = {};  // the first few that are in the way
  std::vector<LogIndex> entries = {};  // the first few other entries that are
  std::vector<std::string> sql = {};   // the statements that the advice has
  std::string undo = {};               // the command that the advice has, which follows those statements
  std::optional<Rewind> rewind = {};   // AdviseRewind turns it into advice.
};

template <class T = void>
using Refusable = std::expected<T, Refusal>;

}  // namespace metasrv::ctl
