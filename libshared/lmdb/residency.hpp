// Lets a thread read mapped files without waiting for the disk (OV6).
//
// Code that is about to touch mapped bytes calls require_resident(). While the thread has a ResidencyCheck open, bytes that are not
// in memory end the read with NotResident. unless_missed() and MissableCursor catch that, so it never reaches a core.
#pragma once

#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "env/state.hpp"

namespace ddb::lmdb {

struct NotResident {};

/// Remembers for some milliseconds which pages the kernel has reported in memory, because each question is a system call.
class ResidencyCache {
 public:
  /// As is_resident(). A page that was missing is asked about again.
  bool has(BytesView mapped);

 private:
  static constexpr size_t chunk_pages = 16;
  struct Chunk {
    uintptr_t number = 0;
    int64_t period = 0;  // in which the kernel was asked
    std::array<unsigned char, chunk_pages> states{};
  };

  std::array<Chunk, 256> chunks_{};
};

/// Collects the bytes that a thread's reads have missed. After many hits in a row it only samples.
class ResidencyCheck {
 public:
  /// The check that is open on this thread; null: reads wait for the disk.
  static ResidencyCheck* current() { return current_; }

  /// Checks do not nest. After `misses_max` misses every read counts as one, and asks for nothing.
  void open(uint32_t misses_max);
  /// Returns the mapped bytes to fetch: those that were missed, and those to read ahead.
  std::vector<BytesView> close();

  uint32_t misses() const { return misses_; }  // since open(); zero once it is closed
  void count_miss() { ++misses_; }
  bool is_sampling() const { return looks_left_ == 0; }
  bool is_saturated() const { return misses_ >= misses_max_; }

  /// False: some of these bytes are not in memory, and it has collected them.
  bool admits(BytesView mapped) {
    if (unchecked_ == 0 || mapped.size() > sampled_bytes_max) return look_at(mapped);
    --unchecked_;
    return true;
  }
  /// Collects bytes that are not in memory.
  void want(BytesView mapped);

 private:
  static constexpr size_t sampled_bytes_max = 64 << 10;
  static constexpr uint32_t looks_at_first = 2'000;
  static inline thread_local ResidencyCheck* current_ = nullptr;

  bool look_at(BytesView mapped);

  ResidencyCache cache_;
  std::vector<BytesView> wanted_;
  uint32_t misses_ = 0;
  uint32_t misses_max_ = 0;
  uint32_t looks_left_ = looks_at_first;  // until it only samples
  uint32_t unchecked_ = 0;                // reads until the next sample
};

/// Whether all of these bytes are in memory. True where the kernel does not tell.
bool is_resident(BytesView mapped);
/// Has the disk begin to read these bytes, and returns. An open check collects them instead.
void prefetch(BytesView mapped);
/// Returns when bytes that were prefetched are in memory, or cannot be read. They may have been unmapped meanwhile.
void await_resident(BytesView mapped);

/// Throws NotResident if a check is open and finds some of these bytes missing.
inline void require_resident(BytesView mapped) {
  if (ResidencyCheck* const check = ResidencyCheck::current(); check != nullptr && !check->admits(mapped)) throw NotResident{};
}

/// Returns what `read` does, or an empty value after a miss.
template <class Read>
auto unless_missed(const Read& read) -> decltype(read()) {
  ResidencyCheck* const check = ResidencyCheck::current();
  try {
    if (check == nullptr || !check->is_saturated()) return read();
    check->count_miss();
  } catch (const NotResident&) {
    ResidencyCheck::current()->count_miss();
  }
  return {};
}

/// A cursor on which a miss looks like the end. `Inner` must be able to seek after one of its moves has thrown.
template <class Inner>
class MissableCursor final : public env::Cursor {
 public:
  template <class... Arguments>
  explicit MissableCursor(std::in_place_t, Arguments&&... arguments) : inner_{std::forward<Arguments>(arguments)...} {}

  bool seek(BytesView key) override {
    return valid_ = unless_missed([&] { return inner_.seek(key); });
  }
  bool seek_before(BytesView key) override {
    return valid_ = unless_missed([&] { return inner_.seek_before(key); });
  }
  bool seek_version(BytesView key) override {
    return valid_ = unless_missed([&] { return inner_.seek_version(key); });
  }
  bool seek_newer(BytesView key, uint64_t timestamp) override {
    return valid_ = unless_missed([&] { return inner_.seek_newer(key, timestamp); });
  }
  bool next() override {
    return step([this] { return inner_.next(); });
  }
  bool prev() override {
    return step([this] { return inner_.prev(); });
  }
  bool valid() const override { return valid_; }
  BytesView key() const override { return inner_.key(); }
  BytesView value() const override { return inner_.value(); }
  Inner& inner() { return inner_; }

 private:
  bool step(const auto& move) {
    try {
      return valid_ = move();
    } catch (const NotResident&) {
      ResidencyCheck::current()->count_miss();
      return valid_ = false;
    }
  }

  Inner inner_;
  bool valid_ = false;
};

}  // namespace ddb::lmdb
