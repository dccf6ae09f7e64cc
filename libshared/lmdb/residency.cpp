#include "lmdb/residency.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <span>
#include <thread>

#include "base/assert.hpp"

namespace ddb::lmdb {

namespace {

// A page that the kernel evicts within this time may cost the loop one fault.
constexpr auto residency_lasts = std::chrono::milliseconds{10};
constexpr uint32_t looks_after_miss = 100'000;
constexpr uint32_t unchecked_between_samples = 60;  // the period is prime, so it does not resonate with the depth of a tree
// The kernel silently cuts each call to the disk's largest request, by default no less than the minimum. So the calls overlap.
constexpr size_t prefetch_bytes_min = 128 << 10;
constexpr size_t prefetch_bytes_max = 256 << 10;

size_t memory_page_bytes() {
  static const auto bytes = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  return bytes;
}

/// Extends the bytes down to the start of a page, as the kernel's calls demand.
std::span<char> from_page_start(BytesView mapped) {
  const size_t before = reinterpret_cast<uintptr_t>(mapped.data()) % memory_page_bytes();
  return {const_cast<char*>(mapped.data()) - before, mapped.size() + before};
}

}  // namespace

bool ResidencyCache::has(BytesView mapped) {
  const size_t page_bytes = memory_page_bytes();
  if (mapped.empty() || mapped.size() > chunk_pages * page_bytes) return is_resident(mapped);
  const int64_t period = std::chrono::steady_clock::now().time_since_epoch() / residency_lasts;
  const auto start = reinterpret_cast<uintptr_t>(mapped.data());
  for (uintptr_t page = start / page_bytes; page * page_bytes < start + mapped.size(); ++page) {
    const uintptr_t number = page / chunk_pages;
    Chunk& chunk = chunks_[number % chunks_.size()];
    const auto is_there = [&] { return (chunk.states[page % chunk_pages] & 1) != 0; };
    if (chunk.number == number && chunk.period == period && is_there()) continue;
    chunk = {number, period};
    char* const first = const_cast<char*>(mapped.data()) + static_cast<ptrdiff_t>(number * chunk_pages * page_bytes - start);
    // The chunk may reach beyond the map.
    if (::mincore(first, chunk_pages * page_bytes, chunk.states.data()) != 0) return chunk = {}, is_resident(mapped);
    if (!is_there()) return false;
  }
  return true;
}

void ResidencyCheck::open(uint32_t misses_max) {
  DDB_ASSERT(current_ == nullptr);
  current_ = this;
  misses_max_ = misses_max;
}

std::vector<BytesView> ResidencyCheck::close() {
  current_ = nullptr;
  misses_ = 0;
  return std::exchange(wanted_, {});
}

bool ResidencyCheck::look_at(BytesView mapped) {
  if (!cache_.has(mapped)) return want(mapped), false;
  if (looks_left_ > 0) --looks_left_;
  else unchecked_ = unchecked_between_samples;
  return true;
}

void ResidencyCheck::want(BytesView mapped) {
  looks_left_ = looks_after_miss;
  unchecked_ = 0;
  wanted_.push_back(mapped);
}

bool is_resident(BytesView mapped) {
  std::array<unsigned char, 64> states{};
  const std::span<char> all = from_page_start(mapped);
  const size_t step = states.size() * memory_page_bytes();
  for (size_t at = 0; at < all.size(); at += step) {
    const size_t bytes = std::min(step, all.size() - at);
    if (::mincore(all.data() + at, bytes, states.data()) != 0) return true;
    const auto told = std::span{states}.first((bytes - 1) / memory_page_bytes() + 1);
    if (std::ranges::any_of(told, [](unsigned char state) { return (state & 1) == 0; })) return false;
  }
  return true;
}

void prefetch(BytesView mapped) {
  if (ResidencyCheck* const check = ResidencyCheck::current()) {
    if (!is_resident(mapped)) check->want(mapped);
    return;
  }
  const std::span<char> all = from_page_start(mapped);
  for (size_t at = 0; at < all.size(); at += prefetch_bytes_min)
    ::madvise(all.data() + at, std::min(prefetch_bytes_max, all.size() - at), MADV_WILLNEED);
}

void await_resident(BytesView mapped) {
  const std::span<char> all = from_page_start(mapped);
  if (::madvise(all.data(), all.size(), MADV_POPULATE_READ) == 0 || errno != EINVAL) return;
  // Linux before 5.14 has no call that waits.
  using namespace std::chrono_literals;
  for (auto pause = 50us; pause < 50ms && !is_resident(mapped); pause += pause / 4) std::this_thread::sleep_for(pause);
}

}  // namespace ddb::lmdb
