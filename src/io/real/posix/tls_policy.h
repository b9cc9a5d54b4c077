#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace metasrv::io {

// The key exchange groups that a policy can name. The values are their code points in TLS.
enum class TlsGroup : std::uint16_t {
  kSecp256r1 = 23,
  kSecp384r1 = 24,
  kX25519 = 29,
  kMlKem768 = 513,
  kMlKem1024 = 514,
  kSecp256r1MlKem768 = 4587,
  kX25519MlKem768 = 4588,
};

// Returns the group with this name or alias, in any case.
[[nodiscard]] std::optional<TlsGroup> ParseTlsGroup(std::string_view name);
[[nodiscard]] const char* NameOf(TlsGroup group);
[[nodiscard]] bool NeedsTls13(TlsGroup group);
// Asks OpenSSL whether it has the group. Versions before 3.5 lack those with ML-KEM.
[[nodiscard]] bool IsAvailable(TlsGroup group);

// What a TLS connection may negotiate. The defaults are those of the server and the tools.
struct TlsPolicy {
  bool allows_tls12 = true;
  // The first group is the preferred one. Those that OpenSSL lacks are skipped.
  std::vector<TlsGroup> groups = {TlsGroup::kX25519MlKem768, TlsGroup::kX25519, TlsGroup::kSecp256r1,
                                  TlsGroup::kSecp384r1};
};

// Makes `policy` hold for every TLS context that this process creates from now on, including those of libcurl and
// gRPC. Requires: called before there are other threads.
void EnforceTlsPolicy(TlsPolicy policy);

// Returns whether the policy and OpenSSL's own configuration leave a client anything to offer.
[[nodiscard]] bool CanOfferTls();

}  // namespace metasrv::io
