// The same answers as PostgreSQL's: those of a real one are recorded in answers.txt. With DDB_PSQL="psql -X -h ... postgres" in the
// environment they are asked for and written anew, for the statements that are there and those of Statements.
#include "unit/pg/answers.hpp"

#include <doctest/doctest.h>

#include <cstdlib>

#include "unit/pg/statements.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

constexpr const char* recorded = "t/unit/pg/answers.txt";
constexpr uint64_t seeds = 4;
constexpr size_t statements_each = 150;

void record(const std::string& psql, std::vector<Answer> answers) {
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    Statements random{seed};
    for (size_t i = 0; i < statements_each; ++i) answers.push_back({random.next(), ""});
  }
  std::vector<std::string> setup = tables_of_statements();
  setup.insert(setup.begin(), "DROP TABLE IF EXISTS m, u, e, c");
  record_answers(psql, recorded, setup, std::move(answers));
}

}  // namespace

TEST_CASE("PostgreSQL's answers") {
  if (const char* psql = std::getenv("DDB_PSQL")) record(psql, read_answers(recorded));
  const auto answers = read_answers(recorded);
  REQUIRE(answers.size() > 500);
  Talk talk;
  for (const auto& table : tables_of_statements()) REQUIRE(!talk.sql(table).contains("\nE "));
  size_t missing = 0;
  for (const auto& [statement, rows] : answers) {
    const std::string given = answer_of(talk.sql(statement));
    CAPTURE(statement);
    // What is missing is named; another answer is never given. What PostgreSQL refuses may work.
    const bool refused = given.starts_with("ERROR ") && !rows.starts_with("ERROR ");
    missing += refused;
    if (!refused && !rows.starts_with("ERROR ")) CHECK(given == rows);
  }
  CHECK(missing * 50 < answers.size());
}
