#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/access/digest.h"

namespace metasrv::server::access {

// The raft secrets that a node sends and accepts.
class RaftSecrets {
 public:
  // A node with an empty list of `accepted` secrets accepts its own.
  RaftSecrets(std::optional<std::string> own, const std::vector<std::string>& accepted);

  // Keeps sending and accepting the secret that `before` has sent, unless it is accepted anyway. The members get a new
  // secret one after the other, and would otherwise lose each other meanwhile.
  void KeepPrevious(const RaftSecrets& before);
  void DropPrevious() { previous_.reset(); }

  // The comparison takes the same time for every secret.
  [[nodiscard]] bool Accepts(const Digest& secret) const;
  [[nodiscard]] bool has_accepted_list() const { return has_accepted_list_; }
  [[nodiscard]] const std::optional<std::string>& own() const { return own_; }
  [[nodiscard]] const std::optional<std::string>& previous() const { return previous_; }
  // These return the texts by which members compare their secrets.
  [[nodiscard]] std::optional<std::string> OwnDigest() const;
  [[nodiscard]] const std::vector<std::string>& accepted_digests() const { return accepted_digests_; }

 private:
  std::optional<std::string> own_;
  std::optional<std::string> previous_;
  std::vector<Digest> accepted_;
  std::vector<std::string> accepted_digests_;
  bool has_accepted_list_;
};

}  // namespace metasrv::server::access
