#pragma once

#include <string>

// How databend-meta ends, in order or not.
namespace metasrv {

inline constexpr int kFailure = 1;

// Makes uncaught exceptions and aborts name their cause and flush the log.
void InstallCrashHandlers();

// Logs and prints the error, and closes the log. Returns the exit status.
int Fail(const std::string& text);

// Exits within ten seconds from now, even if a disk hangs or the reader of the output has stopped.
void SetExitDeadline(int exit_status);

}  // namespace metasrv
