#include "sim/checkers/process/connection_check.h"

#include <string>
#include <utility>

namespace metasrv::sim {
namespace {

constexpr Property kDialsBackOff = {
    "a link backs off", "After a refused dial, the next one begins at least 50 ms after it.", "src/rpc/README.md"};
constexpr Property kStreamIdsSuffice = {
    "a connection is replaced in time",
    "A peer connection carries a limited number of calls, because HTTP/2 never reuses a stream id.",
    "RFC 9113, §5.1.1"};
constexpr Property kTransportReportsTruly = {
    "the transport reports what it has seen",
    "A disconnect hint follows a connection that the peer closed or reset, and \"nothing listens\" a refused dial.",
    "src/io/transport.h"};

constexpr Duration kDialPauseMin = Duration::Millis(50);
// Keepalive sends a ping each second, so a connection that works is never silent for this long.
constexpr Duration kSilence = Duration::Seconds(2);

}  // namespace

bool ConnectionCheck::IsNewest(const Connection& connection) {
  return connection.to && addresses_[*connection.to].dials == states_[connection.number].dial;
}

void ConnectionCheck::OnBegun(const Connection& connection, Instant now) {
  open_[connection.number] = &connection;
  states_[connection.number].begun_at = states_[connection.number].received_at = now;
  if (!connection.to) return;
  Address& address = addresses_[*connection.to];
  const Duration pause = now - std::exchange(address.dialled_at, now);
  if (std::exchange(address.is_refused, false) && pause < kDialPauseMin) {
    verdict_.Broken(kDialsBackOff, Name(machine_) + " dials " + ToString(*connection.to) + " again after " +
                                       std::to_string(pause.micros()) + " us");
  }
  states_[connection.number].dial = ++address.dials;
  address.calls_left.reset();
}

void ConnectionCheck::OnReceived(const Connection& connection, Instant now) {
  states_[connection.number].received_at = now;
  receiving_ = connection.number;
}

void ConnectionCheck::OnClosed(const Connection& connection, io::StreamEnd end, std::uint64_t event) {
  if (!IsNewest(connection)) return;
  Address& address = addresses_[*connection.to];
  if (end == io::StreamEnd::kClosed) address.closed_in = event;
  if (end != io::StreamEnd::kNobody) return;
  ++address.refusals;
  address.is_refused = true;
}

// The dialling side pings before it sends its first message, so keepalive is active by now.
TransportContract::Stream ConnectionCheck::OnMessage() {
  State& state = states_.at(receiving_);
  state.has_keepalive = true;
  return state.stream;
}

void ConnectionCheck::OnCallBegun(PeerObserver::Id id, const Endpoint& to, Instant now) {
  Address& address = addresses_[to];
  // While a link backs off, it fails calls with the refusal of its last dial.
  const bool backs_off = address.is_refused && now - address.dialled_at < kDialPauseMin;
  calls_[id] = {&address, address.refusals - (backs_off ? 1 : 0)};
}

void ConnectionCheck::OnCallAccepted(PeerObserver::Id id) {
  Address& address = *calls_.at(id).address;
  address.open_calls[id] = address.dials;
}

void ConnectionCheck::OnCallEnded(PeerObserver::Id id, io::CallEnd end) {
  const Call call = calls_.extract(id).mapped();
  Address& address = *call.address;
  if (end == io::CallEnd::kAnswered && address.open_calls.at(id) == address.dials) {
    if (!address.calls_left) address.calls_left = calls_max_ + address.open_calls.size();
    if (*address.calls_left == 0) verdict_.Broken(kStreamIdsSuffice, "call " + std::to_string(id));
    --*address.calls_left;
  }
  address.open_calls.erase(id);
  if (end == io::CallEnd::kNobody && address.refusals == call.earlier_refusals)
    verdict_.Broken(kTransportReportsTruly, "no dial was refused for call " + std::to_string(id));
}

void ConnectionCheck::OnDisconnectHint(const Endpoint& peer, std::uint64_t event) {
  if (addresses_[peer].closed_in != event)
    verdict_.Broken(kTransportReportsTruly, Name(machine_) + " gets a disconnect hint for " + ToString(peer));
}

std::string ConnectionCheck::FindUseless(Instant since) {
  for (const auto& [number, connection] : open_) {
    const State& state = states_[number];
    const bool is_silent = state.has_keepalive && state.received_at + kSilence < since;
    const bool is_replaced = connection->to && !IsNewest(*connection) && state.begun_at < since;
    if (!is_silent && !is_replaced) continue;
    return Name(machine_) + " keeps a " + (is_silent ? "silent" : "replaced") + " connection with " +
           connection->stream.peer();
  }
  return "";
}

}  // namespace metasrv::sim
