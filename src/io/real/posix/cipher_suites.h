#pragma once

struct ssl_ctx_st;

namespace metasrv::io {

// Removes the TLS 1.2 suites without authenticated encryption, such as CBC with SHA-1. It adds none, because the
// system's configuration may have removed others.
void KeepOnlyAeadSuites(ssl_ctx_st* context);

}  // namespace metasrv::io
