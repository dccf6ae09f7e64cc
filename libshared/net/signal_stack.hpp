// A stack for signal handlers, without which none can run after a stack overflow.
#pragma once

#include <array>
#include <csignal>

namespace ddb::net {

/// Make it a local variable at the start of a thread. A stack that the thread has already, such as a sanitizer's, stays in use.
class SignalStack {
 public:
  SignalStack() {
    ::sigaltstack(nullptr, &before_);
    const stack_t own{.ss_sp = bytes_.data(), .ss_flags = 0, .ss_size = bytes_.size()};
    if (before_.ss_flags == SS_DISABLE) ::sigaltstack(&own, nullptr);
  }
  ~SignalStack() { ::sigaltstack(&before_, nullptr); }
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  stack_t before_{};
  std::array<char, 64 << 10> bytes_{};
};

}  // namespace ddb::net
