// A client's comment is never read as a mark, and a real mark survives the way out and back (sql/schema_text/mark_seals.hpp).
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <regex>
#include <string>
#include <vector>

#include "pg/dispatcher.hpp"
#include "sql/parse/foreign_messages.hpp"
#include "sql/parse/statement.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/schema_text/schema_rows.hpp"
#include "sql/schema_text/trigger_text.hpp"
#include "unit/pg/recorded.hpp"
#include "unit/pg/talk.hpp"

namespace ddb::pg::mark_comments {

namespace {

using Texts = std::vector<std::string>;

constexpr std::string_view expiry_spelling = "/* ddb expire after ", any_comment = "/* ";

/// They come from the source, so that a new mark is tried too.
Texts spellings_in(const std::string& path) {
  const std::string source = text_of_file("libshared/sql/" + path);
  const std::regex literal{R"re("[A-Z ]*(/\* [^"]*)")re"};
  Texts found;
  for (std::sregex_iterator at{source.begin(), source.end(), literal}, end; at != end; ++at) found.push_back((*at)[1]);
  return found;
}

/// All that change a fact wherever a stored text has them.
const Texts& stored_spellings() {
  static const Texts all = [] {
    Texts found = spellings_in("schema_text/marks.hpp");
    std::erase(found, any_comment);
    found.emplace_back(sql::placeholder_mark);
    found.emplace_back("/*ddb*/");  // sqlite_schema shows one for each mark, also for the source of a trigger
    return found;
  }();
  return all;
}

/// One for each mark but the expiry rule, and for each other comment with a meaning.
Texts lookalikes() {
  Texts all = spellings_in("schema_text/marks.hpp");
  std::erase(all, expiry_spelling);
  all.append_range(spellings_in("schema/legacy_alter.hpp"));
  all.push_back("/* " + std::string{sql::placeholder_mark});
  for (std::string& comment : all)
    if (!comment.ends_with("*/")) comment += "nocase */";
  return all;
}

Texts texts_of(sql::Session& session, std::string_view query) {
  struct Sink final : sql::RowSink {
    Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
    Result<void> row(std::span<const sql::ValueView> values) override {
      texts.emplace_back(std::get<std::string_view>(values[0]));
      return {};
    }
    Texts texts;
  } sink;
  REQUIRE(session.execute(query, {}, sink));
  return sink.texts;
}

Texts shown_texts(sql::Session& session) {
  Texts all = texts_of(session, "SELECT sql FROM sqlite_schema WHERE sql NOT NULL");
  all.append_range(texts_of(session, "SELECT sql FROM sqlite_temp_schema WHERE sql NOT NULL"));
  return all;
}

/// The tokens of all definitions, and each spelling of a mark in them. No reader can find more than that.
std::string stored_facts(sql::Session& session) {
  std::string facts;
  for (const std::string& text : shown_texts(session)) {
    for (const sql::Token& token : sql::tokenize(text)) facts.append(text, token.offset, token.size).append(" ");
    for (const std::string& mark : stored_spellings())
      for (size_t at = text.find(mark); at != std::string::npos; at = text.find(mark, at + 1)) facts.append(mark).append(" ");
    facts += '\n';
  }
  return facts;
}

// Each space is a gap between tokens.
// NOLINTBEGIN(bugprone-suspicious-missing-comma): long statements take several lines
const Texts in_sqlite{
    "CREATE TABLE n ( id INTEGER PRIMARY KEY AUTOINCREMENT , a INT DEFAULT ( 3 ) CHECK ( a > 0 ) , b AS ( a + 1 ) , UNIQUE ( a ) "
    ")",
    "CREATE TABLE n ( a TEXT , b INT , PRIMARY KEY ( a ) , CONSTRAINT k FOREIGN KEY ( b ) REFERENCES p ( id ) MATCH FULL ON "
    "DELETE "
    "SET NULL ) WITHOUT ROWID",
    "CREATE TEMP TABLE n ( a INT DEFAULT ( 3 ) , UNIQUE ( a COLLATE nocase ) )",
    "CREATE TABLE n AS SELECT `a` AS x FROM t",
    "CREATE VIRTUAL TABLE n USING fts5 ( body )",
    "CREATE UNIQUE INDEX n ON t ( `a` , b + 1 DESC ) WHERE a ISNULL",
    "CREATE INDEX n ON t ( [a] )",
    "CREATE VIEW IF NOT EXISTS n ( x ) AS SELECT a FROM t WHERE b GLOB 'x'",
    "CREATE TEMP VIEW n AS SELECT total ( a ) AS x FROM t NOT INDEXED",
    "CREATE TRIGGER n AFTER UPDATE ON t WHEN new.a > 1 BEGIN DELETE FROM p WHERE id IN ( SELECT a FROM t ) ; END",
    "CREATE TRIGGER \"n\ton\tt,\tinsert\" AFTER INSERT ON t BEGIN SELECT 1 ; END",
    "CREATE TEMP TRIGGER n BEFORE DELETE ON own BEGIN SELECT 1 ; END",
    "ALTER TABLE t ADD COLUMN c DEFAULT ( 3 ) CHECK ( c > 0 ) REFERENCES p",
    "ALTER TABLE t ADD CONSTRAINT c CHECK ( a NOTNULL ) ON CONFLICT FAIL",
    "ALTER TABLE t ADD FOREIGN KEY ( [b] ) REFERENCES p ( id )",
    "ALTER TABLE t ALTER COLUMN `a` SET DEFAULT ( 4 )",
    "ALTER TABLE t REBUILD ADD PRIMARY KEY ( a )",
    "ALTER TABLE t SET DEFINITION 'CREATE TABLE t ( a INT DEFAULT ( 5 ) , b INT )'",
    "ALTER TABLE t RENAME TO `n`"};
const Texts in_postgres{
    "CREATE TABLE n ( id serial PRIMARY KEY , a int DEFAULT ( 3 ) CHECK ( a / 2 > 0 ) , b int REFERENCES p , UNIQUE ( a ) )",
    "CREATE TEMP TABLE n ( a text DEFAULT E'\\'' , b text DEFAULT $$'$$ UNIQUE ON CONFLICT FAIL , c DEFAULT ( 3 ) )",
    "CREATE TABLE n ( a int ) PARTITION BY LIST ( a )",
    "CREATE INDEX n ON t ( ( a / 2 ) DESC NULLS LAST ) INCLUDE ( b )",
    "CREATE VIEW n AS SELECT a / 2 AS x FROM t",
    "CREATE MATERIALIZED VIEW n AS SELECT a FROM t",
    "CREATE SEQUENCE n CACHE 5",
    "CREATE SCHEMA n",
    "CREATE TYPE n AS ENUM ( 'a' )",
    "CREATE DOMAIN n AS int DEFAULT 3 CHECK ( VALUE > 0 )",
    "CREATE FUNCTION n ( offset int ) RETURNS int LANGUAGE sql AS 'SELECT\t1'",
    "CREATE TRIGGER n BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f ( )",
    "CREATE RULE n AS ON DELETE TO t DO ALSO ( DELETE FROM p ; DELETE FROM p WHERE id == 1 )",
    "CREATE POLICY n ON t USING ( a > 0 )",
    "ALTER TABLE t ADD COLUMN c int DEFAULT ( 3 ) CHECK ( c > 0 )"};
// NOLINTEND(bugprone-suspicious-missing-comma)

constexpr size_t all_gaps = SIZE_MAX;

/// A tab stands for a space that is no gap.
std::string with_comment(std::string_view definition, size_t gap, const std::string& comment) {
  std::string text;
  size_t number = 0;
  for (const char c : " " + std::string{definition} + " ") {
    text += c == '\t' ? ' ' : c;
    if (c == ' ' && (number++ == gap || gap == all_gaps)) text += comment + " ";
  }
  return text;
}

/// A database, with a client of each dialect.
class Clients {
 public:
  explicit Clients(bool is_screened = true) {
    for (const char* const create :
         {"CREATE TABLE p (id INTEGER PRIMARY KEY)", "CREATE TABLE t (a INT, b INT)", "CREATE VIEW v AS SELECT a FROM t"})
      REQUIRE(session_->execute(create));
    REQUIRE(does(talk_, "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'"));
    REQUIRE(does(talk_, "CREATE TEMP TABLE own (a int)"));
    REQUIRE(session_->execute("CREATE TEMP TABLE own (a INT)"));
    if (is_screened) session_->screen_comments();
  }

  // These return the facts after a definition, or its error, and take it back.
  std::string by_sqlite(const std::string& definition) {
    REQUIRE(session_->execute("BEGIN"));
    const auto done = session_->execute(definition);
    std::string facts = done ? stored_facts(*session_) : "E " + done.error().error.message;
    session_->rollback();
    return facts;
  }
  std::string by_postgres(const std::string& definition) {
    REQUIRE(does(talk_, "BEGIN"));
    std::string facts = rows(talk_, definition);
    if (facts.empty()) facts = stored_facts(talk_.backend->dispatcher().connection.session());
    REQUIRE(does(talk_, "ROLLBACK"));
    return facts;
  }

 private:
  Talk talk_;
  std::unique_ptr<sql::Session> session_ = talk_.memory.session();
};

using Define = std::function<std::string(const std::string&)>;

/// Tries each comment at all gaps at once, and all comments at each gap. Returns how many texts have changed a fact.
/// Some sources keep a space for each byte of a comment, so the harmless comment that they are compared with has the same length.
size_t count_changes(const Texts& definitions, const Define& define) {
  Texts comments = lookalikes();
  std::string joined;
  for (std::string& comment : comments) {
    joined += comment + " ";
    comment.resize(std::max<size_t>(comment.size(), 40), ' ');
  }
  const std::string before = define("");
  size_t changes = 0;
  for (const std::string& definition : definitions) {
    CAPTURE(definition);
    const auto try_at = [&](size_t gap, const Texts& tried, std::string harmless) {
      CAPTURE(gap);
      harmless.insert(2, tried.front().size() - harmless.size(), 'x');
      const std::string wanted = define(with_comment(definition, gap, harmless));
      for (const std::string& comment : tried) {
        const std::string got = define(with_comment(definition, gap, comment));
        if (got != wanted && ++changes < 5) MESSAGE(comment << " stores\n" << got << "instead of\n" << wanted);
      }
      return wanted;
    };
    const std::string facts = try_at(all_gaps, comments, "/*x*/");
    CHECK_MESSAGE((!facts.starts_with("E ") && facts != before), facts);
    try_at(all_gaps, {"-- " + joined + "\n"}, "-- x\n");
    try_at(all_gaps, {"/* a /* identity */ -- */\n"}, "/* a /* x */ -- */\n");
    for (size_t gap = 0; gap < static_cast<size_t>(std::ranges::count(definition, ' ')) + 2; ++gap)
      CHECK(!try_at(gap, {joined}, "/*x*/").starts_with("E "));
  }
  return changes;
}

/// The texts that sqlite_schema shows of objects with many marks.
Texts texts_with_marks() {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE DOMAIN years AS int CHECK (VALUE > 0);"
               "CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, a years, b text UNIQUE DEFERRABLE);"
               "ALTER TABLE t ADD CHECK (a / 2 > 1) NOT VALID; COMMENT ON TABLE t IS 'a /* primary */ $needs: one';"
               "CREATE VIEW v AS SELECT lower(b) FROM t;"
               "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';"
               "CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f(); ALTER TABLE t DISABLE TRIGGER g"));
  return shown_texts(*talk.memory.session());
}

struct Loaded {
  Texts texts;
  size_t warnings = 0;
};

/// Runs `head` and then the definitions as a client of a new database.
Loaded loaded(Texts head, const Texts& definitions) {
  test::MemoryGateway memory;
  const auto session = memory.session();
  session->screen_comments();
  head.append_range(definitions);
  Loaded out;
  for (const std::string& statement : head) {
    const auto done = session->execute(statement);
    REQUIRE_MESSAGE(done, statement);
    out.warnings += done->warnings.size();
  }
  out.texts = shown_texts(*session);
  for (const sql::SchemaRow& row : sql::schema_rows(*session->present_schema())) CHECK(!row.sql.value_or("").contains("/*ddb*/"));
  return out;
}

TEST_CASE("comments: none changes a stored fact in SQLite's dialect") {
  Clients clients;
  CHECK(count_changes(in_sqlite, std::bind_front(&Clients::by_sqlite, &clients)) == 0);
}

TEST_CASE("comments: none changes a stored fact for a PostgreSQL client, in either dialect") {
  Clients clients;
  CHECK(count_changes(in_postgres, std::bind_front(&Clients::by_postgres, &clients)) == 0);
  CHECK(count_changes(in_sqlite, std::bind_front(&Clients::by_postgres, &clients)) == 0);
}

TEST_CASE("comments: without the screen, the same test notices each of them") {
  Clients clients{false};
  CHECK(lookalikes().size() >= 50);
  for (const std::string& comment : lookalikes()) {
    const auto differs = [&](const std::string& definition) {
      return clients.by_sqlite(with_comment(definition, all_gaps, comment)) !=
             clients.by_sqlite(with_comment(definition, all_gaps, "/*x*/"));
    };
    CHECK_MESSAGE(std::ranges::any_of(in_sqlite, differs), comment);
  }
}

TEST_CASE("comments: a client keeps its words, hears of the change, and may write the expiry rule") {
  const Loaded plain = loaded({}, {"CREATE TABLE t (a /* primary */ DEFAULT '/* primary */' /* primary key */)"});
  CHECK(plain.texts == Texts{"CREATE TABLE t (a /*\tprimary */ DEFAULT '/* primary */' /* primary key */)"});
  CHECK(plain.warnings == 1);
  CHECK(loaded({}, plain.texts).warnings == 0);
  const Texts expiring{"CREATE TABLE t (at /* ddb expire after 30 days */ TEXT)"};
  CHECK(loaded({}, expiring).texts == expiring);
}

TEST_CASE("comments: marks return with their seals, and without them in a dump, a feed or after the PRAGMA") {
  const Texts sealed = texts_with_marks();
  Texts unsealed;
  for (const std::string& text : sealed) {
    CHECK(sql::with_seals(text) == text);
    unsealed.push_back(sql::without_seals(text));
  }
  const auto keeps_all = [&](const Texts& head, const Texts& definitions) {
    const Loaded result = loaded(head, definitions);
    return result.texts == sealed && result.warnings == 0;
  };
  const std::string keys_off = "PRAGMA foreign_keys=OFF;";
  CHECK(keeps_all({}, sealed));
  CHECK(keeps_all({"PRAGMA unsealed_marks = OFF"}, sealed));
  CHECK(keeps_all({"PRAGMA unsealed_marks = ON"}, unsealed));
  CHECK(keeps_all({keys_off, "\nBEGIN TRANSACTION;"}, unsealed));
  CHECK(keeps_all({keys_off, "BEGIN TRANSACTION;", "ROLLBACK", "BEGIN TRANSACTION;"}, unsealed));
  CHECK(keeps_all({keys_off, "BEGIN TRANSACTION;", "SAVEPOINT s", "ROLLBACK TO s"}, unsealed));
  CHECK(keeps_all({"-- resolved\n" + keys_off, "PRAGMA ignore_check_constraints=ON;", "BEGIN IMMEDIATE;"}, unsealed));

  CHECK(loaded({}, unsealed).warnings == unsealed.size());
  for (const Texts& head :
       {Texts{keys_off}, Texts{"BEGIN TRANSACTION"}, Texts{keys_off, "BEGIN"}, Texts{keys_off, "SELECT 1", "BEGIN TRANSACTION"},
        Texts{keys_off, "BEGIN TRANSACTION", "ROLLBACK"}, Texts{keys_off, "BEGIN TRANSACTION", "COMMIT", "BEGIN TRANSACTION"},
        Texts{keys_off, "BEGIN TRANSACTION", "ROLLBACK", "SELECT 1", "BEGIN IMMEDIATE"},
        Texts{keys_off, "BEGIN TRANSACTION", "ROLLBACK", "SAVEPOINT s"},
        Texts{"PRAGMA unsealed_marks = OFF", keys_off, "BEGIN TRANSACTION"},
        Texts{"PRAGMA unsealed_marks = ON", "PRAGMA unsealed_marks = auto"}})
    CHECK(loaded(head, {"CREATE TABLE t (/* pg types */ a)"}).texts == Texts{"CREATE TABLE t (/*\tpg types */ a)"});
}

TEST_CASE("comments: a session that is screened after its PRAGMA, as a resumed one is, knows the head of a dump") {
  test::MemoryGateway memory;
  const auto session = memory.session();
  REQUIRE(session->execute("PRAGMA foreign_keys=OFF"));
  session->screen_comments();
  REQUIRE(session->execute("BEGIN TRANSACTION"));
  REQUIRE(session->execute("CREATE TABLE t (/* pg types */ a)"));
  CHECK(shown_texts(*session) == Texts{"CREATE TABLE t (/*ddb*//* pg types */ a)"});
}

TEST_CASE("comments: a dump ends with a transaction that an error has ended") {
  test::MemoryGateway memory;
  const auto session = memory.session();
  session->screen_comments();
  for (const char* const statement : {"CREATE TABLE u (a PRIMARY KEY)", "PRAGMA foreign_keys=OFF", "BEGIN TRANSACTION"})
    REQUIRE(session->execute(statement));
  REQUIRE(!session->execute("INSERT OR ROLLBACK INTO u VALUES (1), (1)"));
  for (const char* const statement : {"SELECT 1", "SAVEPOINT s", "DROP TABLE u", "CREATE TABLE t (/* pg types */ a)"})
    REQUIRE(session->execute(statement));
  CHECK(shown_texts(*session) == Texts{"CREATE TABLE t (/*\tpg types */ a)"});
}

TEST_CASE("comments: only an earlier shell begins a load without seals") {
  for (const std::string_view first :
       {"PRAGMA foreign_keys = OFF", "PRAGMA foreign_keys=OFF;", "-- a\nPRAGMA foreign_keys=OFF;"}) {
    CHECK(sql::begins_unsealed_load(first, true));
    CHECK(!sql::begins_unsealed_load(sql::as_sealing_client(first), true));
  }
  CHECK(sql::begins_unsealed_load("PRAGMA foreign_keys=OFF;", false));
  CHECK(!sql::begins_unsealed_load("PRAGMA foreign_keys = OFF", false));
  CHECK(!sql::begins_unsealed_load("SELECT 'PRAGMA foreign_keys=OFF'", true));
}

TEST_CASE("comments: none makes a query obey the policies for UPDATE") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE t (a int); INSERT INTO t VALUES (1); ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE ROLE ada;"
               "CREATE POLICY sees ON t FOR SELECT USING (true); GRANT ALL ON t TO ada"));
  REQUIRE(does(talk, "SET ROLE ada"));
  // PostgreSQL refuses this comparison, so the statement runs with its own text.
  CHECK(rows(talk, "SELECT a FROM t /* locked */ WHERE (SELECT 1, 2) = (1, 2)") == "1");
  CHECK(rows(talk, "SELECT a FROM t /*ddb*//* locked */ WHERE (SELECT 1, 2) = (1, 2)") == "");
}

}  // namespace

}  // namespace ddb::pg::mark_comments
