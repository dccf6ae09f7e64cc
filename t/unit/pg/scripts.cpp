// Scripts whose statements depend on each other, in scripts/. Each line is a statement, and the indented one below it is PostgreSQL 15's answer:
// its rows and its tag, or the SQLSTATE of its error. Without one, any answer but an error will do.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <fstream>
#include <sstream>
#include <string>

#include "sql/parse/head.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

std::string outcome_of(Talk& talk, const std::string& statement) {
  std::istringstream said{talk.sql(statement)};
  std::string out;
  for (std::string line; std::getline(said, line);) {
    if (line.starts_with("E ")) return "ERROR " + line.substr(2, 5);
    if (line == "D") out += "; ";
    if (line.starts_with("D ")) out += line.substr(2) + "; ";
    if (line.starts_with("C ")) out += line.substr(2);
  }
  return out;
}

/// Definitions that must change no answer of a script.
struct Bystanders {
  std::string_view first = {};       // runs before the script
  std::string_view each_table = {};  // runs behind each CREATE TABLE, whose table is {0}
};

void add_bystanders(Talk& talk, const std::string& statement, const Bystanders& bystanders) {
  const sql::Head head = sql::parse_statement(statement).head;
  if (head.tag == "CREATE TABLE" && !head.temporary)
    REQUIRE(does(talk, fmt::format(fmt::runtime(bystanders.each_table), head.object.back())));
}

void run_script(const std::string& name, const Bystanders& bystanders = {}) {
  Talk talk;
  if (!bystanders.first.empty()) REQUIRE(does(talk, bystanders.first));
  std::ifstream file{"t/unit/pg/scripts/" + name + ".txt"};
  size_t answers = 0;
  for (std::string statement; std::getline(file, statement);) {
    if (statement.empty() || statement.starts_with("--")) continue;
    CAPTURE(statement);
    std::string answer;
    if (file.peek() == ' ' && std::getline(file >> std::ws, answer)) CHECK(outcome_of(talk, statement) == answer);
    else REQUIRE(does(talk, statement));
    if (answer.empty() && !bystanders.each_table.empty()) add_bystanders(talk, statement, bystanders);
    answers += answer.empty() ? 0 : 1;
  }
  CHECK(answers > 0);
}

}  // namespace

TEST_CASE("script: policies choose and check rows, and no error tells of a hidden one (SE13, SE14)") { run_script("policies"); }
TEST_CASE("script: subqueries in RETURNING see the rows as they were") { run_script("returning"); }
TEST_CASE("script: functions are called where and as often as PostgreSQL calls them (RT1)") { run_script("calls"); }
TEST_CASE("script: a STABLE function sees no write of its statement (RT1)") { run_script("stable"); }
TEST_CASE("script: triggers run for every writer, in PostgreSQL's order (RT2, RT3)") { run_script("triggers"); }
TEST_CASE("script: functions write in RETURNING, DO UPDATE and rules, and define beside a query (RT1, RT2)") {
  run_script("within");
}
TEST_CASE("script: the joins of an UPDATE, and the row that an upsert proposes") { run_script("change-sources"); }
TEST_CASE("script: numerics in ranges and records keep their zeros") { run_script("zeros"); }
TEST_CASE("script: effects in an upsert happen once") { run_script("effects"); }
TEST_CASE("script: an error has its SQLSTATE and fields, whatever its message quotes") { run_script("errors"); }
TEST_CASE("script: arrays of regclass and its like") { run_script("object-arrays"); }
TEST_CASE("script: a row that changes its partition fires the triggers of DELETE and INSERT") { run_script("moved-rows"); }
TEST_CASE("script: roles and rights in transactions, and what an owner lacks (SE19)") { run_script("roles"); }
TEST_CASE("script: partitions that are nested, by hash, by expressions or temporary") { run_script("partitions"); }
TEST_CASE("script: triggers, rights and policies of partitions, and triggers around views") { run_script("partition-triggers"); }
TEST_CASE("script: named arguments, records from JSON, paths, multiranges and lexemes") { run_script("built-ins"); }
TEST_CASE("script: scalars: patterns, zones, styles, settings, numbers and addresses") { run_script("scalars"); }
TEST_CASE("script: changes of views: CHECK OPTION, ON CONFLICT, DEFAULTs and rules") { run_script("view-changes"); }
TEST_CASE("script: changes of views have the owner's rights, and barriers hide rows (SE14)") { run_script("view-rights"); }
TEST_CASE("script: a locale, and collations of users") { run_script("collations"); }
TEST_CASE("script: cursors go backwards, and name rows to change") { run_script("cursors"); }
TEST_CASE("script: ON COMMIT follows its table through renames, drops and savepoints") { run_script("on-commit"); }
TEST_CASE("script: functions that return tables, inlined and called") {
  run_script("inlined-tables");
  run_script("inlined-tables", {.first = "SET ddb.inline_functions = off"});
}
TEST_CASE("script: single elements of PL/pgSQL's arrays") { run_script("array-elements"); }
TEST_CASE("script: outer joins of subqueries") {
  run_script("full-joins");
  run_script("full-joins", {.first = "SET ddb.batches = force"});
}
TEST_CASE("script: CREATE OPERATOR") { run_script("operators"); }
TEST_CASE("script: CREATE AGGREGATE") { run_script("aggregates"); }
TEST_CASE("script: GRANT and REVOKE of EXECUTE") { run_script("execute"); }
TEST_CASE("script: what depends on functions, domains, row types, sequences and partitions") { run_script("dependents"); }
TEST_CASE("script: a new overload takes no call from the definitions before it") { run_script("overloads"); }
TEST_CASE("script: objects keep their comments through every change") { run_script("object-comments"); }
TEST_CASE("script: names and texts that look like the marks of definitions are none") { run_script("descriptors"); }
TEST_CASE("script: no name changes the kind or the schema of an object") { run_script("object-identities"); }
TEST_CASE("script: the sequence of a key keeps its name through renames") { run_script("key-sequences"); }
TEST_CASE("script: a TRUNCATE in a function needs that privilege, and no other") { run_script("nested-truncate"); }
TEST_CASE("script: keys compare values, and rows keep their texts") { run_script("typed-keys"); }
TEST_CASE("script: an outer join tells a row of NULLs from none") { run_script("whole-rows"); }
TEST_CASE("script: the search path of a caller does not change a domain or a condition") { run_script("bound-calls"); }
TEST_CASE("script: ALTER of constraints, functions, triggers, types and domains") { run_script("alter"); }
TEST_CASE("script: commands, and definitions of types and routines") { run_script("commands"); }
TEST_CASE("script: tables, indexes and sequences mean what their trees say") { run_script("tables"); }
TEST_CASE("script: regular expressions and SIMILAR TO") { run_script("patterns"); }
TEST_CASE("script: catalogs and calls for servers of APIs, and hashes") { run_script("tools"); }
TEST_CASE("script: hstore, and CREATE and DROP EXTENSION") { run_script("hstore"); }
TEST_CASE("script: stored expressions compute what queries do, USING reads the old row, and a view's * is fixed") {
  run_script("expressions");
}
TEST_CASE("script: bounds and equal elements of arrays, signs of zones, and functions that call each other") {
  run_script("arrays");
}
TEST_CASE("script: NULLS NOT DISTINCT, xmax, default partitions, names of constraints, domains and refusals") {
  run_script("keys");
}
TEST_CASE("script: values at the edges of aggregates, LIMIT, numerics, times, arrays and JSON") { run_script("edges"); }
TEST_CASE("script: nested arrays, NULLs and stored forms of domains") { run_script("domain-values"); }
TEST_CASE("script: ON CONFLICT finds an index by its expressions and conditions") { run_script("conflict-targets"); }
TEST_CASE("script: under the collation C only the letters of ASCII have a case") { run_script("ascii-case"); }
TEST_CASE("script: infinite numerics") { run_script("infinity"); }
TEST_CASE("script: records without named columns") { run_script("records"); }
TEST_CASE("script: passwords, keyed hashes and random bytes") { run_script("crypto"); }
TEST_CASE("script: parameters beside columns without affinity") { run_script("affinities"); }
TEST_CASE("script: guards, collations and repeated operands") { run_script("operands"); }
TEST_CASE("script: effects, locks and parts of WITH come from the tree") { run_script("statement-effects"); }
TEST_CASE("script: a query means the same in a view, and its clauses agree on their values") { run_script("clauses"); }
TEST_CASE("script: computed names of sequences, regclass columns and temporary serials") { run_script("computed-names"); }
TEST_CASE("script: sequences and keys follow new types, names and schemas") { run_script("moved-sequences"); }
TEST_CASE("script: rules, partitions, namesakes and triggers where they meet") { run_script("met-features"); }
TEST_CASE("script: triggers and rules of views know the types of their columns") { run_script("view-triggers"); }
TEST_CASE("script: stored names in bodies, and what orders a dump") { run_script("dump-order"); }
TEST_CASE("script: ctid") { run_script("ctid"); }
TEST_CASE("script: ltree") { run_script("ltree"); }
TEST_CASE("script: money") { run_script("money"); }
TEST_CASE("script: geometric values") { run_script("shapes"); }
TEST_CASE("script: years before 1 and after 9999 sort, compare and are shown as others") { run_script("years"); }
TEST_CASE("script: fields of intervals, and lengths of the elements of arrays") { run_script("modifiers"); }
TEST_CASE("script: text search in other languages, unaccent, and arrays of citext") { run_script("languages"); }
TEST_CASE("script: identity columns, and sequences that count down or are renamed") { run_script("identities"); }
TEST_CASE("script: EXCLUDE and MATCH FULL") { run_script("exclusions"); }
TEST_CASE("script: relations that are temporary, have no columns, or have names that differ only in case") {
  run_script("relations");
}
TEST_CASE("script: temporary relations hide stored ones only from names without a schema") { run_script("shadows"); }
TEST_CASE("script: long and qualified names, and ddb.strict") { run_script("strict"); }
TEST_CASE("script: transition tables, TRUNCATE triggers and WHEN (RT3)") { run_script("transitions"); }
TEST_CASE("script: DROP, ALTER and TRUNCATE take names exactly") { run_script("targets"); }
TEST_CASE("script: comments in definitions") { run_script("comments"); }
TEST_CASE("script: changes through views") { run_script("views"); }
TEST_CASE("script: prepared statements follow definitions") { run_script("prepared"); }
TEST_CASE("script: volatile functions") { run_script("volatility"); }
TEST_CASE("script: AFTER triggers of the parts of a WITH") { run_script("parts"); }
TEST_CASE("script: a statement reads one snapshot (SN1, SN2, SN3)") { run_script("snapshot"); }
TEST_CASE("script: arrays, records and times with zones sort by their values") { run_script("orders"); }
TEST_CASE("script: answers that SQLite's own rules, or its version, would change") { run_script("dialect"); }
TEST_CASE("script: triggers behind a query, and conditions of SKIP LOCKED") { run_script("late"); }
TEST_CASE("script: numerics in records") { run_script("digits"); }
TEST_CASE("script: citext") { run_script("citext"); }
TEST_CASE("script: columns of bit strings") { run_script("bits"); }
TEST_CASE("script: fields of intervals, qualified columns in indexes, and pg_proc") { run_script("definitions"); }

TEST_CASE("script: policies that hide nothing, and triggers that do nothing, change no answer (SN1, SN2, SN3)") {
  constexpr Bystanders all[]{
      {.each_table = "CREATE POLICY everyone ON {0} USING (true)"},
      {.each_table = "ALTER TABLE {0} ENABLE ROW LEVEL SECURITY"},
      {.first = "CREATE ROLE clerk; GRANT ALL ON SCHEMA public TO clerk; SET ROLE clerk",
       .each_table = "ALTER TABLE {0} ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; "
                     "CREATE POLICY everyone ON {0} USING (current_user = 'clerk')"},
      {.first = "CREATE FUNCTION idle() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$",
       .each_table = "CREATE TRIGGER idle AFTER INSERT OR UPDATE OR DELETE ON {0} FOR EACH ROW EXECUTE FUNCTION idle()"}};
  for (const Bystanders& bystanders : all)
    for (const std::string name : {"snapshot", "returning", "parts", "effects"}) {
      CAPTURE(bystanders.each_table);
      run_script(name, bystanders);
    }
  // RETURNING refuses to read its table by a column that such a trigger may set.
  constexpr Bystanders before_rows{
      .first =
          "CREATE FUNCTION idle() RETURNS trigger LANGUAGE plpgsql AS "
          "$$ BEGIN IF tg_op = 'DELETE' THEN RETURN old; END IF; RETURN new; END $$",
      .each_table = "CREATE TRIGGER idle BEFORE INSERT OR UPDATE OR DELETE ON {0} FOR EACH ROW EXECUTE FUNCTION idle()"};
  for (const std::string name : {"snapshot", "parts", "effects"}) run_script(name, before_rows);
}
TEST_CASE("script: a policy is no trigger, and a rule counts only where it fires and reads") { run_script("stored-as-triggers"); }

TEST_CASE("crypt refuses a salt that would hold up the gateway") {
  Talk talk;
  for (const std::string kind : {"'bf', 15", "'xdes', 16777215", "'sha512crypt', 1000001"})
    CHECK(outcome_of(talk, "SELECT crypt('x', gen_salt(" + kind + "))") == "ERROR 54000");
}

TEST_CASE("a column of an unknown type keeps its values") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (a postal_code, b fingerprint, c tinyint); INSERT INTO t VALUES ('007', '1e3', '07')"));
  CHECK(rows(talk, "SELECT * FROM t") == "007|1e3|7");
}

TEST_CASE("every rowid has a ctid that finds its row, and is still a number if asked") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (id bigserial PRIMARY KEY); INSERT INTO t VALUES (-1), (65538), (9223372036854775807)"));
  CHECK(rows(talk, "SELECT count(*) FROM t WHERE ctid::text::tid = ctid") == "3");
  CHECK(rows(talk, "SELECT ctid, ctid::bigint FROM t WHERE ctid = 65538") == "(1,2)|65538");
}

TEST_CASE("a table may have a column of its own row type") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (n numeric); ALTER TABLE t ADD COLUMN own t; INSERT INTO t VALUES (1.50)"));
  CHECK(does(talk, "SELECT DISTINCT t, own, to_json(own) FROM t ORDER BY own"));
}

TEST_CASE("ranges add up bigints, and cut by a LIMIT that may be NULL") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (k int PRIMARY KEY, g int NOT NULL, v bigint)"));
  CHECK(talk.sql("EXPLAIN ROUTE SELECT g, sum(v) FROM t GROUP BY g HAVING sum(v) > 1 ORDER BY 2").contains("totals"));
  CHECK(talk.sql("EXPLAIN ROUTE SELECT g, avg(v), avg(k) FROM t GROUP BY g").contains("totals"));
  const std::string sorted = parse("", "EXPLAIN ROUTE SELECT k FROM t ORDER BY g LIMIT $1 OFFSET $2");
  CHECK(talk.ask(sorted + bound("", "", {"2", "1"}) + execute("") + sync_point()).contains("; limit"));
}

TEST_CASE("columns of release 0.3.0, whose keys compare bytes, have one text for each range and record") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TYPE price AS (amount numeric, span numrange)"));
  const auto native = sql::Session::open(talk.memory.kv, *talk.memory.catalog, {});
  REQUIRE((*native)->execute(R"(CREATE TABLE t (r numrange UNIQUE, rs _numrange, p record_text "price"))"));
  const char* const insert = R"x(INSERT INTO t VALUES (numrange(1.50, 2), '{"[1.0,2)"}', '(1.50,"[1.0,2)")') RETURNING *)x";
  CHECK(rows(talk, insert) == R"x([1.5,2)|{"[1,2)"}|(1.5,"[1,2)"))x");
  CHECK(outcome_of(talk, "INSERT INTO t VALUES ('[1.500,2.0)')") == "ERROR 23505");
  CHECK(rows(talk, "DELETE FROM t WHERE r = '[1.50,2)' RETURNING r") == "[1.5,2)");
  REQUIRE(does(talk, "ALTER TABLE t ALTER r TYPE numrange, ALTER rs TYPE numrange[], ALTER p TYPE price"));
  CHECK(rows(talk, insert) == R"x([1.50,2)|{"[1.0,2)"}|(1.50,"[1.0,2)"))x");
  CHECK(outcome_of(talk, "INSERT INTO t VALUES ('[1.500,2.0)')") == "ERROR 23505");
}

TEST_CASE("a RANGE refuses numerics that a double cannot tell apart") {
  Talk talk;
  CHECK(outcome_of(talk, "SELECT count(*) OVER (ORDER BY n RANGE 1 PRECEDING) FROM (VALUES (1e19), (1e19 + 5)) v (n)") ==
        "ERROR 0A000");
}

TEST_CASE("date_trunc() gives the same whether it cuts the text or asks the calendar") {
  Talk talk;
  CHECK(rows(talk,
             "SELECT count(*), count(*) FILTER (WHERE date_trunc(u, t) <> date_trunc(upper(u), t)) "
             "FROM generate_series(timestamp '0999-01-01', '1002-01-01', '25 hours 0.25 seconds') t, "
             "unnest('{day,month,year}'::text[]) u") == "3156|0");
}
TEST_CASE("script: a domain holds wherever its type stands") { run_script("domains"); }
TEST_CASE("script: a DEFAULT means what it does in an INSERT") { run_script("defaults"); }
TEST_CASE("script: DISABLE TRIGGER of one trigger") { run_script("disabled-triggers"); }
TEST_CASE("script: a word in a stored definition means what its place says") { run_script("keyword-names"); }
TEST_CASE("script: a name that spells a keyword begins no clause") { run_script("clause-words"); }
TEST_CASE("script: a name that spells a keyword or a relation is neither, in SQLite's dialect") { run_script("dialect-words"); }
TEST_CASE("script: domains, defaults and serial keys are lenient without ddb.strict") { run_script("lenient"); }
TEST_CASE("script: MERGE") { run_script("merge"); }
TEST_CASE("script: recursions, frames, samples, parts of values and xmin") { run_script("query-forms"); }
TEST_CASE("script: each statement of the grammar has PostgreSQL's tag, or is refused by name") { run_script("statements"); }
TEST_CASE("script: ALTER of temporary tables, and temporary sequences") { run_script("temporaries"); }
TEST_CASE("script: COMMIT in procedures, and BEGIN ATOMIC") { run_script("procedures"); }
TEST_CASE("script: NOT VALID, tables of types, and changes of sequences") { run_script("table-forms"); }
