#include "sim/checkers/error_check.h"

#include <algorithm>
#include <string>
#include <vector>

namespace metasrv::sim {
namespace {

using net::Code;

struct DocumentedError {
  Code code;
  std::string_view text_prefix;
  bool is_possible = true;  // Whether this method can return the error under the run's options.
};

std::vector<DocumentedError> ErrorsOf(std::string_view method, const RunOptions& run, const Refusals& refusals) {
  static const RunOptions kProduction;
  const bool forwards = method == "KvApi" || method == "Transaction";
  const bool writes = forwards || method == "KvTransaction";
  const bool has_small_queue =
      run.pending_writes_max < kProduction.pending_writes_max || run.pending_bytes_max < kProduction.pending_bytes_max;
  const bool has_small_log = run.uncommitted_bytes_max < kProduction.uncommitted_bytes_max ||
                             run.unapplied_entries_max < kProduction.unapplied_entries_max;
  const bool is_valid = !refusals.invalid;
  return {
      {Code::kInvalidArgument, is_valid ? std::string_view() : *refusals.invalid, !is_valid},
      {Code::kFailedPrecondition, kCascadesAreOff, is_valid && refusals.needs_cascade_switch},
      {Code::kUnavailable, "not leader", is_valid && !forwards},
      {Code::kUnavailable, "this node is behind", !writes},
      {Code::kUnavailable, "this node has no usable state", !writes},
      {Code::kInternal, "can not forward any more", is_valid && forwards},
      {Code::kInternal, "ConnectionError: ", is_valid && forwards},
      {Code::kUnknown, "unknown outcome: ", writes},
      {Code::kUnavailable, "unknown outcome: ", writes && run.named_ppm > 0},
      {Code::kUnavailable, "busy, try again: the leader's disk", writes},
      {Code::kUnavailable, "MetaNodeStopped: "},
      {Code::kUnavailable, "busy, try again: too many reads",
       !writes && run.pending_reads_max < kProduction.pending_reads_max},
      {Code::kUnavailable, "busy, try again: too many writes", writes && has_small_queue},
      {Code::kUnavailable, "busy, try again: the leader waits", writes && has_small_log},
      {Code::kUnavailable, "busy, try again: this node cannot confirm which features are on",
       is_valid && (refusals.needs_cascade_switch || refusals.has_delete_first)},
      {Code::kUnavailable, "busy, try again: large requests"},
      {Code::kResourceExhausted, "the write can not be replicated: the operation",
       is_valid && refusals.has_delete_first},
      {Code::kResourceExhausted, "the write can not be replicated: the command",
       writes && run.command_bytes_max < kProduction.command_bytes_max},
      {Code::kResourceExhausted, "disk of raft_dir almost full", writes},
      {Code::kResourceExhausted, "this node can neither lead nor store entries", writes},
      {Code::kUnavailable, "more requests are on their way", run.api_memory_bytes != 0},
      {Code::kUnavailable, "this port has ", run.api_memory_bytes != 0},
      {Code::kOutOfRange, "Error, encoded message length too large"},
      {Code::kDeadlineExceeded, "", run.api_impatient_ppm > 0},
      {Code::kUnauthenticated, "", run.logins != 0},
  };
}

}  // namespace

void CheckError(std::string_view method, const net::Status& error, const RunOptions& options, Verdict& verdict,
                const Refusals& refusals) {
  const auto explains = [&error](const DocumentedError& documented) {
    return documented.is_possible && documented.code == error.code && error.text.starts_with(documented.text_prefix);
  };
  if (std::ranges::any_of(ErrorsOf(method, options, refusals), explains)) return;
  verdict.Broken(kErrorsAreDocumented, std::string(method) + " fails with " +
                                           std::to_string(static_cast<int>(error.code)) + ": " + error.text);
}

void CheckWriteWait(NodeId node, const node::Outcome& outcome, Duration waited, const RunOptions& options,
                    Verdict& verdict) {
  const bool has_timed_out = !outcome.forwarded_to && outcome.reply.detail().contains("no quorum confirmed the write");
  if (has_timed_out && waited < Millis(options.write_timeout_ms)) {
    verdict.Broken(kUnknownOnlyAtDeadline,
                   Name(node) + " gives a write up after " + std::to_string(waited.millis()) + " ms");
  }
  const auto wait_min_ms = static_cast<std::int64_t>(std::min(options.leader_wait_ms, options.write_timeout_ms));
  const bool found_none =
      outcome.reply.error() == pb::FORWARD_TOO_MANY_HOPS || outcome.reply.detail().contains("no known leader");
  if (!found_none || waited >= Duration::Millis(wait_min_ms)) return;
  verdict.Broken(kErrorsAreDocumented, Name(node) + " waits only " + std::to_string(waited.millis()) +
                                           " ms for a leader: " + outcome.reply.detail());
}

}  // namespace metasrv::sim
