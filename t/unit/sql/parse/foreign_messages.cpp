#include "sql/parse/foreign_messages.hpp"

#include <doctest/doctest.h>
#include <sqlite3.h>

#include <string>
#include <vector>

#include "sql/parse/sqlite_error.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"

using namespace ddb;

namespace {

Error failure_on(sql::PrivateDb& db, const std::string& statement) {
  const auto done = db.run(statement);
  REQUIRE_FALSE(done.has_value());
  return done.error();
}

}  // namespace

TEST_CASE("messages: a name that reads like another message of SQLite does not mislead") {
  for (const std::string name : {"no such table: x", "a has no column named b", "x already exists", "syntax error", "interrupted",
                                 "x needs SQLite 4", "error in view v: no such column: c"}) {
    CAPTURE(name);
    sql::PrivateDb db;
    const std::string quoted = "[" + name + "]";
    REQUIRE(db.run("CREATE TABLE t(a)").has_value());
    const auto expect = [&](const std::string& statement, Cause cause) {
      const Error error = failure_on(db, statement);
      CHECK(error.cause == cause);
      CHECK(error.about().name == name);
    };
    expect("SELECT * FROM " + quoted, Cause::no_such_table);
    expect("SELECT " + quoted, Cause::no_such_column);
    expect("DROP INDEX " + quoted, Cause::no_such_index);
    expect("INSERT INTO t(" + quoted + ") VALUES (1)", Cause::no_such_column);
    REQUIRE(db.run("CREATE TABLE " + quoted + "(a)").has_value());
    CHECK(failure_on(db, "CREATE TABLE " + quoted + "(a)").cause == Cause::duplicate_table);
    REQUIRE(db.run("CREATE TRIGGER g INSERT ON t BEGIN SELECT RAISE(ABORT, '" + name + "'); END").has_value());
    CHECK(failure_on(db, "INSERT INTO t VALUES (1)").cause == Cause::none);
  }
}

TEST_CASE("messages: the columns of a violated key may have dots and commas") {
  const Error error = sql::read_sqlite_message(SQLITE_CONSTRAINT_UNIQUE, "UNIQUE constraint failed: s.t$w.a.b, s.t$w.c, d");
  CHECK(error.message == "UNIQUE constraint failed: s.t.a.b, s.t.c, d");
  CHECK(error.about().table == "s.t");
  CHECK(error.about().columns == std::vector<std::string>{"a.b", "c, d"});
}

TEST_CASE("messages: a function's error passes SQLite whole, once, and only on its connection") {
  sql::PrivateDb one, other;
  const auto raise = [](sqlite3_context* context, int, sqlite3_value**) {
    sql::set_error(context, Error{Code::store_full, "integer overflow", "a hint", "a key"}.with(Cause::size_limit));
  };
  REQUIRE(sqlite3_create_function(one.get(), "f", 0, SQLITE_UTF8, nullptr, raise, nullptr, nullptr) == SQLITE_OK);
  const std::string overflow = "SELECT abs(-9223372036854775808)";
  REQUIRE(sqlite3_exec(one.get(), "SELECT f()", nullptr, nullptr, nullptr) == SQLITE_ERROR);
  CHECK(failure_on(other, overflow).state == SqlState::numeric_value_out_of_range);
  const Error error = sql::sqlite_error(one.get());
  CHECK(error == Error{Code::failed, "integer overflow", "a hint"});
  CHECK(error.state == SqlState::disk_full);
  CHECK(error.cause == Cause::size_limit);
  CHECK(failure_on(one, overflow).state == SqlState::numeric_value_out_of_range);
}

TEST_CASE("messages: a gateway's error gets a cause only if its SQLSTATE agrees") {
  Error missing{Code::failed, "no such table: t"}, raised = missing;
  sql::read_gateway_message(missing, SqlState::undefined_table);
  sql::read_gateway_message(raised, SqlState::raise_exception);
  CHECK(missing.about().name == "t");
  CHECK(is_unknown_name(missing));
  CHECK_FALSE(is_unknown_name(raised));
}
