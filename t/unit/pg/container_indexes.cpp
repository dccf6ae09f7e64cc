// GIN indexes on jsonb and arrays: they are used, and the answers are those of a table without them.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "env/random.hpp"
#include "pg/routine/library.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/row/container_tokens.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// Few different scalars, in several spellings, so that values often contain each other.
struct Containers {
  std::string pick(std::initializer_list<const char*> choices) { return choices.begin()[random.below(choices.size())]; }
  std::string list(const std::function<std::string()>& item) {
    std::string items;
    for (uint64_t count = random.below(4); count > 0; --count) items += (items.empty() ? "" : ",") + item();
    return items;
  }
  std::string word() { return pick({R"("a")", R"("b")", R"("a,b")", R"("")", R"("null")", R"("{\" \\")", R"("é")"}); }
  std::string json(int depth) {
    switch (random.below(depth == 0 ? 2 : 6)) {
      case 0: return word();
      case 1: return pick({"1", "1.0", "10e-1", "0", "-0.0", "[1e400]", "true", "null", R"("\u0061")"});
      case 2: return "[" + list([&] { return json(depth - 1); }) + "]";
      default:
        return "{" + list([&] {
                 const std::string key = word();
                 return key + ":" + json(depth - 1);
               }) +
               "}";
    }
  }
  std::string array() {
    if (random.below(10) == 0) return pick({"{{a,b},{c,NULL}}", "[0:1]={a,c}"});
    return "{" + list([&] { return random.below(3) > 0 ? word() : pick({"a", " c ", "NULL"}); }) + "}";
  }

  Random random{1};
};

/// The rows and index entries that the gateway has read.
int rows_read_by(Talk& talk, const std::string& statement) {
  std::string total = rows(talk, "EXPLAIN ANALYZE " + statement);
  REQUIRE_MESSAGE(total.contains("total|"), total);
  total.erase(0, total.rfind("total|"));
  for (int column = 0; column < 6; ++column) total.erase(0, total.find('|') + 1);
  return std::stoi(total);
}

}  // namespace

TEST_CASE("gin: conditions on jsonb and arrays read few rows") {
  share_functions();
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (id int PRIMARY KEY, doc jsonb, paths jsonb, tags varchar(9)[], ids int[])"));
  REQUIRE(does(talk,
               "INSERT INTO t SELECT g, jsonb_build_object('all', true, 'k' || g, 1, 'in', jsonb_build_array(g)), "
               "jsonb_build_object('n', g), ARRAY['all', 't' || g], ARRAY[g] FROM generate_series(1, 400) g"));
  for (const char* const key : {"doc", "paths jsonb_path_ops", "tags", "ids", "(doc -> 'in')"})
    REQUIRE(does(talk, fmt::format("CREATE INDEX ON t USING gin ({})", key)));
  CHECK(sql::level_of(*talk.memory.catalog->schema()).number == 10);
  CHECK(rows(talk, "SELECT count(*) FROM pg_indexes WHERE indexdef LIKE '%ops%'") == "1");
  for (const std::string condition :
       {R"(doc @> '{"all": true, "in": [7.0]}')", "jsonb_build_object('k7', 1) <@ t.doc", "doc ? 'k7'", "doc ?| '{k7,none}'",
        "doc ?& ARRAY['all', 'k7']", R"(paths @> '{"n": 7}')", "doc -> 'in' @> '7'", "tags @> ARRAY['all', 't7']::varchar[]",
        "'{t7,none}' && tags", "ids <@ '{7,-1}'", "ARRAY[7] @> ids", "ids && ARRAY[7] AND id > 2", "paths ? 'n' AND ids @> '{7}'",
        "ids @> '{7}' OR doc ? 'none'"}) {
    CAPTURE(condition);
    CHECK(rows(talk, "SELECT id FROM t WHERE " + condition) == "7");
    CHECK(rows_read_by(talk, "SELECT id FROM t WHERE " + condition) < 200);
  }
  REQUIRE(does(talk, "PREPARE find AS SELECT id FROM t WHERE doc @> $1"));
  CHECK(rows(talk, R"(EXECUTE find('{"k9": 1}'))") == "9");
  CHECK(talk.ask(parse("", "EXPLAIN SELECT id FROM t WHERE doc @> $1") + bound("", "", {"{}"}) + execute("") + sync_point())
            .contains("t_doc_idx"));
  CHECK(rows(talk, "EXPLAIN (COSTS OFF) EXECUTE find('[1]')").contains("t_doc_idx"));
  CHECK(
      talk.ask(parse("", "EXPLAIN EXECUTE find('[1]')") + bound("", "", {}) + execute("") + sync_point()).contains("t_doc_idx"));
  CHECK(rows_read_by(talk, R"(EXECUTE find('{"k9": 1}'))") == 2);
  CHECK(rows(talk, "EXPLAIN EXECUTE lost").contains("26000"));
  CHECK(rows(talk, "EXPLAIN EXECUTE find(1, 2)").contains("42601"));
  CHECK(rows(talk, "SELECT sum(id) FROM t WHERE doc ? 'all'") == "80200");
  CHECK(rows(talk, "SELECT id FROM t WHERE doc ? 'all' ORDER BY id LIMIT 3 OFFSET 63") == "64 65 66");
  CHECK(rows(talk, "SELECT id FROM t WHERE doc ? 'all' ORDER BY id DESC LIMIT 2") == "400 399");
  CHECK(rows_read_by(talk, "SELECT id FROM t WHERE doc ? 'all' LIMIT 5") < 400);
  CHECK(rows(talk, "EXECUTE find(NULL)").empty());
  CHECK(rows_read_by(talk, "DELETE FROM t WHERE ids @> '{9}'") < 10);
  CHECK(does(talk, "INSERT INTO t (id, doc) VALUES (0, jsonb_build_object('long', repeat('x', 100000)))"));
  CHECK(rows(talk, "SELECT id FROM t WHERE doc @> jsonb_build_object('long', repeat('x', 100000))") == "0");
}

TEST_CASE("gin: seeded conditions on jsonb and arrays find the same rows with and without indexes, while rows change") {
  Talk talk;
  Containers make;
  const auto both = [&](const std::string& before, const std::string& after) {
    CAPTURE(after);
    const std::string answer = rows(talk, before + " plain " + after);
    REQUIRE_MESSAGE(!answer.starts_with("E "), answer);
    REQUIRE(rows(talk, before + " fast " + after) == answer);
    return answer.empty() ? 0 : 1;
  };
  both("CREATE TABLE", "(id int PRIMARY KEY, doc jsonb, paths jsonb, tags text[])");
  for (const char* const key : {"doc", "paths jsonb_path_ops", "tags"})
    REQUIRE(does(talk, fmt::format("CREATE INDEX ON fast USING gin ({})", key)));
  both("INSERT INTO", "(id) SELECT generate_series(0, 30)");
  int found = 0;
  for (int round = 0; round < 60; ++round) {
    const std::string stored = make.json(2), json = make.json(1 + round % 2), array = make.array();
    both("UPDATE", fmt::format("SET doc = '{0}', paths = '{0}', tags = '{1}' WHERE id = {2}", stored, make.array(), round % 30));
    const auto ask = [&](std::string_view left, const std::string& value) {
      found += both("SELECT id FROM", fmt::format("WHERE {} '{}' ORDER BY id", left, value));
    };
    for (const char* const left : {"doc @>", "paths @>", "doc <@", "NOT doc @>"}) ask(left, json);
    for (const char* const left : {"tags @>", "tags <@", "tags &&", "doc ?|", "doc ?&"}) ask(left, array);
    ask("doc ?", make.pick({"a", "a,b", "", "null", "{\" \\", "é"}));
  }
  CHECK(found > 300);
}

TEST_CASE("gin: a sorted index of an earlier release stays one, and no search relies on it") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (id int PRIMARY KEY, doc jsonb); CREATE INDEX i ON t USING gin (doc jsonb_path_ops)"));
  sql::SchemaStore store{talk.memory.meta};
  const auto before = store.load();
  sql::Schema after = before->schema;
  sql::Table& table = after.tables.edit(after.find_table("t")->id);
  table.version = ++after.version;
  table.indexes.back().tokens = sql::Tokens::none;
  REQUIRE(store.save(*before, after, {}));
  talk.memory.catalog->look_soon();
  REQUIRE(talk.memory.catalog->tick());

  REQUIRE(does(talk, "INSERT INTO t VALUES (1, '[1, 2]'), (2, '[3]')"));
  for (const char* const change : {"ALTER TABLE t ADD n int", "ALTER TABLE t RENAME n TO m", "REINDEX TABLE t",
                                   "ALTER INDEX i RENAME TO j", "ALTER TABLE t ALTER m TYPE text"}) {
    CAPTURE(change);
    REQUIRE(does(talk, change));
    CHECK(rows(talk, "SELECT id FROM t WHERE doc @> '[2]'") == "1");
    CHECK(rows(talk, "PRAGMA integrity_check") == "ok");
  }
}

TEST_CASE("gin: the tokens of jsonb and arrays are those on disk") {
  const sql::JsonTokens json = sql::json_tokens(R"({"a": [1.5, "b", {"c": null}]})");
  CHECK(fmt::format("{} {}", fmt::join(json.values, " "), fmt::join(json.keys, " ")) == "fb37b487 d74a703c 2fa5eb24 c1d04330");
  CHECK(fmt::format("{}", fmt::join(sql::array_tokens(R"({a,"1234 56789",NULL})"), " ")) == "c1d04330 e3069283 00000000");
}
