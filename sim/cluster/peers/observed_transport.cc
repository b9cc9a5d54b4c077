#include "sim/cluster/peers/observed_transport.h"

#include <utility>

#include "common/prng.h"
#include "server/top_service/wire.h"

namespace metasrv::sim {
namespace {

// The raft port scans requests as protobuf, so the id and the padding are encoded as unknown fields. Field 2000 is a
// fixed64, and field 2001 is length-delimited.
constexpr std::string_view kIdTag = "\x81\x7d";
constexpr std::string_view kPaddingTag = "\x8a\x7d";
constexpr std::size_t kIdFieldBytes = kIdTag.size() + 8;

std::string IdField(std::uint64_t id) {
  std::string field(kIdTag);
  for (int shift = 0; shift < 64; shift += 8) field += static_cast<char>(id >> shift);
  return field;
}

// Returns the id at the start of `bytes`, or 0 if `bytes` is too short.
std::uint64_t IdIn(std::string_view bytes) {
  std::uint64_t id = 0;
  if (bytes.size() < kIdFieldBytes) return id;
  for (std::size_t at = kIdFieldBytes; at-- > kIdTag.size();) id = id << 8U | static_cast<unsigned char>(bytes[at]);
  return id;
}

}  // namespace

ObservedTransport::ObservedTransport(PeerNetwork& peers, io::SimMachine& machine, io::Transport& transport)
    : peers_(peers), machine_(machine), actor_(machine.loop().actor()), transport_(transport) {}

ObservedTransport::Link& ObservedTransport::LinkTo(const Endpoint& to) {
  Link& link = links_[to];
  const auto machine = peers_.network_.MachineAt(to);
  if (machine && machine != link.machine) link.former = std::exchange(link.machine, machine);
  return link;
}

// The padding varies with the offset, so that a part that is repeated or moved can be detected.
void ObservedTransport::Pad(std::string& bytes) {
  const std::size_t size = peers_.padding_ ? peers_.padding_(machine_.node()) : 0;
  if (size == 0) return;
  bytes += kPaddingTag;
  std::size_t length = size;
  for (; length >= 0x80; length >>= 7U) bytes += static_cast<char>(length | 0x80U);
  bytes += static_cast<char>(length);
  constexpr std::size_t kPeriod = 251;
  std::string pattern;
  for (Prng prng(size); pattern.size() < kPeriod;) pattern += static_cast<char>(prng.Next());
  for (std::size_t at = 0; at < size; at += kPeriod) bytes.append(pattern, 0, size - at);
}

std::string ObservedTransport::Wrap(io::PacketKind kind, const Link& link, std::string_view bytes) {
  io::Packet packet{0, kind, machine_.node(), link.machine.value_or(NodeId()), actor_.incarnation, bytes};
  if (link.machine) peers_.network_.ReportSent(packet);
  packet.bytes = {};
  peers_.transmissions_.push_back({packet, bytes.size()});
  std::string wrapped = IdField(peers_.transmissions_.size());
  wrapped += bytes;
  Pad(wrapped);
  return wrapped;
}

io::Packet ObservedTransport::Unwrap(Id id, std::string_view bytes) const {
  io::Packet packet = peers_.transmissions_[id - 1].packet;
  packet.to = machine_.node();
  packet.bytes = bytes.substr(kIdFieldBytes, peers_.transmissions_[id - 1].size);
  return packet;
}

std::string ObservedTransport::Arrive(const io::Packet& packet) {
  std::string content(packet.bytes);
  peers_.network_.ReportArrived(packet, content);
  return content;
}

// --- Receiving

void ObservedTransport::Start(MessageHandler on_message, CallHandler on_call) {
  machine_.transport().Start(on_message, on_call);
  transport_.Start(
      [this, on_message = std::move(on_message)](std::string_view bytes) {
        const Id id = IdIn(bytes);
        peers_.observers_.Notify(&PeerObserver::OnMessageArrived, machine_.node(), id, bytes);
        if (peers_.verdict_.failed()) return;  // The bytes may be garbled.
        peers_.probes_.Hit(Probe::k_peer_message);
        const io::Packet packet = Unwrap(id, bytes);
        if (peers_.network_.Disorder(packet)) return;
        is_in_stream_ = true;
        on_message(Arrive(packet));
        is_in_stream_ = false;
      },
      [this, on_call = std::move(on_call)](const std::string& request, Responder respond) {
        const Id id = IdIn(request);
        if (!IsAlive()) return;
        peers_.observers_.Notify(&PeerObserver::OnRequestArrived, id, request);
        if (peers_.verdict_.failed()) return;
        on_call(Arrive(Unwrap(id, request)), [this, id, respond = std::move(respond)](std::string reply) mutable {
          if (IsAlive()) Respond(id, std::move(reply), respond);
        });
      });
}

void ObservedTransport::Respond(Id id, std::string reply, Responder& respond) {
  const NodeId caller = peers_.transmissions_[id - 1].packet.from;
  io::Packet packet{0, io::PacketKind::kReply, machine_.node(), caller, actor_.incarnation, reply};
  peers_.network_.ReportSent(packet);
  packet.bytes = {};
  peers_.transmissions_[id - 1].reply = packet;
  peers_.transmissions_[id - 1].reply_size = reply.size();
  Pad(reply);
  peers_.observers_.Notify(&PeerObserver::OnReplySent, id, reply);
  respond(std::move(reply));
}

void ObservedTransport::RejectSender() {
  if (!is_in_stream_) return;
  peers_.probes_.Hit(Probe::k_peer_sender_rejected);
  transport_.RejectSender();
}

void ObservedTransport::SetDisconnectHandler(DisconnectHandler on_disconnect) {
  transport_.SetDisconnectHandler([this, on_disconnect = std::move(on_disconnect)](const Endpoint& peer) {
    peers_.observers_.Notify(&PeerObserver::OnDisconnectHint, machine_.node(), peer);
    if (!links_.contains(peer)) return on_disconnect(peer);  // only calls have used the connection
    Link& link = links_.at(peer);
    if (const auto former = std::exchange(link.former, {})) peers_.network_.ReportDisconnect(machine_.node(), *former);
    peers_.network_.ReportDisconnect(machine_.node(), link.machine.value());
    on_disconnect(peer);
  });
}

// --- Sending

void ObservedTransport::Send(const Endpoint& to, std::string bytes) {
  if (!IsAlive()) return;
  const Link& link = LinkTo(to);
  std::string wrapped = Wrap(io::PacketKind::kMessage, link, bytes);
  peers_.observers_.Notify(&PeerObserver::OnMessageQueued, machine_.node(), to, wrapped);
  const bool is_padded = wrapped.size() > kIdFieldBytes + bytes.size();
  if (!is_padded || wrapped.size() % 2 == 0) return transport_.Send(to, std::move(wrapped));
  // A node calls SendShared only for large messages, which are rare in a run. So half of the padded ones take that
  // path.
  transport_.SendShared(to, wrapped.substr(0, kIdFieldBytes),
                        std::make_shared<const std::string>(wrapped, kIdFieldBytes));
}

void ObservedTransport::SendShared(const Endpoint& to, std::string head, std::shared_ptr<const std::string> rest) {
  if (!IsAlive()) return;
  const Link& link = LinkTo(to);
  const std::size_t head_size = kIdFieldBytes + head.size();
  const std::string wrapped = Wrap(io::PacketKind::kMessage, link, head += *rest);
  peers_.observers_.Notify(&PeerObserver::OnMessageQueued, machine_.node(), to, wrapped);
  if (wrapped.size() > head_size + rest->size()) rest = std::make_shared<const std::string>(wrapped, head_size);
  transport_.SendShared(to, wrapped.substr(0, head_size), std::move(rest));
}

void ObservedTransport::SendAhead(const Endpoint& to, std::string bytes) {
  if (!IsAlive()) return;
  peers_.probes_.Hit(Probe::k_peer_sent_ahead);
  std::string wrapped = Wrap(io::PacketKind::kMessage, LinkTo(to), bytes);
  peers_.observers_.Notify(&PeerObserver::OnMessageSentAhead, wrapped);
  transport_.SendAhead(to, std::move(wrapped));
}

void ObservedTransport::Call(const Endpoint& to, std::string request, Duration timeout, CallDone done) {
  StartCall(&io::Transport::Call, to, std::move(request), timeout, std::move(done));
}

void ObservedTransport::CallInBulk(const Endpoint& to, std::string request, Duration timeout, CallDone done) {
  StartCall(&io::Transport::CallInBulk, to, std::move(request), timeout, std::move(done));
}

void ObservedTransport::StartCall(decltype(&io::Transport::Call) call, const Endpoint& to, std::string request,
                                  Duration timeout, CallDone done) {
  if (!IsAlive()) return;
  // The raft port recognises this request by its exact bytes, and answers it before the transport sees it.
  if (request == server::top::SummaryRequest())
    return transport_.Call(to, std::move(request), timeout, std::move(done));
  std::string wrapped = Wrap(io::PacketKind::kRequest, LinkTo(to), request);
  const Id id = peers_.transmissions_.size();
  peers_.observers_.Notify(&PeerObserver::OnCallBegun, machine_.node(), id, to, wrapped);
  (transport_.*call)(to, std::move(wrapped), timeout,
                     [this, id, done = std::move(done)](io::CallEnd end, std::string text) mutable {
                       EndCall(id, end, std::move(text), done);
                     });
  peers_.observers_.Notify(&PeerObserver::OnCallAccepted, machine_.node(), id, timeout);
}

void ObservedTransport::EndCall(Id id, io::CallEnd end, std::string text, CallDone& done) {
  if (!IsAlive()) return;
  peers_.observers_.Notify(&PeerObserver::OnCallEnded, machine_.node(), id, end, text);
  if (peers_.verdict_.failed()) return;
  if (end != io::CallEnd::kAnswered) {
    peers_.probes_.Hit(end == io::CallEnd::kUnanswered ? Probe::k_peer_call_unanswered : Probe::k_peer_call_not_sent);
    return done(end, std::move(text));
  }
  peers_.probes_.Hit(Probe::k_peer_call_answered);
  io::Packet packet = peers_.transmissions_[id - 1].reply;
  text.resize(peers_.transmissions_[id - 1].reply_size);
  packet.bytes = text;
  peers_.network_.ReportArrived(packet, text);
  done(end, std::move(text));
}

}  // namespace metasrv::sim
