#include "base/memory_budget.hpp"

#include <algorithm>
#include <string>

namespace ddb {

MemoryBudget& MemoryBudget::of_process() {
  static constinit MemoryBudget budget;
  return budget;
}

size_t MemoryBudget::available() const {
  const size_t all = capacity();
  return all - std::min(all, used());
}

bool MemoryBudget::try_reserve(MemoryUse use, size_t bytes) {
  const size_t all = capacity();
  size_t before = used_;
  do {
    if (bytes > all - std::min(all, before)) return false;
  } while (!used_.compare_exchange_weak(before, before + bytes));
  used_by_[std::to_underlying(use)] += bytes;
  return true;
}

void MemoryBudget::reserve(MemoryUse use, size_t bytes) {
  used_ += bytes;
  used_by_[std::to_underlying(use)] += bytes;
}

void MemoryBudget::release(MemoryUse use, size_t bytes) {
  used_by_[std::to_underlying(use)] -= bytes;
  used_ -= bytes;
}

MemoryReservation& MemoryReservation::operator=(MemoryReservation&& other) noexcept {
  if (this == &other) return *this;
  resize(0);
  budget_ = other.budget_;
  use_ = other.use_;
  bytes_ = std::exchange(other.bytes_, 0);
  return *this;
}

bool MemoryReservation::try_resize(size_t bytes) {
  if (bytes > bytes_ && !budget_->try_reserve(use_, bytes - bytes_)) return false;
  if (bytes < bytes_) budget_->release(use_, bytes_ - bytes);
  bytes_ = bytes;
  return true;
}

void MemoryReservation::resize(size_t bytes) {
  if (bytes > bytes_) budget_->reserve(use_, bytes - bytes_);
  if (bytes < bytes_) budget_->release(use_, bytes_ - bytes);
  bytes_ = bytes;
}

std::unexpected<Error> out_of_memory(std::string_view what) {
  return fail(SqlState::out_of_memory, "out of memory for " + std::string{what},
              "do less at once, or raise the server's --memory");
}

}  // namespace ddb
