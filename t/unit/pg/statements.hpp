// Random queries of PostgreSQL's SQL over a few tables, the same for the same seed.
#pragma once

#include <cstdint>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::pg {

/// The tables and their rows.
inline const std::vector<std::string>& tables_of_statements() {
  static const std::vector<std::string> tables = [] {
    std::vector<std::string> out;
    std::ifstream file{"t/unit/pg/answer_tables.txt"};
    for (std::string line; std::getline(file, line);)
      if (!line.starts_with("--")) out.push_back(line);
    return out;
  }();
  return tables;
}

/// The names of these tables.
inline std::vector<std::string> names_of_tables() {
  constexpr std::string_view create = "CREATE TABLE ";
  std::vector<std::string> out;
  for (const std::string& one : tables_of_statements())
    if (one.starts_with(create)) out.push_back(one.substr(create.size(), one.find(" (") - create.size()));
  return out;
}

class Statements {
 public:
  explicit Statements(uint64_t seed) : state_{seed * 2 + 1} {}

  std::string next() {
    switch (below(9)) {
      case 0: return "SELECT " + aggregate() + ", " + aggregate() + " FROM m" + where();
      case 1:
        return "SELECT " + pick({"i", "o", "s", "p"}) + " AS k, " + aggregate() + " FROM m GROUP BY 1 ORDER BY 1" +
               pick({"", " DESC"});
      case 2: return "SELECT id, k, " + value() + " FROM m " + pick({"LEFT ", "", "FULL "}) + "JOIN u ON k = i ORDER BY id, k";
      case 3:
        return "SELECT " + pick({"i", "t", "p", "d", "o", "iv", "f"}) + " FROM m" + where() + " ORDER BY 1" +
               pick({"", " DESC"}) + pick({"", ", id", " LIMIT 2"});
      case 4: return "SELECT q FROM (SELECT id, " + value() + " AS q FROM m) AS z ORDER BY id";
      case 5:
        return "SELECT k FROM u " + combined() + " SELECT id FROM m " + combined() + " SELECT " + pick({"i", "s"}) +
               " FROM m ORDER BY 1";
      case 6: return "SELECT id, " + window() + ", " + window() + " FROM m" + where() + " ORDER BY id";
      case 7: return "SELECT id, e FROM m, unnest(" + pick({"a", "x"}) + ") AS e ORDER BY id, e";
      default: return "SELECT " + value() + ", " + value() + " FROM m" + where() + " ORDER BY id";
    }
  }

  /// Values of all types pass through an outer join within a compound, under a condition that can be pushed down.
  std::string next_shape() {
    const std::string column = pick({"i", "p", "n", "f", "t", "d", "iv", "a"});
    std::string rows = "(SELECT id, " + column + " AS q FROM m" + where();
    rows += pick({" UNION ALL ", " UNION ALL ", " UNION ", " EXCEPT "}) + "SELECT k, " + column + " FROM m ";
    rows += pick({"LEFT", "RIGHT", "FULL"}) + " JOIN u ON k = i) AS z";
    const std::string test = pick({"z.q IS NULL", "z.id > 1", "z.q >= (SELECT " + column + " FROM m WHERE id = 1)"});
    switch (below(5)) {
      case 0: return "SELECT id, q FROM " + rows + " WHERE " + test + " ORDER BY q, id";
      case 1: return "SELECT id, rank() OVER (ORDER BY q) FROM " + rows + " WHERE " + test + " ORDER BY 1, 2";
      case 2: return "SELECT k, (SELECT count(q) FROM " + rows + " WHERE z.id >= o.k AND " + test + ") FROM u AS o ORDER BY k";
      case 3:
        return "SELECT k, q FROM u AS o, LATERAL (SELECT q FROM " + rows +
               " WHERE z.id <= o.k ORDER BY q LIMIT 2) l ORDER BY 1, 2";
      default: return "DELETE FROM u WHERE k IN (SELECT id FROM " + rows + " WHERE " + test + ")";
    }
  }

 private:
  uint32_t below(uint32_t limit) {
    state_ = state_ * 6364136223846793005u + 1442695040888963407u;
    return static_cast<uint32_t>(state_ >> 33) % limit;
  }
  std::string pick(const std::vector<std::string>& from) { return from[below(static_cast<uint32_t>(from.size()))]; }

  std::string combined() { return pick({"UNION", "UNION ALL", "INTERSECT", "EXCEPT"}); }
  std::string window() {
    return pick({"row_number()", "rank()", "sum(i)", "avg(p)", "lag(t)", "lead(d)", "count(*)", "first_value(i)"}) + " OVER (" +
           pick({"", "PARTITION BY o "}) + "ORDER BY " + pick({"id", "i, id", "t DESC, id", "p NULLS FIRST, id"}) + ")";
  }
  std::string where() { return below(2) == 0 ? "" : " WHERE " + truth(1); }
  std::string value() {
    switch (below(4)) {
      case 0: return text(2);
      case 1: return truth(2);
      default: return number(2);
    }
  }
  std::string aggregate() {
    const std::string one = number(1);
    return pick({"count(*)", "count(" + one + ")", "sum(" + one + ")", "avg(" + pick({"i", "p", "n", "f", "b"}) + ")",
                 "min(" + one + ")", "max(" + one + ")", "max(" + text(1) + ")", "bool_or(" + truth(1) + ")", "sum(iv)",
                 "count(DISTINCT " + pick({"i", "o", "t"}) + ")", "sum(p) / count(*)"});
  }
  std::string number(int depth) {
    if (depth == 0) return pick({"i", "s", "b", "p", "n", "f", "1", "2", "-3", "0.5", "1.10", "10", "a[1]"});
    const std::string a = number(depth - 1);
    const std::string b = number(depth - 1);
    switch (below(14)) {
      case 0:
      case 1: return a + pick({" + ", " - ", " * "}) + b;
      case 2: return "(" + a + ")" + pick({" + ", " - ", " * ", " / "}) + "(" + b + ")";
      case 3: return a + " / " + pick({"2", "3", "0.5", "7.0", "4"});
      case 4: return pick({"i", "s", "b", "p"}) + " % " + pick({"2", "3", "5"});
      case 5: return "coalesce(" + a + ", " + b + ")";
      case 6: return "CASE WHEN " + truth(depth - 1) + " THEN " + a + " ELSE " + b + " END";
      case 7: return pick({"abs", "round", "floor", "ceil"}) + "(" + a + ")";
      case 8: return "round((" + a + ")::numeric, " + pick({"0", "1", "2"}) + ")";
      case 9: return "(" + a + ")::" + pick({"int", "numeric", "float8", "bigint", "numeric(12,3)"});
      case 10: return "length(" + text(depth - 1) + ")";
      case 11: return pick({"greatest(", "least("}) + a + ", " + b + ")";
      case 12: return "(SELECT " + pick({"count(*)", "max(k)", "sum(x)"}) + " FROM u WHERE u.m = " + pick({"m.id", "m.i"}) + ")";
      default: return "nullif(" + a + ", " + pick({"1", "2", "0"}) + ")";
    }
  }
  std::string text(int depth) {
    if (depth == 0) return pick({"t", "v", "'a'", "'Äb'", "'x_y'"});
    const std::string a = text(depth - 1);
    switch (below(11)) {
      case 0: return a + " || " + text(depth - 1);
      case 1: return a + " || " + pick({"i", "p", "o", "d", "f"});
      case 2: return pick({"lower", "upper", "initcap", "reverse"}) + "(" + a + ")";
      case 3: return "substr(" + a + ", " + pick({"2", "-1", "0"}) + ", " + pick({"1", "3"}) + ")";
      case 4: return "(" + pick({"i", "p", "n", "f", "o", "d", "ts", "iv"}) + ")::text";
      case 5: return "coalesce(" + a + ", 'none')";
      case 6: return "j ->> '" + pick({"a", "b"}) + "'";
      case 7: return "concat(" + a + ", " + pick({"i", "p", "o"}) + ")";
      case 8: return "regexp_replace(" + a + ", " + pick({"'p+'", "'^.'", "'[[:upper:]]'"}) + ", '<&>')";
      case 9: return "to_char(" + pick({"ts", "d"}) + ", " + pick({"'DD Mon YYYY'", "'HH24:MI'", "'IYYY-IW'"}) + ")";
      default: return pick({"left", "right"}) + "(" + a + ", " + pick({"1", "-1"}) + ")";
    }
  }
  std::string truth(int depth) {
    if (depth == 0) return pick({"o", "i IS NULL", "i > 0", "t = 'apple'", "p < 1"});
    switch (below(13)) {
      case 0: return number(depth - 1) + pick({" = ", " <> ", " < ", " >= "}) + number(depth - 1);
      case 1: return text(depth - 1) + pick({" = ", " < ", " >= "}) + text(depth - 1);
      case 2:
        return text(depth - 1) + pick({" LIKE ", " NOT LIKE ", " ILIKE "}) +
               pick({"'a%'", "'%\\%%'", "'x\\_y'", "'_p%'", "'%Ä%'"});
      case 3: return "i IN (" + pick({"1, 7", "2, NULL", "-7"}) + ")";
      case 4: return pick({"i", "p", "f"}) + " BETWEEN " + pick({"-7", "0.1", "1"}) + " AND 10";
      case 5: return "NOT (" + truth(depth - 1) + ")";
      case 6: return "(" + truth(depth - 1) + pick({") AND (", ") OR ("}) + truth(depth - 1) + ")";
      case 7:
        return pick({"d", "ts"}) + pick({" < ", " >= ", " = "}) +
               pick({"'2024-01-01'", "date '2024-02-29'", "timestamp '2024-01-01 00:00'"});
      case 8: return pick({"i", "t", "p"}) + " IS" + pick({" ", " NOT "}) + "DISTINCT FROM " + pick({"NULL", "NULL"});
      case 9: return pick({"i = ANY (a)", "NOT (id = ANY (a))", "a @> ARRAY[2]", "i > ALL (a)", "x[1] = 'x'"});
      case 10: return text(depth - 1) + pick({" ~ ", " !~* "}) + pick({"'^.p'", "'ä'", "'p+l'"});
      case 11: return pick({"", "NOT "}) + "EXISTS (SELECT 1 FROM u WHERE " + pick({"k = m.i", "u.m = m.id", "x > p"}) + ")";
      default: return "i = ANY (ARRAY[" + pick({"2, 7", "1"}) + "])";
    }
  }

  uint64_t state_;
};

struct ShapedStatements : Statements {
  using Statements::Statements;
  std::string next() { return next_shape(); }
};

}  // namespace ddb::pg
