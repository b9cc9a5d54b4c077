// Runs the credential_process of an AWS profile.
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <system_error>
#include <utility>
#include <vector>

#include "io/real/s3/credentials/issuers.h"

namespace metasrv::io::s3 {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds kTimeout(60);
constexpr int kPollMillis = 50;
constexpr std::size_t kOutputBytesMax = std::size_t{64} << 10U;

// Splits `command` into words as a shell does: at blanks, but not within quotes or after a backslash.
std::vector<std::string> SplitCommand(const std::string& command) {
  std::vector<std::string> words;
  char quote = '\0';
  bool is_in_word = false;
  for (std::size_t at = 0; at < command.size(); ++at) {
    const char c = command[at];
    const bool separates = quote == '\0' && (c == ' ' || c == '\t');
    if (!is_in_word && !separates) words.emplace_back();
    is_in_word = !separates;
    if (c == '\\' && quote != '\'' && at + 1 < command.size()) {
      words.back() += command[++at];
    } else if (quote == '\0' ? c == '"' || c == '\'' : c == quote) {
      quote = quote == '\0' ? c : '\0';
    } else if (!separates) {
      words.back() += c;
    }
  }
  return words;
}

// Starts the command with `output` as its stdout, and returns 0 or an errno. The child inherits none of this process's
// signal settings.
int Spawn(std::vector<std::string> words, int output, pid_t& child) {
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  sigset_t none{};
  sigset_t all{};
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawn_file_actions_t actions{};
  posix_spawnattr_t attributes{};
  int code = posix_spawn_file_actions_init(&actions);
  if (code == 0) code = posix_spawnattr_init(&attributes);
  if (code == 0) code = posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  if (code == 0) code = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  if (code == 0) code = posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  if (code == 0) code = posix_spawnattr_setsigmask(&attributes, &none);
  if (code == 0) code = posix_spawnattr_setsigdefault(&attributes, &all);
  if (code == 0) code = posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  if (code == 0) code = posix_spawnp(&child, arguments.front(), &actions, &attributes, arguments.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  return code;
}

// Reads the non-blocking pipe `input` until `child` has exited, and reaps the child. Errors: the cause of the failure.
std::expected<std::string, std::string> OutputOf(pid_t child, int input, const HttpClient& http) {
  const auto deadline = steady_clock::now() + kTimeout;
  std::string output;
  std::array<char, 4096> buffer{};
  pollfd readable{.fd = input, .events = POLLIN, .revents = 0};
  int status = 0;
  while (!http.is_cancelled() && steady_clock::now() < deadline && output.size() <= kOutputBytesMax) {
    const pid_t ended = waitpid(child, &status, WNOHANG);
    if (ended < 0) return std::unexpected(std::generic_category().message(errno));
    ssize_t size = 0;
    while (output.size() <= kOutputBytesMax && (size = read(input, buffer.data(), buffer.size())) > 0)
      output.append(buffer.data(), static_cast<std::size_t>(size));
    if (ended == child && status == 0) return output;
    if (ended == child && WIFEXITED(status))
      return std::unexpected("exit status " + std::to_string(WEXITSTATUS(status)));
    if (ended == child) return std::unexpected("signal " + std::to_string(WTERMSIG(status)));
    if (size == 0) readable.fd = -1;
    poll(&readable, 1, kPollMillis);  // a failure only shortens the wait
  }
  kill(child, SIGKILL);
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return std::unexpected(http.is_cancelled() ? "cancelled" : "it must end within 60 s, and print at most 64 KiB");
}

}  // namespace

Result<Credentials> RunCredentialProcess(const IssuerContext& context, const std::string& command) {
  const std::vector<std::string> words = SplitCommand(command);
  // Errors name only the program, because its arguments may hold a secret.
  const std::string issuer = "the credential_process " + words.front();
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return FailedCall(errno, "pipe for", issuer);
  pid_t child = 0;
  const int code = fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0 ? Spawn(words, ends[1], child) : errno;
  close(ends[1]);
  const auto output =
      code == 0 ? OutputOf(child, ends[0], context.http) : std::unexpected(std::generic_category().message(code));
  close(ends[0]);
  if (!output) return NoCredentials(issuer + " has failed: " + output.error());
  return ParseJsonCredentials(*output, issuer);
}

}  // namespace metasrv::io::s3
