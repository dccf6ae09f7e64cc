// GIN indexes: they are used, and the answers are those of a table without them.
// NOLINTBEGIN(bugprone-suspicious-missing-comma): long statements take several lines
#include <doctest/doctest.h>

#include "unit/pg/searches.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// Two tables with the same rows, of which `doc` has indexes. In statements, TABLE stands for either.
struct Documents {
  Documents() {
    both(
        "CREATE TABLE TABLE (id int PRIMARY KEY, title varchar(200), body text, words tsvector GENERATED ALWAYS AS "
        "(setweight(to_tsvector('english', coalesce(title, '')), 'A') || to_tsvector('english', body)) STORED, own tsvector)");
    add(1, 20);  // the indexes are filled from these
    for (const char* const index :
         {"doc_words ON doc USING gin (words)", "doc_own ON doc USING gist (own)",
          "doc_title ON doc USING gin (title gin_trgm_ops)", "doc_body ON doc USING gin (UPPER(body) gin_trgm_ops)",
          // As pg_dump writes it.
          "doc_both ON public.doc USING gin (to_tsvector('english'::regconfig, (((title)::text || ' '::text) || COALESCE(body, "
          "''::text))))"})
      REQUIRE(does(talk, std::string{"CREATE INDEX "} + index));
    add(21, 40);
  }

  void add(int first, int last) {
    std::string values;
    for (int id = first; id <= last; ++id) {
      values += (id == first ? "(" : ", (") + std::to_string(id) + ", " + sql::quote_text(random.prose(4));
      values += ", " + (id % 9 == 0 ? "NULL" : sql::quote_text(random.prose(10))) + ")";
    }
    both("INSERT INTO TABLE (id, title, body) VALUES " + values);
  }

  static std::string of(std::string_view table, std::string statement) {
    return statement.replace(statement.rfind("TABLE"), 5, table);
  }

  /// The rows, which are the same of both tables.
  std::string both(const std::string& statement) {
    CAPTURE(statement);
    const std::string indexed = rows(talk, of("doc", statement));
    CHECK(!indexed.starts_with("E "));
    CHECK(indexed == rows(talk, of("plain", statement)));
    return indexed;
  }
  std::string where(const std::string& condition) { return both("SELECT id FROM TABLE d WHERE " + condition + " ORDER BY id"); }
  bool uses(std::string_view index, const std::string& statement) {
    return rows(talk, "EXPLAIN " + of("doc", statement)).contains(index);
  }

  Talk talk;
  Searches random{2};
};

}  // namespace

TEST_CASE("gin: conditions use the index on their expression, however it is spelled") {
  Documents documents;
  const std::vector<std::pair<std::string, std::string>> conditions{
      {"doc_words", "words @@ to_tsquery('cats')"},
      {"doc_words", "'cat&dog'::tsquery @@ d.words AND id > 0 IS TRUE"},
      {"doc_words", "(words) @@ 'cat|fat'"},
      {"doc_words", "words @@ (websearch_to_tsquery('simple', 'cat') && !! to_tsquery('dog'))"},
      {"doc_both", "to_tsvector('english'::regconfig, title || ' ' || coalesce(body, '')) @@ plainto_tsquery('stars')"},
      {"doc_both",
       "(to_tsvector('pg_catalog.english', (\"d\".\"title\")::text || (' ' || COALESCE(\"d\".\"body\", '')))) @@ 'rat'"},
      {"doc_title", "title LIKE '%unnin%'"},
      {"doc_title", "title::text ILIKE '%' || 'GRÖ' || '%'"},
      {"doc_title", "lower(title) LIKE '%cat%'"},
      {"doc_body", "UPPER(d.body::text) LIKE UPPER('%running%')"},
      {"doc_body", "body ILIKE '%super%'"}};
  for (const auto& [index, condition] : conditions) {
    CAPTURE(condition);
    CHECK(documents.uses(index, "SELECT id FROM TABLE d WHERE " + condition));
    CHECK(!documents.where(condition).empty());
    documents.where("NOT (" + condition + ")");
    documents.where("id = 9 OR " + condition);
  }
  CHECK(!documents.uses("doc_both",
                        "SELECT id FROM TABLE WHERE to_tsvector('simple', title || ' ' || coalesce(body, '')) @@ 'cats'"));
  CHECK(!documents.uses("doc_both", "SELECT id FROM TABLE WHERE to_tsvector('english', title || coalesce(body, '')) @@ 'cat'"));
  const std::string joined =
      "SELECT id FROM TABLE, to_tsquery('fat & cat') q WHERE words @@ q ORDER BY ts_rank(words, q) DESC, id";
  CHECK(documents.uses("doc_words", joined));
  CHECK(!documents.both(joined).empty());
  documents.both(
      "SELECT k, id FROM (SELECT 'cat'::tsquery k UNION ALL SELECT 'none') s LEFT JOIN TABLE ON words @@ k ORDER BY k::text, id");
  documents.both(
      "SELECT id FROM TABLE WHERE EXISTS (SELECT 1 FROM (SELECT 'x'::tsvector AS words) s WHERE words @@ 'x') ORDER BY id");
}

TEST_CASE("gin: seeded queries find the same rows with and without indexes, while rows change") {
  Documents documents;
  Searches& random = documents.random;
  size_t found = 0;
  for (int round = 0; round < 60; ++round) {
    const std::string query = "to_tsquery(" + sql::quote_text(random.operators(2)) + ")";
    const std::string pattern = sql::quote_text("%" + random.prose(1).substr(0, 2) + "%" + random.word() + "%");
    found += documents.where("words @@ " + query).empty() ? 0 : 1;
    documents.where("own @@ " + query);
    documents.where("title ILIKE " + pattern);
    documents.where("upper(body) LIKE upper(" + pattern + ")");
    if (round % 20 == 0) REQUIRE(does(documents.talk, "BEGIN"));
    if (round % 20 == 10) REQUIRE(does(documents.talk, round == 30 ? "ROLLBACK" : "COMMIT"));
    if (round % 4 == 0)
      documents.both("UPDATE TABLE SET own = strip(words), body = " + sql::quote_text(random.prose(10)) +
                     " WHERE id % 3 = 0 AND words @@ " + query);
    if (round % 15 == 0) documents.both("DELETE FROM TABLE WHERE id % 5 = 0 AND words @@ " + query);
  }
  CHECK(found > 20);
  CHECK(rows(documents.talk, "PRAGMA integrity_check") == "ok");
}

TEST_CASE("gin: unusual lexemes and letters are found") {
  Documents documents;
  documents.both(
      "INSERT INTO TABLE (id, title, own) VALUES (50, 'ılık İstanbul ᲂсень', E'''it''''s'':1 a\\\\\\\\b ''c d'''), "
      "(51, '100% a_b', array_to_tsvector(ARRAY[repeat('x', 2046)]))");
  for (const char* const condition :
       {"own @@ '''it''''s'''", "own @@ E'a\\\\\\\\b'", "own @@ '''c '':*'", "upper(title) LIKE '%ILIK%'",
        "upper(title) LIKE '%ОСЕНЬ%'", "lower(title) LIKE '%istanbul%'", "title ILIKE '%istanbul%'"}) {
    CAPTURE(condition);
    CHECK(documents.where(condition) == "50");
  }
  for (const char* const condition :
       {"own @@ repeat('x', 2046)::tsquery", "own @@ (repeat('x', 2000) || ':*')::tsquery", "title LIKE '%00\\% a\\_b'"})
    CHECK(documents.where(condition) == "51");
  CHECK(documents.where("own @@ repeat('x', 2045)::tsquery").empty());
  CHECK(documents.where("words @@ NULL OR words @@ ''").empty());
  // Other clients store a text as they wrote it.
  auto session = sql::Session::open(documents.talk.memory.kv, *documents.talk.memory.catalog, {});
  REQUIRE(session);
  for (const char* const table : {"doc", "plain"})
    REQUIRE((*session)->execute(Documents::of(table, "INSERT INTO TABLE (id, own) VALUES (52, 'zebra yak:1')")));
  CHECK(documents.where("own @@ 'yak'") == "52");
}

TEST_CASE("gin: a parameter uses the index, and the catalogs show what was declared") {
  Documents documents;
  Talk& talk = documents.talk;
  REQUIRE(does(talk, "PREPARE search AS SELECT id FROM doc WHERE words @@ to_tsquery($1, $2) AND id > $3 ORDER BY id"));
  CHECK(rows(talk, "EXECUTE search('english', 'cats', 5)") == documents.where("words @@ 'cat' AND id > 5"));
  CHECK(talk.ask(parse("", "EXPLAIN SELECT id FROM doc WHERE words @@ $1") + bound("", "", {"cat"}) + execute("") + sync_point())
            .contains("doc_words"));
  CHECK(rows(talk, "SELECT pg_get_indexdef('doc_words'::regclass)") == "CREATE INDEX doc_words ON public.doc USING gin (words)");
  CHECK(!rows(talk, "SELECT pg_get_indexdef('doc_both'::regclass)").contains("_ops"));
  CHECK(rows(talk, "SELECT pg_get_indexdef('doc_title'::regclass)") ==
        "CREATE INDEX doc_title ON public.doc USING gin (title gin_trgm_ops)");
  CHECK(rows(talk, "SELECT extname FROM pg_extension ORDER BY 1") == "pg_trgm plpgsql");
}
// NOLINTEND(bugprone-suspicious-missing-comma)
