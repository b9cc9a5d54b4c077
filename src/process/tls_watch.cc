#include "process/tls_watch.h"

#include <utility>

#include "common/result.h"
#include "io/mutex.h"
#include "io/real/daemon/file_writers.h"
#include "io/real/host/read_file.h"
#include "logging/log.h"

namespace metasrv {
namespace {

std::vector<std::string> PathsOf(const config::TlsFiles& files) {
  std::vector paths{files.cert, files.key, files.ca};
  std::erase(paths, "");
  return paths;
}

// An empty file is an error, because an empty text in TlsPems means that the file is not configured.
std::expected<io::TlsPems, std::string> ReadPems(const config::TlsFiles& files) {
  io::TlsPems pems;
  for (const auto& [path, text] :
       {std::pair{&files.cert, &pems.cert}, {&files.key, &pems.key}, {&files.ca, &pems.ca}}) {
    if (path->empty()) continue;
    auto read = io::ReadFile(*path);
    if (!read) return std::unexpected("cannot read " + *path + ": " + read.error().message());
    if (read->empty()) return std::unexpected(*path + " is empty");
    *text = std::move(*read);
  }
  return pems;
}

}  // namespace

struct TlsWatch::Shared {
  Shared(config::TlsFiles watched, Side of_side, std::string alpn_protocol, std::vector<std::string> own_hosts,
         Check with_check);

  [[nodiscard]] std::expected<Credentials, std::string> MakeCredentials(const io::TlsPems& pems) const;
  // Switches to the files on disk if they pass the checks. Errors: why they do not pass.
  std::expected<void, std::string> Reload();

  const config::TlsFiles files;
  const Side side;
  const std::string protocol;
  const std::vector<std::string> hosts;
  const Check check;
  io::TlsPems pems_in_use;  // the file contents behind `credentials`; only the reload thread uses this

  io::Mutex mutex;
  Credentials credentials ABSL_GUARDED_BY(mutex);
  std::vector<server::access::CertificateExpiry> expiries ABSL_GUARDED_BY(mutex);  // the expiry times of `credentials`
};

TlsWatch::Shared::Shared(config::TlsFiles watched, Side of_side, std::string alpn_protocol,
                         std::vector<std::string> own_hosts, Check with_check)
    : files(std::move(watched)),
      side(of_side),
      protocol(std::move(alpn_protocol)),
      hosts(std::move(own_hosts)),
      check(std::move(with_check)) {}

TlsWatch::TlsWatch(std::shared_ptr<Shared> shared)
    : shared_(std::move(shared)),
      files_(PathsOf(shared_->files), std::bind_front(&Shared::Reload, shared_),
             [](const std::string& text) { logging::LogWarn("TLS: " + text); }) {}

std::expected<TlsWatch::Credentials, std::string> TlsWatch::Shared::MakeCredentials(const io::TlsPems& pems) const {
  return side == Side::kServer ? io::TlsCredentials::ForServer(pems, protocol)
                               : io::TlsCredentials::ForClient(pems, protocol);
}

std::expected<std::unique_ptr<TlsWatch>, std::string> TlsWatch::Start(const config::TlsFiles& files, Side side,
                                                                      const std::string& protocol,
                                                                      std::vector<std::string> hosts, Check check) {
  const auto watch = std::make_shared<Shared>(files, side, protocol, std::move(hosts), std::move(check));
  io::WatchWriters(PathsOf(files));
  auto pems = ReadPems(files);
  if (!pems) return std::unexpected("TLS: " + pems.error());
  auto credentials = watch->MakeCredentials(*pems);
  if (!credentials) return std::unexpected("TLS: " + credentials.error());
  watch->pems_in_use = std::move(*pems);
  {
    const io::MutexLock lock(watch->mutex);
    watch->credentials = std::move(*credentials);
    watch->expiries = config::CertificateEnds(files, watch->pems_in_use.cert, watch->pems_in_use.ca);
  }
  return std::unique_ptr<TlsWatch>(new TlsWatch(watch));
}

TlsWatch::Credentials TlsWatch::CurrentCredentials() {
  if (files_.IsReloading() && shared_->side == Side::kServer) return nullptr;
  const io::MutexLock lock(shared_->mutex);
  return shared_->credentials;
}

std::vector<server::access::CertificateExpiry> TlsWatch::expiries() {
  const io::MutexLock lock(shared_->mutex);
  return shared_->expiries;
}

std::expected<void, std::string> TlsWatch::Shared::Reload() {
  const std::string names = files.cert.empty() ? files.ca : files.cert + " and " + files.key;
  const auto refuse = [&names](const std::string& reason) {
    return std::unexpected(names + " were changed and do not work together: " + reason);
  };
  auto pems = ReadPems(files);
  RETURN_IF_ERROR(io::CheckNoWriter(PathsOf(files)));
  if (!pems) return refuse(pems.error());
  if (*pems == pems_in_use) return {};
  if (auto checked = check(); !checked) return refuse(checked.error());
  // The check has read the files on its own, so its verdict holds only if they have not changed meanwhile.
  if (ReadPems(files) != pems) return refuse("they are being written");
  if (auto fit = config::CheckReplacement(files, pems_in_use, *pems, hosts); !fit) return refuse(fit.error());
  auto made = MakeCredentials(*pems);
  if (!made) return refuse(made.error());
  logging::LogInfo("TLS: " + (files.cert.empty() ? files.ca : files.cert) + " was replaced and is used from now on");
  pems_in_use = std::move(*pems);
  auto new_expiries = config::CertificateEnds(files, pems_in_use.cert, pems_in_use.ca);
  const io::MutexLock lock(mutex);
  credentials = std::move(*made);
  expiries = std::move(new_expiries);
  return {};
}

}  // namespace metasrv
