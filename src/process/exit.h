#pragma once

#include <string>

// The ways in which databend-meta exits: after an error, after a crash, and by a deadline.
namespace metasrv {

inline constexpr int kFailure = 1;

// Installs handlers that flush the log after an uncaught exception or an abort, and print the exception's cause.
void InstallCrashHandlers();

// Logs and prints the error, and closes the log. Returns the exit status.
int Fail(const std::string& text);

// Makes the process exit within ten seconds from now, even if a disk hangs or the reader of its output has stopped.
void SetExitDeadline(int exit_status);

}  // namespace metasrv
