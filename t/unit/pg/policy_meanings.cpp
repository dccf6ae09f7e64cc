// A policy keeps its meaning, whoever changes the schema, and no trigger passes for a policy that is none.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

#include "pg/routine/library.hpp"
#include "sql/schema/policy_meaning.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "unit/pg/talk.hpp"

namespace ddb::pg::policy_meanings {

namespace {

constexpr std::string_view is_member = "EXISTS (SELECT 1 FROM team WHERE member = owner)";
constexpr std::string_view refusal = "0A000 policy p on table doc would not keep its meaning";

/// A table with one policy, and a client of each dialect. Ada sees document 1 by each condition of these tests.
struct Documents : Talk {
  explicit Documents(std::string_view condition, std::string_view more = "") {
    share_functions();
    REQUIRE(does(*this,
                 "CREATE ROLE ada; CREATE TABLE doc (id int, owner text, tag text); ALTER TABLE doc ENABLE ROW LEVEL SECURITY;"
                 "CREATE TABLE team (member text, tag text, \"user\" text); CREATE TABLE other (owner text);"
                 "INSERT INTO doc VALUES (1, 'ada', 'b'), (2, 'bob', 'b'); INSERT INTO team VALUES ('ada', 'a', 'ada')"));
    REQUIRE(does(*this, fmt::format("{}; CREATE POLICY p ON doc USING ({})", more, condition)));
    session->screen_comments();
    REQUIRE(seen() == "1");
  }

  std::string seen(std::string_view table = "doc") {
    REQUIRE(does(*this, "GRANT SELECT ON ALL TABLES IN SCHEMA public TO ada; SET ROLE ada"));
    std::string ids = rows(*this, fmt::format("SELECT id FROM {} ORDER BY id", table));
    REQUIRE(does(*this, "RESET ROLE"));
    return ids;
  }
  /// Runs a statement in SQLite's dialect, and returns its error or its warning.
  std::string in_sqlite(std::string_view statement) {
    const auto done = session->execute(statement);
    if (!done) return fmt::format("{} {}", done.error().sqlstate, done.error().error.message);
    return done->warnings.empty() ? "" : done->warnings.front();
  }
  std::string condition() { return memory.catalog->schema()->policies.rbegin()->second.visible; }

  std::unique_ptr<sql::Session> session = memory.session();
};

TEST_CASE("policy meanings: a column that SQLite's dialect adds captures no name") {
  const std::pair<std::string_view, std::string_view> cases[]{
      {is_member, "ALTER TABLE team ADD COLUMN owner text DEFAULT 'ada'"},
      {is_member, "ALTER TABLE main.'team' ADD [OWNER] DEFAULT 'ada'"},
      {is_member, "ALTER TABLE team ADD owner AS (member) STORED"},
      {is_member, "ALTER TABLE team RENAME user TO owner"},
      {"EXISTS (SELECT 1 FROM (SELECT * FROM team) AS t WHERE member = owner)", "ALTER TABLE team ADD owner DEFAULT 'ada'"},
      {"EXISTS (SELECT 1 FROM team WHERE member = U&\"\\006Fwner\")", "ALTER TABLE team ADD owner DEFAULT 'ada'"},
      {"EXISTS (SELECT 1 FROM teams() WHERE member = owner)", "ALTER TABLE team ADD owner DEFAULT 'ada'"},
      {"EXISTS (SELECT 1 FROM everyone WHERE member = owner)", "ALTER TABLE team ADD owner DEFAULT 'ada'"}};
  for (const auto& [condition, change] : cases) {
    for (const bool in_block : {false, true}) {
      CAPTURE(condition);
      CAPTURE(change);
      Documents docs{"id = 1", "CREATE FUNCTION teams() RETURNS SETOF team LANGUAGE sql STABLE AS 'SELECT * FROM team'"};
      REQUIRE(docs.in_sqlite("CREATE VIEW everyone AS SELECT * FROM team").empty());
      REQUIRE(does(docs, fmt::format("ALTER POLICY p ON doc USING ({})", condition)));
      if (in_block) REQUIRE(docs.in_sqlite("BEGIN").empty());
      CHECK(docs.in_sqlite(change) == "");
      if (in_block) REQUIRE(docs.in_sqlite("COMMIT").empty());
      CHECK(docs.seen() == "1");
    }
  }
}

TEST_CASE("policy meanings: a change in SQLite's dialect that a policy cannot survive is refused") {
  const std::pair<std::string_view, std::string_view> cases[]{
      {"EXISTS (SELECT 1 FROM team WHERE tag = 'a' AND id = 1)", "ALTER TABLE team DROP COLUMN tag"},
      {is_member, "ALTER TABLE team DROP 'member'"},
      {is_member, "ALTER TABLE doc DROP COLUMN owner"},
      {is_member, "ALTER TABLE doc RENAME COLUMN [OWNER] TO creator"},
      {is_member, "ALTER TABLE team RENAME member TO name"},
      {is_member, "ALTER TABLE team RENAME TO crew"},
      {"doc.id = 1", "ALTER TABLE doc RENAME TO paper"},
      {"owner IN (SELECT a FROM team AS t (a))", "ALTER TABLE team DROP COLUMN member"},
      {"owner IN (SELECT a FROM (SELECT * FROM team) AS t (a))", "ALTER TABLE team DROP COLUMN member"},
      {"id = 1 AND NOT EXISTS (SELECT 1 FROM team NATURAL JOIN other)", "ALTER TABLE team ADD owner"},
      {"id = 1 AND NOT EXISTS (SELECT 1 FROM team NATURAL JOIN other)", "DROP TABLE team"},
      {"id = 1 OR owner IN (SELECT * FROM other)", "ALTER TABLE other ADD size"},
      {"EXISTS (SELECT 1 FROM team AS doc WHERE member = owner)", "ALTER TABLE team ADD owner"},
      {"EXISTS (SELECT 1 FROM team AS doc WHERE member = owner)", "DROP TABLE team"},
      {"id = 1 AND doc IS NOT NULL", "ALTER TABLE doc ADD doc"}};
  for (const auto& [condition, change] : cases) {
    CAPTURE(condition);
    CAPTURE(change);
    Documents docs{condition};
    CHECK(docs.in_sqlite(change) == refusal);
    CHECK(docs.seen() == "1");
  }
}

TEST_CASE("policy meanings: a change that cannot affect a policy works, and leaves its text") {
  constexpr std::string_view condition = "EXISTS (SELECT * FROM team WHERE team.member = doc.owner AND team.tag <> 'size')";
  Documents docs{condition};
  for (const std::string_view change :
       {"ALTER TABLE team ADD owner", "ALTER TABLE team ADD size", "ALTER TABLE doc ADD member", "ALTER TABLE doc DROP tag",
        "ALTER TABLE team RENAME owner TO id", "ALTER TABLE team DROP user", "ALTER TABLE other RENAME owner TO member",
        "ALTER TABLE team ADD CONSTRAINT c CHECK (size > 0)", "ALTER TABLE team DROP CONSTRAINT c",
        "ALTER TABLE other ADD PRIMARY KEY (member)", "ALTER TABLE other RENAME TO size", "DROP TABLE size",
        "DROP TABLE IF EXISTS size"}) {
    CAPTURE(change);
    CHECK(docs.in_sqlite(change) == "");
    CHECK(docs.condition() == condition);
  }
  CHECK(docs.seen() == "1");
  CHECK(docs.in_sqlite("DROP TABLE doc") == "");

  Documents renamed{is_member};
  CHECK(renamed.in_sqlite("ALTER TABLE doc RENAME TO paper") == "");
  CHECK(renamed.seen("paper") == "1");
}

TEST_CASE("policy meanings: a table that takes the place of a dropped one captures no name") {
  Documents docs{is_member};
  for (const char* const step :
       {"CREATE TABLE crew (member, owner)", "INSERT INTO crew VALUES ('ada', 'ada')", "DROP TABLE team"})
    REQUIRE(docs.in_sqlite(step) == "");
  CHECK(docs.seen().starts_with("E 0A000"));
  CHECK(docs.in_sqlite("ALTER TABLE doc RENAME owner TO creator") == refusal);
  CHECK(docs.in_sqlite("ALTER TABLE crew RENAME TO team") == "");
  CHECK(docs.seen() == "1");
}

TEST_CASE("policy meanings: that of a partition is kept too") {
  Documents docs{"id = 1",
                 "CREATE TABLE log (id int, owner text) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF log DEFAULT;"
                 "INSERT INTO log VALUES (1, 'ada'), (2, 'bob'); ALTER TABLE part ENABLE ROW LEVEL SECURITY"};
  REQUIRE(does(docs, fmt::format("CREATE POLICY p ON part USING ({})", is_member)));
  CHECK(docs.in_sqlite("ALTER TABLE team ADD owner DEFAULT 'ada'") == "");
  CHECK(docs.in_sqlite("ALTER TABLE log DROP owner").starts_with("0A000 policy p on table part"));
  CHECK(docs.seen("part") == "1");
}

TEST_CASE("policy meanings: a PostgreSQL client's change follows them in SQLite's spellings too") {
  Documents docs{"EXISTS (SELECT 1 FROM team WHERE \"user\" = owner AND tag = 'a')"};
  for (const std::string_view drop :
       {"ALTER TABLE team DROP 'tag'", "ALTER TABLE team DROP COLUMN user", "DROP TABLE 'team'", "DROP TABLE main.[team]",
        "DROP TABLE IF EXISTS 'main'.team", "ALTER TABLE team DROP COLUMN user, ADD size int"})
    CHECK_MESSAGE(rows(docs, drop).starts_with("E 2BP01"), drop);
  for (const std::string_view rename :
       {"ALTER TABLE team RENAME TO 'crew'", "ALTER TABLE 'crew' RENAME TO user", "ALTER TABLE user RENAME 'tag' TO `label`",
        "ALTER TABLE doc RENAME `owner` TO creator"}) {
    CHECK(does(docs, rename));
    CHECK_MESSAGE(docs.seen() == "1", rename);
  }
}

TEST_CASE("policy meanings: a migration cannot pass a name from one column or table to another") {
  Documents docs{is_member};
  const auto before = docs.memory.catalog->schema();
  const auto keeps_meaning = [&](std::initializer_list<std::string_view> steps) {
    const auto shadow = sql::ShadowCatalog::unloaded(*before);
    for (const std::string_view step : steps) REQUIRE_MESSAGE(shadow->execute(step), step);
    const sql::Policy& policy = before->policies.rbegin()->second;
    return sql::PolicyChange{*before, shadow->schema()}.keeps_meaning(policy, policy.visible);
  };
  CHECK(!keeps_meaning({"ALTER TABLE team ADD owner"}));
  CHECK(!keeps_meaning({"ALTER TABLE doc RENAME owner TO creator", "ALTER TABLE doc RENAME tag TO owner"}));
  CHECK(!keeps_meaning({"ALTER TABLE doc DROP owner", "ALTER TABLE doc RENAME tag TO owner"}));
  CHECK(!keeps_meaning({"ALTER TABLE team RENAME TO crew", "CREATE TABLE team (member)"}));
  CHECK(!keeps_meaning({"DROP TABLE team", "CREATE TABLE team (member, owner)"}));
  CHECK(keeps_meaning({"DROP TABLE team", "CREATE TABLE team (size, member)"}));
  CHECK(keeps_meaning({"ALTER TABLE team RENAME tag TO x", "ALTER TABLE team RENAME user TO tag", "ALTER TABLE doc ADD member"}));
}

TEST_CASE("policy meanings: views and rules keep theirs when SQLite's dialect adds a column") {
  Documents docs{"id = 1"};
  REQUIRE(does(docs, fmt::format("CREATE VIEW mine AS SELECT * FROM doc WHERE {0} WITH CHECK OPTION;"
                                 "CREATE RULE r AS ON INSERT TO other DO ALSO DELETE FROM doc WHERE {0}",
                                 is_member)));
  REQUIRE(docs.in_sqlite("ALTER TABLE team ADD owner DEFAULT 'ada'") == "");
  CHECK(rows(docs, "INSERT INTO mine VALUES (3, 'eve', '')").starts_with("E 44000"));
  CHECK(rows(docs, "INSERT INTO other VALUES (''); SELECT id FROM doc") == "2");
  CHECK(docs.in_sqlite("ALTER TABLE team DROP member").starts_with("42703"));
}

// NOLINTBEGIN(bugprone-suspicious-missing-comma): long statements take several lines
constexpr std::string_view lookalikes[]{
    "CREATE TRIGGER x AFTER update of row_security_note ON other BEGIN SELECT 'enabled'; END",
    "CREATE TRIGGER x AFTER UPDATE OF \"row_security_note\" ON other BEGIN SELECT 'enabled'; END",
    "CREATE TRIGGER x AFTER UPDATE OF ROW_SECURITY_NOTE\nON other BEGIN SELECT 'enabled'; END",
    "CREATE TRIGGER x BEFORE UPDATE OF row_security_note ON other BEGIN SELECT 'enabled'; END",
    "CREATE TRIGGER x AFTER UPDATE OF row_security_note ON main.other BEGIN SELECT 'enabled'; END",
    "CREATE TRIGGER x AFTER UPDATE OF row_security_note ON other FOR EACH ROW BEGIN SELECT 'enabled'; END",
    "CREATE TRIGGER x AFTER UPDATE OF row_security_note ON other BEGIN SELECT 'Enabled'; END",
    "CREATE TRIGGER x AFTER UPDATE OF row_security_note ON other BEGIN VALUES ('enabled'); END",
    "CREATE TRIGGER x AFTER UPDATE OF row_security_note ON other BEGIN SELECT 'enabled', 'forced'; END",
    "CREATE TRIGGER x AFTER UPDATE OF row_security_note ON other BEGIN SELECT 'policy', 'q', 'all', 'permissive', 'true'; END",
    "CREATE TRIGGER x AFTER UPDATE OF row_security_note ON other "
    "BEGIN SELECT 'policy', 'q', 'SELECT', 'restrictive', 'false', '', 'public'; END",
    "CREATE TRIGGER x AFTER UPDATE OF row_security_note ON other "
    "BEGIN SELECT 'policy', 'q', 'all', 'permissive', 'true' || ' AND false', '', 'public'; END"};
// NOLINTEND(bugprone-suspicious-missing-comma)
constexpr std::string_view is_no_policy = "trigger x looks like row-level security, but would be an ordinary trigger";

TEST_CASE("policy lookalikes: a client of either dialect cannot create one") {
  Documents docs{"id = 1"};
  for (const std::string_view create : lookalikes) {
    CAPTURE(create);
    CHECK(docs.in_sqlite(create) == fmt::format("42P17 {}", is_no_policy));
    CHECK(rows(docs, create).starts_with("E 42P17"));
  }
  CHECK(docs.in_sqlite("CREATE TEMP TRIGGER x AFTER UPDATE OF row_security_note ON other BEGIN SELECT 'enabled'; END")
            .starts_with("42P17"));
  CHECK(docs.memory.catalog->schema()->triggers.empty());
}

TEST_CASE("policy lookalikes: what was a policy stays one, and a real column may have a trigger") {
  Documents docs{"id = 1"};
  CHECK(docs.in_sqlite("create trigger if not exists main.x after UPDATE OF row_security_note ON [other]\n"
                       "begin select /* on */ 'enabled' ; end;") == "");
  CHECK(rows(docs, "SELECT relrowsecurity FROM pg_class WHERE relname = 'other'") == "t");
  REQUIRE(docs.in_sqlite("ALTER TABLE team ADD row_security_note") == "");
  CHECK(docs.in_sqlite("CREATE TRIGGER y AFTER UPDATE OF row_security_note ON team BEGIN DELETE FROM other; END") == "");
  CHECK(docs.in_sqlite("CREATE TRIGGER x2 AFTER update of row_security_note ON team BEGIN SELECT 'enabled'; END")
            .starts_with("42P17"));
}

TEST_CASE("policy lookalikes: one of an earlier release loads from a dump, and from the text that ddb shows") {
  Documents docs{"id = 1"};
  for (const std::string_view create : lookalikes) {
    CAPTURE(create);
    for (const char* const head : {"PRAGMA foreign_keys=OFF", "BEGIN TRANSACTION"}) REQUIRE(docs.in_sqlite(head) == "");
    CHECK(docs.in_sqlite(create) == is_no_policy);
    for (const char* const step : {"COMMIT", "DROP TRIGGER x"}) REQUIRE(docs.in_sqlite(step) == "");

    const std::string sealed = sql::with_seals(create);
    CHECK(sql::with_seals(sealed) == sealed);
    CHECK(docs.in_sqlite(sealed) == "");
    for (const auto& [id, trigger] : docs.memory.catalog->schema()->triggers) CHECK(trigger.sql == create);
    REQUIRE(docs.in_sqlite("DROP TRIGGER x") == "");
  }
}

TEST_CASE("policies: a hint for indexes changes no answer") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE ROLE ada; CREATE TABLE doc (id int, owner text); CREATE INDEX by_id ON doc (id); GRANT ALL ON doc TO ada;"
               "INSERT INTO doc VALUES (1, 'ada'), (2, 'bob'); ALTER TABLE doc ENABLE ROW LEVEL SECURITY;"
               "CREATE POLICY p ON doc USING (owner = current_user); SET ROLE ada"));
  for (const char* const source : {"doc NOT INDEXED", "doc AS d NOT INDEXED", "doc INDEXED BY by_id"})
    CHECK_MESSAGE(rows(talk, fmt::format("SELECT id FROM {} WHERE id > 0", source)) == "1", source);
}

TEST_CASE("policies: no column takes the place of the user") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE ROLE ada; CREATE TABLE doc (id int, owner text); GRANT ALL ON doc TO ada;"
               "INSERT INTO doc VALUES (1, 'ada'), (2, 'bob'); ALTER TABLE doc ENABLE ROW LEVEL SECURITY;"
               "CREATE POLICY p ON doc USING (owner = current_user AND owner = current_role);"
               "ALTER TABLE doc ADD \"current_user\" text DEFAULT 'bob', ADD \"current_role\" text DEFAULT 'bob'"));
  CHECK(rows(talk, "SET ROLE ada; SELECT id FROM doc") == "1");
  REQUIRE(does(talk, "RESET ROLE; ALTER POLICY p ON doc USING (owner = user)"));
  for (const char* const change : {"ALTER TABLE doc ADD \"user\" text", "ALTER TABLE doc RENAME id TO \"user\""}) {
    CHECK(rows(talk, change).starts_with("E " + std::string{refusal}));
    CHECK_FALSE(talk.memory.session()->execute(change));
  }
  REQUIRE(does(talk, "ALTER POLICY p ON doc USING (owner = current_user); ALTER TABLE doc ADD \"user\" text DEFAULT 'bob'"));
  CHECK(rows(talk, "RESET ROLE; CREATE POLICY q ON doc USING (\"user\" = user)").starts_with("E 42702"));
  REQUIRE(does(talk, "RESET ROLE; ALTER POLICY p ON doc USING (\"user\" <> current_user AND owner = current_user)"));
  CHECK(rows(talk, "SET ROLE ada; SELECT id FROM doc") == "1");
}

TEST_CASE("policies: a view or a function that compares a keyword with the column of its name gets the role") {
  for (const std::string_view word : {"user", "current_user", "session_user", "current_role"}) {
    for (const std::string& source :
         {fmt::format("doc WHERE \"{0}\" = {0}", word), fmt::format("doc WHERE {0} = doc.\"{0}\"", word),
          fmt::format("doc d JOIN (SELECT 1) one ON true WHERE d.\"{0}\" = {0}", word)}) {
      CAPTURE(source);
      Talk talk;
      share_functions();
      REQUIRE(does(talk, fmt::format(R"(CREATE ROLE ada; CREATE TABLE doc (id int, "{0}" text);
          INSERT INTO doc VALUES (1, 'ada'), (2, 'bob'); CREATE VIEW mine AS SELECT id FROM {1};
          CREATE FUNCTION total() RETURNS bigint RETURN (SELECT sum(id) FROM {1});
          GRANT ALL ON doc, mine TO ada; SET SESSION AUTHORIZATION ada)",
                                     word, source)));
      for (const std::string& query : {"SELECT id FROM " + source, std::string{"TABLE mine"}, std::string{"SELECT total()"}})
        CHECK_MESSAGE(rows(talk, query) == "1", query);
    }
  }
}

TEST_CASE("policies: an older one with an ambiguous user shows no row, and no change of the column opens it") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE ROLE ada; CREATE TABLE doc (id int, \"user\" text); GRANT ALL ON doc TO ada;"
               "INSERT INTO doc VALUES (1, 'ada'), (2, 'bob'); ALTER TABLE doc ENABLE ROW LEVEL SECURITY"));
  REQUIRE(talk.memory.session()->execute(sql::policy_trigger_text(
      {.trigger = "old", .name = "p", .visible = "user = current_user", .roles = {"public"}}, "doc", false)));
  CHECK(rows(talk, "SET ROLE ada; SELECT id FROM doc").contains("user is ambiguous"));
  REQUIRE(does(talk, "RESET ROLE"));
  for (const char* const change : {"ALTER TABLE doc RENAME \"user\" TO owner", "ALTER TABLE doc DROP \"user\""})
    CHECK(rows(talk, change).starts_with("E " + std::string{refusal}));
}

}  // namespace

}  // namespace ddb::pg::policy_meanings
