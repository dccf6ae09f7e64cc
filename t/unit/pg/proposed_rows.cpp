// A client of SQLite's dialect cannot read in `excluded` what a trigger's function has put there. scripts/change-sources.txt has PostgreSQL's.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

#include "pg/routine/library.hpp"
#include "unit/pg/talk.hpp"

namespace ddb::pg::proposed_rows {

TEST_CASE("an upsert needs SELECT on the proposed row's rowid, and also within triggers") {
  share_functions();
  Talk talk;
  REQUIRE(does(talk,
               "CREATE ROLE clerk LOGIN; GRANT CREATE ON SCHEMA public TO clerk;"
               "CREATE FUNCTION fills() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.secret := 7; RETURN new; END'"));
  const auto owner = sql::Session::open(talk.memory.kv, *talk.memory.catalog, {}).value();
  REQUIRE(owner->execute("CREATE TABLE safe(id INTEGER PRIMARY KEY, k INT UNIQUE, n INT, secret INT)"));
  REQUIRE(does(talk,
               "CREATE TRIGGER fills BEFORE INSERT ON safe FOR EACH ROW EXECUTE FUNCTION fills();"
               "GRANT SELECT (k, n), INSERT, UPDATE (n) ON safe TO clerk"));
  const auto clerk = sql::Session::open(talk.memory.kv, *talk.memory.catalog, {}).value();
  REQUIRE(clerk->execute("SET ROLE clerk"));
  const auto is_denied = [&](const std::string& sql) {
    const auto done = clerk->execute(sql);
    return !done && done.error().error.message.contains("permission denied for table safe");
  };
  const auto upsert = [](std::string_view column) {
    return fmt::format("INSERT INTO safe(k, n) VALUES (1, 1) ON CONFLICT (k) DO UPDATE SET n = excluded.{} + 0", column);
  };
  CHECK(clerk->execute(upsert("n")));
  CHECK(is_denied(upsert("rowid")));
  for (const std::string_view place : {"", "TEMP"}) {
    REQUIRE(clerk->execute(fmt::format("CREATE {0} TABLE bell{0}(n)", place)));
    REQUIRE(clerk->execute(
        fmt::format("CREATE {0} TRIGGER ring{0} AFTER INSERT ON bell{0} BEGIN {1}; END", place, upsert("secret"))));
    CHECK(is_denied(fmt::format("INSERT INTO bell{} VALUES (1)", place)));
  }
}

}  // namespace ddb::pg::proposed_rows
