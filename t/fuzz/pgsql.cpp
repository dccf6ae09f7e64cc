// SQL of PostgreSQL's clients: split, translated, told apart; and rows of COPY.
#include "fuzz/fuzz.hpp"
#include "pg/define/command.hpp"
#include "pg/define/statement.hpp"
#include "pg/execute/read_statement.hpp"
#include "pg/parse/scan.hpp"
#include "pg/protocol/copy.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/type/values.hpp"

using namespace ddb;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView text = fuzz::view(data, size);
  for (const std::string_view statement : pg::split(text)) {
    DDB_ASSERT(!statement.empty());
    const auto read = pg::read_statement({.text = statement, .schema = sql::Schema{}});
    DDB_ASSERT(read || !read.error().position || read.error().position->offset <= statement.size());
    (void)pg::shown_to(statement, sql::Schema{}, {});
  }
  (void)pg::bytea_of(text);
  for (const bool csv : {false, true}) {
    pg::CopyCommand command;
    command.csv = csv;
    pg::CopyReader reader{command};
    reader.feed(text);
    reader.finish();
    for (;;) {
      const auto row = reader.next();
      if (!row || !*row) break;
    }
  }
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  return {"SELECT $1::int, E'a\\n\\u00e9', $$x$$, $t$y$t$ FROM pg_catalog.pg_class c WHERE c.relname OPERATOR(pg_catalog.~) '^(t)$' COLLATE pg_catalog.default",
          "CREATE TABLE t (id serial PRIMARY KEY, b timestamp(3) with time zone DEFAULT now(), c int[] DEFAULT '{}'::int[]) WITH (fillfactor=100)",
          "SELECT a[1], ARRAY[1, 2], ARRAY(SELECT 1) FROM unnest(x) AS y WHERE a = ANY ($1) AND b !~* 'c' FOR UPDATE; SELECT 2",
          "SELECT unnest(a), generate_subscripts(a, 1) + 1 FROM t WHERE now() - b > interval '1 day' * $1 AND extract(year FROM c) = 2 OFFSET 3 ROWS FETCH NEXT 2 ROWS ONLY",
          "INSERT INTO t (a, b) VALUES (DEFAULT, date '2024-02-29' + 1), (DEFAULT, CAST(x AS timestamp)) RETURNING trim(both 'x' FROM y) #>> '{a}'",
          "ALTER TABLE t ADD COLUMN IF NOT EXISTS a int, ALTER b TYPE text USING b::text, DROP CONSTRAINT c; CREATE INDEX ON t (a text_ops NULLS LAST) INCLUDE (b)",
          "SELECT string_agg(DISTINCT a, ',' ORDER BY b DESC, c), x AT TIME ZONE 'utc' FROM generate_series(now(), now() + '1 day', '1 hour') d, unnest(a, b) WITH ORDINALITY t(x, y, n)",
          "COPY t (a, b) FROM STDIN WITH (FORMAT csv, HEADER, DELIMITER ';')\n1\t\\N\n\"a,\"\"b\"\"\",c\n\\.\n",
          "DO $$ <<o>> DECLARE a int := 1; r record; BEGIN FOR r IN SELECT b FROM t LOOP IF r.b > a THEN EXIT o WHEN a = 2; ELSIF a = 3 THEN RAISE NOTICE 'x %', a; END IF; END LOOP; "
          "FOR i IN REVERSE 3..1 BY 2 LOOP EXECUTE format('x %I', i) INTO STRICT a USING r.b; END LOOP; EXCEPTION WHEN unique_violation OR OTHERS THEN GET DIAGNOSTICS a = ROW_COUNT; END o $$",
          "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL x.y = 'z'; FETCH FORWARD 5 FROM c; ALTER TABLE t ADD CONSTRAINT k UNIQUE (a, b)"};
}
