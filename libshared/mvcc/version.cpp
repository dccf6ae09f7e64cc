#include "mvcc/version.hpp"

#include <fmt/format.h>

#include <bit>
#include <cstring>

#include "base/advice.hpp"
#include "base/append.hpp"
#include "codec/crc.hpp"
#include "mvcc/key.hpp"

namespace ddb::mvcc {

namespace {

// Bits of the first byte. On disk: never reuse.
constexpr uint8_t tombstone_bit = 1;
constexpr uint8_t record_bit = 2;
constexpr uint8_t tentative_bit = 4;
constexpr uint8_t replaces_bit = 8;

constexpr size_t crc_bytes = 4;
constexpr size_t record_bytes = 16;

template <class Int>
char* put_le(char* out, Int value) {
  if constexpr (std::endian::native != std::endian::little) value = std::byteswap(value);
  return copy_to(out, {reinterpret_cast<const char*>(&value), sizeof value});
}

template <class Int>
Int get_le(BytesView in) {
  Int value = 0;
  std::memcpy(&value, in.data(), sizeof value);
  return std::endian::native == std::endian::little ? value : std::byteswap(value);
}

uint32_t checksum(BytesView stored_key, BytesView payload) {
  return codec::crc32c(payload, codec::crc32c(stored_key));
}

[[gnu::noinline]] std::unexpected<Error> damaged_row(BytesView stored_key) {
  const auto parts = split_version_key(stored_key);
  const auto user_key = parts ? decode_key(parts->encoded) : Result<Bytes>{Bytes{stored_key}};
  const Bytes named = user_key ? *user_key : Bytes{stored_key};
  return fail(Code::bad_data, fmt::format("the row at key {} is damaged", to_hex(named)),
              damaged_row_advice, named);
}

/// False: damaged.
bool read_version(BytesView stored_key, BytesView value, Version& version) {
  const auto key = split_version_key(stored_key);
  if (!key || value.size() < 1 + crc_bytes) return false;
  BytesView payload = value.substr(0, value.size() - crc_bytes);
  if (checksum(stored_key, payload) != get_le<uint32_t>(value.substr(payload.size()))) return false;

  const auto flags = static_cast<uint8_t>(payload.front());
  payload.remove_prefix(1);
  version.ts = key->ts;
  version.tombstone = (flags & tombstone_bit) != 0;
  version.tentative = (flags & tentative_bit) != 0;
  version.replaces = (flags & replaces_bit) != 0;
  if ((flags & record_bit) != 0) {
    if (payload.size() < record_bytes) return false;
    version.record = Writer{Timestamp{get_le<uint64_t>(payload)}, Timestamp{get_le<uint64_t>(payload.substr(8))}};
    payload.remove_prefix(record_bytes);
  }
  version.row = {payload.data(), payload.size()};
  return true;
}

}  // namespace

bool is_tentative(BytesView value) { return !value.empty() && (value.front() & tentative_bit) != 0; }

bool is_tombstone(BytesView value) { return !value.empty() && (value.front() & tombstone_bit) != 0; }

Bytes encode_version(BytesView stored_key, const Version& version) {
  Bytes out;
  encode_version_into(out, stored_key, version);
  return out;
}

void encode_version_into(Bytes& out, BytesView stored_key, const Version& version) {
  out.clear();
  append_with(out, 1 + (version.record ? record_bytes : 0) + version.row.size() + crc_bytes, [&](char* const first) {
    char* at = first;
    *at++ = static_cast<char>((version.tombstone ? tombstone_bit : 0) | (version.record ? record_bit : 0) |
                              (version.tentative ? tentative_bit : 0) | (version.replaces ? replaces_bit : 0));
    if (version.record) at = put_le(put_le(at, version.record->id.value), version.record->c0.value);
    at = copy_to(at, version.row);
    return put_le(at, checksum(stored_key, {first, at}));
  });
}

/// In place: a scan would wait longer for a copy of the result than for the checksum.
[[gnu::flatten]] Result<Version> decode_version(BytesView stored_key, BytesView value) {
  Result<Version> version{std::in_place, Timestamp{}};
  if (!read_version(stored_key, value, *version)) version = damaged_row(stored_key);
  return version;
}

}  // namespace ddb::mvcc
