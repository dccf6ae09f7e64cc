// How often a new statement is parsed. parse_counts.txt has the ceilings, and DDB_REWRITE=1 sets them to the present counts.
#include "sql/parse/parse_counts.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <array>
#include <fstream>
#include <sstream>
#include <utility>

#include "unit/pg/talk.hpp"
#include "unit/sql/tree/judged_trees.hpp"
#include "unit/support/setting.hpp"

namespace ddb::pg::parse_count_tests {

constexpr const char* ceilings_path = "t/unit/pg/parse_counts.txt";
constexpr std::array count_names{"runs of PostgreSQL's parser", "runs of the lexer", "syntax trees", "prepares",
                                 "runs of the lexer for a simple Query"};
using Counts = std::array<uint64_t, count_names.size()>;

/// Runs the statement with several values for {}. The first ones are not counted, because they also read the schema.
Counts counts_of(Talk& talk, const std::string& statement) {
  const auto with = [&](int number) { return fmt::format(fmt::runtime(statement), number); };
  const auto by_parse = [&](int number) {
    const std::string said =
        "\n" + talk.ask(parse("", with(number)) + bound("", "") + describe('P', "") + execute("") + sync_point());
    REQUIRE_MESSAGE(!said.contains("\nE "), said);
  };
  by_parse(1);
  REQUIRE(does(talk, with(2)));
  sql::parse_counts = {};
  by_parse(3);
  const auto [grammar_runs, lexer_runs, syntax_trees, prepares] = std::exchange(sql::parse_counts, {});
  REQUIRE(does(talk, with(4)));
  return {grammar_runs, lexer_runs, syntax_trees, prepares, sql::parse_counts.lexer_runs};
}

TEST_CASE("parse counts: each of them counts") {
  Talk talk;
  sql::parse_counts = {};
  REQUIRE(does(talk, "CREATE TABLE t (a int CHECK (a > 0)); INSERT INTO t VALUES (1)"));
  const auto [grammar_runs, lexer_runs, syntax_trees, prepares] = sql::parse_counts;
  for (const uint64_t count : {grammar_runs, lexer_runs, syntax_trees, prepares}) CHECK(count > 0);
}

TEST_CASE("parse counts: no statement is parsed more often than its ceiling") {
  const bool rewrites = test::setting("DDB_REWRITE", 0) != 0;
  std::ifstream file{ceilings_path};
  Talk talk;
  std::string rewritten;
  for (std::string line; std::getline(file, line); rewritten += line + "\n") {
    if (line.empty() || line.starts_with("--")) continue;
    std::istringstream fields{line};
    Counts ceilings{};
    for (uint64_t& ceiling : ceilings) fields >> ceiling;
    std::string statement;
    if (!std::getline(fields >> std::ws, statement)) {
      REQUIRE(does(talk, line));
      continue;
    }
    const Counts counts = counts_of(talk, statement);
    for (size_t i = 0; !rewrites && i < counts.size(); ++i)
      CHECK_MESSAGE(counts[i] <= ceilings[i], std::string{count_names[i]} << " of " << statement);
    line = fmt::format("{:3}  {}", fmt::join(counts, " "), statement);
  }
  if (rewrites) std::ofstream{ceilings_path} << rewritten;
}

}  // namespace ddb::pg::parse_count_tests
