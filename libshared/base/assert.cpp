#include "base/assert.hpp"

#include <execinfo.h>

#include <array>
#include <cstdio>
#include <cstdlib>

#include "base/crash_context.hpp"

namespace ddb {

void assertion_failed(const char* expression, const char* file, int line) {
  std::fprintf(stderr, "ddb: assertion failed: %s, at %s:%d\n", expression, file, line);
  const CrashScope scope{[&, work = crash_context](CrashLine& report) {
    report.add(" assertion=\"").add_escaped(expression).add(", at ").add_escaped(file).add(":").add_number(line).add("\"");
    describe_crash(work, report);
  }};
  if (are_crashes_reported) std::abort();
  std::array<void*, 64> frames;
  // `addr2line -Cfie PROGRAM +0xOFFSET` names the function of each; a debug build names them itself, and has lines.
  backtrace_symbols_fd(frames.data(), backtrace(frames.data(), frames.size()), fileno(stderr));
  std::abort();
}

}  // namespace ddb
