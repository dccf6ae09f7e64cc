#include "base/assert.hpp"

#include <execinfo.h>

#include <array>
#include <cstdio>
#include <cstdlib>

namespace ddb {

void assertion_failed(const char* expression, const char* file, int line) {
  std::fprintf(stderr, "ddb: assertion failed: %s, at %s:%d\n", expression, file, line);
  std::array<void*, 64> frames;
  // `addr2line -Cfie PROGRAM +0xOFFSET` names the function of each; a debug build names them itself, and has lines.
  backtrace_symbols_fd(frames.data(), backtrace(frames.data(), frames.size()), fileno(stderr));
  std::abort();
}

}  // namespace ddb
