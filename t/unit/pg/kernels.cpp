// A compiled expression gives SQLite's value or declines, with SQLite's functions and with PostgreSQL's.
#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <random>

#include "batch/vector_builder.hpp"
#include "codec/decimal_order.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/function/fragment_context.hpp"
#include "pg/function/library.hpp"
#include "pg/function/memo.hpp"
#include "pg/function/memoized_order.hpp"
#include "sql/bind/comparison_traits.hpp"
#include "sql/report/replaced_names.hpp"
#include "sql/report/scalar_compiler.hpp"
#include "sql/report/scalar_runtime.hpp"
#include "unit/pg/talk.hpp"

namespace ddb::sql::report {
namespace {

using Texts = std::initializer_list<const char*>;

constexpr auto edge_numbers =
    "NULL, 0, 1, -1, 7, 2.5, -2.5, 0.125, -0.004, 32768, 2147483648, 9007199254740993, 9223372036854775807, "
    "-9223372036854775808, 0.1 + 0.2, 1e300, 1e-300, 9e999, 'NaN'";
constexpr auto edge_decimals =
    "NULL, '0', '0.00', '1', '1.0', '-1.50', '2.5', '-0.004', '9999.995', '0.000000001', "
    "'999999999999999999', '123456789012345678901.5', 'NaN', '-Infinity'";
constexpr auto edge_mixture = "NULL, 1, 2.5, '1', '1.0', ' 1', 'a', 'A', 'a ', '2024-01-01', x'31'";
constexpr auto edge_texts =
    "NULL, '', ' a ', 'abc', 'ABC', 'a%c', 'a_c', 'äbc', 'ÄBC', 'İ', '1.50', '2024-01-01', 'a' || char(0), x'61'";

/// A table with the columns a and b, and a row for each pair of their values.
class PairTable {
 public:
  PairTable() {
    environment_->settings = &settings;
    REQUIRE(pg::add_functions(db.get(), environment_.get()));
    add_input_function(db.get());
  }

  void fill(const std::string& a_type, std::string_view a_values, const std::string& b_type = "int",
            std::string_view b_values = "3", Collation b_collation = Collation::binary) {
    REQUIRE(db.run(fmt::format("DROP TABLE IF EXISTS t; CREATE TABLE t(a {}, b {} COLLATE {})", a_type, b_type,
                               collation_name(b_collation))));
    const Query insert = prepare("INSERT INTO t VALUES (?, ?)");
    const auto b_list = values_of(fmt::format("SELECT {}", b_values));
    for (const Value& a : values_of(fmt::format("SELECT {}", a_values)))
      for (const Value& b : b_list) REQUIRE(insert.run(std::array{to_view(a), to_view(b)}));
    cells_ = values_of("SELECT a, b FROM t");
    columns_[0].type = a_type, columns_[1].type = b_type, columns_[1].collation = b_collation;
    for (Column& column : columns_) column.affinity = affinity_of_type(column.type);
  }

  Scalar compile(const std::string& expression) {
    optimize::Constants constants{db.get()};
    constants.bind({});
    optimize::Rewrite rewrite{parse_owned("SELECT " + expression), {names_, functions_, constants, statistics_}};
    const ParsedStatement& s = rewrite.s;
    const auto resolve = [&](const SyntaxNode& node) -> std::optional<Scalar> {
      if (node.is(NodeKind::subquery)) return constant_scalar(std::string{s.cut(node.span)});
      if (!node.is(NodeKind::column)) return std::nullopt;
      const ColumnId id = s.is(node.token, "b") ? 1 : 0;
      return column_scalar(id, traits_of(columns_[id]));
    };
    const Compiled scalar = ScalarCompiler{rewrite, &context_}.compile(*s.tree().expression({1, s.tokens.size()}), resolve);
    if (!scalar) FAIL(scalar.error());
    return *scalar;
  }

  /// Evaluates each row alone, and then those together that have not declined.
  void check(const std::string& expression, bool on_nodes = true) {
    INFO(expression, " of ", columns_[0].type, " and ", columns_[1].type, " in ", settings.get("TimeZone").value_or(""));
    const Scalar scalar = compile(expression);
    if (on_nodes) CHECK(!scalar.needs_gateway());
    ScalarRuntime runtime{db.get(), {}, [&](const std::string& query) { return values_of(query); }};
    batch::Program program;
    const uint32_t step = runtime.lower(scalar, std::array<ColumnId, 2>{0, 1}, program).value();
    auto evaluator = batch::Evaluator::open(program, 2, runtime.hook()).value();
    const Query oracle = prepare("SELECT " + expression + " FROM t WHERE rowid = ? + 1");
    const auto answers = [&](const batch::Rows& rows) {
      const auto vector = evaluator.evaluate(step, chunk_of(rows), batch::all_rows(rows.size()));
      for (uint32_t i = 0; vector && i < rows.size(); ++i) {
        const ResetGuard reset{oracle};
        oracle.bind(1, int64_t{rows[i]});
        const Value expected = oracle.next() ? to_owned(oracle.column(0)) : Value{"an error"}, got = vector->value(i);
        if (codec::identical(to_view(got), to_view(expected))) continue;
        FAIL_CHECK(shown(cells_[2 * rows[i]]), ", ", shown(cells_[2 * rows[i] + 1]), ": ", shown(got), " for ", shown(expected));
      }
      return vector.has_value();
    };
    batch::Rows accepted = batch::all_rows(cells_.size() / 2);
    std::erase_if(accepted, [&](uint32_t row) { return !answers({row}); });
    CHECK(accepted.size() > cells_.size() / 8);
    CHECK(answers(accepted));
  }
  void check_all(Texts expressions, bool on_nodes = true) {
    for (const char* const expression : expressions) check(expression, on_nodes);
  }

  pg::Settings settings;
  PrivateDb db;

 private:
  Query prepare(const std::string& text) const { return Query::prepare(db.get(), text).value(); }
  std::vector<Value> values_of(const std::string& text) const {
    std::vector<Value> values;
    for (const Query query = prepare(text); query.next().value();)
      for (int i = 0; i < query.columns(); ++i) values.push_back(to_owned(query.column(i)));
    return values;
  }
  batch::Chunk chunk_of(const batch::Rows& rows) const {
    batch::VectorBuilder a, b;
    for (const uint32_t row : rows) a.add(to_view(cells_[2 * row])), b.add(to_view(cells_[2 * row + 1]));
    return {static_cast<uint32_t>(rows.size()), {a.finish(), b.finish()}};
  }

  std::unique_ptr<pg::Environment> environment_ = pg::environment_without_client();
  pg::FragmentContext context_{*environment_};
  Schema schema_;
  VisibleRelations names_{schema_};
  optimize::FunctionKinds functions_{db.get()};
  optimize::StatisticsByTable statistics_;
  std::array<Column, 2> columns_;
  std::vector<Value> cells_;
};

/// Around the turns of years, and the changes of clocks in Berlin, São Paulo and Lord Howe.
std::string edge_moments(std::string_view type) {
  std::string list = "NULL, 'infinity'";
  for (const std::string_view time :
       {"0001-01-01 00:00:00", "1893-03-31 23:06:32", "1999-12-31 23:59:59.999999", "2000-01-01 00:00:00", "2017-10-15 00:30:00",
        "2017-10-15 03:00:00", "2021-01-03 12:34:56.5", "2024-02-29 23:30:00", "2024-03-30 01:30:00", "2024-03-31 01:00:00",
        "2024-03-31 02:30:00", "2024-04-06 15:10:00", "2024-10-27 00:59:59", "2024-10-27 01:00:00", "2024-10-27 02:00:00",
        "2060-07-01 22:30:00.000001", "2500-07-01 22:30:00", "9999-12-31 23:59:59"})
    list += fmt::format(", '{}{}'", type == "date" ? time.substr(0, 10) : time, type == "timestamptz" ? "+00" : "");
  return list;
}

}  // namespace

TEST_CASE("kernels: affinities and collations") {
  PairTable t;
  for (const char* const a : {"int", "real", "text", ""})
    for (const char* const b : {"numeric", "text", ""}) {
      t.fill(a, edge_mixture, b, edge_mixture, Collation::nocase);
      t.check_all({"a = b",
                   "b <= a",
                   "+a > b",
                   "a <> +b",
                   "a IS NOT b",
                   "a IS NOT DISTINCT FROM b COLLATE rtrim",
                   "a < 2",
                   "a <= 2.5",
                   "a > '1x'",
                   "'1' = a",
                   "coalesce(a, 1) = b",
                   "b = ifnull(a COLLATE decimal, 0)",
                   "a NOT BETWEEN 1 AND b",
                   "a IN (1, '2.5', NULL)",
                   "b NOT IN (a, 'a')",
                   "a IN ()",
                   "a IN (SELECT '1' UNION ALL SELECT 2)",
                   "a = (SELECT '1')",
                   "a = CAST(1 AS real)",
                   "CASE b WHEN a THEN 1 WHEN '1' THEN b END",
                   "nullif(a, b)",
                   "nullif('a', b)",
                   "min(b, a)",
                   "max(b, a)",
                   "a NOTNULL",
                   "a IS NULL"});
      t.check_all({"CAST(a AS text) = b", "CAST(a AS numeric) = b", "CAST(a AS blob)", "CAST(a AS int)", "CAST(a AS real)",
                   "max('a', b, a)", "a < b COLLATE pg_citext", "a || b", "typeof(a) || quote(b)", "~a", "a << b"},
                  false);
    }
}

TEST_CASE("kernels: numbers") {
  PairTable t;
  for (const char* const type : {"real", "numeric", "int"}) {
    t.fill(type, edge_numbers, type, edge_numbers);
    t.check_all({"a + b",
                 "a - b",
                 "a * b",
                 "a / b",
                 "-a",
                 "abs(a)",
                 "abs(a * b)",
                 "floor(a)",
                 "ceil(a)",
                 "a AND b",
                 "a OR NOT b",
                 "a IS TRUE",
                 "a IS NOT FALSE",
                 "iif(a, b, 2)",
                 "likelihood(a, 0.5)",
                 "CAST(a AS int)",
                 "CAST(a AS real)",
                 "pg_divide(a, b)",
                 "greatest(a, b)",
                 "least(a, b)",
                 "pg_float8(a)",
                 "pg_real_add(a, b)",
                 "pg_real_subtract(a, b)",
                 "pg_real_multiply(a, b)",
                 "pg_real_divide(a, b)",
                 "pg_real_abs(a * b)",
                 "pg_real_floor(a)",
                 "pg_real_ceil(a)",
                 "pg_numeric(a)",
                 "pg_numeric(a, 2)",
                 "pg_numeric_multiply(a, b)",
                 "pg_number(a)"});
  }
  t.check_all({"a % b", "a & b", "a | b", "pg_modulo(a, b)", "pg_int2(a)", "pg_int4(a + 1)", "pg_int8(a * b)"});
  t.fill("text", edge_decimals, "text", edge_decimals, Collation::decimal);
  for (const char* const name : {"add", "subtract", "multiply", "divide", "greatest", "least"})
    t.check(fmt::format("pg_numeric_{}(a, b)", name));
  for (const char* const name : {"abs", "round", "trunc", "floor", "ceil"}) t.check(fmt::format("pg_numeric_{}(b)", name));
  t.check_all({"b < a", "pg_numeric(b, 2, 6)", "pg_numeric_round(b, 2)", "pg_numeric_trunc(b, 2)", "pg_number(b)", "pg_float8(b)",
               "pg_int4(pg_numeric_round(b))"});
  t.check_all({"pg_numeric_round(b, -1)", "pg_numeric_modulo(a, b)", "a + b"}, false);
}

TEST_CASE("kernels: texts") {
  PairTable t;
  t.fill("text", edge_texts, "text", "NULL, '', 'b', 'ä'");
  t.check_all({"length(a)",
               "char_length(a)",
               "lower(a)",
               "upper(a)",
               "trim(a)",
               "ltrim(a)",
               "rtrim(a)",
               "instr(a, b)",
               "strpos(a, b)",
               "a || b || 1",
               "substr(a, 2)",
               "substr(a, 1, 2)",
               "pg_substr(a, 2, 9)",
               "pg_left(a, 1)",
               "rpad(a, 2)",
               "rpad(a, 5)",
               "a LIKE 'a%'",
               "a NOT LIKE '_b_'",
               "a LIKE 'a!%c' ESCAPE '!'",
               "a GLOB '?b*'",
               "pg_like(a, 'a\\_%')",
               "pg_like(a, '%c', '')",
               "pg_ilike(a, '%B%')",
               "pg_ilike(a, 'i')"});
  t.check_all({"substr(a, -2, 1)", "trim(a, b)", "a LIKE b", "a LIKE NULL", "a LIKE 'a%%c' ESCAPE '%'", "a GLOB '[a-b]*'",
               "pg_ilike(a, 'ä%')", "a NOT REGEXP '^a.c'", "pg_left(a, -1)", "length(pg_upper(a))"},
              false);
  REQUIRE(t.db.run("PRAGMA case_sensitive_like = on"));
  t.check("a LIKE 'a%'");
}

TEST_CASE("kernels: a function of the application replaces SQLite's") {
  PairTable t;
  t.fill("int", "1, 2, 3");
  const auto seven = [](sqlite3_context* context, int, sqlite3_value**) { sqlite3_result_int(context, 7); };
  sqlite3_create_function(t.db.get(), "unlikely", 1, SQLITE_UTF8 | SQLITE_DETERMINISTIC, nullptr, seven, nullptr, nullptr);
  declare_replaced("Unlikely");
  t.check("unlikely(a)", false);
}

TEST_CASE("kernels: dates and time zones") {
  PairTable t;
  for (const char* const type : {"date", "timestamp", "timestamptz"}) {
    t.fill(type, edge_moments(type));
    for (const char* const zone : {"UTC", "UTC+3", "Europe/Berlin", "America/Sao_Paulo", "Australia/Lord_Howe"}) {
      REQUIRE(t.settings.set("TimeZone", zone));
      t.check_all({"pg_date(a)", "pg_timestamp(a)", "pg_timestamptz(a)", "pg_plus(a, '1 day')", "pg_plus(a, '01:30:00')",
                   "pg_minus(a, '1 year 1 mon 00:00:01')"});
      for (const char* const field : {"year", "quarter", "month", "week", "day", "hour", "minute", "second"})
        t.check(fmt::format("date_trunc('{}', a)", field));
      for (const char* const field :
           {"year", "quarter", "MONTH", "week", "isoyear", "day", "doy", "dow", "isodow", "hour", "minute"})
        t.check(fmt::format("pg_extract('{}', a)", field));
      t.check_all({"to_char(a, 'YYYY-MM Mon Q')", "to_char(a, 'IYYY-IW Dy')", "to_char(a, 'DD HH24')", "to_char(a, 'DD TZ')",
                   "to_char(a, 'MI')", "date_trunc('decade', a)", "pg_timezone(a, 'Europe/Berlin')",
                   "date_trunc('day', a, 'Asia/Tokyo')", "pg_numeric(pg_extract('epoch', a), 6)", "date_part('epoch', a)",
                   "date(a)", "strftime('%Y-%m %j %w', a)", "strftime('%H', a)"},
                  false);
    }
  }
  t.fill("timestamptz", edge_moments("timestamptz"), "interval", "NULL, '00:00:00', '01:30:00', '-1 days +00:00:01', '1 mon'");
  t.check_all({"pg_plus(a, b)", "b COLLATE pg_interval < '30 days'"}, false);
  t.fill("date", edge_moments("date"), "int", "NULL, 0, -31, 366, 2147483647");
  t.check_all({"pg_plus(a, b)", "pg_minus(a, b)", "pg_minus('2024-01-01', a)"});
  t.fill("timestamptz", edge_moments("timestamptz"), "timestamptz", edge_moments("timestamptz"));
  t.check_all({"pg_minus(a, b) COLLATE pg_interval > '1 mon -29 days'", "pg_extract('day', pg_minus(a, b))",
               "date_part('epoch', pg_minus(a, b))", "pg_numeric(pg_extract('epoch', pg_minus(a, b)), 6)"});
}

TEST_CASE("kernels: aggregates, and constants that change between runs") {
  pg::Talk talk;
  REQUIRE(
      does(talk,
           "CREATE TYPE size AS ENUM ('small', 'large');"
           "CREATE TABLE t (id int PRIMARY KEY, e size, n int, p numeric(8, 2), u numeric, f float8, i interval, a timestamp(3) "
           "with time zone);"
           "INSERT INTO t SELECT i, (CASE WHEN i % 3 = 0 THEN 'small' ELSE 'large' END)::size, nullif(i % 7, 3), i * 0.25 - 3, "
           "round(i / 7.0, i % 4), i / 10.0, i * interval '1 mon -5 hours', timestamptz '2024-03-20' + i * interval '17 hours' "
           "FROM generate_series(1, 40) i"));
  for (const char* const zone : {"UTC", "Asia/Tokyo"})
    for (const char* const call : {"count(*)",
                                   "count(DISTINCT u)",
                                   "count(DISTINCT e)",
                                   "sum(n)",
                                   "avg(n)",
                                   "sum(n::bigint)",
                                   "sum(p)",
                                   "avg(p)",
                                   "sum(DISTINCT u)",
                                   "avg(u)",
                                   "sum(p / 3)",
                                   "sum(coalesce(p * n, 0))",
                                   "sum(round(u, 1))",
                                   "sum(round(u, 2))",
                                   "min(u)",
                                   "max(p)",
                                   "sum(f)",
                                   "avg(f)",
                                   "stddev(p)",
                                   "var_pop(n)",
                                   "bool_or(n > 5)",
                                   "sum(i)",
                                   "avg(i)",
                                   "avg(a - '2024-04-01')",
                                   "min(a - '2024-04-01')",
                                   "sum(extract(hour FROM a))"}) {
      const std::string query = fmt::format("SELECT e, {0}, {0} FILTER (WHERE id < 2) FROM t GROUP BY e ORDER BY e", call);
      INFO(query);
      REQUIRE(does(talk, fmt::format("SET TimeZone = '{}'; SET ddb.batches = off", zone)));
      const std::string expected = rows(talk, query);
      REQUIRE(does(talk, "SET ddb.batches = force"));
      CHECK(rows(talk, query) == expected);
      const std::string route = rows(talk, "EXPLAIN ROUTE ANALYZE " + query);
      CHECK_MESSAGE((route.contains("batches") && !route.contains("no batches")), route);
    }
}

TEST_CASE("sort keys: each is computed once") {
  struct Reversed final : codec::TextOrder {
    explicit Reversed(int& counter) : keys{counter} {}
    Bytes key(std::string_view value) const override { return ++keys, text(value); }
    std::string text(BytesView bytes) const override { return {bytes.rbegin(), bytes.rend()}; }
    int& keys;
  };
  int keys = 0;
  pg::MemoizedOrder order{std::make_unique<Reversed>(keys)};
  std::vector<std::string> texts;
  for (int i = 1000; i < 2000; ++i) texts.push_back(std::to_string(i));
  std::ranges::sort(texts, [&](const auto& a, const auto& b) { return std::is_lt(order.compare(a, b)); });
  CHECK(texts[1] == "1100");
  CHECK(keys <= 2000);  // earlier tests may have left the memo almost full
  keys = 0;
  order.forget_keys();
  CHECK(std::is_gt(order.compare("1001", "1100")));
  CHECK(keys == 2);
}

TEST_CASE("sort keys: the memo is bounded") {
  pg::Memo memo{4000};
  for (int i = 0; i < 1000; ++i) {
    memo.add(1, std::to_string(i), std::to_string(-i));
    REQUIRE(std::string{memo.find(1, std::to_string(i)).value()} == std::to_string(-i));
  }
  memo.add(1, "long", std::string(1000, 'x'));
  CHECK(!memo.find(1, "long"));
  CHECK(!memo.find(1, "0"));
  CHECK(!memo.find(2, "999"));
}

TEST_CASE("sort keys: decimals compare as their keys do") {
  std::mt19937 random{1};
  for (int round = 0; round < 50'000; ++round) {
    std::array<std::string, 2> texts, keys;
    for (size_t side = 0; side < 2; ++side) {
      for (auto size = random() % 6; size > 0; --size) texts[side] += "000119.-"[random() % 8];
      codec::append_decimal_order(keys[side], texts[side]);
    }
    if ((codec::compare_decimals(texts[0], texts[1]) <=> 0) != (keys[0] <=> keys[1])) FAIL(texts[0], " and ", texts[1]);
  }
}

}  // namespace ddb::sql::report
