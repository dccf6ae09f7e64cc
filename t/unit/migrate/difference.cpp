#include "migrate/difference.hpp"

#include "case.hpp"
#include "sql/row/rows.hpp"
#include "sql/schema/shadow_catalog.hpp"

using namespace migrate_case;

TEST_CASE("difference: nothing, whatever it takes") {
  CHECK(between(person, "SELECT 1; PRAGMA foreign_keys = ON; BEGIN; COMMIT; ANALYZE; VACUUM;").empty());
  CHECK(between(person, "CREATE TABLE t (a); DROP TABLE t;").empty());
  CHECK(between(person, "ALTER TABLE person RENAME TO p; ALTER TABLE p RENAME TO person;").empty());
  const auto rebuilt = between(person,
                               "CREATE TABLE n (id integer primary key, name text not null, age int); INSERT INTO n SELECT * "
                               "FROM person; DROP TABLE person; ALTER TABLE n RENAME TO person;");
  CHECK(lines(rebuilt) == "");
  CHECK(rebuilt.after.tables == schema(person).tables);
}

TEST_CASE("difference: tables, indexes, views and triggers come and go") {
  const std::string before =
      person +
      "CREATE TABLE old (a); CREATE INDEX by_age ON person (age); CREATE VIEW adults AS SELECT * FROM person WHERE age > 17;"
      "CREATE TRIGGER log AFTER DELETE ON person BEGIN DELETE FROM old; END;";
  CHECK(lines(between(
            before,
            "CREATE TABLE t (a); CREATE INDEX i ON t (a); DROP TRIGGER log; DROP TABLE old; DROP INDEX by_age; DROP VIEW adults;"
            "CREATE VIEW adults AS SELECT * FROM person WHERE age >= 18; CREATE UNIQUE INDEX by_name ON person (name) WHERE age "
            "> 3;")) ==
        "drop index by_age: ON person (age), shared\n"
        "add index by_name: UNIQUE ON person (name) WHERE age > 3, indexed\n"
        "drop table old, shared\n"
        "add table t, shared\n"
        "add index i: ON t (a), shared\n"
        "change view adults, shared\n"
        "drop trigger log, shared\n");
}

TEST_CASE("difference: what a rename does to the text of views and triggers is no change of theirs") {
  const std::string before = person +
                             "CREATE TABLE log (n INT); CREATE VIEW names AS SELECT name FROM person;"
                             "CREATE TRIGGER t AFTER UPDATE OF age ON person BEGIN INSERT INTO log VALUES (new.age); END;";
  CHECK(lines(between(before, "ALTER TABLE person RENAME TO human; ALTER TABLE human RENAME age TO years;")) ==
        "rename table human: was person, shared\nrename column human.years: was age, shared\n");
  // A view's column has another name.
  CHECK(lines(between(before, "ALTER TABLE person RENAME name TO surname;")).ends_with("change view names, shared\n"));
}

TEST_CASE("difference: a migration that would change which rows a role sees is refused") {
  const auto record = [](const std::string& name, const std::string& literals) {
    return "CREATE TRIGGER " + name + " AFTER UPDATE OF row_security_note ON person BEGIN SELECT " + literals + "; END;";
  };
  const auto policy = [&](const std::string& condition) {
    return record("p", "'policy', 'own', 'all', 'permissive', '" + condition + "', '', 'public'");
  };
  const std::string enabled = record("s", "'enabled'");
  const std::string before = person + "CREATE TABLE team (name, size);" + enabled + policy("name = current_user");
  const std::string rebuild =
      "CREATE TABLE n (id integer primary key, name text not null, age int); INSERT INTO n SELECT * FROM person; DROP TABLE "
      "person; "
      "ALTER TABLE n RENAME TO person;";
  CHECK(refused(before, rebuild).contains("the rebuilt table person would lose its row-level security"));
  CHECK(refused(before, rebuild + enabled).contains("would lose"));
  CHECK(lines(between(before, rebuild + enabled + policy("name = current_user"))) == "");

  CHECK(refused(before, "ALTER TABLE person RENAME name TO login;")
            .contains("policy own on table person would not keep its meaning"));
  CHECK(between(before, "ALTER TABLE person RENAME name TO login; DROP TRIGGER p;" + policy("login = current_user"))
            .after.policies.size() == 2);
  CHECK(between(before, "ALTER TABLE person RENAME age TO years; ALTER TABLE team RENAME name TO title;").changes.size() == 2);
  const std::string reading = person + "CREATE TABLE team (name, size);" + enabled + policy("age IN (SELECT size FROM team)");
  CHECK(refused(reading, "ALTER TABLE team RENAME size TO members;").contains("would not keep its meaning"));
  CHECK(refused(reading, "ALTER TABLE team RENAME TO crew;").contains("would not keep its meaning"));
  CHECK(refused(reading, "ALTER TABLE team ADD age;").contains("would not keep its meaning"));
  CHECK(refused(reading, "ALTER TABLE team DROP size;").contains("would not keep its meaning"));
  CHECK(between(reading, "ALTER TABLE team ADD city; ALTER TABLE team DROP name;").changes.size() == 2);

  const std::string misspelled = "CREATE TRIGGER q AFTER update of row_security_note ON team BEGIN SELECT 'enabled'; END;";
  CHECK(refused(before, misspelled).contains("trigger q looks like row-level security"));
  CHECK(between(before + misspelled, "DROP TRIGGER q;" + misspelled).changes.empty());

  CHECK(refused(before, "ALTER TABLE person ADD row_security_note; ALTER TABLE person RENAME row_security_note TO n;")
            .contains("would end the row-level security of table person"));
}

TEST_CASE("difference: row-level security stays with a table that is renamed, or rebuilt and secured again") {
  const std::string secure = "CREATE TRIGGER s AFTER UPDATE OF row_security_note ON person BEGIN SELECT 'enabled'; END;";
  const auto renamed = between(person + secure, "ALTER TABLE person RENAME TO human;");
  CHECK(lines(renamed) == "rename table human: was person, shared\n");
  CHECK(renamed.after.policies_on("human").size() == 1);
  const auto rebuilt = between(person + secure,
                               "CREATE TABLE n (id integer primary key, name text not null, age int); INSERT INTO n SELECT * "
                               "FROM person; DROP TABLE person; ALTER TABLE n RENAME TO person;" +
                                   secure);
  CHECK(lines(rebuilt) == "");
  CHECK((rebuilt.after.policies == schema(person + secure).policies));
  CHECK(lines(between(person + secure, "DROP TRIGGER s;")) == "drop trigger s, shared\n");
}

TEST_CASE("difference: a rule of expiry is a change, though it is a comment") {
  const auto found = between(person, "ALTER TABLE person ALTER name EXPIRE AFTER '1h';");
  CHECK(lines(found) == "change column person.name: rows expire after 1 hour, shared\n");
  CHECK(lines(between(found.after.find_table("person")->sql + ";", "ALTER TABLE person ALTER name EXPIRE NEVER;")) ==
        "change column person.name: rows no longer expire, shared\n");
}

TEST_CASE("difference: who refers to a table follows its name") {
  const std::string before = person + "CREATE TABLE post (author INT REFERENCES person (id));";
  const auto found = between(before, "ALTER TABLE person RENAME TO human;");
  CHECK(lines(found) == "rename table human: was person, shared\n");
  CHECK(found.after.find_table("post")->sql.contains("REFERENCES \"human\""));
}

TEST_CASE("difference: columns added, dropped and renamed share their rows") {
  const auto found = between(person,
                             "ALTER TABLE person ADD COLUMN city TEXT DEFAULT 'Paris'; ALTER TABLE person DROP COLUMN age; ALTER "
                             "TABLE person RENAME COLUMN name TO full_name; ALTER TABLE person RENAME TO human;");
  CHECK(lines(found) ==
        "rename table human: was person, shared\n"
        "drop column human.age: INT, shared\n"
        "rename column human.full_name: was name, shared\n"
        "add column human.city: TEXT, shared\n");
  CHECK(up(found) == "");
  REQUIRE(found.tables.size() == 1);
  CHECK(found.tables[0].work == migrate::Work::share);
  const sql::Table* human = found.after.find_table("human");
  REQUIRE(human);
  CHECK(human->id == schema(person).find_table("person")->id);
  CHECK(human->find_column("full_name")->id == 2);
  CHECK(human->find_column("city")->id == 4);
  CHECK(sql::missing_value(*human->find_column("city")) == sql::Value{std::string{"Paris"}});
}

TEST_CASE("difference: a DEFAULT may be a name that means a text") {
  const auto found = between(
      person,
      "ALTER TABLE person ADD a DEFAULT \"\"; ALTER TABLE person ADD b DEFAULT word; ALTER TABLE person ADD c DEFAULT true;");
  const auto missing = [&](const char* name) { return sql::missing_value(*found.after.find_table("person")->find_column(name)); };
  CHECK(missing("a") == sql::Value{std::string{}});
  CHECK(missing("b") == sql::Value{std::string{"word"}});
  CHECK(missing("c") == sql::Value{int64_t{1}});
}

TEST_CASE("difference: a rename by hand is one") {
  const auto found = between(
      person, "ALTER TABLE person ADD COLUMN years INT; UPDATE person SET years = age; ALTER TABLE person DROP COLUMN age;",
      "ALTER TABLE person ADD COLUMN age INT; UPDATE person SET age = years; ALTER TABLE person DROP COLUMN years;");
  CHECK(lines(found) == "rename column person.years: was age, shared\n");
  CHECK(up(found) == "");
  CHECK(down(person, found) == "");
}

TEST_CASE("difference: UPDATE says what new columns are made of, and the part down what old ones are") {
  const auto found = between(person,
                             "ALTER TABLE person ADD first TEXT; ALTER TABLE person ADD last TEXT;\n"
                             "UPDATE person SET first = substr(name, 1, instr(name, ' ') - 1), last = substr(person.name, "
                             "instr(\"name\", ' ') + 1) WHERE instr(name, ' ') > 0;\n"
                             "ALTER TABLE person DROP COLUMN name;",
                             "ALTER TABLE person ADD name TEXT NOT NULL DEFAULT ''; UPDATE person SET name = first || ' ' || "
                             "last; ALTER TABLE person DROP first; ALTER TABLE person DROP last;");
  CHECK(up(found) ==
        "first = CASE WHEN instr(name, ' ') > 0 THEN substr(name, 1, instr(name, ' ') - 1) ELSE NULL END\n"
        "last = CASE WHEN instr(name, ' ') > 0 THEN substr(name, instr(name, ' ') + 1) ELSE NULL END\n");
  CHECK(down(person, found) == "name = \"first\" || ' ' || \"last\"\n");
  CHECK(found.tables[0].work == migrate::Work::copy);
  CHECK(found.tables[0].up[0].reads == std::vector<uint32_t>{2});
  CHECK(found.tables[0].down[0].reads == std::vector<uint32_t>{4, 5});
  CHECK(found.tables[0].up[0].place == migrate::Place{"1.sql", 2, 1});
  CHECK(found.remarks.empty());
}

TEST_CASE("difference: one UPDATE builds on another") {
  CHECK(up(between(
            person,
            "ALTER TABLE person ADD mail TEXT; UPDATE person SET mail = lower(name); UPDATE person SET mail = mail || '@x';")) ==
        "mail = (CAST(lower(name) AS TEXT)) || '@x'\n");
  // Each of a statement's expressions sees the row as it was.
  CHECK(up(between("CREATE TABLE t (a TEXT, b TEXT);", "ALTER TABLE t ADD c; UPDATE t SET a = b || 1, b = a || 2;")) ==
        "a = b || 1\nb = a || 2\n");
  const std::string chained =
      refused(person, "ALTER TABLE person ADD half INT;\nUPDATE person SET half = age / 2.0;\nUPDATE person SET age = half * 2;");
  CHECK(chained.starts_with("1.sql:3:1: it reads half, which 1.sql:2:1 has changed"));
}

TEST_CASE("difference: the rebuild that tools write is what it changes") {
  const std::string before =
      "CREATE TABLE \"User\" (\"id\" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT, \"email\" TEXT, \"age\" TEXT); CREATE UNIQUE "
      "INDEX \"User_email_key\" ON \"User\"(\"email\");"
      "CREATE TABLE post (id INTEGER PRIMARY KEY, author INT REFERENCES \"User\" (id));";
  const auto prisma =
      between(before,
              "-- RedefineTables\nPRAGMA defer_foreign_keys=ON;\nPRAGMA foreign_keys=OFF;\n"
              "CREATE TABLE \"new_User\" (\n    \"id\" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,\n    \"email\" TEXT NOT "
              "NULL,\n    \"age\" INTEGER,\n \"role\" TEXT NOT NULL DEFAULT 'user');\n"
              "INSERT INTO \"new_User\" (\"age\", \"email\", \"id\") SELECT \"age\", coalesce(\"email\", '') AS \"email\", "
              "\"id\" FROM \"User\";\n"
              "DROP TABLE \"User\";\nALTER TABLE \"new_User\" RENAME TO \"User\";\nCREATE UNIQUE INDEX \"User_email_key\" ON "
              "\"User\"(\"email\");\nPRAGMA foreign_keys=ON;\nPRAGMA defer_foreign_keys=OFF;");
  CHECK(lines(prisma) ==
        "change column User.email: made of coalesce(email, ''), copied\n"
        "change column User.email: NOT NULL, checked\n"
        "change column User.age: type INTEGER, was TEXT, copied\n"
        "add column User.role: TEXT, shared\n");
  CHECK(prisma.after.find_table("User")->indexes[0].id == schema(before).find_table("User")->indexes[0].id);

  const std::string t = "CREATE TABLE t (id INTEGER PRIMARY KEY, a INT, b TEXT);";
  for (const char* rebuild : {
           // Drizzle
           "PRAGMA foreign_keys=OFF;--> statement-breakpoint\nCREATE TABLE `__new_t` (`id` integer PRIMARY KEY, `a` int NOT "
           "NULL, `b` text);--> statement-breakpoint\n"
           "INSERT INTO `__new_t`(\"id\", \"a\", \"b\") SELECT \"id\", \"a\", \"b\" FROM `t`;--> statement-breakpoint\nDROP "
           "TABLE `t`;--> statement-breakpoint\n"
           "ALTER TABLE `__new_t` RENAME TO `t`;--> statement-breakpoint\nPRAGMA foreign_keys=ON;",
           // alembic
           "CREATE TABLE _alembic_tmp_t (id INTEGER PRIMARY KEY, a INT NOT NULL, b TEXT); INSERT INTO _alembic_tmp_t (id, a, b) "
           "SELECT t.id, t.a, t.b FROM t; DROP TABLE t; ALTER TABLE _alembic_tmp_t RENAME TO t;",
           // the old one gives way first
           "ALTER TABLE t RENAME TO t_old; CREATE TABLE t (id INTEGER PRIMARY KEY, a INT NOT NULL, b TEXT); INSERT INTO t SELECT "
           "* FROM t_old AS o ORDER BY id; DROP TABLE t_old;",
           // Rails: there and back
           "CREATE TEMPORARY TABLE at (id INTEGER PRIMARY KEY, a INT, b TEXT); INSERT INTO at SELECT id, a, b FROM t; DROP TABLE "
           "t; CREATE TABLE t (id INTEGER PRIMARY KEY, a INT NOT NULL, b TEXT);"
           "INSERT INTO t (id, a, b) SELECT id, a, b FROM at; DROP TABLE at;",
       })
    CHECK_MESSAGE(lines(between(t, rebuild)) == "change column t.a: NOT NULL, checked\n", rebuild);
}

TEST_CASE("difference: constraints, keys and kinds of tables") {
  const auto rebuild = [](const std::string& definition) {
    return lines(between("CREATE TABLE t (id INTEGER PRIMARY KEY, a INT, b TEXT COLLATE NOCASE CHECK (b <> ''));",
                         "CREATE TABLE n (" + definition +
                             "; INSERT INTO n (id, a, b) SELECT id, a, b FROM t; DROP TABLE t; ALTER TABLE n RENAME TO t;"));
  };
  CHECK(rebuild("id INTEGER PRIMARY KEY, a INT, b TEXT COLLATE NOCASE, CHECK (b<>''))") == "");
  CHECK(rebuild("id INTEGER PRIMARY KEY, a BIGINT, b TEXT COLLATE NOCASE CHECK (b <> ''))") ==
        "change column t.a: type BIGINT, was INT, shared\n");
  CHECK(
      rebuild("id INTEGER PRIMARY KEY, a INT DEFAULT 3, b TEXT COLLATE NOCASE, CONSTRAINT young CHECK (a < 9))") ==
      "change column t.a: DEFAULT 3, shared\ndrop constraint t: CHECK (b <> ''), shared\nadd constraint t.young: CHECK (a < 9), "
      "checked\n");
  CHECK(rebuild("id INTEGER PRIMARY KEY, a INT UNIQUE, b TEXT CHECK (b <> ''))") ==
        "change column t.b: COLLATE BINARY, was NOCASE, copied\nadd constraint t: UNIQUE (a), indexed\n");
  CHECK(rebuild("id INTEGER PRIMARY KEY, a INT REFERENCES t (id), b TEXT COLLATE NOCASE CHECK (b <> ''))") ==
        "add constraint t: FOREIGN KEY (a) REFERENCES t, checked\n");
  CHECK(rebuild("id INTEGER PRIMARY KEY, a INT, b TEXT COLLATE NOCASE CHECK (b <> '')) STRICT") ==
        "change table t: STRICT, copied\n");
  CHECK(rebuild("id INTEGER PRIMARY KEY, a INT, b TEXT COLLATE NOCASE CHECK (b <> '')) WITHOUT ROWID")
            .contains("WITHOUT ROWID, copied"));
  CHECK(rebuild("id INTEGER, a INT PRIMARY KEY, b TEXT COLLATE NOCASE CHECK (b <> ''))")
            .contains("change constraint t: PRIMARY KEY (a), copied"));
}

TEST_CASE("difference: statements that SQLite does not have") {
  CHECK(lines(between(person,
                      "ALTER TABLE person ALTER age SET NOT NULL; ALTER TABLE person ALTER name TYPE VARCHAR(10); ALTER TABLE "
                      "person ADD CONSTRAINT old CHECK (age > 3);")) ==
        "change column person.name: type VARCHAR(10), was TEXT, shared\nchange column person.age: NOT NULL, checked\nadd "
        "constraint "
        "person.old: CHECK (age > 3), checked\n");
  CHECK(lines(between("CREATE TABLE t (a INT, b);",
                      "CREATE TABLE u (x); INSERT INTO u VALUES (1); ALTER TABLE t ADD PRIMARY KEY (a);"))
            .starts_with("add constraint t: PRIMARY KEY (a), copied\n"));
}

TEST_CASE("difference: rows of tables that the files make are seeds") {
  const auto found = between(person,
                             "CREATE TABLE kind (id INTEGER PRIMARY KEY, name TEXT, half REAL); INSERT INTO kind (name, half) "
                             "VALUES ('it''s', 0.1), ('b', NULL); UPDATE kind SET name = 'c' WHERE id = 2;"
                             "DELETE FROM kind WHERE id = 7; ALTER TABLE kind RENAME name TO title; INSERT INTO kind SELECT id + "
                             "10, title, x'00' FROM kind WHERE id = 1;");
  CHECK(found.seeds ==
        std::vector<std::string>{
            "INSERT INTO \"kind\" (\"id\", \"title\", \"half\") VALUES (1, 'it''s', 0.1), (2, 'c', NULL), (11, 'it''s', X'00')"});
}

TEST_CASE("difference: other changes of rows are refused by line") {
  CHECK(refused(person, "\n  INSERT INTO person (name) VALUES ('x');") ==
        "1.sql:2:3: this changes rows of person, which is there already: run it as a script, before the migration or after it");
  CHECK(refused(person, "DELETE FROM person;").starts_with("1.sql:1:1: this changes rows of person"));
  CHECK(
      refused(person, "CREATE TABLE names (n); INSERT INTO names SELECT DISTINCT name FROM person;").starts_with("1.sql:1:25: "));
  CHECK(refused(person, "CREATE TABLE archive AS SELECT * FROM person;").contains("have the same rows"));
  CHECK(
      refused(person, "CREATE TABLE n (c); INSERT INTO n SELECT count(*) FROM person; DROP TABLE person;").contains("aggregate"));
  CHECK(refused(person,
                "CREATE TABLE n (a); INSERT INTO n SELECT name FROM person WHERE age > 3; DROP TABLE person; ALTER TABLE n "
                "RENAME TO person;")
            .contains("which change meanwhile"));
  CHECK(refused(person, "ALTER TABLE person ADD x; UPDATE person SET x = (SELECT max(age) FROM person);")
            .contains("reads other rows"));
  CHECK(refused(person, "ALTER TABLE person ADD x; UPDATE person SET x = 1 FROM (SELECT 2);").contains("run it as a script"));
  CHECK(refused(person, "ROLLBACK;").contains("whole or not at all"));
  CHECK(refused(person, "ATTACH 'x' AS y;").contains("ATTACH"));
  CHECK(refused(person, "UPDATE person SET name = trim(name);").contains("1.sql:1:1: "));
  CHECK(refused(person, "UPDATE person SET id = id + 1; ALTER TABLE person ADD x;").contains("other keys"));
}

TEST_CASE("difference: what is not deterministic is refused, 'now' excepted") {
  CHECK(refused(person, "ALTER TABLE person ADD x; UPDATE person SET x = abs(random() % 5);")
            .starts_with("1.sql:1:27: random() may say something else the next time"));
  CHECK(refused(person, "ALTER TABLE person ADD x DEFAULT (random());")
            .contains("the DEFAULT of x is another for each row, by random()"));
  const std::string rebuild = "DROP TABLE person; ALTER TABLE n RENAME TO person;";
  CHECK(refused(
            person,
            "CREATE TABLE n (id INTEGER PRIMARY KEY, x DEFAULT (hex(randomblob(4)))); INSERT INTO n (id) SELECT id FROM person;" +
                rebuild)
            .contains("randomblob()"));
  CHECK(lines(between(
                  person,
                  "CREATE TABLE n (id INTEGER PRIMARY KEY, name DEFAULT (random())); INSERT INTO n SELECT id, name FROM person;" +
                      rebuild))
            .contains("DEFAULT random()"));
  const auto constant = between(person, "ALTER TABLE person ADD at TEXT; UPDATE person SET at = datetime('now');");
  CHECK(up(constant) == "");
  CHECK(sql::missing_value(*constant.after.find_table("person")->find_column("at")) ==
        sql::Value{std::string{"2026-01-31 12:00:00"}});
  CHECK(up(between(person,
                   "ALTER TABLE person ADD at TEXT; UPDATE person SET at = name || CURRENT_TIMESTAMP || date() || strftime('%Y', "
                   "'now', '+1 day');")) ==
        "at = name || '2026-01-31 12:00:00' || date('2026-01-31 12:00:00.000') || strftime('%Y', '2026-01-31 12:00:00.000', '+1 "
        "day')\n");
}

TEST_CASE("difference: mistakes have their place") {
  CHECK(refused(person, "SELECT 1;\nALTER TABLE nobody ADD x;").starts_with("1.sql:2:1: no such table: nobody"));
  CHECK(refused(person, "CREATE TABLE t (a,, b);").starts_with("1.sql:1:19: near \",\": syntax error"));
  CHECK(refused(person, "CREATE TABLE t (a").contains("incomplete input"));
  CHECK(refused(person, "FROB;").contains("near \"FROB\": syntax error"));
  CHECK(refused(person, "CREATE TABLE person (a);").contains("already exists"));
}

TEST_CASE("difference: what no part down tells") {
  const std::string dropped = "ALTER TABLE person DROP name; ALTER TABLE person DROP age;";
  const auto untold = between(person, dropped);
  CHECK(untold.tables[0].untold == std::vector<uint32_t>{2, 3});
  CHECK(untold.tables[0].impossible == std::vector<uint32_t>{2});
  const auto told =
      between(person, dropped, "ALTER TABLE person ADD name TEXT NOT NULL DEFAULT '?'; ALTER TABLE person ADD age INT;");
  CHECK(told.tables[0].untold.empty());
  const auto half = between(person, dropped, "ALTER TABLE person ADD age INT;");
  REQUIRE(half.remarks.size() == 1);
  CHECK(half.remarks[0].text == "the part down does not bring back column person.name");
}

TEST_CASE("difference: IF NOT EXISTS that hides something") {
  CHECK(between(person, "CREATE TABLE IF NOT EXISTS person (id INTEGER PRIMARY KEY, name TEXT not null, age INT);")
            .remarks.empty());
  const auto hidden = between(person, "CREATE TABLE IF NOT EXISTS person (id INTEGER PRIMARY KEY, name TEXT, mail TEXT);");
  REQUIRE(hidden.remarks.size() == 1);
  CHECK(hidden.remarks[0].kind == migrate::Remark::Kind::hidden);
  CHECK(hidden.remarks[0].text.starts_with("table person is there already"));
}

TEST_CASE("difference: rows are bridged from the schema before, not from what came in between") {
  const std::string before = "CREATE TABLE t (a INT, b TEXT NOT NULL);";
  const std::string change = "ALTER TABLE t DROP COLUMN b; ALTER TABLE t ADD COLUMN c;";
  const auto found =
      between(before, "ALTER TABLE t ADD x; ALTER TABLE t DROP x; " + change + " CREATE TABLE n (a, b); ALTER TABLE n DROP b;");
  auto at_once = sql::ShadowCatalog::open(schema(before));
  REQUIRE(at_once);
  REQUIRE((*at_once)->execute("ALTER TABLE t DROP COLUMN b"));
  CHECK(found.after.find_table("t")->hidden == (*at_once)->schema().find_table("t")->hidden);
  CHECK(found.after.find_table("n")->hidden.empty());
}

TEST_CASE("difference: several migrations are one") {
  const auto found = migrate::difference(
      schema(person), {migration("ALTER TABLE person ADD a;"), migration("ALTER TABLE person DROP a; ALTER TABLE person ADD b;")},
      now);
  REQUIRE(found);
  CHECK(lines(*found) == "add column person.b, shared\n");
}
