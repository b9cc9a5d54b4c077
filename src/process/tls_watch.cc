#include "process/tls_watch.h"

#include <sys/inotify.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <optional>
#include <utility>

#include "client/read_file.h"
#include "io/posix/thread_workers.h"
#include "server/logging/log.h"

namespace metasrv {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr std::chrono::seconds kPause{2};
// How long new connections, and the end of the process, wait for a reload.
constexpr std::chrono::milliseconds kReloadPatience{250};

// An empty text would mean that no such file is configured.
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
  Shared(server::TlsFiles watched, Side of_side, std::string spoken, Check with_check);
  ~Shared() {
    if (inotify >= 0) close(inotify);
  }
  Shared(const Shared&) = delete;
  Shared& operator=(const Shared&) = delete;

  [[nodiscard]] std::expected<Credentials, std::string> Make(const io::TlsPems& pems) const;
  // Whether inotify has reported a change in the directories of the files since the last call.
  [[nodiscard]] bool HasNews() const;
  // Reloads on request, and also periodically: inotify may be unavailable, and misses changes on network file systems.
  void Run();
  // Uses the files as they are, if they pass the checks. Errors: why they do not.
  std::expected<void, std::string> Reload();

  const server::TlsFiles files;
  const Side side;
  const std::string protocol;
  const Check check;
  const int inotify = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
  io::TlsPems used;  // the thread's

  std::mutex mutex;
  std::condition_variable changed;
  Credentials credentials;
  std::vector<server::access::CertificateExpiry> ends;  // of `credentials`
  std::string problem;                                  // empty: none
  std::optional<SteadyClock::time_point> requested_at;  // of the reload that has not ended yet
  bool has_deferred = false;                            // the last call of Now returned null
  bool stopping = false;
  bool ended = false;
};

TlsWatch::Shared::Shared(server::TlsFiles watched, Side of_side, std::string spoken, Check with_check)
    : files(std::move(watched)), side(of_side), protocol(std::move(spoken)), check(std::move(with_check)) {
  // Files are replaced by renaming, or are links into a directory that is: Kubernetes does that.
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
  std::unique_lock lock(shared_->mutex);
  shared_->stopping = true;
  shared_->changed.notify_all();
  shared_->changed.wait_for(lock, kReloadPatience, [this] { return shared_->ended; });
}

std::expected<TlsWatch::Credentials, std::string> TlsWatch::Shared::Make(const io::TlsPems& pems) const {
  return side == Side::kServer ? io::TlsCredentials::ForServer(pems, protocol)
                               : io::TlsCredentials::ForClient(pems, protocol);
}

std::expected<std::unique_ptr<TlsWatch>, std::string> TlsWatch::Start(const server::TlsFiles& files, Side side,
                                                                      const std::string& protocol, Check check) {
  const auto watch = std::make_shared<Shared>(files, side, protocol, std::move(check));
  auto pems = ReadPems(files);
  if (!pems) return std::unexpected("TLS: " + pems.error());
  auto credentials = watch->Make(*pems);
  if (!credentials) return std::unexpected("TLS: " + credentials.error());
  watch->used = std::move(*pems);
  watch->credentials = std::move(*credentials);
  watch->ends = server::CertificateEnds(files, watch->used.cert, watch->used.ca);
  return std::unique_ptr<TlsWatch>(new TlsWatch(watch));
}

TlsWatch::Credentials TlsWatch::Now() {
  Shared& watch = *shared_;
  const std::lock_guard lock(watch.mutex);
  // Connections that have waited for one reload do not wait for the next, so a busy directory cannot starve them.
  if (!watch.requested_at && !watch.has_deferred && watch.HasNews()) {
    watch.requested_at = SteadyClock::now();
    watch.changed.notify_all();
  }
  watch.has_deferred =
      watch.side == Side::kServer && watch.requested_at && SteadyClock::now() < *watch.requested_at + kReloadPatience;
  return watch.has_deferred ? nullptr : watch.credentials;
}

std::optional<std::string> TlsWatch::problem() {
  const std::lock_guard lock(shared_->mutex);
  return shared_->problem.empty() ? std::nullopt : std::optional(shared_->problem);
}

std::vector<server::access::CertificateExpiry> TlsWatch::ends() {
  const std::lock_guard lock(shared_->mutex);
  return shared_->ends;
}

bool TlsWatch::Shared::HasNews() const {
  std::array<char, 4096> news;
  bool has_news = false;
  while (read(inotify, news.data(), news.size()) > 0) has_news = true;
  return has_news;
}

void TlsWatch::Shared::Run() {
  std::string last_error;
  auto next_check = SteadyClock::now() + kPause;
  std::unique_lock lock(mutex);
  while (true) {
    const bool is_requested = changed.wait_until(lock, next_check, [this] { return stopping || requested_at; });
    if (stopping) break;
    lock.unlock();
    const auto reloaded = Reload();
    const std::string error = reloaded ? "" : reloaded.error();
    const auto now = SteadyClock::now();
    lock.lock();
    if (is_requested) requested_at.reset();
    if (now < next_check) continue;
    next_check = now + kPause;
    // Certificate and key are replaced one after the other, so only an error that lasts for two checks is reported.
    if (std::exchange(last_error, error) != error || problem == error) continue;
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
  if (*pems == used) return {};
  if (auto checked = check(); !checked) return refuse(checked.error());
  // The check has read the files itself.
  if (ReadPems(files) != pems) return refuse("they are being written");
  auto made = Make(*pems);
  if (!made) return refuse(made.error());
  server::LogInfo("TLS: " + (files.cert.empty() ? files.ca : files.cert) + " was replaced and is used from now on");
  used = std::move(*pems);
  auto new_ends = server::CertificateEnds(files, used.cert, used.ca);
  const std::lock_guard lock(mutex);
  credentials = std::move(*made);
  ends = std::move(new_ends);
  return {};
}

}  // namespace metasrv
