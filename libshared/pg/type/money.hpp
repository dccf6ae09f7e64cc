// Values of money, in the locale C. They are stored as SQLite's numbers, 1234.5, and so have at most 15 digits unless they are whole.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "codec/value.hpp"
#include "pg/type/error.hpp"

namespace ddb::pg {

/// Of "1234.5", "-$1,234.50" or "($1234.50)"; half a cent goes away from zero. 22P02, 22003.
SqlResult<int64_t> cents_of(std::string_view text);
/// "-$1,234.50"
std::string money_text(int64_t cents);

/// As it is stored. 22003: it has too many digits.
SqlResult<codec::Value> money_of_cents(int64_t cents);
/// The other way; nullopt: it is no such number.
std::optional<int64_t> cents_in(const codec::ValueView& stored);

}  // namespace ddb::pg
