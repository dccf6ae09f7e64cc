#include "codec/crc.hpp"

#include <isa-l/crc.h>
#include <isa-l/crc64.h>

#include <algorithm>
#include <cstring>

#include "codec/vector_state.hpp"

namespace ddb::codec {

#ifdef __x86_64__
namespace {

/// Keys and rows are mostly shorter. The library's vector code takes longer to start than the processor's instruction takes for all of that.
constexpr size_t short_bytes = 512;

template <class Word>
Word take_word(BytesView& bytes) {
  Word word;
  std::memcpy(&word, bytes.data(), sizeof word);
  bytes.remove_prefix(sizeof word);
  return word;
}

[[gnu::target("sse4.2")]] uint32_t crc32c_of_short(BytesView bytes, uint32_t state) {
  while (bytes.size() >= 8) state = static_cast<uint32_t>(__builtin_ia32_crc32di(state, take_word<uint64_t>(bytes)));
  if (bytes.size() >= 4) state = __builtin_ia32_crc32si(state, take_word<uint32_t>(bytes));
  if (bytes.size() >= 2) state = __builtin_ia32_crc32hi(state, take_word<uint16_t>(bytes));
  return bytes.empty() ? state : __builtin_ia32_crc32qi(state, take_word<uint8_t>(bytes));
}

}  // namespace
#endif

uint32_t crc32c(BytesView bytes, uint32_t seed) {
#ifdef __x86_64__
  if (bytes.size() < short_bytes && __builtin_cpu_supports("sse4.2")) return ~crc32c_of_short(bytes, ~seed);
#endif
  constexpr size_t piece_max = 1 << 30;  // the library counts in int
  uint32_t state = ~seed;
  while (!bytes.empty()) {
    const size_t size = std::min(bytes.size(), piece_max);
    // The library only reads; its prototype lacks the const.
    auto* data = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data()));
    state = crc32_iscsi(data, static_cast<int>(size), state);
    bytes.remove_prefix(size);
  }
  clear_vector_state();
  return ~state;
}

uint64_t crc64(BytesView bytes, uint64_t seed) {
  const uint64_t crc = crc64_ecma_refl(seed, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
  clear_vector_state();
  return crc;
}

}  // namespace ddb::codec
