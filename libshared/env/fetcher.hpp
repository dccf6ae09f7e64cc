// Brings the parts of a store's state that reads have missed into memory, while the store's thread goes on (OV6).
#pragma once

#include <cstdint>
#include <memory>

namespace ddb::env {

/// OV8: background reads yield to those of clients and of applied entries.
enum class Priority : uint8_t { foreground, background };

/// The reads from the disk that one attempt has asked for.
struct Fetch {
  bool is_done = false;
};

/// Between begin() and end() no read of the state waits for the disk. One that would is a *miss*: State::get() finds nothing, and
/// a cursor is invalid until it seeks again. Cores use it through DiskWait, on their own thread.
class Fetcher {
 public:
  virtual ~Fetcher() = default;
  /// Attempts do not nest. After `misses_max` misses, further reads may miss without being fetched.
  virtual void begin(uint32_t misses_max) = 0;
  /// Misses since begin(); zero outside of an attempt.
  virtual uint32_t misses() const = 0;
  /// Returns null if nothing was missed. Otherwise Store::fetched() is called once the fetch is done.
  virtual std::shared_ptr<const Fetch> end(Priority priority) = 0;
};

}  // namespace ddb::env
