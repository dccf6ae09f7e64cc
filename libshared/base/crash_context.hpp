// What the running code works on, for the report of a crash (cli/crash_report.hpp). Nothing is formatted before a crash.
#pragma once

#include <array>
#include <atomic>
#include <charconv>
#include <cstdint>
#include <string_view>
#include <utility>

namespace ddb {

/// A line of key=value pairs that a signal handler can build, because it allocates nothing. What does not fit is cut off.
class CrashLine {
 public:
  CrashLine& add(std::string_view text) {
    size_ += text.copy(bytes_.data() + size_, bytes_.size() - size_);
    return *this;
  }
  /// With leading zeros up to `digits_min`.
  CrashLine& add_number(uint64_t number, int digits_min = 1, int base = 10) {
    std::array<char, 20> digits{};
    const char* const end = std::to_chars(digits.begin(), digits.end(), number, base).ptr;
    for (auto size = end - digits.data(); size < digits_min; ++size) add("0");
    return add({digits.data(), end});
  }
  /// For a value in quotes. Bytes other than printable ASCII become question marks.
  CrashLine& add_escaped(std::string_view text) {
    for (const char c : text.substr(0, bytes_.size())) {
      if (c == '"' || c == '\\') add("\\");
      add(c >= ' ' && c <= '~' ? std::string_view{&c, 1} : "?");
    }
    return *this;
  }

  std::string_view text() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, 2048> bytes_{};
  size_t size_ = 0;
};

struct CrashContext {
  const void* subject;
  void (*describe)(const void* subject, CrashLine& line);
};

/// The innermost CrashScope, or null. It belongs to the running fiber: a scheduler exchanges it at each switch.
inline constinit thread_local const CrashContext* crash_context = nullptr;

/// True while a signal handler prints the stack of an abort().
inline constinit std::atomic<bool> are_crashes_reported = false;

inline void describe_crash(const CrashContext* context, CrashLine& line) {
  if (context != nullptr) context->describe(context->subject, line);
}

/// While it is the innermost one, a crash calls `describe(CrashLine&)`, which appends " key=value" pairs. That runs in a signal
/// handler, so it must neither allocate nor lock. It must not reveal users' values.
template <class Describe>
class CrashScope {
 public:
  explicit CrashScope(Describe describe) : describe_{std::move(describe)} {
    std::atomic_signal_fence(std::memory_order_release);
    crash_context = &context_;
  }
  ~CrashScope() { crash_context = outer_; }
  CrashScope(const CrashScope&) = delete;
  CrashScope& operator=(const CrashScope&) = delete;

 private:
  static void call(const void* describe, CrashLine& line) { (*static_cast<const Describe*>(describe))(line); }

  const Describe describe_;
  const CrashContext context_{&describe_, call};
  const CrashContext* const outer_ = crash_context;
};

/// `kind` is one word, and outlives the scope. `range`: zero if there is none.
inline auto request_crash_scope(std::string_view kind, uint64_t range = 0) {
  return CrashScope{[kind, range](CrashLine& line) {
    line.add(" request=").add(kind);
    if (range != 0) line.add(" range=").add_number(range);
  }};
}

}  // namespace ddb
