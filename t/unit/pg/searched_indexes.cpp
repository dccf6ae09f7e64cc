// Indexes on networks, ranges, similar texts, parts of a table and partition keys: they are used, and change no answer.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "codec/archive.hpp"
#include "env/random.hpp"
#include "pg/routine/library.hpp"
#include "sql/catalog/schema_level.hpp"
#include "unit/pg/talk.hpp"
#include "unit/support/setting.hpp"

namespace ddb::pg::searched_index_tests {

/// A figure of the last row of EXPLAIN ANALYZE.
int figure(Talk& talk, const std::string& name, const std::string& statement) {
  const std::string plan = talk.sql("EXPLAIN (ANALYZE, FORMAT JSON) " + statement), key = '"' + name + "\": ";
  REQUIRE_MESSAGE(plan.contains(key), plan);
  return std::stoi(plan.substr(plan.find(key) + key.size()));
}

void check_is_searched(Talk& talk, const std::string& query, const std::string& answer, int examined_max = 30) {
  CAPTURE(query);
  CHECK(rows(talk, query) == answer);
  CHECK(figure(talk, "examined", query) <= examined_max);
  CHECK(figure(talk, "trips", query) <= 8);
}

class Operands {
 public:
  explicit Operands(uint64_t seed) : random_{seed} {}

  std::string pick(std::initializer_list<const char*> choices) { return choices.begin()[random_.below(choices.size())]; }
  std::string network() {
    if (random_.one_in(4))
      return fmt::format("{}/{}", pick({"::", "::1", "2001:db8::7", "::ffff:10.0.0.1"}), pick({"0", "32", "127", "128"}));
    const std::string host = pick({"10.0.0.0", "10.0.0.1", "10.0.1.7", "10.128.0.0", "0.0.0.0", "255.255.255.255"});
    return host + "/" + pick({"0", "1", "8", "9", "23", "24", "31", "32"});
  }
  std::string element(std::string_view type) {
    if (type == "int8")
      return pick({"0", "1", "-1", "7", "8", "1000", "9007199254740993", "9007199254740992", "-9000000000000000000"});
    if (type == "numeric")
      return pick({"0", "0.00", "1.5", "1.50", "-1.5", "1e-30", "2", "1e400", "-1e400", "0.1000000000000000000001", "0.1"});
    const std::string day = pick({"2024-01-31", "2024-02-01", "1969-12-31", "1970-01-01", "0001-01-01", "12345-01-01"});
    if (random_.one_in(6)) return pick({"infinity", "-infinity", "0044-03-15 BC"});
    return type == "date" ? day : day + pick({" 00:00:00", " 23:59:59.5", " 23:59:59.75", " 10:00:00+02"});
  }
  /// An expression.
  std::string range(std::string_view type, std::string_view of) {
    if (random_.one_in(12)) return fmt::format("'empty'::{}", type);
    const std::string one = fmt::format("'{}'::{}", element(of), of), other = fmt::format("'{}'::{}", element(of), of);
    const std::string lower = random_.one_in(8) ? "NULL" : fmt::format("least({}, {})", one, other);
    const std::string upper = random_.one_in(8) ? "NULL" : fmt::format("greatest({}, {})", one, other);
    return fmt::format("{}({}, {}, '{}')", type, lower, upper, pick({"[]", "[)", "(]", "()"}));
  }
  std::string words() {
    std::string text;
    for (uint64_t left = random_.below(4); left > 0; --left) {
      text += pick({"word", "Word", "words", "sword", "a", "wo", "Größe", "GRÖSSE", "İx", "42"});
      text += pick({" ", " ", "", "-"});
    }
    return text;
  }

 private:
  Random random_;
};

/// Two tables with the same values, of which `t` has the index. Half of them are written by the open transaction.
void fill_twins(Talk& talk, std::string_view type, std::string_view index, const std::function<std::string()>& value) {
  REQUIRE(does(
      talk, fmt::format("CREATE TABLE t (id serial PRIMARY KEY, v {0}); CREATE TABLE plain (id int PRIMARY KEY, v {0})", type)));
  for (int half = 0; half < 2; ++half) {
    for (int i = 0; i < 25; ++i) REQUIRE(does(talk, fmt::format("INSERT INTO t (v) VALUES ({})", i == 0 ? "NULL" : value())));
    if (half == 0) REQUIRE((does(talk, fmt::format("CREATE INDEX ON t USING {}", index)) && does(talk, "BEGIN")));
  }
  REQUIRE(does(talk, "DELETE FROM t WHERE id % 11 = 0; INSERT INTO plain SELECT * FROM t"));
}

void check_twins(Talk& talk, const std::string& condition) {
  CAPTURE(condition);
  const auto found = [&](std::string_view table) {
    return rows(talk, fmt::format("SELECT array_agg(id ORDER BY id) FROM {} WHERE {}", table, condition));
  };
  const std::string answer = found("plain");
  CHECK(found("t") == answer);
  CHECK_FALSE(answer.starts_with("E "));
}

TEST_CASE("gist: random conditions on networks and ranges find the rows that they find without an index") {
  share_functions();
  Operands random{test::setting("DDB_SEED", 1)};
  for (const std::string type : {"inet", "cidr"}) {
    Talk talk;
    fill_twins(talk, type, "gist (v inet_ops)", [&] { return fmt::format("'{}'::inet", random.network()); });
    for (int i = 0; i < 100; ++i) {
      const std::string symbol = random.pick({">>", ">>=", "<<", "<<=", "&&", "="}), other = "inet '" + random.network() + "'";
      check_twins(talk, i % 2 == 0 ? fmt::format("v {} {}", symbol, other) : fmt::format("{} {} v", other, symbol));
    }
    CHECK(rows(talk, "SELECT count(*) FROM t a JOIN t b ON a.v >> b.v") ==
          rows(talk, "SELECT count(*) FROM plain a, plain b WHERE a.v >> b.v"));
  }
  for (const auto& [type, of] :
       {std::pair{"int8range", "int8"}, {"numrange", "numeric"}, {"daterange", "date"}, {"tstzrange", "timestamptz"}}) {
    Talk talk;
    fill_twins(talk, type, "spgist (v)", [&] { return random.range(type, of); });
    for (int i = 0; i < 100; ++i) {
      const std::string symbol = random.pick({"@>", "<@", "&&", "-|-", "="}), other = random.range(type, of);
      check_twins(talk, i % 2 == 0 ? fmt::format("v {} {}", symbol, other) : fmt::format("{} {} v", other, symbol));
      if (i % 4 == 0) check_twins(talk, fmt::format("v @> '{}'::{}", random.element(of), of));
    }
  }
}

TEST_CASE("pg_trgm: random conditions of similarity find the rows that they find without an index") {
  share_functions();
  Operands random{test::setting("DDB_SEED", 1)};
  Talk talk;
  fill_twins(talk, "text", "gin (v gin_trgm_ops)", [&] { return "'" + random.words() + "'"; });
  for (int i = 0; i < 200; ++i) {
    for (const char* const kind : {"", "word_", "strict_word_"})
      REQUIRE(
          does(talk, fmt::format("SET pg_trgm.{}similarity_threshold = {}", kind, random.pick({"0", "0.2", "0.3", "0.6", "1"}))));
    const std::string symbol = random.pick({"%", "<%", "%>", "<<%", "%>>"}), other = "'" + random.words() + "'";
    check_twins(talk, i % 2 == 0 ? fmt::format("v {} {}", symbol, other) : fmt::format("{} {} v", other, symbol));
  }
}

struct Inventory : Talk {
  Inventory() {
    share_functions();
    REQUIRE(does(*this, R"(
      CREATE TYPE state AS ENUM ('ready', 'retry', 'done');
      CREATE TABLE t (id int PRIMARY KEY, net cidr, during tsrange, name text, state state, kind varchar(9), archived boolean, due int);
      INSERT INTO t SELECT i, ('10.' || i / 256 || '.' || i % 256 || '.0/24')::cidr,
        tsrange(timestamp '2024-01-01' + i * interval '1 hour', timestamp '2024-01-01' + (i + 1) * interval '1 hour'), left(md5(i::text), 12),
        CASE WHEN i % 100 = 0 THEN 'ready' ELSE 'done' END::state, 'k' || i % 200, i % 100 > 0, 2000 - i FROM generate_series(1, 1200) i)"));
  }

  void create_indexes() {
    for (const char* const index : {"USING gist (net inet_ops)", "USING gist (during)", "USING gin (name gin_trgm_ops)"})
      REQUIRE(does(*this, fmt::format("CREATE INDEX ON t {}", index)));
    REQUIRE(does(*this, "CREATE INDEX by_due ON t ((due + 1)) WHERE NOT archived; COMMENT ON INDEX by_due IS 'open ones'"));
  }

  void check_indexes_are_searched() {
    check_is_searched(*this, "SELECT id FROM t WHERE net >>= '10.1.2.3'", "258");
    check_is_searched(*this, "SELECT count(*) FROM t WHERE net << '10.1.4.0/22'", "4");
    check_is_searched(*this, "SELECT id FROM t WHERE net = '10.0.7.0/24'", "7");
    check_is_searched(*this, "SELECT id FROM t WHERE during @> timestamp '2024-01-02 00:30'", "24");
    check_is_searched(*this, "SELECT count(*) FROM t WHERE during && '[2024-01-02, 2024-01-02 02:00)'", "2");
    check_is_searched(*this, "SELECT id FROM t WHERE name % '8f14e45fceeb'", "7", 300);
    check_is_searched(*this, "SELECT id FROM t WHERE name LIKE '%f14e45fc%'", "7", 100);
    check_is_searched(*this, "SELECT id FROM t WHERE NOT archived AND due + 1 = 1901", "100");
  }
};

TEST_CASE_FIXTURE(Inventory, "containment, overlap and similarity read few rows") {
  create_indexes();
  CHECK(sql::level_of(*memory.catalog->schema()).number == 15);
  check_indexes_are_searched();
  CHECK(sql("CREATE INDEX both_of_them ON t USING gist (net, during)").contains("\"both_of_them\" serves only = and <"));
  CHECK(sql("CREATE INDEX some_names ON t USING gin (name gin_trgm_ops) WHERE NOT archived").contains("no query will search"));
}

TEST_CASE_FIXTURE(Inventory, "beside a gateway of 0.5.0 indexes are built as it builds them, and REINDEX converts them later") {
  REQUIRE(memory.meta.txn(
      {}, {{"gateway/old", codec::encode(uint64_t{1000}), {}, {}}, {"knows/old", codec::encode(uint32_t{14}), {}, {}}}));
  create_indexes();
  REQUIRE(does(*this, "CREATE TABLE log (id int, day int, PRIMARY KEY (id, day)) PARTITION BY RANGE (day)"));
  const auto indexes = memory.catalog->schema()->find_table("t")->indexes;
  REQUIRE(does(*this, "REINDEX TABLE t"));
  CHECK(memory.catalog->schema()->find_table("t")->indexes == indexes);
  CHECK(sql::level_of(*memory.catalog->schema()).number < 15);
  CHECK(figure(*this, "examined", "SELECT id FROM t WHERE net >>= '10.1.2.3'") == 1200);
  const std::string listing = "SELECT indexdef, obj_description(indexname::text::regclass) FROM pg_indexes ORDER BY 1";
  const std::string before = rows(*this, listing);
  REQUIRE(memory.meta.txn({}, {{"knows/old", codec::encode(sql::known_level), {}, {}}}));
  REQUIRE(does(*this, "REINDEX TABLE t"));
  CHECK(rows(*this, listing) == before);
  check_indexes_are_searched();
  CHECK(rows(*this, "PRAGMA integrity_check") == "ok");
}

TEST_CASE_FIXTURE(Inventory, "a REINDEX that cannot fill an index leaves the old one") {
  REQUIRE(memory.meta.txn(
      {}, {{"gateway/old", codec::encode(uint64_t{1000}), {}, {}}, {"knows/old", codec::encode(uint32_t{14}), {}, {}}}));
  REQUIRE(does(*this, "CREATE INDEX numbers ON t ((name::int)) WHERE NOT archived"));
  REQUIRE(memory.meta.txn({}, {{"knows/old", codec::encode(sql::known_level), {}, {}}}));
  CHECK(sql("REINDEX TABLE t").contains("E "));
  CHECK(rows(*this, "SELECT string_agg(indexname, ' ' ORDER BY indexname) FROM pg_indexes") == "numbers t_pkey");
}

TEST_CASE_FIXTURE(Inventory, "a query finds an index on an expression that is stored in SQLite's words") {
  REQUIRE(does(*this, "CREATE INDEX ON t ((due / 2)); CREATE INDEX ON t (left(name, 6))"));
  check_is_searched(*this, "SELECT sum(id) FROM t WHERE due / 2 = 500", "1999");
  check_is_searched(*this, "SELECT id FROM t WHERE left(name, 6) = 'c4ca42'", "1");
}

TEST_CASE_FIXTURE(Inventory, "an index on an expression takes nothing from other conditions on its column") {
  REQUIRE(does(*this, "CREATE INDEX ON t (name); CREATE INDEX ON t (lower(name))"));
  check_is_searched(*this, "SELECT id FROM t WHERE name LIKE '1679%'", "6");
  CHECK(rows(*this, fmt::format("SELECT count(*) FROM t WHERE name LIKE '{:x<1200}%'", "")) == "0");
  REQUIRE(does(*this,
               R"(CREATE TABLE word (w text COLLATE "en-US-x-icu", c text COLLATE "C"); CREATE INDEX ON word (lower(w), lower(c));
                         INSERT INTO word VALUES ('a', 'a'), ('B', 'B'))"));
  CHECK(rows(*this, "SELECT min(left(w, 1)), min(left(c, 1)) FROM word") == "a|B");
}

TEST_CASE_FIXTURE(Inventory, "statistics tell how few rows have a flag") {
  REQUIRE(does(*this, "CREATE INDEX ON t (due) WHERE NOT archived; ANALYZE t"));
  CHECK(figure(*this, "examined", "SELECT * FROM t WHERE NOT archived") < 100);
  CHECK(figure(*this, "examined", "UPDATE t SET name = name WHERE NOT archived") < 100);
}

TEST_CASE_FIXTURE(Inventory, "a partial index serves the queries that imply its condition, and no others") {
  struct Case {
    const char* index;
    std::vector<const char*> served;
    const char* other;
  };
  const std::vector<Case> cases{
      {"NOT archived", {"NOT archived", "archived = false", "archived IS FALSE"}, "archived IS NOT NULL"},
      {"state IN ('ready', 'retry')",
       {"state IN ('ready', 'retry')", "state = 'ready'", "state IN ('retry', 'ready')"},
       "state IN ('ready', 'done')"},
      {"kind = ANY ('{k0,k100}')", {"kind = 'k0'", "kind = ANY ('{k100,k0}'::text[])"}, "kind = ANY ('{k0,k1}')"},
      {"kind = 'k0' OR kind = 'k100'",
       {"kind = 'k0'", "kind IN ('k0', 'k100')", "(kind = 'k100' OR kind = 'k0')"},
       "kind IN ('k0', 'k1')"},
      {"id % 100 = 0 AND name IS NOT NULL", {"name > '' AND id % 100 = 0"}, "name > '' AND id % 10 = 1"},
      {"kind LIKE '%0'", {"kind LIKE '%0'"}, "kind LIKE '%1'"}};
  for (const auto& [index, served, other] : cases) {
    const auto first = [](const char* condition) {
      return fmt::format("SELECT id FROM t WHERE {} ORDER BY due LIMIT 1", condition);
    };
    const std::string without = rows(*this, first(other));
    REQUIRE(does(*this, fmt::format("CREATE INDEX part ON t (due) WHERE {}", index)));
    for (const char* const condition : served) check_is_searched(*this, first(condition), "1200");
    CHECK(rows(*this, first(other)) == without);
    REQUIRE(does(*this, "DROP INDEX part"));
  }
}

TEST_CASE("a query by the partition key reads only its rows, also after the table has changed") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE log (id int, day int, v text, PRIMARY KEY (id, day)) PARTITION BY RANGE (day)"));
  REQUIRE(
      does(talk, "CREATE TABLE early PARTITION OF log FOR VALUES FROM (0) TO (2); CREATE TABLE rest PARTITION OF log DEFAULT"));
  REQUIRE(does(talk, "CREATE INDEX ON rest ((v::int))"));
  REQUIRE(does(talk, "INSERT INTO log SELECT i, i / 5, CASE WHEN i < 10 THEN 'x' END FROM generate_series(0, 1199) i"));
  check_is_searched(talk, "SELECT count(*) FROM early", "10");
  REQUIRE(does(talk, "DROP INDEX rest_v_idx"));
  std::string name = "log";
  for (const char* const change : {"ALTER TABLE log ADD note text", "ALTER TABLE log ALTER note TYPE int USING 1",
                                   "CREATE TABLE late PARTITION OF log FOR VALUES FROM (900) TO (999)",
                                   "ALTER TABLE log DETACH PARTITION early", "ALTER TABLE log RENAME TO journal"}) {
    CAPTURE(change);
    REQUIRE(does(talk, change));
    if (std::string_view{change}.contains("journal")) name = "journal";
    check_is_searched(talk, fmt::format("SELECT sum(id) FROM {} WHERE day = 7", name), "185");
    CHECK(rows(talk, "SELECT count(*) FROM pg_class WHERE relname LIKE '%partitions%' AND relnamespace = 2200") == "0");
    CHECK(rows(talk, "SELECT count(*) FROM sqlite_schema WHERE name LIKE '%$partitions'") == "0");
  }
  CHECK(rows(talk, "PRAGMA integrity_check") == "ok");
}

}  // namespace ddb::pg::searched_index_tests
