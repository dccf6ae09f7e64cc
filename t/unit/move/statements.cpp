// Batches of changes, and dumps, as statements.
#include <doctest/doctest.h>

#include "move/batch.hpp"
#include "move/steps.hpp"
#include "unit/move/examples.hpp"

using namespace ddb::move;
using namespace ddb::move::example;

TEST_CASE("a batch deletes the rows that were there, then inserts those that remain (MV3)") {
  Batch batch{"ctid"};
  batch.add({&item, Row{"1"}, Row{"1", "a"}});
  batch.add({&item, Row{"1"}, Row{"2", "b\t\\"}});
  batch.add({&item, std::nullopt, Row{"3", "c"}});
  batch.add({&item, Row{"3"}, std::nullopt});
  batch.add({&item, Row{"4"}, Row{"4", std::nullopt}});
  CHECK(batch.find(item, {"1"}) == nullptr);
  CHECK(batch.find(item, {"2"}) != nullptr);
  const auto statements = batch.take();
  REQUIRE(statements.size() == 2);
  CHECK(statements[0].sql == R"(DELETE FROM public.item WHERE "id" IN ('1', '4'))");
  CHECK(statements[0].rows == 2);
  CHECK(statements[1].input == "2\tb\\t\\\\\n4\t\\N\n");
  CHECK(batch.take().empty());
}

TEST_CASE("equal rows of a table without a key are counted") {
  Batch batch{"ctid"};
  const Row row{std::nullopt, "\"'\""};
  batch.add({&keyless, std::nullopt, row});
  for (int i = 0; i < 3; ++i) batch.add({&keyless, row, Row{"1", "2"}});
  const auto statements = batch.take();
  REQUIRE(statements.size() == 2);
  CHECK(statements[0].sql.ends_with(R"(WHERE "id"::text IS NULL AND "name"::text = '"''"'::json::text LIMIT 2))"));
  CHECK(statements[1].input == "1\t2\n1\t2\n1\t2\n");
}

TEST_CASE("a batch and its statements are bounded") {
  Batch batch{"ctid"};
  uint64_t added = 0, deleted = 0;
  while (!batch.full() && added < 100'000) batch.add({&item, Row{std::to_string(added++)}});
  CHECK(batch.full());
  for (const Statement& statement : batch.take()) {
    CHECK(statement.rows <= 1000);
    deleted += statement.rows;
  }
  CHECK(deleted == added);
  CHECK(!batch.full());
}

TEST_CASE("primary keys and references to them come before the rows, and other references last (MV2)") {
  std::string told;
  for (const Step& step : steps_of_dump(
           "--\n\\restrict k\nSET a = 0;\n-- Name: t\nCREATE TABLE t (a text DEFAULT ';');\n\\unrestrict k\n",
           "CREATE INDEX ON t (a); ALTER TABLE t ADD PRIMARY KEY (a); ALTER TABLE t REPLICA IDENTITY FULL;"
           "ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES t (a); ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES u (a); nonsense;"))
    told += std::to_string(static_cast<int>(step.stage)) + ' ' + step.sql + '\n';
  CHECK(told ==
        "1 CREATE TABLE t (a text DEFAULT ';')\n1 ALTER TABLE t ADD PRIMARY KEY (a)\n"
        "1 ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES t (a)\n2 CREATE INDEX ON t (a)\n"
        "3 ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES u (a)\n3 nonsense\n");
}

TEST_CASE("a message shows no password") {
  CHECK(headline("-- x\nCREATE ROLE a\n  LOGIN PASSWORD 'p'") == "CREATE ROLE a LOGIN");
}
