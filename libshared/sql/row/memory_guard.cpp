#include "sql/row/memory_guard.hpp"

#include <jemalloc/jemalloc.h>
#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>

#include "base/memory_budget.hpp"
#include "sql/row/unrefused_memory.hpp"

#pragma weak mallctl  // sanitizers and applications bring an allocator of their own

namespace ddb::sql {

namespace {

constexpr size_t counted_block_bytes = 4 << 10;     // smaller allocations are too frequent for atomic instructions
constexpr size_t refusable_block_bytes = 32 << 20;  // more than any stored value has; MemoryGuard sees to smaller ones

/// Resident bytes that the kernel cannot drop; zero if it does not tell.
size_t anonymous_bytes() {
  size_t mapped = 0, resident = 0, of_files = 0;
  std::ifstream{"/proc/self/statm"} >> mapped >> resident >> of_files;
  return (resident - of_files) * static_cast<size_t>(::sysconf(_SC_PAGESIZE));
}

void purge_free_memory() {
  if (::mallctl == nullptr) return;
  ::mallctl(("arena." + std::to_string(MALLCTL_ARENAS_ALL) + ".purge").c_str(), nullptr, nullptr, nullptr, 0);
}

/// SQLite's allocator. As in its own one, each block follows its size.
struct CountingAllocator {
  static bool reserve(size_t bytes) {
    if (bytes > refusable_block_bytes && !UnrefusedMemory::is_on())
      return MemoryBudget::of_process().try_reserve(MemoryUse::sqlite, bytes);
    if (bytes >= counted_block_bytes) MemoryBudget::of_process().reserve(MemoryUse::sqlite, bytes);
    return true;
  }
  static void release(size_t bytes) {
    if (bytes >= counted_block_bytes) MemoryBudget::of_process().release(MemoryUse::sqlite, bytes);
  }
  static uint64_t* head_of(void* block) { return static_cast<uint64_t*>(block) - 1; }
  static int size(void* block) { return block == nullptr ? 0 : static_cast<int>(*head_of(block)); }

  static void* resize(void* block, int wanted) {
    const auto bytes = static_cast<size_t>(wanted);
    const auto before = static_cast<size_t>(size(block));
    if (!reserve(bytes)) return nullptr;
    const size_t whole = bytes + sizeof(uint64_t);
    auto* const head = static_cast<uint64_t*>(block == nullptr ? std::malloc(whole) : std::realloc(head_of(block), whole));
    release(head == nullptr ? bytes : before);
    if (head == nullptr) return nullptr;
    *head = bytes;
    return head + 1;
  }
  [[gnu::flatten]] static void* allocate(int bytes) { return resize(nullptr, bytes); }
  static void deallocate(void* block) {
    release(*head_of(block));
    std::free(head_of(block));
  }
};

}  // namespace

Result<void> MemoryGuard::measure() {
  unmeasured_ = 0;
  const size_t limit = MemoryBudget::of_process().limit();
  if (limit == MemoryBudget::unlimited) return {};
  const size_t high = limit / 4 * 3;
  size_t now = anonymous_bytes();
  if (now > high) {
    purge_free_memory();
    now = anonymous_bytes();
  }
  lowest_ = std::min(lowest_, now);
  // The less is left, the less a transaction may grow: the one that began first fails first.
  const size_t allowed = interval_bytes + (limit - std::min(limit, now)) / 2;
  return now > high && now - lowest_ > allowed ? out_of_memory("the statement") : Result<void>{};
}

void count_sqlite_memory() {
  const sqlite3_mem_methods methods{.xMalloc = CountingAllocator::allocate,
                                    .xFree = CountingAllocator::deallocate,
                                    .xRealloc = CountingAllocator::resize,
                                    .xSize = CountingAllocator::size,
                                    .xRoundup = [](int bytes) { return (bytes + 7) & ~7; },
                                    .xInit = [](void*) { return SQLITE_OK; },
                                    .xShutdown = [](void*) {},
                                    .pAppData = nullptr};
  sqlite3_config(SQLITE_CONFIG_MALLOC, &methods);
}

}  // namespace ddb::sql
