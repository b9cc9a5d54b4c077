#include "process/tls_watch.h"

#include <sys/inotify.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <optional>
#include <utility>

#include "client/read_file.h"
#include "io/mutex.h"
#include "io/posix/thread_workers.h"
#include "server/logging/log.h"

namespace metasrv {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr std::chrono::seconds kPollInterval{2};
// How long new connections, and the destructor, wait for a reload in progress.
constexpr std::chrono::milliseconds kReloadTimeout{250};

// An empty file is an error, because an empty text in TlsPems means that the file is not configured.
std::expected<io::TlsPems, std::string> ReadPems(const server::TlsFiles& files) {
  io::TlsPems pems;
  for (const auto& [path, text] :
       {std::pair{&files.cert, &pems.cert}, {&files.key, &pems.key}, {&files.ca, &pems.ca}}) {
    if (path->empty()) continue;
    auto read = client::ReadFile(*path);
    if (!read) return std::unexpected("cannot read " + *path + ": " + read.error().message());
    if (read->empty()) return std::unexpected(*path + " is empty");
    *text = std::move(*read);
  }
  return pems;
}

}  // namespace

struct TlsWatch::Shared {
  Shared(server::TlsFiles watched, Side of_side, std::string alpn_protocol, std::vector<std::string> own_hosts,
         Check with_check);
  ~Shared() {
    if (inotify >= 0) close(inotify);
  }
  Shared(const Shared&) = delete;
  Shared& operator=(const Shared&) = delete;

  [[nodiscard]] std::expected<Credentials, std::string> MakeCredentials(const io::TlsPems& pems) const;
  // Returns whether inotify has reported a change in the directories of the files since the last call.
  [[nodiscard]] bool HasFileEvents() const;
  // The body of the thread. It reloads on request and also periodically, because inotify may be unavailable, and misses
  // changes on network file systems.
  void Run();
  // Switches to the files on disk if they pass the checks. Errors: why they do not pass.
  std::expected<void, std::string> Reload();

  const server::TlsFiles files;
  const Side side;
  const std::string protocol;
  const std::vector<std::string> hosts;
  const Check check;
  const int inotify = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
  io::TlsPems pems_in_use;  // the file contents behind `credentials`; only the reload thread uses this

  io::Mutex mutex;
  std::condition_variable changed;
  Credentials credentials ABSL_GUARDED_BY(mutex);
  std::vector<server::access::CertificateExpiry> expiries ABSL_GUARDED_BY(mutex);  // the expiry times of `credentials`
  std::string problem ABSL_GUARDED_BY(mutex);  // why the files on disk are unusable, or empty
  std::optional<SteadyClock::time_point> requested_at ABSL_GUARDED_BY(mutex);  // when the pending reload was requested
  bool has_deferred ABSL_GUARDED_BY(mutex) = false;                            // CurrentCredentials last returned null
  bool stopping ABSL_GUARDED_BY(mutex) = false;
  bool ended ABSL_GUARDED_BY(mutex) = false;  // the reload thread has finished
};

TlsWatch::Shared::Shared(server::TlsFiles watched, Side of_side, std::string alpn_protocol,
                         std::vector<std::string> own_hosts, Check with_check)
    : files(std::move(watched)),
      side(of_side),
      protocol(std::move(alpn_protocol)),
      hosts(std::move(own_hosts)),
      check(std::move(with_check)) {
  // The directories are watched instead of the files, because a file may be replaced by a rename. Kubernetes even
  // renames a directory into which the files link.
  for (const std::string* file : {&files.cert, &files.key, &files.ca}) {
    if (file->empty()) continue;
    const std::string directory = std::filesystem::path(*file).replace_filename(".");
    inotify_add_watch(inotify, directory.c_str(), IN_CLOSE_WRITE | IN_MOVED_TO | IN_CREATE);
  }
}

TlsWatch::TlsWatch(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {
  io::RunDetached("tls-files", [shared = shared_] { shared->Run(); });
}

TlsWatch::~TlsWatch() {
  io::MutexLock lock(shared_->mutex);
  shared_->stopping = true;
  shared_->changed.notify_all();
  shared_->changed.wait_for(lock, kReloadTimeout,
                            [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(shared_->mutex) { return shared_->ended; });
}

std::expected<TlsWatch::Credentials, std::string> TlsWatch::Shared::MakeCredentials(const io::TlsPems& pems) const {
  return side == Side::kServer ? io::TlsCredentials::ForServer(pems, protocol)
                               : io::TlsCredentials::ForClient(pems, protocol);
}

std::expected<std::unique_ptr<TlsWatch>, std::string> TlsWatch::Start(const server::TlsFiles& files, Side side,
                                                                      const std::string& protocol,
                                                                      std::vector<std::string> hosts, Check check) {
  const auto watch = std::make_shared<Shared>(files, side, protocol, std::move(hosts), std::move(check));
  auto pems = ReadPems(files);
  if (!pems) return std::unexpected("TLS: " + pems.error());
  auto credentials = watch->MakeCredentials(*pems);
  if (!credentials) return std::unexpected("TLS: " + credentials.error());
  watch->pems_in_use = std::move(*pems);
  {
    const io::MutexLock lock(watch->mutex);
    watch->credentials = std::move(*credentials);
    watch->expiries = server::CertificateEnds(files, watch->pems_in_use.cert, watch->pems_in_use.ca);
  }
  return std::unique_ptr<TlsWatch>(new TlsWatch(watch));
}

TlsWatch::Credentials TlsWatch::CurrentCredentials() {
  Shared& watch = *shared_;
  const io::MutexLock lock(watch.mutex);
  // Connections that have waited for one reload do not wait for the next, so a busy directory cannot starve them.
  if (!watch.requested_at && !watch.has_deferred && watch.HasFileEvents()) {
    watch.requested_at = SteadyClock::now();
    watch.changed.notify_all();
  }
  watch.has_deferred =
      watch.side == Side::kServer && watch.requested_at && SteadyClock::now() < *watch.requested_at + kReloadTimeout;
  return watch.has_deferred ? nullptr : watch.credentials;
}

std::optional<std::string> TlsWatch::problem() {
  const io::MutexLock lock(shared_->mutex);
  return shared_->problem.empty() ? std::nullopt : std::optional(shared_->problem);
}

std::vector<server::access::CertificateExpiry> TlsWatch::expiries() {
  const io::MutexLock lock(shared_->mutex);
  return shared_->expiries;
}

bool TlsWatch::Shared::HasFileEvents() const {
  std::array<char, 4096> events;
  bool has_events = false;
  while (read(inotify, events.data(), events.size()) > 0) has_events = true;
  return has_events;
}

void TlsWatch::Shared::Run() {
  std::string last_error;
  auto next_check = SteadyClock::now() + kPollInterval;
  io::MutexLock lock(mutex);
  while (true) {
    const bool is_requested = changed.wait_until(
        lock, next_check, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) { return stopping || requested_at; });
    if (stopping) break;
    lock.Unlock();
    const auto reloaded = Reload();
    const std::string error = reloaded ? "" : reloaded.error();
    const auto now = SteadyClock::now();
    lock.Lock();
    if (is_requested) requested_at.reset();
    if (now < next_check) continue;
    next_check = now + kPollInterval;
    // Certificate and key are replaced one after the other, so only an error that lasts for two checks is reported.
    const bool is_new_result = error != last_error;
    last_error = error;
    if (is_new_result || problem == error) continue;
    problem = error;
    if (!error.empty()) server::LogWarn("TLS: " + error + "; the ones before go on being used");
  }
  ended = true;
  changed.notify_all();
}

std::expected<void, std::string> TlsWatch::Shared::Reload() {
  const std::string names = files.cert.empty() ? files.ca : files.cert + " and " + files.key;
  const auto refuse = [&names](const std::string& reason) {
    return std::unexpected(names + " were changed and do not work together: " + reason);
  };
  auto pems = ReadPems(files);
  if (!pems) return refuse(pems.error());
  if (*pems == pems_in_use) return {};
  if (auto checked = check(); !checked) return refuse(checked.error());
  // The check has read the files on its own, so its verdict holds only if they have not changed meanwhile.
  if (ReadPems(files) != pems) return refuse("they are being written");
  if (auto fit = server::CheckReplacement(files, pems_in_use, *pems, hosts); !fit) return refuse(fit.error());
  auto made = MakeCredentials(*pems);
  if (!made) return refuse(made.error());
  server::LogInfo("TLS: " + (files.cert.empty() ? files.ca : files.cert) + " was replaced and is used from now on");
  pems_in_use = std::move(*pems);
  auto new_expiries = server::CertificateEnds(files, pems_in_use.cert, pems_in_use.ca);
  const io::MutexLock lock(mutex);
  credentials = std::move(*made);
  expiries = std::move(new_expiries);
  return {};
}

}  // namespace metasrv
