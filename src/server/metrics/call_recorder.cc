#include "server/metrics/call_recorder.h"

#include "server/api/origin.h"

namespace metasrv::server {

CallId CallRecorder::CallStarted(const CallStart& start) {
  calls_.CallStarted(start.request_bytes);
  const std::string_view query_id = start.call.head().Find(kQueryIdHeader).value_or("").substr(0, kQueryIdBytesMax);
  return tracker_.Start(start.name, {start.login, start.call.peer(), query_id}, start.request_bytes);
}

void CallRecorder::KeysRead(CallId id, CallName name, std::span<const std::string> keys) {
  tracker_.Read(id, name, keys);
}

void CallRecorder::CallEnded(const CallOutcome& outcome) {
  calls_.CallEnded(outcome);
  // Slow reads are logged although every read is a stream. Other streams, such as exports, are expected to take long.
  const bool is_logged = !outcome.is_stream || outcome.kind == CallKind::kRead;
  if (is_logged && outcome.took >= kSlowCall) log_.SlowCall(outcome.kind, outcome.at, tracker_.Describe(outcome));
  tracker_.End(outcome);
}

void CallRecorder::Sent(CallId id, std::size_t reply_bytes) {
  calls_.Sent(reply_bytes);
  tracker_.Sent(id, reply_bytes);
}

void CallRecorder::WriteBegan(CallId id, const pb::Command& command) {
  tracker_.Write(id, command);
  log_.Write(command);
}

void CallRecorder::WriteEnded(CallId id, const node::Outcome& result) {
  if (result.ok()) tracker_.Applied(id, result.reply.applied());
  // The delay of a forwarded write is attributed to the peer, because the leader's reply does not state the cause.
  if (const auto delay = result.forwarded_to ? CommitDelay::kPeer : result.delay) tracker_.Delayed(id, *delay);
  log_.WriteResult(result);
}

}  // namespace metasrv::server
