// Bit strings, which are texts of 0 and 1.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "pg/function/call.hpp"
#include "pg/type/bits.hpp"

namespace ddb::pg {

namespace {

void give_bits(const Call& call, const SqlResult<std::string>& bits) {
  if (bits) return call.give(*bits);
  call.environment().raised = bits.error().sqlstate;
  call.fail(bits.error().error.message);
}

void bits_of_text(const Call& call) { give_bits(call, bits_of(call.text(0))); }

/// pg_fitted_bits(bits, type, length)
void bits_for_column(const Call& call) {
  give_bits(call, fitted_bits(call.text(0), static_cast<uint32_t>(call.integer(1)), static_cast<int32_t>(call.integer(2))));
}

/// Earlier releases declared a column so that SQLite stores numbers in it.
void bits_as_number(const Call& call) {
  constexpr size_t digits_max = 18;
  const std::string bits = call.text(0);
  if (call.type(0) == SQLITE_TEXT && (bits.size() > digits_max || (bits.size() > 1 && bits.front() == '0')))
    return give_bits(call, refuse("0A000", "this column would keep these bits as a number, and change them: create it again"));
  call.give_value(call.view(0));
}

/// pg_bits_number(bits, how many the integer has)
void number_of_bits(const Call& call) {
  const std::string text = call.text(0);
  if (std::ssize(text) > call.integer(1))
    return call.fail(call.integer(1) == 64 ? "bigint out of range" : "integer out of range");
  const uint64_t number = std::strtoull(text.c_str(), nullptr, 2);
  call.give(call.integer(1) == 64 ? static_cast<int64_t>(number) : int64_t{static_cast<int32_t>(number)});
}

/// pg_number_bits(integer, how many of its last bits)
void bits_of_number(const Call& call) {
  if (static_cast<size_t>(call.integer(1)) > result_bytes_max) return call.fail("requested length too large");
  std::string out;
  for (int64_t place = call.integer(1); place-- > 0;)
    out += (call.integer(0) >> std::min<int64_t>(place, 63) & 1) != 0 ? '1' : '0';
  call.give(out);
}

/// pg_combined_bits(a, b, 'AND', 'OR' or 'XOR')
void combined_bits(const Call& call) {
  std::string out = call.text(0);
  const std::string other = call.text(1), how = call.text(2);
  if (out.size() != other.size()) return give_bits(call, refuse("22026", "cannot " + how + " bit strings of different sizes"));
  for (size_t i = 0; i < out.size(); ++i) {
    const int set = (out[i] == '1' ? 1 : 0) + (other[i] == '1' ? 1 : 0);
    out[i] = (how == "AND" ? set == 2 : how == "OR" ? set > 0 : set == 1) ? '1' : '0';
  }
  call.give(out);
}

/// pg_shifted_bits(bits, places to the left)
void shifted_bits(const Call& call) {
  const std::string bits = call.text(0);
  const size_t places = std::min(static_cast<size_t>(std::abs(call.integer(1))), bits.size());
  const std::string zeros(places, '0');
  call.give(call.integer(1) > 0 ? bits.substr(places) + zeros : zeros + bits.substr(0, bits.size() - places));
}

constexpr std::array of_bits{
    Function{"pg_bits", 1, strict<bits_of_text>},          Function{"pg_fitted_bits", 3, strict<bits_for_column>},
    Function{"pg_stored_bits", 1, entry<bits_as_number>},  Function{"pg_bits_number", 2, strict<number_of_bits>},
    Function{"pg_number_bits", 2, strict<bits_of_number>}, Function{"pg_combined_bits", 3, strict<combined_bits>},
    Function{"pg_shifted_bits", strict<shifted_bits>},
};

}  // namespace

std::span<const Function> bit_functions() { return of_bits; }

}  // namespace ddb::pg
