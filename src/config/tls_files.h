#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "server/access/certificate.h"

namespace metasrv::io {
struct TlsPems;
}

namespace metasrv::config {

// PEM files of one port. TLS is on when certificate and key are both named (config-and-cli.md §2.1).
struct TlsFiles {
  std::string cert = {};  // the certificate, then what leads from it to the authority
  std::string key = {};
  std::string ca = {};  // set: who connects must show a certificate that one of these authorities signed
  // What the configuration calls the three, for errors.
  std::string cert_setting = {};
  std::string key_setting = {};
  std::string ca_setting = {};

  [[nodiscard]] bool enabled() const { return !cert.empty() && !key.empty(); }
};

// That the files can be read, hold what they should and fit each other; libraries say nothing of it, and only fail
// every connection. Errors: what is wrong with which file, and which setting names it. Requires: enabled().
[[nodiscard]] std::expected<void, std::string> CheckTlsFiles(const TlsFiles& files);

// The part of that which concerns `ca`.
[[nodiscard]] std::expected<void, std::string> CheckAuthorities(const TlsFiles& files);

// What a certificate will be used for between equals, each of which trusts the same authorities.
enum class PeerRole : unsigned char {
  kCaller,  // only calls
  kMember,  // calls and is called
};

// CheckTlsFiles, and that others with the same `ca` would accept the certificate. Requires: all three are named.
[[nodiscard]] std::expected<void, std::string> CheckPeerTlsFiles(const TlsFiles& files, PeerRole role);

// Checks that the texts `next` can serve the callers that `in_use` serves: they are as valid now, for the same use and
// with the same intermediate CAs, for each of the node's `hosts` that `in_use` is for, and for one of its names at all.
// Only the callers know which CAs they trust, so another issuer passes. Errors: what the new files lack.
[[nodiscard]] std::expected<void, std::string> CheckReplacement(const TlsFiles& files, const io::TlsPems& in_use,
                                                                const io::TlsPems& next,
                                                                const std::vector<std::string>& hosts);

// Whether the certificate is for `host`, a name or an IP address. Errors: it can not be read.
[[nodiscard]] std::expected<bool, std::string> IsCertificateFor(const std::string& cert_file, const std::string& host);

// A host name that the certificate is valid for. None: it has only addresses, or cannot be read.
[[nodiscard]] std::optional<std::string> NameInCertificate(const std::string& cert_file);

// When `cert` and `ca` stop working, given their texts. A chain ends with its earliest certificate. A file of CAs may
// hold retired ones, so it ends with the last issuer of that chain, or with its last CA if it has no such issuer.
[[nodiscard]] std::vector<server::access::CertificateExpiry> CertificateEnds(const TlsFiles& files,
                                                                             const std::string& cert_pem,
                                                                             const std::string& ca_pem);

}  // namespace metasrv::config
