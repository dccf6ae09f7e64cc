#include "sql/rewrite/decimal_results.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace ddb;

namespace {

std::string compared(std::string_view text) {
  const sql::ParsedStatement s = sql::parse_statement(text);
  sql::Replacements changes{s};
  sql::compare_as_numbers(s, [](std::string_view name) { return name == "n"; }, changes);
  return std::string{changes.statement()->text};
}

}  // namespace

TEST_CASE("what returns a decimal is compared as a number") {
  CHECK(compared("SELECT 1 FROM t WHERE coalesce(n, 0) > 5") == "SELECT 1 FROM t WHERE CAST(coalesce(n, 0) AS NUMERIC) > 5");
  CHECK(compared("SELECT 5 <= ifnull(t.n, 0)") == "SELECT 5 <= CAST(ifnull(t.n, 0) AS NUMERIC)");
  CHECK(compared("DELETE FROM t WHERE (max(n, 0)) IN (1, 2)") == "DELETE FROM t WHERE (CAST(max(n, 0) AS NUMERIC)) IN (1, 2)");
  CHECK(compared("SELECT CASE WHEN a THEN 1 ELSE n END BETWEEN 1 AND 2") ==
        "SELECT CAST(CASE WHEN a THEN 1 ELSE n END AS NUMERIC) BETWEEN 1 AND 2");
  CHECK(compared("SELECT 1 ORDER BY a, iif(a, coalesce(n, 1), 2) DESC") ==
        "SELECT 1 ORDER BY a, CAST(iif(a, coalesce(n, 1), 2) AS NUMERIC) DESC");
  CHECK(compared("SELECT max(coalesce(n, 0))") == "SELECT max(CAST(coalesce(n, 0) AS NUMERIC))");
}

TEST_CASE("all else stays as it is, with its digits") {
  for (const char* same :
       {"SELECT coalesce(n, 0), n > 5, max(n) > 5 FROM t ORDER BY n", "UPDATE t SET n = coalesce(n, 0), a = 1 WHERE n = 5",
        "SELECT coalesce(a, n + 0) > 5", "SELECT coalesce(length(n), 0) > 5", "SELECT nullif(a, n) = 1",
        "SELECT CASE WHEN n > 5 THEN a END = 1", "SELECT iif(n, 1, 2) = 1", "SELECT CASE n", "SELECT coalesce(n > 5",
        "SELECT min("})
    CHECK(compared(same) == same);
}
