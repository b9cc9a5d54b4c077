#include "server/top_service/tracker.h"

#include <ranges>
#include <utility>

namespace metasrv::server::top {

void Tracker::Tick(Instant now) {
  sampler_.StartSecond();
  if (has_ticked_) {
    if (now - window().begin < kWindowSpan) return;
    if (windows_.size() < kWindows) windows_.emplace_back();
    current_ = (current_ + 1) % kWindows;
  }
  has_ticked_ = true;
  window().Reset(now);
}

Summary Tracker::Summarize(Instant now, WallMillis wall_now) const {
  std::vector<const Window*> used;
  for (const Window& one : windows_ | std::views::take(has_ticked_ ? kWindows : 0)) used.push_back(&one);
  return top::Summarize(used, now, wall_now);
}

Window::CallTotal& Tracker::TotalOf(CallId id) {
  return window().calls[std::to_underlying(IsOpen(id) ? open_[id.slot].name : id.name)];
}

CallId Tracker::Start(CallName name, const Caller& caller, std::size_t request_bytes) {
  if (free_slots_.empty()) {
    if (open_.size() == slots_max_) {
      TotalOf({name}).stats.received_bytes += request_bytes;
      return {name};
    }
    free_slots_.push_back(static_cast<std::uint16_t>(open_.size()));
    open_.emplace_back();
  }
  if (++generation_ == 0) generation_ = 1;
  const CallId id{name, free_slots_.back(), generation_};
  free_slots_.pop_back();
  OpenCall& call = open_[id.slot];
  call.generation = id.generation;
  call.weight = sampler_.Draw();
  call.name = name;
  call.received_bytes = request_bytes;
  call.sent_bytes = 0;
  call.delay.reset();
  call.login = caller.login;
  call.address = caller.address;
  call.query_id = caller.query_id;
  call.keys.Reset(call.weight == 0 ? 1 : CallKeys::kKeysMax);
  return id;
}

void Tracker::Read(CallId id, CallName name, std::span<const std::string> keys) {
  if (!IsOpen(id)) return;
  open_[id.slot].name = name;
  open_[id.slot].keys.AddRead(keys);
}

void Tracker::Write(CallId id, const pb::Command& command) {
  if (IsOpen(id)) open_[id.slot].keys.AddWrite(command);
}

void Tracker::Applied(CallId id, const pb::AppliedState& reply) {
  if (IsOpen(id) && open_[id.slot].weight != 0) open_[id.slot].keys.SetApplied(reply);
}

void Tracker::Delayed(CallId id, CommitDelay delay) {
  if (IsOpen(id)) open_[id.slot].delay = delay;
}

// Sent bytes are added to the total immediately, so that the total includes streams that have not ended.
void Tracker::Sent(CallId id, std::size_t bytes) {
  TotalOf(id).stats.sent_bytes += bytes;
  if (IsOpen(id)) open_[id.slot].sent_bytes += bytes;
}

void Tracker::End(const CallOutcome& outcome) {
  Window::CallTotal& total = TotalOf(outcome.id);
  ++total.count;
  total.stats.AddCalls(outcome.took, outcome.ok, 1);
  if (window().IsAmongSlowest(outcome.took)) window().AddSlow({outcome.at, Describe(outcome)});
  if (!IsOpen(outcome.id)) {
    window().is_sampled = true;
    return;
  }
  OpenCall& call = open_[outcome.id.slot];
  total.stats.received_bytes += call.received_bytes;
  if (call.weight != 1) window().is_sampled = true;
  if (call.weight != 0) {
    AddSample(call, outcome);
    call.keys.Shrink();
  }
  call.generation = 0;
  free_slots_.push_back(outcome.id.slot);
}

SlowCall Tracker::Describe(const CallOutcome& outcome) const {
  if (!IsOpen(outcome.id)) return {.name = CallText(outcome.id.name), .ok = outcome.ok, .took = outcome.took};
  const OpenCall& call = open_[outcome.id.slot];
  return {.name = CallText(call.name),
          .key = std::string(call.keys.size() > 0 ? call.keys[0] : ""),
          .login = call.login,
          .address = call.address,
          .query_id = call.query_id,
          .ok = outcome.ok,
          .took = outcome.took,
          .cause = call.delay && outcome.took >= kSlowCommit ? ToString(*call.delay) : ""};
}

void Tracker::AddSample(const OpenCall& call, const CallOutcome& outcome) {
  // The client's name omits the port, which changes whenever the client reconnects.
  client_ = call.login;
  client_.append(client_.empty() ? "" : "@").append(call.address, 0, call.address.rfind(':'));
  const auto add_to = [&](Stats& stats) {
    stats.AddCalls(outcome.took, outcome.ok, call.weight);
    stats.received_bytes += call.received_bytes * call.weight;
    stats.sent_bytes += call.sent_bytes * call.weight;
  };
  const auto add_key = [&](auto& table, std::string_view name) {
    Window::KeyStats& key = table.Add(name, call.weight);
    add_to(key.stats);
    key.clients.Add(client_, call.weight);
  };
  add_to(window().clients.Add(client_, call.weight));
  for (std::size_t i = 0; i < call.keys.size(); ++i) {
    if (i > 0) sampler_.Charge(1);
    add_key(window().keys, call.keys[i]);
    if (i < call.keys.failed_conditions()) add_key(window().failed_conditions, call.keys[i]);
    const std::string_view prefix = PrefixOf(call.keys[i]);
    std::size_t first = 0;
    while (PrefixOf(call.keys[first]) != prefix) ++first;
    if (first == i) add_key(window().prefixes, prefix);
  }
}

}  // namespace metasrv::server::top
