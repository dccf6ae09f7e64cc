// What queries of an application read, without ANALYZE.
#include <fmt/format.h>

#include "unit/sql/optimize/sampling.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// One loan in 200 is open, and member 1 has a tenth of all.
struct LendingLibrary : SamplingDatabase {
  explicit LendingLibrary(int loans) {
    REQUIRE(script(*client, fmt::format(R"(
      CREATE TABLE member(id INTEGER PRIMARY KEY, mail TEXT, town INT);
      CREATE TABLE loan(id INTEGER PRIMARY KEY, member INT, state TEXT, lent INT NOT NULL, returned INT, fee REAL, note TEXT);
      CREATE INDEX by_mail ON member(lower(mail));
      CREATE INDEX in_capital ON member(mail) WHERE town = 7;
      CREATE INDEX by_state ON loan(state);
      CREATE INDEX by_member ON loan(member, returned);
      CREATE INDEX by_lent ON loan(lent);
      CREATE INDEX by_returned ON loan(returned);
      CREATE INDEX by_fee ON loan(fee DESC);
      CREATE VIEW card AS SELECT l.*, m.mail FROM loan l JOIN member m ON m.id = l.member;
      CREATE VIEW recent(number, day) AS SELECT l.id, returned FROM loan l LEFT JOIN member m ON m.id = l.member ORDER BY lent DESC;
      INSERT INTO member SELECT value, 'M' || value, value % 50 FROM generate_series(1, {0} / 3);
      INSERT INTO loan SELECT value, iif(value % 10, value * 7 % ({0} / 3) + 1, 1), iif(value % 200 = 1, 'open', 'closed'),
        value / 3, iif(value % 200 = 1, NULL, value), value * 31 % {0}, 'n' FROM generate_series(1, {0});)",
                                        loans)) == "");
  }

  void check(const std::string& sql, const std::vector<sql::Value>& values, int64_t rows_max, int64_t requests_max) {
    INFO(sql, "\n", run(*client, "EXPLAIN QUERY PLAN " + sql, positional(values)));
    REQUIRE(client->execute("BEGIN"));
    const Analyzed cost{*client, sql, values};
    REQUIRE(client->execute("ROLLBACK"));
    CHECK(cost.figure("examined") < rows_max);
    CHECK(cost.figure("requests") < requests_max);
  }
  void served(const std::string& sql, const std::vector<sql::Value>& values = {}) { check(sql, values, 500, 10); }
  void selective(const std::string& sql, const std::vector<sql::Value>& values = {}) { check(sql, values, 1000, 100); }

  std::unique_ptr<sql::Session> client = session();
};

void check_served_by_indexes(LendingLibrary& library) {
  for (const char* const order : {"returned NULLS LAST", "returned DESC NULLS FIRST", "fee NULLS LAST", "fee DESC NULLS FIRST",
                                  "lent NULLS LAST", "returned NULLS LAST, id", "lent DESC, id", "lent, note NULLS LAST, fee"}) {
    library.served(fmt::format("SELECT * FROM loan ORDER BY {} LIMIT 20", order));
    library.served(fmt::format("SELECT * FROM card ORDER BY {} LIMIT ? OFFSET ?", order), {10, 10});
  }
  library.served("SELECT * FROM loan WHERE member = ? ORDER BY returned DESC NULLS FIRST LIMIT 5", {1});
  library.served("SELECT * FROM loan WHERE returned IS NOT NULL ORDER BY returned DESC NULLS FIRST LIMIT 5");
  library.served("SELECT l.id, mail FROM member m JOIN loan l ON m.id = l.member ORDER BY lent DESC LIMIT ?", {20});
  library.served("SELECT l.id, mail FROM member m, loan l WHERE m.id = l.member ORDER BY lent DESC, mail LIMIT 20");
  library.served("SELECT * FROM card WHERE lower(mail) = lower(?) ORDER BY lent DESC LIMIT 20", {"M77"});
  library.served("WITH c AS (SELECT * FROM card) SELECT * FROM c ORDER BY fee NULLS LAST LIMIT 20");
  library.served("SELECT * FROM recent LIMIT 20");
  library.served("SELECT * FROM recent ORDER BY day NULLS LAST LIMIT 20");
  library.served("SELECT * FROM loan WHERE lent < ? OR (lent = ? AND id < ?) ORDER BY lent DESC, id DESC LIMIT 20",
                 {300, 300, 901});

  library.served("SELECT * FROM loan ORDER BY lent LIMIT 20 OFFSET 400");
  library.served("SELECT * FROM (SELECT * FROM loan ORDER BY fee DESC LIMIT 20) l LEFT JOIN member m ON m.id = l.member");
  library.served("SELECT * FROM loan WHERE (member, note) IN ((8, 'n'), (?, 'x'))", {15});
  library.check("UPDATE loan SET note = mail FROM member m WHERE m.id = member AND fee < 60", {}, 1000, 20);

  library.served("SELECT coalesce(max(id), 0) + 1 FROM loan");
  library.served("SELECT min(returned), max(returned), max(fee) - min(lent) FROM loan");
  library.served("SELECT min(returned), max(returned) FROM loan WHERE member = ?", {1});
  library.served("SELECT * FROM loan WHERE lent = (SELECT max(lent) FROM card)");
  library.served("SELECT max(lower(mail)) FROM member");

  library.served("SELECT id FROM member WHERE lower(?) = lower(mail)", {"M7"});
  library.served("SELECT id FROM member WHERE lower(mail) IN (?, 'm8')", {"m7"});
  library.served("SELECT id FROM member WHERE lower(mail) IN (SELECT value FROM json_each(?))", {R"(["m7", "m9"])"});
  library.served("SELECT id FROM loan WHERE member IN (SELECT id FROM member WHERE lower(mail) = 'm7')");
  library.served("SELECT b.id FROM member a JOIN member b ON lower(a.mail) = lower(b.mail) WHERE a.id = 9");
  library.served("SELECT id FROM member ORDER BY lower(mail) DESC LIMIT 20");
  library.served("UPDATE member SET town = 1 WHERE lower(mail) = ?", {"m7"});

  const std::string optional = "SELECT * FROM loan WHERE (?1 IS NULL OR member = ?1) AND (lent = ?2 OR ?2 IS NULL)";
  library.served(optional, {8, {}});
  library.served(optional, {{}, 8});
  library.served("SELECT * FROM member WHERE town = ? ORDER BY mail LIMIT 20", {7});
  library.served("SELECT * FROM loan WHERE member = coalesce(?, member)", {8});
  library.served("DELETE FROM loan WHERE CASE WHEN ?1 = 0 THEN 1 ELSE lent = ?1 END", {8});
}

void check_chosen_by_statistics(LendingLibrary& library) {
  library.served("SELECT id FROM loan WHERE state = 'closed' AND member = 8 ORDER BY id");
  library.served("SELECT * FROM loan WHERE state = ? AND member = ?", {"closed", 8});
  library.served("SELECT * FROM loan WHERE state = ? AND member = ?", {"open", 1});
  for (const char* const state : {"closed", "open", "lost"})
    library.served("SELECT * FROM loan WHERE state = ? ORDER BY lent DESC LIMIT 20", {state});
  library.served("SELECT * FROM loan WHERE lent > ? AND fee < ?", {5, 20});
  library.served("SELECT * FROM loan WHERE lent < ? AND fee > ?", {5, 20});
  library.selective("SELECT id FROM member m WHERE EXISTS (SELECT 1 FROM loan l WHERE l.member = m.id AND fee < ?) ORDER BY id",
                    {20});
  library.selective(
      "SELECT id FROM member m WHERE id BETWEEN 5 AND 9 AND EXISTS (SELECT 1 FROM loan WHERE member = m.id AND fee > 20)");
  library.selective("SELECT id FROM member WHERE lower(mail) = 'm9' AND id IN (SELECT member FROM loan WHERE state = 'closed')");
  library.selective("UPDATE member SET town = 0 FROM loan l WHERE l.member = member.id AND l.state = ?", {"open"});
  library.selective(
      "UPDATE member SET town = 0 FROM loan l WHERE l.member = member.id AND state = 'closed' AND lower(mail) = 'm9'");
  library.selective(
      "SELECT * FROM member m, loan l WHERE (m.id = member AND fee = 5 AND town = 1) OR (m.id = member AND fee = 7)");
}

}  // namespace

TEST_CASE("optimizer: pages, look-ups and extremes read few rows, also of ten times the data") {
  for (const int loans : {1200, 12000}) {
    CAPTURE(loans);
    LendingLibrary library{loans};
    check_served_by_indexes(library);
    check_chosen_by_statistics(library);
  }
}

TEST_CASE("optimizer: scans send few rows for DISTINCT and for a short join without an index, and EXISTS runs after the joins") {
  LendingLibrary library{12000};
  sql::Session& client = *library.client;
  CHECK(Analyzed{client, "SELECT DISTINCT state FROM loan ORDER BY state"}.figure("rows") < 10);
  CHECK(Analyzed{client, "SELECT count(*) FROM loan WHERE state = 'closed'"}.figure("rows") < 10);
  const std::string join = "SELECT count(mail) FROM loan l LEFT JOIN member m ON town = l.id + 45 WHERE l.id <= 300";
  CHECK(run(client, join) == "320\n");
  CHECK(Analyzed{client, join}.figure("rows") < 1000);
  REQUIRE(run(client, "PRAGMA batches = off") == "");
  const Analyzed late{client,
                      "SELECT l.note FROM loan l CROSS JOIN member m ON m.id = l.member WHERE town = 9 AND "
                      "NOT EXISTS (SELECT 1 FROM loan o WHERE o.lent = l.lent AND o.id > l.id)"};
  CHECK(late.figure("loops", "loan.by_lent") == 240);
}

TEST_CASE("optimizer: each mechanism can be switched off") {
  LendingLibrary library{1800};
  for (const auto& [mechanism, sql] : std::initializer_list<std::pair<std::string, std::string>>{
           {"statistics", "SELECT * FROM loan WHERE state = 'closed' AND member = 8"},
           {"limits", "SELECT * FROM loan ORDER BY lent DESC, id LIMIT 5"},
           {"null_order", "SELECT * FROM loan ORDER BY fee NULLS LAST LIMIT 5"},
           {"extremes", "SELECT min(id), max(id) FROM loan"},
           {"expressions", "SELECT * FROM member WHERE lower(mail) = 'm5'"},
           {"conditions", "SELECT * FROM loan WHERE lower('a') IS NULL OR lent = 5"}}) {
    CAPTURE(mechanism);
    library.served(sql);
    CHECK(run(*library.client, "PRAGMA disabled_mechanisms = " + mechanism) == "");
    CHECK(run(*library.client, "PRAGMA disabled_mechanisms = 'limits, speed'").starts_with("Error: no such mechanism: speed"));
    CHECK(run(*library.client, "PRAGMA disabled_mechanisms") == mechanism + "\n");
    CHECK(Analyzed{*library.client, sql}.figure("examined") > 500);
    CHECK(run(*library.client, "PRAGMA disabled_mechanisms = ''") == "");
  }
}

TEST_CASE("optimizer: EXPLAIN shows the plan that runs, with estimates, loops and rows examined") {
  LendingLibrary library{1800};
  sql::Session& client = *library.client;
  const std::string page = "EXPLAIN QUERY PLAN SELECT * FROM loan WHERE state = ? ORDER BY lent DESC LIMIT 20";
  CHECK(run(client, page, positional({"open"})).contains("by_state(state=?) rows=9\n"));
  CHECK(run(client, page, positional({"closed"})).contains("by_lent() down rows=20\n"));
  CHECK(run(client, "EXPLAIN QUERY PLAN DELETE FROM loan WHERE lent = 5").contains("by_lent(lent=?) rows=3\n"));

  const Analyzed scan{client, "SELECT id FROM member WHERE town = 3"};
  CHECK(scan.figure("rows") == 12);
  CHECK(scan.figure("examined") == 600);
  CHECK(scan.figure("trips") == 1);
  const Analyzed join{client, "SELECT mail FROM card WHERE state = 'open'"};
  CHECK(join.figure("estimate", "loan.by_state") == 9);
  CHECK(join.figure("loops", "loan.by_state") == 1);
  CHECK(join.figure("loops", "member") == 9);
  CHECK(run(client, "EXPLAIN ROUTE ANALYZE SELECT m.id FROM loan LEFT JOIN member m ON town = fee").contains("table loaded"));
}

TEST_CASE("optimizer: rewrites and pushed conditions keep SQLite's answers (BI4)") {
  std::string long_condition;
  for (int id = 100; id < 140; ++id) long_condition += fmt::format("id = {} OR ", id);
  const std::string tables = R"(
    CREATE TABLE member (id INTEGER PRIMARY KEY, mail TEXT, left, done INT, k INT);
    CREATE INDEX open ON member (k) WHERE done IS NOT TRUE;
    CREATE TABLE banned (mail TEXT);
    CREATE TABLE odd (id INTEGER PRIMARY KEY, "true" INT);
    CREATE VIEW barred AS SELECT id FROM member WHERE mail IN (SELECT mail COLLATE NOCASE FROM banned);
    INSERT INTO member VALUES (1, 'Ann', 1, 0, 1), (2, 'Bob', 0, 1, 1), (3, 'Cy', 0, 2, 1);
    INSERT INTO banned VALUES ('ann');
    INSERT INTO odd VALUES (1, 0), (2, 0), (3, 1);)";
  Database database;
  const auto ours = database.session();
  Stock stock;
  REQUIRE(script(*ours, tables) == stock.script(tables));
  for (const std::string& query : std::vector<std::string>{
           "SELECT id FROM member WHERE mail IN (SELECT mail COLLATE NOCASE FROM banned)",
           "SELECT id FROM member m WHERE k = 1 AND m.mail IN (SELECT 'x' UNION SELECT mail COLLATE NOCASE FROM banned)",
           "SELECT id FROM barred", "SELECT id FROM member WHERE mail = 'ann' COLLATE NOCASE OR mail = 'bob' COLLATE NOCASE",
           "SELECT id FROM member WHERE (mail = 'Cy' OR ('ann' COLLATE NOCASE = mail)) AND k",
           "DELETE FROM member WHERE mail = 'x' OR mail = 'CY' COLLATE NOCASE RETURNING id",
           "INSERT INTO member VALUES (3, 'Cy', 0, 2, 1)",
           "SELECT m.id FROM member m, odd o WHERE (mail = 'ann' COLLATE NOCASE AND o.id = 1) OR (mail = 'Bob' AND o.id = 2)",
           "SELECT count(*) FROM odd WHERE id = 1 OR true", "SELECT id FROM member WHERE k = 1 AND done IS NOT 1 ORDER BY +id",
           "SELECT count(*) FROM (SELECT max(id) FROM odd) NATURAL JOIN (SELECT max(id) FROM odd WHERE id < 2)",
           "SELECT count(*) FROM (SELECT max(id) FROM member) NATURAL JOIN (SELECT max(id) FROM member WHERE id < 2)",
           "SELECT id FROM member WHERE " + long_condition + "mail IS DISTINCT FROM 'Ann'",
           "SELECT id FROM member WHERE " + long_condition + "k = left"})
    CHECK_MESSAGE(script(*ours, query) == stock.script(query), query);
}
