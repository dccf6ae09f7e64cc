// Batches compute decimals and moments as the functions of PostgreSQL clients do.
#include <doctest/doctest.h>

#include "batch/wide_decimal.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/interval.hpp"
#include "unit/batch/sample_columns.hpp"

namespace ddb::batch::samples {

TEST_CASE("batch values: decimals have the digits and scales of numeric") {
  Random random{5};
  int answers = 0;
  const auto check = [&](const std::optional<WideDecimal>& result, const pg::Decimal& expected) {
    if (result) REQUIRE(result->text() == expected.text());
    answers += result.has_value();
  };
  for (int round = 0; round < 4000; ++round) {
    const auto some = [&] { return std::get<std::string>(some_value(random, pick(random, {Kind::scales, Kind::wide}))); };
    const std::string left = some(), right = some();
    const WideDecimal a = *WideDecimal::parse(left), b = *WideDecimal::parse(right);
    const pg::Decimal x = *pg::Decimal::of(left), y = *pg::Decimal::of(right);
    INFO(left, " and ", right);
    check(a.plus(b), x.plus(y));
    check(a.times(b), x.times(y));
    if (!y.is_zero()) check(a.divided_by(b), x.divided_by(y));
    check(a.rounded(round % 12), x.rounded(round % 12));
    check(a.truncated(round % 12), x.cut(round % 12));
    check(WideDecimal::of(Cell::of_real(std::stod(left))), *pg::Decimal::of(std::stod(left)));
  }
  CHECK(answers > 20'000);
}

TEST_CASE("batch values: moments have PostgreSQL's texts and parts") {
  Random random{6};
  for (int round = 0; round < 5000; ++round) {
    const int64_t moment = some_moment(random), months = around_zero(random, 30);
    const std::string text = *pg::timestamp_text(moment, true);
    const pg::MomentParts parts{moment};
    INFO(text);
    REQUIRE(parse_moment(text) == Cell{Type::timestamptz, 0, moment});
    const std::array expected{parts.year(), (parts.date.month + 2) / 3, parts.date.month, parts.date.day, parts.day_of_year(),
                              parts.week(), parts.thursday().year()};
    for (size_t part = 0; part < expected.size(); ++part)
      REQUIRE(calendar_part(moment, static_cast<CalendarPart>(part)) == expected[part]);
    for (const int period : {1, 3, 12}) {
      const pg::CalendarDay start{parts.date.year, (parts.date.month - 1) / period * period + 1};
      REQUIRE(truncate_months(moment, period) == *start.number() * day_microseconds);
    }
    REQUIRE(add_months(moment, months) == *pg::moved(moment, {.months = months}));
  }
}

}  // namespace ddb::batch::samples
