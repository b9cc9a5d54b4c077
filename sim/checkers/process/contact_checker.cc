// Checks that a restored cluster does not contact the original, unless the original has contacted it first.
#include <set>
#include <string>

#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {
namespace {

constexpr Property kNoFormerMember = {"a new cluster owes nothing to the old one",
                                      "A node of a restored cluster never looks for a member of the original.",
                                      "docs/decisions/0047"};

class ContactChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  // Runs with connections are exempt, because there a stale address can lead to any machine.
  void OnPacketSent(const io::Packet& packet) override {
    if (options_.peer_streams != 0) return;
    if (!cluster_.IsNeighbour(packet.from)) return static_cast<void>(called_.insert(&histories_.Of(packet.to)));
    const Branch& branch = histories_.Of(packet.from);
    if (cluster_.IsNeighbour(packet.to) || !branch.is_import || called_.contains(&branch)) return;
    // A node sends `identify` to every known address that is silent. Other packets prove nothing, because faults send
    // them from any machine.
    pb::ForwardRequest request;
    if (packet.kind != io::PacketKind::kRequest || !request.ParseFromString(std::string(packet.bytes))) return;
    if (request.has_identify()) verdict_.Broken(kNoFormerMember, Name(packet.from) + " calls " + Name(packet.to));
  }

 private:
  std::set<const Branch*> called_;  // The histories that a machine of the original cluster has contacted.
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeContactChecker(const ProcessChecker::Context& context) {
  return std::make_unique<ContactChecker>(context);
}

}  // namespace metasrv::sim
