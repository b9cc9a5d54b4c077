#include "bin/tls_watch.h"

#include <sys/inotify.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <optional>
#include <utility>

#include "client/read_file.h"
#include "io/posix/thread_name.h"
#include "server/log.h"

namespace metasrv {
namespace {

constexpr std::chrono::seconds kPause{2};
constexpr std::chrono::hours kPauseOfWarnings{24};

// An empty text would mean that no such file is configured.
std::expected<io::TlsPems, std::string> Read(const server::TlsFiles& files) {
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

TlsWatch::TlsWatch(server::TlsFiles files, Side side, std::string protocol, Check check)
    : files_(std::move(files)),
      side_(side),
      protocol_(std::move(protocol)),
      check_(std::move(check)),
      news_(inotify_init1(IN_NONBLOCK | IN_CLOEXEC)) {
  // Files are replaced by renaming, or are links into a directory that is: Kubernetes does that.
  for (const std::string* file : {&files_.cert, &files_.key, &files_.ca}) {
    if (file->empty()) continue;
    const std::string directory = std::filesystem::absolute(*file).parent_path();
    inotify_add_watch(news_, directory.c_str(), IN_CLOSE_WRITE | IN_MOVED_TO | IN_CREATE);
  }
}

TlsWatch::~TlsWatch() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
  if (news_ >= 0) close(news_);
}

std::expected<TlsWatch::Credentials, std::string> TlsWatch::Make(const io::TlsPems& pems) const {
  return side_ == Side::kServer ? io::TlsCredentials::ForServer(pems, protocol_)
                                : io::TlsCredentials::ForClient(pems, protocol_);
}

std::expected<std::unique_ptr<TlsWatch>, std::string> TlsWatch::Start(const server::TlsFiles& files, Side side,
                                                                      const std::string& protocol, Check check) {
  std::unique_ptr<TlsWatch> watch(new TlsWatch(files, side, protocol, std::move(check)));
  auto pems = Read(files);
  if (!pems) return std::unexpected("TLS: " + pems.error());
  auto credentials = watch->Make(*pems);
  if (!credentials) return std::unexpected("TLS: " + credentials.error());
  watch->used_ = std::move(*pems);
  watch->credentials_ = std::move(*credentials);
  watch->WarnOfExpiry();
  watch->thread_ = std::thread([raw = watch.get()] { raw->Run(); });
  return watch;
}

TlsWatch::Credentials TlsWatch::Now() {
  if (HasNews()) {
    // Who looks already may have to wait for a disk, and nobody else should.
    const std::unique_lock looking(looking_, std::try_to_lock);
    if (looking) static_cast<void>(Look());
  }
  const std::lock_guard lock(mutex_);
  return credentials_;
}

std::optional<std::string> TlsWatch::problem() {
  const std::lock_guard lock(mutex_);
  return problem_.empty() ? std::nullopt : std::optional(problem_);
}

void TlsWatch::WarnOfExpiry() const {
  if (side_ == Side::kClient) return;
  if (const auto warning = server::WarningOfExpiry(files_, std::time(nullptr))) server::LogWarn("TLS: " + *warning);
}

bool TlsWatch::HasNews() const {
  std::array<char, 4096> news;
  bool has_news = false;
  while (read(news_, news.data(), news.size()) > 0) has_news = true;
  return has_news;
}

void TlsWatch::Run() {
  io::NameThisThread("tls-files");
  // Certificate and key are replaced one after the other: what does not fit for longer is a mistake, and told once.
  std::string problem;
  std::string told;
  auto warned = std::chrono::steady_clock::now();
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, kPause, [this] { return stopping_; })) {
    lock.unlock();
    if (const auto now = std::chrono::steady_clock::now(); now - warned >= kPauseOfWarnings) {
      WarnOfExpiry();
      warned = now;
    }
    {
      const std::lock_guard looking(looking_);
      const auto looked = Look();
      const std::string last = std::exchange(problem, looked ? "" : looked.error());
      if (problem == last && problem != told) {
        if (!problem.empty()) server::LogWarn("TLS: " + problem + "; the ones before go on being used");
        told = problem;
      }
    }
    lock.lock();
    problem_ = told;
  }
}

std::expected<void, std::string> TlsWatch::Look() {
  const std::string names = files_.cert.empty() ? files_.ca : files_.cert + " and " + files_.key;
  const auto refuse = [&names](const std::string& reason) {
    return std::unexpected(names + " were changed and do not work together: " + reason);
  };
  auto pems = Read(files_);
  if (!pems) return refuse(pems.error());
  if (*pems == used_) return {};
  if (auto checked = check_(); !checked) return refuse(checked.error());
  // The check has read the files itself.
  if (Read(files_) != pems) return refuse("they are being written");
  auto credentials = Make(*pems);
  if (!credentials) return refuse(credentials.error());
  server::LogInfo("TLS: " + (files_.cert.empty() ? files_.ca : files_.cert) + " was replaced and is used from now on");
  WarnOfExpiry();
  used_ = std::move(*pems);
  const std::lock_guard lock(mutex_);
  credentials_ = std::move(*credentials);
  return {};
}

}  // namespace metasrv
