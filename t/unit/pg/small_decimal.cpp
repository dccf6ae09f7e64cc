// The fast path of numeric gives the digits of the general one.
#include "batch/small_decimal.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <cmath>
#include <string>

#include "env/random.hpp"
#include "pg/type/decimal.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;
using batch::SmallDecimal;

namespace {

std::string random_decimal_text(Random& random) {
  const std::string_view digits = random.below(3) == 0 ? "0599" : "0123456789";
  std::string text(1 + random.below(20), '0');
  for (char& digit : text) digit = digits[random.below(digits.size())];
  if (random.below(4) > 0) text.insert(random.below(text.size() + 1), ".");
  return random.below(2) == 0 ? "-" + text : text;
}

}  // namespace

TEST_CASE("small decimals: seeded operations agree with Decimal, or decline") {
  Random random{1};
  int taken = 0;
  const auto agree = [&](std::optional<SmallDecimal> small, const Decimal& general) {
    SmallDecimal::Buffer buffer;
    if (small) REQUIRE(std::string{small->text(buffer)} == general.text());
    taken += small ? 1 : 0;
  };
  for (int round = 0; round < 5000; ++round) {
    const std::string left = random_decimal_text(random), right = random_decimal_text(random);
    CAPTURE(left);
    CAPTURE(right);
    const Decimal a = *Decimal::of(left), b = *Decimal::of(right);
    const auto x = SmallDecimal::of(left), y = SmallDecimal::of(right);
    agree(x, a);
    for (const double real : {std::stod(left), std::nextafter(std::stod(left), 0.0)})
      agree(SmallDecimal::of(real), *Decimal::of(real));
    if (!b.is_zero()) REQUIRE(a.times(b).divided_by(b, a.scale()) == a);
    if (!x || !y) continue;
    const int scale = static_cast<int>(random.below(22)) - 2;
    agree(x->rounded(scale), a.rounded(scale));
    agree(x->plus(*y), a.plus(b));
    agree(x->minus(*y), a.minus(b));
    agree(x->times(*y), a.times(b));
  }
  CHECK(taken > 18'000);
  agree(SmallDecimal{INT64_MIN}, Decimal{INT64_MIN});
  CHECK_FALSE(SmallDecimal{}.minus({INT64_MIN}));
  for (const char* const text : {"", "-", ".", "1.2.3", "1e3", "NaN", "1-"}) CHECK_FALSE(SmallDecimal::of(text));
  CHECK_FALSE(SmallDecimal::of(HUGE_VAL));
}

TEST_CASE("small decimals: sums go on beyond 64 bits, and windows drop the scale of rows that have left") {
  Talk talk;
  CHECK(rows(talk, "SELECT sum(900000000000000000::numeric + g) FROM generate_series(1, 30) g") == "27000000000000000465");
  CHECK(rows(talk, "SELECT sum(x::numeric) FROM unnest('{900000000000000000,0.25,1e30,-1e30}'::text[]) x") ==
        "900000000000000000.25");
  CHECK(rows(talk, "SELECT sum(x::numeric) OVER (ORDER BY x ROWS 1 PRECEDING) FROM unnest('{1.125,2.5,3,4,NaN}'::text[]) x") ==
        "1.125 3.625 5.5 7 NaN");
}

TEST_CASE("small decimals: sums of packed formulas equal those of single operations") {
  Talk talk;
  Random random{2};
  REQUIRE(does(talk, "CREATE TABLE t (k int, a numeric(15, 2), b numeric, i bigint)"));
  REQUIRE(does(talk, "INSERT INTO t VALUES (0, NULL, 1, 1), (1, 1, 'NaN', 1), (2, 1, 'Infinity', 1), (3, 1, 1e30, NULL)"));
  REQUIRE(does(talk, "INSERT INTO t SELECT 4, 9999999999999.99, 200, 200000000000000000 FROM generate_series(1, 99)"));
  for (int row = 0; row < 60; ++row) {
    const std::string number = std::to_string(random.below(uint64_t{1} << random.below(40)));
    const std::string other = random_decimal_text(random);
    REQUIRE(does(talk, fmt::format("INSERT INTO t VALUES ({0}, -{1}.5, {2}, {1})", row / 2, number, other)));
  }
  const std::string query =
      "SELECT sum(a), avg(a * b), sum(a * (1 - b) * (1.10 + a)), sum(i - a), avg(i), sum(DISTINCT a + 1), sum(sum(a)) OVER (), "
      "(SELECT max(s) FROM (SELECT sum(a * 2) OVER (ORDER BY a ROWS 1 PRECEDING) s FROM t) w) FROM t GROUP BY k ORDER BY k";
  const std::string packed = rows(talk, query);
  REQUIRE_MESSAGE(!packed.starts_with("E "), packed);
  REQUIRE(does(talk, "PRAGMA disabled_mechanisms = 'numeric_sums'"));
  CHECK(rows(talk, query) == packed);
}
