#pragma once

#include <expected>
#include <optional>
#include <string>

#include "config/config.h"
#include "config/tls_files.h"
#include "io/connection_fault.h"

namespace metasrv::config {

// TLS of the raft port: mutual, for those who call and those who are called, or none (docs/SECURITY.md). Every node
// does both, so one certificate serves both sides, and no node encrypts without knowing to whom. A start judges it as
// other nodes would, because a failed handshake is reported late and to the wrong side. Nobody falls back to plain
// text, which is what an attacker would ask for, unless `raft_tls_optional` allows it for a rolling restart.

[[nodiscard]] TlsFiles RaftTlsFiles(const RaftConfig& config);
// The raft ports speak nothing but mutual TLS.
[[nodiscard]] bool DemandsNodeCertificates(const RaftConfig& config);

// The second raft port, as upstream has it: TLS without clients' certificates, unless the first port demands them.
// None when it is off.
[[nodiscard]] std::optional<Endpoint> RaftTlsAdvertiseAddress(const RaftConfig& config);
[[nodiscard]] TlsFiles RaftTlsPortFiles(const RaftConfig& config);
// For dialling the second port of peers; without `ca` that is off.
[[nodiscard]] TlsFiles RaftTlsDialFiles(const RaftConfig& config);
// Of all files that a member dials with. Errors: as of CheckRaftTls.
[[nodiscard]] std::expected<void, std::string> CheckRaftDialling(const RaftConfig& config);

// That the files can work, for a process with this role; a member is dialled by others, too, under its advertised name.
// Errors: which file or name is wrong, and what to do about it.
[[nodiscard]] std::expected<void, std::string> CheckRaftTls(const RaftConfig& config, PeerRole role);

// Why a raft port was not reached or did not answer, and what to do.
[[nodiscard]] std::string ExplainUnreachable(const RaftConfig& config, std::string reason, io::ConnectionFault fault,
                                             bool has_worked = false);

}  // namespace metasrv::config
