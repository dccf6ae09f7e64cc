// Prepared statements by key, as PostgreSQL's clients see them.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// Each statement is prepared twice: as it is, and with a condition that keeps it on the ordinary path.
struct KeyedTalk : Talk {
  KeyedTalk() {
    REQUIRE(
        sql("CREATE TABLE t (k int PRIMARY KEY, who text, n numeric(6, 2), c char(3), at timestamptz, ok bool);"
            "INSERT INTO t VALUES (1, 'ada', 1.5, 'é', '2024-02-29 12:00:00.25+00', true), (2, 'bob', NULL, NULL, NULL, NULL)")
            .contains("C INSERT 0 2"));
  }

  void prepare(const std::string& text) {
    REQUIRE(ask(parse("short", text) + parse("long", text + " AND k + 0 = k") + sync_point()).starts_with("1\n1\n"));
  }

  std::string both(const Texts& values, Format format = Format::text, uint32_t rows_max = 0) {
    const auto run = [&](std::string_view name) {
      return ask(bound("", name, values, Format::text, format) + describe('P', "") + execute("", rows_max) + sync_point());
    };
    const std::string answer = run("short");
    CHECK(answer == run("long"));
    return answer;
  }
};

}  // namespace

TEST_CASE_FIXTURE(KeyedTalk, "a portal by key has the same messages, whatever formats and encoding the one before had") {
  prepare("SELECT k, who, n, c AS é, at, ok FROM t WHERE k = $1");
  const std::string first = both({"1"});
  CHECK(first.contains("D 1|ada|1.50|é  |2024-02-29 12:00:00.25+00|t"));
  for (const char* key : {"1", "2", "3", "x"}) both({key});
  both({std::nullopt});
  CHECK(both({"1"}, Format::binary) != first);
  CHECK(both({"1"}) == first);
  sql("SET client_encoding = latin1");
  CHECK(!both({"1"}).contains("é"));
  sql("RESET client_encoding");
  CHECK(both({"1"}, Format::text, 1) == first);
  sql("BEGIN");
  CHECK(both({"1"}, Format::text, 1).contains("\ns\n"));
  sql("UPDATE t SET who = 'eve' WHERE k = 1");
  CHECK(both({"1"}).contains("D 1|eve|"));
  sql("ROLLBACK");
  CHECK(both({"1"}) == first);
}

TEST_CASE_FIXTURE(KeyedTalk, "SE9, SE13: rights and policies that come after a statement by key was prepared hold for it") {
  std::string text;
  SUBCASE("SELECT") { text = "SELECT who FROM t WHERE k = $1"; }
  SUBCASE("UPDATE") { text = "UPDATE t SET ok = NOT ok WHERE k = $1"; }
  const std::string verb = text.substr(0, text.find(' '));
  Talk owner{static_cast<Talk&>(*this)};
  sql("CREATE ROLE ada");
  sql("GRANT SELECT, UPDATE ON t TO ada");
  sql("SET ROLE ada");
  prepare(text);
  CHECK(both({"2"}).contains("C " + verb + " 1"));
  owner.sql("ALTER TABLE t ENABLE ROW LEVEL SECURITY");
  owner.sql("CREATE POLICY own ON t USING (who = 'ada')");
  CHECK(both({"2"}).contains("C " + verb + " 0"));
  CHECK(both({"1"}).contains("C " + verb + " 1"));
  owner.sql("ALTER TABLE t DISABLE ROW LEVEL SECURITY");
  CHECK(both({"2"}).contains("C " + verb + " 1"));
  owner.sql("REVOKE " + verb + " ON t FROM ada");
  CHECK(both({"1"}).contains("E 42501"));
}
