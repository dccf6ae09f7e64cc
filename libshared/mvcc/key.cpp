#include "mvcc/key.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "base/append.hpp"
#include "env/state.hpp"

namespace ddb::mvcc {

namespace {

constexpr size_t run_max = 127;

constexpr uint8_t code_ends(size_t zeros) { return static_cast<uint8_t>(zeros); }
constexpr uint8_t code_goes_on(size_t zeros) { return static_cast<uint8_t>(255 - zeros); }
static_assert(code_ends(run_max - 1) < run_max && code_goes_on(run_max - 1) > run_max);

char* write_run(char* out, size_t zeros, bool ends) {
  *out++ = 0;
  for (; zeros >= run_max; zeros -= run_max) *out++ = static_cast<char>(run_max);
  *out++ = static_cast<char>(ends ? code_ends(zeros) : code_goes_on(zeros));
  return out;
}

constexpr size_t encoded_bytes_max(size_t user_key_bytes) { return 2 * user_key_bytes + 2; }

/// Byte by byte: keys are short, and have a zero every few bytes. Returns the end of what it has written.
char* write_key(char* out, BytesView user_key) {
  size_t zeros = 0;
  for (const char byte : user_key) {
    if (byte == 0) {
      ++zeros;
      continue;
    }
    if (zeros > 0) out = write_run(out, std::exchange(zeros, 0), false);
    *out++ = byte;
  }
  return write_run(out, zeros, true);
}

char* write_timestamp(char* out, Timestamp ts) {
  const uint64_t inverted = std::endian::native == std::endian::little ? std::byteswap(~ts.value) : ~ts.value;
  return copy_to(out, {reinterpret_cast<const char*>(&inverted), sizeof inverted});
}

struct Run {
  enum Kind { bad, ends, goes_on } kind = bad;
  size_t zeros = 0;
};

/// Cuts off what write_run wrote after its 00.
Run take_run(BytesView& in) {
  size_t full = 0;
  while (!in.empty() && static_cast<uint8_t>(in.front()) == run_max) {
    full += run_max;
    in.remove_prefix(1);
  }
  if (in.empty()) return {};
  const auto code = static_cast<uint8_t>(in.front());
  in.remove_prefix(1);
  if (code < run_max) return {Run::ends, full + code};
  const size_t zeros = full + (255 - code);
  return zeros == 0 || 255 - code >= static_cast<int>(run_max) ? Run{} : Run{Run::goes_on, zeros};
}

std::unexpected<Error> damaged(BytesView encoded) {
  return fail(Code::bad_data, fmt::format("stored key {} is damaged", to_hex(encoded)));
}

}  // namespace

Bytes encode_key(BytesView user_key) {
  const size_t most = encoded_bytes_max(user_key.size());
  if (std::array<char, 128> room; most <= room.size()) return {room.data(), write_key(room.data(), user_key)};  // may need no heap
  Bytes out;
  append_with(out, most, [&](char* at) { return write_key(at, user_key); });
  return out;
}

Result<Bytes> decode_key(BytesView encoded) {
  Bytes out;
  if (!decode_key_into(out, encoded)) return damaged(encoded);
  return out;
}

/// Byte by byte, into room that is there: keys are short, and have a zero every few bytes.
bool decode_key_into(Bytes& user_key, BytesView encoded) {
  size_t size = 0;
  for (;;) {
    const size_t limit = std::min(encoded.size(), user_key.size() - size);
    char* const out = user_key.data() + size;
    size_t plain = 0;
    for (; plain < limit && encoded[plain] != 0; ++plain) out[plain] = encoded[plain];
    size += plain;
    encoded.remove_prefix(plain);
    if (encoded.empty()) return false;
    if (encoded.front() != 0) {
      user_key.resize(size + encoded.size());
      continue;
    }
    encoded.remove_prefix(1);
    const Run run = take_run(encoded);
    if (run.kind == Run::bad) return false;
    if (size + run.zeros > user_key.size()) user_key.resize(size + run.zeros + encoded.size());
    std::fill_n(user_key.data() + size, run.zeros, '\0');
    size += run.zeros;
    if (run.kind == Run::ends) {
      if (size < user_key.size()) user_key.erase(size);
      return encoded.empty();
    }
    if (encoded.starts_with('\0')) return false;  // one run written as two
  }
}

Result<void> check_key(BytesView user_key) {
  static_assert(encoded_bytes_max(env::user_key_bytes_max) + timestamp_bytes <= env::table_key_bytes_max);
  if (user_key.size() <= env::user_key_bytes_max) return {};
  return fail(Code::too_long, fmt::format("a key of {} bytes is over the limit", user_key.size()),
              fmt::format("keys have at most {} bytes", env::user_key_bytes_max),
              Bytes{user_key});
}

Bytes version_key(BytesView encoded, Timestamp ts) {
  Bytes out;
  append_with(out, encoded.size() + timestamp_bytes, [&](char* at) { return write_timestamp(copy_to(at, encoded), ts); });
  return out;
}

void version_key_into(Bytes& stored, BytesView user_key, Timestamp ts) {
  stored.clear();
  append_with(stored, encoded_bytes_max(user_key.size()) + timestamp_bytes,
              [&](char* at) { return write_timestamp(write_key(at, user_key), ts); });
}

const Bytes& above_all_keys() {
  static const Bytes bound(env::user_key_bytes_max + 1, '\xff');  // encoded keys hold a zero byte
  return bound;
}

env::KeySpan stored_span(const env::KeySpan& span) {
  return {span.start.empty() ? Bytes{} : encode_key(span.start), span.end.empty() ? Bytes{} : encode_key(span.end)};
}

}  // namespace ddb::mvcc
