// COLLATE decimal, as in sqlite3's shell: orders texts by their numeric value.
//
// From below: -Infinity, numbers, Infinity, NaN, and then what is no number, by its bytes. 1.5, " 1.50" and 15e-1 are equal. Beyond 16 383
// digits before the point a number is infinite, and behind as many zeros it is zero.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"

namespace ddb::codec {

/// Below zero, zero or above it.
int compare_decimals(std::string_view a, std::string_view b);

/// Bytes that sort as the texts do, the same ones for equal texts. None but those of what is no number begins another's. On disk: never
/// change.
///
///   -Infinity 10   below zero 20   zero 30   above zero 40   Infinity 50   NaN 58   no number 60, its bytes
///   numbers go on with how many digits stand before the point, e (0.01 has -1): 80 + e, or c0 or 3f and two bytes where it is far from
///   zero; then two digits a byte from 02 on, those of 1.5 being 15. Below zero all of this is complemented, and ff ends it.
void append_decimal_order(Bytes& out, std::string_view text);

/// A text that has these bytes: the number in its shortest form. nullopt: none has.
std::optional<std::string> decimal_of_order(BytesView order);

}  // namespace ddb::codec
