// Powers and logarithms of numerics, rounded to the scale that PostgreSQL 15 chooses for them.
#pragma once

#include "base/result.hpp"
#include "pg/type/decimal.hpp"

namespace ddb::pg {

/// They fail where PostgreSQL's do, and for a result of more digits than this. A whole power from 0 to 1000 has no such limit.
constexpr int power_digits_max = 50;

Result<Decimal> decimal_power(const Decimal& base, const Decimal& exponent);
Result<Decimal> decimal_exp(const Decimal& number);
Result<Decimal> decimal_ln(const Decimal& number);
Result<Decimal> decimal_log(const Decimal& base, const Decimal& number);

}  // namespace ddb::pg
