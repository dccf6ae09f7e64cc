// Batches of changes, and dumps, as statements.
#include <doctest/doctest.h>

#include "move/batch.hpp"
#include "move/refused_rows.hpp"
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
  CHECK(statements[1].input == std::vector<Row>{{"2", "b\t\\"}, {"4", std::nullopt}});
  CHECK(copy_line({"b\t\\", std::nullopt}) == "b\\t\\\\\t\\N\n");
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
  CHECK(statements[1].input == std::vector<Row>(3, Row{"1", "2"}));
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

TEST_CASE("constraints wait for the rows that finish copies, with their comments (MV9)") {
  std::string stages;
  for (const Step& step :
       steps_of_dump("",
                     "ALTER TABLE s.late ADD PRIMARY KEY (a); ALTER TABLE s.t ADD CHECK (a > 0) NOT VALID;"
                     "ALTER TABLE s.late ADD CHECK (a > 0) NOT VALID; ALTER TABLE s.t ADD FOREIGN KEY (a) REFERENCES s.late (a);"
                     "COMMENT ON CONSTRAINT k ON s.t IS ''; ALTER TABLE s.late ADD FOREIGN KEY (a) REFERENCES s.t (a);"
                     "ALTER TABLE s.t ENABLE ALWAYS TRIGGER g;",
                     {std::vector<std::string>{"s", "late"}}))
    stages += std::to_string(static_cast<int>(step.stage));
  CHECK(stages == "1235555");
}

TEST_CASE("a later change replaces a refused row (MV10)") {
  RefusedRows refused;
  refused.add(item, {"1", "large"}, "no");
  for (int i = 0; i < 2; ++i) refused.add(keyless, {"1", "2"}, "never");
  CHECK(refused.describe() == R"(the row of table public.item with "id" = '1', and 2 more: no)");
  Change other{&item, Row{"2"}, std::nullopt}, update{&item, Row{"1"}, Row{"3", std::nullopt}, {1}},
      removal{&keyless, Row{"1", "2"}, std::nullopt};
  for (Change* const change : {&other, &update, &removal}) refused.absorb(*change);
  CHECK(other.identity.has_value());
  CHECK(!update.identity);
  CHECK(*update.row == Row{"3", "large"});
  CHECK(!removal.identity);
  refused.clear(item);
  CHECK(!refused.empty());
  refused.clear(keyless);
  CHECK(refused.empty());
}

TEST_CASE("a message shows no password") {
  CHECK(headline("-- x\nCREATE ROLE a\n  LOGIN PASSWORD 'p'") == "CREATE ROLE a LOGIN");
}
