// What a dying server logs: its signal, its work (base/crash_context.hpp) and its stack. See "A server has crashed" in ddb-oncall(7).
#pragma once

#include <functional>
#include <string>

#include "base/result.hpp"
#include "cli/log.hpp"

namespace ddb::cli {

/// Runs `serve`, and meanwhile reports SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, failed assertions and uncaught exceptions of all
/// threads. The signal then takes its usual course, to a sanitizer or a core dump. The exception of a failed system call becomes io.
///
/// Only for a program's own main thread: a library must leave signals to its host. Other threads need a net::SignalStack.
Result<void> report_crashes(const Log& log, const std::function<Result<void>()>& serve);

/// Within report_crashes(): a crash also appends a line to this file, in the format of server/event_history.hpp.
void record_crashes_in(const std::string& path);

}  // namespace ddb::cli
