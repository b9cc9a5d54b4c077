#include "server/access/raft_secrets.h"

#include <span>
#include <utility>

#include "common/hex.h"

namespace metasrv::server::access {
namespace {

std::string DigestText(const std::string& secret) {
  constexpr std::size_t kBytes = 8;
  return HexOf(Digest("databend-meta raft secret " + secret).bytes().substr(0, kBytes));
}

}  // namespace

RaftSecrets::RaftSecrets(std::optional<std::string> own, const std::vector<std::string>& accepted)
    : own_(std::move(own)), has_accepted_list_(!accepted.empty()) {
  for (const std::string& secret :
       accepted.empty() && own_ ? std::span<const std::string>(&*own_, 1) : std::span(accepted)) {
    accepted_.emplace_back(secret);
    accepted_digests_.push_back(DigestText(secret));
  }
}

// After two changes in a row the older secret stays, because a member that has the one in between sends that too.
void RaftSecrets::KeepPrevious(const RaftSecrets& before) {
  for (const std::optional<std::string>& secret : {before.previous_, before.own_}) {
    if (!previous_ && secret && secret != own_ && !Accepts(Digest(*secret))) previous_ = secret;
  }
}

bool RaftSecrets::Accepts(const Digest& secret) const {
  bool is_accepted = previous_ && secret == Digest(*previous_);
  for (const Digest& accepted : accepted_) is_accepted |= secret == accepted;
  return is_accepted;
}

std::optional<std::string> RaftSecrets::OwnDigest() const { return own_.transform(DigestText); }

}  // namespace metasrv::server::access
