// Marks calls that SQLite makes to its own API, such as to read its schema: the linker routes them through this library again.
#pragma once

#include <utility>

namespace ddb::sqlite {

/// Within its scope, this thread's calls of SQLite are not intercepted, even for an adopted file. With `inside` false they are
/// intercepted again, for callbacks into the program.
class ReentrancyGuard {
 public:
  explicit ReentrancyGuard(bool inside = true) : before_{std::exchange(now, inside)} {}
  ~ReentrancyGuard() { now = before_; }
  ReentrancyGuard(const ReentrancyGuard&) = delete;
  ReentrancyGuard& operator=(const ReentrancyGuard&) = delete;
  static inline thread_local bool now = false;

 private:
  const bool before_;
};

}  // namespace ddb::sqlite
