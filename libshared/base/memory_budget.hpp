// The memory that a process may use, and the reservations of its large consumers.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/result.hpp"

namespace ddb {

enum class MemoryUse : uint8_t { overlay, cache, sort, transaction, result, sqlite, session, plan };

/// Labels for metrics, indexed by MemoryUse.
inline constexpr std::array<std::string_view, 8> memory_use_names{"overlay", "cache",  "sort",    "transaction",
                                                                  "result",  "sqlite", "session", "plan"};

/// Counts bytes; it neither allocates nor waits. A consumer that is refused spills, evicts, slows down or fails. Thread-safe.
class MemoryBudget {
 public:
  static constexpr size_t unlimited = size_t{1} << 50;

  constexpr explicit MemoryBudget(size_t limit = unlimited) : limit_{limit} {}
  /// The budget of this process. It is unlimited until a program sets its limit (cli/memory_option.hpp).
  static MemoryBudget& of_process();

  /// Bytes for the whole process.
  size_t limit() const { return limit_; }
  /// Existing reservations stay, even above a lower limit.
  void set_limit(size_t bytes) { limit_ = bytes; }
  /// Bytes for all reservations together. The other half of the limit is for what nobody counts: code, stacks, messages,
  /// fragmentation, and the kernel's cache of files.
  size_t capacity() const { return limit() / 2; }

  size_t used() const { return used_; }
  size_t used(MemoryUse use) const { return used_by_[std::to_underlying(use)]; }
  /// Bytes of capacity() that are not reserved.
  size_t available() const;

  /// Returns false, and reserves nothing, if `bytes` are not available. Prefer a MemoryReservation to these three calls.
  [[nodiscard]] bool try_reserve(MemoryUse use, size_t bytes);
  /// Reserves even beyond the capacity, for memory that cannot be refused.
  void reserve(MemoryUse use, size_t bytes);
  void release(MemoryUse use, size_t bytes);

 private:
  std::atomic<size_t> limit_;
  std::atomic<size_t> used_{0};
  std::array<std::atomic<size_t>, memory_use_names.size()> used_by_{};
};

/// Bytes that one consumer holds of a budget, until it is destroyed. The budget must outlive it. Not thread-safe.
/// A change of size takes atomic instructions, so hot paths should resize in steps.
class MemoryReservation {
 public:
  explicit MemoryReservation(MemoryUse use, MemoryBudget& budget = MemoryBudget::of_process()) : budget_{&budget}, use_{use} {}
  MemoryReservation(MemoryReservation&& other) noexcept
      : budget_{other.budget_}, use_{other.use_}, bytes_{std::exchange(other.bytes_, 0)} {}
  MemoryReservation& operator=(MemoryReservation&& other) noexcept;
  ~MemoryReservation() {
    if (bytes_ != 0) resize(0);
  }

  size_t bytes() const { return bytes_; }
  /// Returns false, and keeps its size, if the growth is not available. Shrinking always succeeds.
  [[nodiscard]] bool try_resize(size_t bytes);
  /// Resizes even beyond the budget's capacity.
  void resize(size_t bytes);

 private:
  MemoryBudget* budget_;
  MemoryUse use_;
  size_t bytes_ = 0;
};

/// The error of work that can neither get memory nor spill; SQLSTATE 53200. `what` names the consumer: "the result".
std::unexpected<Error> out_of_memory(std::string_view what);

}  // namespace ddb
