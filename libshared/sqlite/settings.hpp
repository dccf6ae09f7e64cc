// What a program has set for one connection, and what the parts that run its statements have to obey.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>

#include "net/loop.hpp"

namespace ddb::sqlite {

/// When the program is willing to wait for others.
struct Patience {
  int timeout_ms = 0;
  int (*handler)(void*, int) = nullptr;
  void* app = nullptr;
};

/// Under SQLite's mutex of the connection.
struct Settings {
  Patience patience;
  std::map<int, int> limits;  // by number: what the program has lowered
  bool read_only = false;
  bool attaches_read_only = false;
  bool query_only = false;  // as the session has it
};

/// How one statement has fared so far.
struct Attempts {
  Instant began = net::Loop::now();
  int failed = 0;
  int waits = 0;

  Duration patience_left(const Patience& patience) const {
    return std::max(began + std::chrono::milliseconds{patience.timeout_ms} - net::Loop::now(), Duration::zero());
  }
};

}  // namespace ddb::sqlite
