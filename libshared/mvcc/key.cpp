#include "mvcc/key.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "env/state.hpp"

namespace ddb::mvcc {

namespace {

constexpr size_t run_max = 127;

constexpr uint8_t code_ends(size_t zeros) { return static_cast<uint8_t>(zeros); }
constexpr uint8_t code_goes_on(size_t zeros) { return static_cast<uint8_t>(255 - zeros); }
static_assert(code_ends(run_max - 1) < run_max && code_goes_on(run_max - 1) > run_max);

void append_run(Bytes& out, size_t zeros, bool ends) {
  out.push_back(0);
  for (; zeros >= run_max; zeros -= run_max) out.push_back(static_cast<char>(run_max));
  out.push_back(static_cast<char>(ends ? code_ends(zeros) : code_goes_on(zeros)));
}

void append_key(Bytes& out, BytesView user_key) {
  for (;;) {
    const size_t zero = user_key.find('\0');
    out.append(user_key.substr(0, zero));
    if (zero == BytesView::npos) break;
    user_key.remove_prefix(zero);
    const size_t zeros = std::min(user_key.find_first_not_of('\0'), user_key.size());
    user_key.remove_prefix(zeros);
    append_run(out, zeros, user_key.empty());
    if (user_key.empty()) return;
  }
  append_run(out, 0, true);
}

void append_timestamp(Bytes& out, Timestamp ts) {
  const uint64_t inverted = std::endian::native == std::endian::little ? std::byteswap(~ts.value) : ~ts.value;
  out.append(reinterpret_cast<const char*>(&inverted), sizeof inverted);
}

struct Run {
  enum Kind { bad, ends, goes_on } kind = bad;
  size_t zeros = 0;
};

/// Cuts off what append_run wrote after its 00.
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
  Bytes out;
  out.reserve(user_key.size() + 2);
  append_key(out, user_key);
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
  static_assert(2 * env::user_key_bytes_max + 2 + timestamp_bytes <= env::table_key_bytes_max);
  if (user_key.size() <= env::user_key_bytes_max) return {};
  return fail(Code::too_long, fmt::format("a key of {} bytes is over the limit", user_key.size()),
              fmt::format("keys have at most {} bytes", env::user_key_bytes_max),
              Bytes{user_key});
}

Bytes version_key(BytesView encoded, Timestamp ts) {
  Bytes out;
  out.reserve(encoded.size() + timestamp_bytes);
  out.append(encoded);
  append_timestamp(out, ts);
  return out;
}

void version_key_into(Bytes& stored, BytesView user_key, Timestamp ts) {
  stored.clear();
  append_key(stored, user_key);
  append_timestamp(stored, ts);
}

const Bytes& above_all_keys() {
  static const Bytes bound(env::user_key_bytes_max + 1, '\xff');  // encoded keys hold a zero byte
  return bound;
}

env::KeySpan stored_span(const env::KeySpan& span) {
  return {span.start.empty() ? Bytes{} : encode_key(span.start), span.end.empty() ? Bytes{} : encode_key(span.end)};
}

}  // namespace ddb::mvcc
