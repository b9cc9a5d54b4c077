#include "config/tls_files.h"

#include <openssl/pem.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <fmt/chrono.h>
#include <algorithm>
#include <array>
#include <ctime>
#include <memory>
#include <vector>

#include "client/openssl.h"
#include "common/ids.h"
#include "common/result.h"
#include "io/real/host/read_file.h"
#include "io/real/posix/tls.h"

namespace metasrv::config {
namespace {

using client::Certificate;
using client::Key;
using client::Source;
using client::SourceOf;
using Store = std::unique_ptr<X509_STORE, client::Freer<&X509_STORE_free>>;
using Context = std::unique_ptr<X509_STORE_CTX, client::Freer<&X509_STORE_CTX_free>>;

using Checked = std::expected<void, std::string>;

// A file and the setting that names it.
struct Named {
  const std::string& path;
  const std::string& setting;

  [[nodiscard]] std::string Remedy(const std::string& remedy) const {
    return setting.empty() ? "" : "; " + remedy + " " + setting;
  }
};

std::expected<std::string, std::string> ReadText(const Named& file) {
  auto text = io::ReadFile(file.path);
  if (text) return *text;
  const std::string reason = "cannot read " + file.path + ": " + text.error().message();
  const bool denied = text.error() == std::errc::permission_denied;
  return std::unexpected(reason + file.Remedy(denied ? "let the user of this process read it, or correct" : "correct"));
}

std::vector<Certificate> ParseCertificates(const std::string& text) {
  const Source source = SourceOf(text);
  std::vector<Certificate> certificates;
  while (X509* next = PEM_read_bio_X509(source.get(), nullptr, nullptr, nullptr)) certificates.emplace_back(next);
  return certificates;
}

// All of the file, the first one being the owner's.
std::expected<std::vector<Certificate>, std::string> ReadCertificates(const Named& file) {
  ASSIGN_OR_RETURN(const auto text, ReadText(file));
  std::vector<Certificate> certificates = ParseCertificates(text);
  if (certificates.empty()) {
    return std::unexpected(file.path + " holds no certificate in PEM form" + file.Remedy("convert it, or correct"));
  }
  return certificates;
}

// The certificates that io::TlsCredentials trusts: those of CAs, and self-signed ones.
std::expected<std::vector<Certificate>, std::string> ReadAuthorities(const Named& file) {
  auto all = ReadCertificates(file);
  if (!all) return all;
  std::erase_if(*all, [](auto& one) { return X509_check_ca(one.get()) == 0 && X509_self_signed(one.get(), 0) != 1; });
  if (!all->empty()) return all;
  return std::unexpected(file.path + " holds no CA certificate" + file.Remedy("name the issuer's certificate in"));
}

std::expected<Key, std::string> ReadKey(const Named& file) {
  ASSIGN_OR_RETURN(const auto text, ReadText(file));
  bool asked = false;
  // OpenSSL's own way to get a passphrase is to ask for it on the terminal, and a server would wait there.
  const auto refuse = [](char*, int, int, void* was_asked) {
    *static_cast<bool*>(was_asked) = true;
    return -1;
  };
  Key key(PEM_read_bio_PrivateKey(SourceOf(text).get(), nullptr, refuse, &asked));
  if (key != nullptr) return key;
  const std::string why = asked ? " is protected by a passphrase" : " holds no private key in PEM form";
  return std::unexpected(file.path + why +
                         file.Remedy(asked ? "store it without one, or correct" : "convert it, or correct"));
}

// Verifies the first of `chain` as a peer that trusts `authorities` would.
Checked Verify(const TlsFiles& files, const std::vector<Certificate>& chain,
               const std::vector<Certificate>& authorities, int purpose, const char* as_what) {
  const Store store(X509_STORE_new());
  for (const Certificate& authority : authorities) X509_STORE_add_cert(store.get(), authority.get());
  STACK_OF(X509)* between = sk_X509_new_null();
  for (const Certificate& certificate : chain) sk_X509_push(between, certificate.get());
  const Context context(X509_STORE_CTX_new());
  X509_STORE_CTX_init(context.get(), store.get(), chain.front().get(), between);
  X509_STORE_CTX_set_purpose(context.get(), purpose);
  X509_STORE_CTX_set_flags(context.get(), X509_V_FLAG_PARTIAL_CHAIN);
  const bool valid = X509_verify_cert(context.get()) == 1;
  sk_X509_free(between);
  if (valid) return {};
  const char* reason = X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get()));
  return std::unexpected("the certificate " + files.cert + " is not valid for a " + as_what +
                         " to those who trust the authorities in " + files.ca + ": " + reason);
}

std::uint64_t SecondsOf(const ASN1_TIME* time) {
  std::tm utc{};
  ASN1_TIME_to_tm(time, &utc);
  return static_cast<std::uint64_t>(std::max<std::time_t>(timegm(&utc), 0));
}

std::uint64_t NotAfter(const Certificate& certificate) { return SecondsOf(X509_get0_notAfter(certificate.get())); }

server::access::CertificateExpiry ExpiryOf(const Named& file, const Certificate& certificate) {
  const std::uint64_t not_after = NotAfter(certificate);
  return {file.path, file.setting, not_after,
          fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(static_cast<std::time_t>(not_after))),
          SecondsOf(X509_get0_notBefore(certificate.get()))};
}

bool IsCurrent(const Certificate& certificate) {
  return X509_cmp_current_time(X509_get0_notBefore(certificate.get())) < 0 &&
         X509_cmp_current_time(X509_get0_notAfter(certificate.get())) > 0;
}

bool IsForServers(const Certificate& certificate) {
  return X509_check_purpose(certificate.get(), X509_PURPOSE_SSL_SERVER, 0) == 1;
}

bool IsFor(const Certificate& certificate, const std::string& host) {
  return X509_check_host(certificate.get(), host.data(), host.size(), 0, nullptr) == 1 ||
         X509_check_ip_asc(certificate.get(), host.c_str(), 0) == 1;
}

// Returns a host name for each DNS name of the certificate.
std::vector<std::string> NamesIn(const Certificate& certificate) {
  const std::unique_ptr<GENERAL_NAMES, client::Freer<&GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate.get(), NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_DNS) continue;
    std::ranges::replace(hosts.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName))), '*',
                         'x');
  }
  return hosts;
}

bool HasIssuer(const std::vector<Certificate>& candidates, const Certificate& certificate) {
  return std::ranges::any_of(candidates, [&](const Certificate& candidate) {
    return X509_check_issued(candidate.get(), certificate.get()) == X509_V_OK;
  });
}

// Returns what the chain `next` lacks of `in_use`, as the end of a sentence, or nullopt. Requires: neither is empty.
std::optional<std::string> FindRegression(std::vector<Certificate> in_use, const std::vector<Certificate>& next,
                                          const std::vector<Certificate>& authorities,
                                          const std::vector<std::string>& hosts) {
  const Certificate& before = in_use.front();
  const Certificate& after = next.front();
  const bool has_lapsed = (IsCurrent(before) && !IsCurrent(after)) ||
                          (std::ranges::all_of(in_use, IsCurrent) && !std::ranges::all_of(next, IsCurrent));
  if (has_lapsed) return "has expired, or is not valid yet";
  if (IsForServers(before) && !IsForServers(after)) return "is not for server use";
  for (const std::string& host : hosts) {
    const std::string bare(WithoutBrackets(host));
    if (IsFor(before, bare) && !IsFor(after, bare)) return "is not for the name " + bare;
  }
  const std::vector<std::string> names = NamesIn(before);
  if (!names.empty() && std::ranges::none_of(names, [&](const std::string& name) { return IsFor(after, name); }))
    return "is not for the name " + names.front();
  // Callers have the root themselves, so only the intermediate CAs remain to be compared.
  std::erase_if(in_use, [](const Certificate& one) { return X509_self_signed(one.get(), 0) == 1; });
  if (HasIssuer(in_use, next.back()) && !HasIssuer(authorities, next.back())) return "lacks its intermediate CA";
  return std::nullopt;
}

}  // namespace

Checked CheckReplacement(const TlsFiles& files, const io::TlsPems& in_use, const io::TlsPems& next,
                         const std::vector<std::string>& hosts) {
  const std::vector<Certificate> authorities = ParseCertificates(next.ca);
  if (std::ranges::any_of(ParseCertificates(in_use.ca), IsCurrent) && std::ranges::none_of(authorities, IsCurrent))
    return std::unexpected("every CA in " + files.ca + " has expired, or is not valid yet");
  std::vector<Certificate> before = ParseCertificates(in_use.cert);
  const std::vector<Certificate> after = ParseCertificates(next.cert);
  if (before.empty() || after.empty()) return {};
  const auto regression = FindRegression(std::move(before), after, authorities, hosts);
  if (regression) return std::unexpected("the certificate " + files.cert + " " + *regression);
  return {};
}

Checked CheckTlsFiles(const TlsFiles& files) {
  ASSIGN_OR_RETURN(const auto chain, ReadCertificates({files.cert, files.cert_setting}));
  ASSIGN_OR_RETURN(const auto key, ReadKey({files.key, files.key_setting}));
  if (X509_check_private_key(chain.front().get(), key.get()) != 1) {
    const std::string problem = "the private key " + files.key + " does not belong to the certificate " + files.cert;
    return std::unexpected(problem + Named{files.key, files.key_setting}.Remedy("name the files of one pair in") +
                           (files.cert_setting.empty() ? "" : " and " + files.cert_setting));
  }
  return CheckAuthorities(files);
}

Checked CheckAuthorities(const TlsFiles& files) {
  if (files.ca.empty()) return {};
  RETURN_IF_ERROR(ReadAuthorities({files.ca, files.ca_setting}));
  return {};
}

Checked CheckPeerTlsFiles(const TlsFiles& files, PeerRole role) {
  RETURN_IF_ERROR(CheckTlsFiles(files));
  ASSIGN_OR_RETURN(const auto chain, ReadCertificates({files.cert, files.cert_setting}));
  ASSIGN_OR_RETURN(const auto authorities, ReadAuthorities({files.ca, files.ca_setting}));
  auto checked = Verify(files, chain, authorities, X509_PURPOSE_SSL_CLIENT, "client");
  if (!checked || role == PeerRole::kCaller) return checked;
  return Verify(files, chain, authorities, X509_PURPOSE_SSL_SERVER, "server");
}

std::expected<bool, std::string> IsCertificateFor(const std::string& cert_file, const std::string& host) {
  ASSIGN_OR_RETURN(const auto chain, ReadCertificates({cert_file, {}}));
  return IsFor(chain.front(), host);
}

std::optional<std::string> NameInCertificate(const std::string& cert_file) {
  const auto chain = ReadCertificates({cert_file, {}});
  const std::vector<std::string> names = chain ? NamesIn(chain->front()) : std::vector<std::string>();
  return names.empty() ? std::nullopt : std::optional(names.front());
}

std::vector<server::access::CertificateExpiry> CertificateEnds(const TlsFiles& files, const std::string& cert_pem,
                                                               const std::string& ca_pem) {
  const std::vector<Certificate> chain = ParseCertificates(cert_pem);
  const std::vector<Certificate> authorities = ParseCertificates(ca_pem);
  const auto rank = [&](const Certificate& ca) {
    return std::pair(!chain.empty() && X509_check_issued(ca.get(), chain.back().get()) == X509_V_OK, NotAfter(ca));
  };
  std::vector<server::access::CertificateExpiry> ends;
  if (!chain.empty())
    ends.push_back(ExpiryOf({files.cert, files.cert_setting}, *std::ranges::min_element(chain, {}, NotAfter)));
  if (!authorities.empty())
    ends.push_back(ExpiryOf({files.ca, files.ca_setting}, *std::ranges::max_element(authorities, {}, rank)));
  return ends;
}

}  // namespace metasrv::config
