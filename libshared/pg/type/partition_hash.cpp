#include "pg/type/partition_hash.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>

#include "pg/type/letters.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

constexpr uint64_t partition_seed = 0x7A5B22367996DCFD;

/// Of a big-endian field in a value's binary form.
int64_t signed_field(std::string_view binary, size_t offset = 0, size_t size = 8) {
  const std::string_view field = binary.substr(std::min(offset, binary.size()), size);
  uint64_t out = !field.empty() && (field.front() & 0x80) != 0 ? UINT64_MAX : 0;
  for (const char byte : field) out = out << 8 | static_cast<uint8_t>(byte);
  return static_cast<int64_t>(out);
}

std::string lowest_bytes(uint64_t number, size_t count) {
  std::string out;
  for (size_t i = 0; i < count; ++i) out += static_cast<char>(number >> 8 * i);
  return out;
}

/// Equal integers of all sizes have the same hash.
uint64_t hash_of_integer(int64_t number) {
  return lookup3(lowest_bytes(number ^ (number < 0 ? ~number : number) >> 32, 4), partition_seed);
}

uint64_t hash_of_real(double number) {
  constexpr uint64_t quiet_nan = uint64_t{0x7ff8} << 48;
  if (number == 0) return partition_seed;
  return lookup3(lowest_bytes(std::isnan(number) ? quiet_nan : std::bit_cast<uint64_t>(number), 8), partition_seed);
}

/// The form has 16 bits each for the count, the weight, the sign, the scale and each digit. Neither sign nor scale counts.
uint64_t hash_of_numeric(std::string_view binary) {
  if (signed_field(binary, 4, 2) < 0) return partition_seed;  // NaN or infinite
  int64_t weight = signed_field(binary, 2, 2);
  size_t first = 8, end = binary.size();
  for (; first < end && signed_field(binary, first, 2) == 0; first += 2) --weight;
  while (first < end && signed_field(binary, end - 2, 2) == 0) end -= 2;
  std::string digits;
  for (; first < end; first += 2) digits += lowest_bytes(signed_field(binary, first, 2), 2);
  return digits.empty() ? partition_seed - 1 : lookup3(std::move(digits), partition_seed) ^ static_cast<uint64_t>(weight);
}

uint64_t hash_of_binary(uint32_t type, std::string binary) {
  constexpr uint64_t microseconds_a_day = 86'400'000'000;
  switch (type) {
    case oid::float4: return hash_of_real(std::bit_cast<float>(static_cast<uint32_t>(signed_field(binary))));
    case oid::float8: return hash_of_real(std::bit_cast<double>(signed_field(binary)));
    case oid::numeric: return hash_of_numeric(binary);
    case oid::timetz: return hash_of_integer(signed_field(binary)) ^ hash_of_integer(signed_field(binary, 8));
    case oid::interval: {
      const uint64_t days = signed_field(binary, 8, 4) + 30 * signed_field(binary, 12, 4);
      return hash_of_integer(static_cast<int64_t>(signed_field(binary) + days * microseconds_a_day));
    }
    case oid::inet:
    case oid::cidr: binary.erase(std::min<size_t>(2, binary.size()), 2); break;  // all but the family, the mask and the address
    case oid::bpchar: binary.erase(binary.find_last_not_of(' ') + 1); break;
    case oid::citext: binary = lower_letters(binary); break;
    default: break;
  }
  const bool is_number = is_integer(type) || is_time(type) || type == oid::boolean || type == oid::character;
  return is_number ? hash_of_integer(signed_field(binary)) : lookup3(std::move(binary), partition_seed);
}

}  // namespace

uint64_t lookup3(std::string bytes, uint64_t seed) {
  const size_t whole = bytes.size() / 12 * 12;
  std::array<uint32_t, 3> state{};
  state.fill(0x9e3779b9 + static_cast<uint32_t>(bytes.size()) + 3923095);
  if (bytes.size() > whole + 8) bytes.insert(whole + 8, 1, '\0');  // the lowest byte of the last word stays free
  bytes.resize(whole + 12);
  const auto word = [&](size_t i) -> uint32_t& { return state.at(i % 3); };
  const auto mix = [&] {
    for (size_t i = 0; const int turn : {4, 6, 8, 16, 19, 4}) {
      word(i) = (word(i) - word(i + 2)) ^ std::rotl(word(i + 2), turn);
      word(i + 2) += word(i + 1);
      ++i;
    }
  };
  if (seed != 0) word(0) += static_cast<uint32_t>(seed >> 32), word(1) += static_cast<uint32_t>(seed), mix();
  for (size_t at = 0; at <= whole; at += 12) {
    for (size_t i = 0; i < 12; ++i) word(i / 4) += uint32_t{static_cast<uint8_t>(bytes[at + i])} << 8 * (i % 4);
    if (at < whole) mix();
  }
  for (size_t i = 2; const int turn : {14, 11, 25, 16, 4, 14, 24}) {
    word(i) = (word(i) ^ word(i + 2)) - std::rotl(word(i + 2), turn);
    ++i;
  }
  return uint64_t{state[1]} << 32 | state[2];
}

bool has_partition_hash(uint32_t type) {
  constexpr std::array others{oid::boolean, oid::numeric, oid::bytea, oid::uuid, oid::inet, oid::cidr, oid::macaddr};
  return is_integer(type) || is_real(type) || is_time(type) || (is_text(type) && type != regproc) ||
         std::ranges::count(others, type) > 0;
}

SqlResult<uint64_t> partition_hash(uint64_t so_far, uint32_t type, const codec::ValueView& value) {
  Bytes binary;
  if (const auto put = put_binary(binary, type, value); !put) return std::unexpected(put.error());
  return so_far ^ (hash_of_binary(type, std::move(binary)) + 0x49a0f4dd15e5a8e3 + (so_far << 54) + (so_far >> 7));
}

}  // namespace ddb::pg
