// BI5: seeded random queries give stock SQLite's answers with each mechanism on and off, and with false statistics.
#include <fmt/format.h>

#include "env/random.hpp"
#include "sql/row/mechanisms.hpp"
#include "sql/statistics/stored_statistics.hpp"
#include "sql/statistics/table_sample.hpp"
#include "unit/sql/optimize/sampling.hpp"
#include "unit/sql/twin.hpp"
#include "unit/support/setting.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// Expands a grammar: a capital letter after % stands for one of its alternatives. Every answer is fully determined.
class QueryGrammar {
 public:
  explicit QueryGrammar(uint64_t seed) : random_{seed} {}

  /// `alias` replaces @. %2 is a condition on y; # is one column throughout a pattern.
  std::string expand(std::string_view pattern, const std::string& alias = "x") {
    const std::string column = pattern.contains('#') ? expand("%C", alias) : "";
    std::string out;
    for (size_t i = 0; i < pattern.size(); ++i) {
      if (pattern[i] == '@') out += alias;
      else if (pattern[i] == '#') out += column;
      else if (pattern[i] != '%') out += pattern[i];
      else if (pattern[++i] == '2') out += expand("%W", "y");
      else out += expand(alternative(pattern[i]), alias);
    }
    return out;
  }

  sql::Value value() {
    const std::array<sql::Value, 6> odd{sql::Value{}, sql::Value{}, "a", "B", "3", 2.5};
    return random_.one_in(2) ? odd[random_.below(odd.size())] : sql::Value{static_cast<int64_t>(random_.below(5))};
  }

 private:
  std::string_view pick(std::initializer_list<std::string_view> all) { return all.begin()[random_.below(all.size())]; }

  std::string_view alternative(char symbol) {
    switch (symbol) {
      case 'N': return pick({"0", "1", "2", "3", "4", "7"});
      case 'S': return pick({"'a'", "'A'", "'b'", "'B'", "'3'", "'3.0'", "''", "NULL"});
      case 'A': return pick({"%N", "%N", "%N", "%S", "NULL", "2.5"});
      case 'V': return pick({"%A", "%A", "?1", "?2", "?1", "lower(?2)", "CAST(?1 AS TEXT)", "?2 + 1"});
      case 'M': return pick({"a", "a", "b", "n", "s", "u", "id"});
      case 'K': return pick({"%M", "%M", "%M", "%M", "c"});
      case 'E': return pick({"lower(@.s)", "@.a + @.b", "CAST(@.s AS INT)", "coalesce(@.a, 0)"});
      case 'C': return pick({"@.%K", "@.%K", "@.%K", "%E"});
      case 'P': return pick({"=", "=", "<", "<=", ">", ">=", "<>", "IS"});
      case 'D': return pick({"", " DESC", " NULLS LAST", " DESC NULLS FIRST", " NULLS LAST", " DESC NULLS LAST"});
      case 'I':
        return pick({"%K", "%K DESC", "%K, %K", "%K, %K DESC", "lower(s)", "a + b, n", "CAST(s AS INT)", "coalesce(a, 0) DESC",
                     "s COLLATE NOCASE"});
      case 'R':
        return pick({"a IS NOT NULL", "a = %N", "s = '3'", "n IN (1, 2, 3)", "NOT b", "(s = '3' OR s < 'a') AND a > 1",
                     "a + b > 3", "s NOT IN ('a', '3')", "u IN (1, '3')", "c IN ('a', 'b')", "a IN ('3', 4)"});
      case 'T': return pick({"p", "p", "q", "q", "plain", "renamed", "joined", "(SELECT * FROM p WHERE n <> 3)"});
      case 'G':  // SQLite leaves the affinity of a compound open unless its arms agree
        return pick({"(SELECT %M AS k, count(*) AS v FROM %T y WHERE %2 GROUP BY 1)", "(SELECT DISTINCT %M AS k, n AS v FROM %T)",
                     "(SELECT %K AS k, count(*) OVER (PARTITION BY %K) AS v FROM %T)",
                     "(SELECT a AS k, rank() OVER (PARTITION BY a ORDER BY id) AS v FROM %T)",
                     "(SELECT # AS k, id AS v FROM p x UNION ALL SELECT #, n FROM q x WHERE %W)",
                     "(SELECT a AS k, n AS v FROM p EXCEPT SELECT b, n FROM q)",
                     "(SELECT y.%K AS k, q.id AS v FROM %T y %J q ON q.n = y.b)", "(SELECT k, max(v) AS v FROM %G GROUP BY k)"});
      case 'H': return pick({"@.%K = %V", "@.%K = %N", "@.id IN (%N, %V)", "@.id = %N", "@.%K BETWEEN %N AND %V"});
      case 'J': return pick({"JOIN", "JOIN", "LEFT JOIN", "CROSS JOIN"});
      case 'L': return pick({"LIMIT %N", "LIMIT 5 OFFSET %N", "LIMIT ?3", "LIMIT 30", "LIMIT ?3, 2"});
      case 'O': return pick({"%C%D, x.id%D", "%C%D, x.id", "%C%D, %C%D, x.id DESC"});
      case 'X':
        return pick(
            {"min(@.%M)", "max(@.%M)", "min(%E)", "max(%E)", "max(@.%M) = '3'", "lower(min(@.c))", "coalesce(max(@.a), 0) + 1"});
      case 'W': return pick({"1", "%F", "%F", "%F", "%F AND %F", "(%F OR %F)", "NOT (%F)"});
      case 'Y':  // what partial indexes say, and the like of it
        return pick({"@.n IN (1, 2, ?1)", "@.n IN (%N, %N)", "NOT @.b", "@.b IS FALSE", "@.a + @.b > %V", "@.s = %V AND @.a > 1",
                     "@.s NOT IN ('a', %S)", "@.u IN (1, %S)", "@.c IN (%S, 'b')", "@.a IN (%S, 4)"});
      case 'U': return pick({"FULL JOIN", "FULL JOIN", "RIGHT JOIN", "LEFT JOIN", "JOIN"});
      case 'Z':
        return pick(
            {"%G", "%G", "(SELECT # AS k, n AS v FROM %T x WHERE %W)", "(SELECT +%K AS k, count(*) AS v FROM %T GROUP BY id)"});
      case 'B':
        return pick({"rank() OVER (ORDER BY #%D)", "lag(x.id) OVER (ORDER BY #%D, x.id)", "lead(x.id) OVER (ORDER BY #%D, x.id)",
                     "count(*) OVER (PARTITION BY x.n ORDER BY #%D)", "ntile(3) OVER (ORDER BY #%D, x.id)",
                     "count(*) OVER (ORDER BY #%D, x.id ROWS BETWEEN 1 PRECEDING AND 2 FOLLOWING)"});
      case 'F': return condition();
      default: return query();
    }
  }

  std::string_view condition() {
    return pick({"# %P %V", "# %P %V", "%V %P #", "# IS NULL", "# IS NOT NULL", "# IN (%V, %V, %N)", "# BETWEEN %V AND %V",
                 "(?1 IS NULL OR # %P ?1)", "(# = ?2 OR ?2 > 2 AND %F)", "# = coalesce(?1, #)",
                 "CASE WHEN ?1 THEN %F WHEN ?2 = 1 THEN 1 END", "CASE WHEN ?2 IS NULL THEN %F ELSE %F END",
                 "(# < ?1 OR # = ?2 AND %F)", "(@.%K, @.%K) IN (VALUES (%V, %N), (%N, %A), (%S, %S))",
                 "(# > 1 AND %F OR # > 1 AND %F)", "(# = %V AND @.n = %N OR # = %V AND @.n = %N OR # = %V AND @.n = %N)", "%Y"});
  }

  std::string_view query() {
    return pick(
        {"SELECT * FROM %T x WHERE %W ORDER BY %O %L", "SELECT * FROM %T x ORDER BY %O %L",
         "SELECT %M AS b FROM %T x WHERE %W ORDER BY b%D %L", "SELECT DISTINCT x.%M FROM %T x WHERE %W ORDER BY 1%D %L",
         "SELECT x.id FROM %T x WHERE %W AND %W ORDER BY 1",
         "WITH x AS (SELECT * FROM %T y WHERE %2) SELECT x.* FROM x WHERE %W ORDER BY %O %L",
         "SELECT x.*, y.id FROM %T x %J %T y ON y.%K = %C AND %2 WHERE %W ORDER BY %O, y.id %L",
         "SELECT x.id, y.id FROM %T y %J %T x ON %C = y.%K AND %W WHERE %2 ORDER BY %O, y.id %L",
         "SELECT x.id, y.id FROM p x, q y WHERE x.a = y.n AND %W AND %2 OR x.a = y.n AND %W ORDER BY 1, 2",
         "SELECT id, x.a FROM p x %J q y USING (id) WHERE %2 ORDER BY %O %L", "SELECT %X, %X FROM %T x WHERE %W",
         "SELECT %X FROM %T x WHERE x.%K = %V",
         // Without the plus, stock SQLite does not sort '3' and '3.0' if both equal the outer 3.
         "SELECT id, (SELECT %X FROM %T x WHERE x.%K = +y.%K) FROM q y WHERE %2 ORDER BY 1",
         "SELECT id, (SELECT x.id FROM p x WHERE x.%K = +y.%K ORDER BY %O LIMIT 1) FROM q y WHERE %2 ORDER BY 1",
         "SELECT DISTINCT x.%M, x.%M FROM %T x WHERE %W ORDER BY 1%D, 2",
         "SELECT x.id, y.id FROM (SELECT * FROM p x ORDER BY %O LIMIT 15) x %J q y ON y.%K = %C WHERE %W ORDER BY 1, 2",
         "SELECT x.id, y.id FROM p x %J q y ON y.%K = x.a WHERE %2 AND NOT EXISTS (SELECT 1 FROM q WHERE b = x.%K) ORDER BY 1, 2",
         "SELECT x.id, v FROM %T x %J %G g ON k = x.%K WHERE %H AND %W ORDER BY 1, 2",
         "SELECT x.id, y.id, v FROM %T x %J %T y ON y.%K = x.%K AND %H %J %G g ON k = y.%K WHERE %H ORDER BY 1, 2, 3",
         "WITH g(j, w) AS %G SELECT x.id, w FROM %T x %J g ON j = x.%K WHERE %H ORDER BY 1, 2",
         "SELECT id, v FROM (SELECT x.*, v FROM p x %J %G g ON x.%K = k) x WHERE %H ORDER BY 1, 2",
         "SELECT x.id, y.id, q.id FROM %T x %J (p y %J q ON q.n = y.b) ON y.%K = x.%K WHERE %H ORDER BY 1, 2, 3",
         "SELECT g.v, h.v FROM %Z g %U %Z h ON h.k = g.k AND h.v <> %N ORDER BY 1, 2",
         "SELECT x.id, g.v, h.v FROM %T x %U %Z g ON g.k = x.%K %U %Z h ON h.k = g.k WHERE %W OR x.id IS NULL ORDER BY 1, 2, 3",
         "SELECT x.id, y.id FROM %T x %J %T y ON y.%K BETWEEN %C AND x.n + 2 WHERE %W ORDER BY 1, 2",
         "SELECT x.id, %B FROM %T x WHERE %W ORDER BY %O %L",
         "SELECT x.%M, count(*) FROM %T x WHERE %W GROUP BY 1 ORDER BY 1%D %L",
         "SELECT id FROM %T x WHERE %W AND EXISTS (SELECT 1 FROM %T y WHERE y.%K = x.%K AND %2) ORDER BY 1",
         "SELECT id FROM %T x WHERE EXISTS (SELECT * FROM %T y WHERE %2 AND x.a = b) ORDER BY %O %L",
         "SELECT id FROM %T x WHERE %W AND %C IN (SELECT %K FROM %T y WHERE %2) ORDER BY 1"});
  }

  Random random_;
};

/// Stores statistics that look fresh, and have nothing to do with the rows.
void falsify_statistics(Database& database, Random& random) {
  const auto any = [&](uint64_t bits) { return random.below(uint64_t{1} << random.below(bits)); };
  for (const auto& [id, table] : database.catalog->schema()->tables) {
    auto statistics = sql::sample_table(database.kv, table, [] { return Result<void>{}; }).value();
    statistics.rows = any(random.one_in(8) ? 64 : 30);
    for (sql::Distribution& column : statistics.distributions) {
      column.distinct = any(30);
      column.sampled = static_cast<uint32_t>(any(20));
      if (random.one_in(4)) std::ranges::reverse(column.bounds);
    }
    const sql::StatisticsHead head{.taken = *database.kv.now(), .rows = 1'000'000, .shape = sql::sampled_shape(table)};
    REQUIRE(sql::StoredStatistics{database.meta, id}.write(head, statistics));
  }
}

class PlannedBesideStock {
 public:
  explicit PlannedBesideStock(uint64_t seed) : random_{seed}, grammar_{seed} {
    REQUIRE(stock_.run("PRAGMA automatic_index = OFF") == "");
    create_tables();
    falsify_statistics(database_, random_);
    database_.catalog = sampling_gateway(database_);
    std::string all;
    for (const std::string_view name : sql::mechanism_names) all.append(name) += ',';
    const std::string one{sql::mechanism_names[seed % sql::mechanism_names.size()]};
    for (const std::string& disabled : {std::string{}, std::string{"statistics"}, one, all})
      REQUIRE(sessions_.emplace_back(database_.session())->execute("PRAGMA disabled_mechanisms = '" + disabled + "'"));
  }

  /// With several sets of values, so that plans are reused.
  void compare(const std::string& pattern, int runs) {
    const std::string sql = grammar_.expand(pattern);
    for (int run = 0; run < (sql.contains('?') ? runs : 1); ++run) {
      std::vector<sql::Value> values{grammar_.value(), grammar_.value(), static_cast<int64_t>(random_.below(8)) - 1};
      if (random_.one_in(3)) values[1] = values[0];
      values.resize(sql::parameter_names(sql::parse_statement(sql)).size());
      const std::string expected = show(run_query(stock_.get(), sql, values));
      for (size_t i = 0; i < sessions_.size(); ++i) {
        INFO(indexes_, sql, "\nwith ", show(RowSet{values}), "in session ", i);
        Rows rows;
        const auto done = sessions_[i]->execute(sql, positional(values), rows);
        CHECK((done ? show(rows.rows) : done.error().error.message) == expected);
      }
    }
  }

 private:
  /// Stock SQLite gets no indexes, so that its answers do not depend on a planner either.
  void create_tables() {
    std::string text = R"(
      CREATE TABLE p(id INTEGER PRIMARY KEY, a INT, b INT, n INT NOT NULL, s TEXT, c TEXT COLLATE NOCASE, u);
      CREATE TABLE q(id INT, a INT, b INT, n INT NOT NULL, s TEXT, c TEXT COLLATE NOCASE, u, PRIMARY KEY(n, id)) WITHOUT ROWID;
      CREATE VIEW plain AS SELECT * FROM p WHERE id <> 5;
      CREATE VIEW renamed(id, b, a, n, s, c, u) AS SELECT id, a, b, n, lower(s), c, u FROM plain;
      CREATE VIEW joined AS SELECT q.id, p.a, q.b, p.n, q.s, q.c, p.u FROM q LEFT JOIN p ON p.id = q.a;)";
    for (const std::string table : {"p", "q"}) {
      for (int id = 1; id <= 24; ++id)
        text += grammar_.expand(fmt::format("INSERT INTO {} VALUES ({}, %A, %A, %N, %S, %S, %A);", table, id));
      for (int i = 0; i < 7; ++i)
        indexes_ +=
            grammar_.expand(fmt::format("CREATE INDEX {0}{1} ON {0}(%I){2};\n", table, i, random_.one_in(4) ? " WHERE %R" : ""));
    }
    REQUIRE(stock_.script(text) == "");
    REQUIRE(script(*database_.session(), text + indexes_) == "");
  }

  Random random_;
  QueryGrammar grammar_;
  Stock stock_;
  Database database_;
  std::string indexes_;
  std::vector<std::unique_ptr<sql::Session>> sessions_;
};

}  // namespace

TEST_CASE("optimizer: random queries give SQLite's answers, whatever the mechanisms and statistics are (BI5)") {
  const uint64_t first = setting("DDB_SEED", 1);
  for (uint64_t seed = first; seed < first + setting("DDB_PLAN_SEEDS", ddb::test::test_size(1, 2) * sql::mechanism_names.size());
       ++seed) {
    CAPTURE(seed);
    PlannedBesideStock both{seed};
    for (int i = 0; i < 60; ++i) both.compare("%Q", 3);
    both.compare("BEGIN", 1);  // each session reads its own writes
    both.compare("UPDATE p AS x SET a = %A, s = %S WHERE %W", 1);
    both.compare("UPDATE p AS x SET b = %A FROM q y WHERE y.%K = x.%K AND %2", 1);
    both.compare(
        "UPDATE p AS x SET b = %A FROM (SELECT %K AS k, count(*) AS n FROM q GROUP BY 1) g WHERE g.k = x.%K AND g.n > 1 AND %F",
        1);
    both.compare("DELETE FROM q AS x WHERE %F AND EXISTS (SELECT 1 FROM p y WHERE y.%K = x.%K AND %2)", 1);
    for (int i = 0; i < 20; ++i) both.compare("%Q", 2);
  }
}
