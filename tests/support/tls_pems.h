#pragma once

#include "common/check.h"
#include "io/real/posix/optional_tls.h"

// A certificate authority and a node's key, made for these tests alone: valid for a hundred years, trusted by nobody.
namespace metasrv::test {

inline constexpr const char* kCaPem = R"(-----BEGIN CERTIFICATE-----
MIIBiTCCATCgAwIBAgITRIYlmBLY1kiPUN6AZY71VmPrCTAKBggqhkjOPQQDAjAa
MRgwFgYDVQQDDA9tZXRhc3J2IHRlc3QgQ0EwIBcNMjYxMTIwMTYwMjM1WhgPMjEy
NjEwMjcxNjAyMzVaMBoxGDAWBgNVBAMMD21ldGFzcnYgdGVzdCBDQTBZMBMGByqG
SM49AgEGCCqGSM49AwEHA0IABKZnn8KgaXgyt6WnADFQFU6Xbye19Lvn6MM+37g6
s62uX99dGZNLDa/nb7fqcgAksloepX5HvYWP/4TrMLTEPUOjUzBRMB0GA1UdDgQW
BBQ5xPCU1DEhKQtP6gaq8rTRgRKq+TAfBgNVHSMEGDAWgBQ5xPCU1DEhKQtP6gaq
8rTRgRKq+TAPBgNVHRMBAf8EBTADAQH/MAoGCCqGSM49BAMCA0cAMEQCIHUMSWIS
v9RNyx9Vh/k3qRMYECv1EN3E9uRa+olj2yGPAiBLawrweFVUvGf9bFuVCwtCa3U1
9ex5zIYJ8OirNq/Srw==
-----END CERTIFICATE-----
)";
inline constexpr const char* kNodePem = R"(-----BEGIN CERTIFICATE-----
MIIBmDCCAT6gAwIBAgIUQH9pWai4c9zkEAYJj6Irt216GpcwCgYIKoZIzj0EAwIw
GjEYMBYGA1UEAwwPbWV0YXNydiB0ZXN0IENBMCAXDTI2MTEyMDE2MDIzNVoYDzIx
MjYxMDI3MTYwMjM1WjAcMRowGAYDVQQDDBFtZXRhc3J2IHRlc3Qgbm9kZTBZMBMG
ByqGSM49AgEGCCqGSM49AwEHA0IABNW1aaX4FN0f7BQt9UC53ppuCE9dPxDnmA+v
azyPgEo2JmLWaCNpXbZkivzbLZVw34oAxnYF5vSFfZjohzDfdr+jXjBcMBoGA1Ud
EQQTMBGCCWxvY2FsaG9zdIcEfwAAATAdBgNVHQ4EFgQUW9+oCj14bp6d2Nxeupef
8BPgPIgwHwYDVR0jBBgwFoAUOcTwlNQxISkLT+oGqvK00YESqvkwCgYIKoZIzj0E
AwIDSAAwRQIhAP1UQg79J89SbX978ZFxaDtRqRDL0hl2VJEWCLzGNw5/AiB8ZCsC
kMykYTRlPlkNUVuh2/5W850S6tmbWLgfjJpHJw==
-----END CERTIFICATE-----
)";
inline constexpr const char* kNodeKeyPem = R"(-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgS0rfr1iWJMJWrqJP
uHkeycLmu9JRtWWxB79jDpk3P5ihRANCAATVtWml+BTdH+wULfVAud6abghPXT8Q
55gPr2s8j4BKNiZi1mgjaV22ZIr82y2VcN+KAMZ2Beb0hX2Y6Icw33a/
-----END PRIVATE KEY-----
)";

// How peers speak with each other: the side that is called, and the side that calls.
struct PeerSecurity {
  io::SocketSecurity server = {};
  io::SocketSecurity client = {};
};

// TLS in which both sides show the certificate of the node, which is for "localhost" and 127.0.0.1.
inline PeerSecurity MutualTls() {
  const io::TlsPems pems{.cert = kNodePem, .key = kNodeKeyPem, .ca = kCaPem};
  const auto server = io::TlsCredentials::ForServer(pems, "h2");
  const auto client = io::TlsCredentials::ForClient(pems, "h2");
  CHECK(server.has_value() && client.has_value());
  return {.server = {.credentials = [server] { return *server; }},
          .client = {.credentials = [client] { return *client; }}};
}

}  // namespace metasrv::test
