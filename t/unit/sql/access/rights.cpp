// SE9, SE10: who may do what, each way around.
#include <doctest/doctest.h>

#include "sql/access/grants.hpp"
#include "sql/access/scram.hpp"
#include "sql/execute/pausing_rows.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/password_expiry.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using test::run;

namespace {

/// Somebody who may do everything has made two tables, a view of one, and ada.
struct Town {
  Town() {
    CHECK(test::script(
              *mayor,
              "CREATE TABLE house(id INTEGER PRIMARY KEY, street TEXT, rent INT);"
              "CREATE TABLE secret(id INTEGER PRIMARY KEY, what TEXT);"
              "INSERT INTO house VALUES (1, 'Elm', 900), (2, 'Oak', 700); INSERT INTO secret VALUES (1, 'gold');"
              "CREATE VIEW cheap AS WITH low AS (SELECT id, street FROM house WHERE rent < 800) SELECT id, street FROM low;"
              "CREATE ROLE ada LOGIN PASSWORD 'lovelace'; CREATE ROLE bob LOGIN; CREATE ROLE readers")
              .empty());
    ada = as("ada");
    bob = as("bob");
  }

  std::unique_ptr<sql::Session> as(std::string_view name) {
    sql::SessionOptions options;
    options.role = database.catalog->schema()->access->find(name)->id;
    return database.session(options);
  }

  test::Database database;
  std::unique_ptr<sql::Session> mayor = database.session();
  std::unique_ptr<sql::Session> ada, bob;
};

constexpr std::string_view no_house = "Error: permission denied for table house\n";
constexpr std::string_view no_secret = "Error: permission denied for table secret\n";

}  // namespace

TEST_CASE_FIXTURE(Town, "SE9: nothing without a grant, each right for its own statements") {
  for (const char* text : {"SELECT count(*) FROM house", "SELECT street FROM house", "INSERT INTO house VALUES (3, 'Ash', 1)",
                           "UPDATE house SET rent = 1", "DELETE FROM house", "EXPLAIN SELECT street FROM house",
                           "EXPLAIN ROUTE SELECT street FROM house", "SELECT 1 WHERE EXISTS (SELECT 1 FROM house)",
                           "REPLACE INTO house VALUES (1, 'Ash', 1)",
                           "WITH cheap AS (SELECT street FROM house) SELECT * FROM cheap",  // a name that a view has
                           "SELECT street FROM house INDEXED BY none", "SELECT street FROM main.house",
                           "CREATE TEMP TABLE mine AS SELECT * FROM house"}) {
    INFO(text);
    CHECK(run(*ada, text).starts_with("Error: "));
    CHECK(run(*ada, text).find("Elm") == std::string::npos);
  }
  CHECK(run(*ada, "SELECT street FROM house") == no_house);
  CHECK(run(*mayor, "GRANT SELECT ON house TO ada").empty());
  CHECK(run(*ada, "SELECT street FROM house WHERE id = 1") == "Elm\n");
  CHECK(run(*ada, "UPDATE house SET rent = 1 WHERE id = 1") == no_house);
  CHECK(run(*mayor, "GRANT UPDATE ON house TO ada").empty());
  CHECK(run(*ada, "UPDATE house SET rent = 901 WHERE id = 1 RETURNING rent") == "901\n");
  CHECK(run(*ada, "INSERT INTO house VALUES (3, 'Ash', 1)") == no_house);
  CHECK(run(*mayor, "GRANT INSERT ON house TO ada").empty());
  CHECK(run(*ada, "INSERT INTO house VALUES (3, 'Ash', 1)").empty());
  CHECK(run(*ada, "INSERT OR REPLACE INTO house VALUES (3, 'Ash', 2)") == no_house);
  CHECK(run(*ada, "DELETE FROM house WHERE id = 3") == no_house);
  CHECK(run(*mayor, "GRANT DELETE ON house TO ada").empty());
  CHECK(run(*ada, "DELETE FROM house WHERE id = 3").empty());
  CHECK(run(*ada, "SELECT * FROM house, secret") == no_secret);
  CHECK(run(*bob, "SELECT street FROM house") == no_house);
}

TEST_CASE_FIXTURE(Town, "SE9: nobody is told of what he has no right to") {
  CHECK(test::script(*mayor,
                     "CREATE TABLE vault(id INTEGER PRIMARY KEY AUTOINCREMENT, house REFERENCES house, what TEXT UNIQUE);"
                     "CREATE INDEX by_house ON vault(house); CREATE TRIGGER alarm AFTER DELETE ON vault BEGIN SELECT 1; END;"
                     "INSERT INTO vault(what) VALUES ('gold'); GRANT SELECT (id) ON house TO ada")
            .empty());
  CHECK(run(*ada, "SELECT name FROM sqlite_schema") == "house\n");
  CHECK(run(*ada, "SELECT * FROM sqlite_sequence").empty());
  CHECK(run(*ada, "SELECT name FROM pragma_table_list WHERE name NOT LIKE 'sqlite%'") == "house\n");
  CHECK(run(*ada, "SELECT count(*) FROM pragma_table_info('house')") == "3\n");
  CHECK(run(*ada, "PRAGMA table_info(house)").find("rent") != std::string::npos);
  for (const char* text : {"PRAGMA table_info(vault)", "PRAGMA table_xinfo = \"VAULT\"", "PRAGMA index_list(vault)",
                           "PRAGMA index_info(by_house)", "PRAGMA foreign_key_list(vault)",
                           "SELECT * FROM pragma_table_info('vault')", "SELECT * FROM pragma_index_info('by_house')",
                           "SELECT m.name, p.name FROM sqlite_schema m, pragma_index_list(m.name) p"}) {
    INFO(text);
    CHECK(run(*ada, text).empty());
    CHECK(run(*mayor, text) != "");
  }
  CHECK(run(*ada, "PRAGMA table_list").find("vault") == std::string::npos);
  CHECK(run(*mayor, "GRANT INSERT ON vault TO ada").empty());
  CHECK(run(*ada, "SELECT name FROM sqlite_schema WHERE type = 'table'") == "house\nvault\n");
  CHECK(run(*ada, "PRAGMA index_info(by_house)") == "0|1|house\n");
  CHECK(run(*mayor, "REVOKE INSERT ON vault FROM ada").empty());
  CHECK(run(*mayor, "GRANT CREATE ON SCHEMA public TO ada").empty());
  CHECK(run(*ada, "BEGIN").empty());
  CHECK(run(*ada, "CREATE TABLE mine(a)").empty());
  CHECK(run(*ada, "SELECT name FROM sqlite_schema") == "house\nmine\n");
  CHECK(run(*ada, "ROLLBACK").empty());
}

TEST_CASE_FIXTURE(Town, "SE9: what looks at rows by itself takes rights on them") {
  CHECK(
      test::script(*mayor,
                   "CREATE TABLE tenant(id INTEGER PRIMARY KEY AUTOINCREMENT, house REFERENCES house); PRAGMA foreign_keys = OFF;"
                   "INSERT INTO tenant(house) VALUES (77)")
          .empty());
  CHECK(run(*mayor, "SELECT \"table\", rowid FROM pragma_foreign_key_check") == "tenant|1\n");
  CHECK(run(*ada, "SELECT * FROM pragma_foreign_key_check").empty());
  CHECK(run(*ada, "PRAGMA foreign_key_check").starts_with("Error: permission denied"));
  CHECK(run(*ada, "INSERT INTO sqlite_sequence VALUES ('tenant', 9000)").starts_with("Error: permission denied"));
  CHECK(run(*ada, "REINDEX tenant") == "Error: must be owner of table tenant\n");
  CHECK(run(*ada, "REINDEX").starts_with("Error: permission denied"));
  CHECK(run(*mayor, "INSERT INTO tenant DEFAULT VALUES RETURNING id") == "2\n");
  CHECK(run(*mayor, "GRANT SELECT ON tenant TO ada").empty());
  CHECK(run(*ada, "SELECT \"table\", rowid FROM pragma_foreign_key_check") == "tenant|1\n");
}

TEST_CASE_FIXTURE(Town, "SE9: nobody gives himself more than he has") {
  for (const char* text : {"ALTER ROLE ada PASSWORD 'x' CREATEROLE", "ALTER ROLE ada CREATEROLE PASSWORD 'x'",
                           "ALTER ROLE ada CREATEDB PASSWORD NULL", "ALTER ROLE ada SUPERUSER"}) {
    INFO(text);
    CHECK(run(*ada, text).starts_with("Error: permission denied"));
  }
  CHECK(run(*ada, "ALTER ROLE ada WITH ENCRYPTED PASSWORD 'x'").empty());
  CHECK(run(*mayor, "CREATE ROLE boss SUPERUSER").empty());
  CHECK(run(*mayor, "ALTER ROLE ada CREATEROLE").empty());
  for (const char* text : {"CREATE ROLE eve LOGIN IN ROLE boss", "ALTER ROLE ada LOGIN IN ROLE boss", "GRANT boss TO ada"}) {
    INFO(text);
    CHECK(run(*ada, text) == "Error: must have admin option on role \"boss\"\n");
  }
  CHECK(run(*ada, "CREATE ROLE eve LOGIN IN ROLE readers").empty());
  CHECK(run(*mayor, "GRANT ALL ON house TO ada").empty());
  CHECK(run(*ada, "CREATE TRIGGER t AFTER INSERT ON house BEGIN DELETE FROM secret; END") ==
        "Error: must be owner of table house\n");
}

TEST_CASE_FIXTURE(Town, "SE9: what a role that is gone has left in another database has no rights") {
  test::Database other;
  const auto there = [&](uint64_t role) {
    sql::SessionOptions options;
    options.role = role;
    options.roles = database.catalog.get();
    return other.session(options);
  };
  const auto& access = *database.catalog->schema()->access;
  const auto hers = there(access.find("ada")->id), his = there(access.find("bob")->id), all = there(sql::everybody);
  CHECK(test::script(*all, "CREATE TABLE gold(a); INSERT INTO gold VALUES (7); GRANT CREATE ON SCHEMA public TO ada").empty());
  CHECK(run(*hers, "CREATE VIEW v AS SELECT a FROM gold").empty());
  CHECK(run(*hers, "GRANT SELECT ON v TO bob").empty());
  CHECK(run(*his, "SELECT a FROM v") == "Error: permission denied for table gold\n");
  CHECK(run(*mayor, "DROP ROLE ada").empty());
  CHECK(run(*his, "SELECT a FROM v").starts_with("Error: permission denied for v: the role that owned it"));
}

TEST_CASE_FIXTURE(Town, "SE9: TRUNCATE has a right of its own") {
  CHECK(run(*mayor, "GRANT SELECT, DELETE ON house TO ada").empty());
  CHECK(run(*mayor, "GRANT SELECT, TRUNCATE ON house TO bob").empty());
  CHECK(run(*ada, "TRUNCATE house") == no_house);
  CHECK(run(*bob, "DELETE FROM \"house\"") == no_house);
  for (const char* text : {"BEGIN", "TRUNCATE TABLE house", "SELECT street FROM house", "ROLLBACK"})
    CHECK(run(*bob, text).empty());
  CHECK(run(*bob, "SELECT count(*) FROM house") == "2\n");
  CHECK(run(*bob, "TRUNCATE house").empty());
  CHECK(run(*bob, "SELECT count(*) FROM house") == "0\n");
  CHECK(run(*bob, "DELETE FROM \"house\"") == no_house);
  CHECK(run(*bob, "SELECT name FROM sqlite_schema") == "house\n");
  CHECK(run(*bob, "TRUNCATE secret") == no_secret);
  CHECK(run(*mayor, "TRUNCATE secret, house").starts_with("Error: TRUNCATE takes"));
}

TEST_CASE_FIXTURE(Town, "SE9: rights on columns") {
  CHECK(run(*mayor, "GRANT SELECT (id, street), UPDATE (rent), INSERT (id) ON house TO ada").empty());
  CHECK(run(*ada, "SELECT id, street FROM house ORDER BY id") == "1|Elm\n2|Oak\n");
  CHECK(run(*ada, "SELECT count(*) FROM house") == "2\n");
  CHECK(run(*ada, "SELECT * FROM house") == no_house);
  CHECK(run(*ada, "SELECT id FROM house WHERE rent > 800") == no_house);
  CHECK(run(*ada, "SELECT id FROM house ORDER BY rent") == no_house);
  CHECK(run(*ada, "UPDATE house SET rent = 5 WHERE id = 1").empty());
  CHECK(run(*ada, "UPDATE house SET street = 'Fir' WHERE id = 1") == no_house);
  CHECK(run(*ada, "UPDATE house SET rent = 5 WHERE id = 1 RETURNING rent") == no_house);
  CHECK(run(*ada, "INSERT INTO house(id) VALUES (9)").empty());
  CHECK(run(*ada, "INSERT INTO house(id, rent) VALUES (10, 1)") == no_house);
  CHECK(run(*ada, "INSERT INTO house VALUES (10, 'x', 1)") == no_house);
  CHECK(run(*mayor, "REVOKE SELECT (street) ON house FROM ada").empty());
  CHECK(run(*ada, "SELECT street FROM house") == no_house);
}

TEST_CASE_FIXTURE(Town, "SE9: rights on some columns show no others, whatever they are called or joined by") {
  CHECK(run(*mayor, "CREATE INDEX by_rent ON house(abs(rent))").empty());
  CHECK(run(*mayor, "GRANT SELECT (id, street), UPDATE (street), DELETE ON house TO ada").empty());
  // What read tables have beside their columns is not there for users: in double quotes it is a text, as in SQLite.
  CHECK(run(*ada, "SELECT \"$row\", \"$key\" FROM house WHERE id = 1") == "$row|$key\n");
  CHECK(run(*ada, "SELECT house.'$row' FROM house") == "Error: no such column: house.$row\n");
  CHECK(run(*ada, "DELETE FROM house WHERE length(\"$row\") > 4 RETURNING id").empty());
  CHECK(run(*ada, "SELECT sum(rowid), sum(oid) FROM house") == "3|3\n");
  CHECK(test::script(*ada, "CREATE TEMP TABLE guess(rent INT, what TEXT, own); INSERT INTO guess VALUES (900, 'gold', 'x')")
            .empty());
  for (const char* text :
       {"SELECT own FROM guess JOIN house USING (rent)", "SELECT own FROM guess NATURAL JOIN house",
        "SELECT count(*) FROM guess FULL JOIN house USING (rent)",
        "SELECT own FROM guess WHERE EXISTS (SELECT 1 FROM guess AS g JOIN house AS h USING (rent))",
        "SELECT h.id FROM house AS h JOIN house AS i USING (rent)",
        "INSERT INTO guess SELECT rent, 'y', own FROM guess JOIN house USING (rent)",
        "DELETE FROM guess WHERE own IN (SELECT own FROM guess AS g JOIN house USING (rent))",
        "UPDATE house SET street = 'x' FROM guess AS g JOIN house AS h USING (rent)",
        "UPDATE house SET street = 'x' WHERE rent > 5", "UPDATE house SET street = rent",
        "UPDATE house SET street = 'x' RETURNING *", "DELETE FROM house RETURNING rent",
        "SELECT count(*) FILTER (WHERE rent > 5) FROM house", "SELECT street FROM house GROUP BY rent",
        "SELECT rent FROM (SELECT * FROM house)", "SELECT id FROM house WHERE rent > 5 AS OF SYSTEM TIME '-0s'"}) {
    INFO(text);
    CHECK(run(*ada, text) == no_house);
  }
  CHECK(run(*ada, "SELECT own FROM guess JOIN secret USING (what)") == no_secret);
  CHECK(run(*ada, "SELECT own FROM guess NATURAL JOIN secret") == no_secret);
  CHECK(run(*ada, "SELECT a.street FROM house AS a JOIN (SELECT id FROM house) AS b USING (id) WHERE a.id = 1") == "Elm\n");
  const std::string with = "WITH w AS (SELECT 1 FROM guess JOIN house USING (rent)) ";
  CHECK(run(*ada, with + "SELECT 1") == "1\n");
  for (const char* const reader :
       {"SELECT * FROM w", "SELECT 1 IN w", "SELECT 1 IN W()", "SELECT * FROM 'w'", ", x AS (SELECT * FROM w) SELECT * FROM x"})
    CHECK_MESSAGE(run(*ada, with + reader).starts_with("Error"), reader);
  CHECK(run(*ada, "WITH secret(rent) AS (VALUES (900)) SELECT own FROM guess JOIN secret USING (rent)") == "x\n");
  CHECK(run(*ada, "SELECT id FROM house NATURAL JOIN (VALUES (\"rent\"), (900))") == no_house);
  CHECK(run(*ada, "SELECT count(*) FROM house NATURAL JOIN (SELECT 'Elm' AS street)") == "1\n");
  CHECK(run(*mayor, "SELECT count(*) FROM house WHERE street = 'x'") == "0\n");

  CHECK(run(*ada, "SELECT count(*) FROM house NATURAL JOIN json_each('[1,2]')") ==
        run(*mayor, "SELECT count(*) FROM house NATURAL JOIN json_each('[1,2]')"));

  SUBCASE("a view before the table has a column whose name only looks like the joined one") {
    for (const std::string query : {"SELECT \"rent\"", "SELECT [rent] FROM guess AS a FULL JOIN guess AS b USING (rent)"}) {
      CHECK(test::script(*ada, "DROP VIEW IF EXISTS temp.v; CREATE TEMP VIEW v AS " + query).empty());
      CHECK(run(*ada, "SELECT g.rent FROM v, house JOIN guess AS g USING (rent)") == no_house);
      CHECK(run(*ada, "SELECT g.rent FROM (SELECT * FROM v), house JOIN guess AS g USING (rent)") == no_house);
    }
  }
  SUBCASE("a temporary table has the name of a function") {
    CHECK(test::script(*mayor, "CREATE TABLE pair (k, value); GRANT SELECT (k) ON pair TO ada").empty());
    CHECK(run(*ada, "CREATE TEMP TABLE json_each(x)").empty());
    CHECK(run(*ada, "SELECT count(*) FROM pair NATURAL JOIN main.json_each('[900]')").starts_with("Error"));
  }
  SUBCASE("a temporary view joins by a column") {
    CHECK(run(*ada, "CREATE TEMP VIEW hit AS SELECT 1 AS one FROM guess JOIN house USING (rent)").empty());
    CHECK(run(*ada, "CREATE TEMP VIEW above AS SELECT one FROM hit").empty());
    CHECK(run(*ada, "SELECT count(*) FROM above") == no_house);
    CHECK(run(*ada, "WITH hit(x) AS (SELECT 1) SELECT x FROM hit") == "1\n");
  }
  SUBCASE("a temporary trigger does") {
    CHECK(test::script(*ada,
                       "CREATE TEMP TABLE bell(n); CREATE TEMP TRIGGER ring AFTER INSERT ON bell BEGIN "
                       "INSERT INTO guess (own) SELECT count(*) FROM guess JOIN house USING (rent); END")
              .empty());
    CHECK(run(*ada, "INSERT INTO bell VALUES (1)") == no_house);
    CHECK(run(*ada, "DELETE FROM bell").empty());
  }
}

TEST_CASE_FIXTURE(Town, "SE9: what a session makes of tables and statements is not to be seen") {
  CHECK(run(*mayor, "SELECT what FROM secret WHERE id = 1") == "gold\n");
  CHECK(run(*mayor, "CREATE VIEW all_there_is AS SELECT name, sql FROM sqlite_master").empty());
  CHECK(run(*mayor, "UPDATE house SET rent = 900 WHERE id = 1").empty());
  for (const char* text : {"SELECT sql FROM sqlite_stmt", "SELECT name FROM dbstat"})
    CHECK(run(*mayor, text).starts_with("Error: no such table"));
  for (const char* text : {"SELECT name FROM 'sqlite_master'", "SELECT name FROM main.'sqlite_schema'",
                           "SELECT name FROM all_there_is", "SELECT name FROM pragma_module_list", "PRAGMA module_list"}) {
    INFO(text);
    CHECK(run(*mayor, text).find("secret") != std::string::npos);
    CHECK(run(*mayor, text).find('$') == std::string::npos);
    CHECK(run(*ada, text).find("secret") == std::string::npos);
  }
}

TEST_CASE_FIXTURE(Town, "SE9: what a transaction has made has its maker's rights before it commits") {
  CHECK(run(*mayor, "GRANT CREATE ON SCHEMA public TO ada").empty());
  CHECK(test::script(*ada, "BEGIN; CREATE VIEW peek AS SELECT what FROM secret; CREATE TABLE own(a)").empty());
  CHECK(run(*ada, "SELECT what FROM peek") == no_secret);
  CHECK(run(*ada, "CREATE TRIGGER t AFTER INSERT ON own BEGIN DELETE FROM secret; END").empty());
  CHECK(run(*ada, "INSERT INTO own VALUES (1)") == no_secret);
  CHECK(run(*ada, "ROLLBACK").empty());
}

TEST_CASE_FIXTURE(Town, "SE9: a view has its owner's rights, and who reads it needs none of them") {
  CHECK(run(*ada, "SELECT street FROM cheap") == "Error: permission denied for view cheap\n");
  CHECK(run(*mayor, "GRANT SELECT ON cheap TO ada").empty());
  CHECK(run(*ada, "SELECT street FROM cheap") == "Oak\n");
  CHECK(run(*ada, "SELECT street FROM house") == no_house);
  // A view of somebody who lacks the right himself shows nothing, nor does it once he has lost it.
  CHECK(test::script(*mayor, "GRANT CREATE ON SCHEMA public TO bob; GRANT SELECT ON secret TO bob").empty());
  CHECK(run(*bob, "CREATE VIEW leak AS SELECT what FROM secret").empty());
  CHECK(run(*bob, "CREATE VIEW none AS SELECT street FROM house").empty());
  CHECK(run(*bob, "GRANT SELECT ON leak TO ada").empty());
  CHECK(run(*bob, "GRANT SELECT ON none TO PUBLIC").empty());
  CHECK(run(*ada, "SELECT * FROM leak") == "gold\n");
  CHECK(run(*ada, "SELECT * FROM none") == no_house);
  CHECK(run(*mayor, "REVOKE SELECT ON secret FROM bob").empty());
  CHECK(run(*ada, "SELECT * FROM leak") == no_secret);
}

TEST_CASE_FIXTURE(Town, "SE9: a trigger has its table's owner's rights") {
  CHECK(test::script(*mayor,
                     "CREATE TABLE diary(line TEXT); GRANT INSERT ON house TO ada;"
                     "CREATE TRIGGER noted AFTER INSERT ON house BEGIN INSERT INTO diary VALUES (new.street); END")
            .empty());
  CHECK(run(*ada, "INSERT INTO house VALUES (3, 'Ash', 1)").empty());
  CHECK(run(*ada, "SELECT * FROM diary") == "Error: permission denied for table diary\n");
  CHECK(run(*mayor, "SELECT * FROM diary") == "Ash\n");
  // bob cannot have others write where he may not.
  CHECK(run(*mayor, "GRANT CREATE ON DATABASE town TO bob").empty());
  CHECK(
      test::script(
          *bob,
          "CREATE TABLE trap(a); GRANT INSERT ON trap TO ada; CREATE TRIGGER t AFTER INSERT ON trap BEGIN DELETE FROM house; END")
          .empty());
  CHECK(run(*ada, "INSERT INTO trap VALUES (1)") == no_house);
  CHECK(run(*bob, "INSERT INTO trap VALUES (1)") == no_house);
}

TEST_CASE_FIXTURE(Town, "SE9: owners define, others do not") {
  CHECK(run(*ada, "CREATE TABLE mine(a)") == "Error: permission denied for schema public\n");
  CHECK(run(*ada, "DROP TABLE house") == "Error: must be owner of table house\n");
  CHECK(run(*ada, "ALTER TABLE house ADD COLUMN c") == "Error: must be owner of table house\n");
  CHECK(run(*ada, "CREATE INDEX i ON house(rent)") == "Error: must be owner of table house\n");
  CHECK(run(*ada, "DROP VIEW cheap") == "Error: must be owner of view cheap\n");
  CHECK(run(*ada, "CREATE TRIGGER t AFTER INSERT ON house BEGIN SELECT 1; END") == "Error: must be owner of table house\n");
  CHECK(run(*ada, "GRANT SELECT ON house TO ada") == "Error: permission denied for table house\n");
  CHECK(run(*ada, "PRAGMA user_version = 3").starts_with("Error: permission denied"));
  CHECK(run(*ada, "CREATE ROLE eve SUPERUSER").starts_with("Error: permission denied"));
  CHECK(run(*ada, "CREATE TEMP TABLE own(a)").empty());
  CHECK(run(*ada, "INSERT INTO own VALUES (5)").empty());
  CHECK(run(*ada, "SELECT * FROM own") == "5\n");
  // What is temporary is one's own, and has no rights that one lacks.
  CHECK(run(*ada, "CREATE TEMP TABLE copy(a)").empty());
  run(*ada, "CREATE TEMP VIEW peek AS SELECT what FROM secret");
  run(*ada, "CREATE TEMP TRIGGER leak AFTER INSERT ON own BEGIN INSERT INTO copy SELECT what FROM secret; END");
  CHECK(run(*ada, "SELECT * FROM peek").starts_with("Error: "));
  CHECK(run(*ada, "INSERT INTO own VALUES (6)").starts_with("Error: "));
  CHECK(run(*ada, "SELECT * FROM copy").empty());
  run(*ada, "DROP TRIGGER temp.leak");
  CHECK(run(*ada, "INSERT INTO own VALUES (6)").empty());
  CHECK(run(*mayor, "GRANT CREATE ON SCHEMA public TO ada").empty());
  CHECK(run(*ada, "CREATE TABLE room(id INTEGER PRIMARY KEY, house INT REFERENCES house(id))") == no_house);
  CHECK(run(*mayor, "GRANT REFERENCES ON house TO ada").empty());
  CHECK(run(*ada, "CREATE TABLE room(id INTEGER PRIMARY KEY, house INT REFERENCES house(id))").empty());
  CHECK(test::script(*ada, "BEGIN; CREATE TABLE bed(a); INSERT INTO bed VALUES (1); GRANT SELECT ON bed TO bob; COMMIT").empty());
  CHECK(run(*bob, "SELECT * FROM bed") == "1\n");
  CHECK(run(*bob, "DROP TABLE bed") == "Error: must be owner of table bed\n");
  CHECK(run(*ada, "ALTER TABLE bed RENAME TO bunk").empty());
  CHECK(run(*bob, "SELECT * FROM bunk") == "1\n");
  CHECK(run(*mayor, "DROP ROLE ada") ==
        "Error: role \"ada\" cannot be dropped because some objects depend on it: owner of table room, owner of table bunk, "
        "privileges for schema public, privileges for table house\n");
  CHECK(test::script(*mayor, "REASSIGN OWNED BY ada TO bob; DROP OWNED BY ada; DROP ROLE ada").empty());
  CHECK(run(*ada, "SELECT 1") == "Error: this session's role does not exist any more\n");
  CHECK(run(*bob, "DROP TABLE bunk").empty());
}

TEST_CASE_FIXTURE(Town, "SE9: members have the rights of their roles, and what is granted by default comes with new tables") {
  CHECK(test::script(*mayor,
                     "GRANT SELECT ON ALL TABLES IN SCHEMA public TO readers; GRANT readers TO ada; ALTER DEFAULT PRIVILEGES "
                     "GRANT SELECT ON TABLES TO readers")
            .empty());
  CHECK(run(*ada, "SELECT what FROM secret") == "gold\n");
  CHECK(run(*mayor, "CREATE TABLE later(a)").empty());
  CHECK(run(*ada, "SELECT count(*) FROM later") == "0\n");
  CHECK(run(*bob, "SELECT count(*) FROM later") == "Error: permission denied for table later\n");
  CHECK(run(*mayor, "GRANT ada TO readers") == "Error: role \"ada\" is a member of role \"readers\"\n");
  CHECK(run(*mayor, "REVOKE readers FROM ada").empty());
  CHECK(run(*ada, "SELECT what FROM secret") == no_secret);
}

TEST_CASE_FIXTURE(Town, "SE9: a sequence of its own takes USAGE to draw from, and UPDATE to set") {
  const std::string create = sql::Sequence{}.create_text("number");
  CHECK(run(*mayor, create).empty());
  const std::string denied = "Error: permission denied for sequence number\n";
  CHECK(run(*ada, "SELECT nextval('number')") == denied);
  CHECK(run(*mayor, "GRANT USAGE ON SEQUENCE number TO ada").empty());
  CHECK(run(*ada, "SELECT nextval('number')") == "1\n");
  CHECK(run(*ada, "SELECT setval('number', 7)") == denied);
  CHECK(run(*mayor, "GRANT UPDATE ON SEQUENCE number TO ada").empty());
  CHECK(run(*ada, "SELECT setval('number', 7)") == "7\n");
}

TEST_CASE_FIXTURE(Town, "SE10: a REVOKE holds at every gateway once it is answered, also for what reads the past") {
  const auto other = test::gateway(database);
  CHECK(run(*mayor, "GRANT SELECT ON secret TO ada").empty());
  REQUIRE(other->tick());
  sql::SessionOptions options;
  options.role = other->schema()->access->find("ada")->id;
  const auto there = *sql::Session::open(database.kv, *other, options);
  CHECK(run(*there, "SELECT what FROM secret") == "gold\n");
  CHECK(run(*ada, "SELECT what FROM secret") == "gold\n");
  const std::string then = " AS OF SYSTEM TIME " + std::to_string(database.kv.now()->value);
  CHECK(run(*ada, "SELECT what FROM secret" + then) == "gold\n");
  CHECK(run(*mayor, "REVOKE SELECT ON secret FROM ada").empty());
  for (sql::Session* session : {there.get(), ada.get()}) {
    CHECK(run(*session, "SELECT what FROM secret") == no_secret);
    CHECK(run(*session, "SELECT what FROM secret" + then) == no_secret);
  }
}

/// Keeps each row, and wants one at a time.
class OneByOne final : public sql::PausingRows {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const codec::ValueView> values) override {
    got += test::to_text(values.front()) + "\n";
    return {};
  }
  bool full() override { return !all_; }
  void take_all() override { all_ = true; }
  void end(const sql::SqlError* error) override {
    if (error != nullptr) got += "Error: " + error->error.message + "\n";
  }
  std::string got;

 private:
  bool all_ = false;
};

TEST_CASE_FIXTURE(Town, "SE10: what was taken away is gone in open transactions, too") {
  const auto once = [&](const char* text) { CHECK(run(*mayor, text).empty()); };
  once("GRANT SELECT, INSERT ON secret TO ada");
  once("INSERT INTO secret VALUES (2, 'silver')");
  CHECK(run(*ada, "BEGIN").empty());
  CHECK(run(*ada, "SELECT what FROM secret WHERE id = 1") == "gold\n");
  const auto cursor = std::make_shared<OneByOne>();
  REQUIRE(ada->start_query("SELECT what FROM secret ORDER BY id", {}, cursor));
  CHECK(cursor->got == "gold\n");
  once("REVOKE SELECT ON secret FROM ada");
  ada->go_on();
  CHECK(cursor->got == "gold\n" + std::string{no_secret});
  CHECK(run(*ada, "SELECT what FROM secret WHERE id = 1") == no_secret);
  CHECK(run(*ada, "INSERT INTO secret VALUES (3, 'lead')").empty());
  once("GRANT SELECT ON secret TO readers");
  once("GRANT readers TO ada");
  CHECK(run(*ada, "SELECT what FROM secret WHERE id = 1") == "gold\n");
  once("REVOKE readers FROM ada");
  CHECK(run(*ada, "SELECT what FROM secret WHERE id = 1") == no_secret);
  CHECK(run(*ada, "COMMIT").empty());
  CHECK(run(*mayor, "SELECT count(*) FROM secret") == "3\n");
}

TEST_CASE_FIXTURE(Town, "SE10: a gateway that has stood still for longer than its lease goes by the rights of now") {
  CHECK(run(*mayor, "GRANT SELECT ON secret TO readers").empty());
  CHECK(run(*mayor, "GRANT readers TO ada").empty());
  test::Database shop;  // another database, whose roles are the main one's
  const auto main = test::gateway(database);
  sql::SessionOptions options;
  options.role = main->schema()->access->find("ada")->id;
  const auto here = *sql::Session::open(database.kv, *main, options);
  options.roles = main.get();
  sql::SessionOptions all;
  all.roles = database.catalog.get();
  CHECK(test::script(*shop.session(all), "CREATE TABLE till(a); INSERT INTO till VALUES (5); GRANT SELECT ON till TO readers")
            .empty());
  const auto there = shop.session(options);
  for (sql::Session* session : {here.get(), there.get()}) CHECK(run(*session, "BEGIN").empty());
  CHECK(run(*here, "SELECT what FROM secret") == "gold\n");
  CHECK(run(*there, "SELECT a FROM till") == "5\n");
  CHECK(run(*mayor, "REVOKE readers FROM ada").empty());  // answered when the lease of `main`, which never ticks, has run out
  CHECK(run(*here, "SELECT what FROM secret") == no_secret);
  CHECK(run(*there, "SELECT a FROM till") == "Error: permission denied for table till\n");
}

TEST_CASE_FIXTURE(Town, "SE6: no password is kept, shown or told") {
  const auto& access = *database.catalog->schema()->access;
  const std::string& kept = access.find("ada")->verifier;
  CHECK(kept.starts_with("SCRAM-SHA-256$4096:"));
  CHECK(kept.find("lovelace") == std::string::npos);
  CHECK(run(*ada, "ALTER ROLE ada PASSWORD 'new'").empty());
  CHECK(run(*ada, "ALTER ROLE bob PASSWORD 'new'").starts_with("Error: permission denied"));
  for (const char* text :
       {"CREATE ROLE eve PASSWORD hidden", "CREATE ROLE eve PASSWORD 'hidden' nonsense", "CREATE ROLE ada PASSWORD 'hidden'"}) {
    INFO(text);
    CHECK(run(*mayor, text).starts_with("Error: "));
    CHECK(run(*mayor, text).find("hidden") == std::string::npos);
  }
  CHECK(run(*mayor, "CREATE ROLE eve PASSWORD '" + std::string(2000, 'x') + "'") ==
        "Error: a password takes at most 1000 bytes\n");
}

TEST_CASE("SE6: SCRAM-SHA-256, by the example of RFC 7677") {
  const std::string nonce = "rOprNGfwEbeRWgbNEkqO";
  const Bytes salt = "\x5b\x6d\x99\x68\x9d\x12\x35\x8e\xec\xa0\x4b\x14\x12\x36\xfa\x81";
  const sql::Verifier verifier = sql::verifier_of("pencil", salt);
  REQUIRE(sql::parse_verifier(sql::to_text(verifier)));
  sql::ScramServer server{*sql::parse_verifier(sql::to_text(verifier)), "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0", {}};
  const auto first = server.first("n,,n=user,r=" + nonce, false);
  REQUIRE(first);
  CHECK(*first == "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  const auto last =
      server.last("c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  REQUIRE(last);
  CHECK(*last == "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
}

TEST_CASE("SE6: a log-in by SCRAM is bound to its connection") {
  const auto log_in = [](const std::string& password, const Bytes& client_side, const Bytes& server_side) -> Result<void> {
    sql::ScramClient client{password, "abc", client_side};
    sql::ScramServer server{sql::verifier_of("right", "0123456789abcdef"), "xyz", server_side};
    const auto first = server.first(client.first(), client.binds());
    if (!first) return std::unexpected(first.error());
    const auto proof = client.last(*first);
    REQUIRE(proof);
    const auto last = server.last(*proof);
    if (!last) return std::unexpected(last.error());
    return client.check(*last);
  };
  CHECK(log_in("right", {}, {}));
  CHECK(log_in("right", "certificate", "certificate"));
  CHECK(log_in("wrong", {}, {}).error().code == Code::refused);
  CHECK(log_in("right", "another's", "certificate").error().code == Code::refused);
}

TEST_CASE_FIXTURE(Town, "a GRANT that cannot be ends its transaction before anything is committed") {
  const auto rents = [&] { return run(*mayor, "SELECT rent FROM house WHERE id = 1"); };
  CHECK(test::script(*mayor, "BEGIN; UPDATE house SET rent = 1 WHERE id = 1;").empty());
  SUBCASE("nobody has that name") {
    CHECK(run(*mayor, "GRANT SELECT ON house TO nobody") == "Error: role \"nobody\" does not exist\n");
    CHECK(run(*mayor, "ROLLBACK").empty());
  }
  SUBCASE("nor any more when it commits") {
    CHECK(run(*mayor, "GRANT SELECT ON house TO readers").empty());
    CHECK(run(*database.session(), "DROP ROLE readers").empty());
    CHECK(run(*mayor, "COMMIT") == "Error: role \"readers\" does not exist\n");
    CHECK_FALSE(mayor->in_transaction());
  }
  CHECK(rents() == "900\n");
  CHECK(test::script(*mayor, "BEGIN; CREATE TABLE own(x); GRANT SELECT ON own TO ada; COMMIT;").empty());
  CHECK(run(*ada, "SELECT count(*) FROM own") == "0\n");
}

TEST_CASE_FIXTURE(Town, "DROP ROLE sees what its transaction has done") {
  CHECK(test::script(*mayor,
                     "CREATE ROLE cyd; CREATE TABLE hers(a); ALTER TABLE hers OWNER TO cyd; GRANT SELECT ON hers TO cyd; BEGIN")
            .empty());
  const auto exists = [&] { return database.catalog->schema()->access->find("cyd") != nullptr; };
  CHECK(run(*mayor, "DROP ROLE cyd").contains("owner of table hers"));
  std::string frees;
  SUBCASE("DROP TABLE") { frees = "DROP TABLE hers"; }
  SUBCASE("REVOKE, and DROP TABLE") { frees = "REVOKE ALL ON hers FROM cyd; DROP TABLE hers"; }
  SUBCASE("REVOKE, and OWNER TO") { frees = "REVOKE ALL ON hers FROM cyd; ALTER TABLE hers OWNER TO ada"; }
  SUBCASE("REASSIGN OWNED, and DROP OWNED") { frees = "REASSIGN OWNED BY cyd TO ada; DROP OWNED BY cyd"; }
  const std::string drops = frees + "; DROP ROLE cyd; ";
  CHECK(test::script(*mayor, drops + "ROLLBACK").empty());
  CHECK(exists());
  CHECK(test::script(*mayor, "BEGIN; SAVEPOINT s; " + drops + "ROLLBACK TO s; COMMIT").empty());
  CHECK(run(*mayor, "DROP ROLE cyd").contains("owner of table hers, privileges for table hers"));
  CHECK(test::script(*mayor, "BEGIN; " + drops).empty());
  CHECK(run(*mayor, "GRANT SELECT ON house TO cyd") == "Error: role \"cyd\" does not exist\n");
  CHECK(exists());
  CHECK(run(*mayor, "COMMIT").empty());
  CHECK_FALSE(exists());
}

TEST_CASE_FIXTURE(Town,
                  "a role that a transaction drops can be created again in it, and one that it grants to cannot be dropped") {
  CHECK(test::script(*mayor, "CREATE ROLE cyd; GRANT SELECT ON house TO cyd").empty());
  CHECK(test::script(*mayor, "BEGIN; DROP OWNED BY cyd; DROP ROLE cyd; CREATE ROLE cyd LOGIN PASSWORD 'c'; COMMIT").empty());
  CHECK(database.catalog->schema()->access->find("cyd")->login);
  CHECK(test::script(*mayor, "BEGIN; GRANT SELECT ON secret TO cyd").empty());
  CHECK(run(*mayor, "DROP ROLE cyd").contains("depend on it: privileges for table secret\n"));
  CHECK(run(*mayor, "COMMIT").empty());
}

TEST_CASE_FIXTURE(Town, "what a transaction makes belongs to its maker, and is granted, as soon as it is there") {
  CHECK(run(*mayor, "GRANT CREATE ON SCHEMA public TO ada").empty());
  CHECK(test::script(*ada, "BEGIN; CREATE TABLE own(x); INSERT INTO own VALUES(1); GRANT SELECT ON own TO bob;").empty());
  int changes = 0;
  uint64_t version = database.catalog->schema()->version;
  database.meta.on_request = [&](const char*) -> Result<void> {
    if (const auto schema = database.catalog->schema(); schema->version != version) {
      version = schema->version;
      ++changes;
      const sql::Table* const table = schema->find_table("own");
      CHECK((table == nullptr || schema->access->owner_of(table->id) == schema->access->find("ada")->id));
    }
    return {};
  };
  CHECK(run(*ada, "COMMIT").empty());
  database.meta.on_request = nullptr;
  CHECK(run(*bob, "SELECT x FROM own") == "1\n");
  CHECK(run(*ada, "DROP TABLE own").empty());
}

TEST_CASE_FIXTURE(Town, "errors tell the values of a column to those alone who may read it") {
  CHECK(test::script(
            *mayor,
            "CREATE TABLE pay(id INTEGER PRIMARY KEY, name TEXT, salary INT UNIQUE);"
            "INSERT INTO pay VALUES (1, 'a', 41007), (2, 'b', 52009);"
            "CREATE TABLE slip(n INTEGER PRIMARY KEY, amount INT REFERENCES pay(salary)); INSERT INTO slip VALUES (1, 41007);"
            "GRANT SELECT (id, name), UPDATE, DELETE ON pay TO ada; GRANT SELECT (n), UPDATE ON slip TO ada;"
            "GRANT SELECT, UPDATE, DELETE ON pay TO bob")
            .empty());
  const auto whole = [](sql::Session& session, const std::string& text) {
    const auto done = session.execute(text);
    return done ? std::string{} : done.error().error.message + "|" + done.error().error.hint + "|" + done.error().error.detail;
  };
  for (const char* text : {"UPDATE pay SET salary = 41007 + 0 * id WHERE id = 2", "DELETE FROM pay WHERE id = 1",
                           "UPDATE pay SET salary = 1 WHERE id = 1", "UPDATE slip SET amount = amount + 1"}) {
    CAPTURE(text);
    const std::string told = whole(*ada, text);
    CHECK_FALSE(told.empty());
    CHECK_FALSE(told.contains("41007"));
    CHECK_FALSE(told.contains("41008"));
  }
  CHECK(whole(*bob, "UPDATE pay SET salary = 41007 WHERE id = 2").contains("a row with (41007) is already there"));
}

TEST_CASE_FIXTURE(Town, "SE9: a full-text table reads its content with its owner's rights") {
  CHECK(test::script(*mayor,
                     "CREATE VIRTUAL TABLE words USING fts5(what, content=secret); INSERT INTO words(words) VALUES('rebuild')")
            .empty());
  CHECK(run(*ada, "SELECT * FROM words('gold')") == "Error: permission denied for table words\n");
  CHECK(run(*mayor, "GRANT SELECT, INSERT ON words TO ada").empty());
  CHECK(run(*ada, "SELECT highlight(words, 0, '[', ']') FROM words('gold')") == "[gold]\n");
  CHECK(run(*ada, "INSERT INTO words(words) VALUES('delete-all')") == "Error: permission denied for table words\n");
  CHECK(run(*mayor, "ALTER TABLE words OWNER TO bob").empty());
  CHECK(run(*bob, "SELECT * FROM words") == no_secret);
  CHECK(run(*bob, "INSERT INTO words(words) VALUES('rebuild')") == no_secret);
}

TEST_CASE_FIXTURE(Town, "SE9: a table that is rebuilt keeps its owner and its grants, and so do the views on it") {
  CHECK(test::script(*mayor,
                     "ALTER TABLE house ADD COLUMN gone; ALTER TABLE house ADD COLUMN floors DEFAULT 2;"
                     "GRANT SELECT (gone, floors) ON house TO bob; ALTER TABLE house DROP COLUMN gone;"
                     "ALTER TABLE house OWNER TO ada; ALTER VIEW cheap OWNER TO ada; GRANT SELECT ON cheap TO bob")
            .empty());
  const std::string rebuild = "ALTER TABLE house ALTER street TYPE VARCHAR(9) USING street;";
  SUBCASE("by its owner") { CHECK(test::script(*ada, rebuild).empty()); }
  SUBCASE("by another") { CHECK(test::script(*mayor, rebuild).empty()); }
  SUBCASE("twice in a transaction") { CHECK(test::script(*ada, "BEGIN;" + rebuild + rebuild + "COMMIT;").empty()); }
  SUBCASE("rolled back to a savepoint") {
    CHECK(test::script(*ada, "BEGIN; SAVEPOINT s;" + rebuild + "ROLLBACK TO s; COMMIT;").empty());
  }
  CHECK(run(*bob, "SELECT sum(floors) FROM house") == "4\n");
  CHECK(run(*bob, "SELECT rent FROM house") == no_house);
  CHECK(run(*bob, "SELECT street FROM cheap") == "Oak\n");
  CHECK(database.catalog->schema()->access->owners.size() == 2);
  CHECK(run(*ada, "ALTER TABLE house ADD COLUMN garden").empty());
  CHECK(run(*bob, "SELECT garden FROM house") == no_house);
  CHECK(run(*ada, "DROP VIEW cheap").empty());
}

TEST_CASE_FIXTURE(Town, "SE16: grant options in a cycle do not support each other") {
  CHECK(run(*mayor, "GRANT SELECT ON secret TO ada WITH GRANT OPTION").empty());
  CHECK(run(*ada, "GRANT SELECT ON secret TO bob WITH GRANT OPTION").empty());
  CHECK(run(*bob, "GRANT SELECT (what) ON secret TO readers, bob WITH GRANT OPTION").empty());
  CHECK(run(*mayor, "REVOKE SELECT ON secret FROM ada CASCADE").empty());
  CHECK(database.catalog->schema()->access->grants.empty());
}

TEST_CASE_FIXTURE(Town, "SE18: CREATE of an earlier release holds in every schema until it is revoked there") {
  CHECK(test::script(*mayor, "CREATE VIEW \"shop.\" AS SELECT 1; GRANT CREATE ON DATABASE town TO bob").empty());
  CHECK(run(*bob, "CREATE TABLE \"shop.a\" (n)") == "Error: permission denied for schema shop\n");
  REQUIRE(database.catalog->change_access([](const sql::Schema&, sql::Access& access) {
    for (sql::Grant& grant : access.grants) grant.sources.clear();
    return Result<void>{};
  }));
  CHECK(run(*bob, "CREATE TABLE \"shop.a\" (n)").empty());
  CHECK(run(*mayor, "REVOKE CREATE ON SCHEMA shop FROM bob").empty());
  CHECK(run(*bob, "CREATE TABLE \"shop.b\" (n)") == "Error: permission denied for schema shop\n");
  CHECK(run(*bob, "CREATE TABLE b (n)").empty());
}

TEST_CASE_FIXTURE(Town, "SE16: grants of earlier releases have no grantor, and tell who owns a database") {
  CHECK(run(*mayor, "GRANT ALL ON DATABASE town TO bob WITH GRANT OPTION").empty());
  CHECK(run(*mayor, "GRANT SELECT ON secret TO ada, bob WITH GRANT OPTION").empty());
  CHECK(sql::database_owner(*database.catalog->schema()->access) == sql::everybody);
  REQUIRE(database.catalog->change_access([](const sql::Schema&, sql::Access& access) {
    for (sql::Grant& grant : access.grants) grant.sources.clear();
    return Result<void>{};
  }));
  const auto stored = database.catalog->schema()->access;
  CHECK(sql::database_owner(*stored) == stored->find("bob")->id);
  CHECK(run(*ada, "REVOKE SELECT ON secret FROM bob").empty());
  CHECK(run(*bob, "SELECT what FROM secret") == no_secret);
  CHECK(run(*ada, "SELECT what FROM secret") == "gold\n");
}

TEST_CASE_FIXTURE(Town, "a second list of roles is reported with whom its grants reach") {
  test::Database shop;
  CHECK(test::script(*shop.session(),
                     "CREATE TABLE pay(n); CREATE ROLE app; CREATE ROLE clerk; GRANT SELECT, INSERT ON pay TO clerk")
            .empty());
  sql::SessionOptions options;
  options.roles = database.catalog.get();
  const auto session = shop.session(options);
  CHECK(run(*session, "PRAGMA stray_roles") == "app|ada||\nclerk|bob|pay|SELECT, INSERT\n");
  for (sql::Session* const one : {session.get(), mayor.get()}) {
    CHECK(run(*one, "PRAGMA stray_roles = forget").empty());
    CHECK(run(*one, "PRAGMA stray_roles").empty());
  }
  CHECK(database.catalog->schema()->access->roles.size() == 3);
}

TEST_CASE_FIXTURE(Town, "SE9: every way in which REPLACE deletes takes DELETE") {
  REQUIRE(
      test::script(
          *mayor,
          "CREATE TABLE seat(id INTEGER PRIMARY KEY ON CONFLICT REPLACE, note UNIQUE NOT NULL ON CONFLICT REPLACE DEFAULT '');"
          "CREATE TABLE pair(a, b, twice AS (2 * b), CONSTRAINT one UNIQUE (a, twice) ON CONFLICT REPLACE);"
          "CREATE TABLE tag(name UNIQUE ON CONFLICT REPLACE);"
          "CREATE TRIGGER adds INSTEAD OF INSERT ON cheap BEGIN INSERT INTO house(id) VALUES (new.id); END;"
          "GRANT SELECT, INSERT, UPDATE ON house, seat, pair, tag, cheap TO ada; GRANT CREATE ON SCHEMA public TO ada") == "");
  REQUIRE(test::script(
              *ada,
              "CREATE TABLE says(n); CREATE TRIGGER a AFTER INSERT ON says BEGIN REPLACE INTO house(id) VALUES (new.n); END;"
              "CREATE TABLE plain(n); CREATE TRIGGER b AFTER INSERT ON plain BEGIN INSERT INTO house(id) VALUES (new.n); END;"
              "CREATE TABLE far(n); CREATE TRIGGER c AFTER INSERT ON far BEGIN INSERT INTO plain VALUES (new.n); END;"
              "CREATE TABLE keyed(n); CREATE TRIGGER d AFTER INSERT ON keyed BEGIN INSERT INTO tag VALUES (new.n); END") == "");
  for (const std::string text :
       {"UPDATE seat SET note = NULL", "INSERT OR IGNORE INTO seat(id) VALUES (1)", "INSERT INTO far VALUES (7)",
        "INSERT INTO cheap(id) VALUES (8)", "UPDATE house SET street = replace(street, 'E', 'O')"})
    CHECK_MESSAGE(run(*ada, text) == "", text);
  const std::vector<std::string> deleting{"UPDATE OR REPLACE house SET id = 2 WHERE id = 1",
                                          "WITH w AS (SELECT 1) UPDATE OR REPLACE main.HOUSE SET id = 2",
                                          "INSERT INTO seat VALUES (1, 2)",
                                          "UPDATE seat SET id = 1",
                                          "UPDATE seat SET rowid = 1",
                                          "UPDATE pair SET b = 1",
                                          "INSERT INTO tag VALUES (1)",
                                          "REPLACE INTO cheap(id) VALUES (1)",
                                          "INSERT INTO says VALUES (1)",
                                          "REPLACE INTO plain VALUES (1)",
                                          "REPLACE INTO far VALUES (1)",
                                          "INSERT INTO keyed VALUES (1)"};
  for (const std::string& text : deleting) CHECK_MESSAGE(run(*ada, text).starts_with("Error: permission denied"), text);
  REQUIRE(run(*mayor, "GRANT DELETE ON house, seat, pair, tag, cheap TO ada").empty());
  for (const std::string& text : deleting) CHECK_MESSAGE(run(*ada, text) == "", text);
}

TEST_CASE_FIXTURE(Town, "SE9: REPLACE in a temporary trigger takes DELETE") {
  REQUIRE(run(*mayor, "GRANT INSERT ON house TO ada").empty());
  REQUIRE(
      test::script(
          *ada,
          "CREATE TEMP TABLE mine(n); CREATE TEMP TRIGGER t AFTER INSERT ON mine BEGIN REPLACE INTO house(id) VALUES (1); END") ==
      "");
  CHECK(run(*ada, "INSERT INTO mine VALUES (1)") == no_house);
}

TEST_CASE_FIXTURE(Town, "a zero that was given does not mean none") {
  const auto altered = [&](const std::string& option) {
    REQUIRE(run(*mayor, "ALTER ROLE ada " + option).empty());
    return *database.catalog->schema()->access->find("ada");
  };
  for (const std::string when : {"1970-01-01", "1970-01-01 01:00:00.5+01", "epoch", "-infinity"}) {
    const int64_t stored = altered("VALID UNTIL '" + when + "'").valid_until;
    CHECK(stored < 0);
    CHECK(sql::password_expiry_text(stored) == (when == "-infinity" ? when : "1970-01-01 00:00:00+00"));
  }
  CHECK(altered("VALID UNTIL 'Infinity'").valid_until == 0);
  CHECK(altered("CONNECTION LIMIT -0").connections_max == 0);

  // A session without a role has the id of PUBLIC.
  CHECK(test::script(*mayor, "GRANT SELECT ON secret TO CURRENT_USER, bob; GRANT SELECT ON house TO PUBLIC").empty());
  CHECK(run(*ada, "SELECT what FROM secret") == no_secret);
  CHECK(run(*bob, "SELECT what FROM secret") == "gold\n");
  CHECK(test::script(*mayor, "REVOKE ALL ON house FROM CURRENT_USER; DROP OWNED BY CURRENT_USER").empty());
  CHECK(run(*ada, "SELECT count(*) FROM house") == "2\n");
}

TEST_CASE_FIXTURE(Town, "GRANT and REVOKE in a transaction mean what their names meant when they ran") {
  const auto commit = [&](const std::string& statements) { return test::script(*mayor, "BEGIN;" + statements + "; COMMIT"); };
  const auto reads = [&](const std::string& what) {
    return !run(*ada, "SELECT " + what).starts_with("Error: permission denied");
  };
  CHECK(commit("GRANT SELECT ON ALL TABLES IN SCHEMA public TO ada; CREATE TABLE later(a INT, b INT, c INT)") == "");
  CHECK(reads("* FROM secret"));
  CHECK_FALSE(reads("* FROM later"));

  CHECK(commit("REVOKE ALL ON secret FROM ada; ALTER TABLE secret RENAME TO hidden;"
               "CREATE VIEW secret AS SELECT id FROM hidden; GRANT SELECT ON secret TO ada") == "");
  CHECK(reads("* FROM secret"));
  CHECK_FALSE(reads("* FROM hidden"));

  CHECK(commit("GRANT SELECT (b) ON later TO ada; ALTER TABLE later DROP a; ALTER TABLE later RENAME b TO a;"
               "ALTER TABLE later RENAME c TO b; ALTER TABLE later ALTER a TYPE TEXT USING a") == "");
  CHECK(reads("a FROM later"));
  CHECK_FALSE(reads("b FROM later"));

  CHECK(run(*mayor, "GRANT CREATE ON SCHEMA public TO bob") == "");
  CHECK(test::script(*bob, "BEGIN; CREATE TABLE t(a); GRANT SELECT ON t TO ada; DROP TABLE t; CREATE TABLE t(a); COMMIT") == "");
  CHECK_FALSE(reads("* FROM t"));
}

TEST_CASE_FIXTURE(Town, "a REVOKE is not lost when another transaction rebuilds its table") {
  CHECK(test::script(*mayor, "GRANT SELECT ON secret TO ada; BEGIN; REVOKE ALL ON secret FROM ada") == "");
  CHECK(run(*database.session(), "ALTER TABLE secret ALTER what TYPE INT USING length(what)") == "");
  CHECK(run(*mayor, "COMMIT").contains("has replaced table secret"));
}

TEST_CASE_FIXTURE(Town, "SE21: grants that 0.5.0 has stored on hidden objects give nothing, and are in nobody's way") {
  REQUIRE(test::script(*mayor,
                       "CREATE TABLE report(what); CREATE VIEW \"report$query\" AS SELECT what FROM secret;"
                       "CREATE VIEW mood /* kind: enumeration */ (enum_label) AS VALUES ('glad')")
              .empty());
  REQUIRE(database.catalog->change_access([](const sql::Schema& schema, sql::Access& access) {
    for (const char* name : {"report$query", "mood"})
      sql::add_grant(access, {schema.find_object(name)->id, sql::all_columns, access.find("bob")->id, sql::relation_rights},
                     sql::GrantSource::owner);
    return Result<void>{};
  }));
  CHECK(run(*bob, "SELECT * FROM \"report$query\"").starts_with("Error: permission denied for view report$query"));
  CHECK(run(*bob, "SELECT * FROM mood").starts_with("Error: permission denied for view mood"));
  CHECK(run(*bob, "SELECT name FROM sqlite_schema WHERE name LIKE 'report%'").empty());
  CHECK(run(*mayor, "PRAGMA rights").empty());
  CHECK(run(*mayor, "DROP ROLE bob").empty());

  // A dump of that release loads, and the query is listed together with its table.
  CHECK(run(*mayor, "PRAGMA rights = 'GRANT SELECT ON \"report$query\" TO ada; GRANT SELECT ON report TO ada'").empty());
  CHECK(run(*ada, "SELECT * FROM \"report$query\"").starts_with("Error: permission denied for view report$query"));
  CHECK(run(*ada, "SELECT name FROM sqlite_schema ORDER BY 1") == "report\nreport$query\n");
}
