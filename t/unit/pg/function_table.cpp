// The table of functions and the bodies that a connection has.
#include <doctest/doctest.h>
#include <sqlite3.h>

#include <algorithm>
#include <set>
#include <string>

#include "pg/catalog/catalog.hpp"
#include "pg/function/call.hpp"
#include "pg/query/tree/signatures.hpp"
#include "sql/row/functions.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// One part of a line's SQL, with so many arguments that are 1.
std::string call_with_ones(std::string sql, size_t count) {
  std::string all;
  for (size_t i = 0; i < count; ++i) all += i == 0 ? "1" : ", 1";
  if (!sql.contains('$') && !sql.contains('(')) return sql + "(" + all + ")";
  for (size_t at = sql.find('$'); at != std::string::npos; at = sql.find('$')) sql.replace(at, 2, sql[at + 1] == '*' ? all : "1");
  return sql;
}

}  // namespace

TEST_CASE("each line of the table of functions has a body, for every number of arguments that it allows") {
  const std::set<std::string_view> of_sessions{"nextval", "currval", "lastval", "setval", "generate_series"};
  sqlite3* db = nullptr;
  REQUIRE(sqlite3_open(":memory:", &db) == SQLITE_OK);
  Environment environment;
  sql::add_functions(db);
  REQUIRE(add_functions(db, &environment));
  REQUIRE(add_access_functions(db, &environment));
  for (const queries::Signature& line : queries::signatures()) {
    if (of_sessions.contains(line.name) || line.is_refused()) continue;
    for (size_t count = line.required; count <= line.takes.size(); ++count) {
      std::string query = "SELECT 1";
      for (size_t at = 0; at < line.sql.size();) {
        const size_t end = std::min(line.sql.find("; ", at), line.sql.size());
        query += ", " + call_with_ones(std::string{line.sql.substr(at, end - at)}, count);
        at = end + 2;
      }
      if (line.role == queries::Role::window) query += " OVER ()";
      sqlite3_stmt* prepared = nullptr;
      const bool known = sqlite3_prepare_v2(db, query.c_str(), -1, &prepared, nullptr) == SQLITE_OK;
      CHECK_MESSAGE(known, query, ": ", std::string{sqlite3_errmsg(db)});
      sqlite3_finalize(prepared);
    }
  }
  sqlite3_close(db);
}

TEST_CASE("each body of a function is there once, and has a line in the table unless only translations call it") {
  // Keywords of the grammar, and SQLite's way to fail.
  const std::set<std::string_view> others{"current_catalog", "current_user", "session_user", "current_role",
                                          "greatest",        "least",        "regexp",       "raise_error"};
  std::set<std::pair<std::string_view, int>> seen;
  for (const Function& one : scalar_functions()) {
    const std::string_view name = one.name;
    CAPTURE(name);
    CHECK(seen.emplace(name, one.arguments).second);
    const bool listed = !queries::signatures_of(name).empty() || !queries::argument_counts(name).empty();
    CHECK((listed || name.starts_with("pg_") || name.ends_with("_as") || others.contains(name)));
  }
}
