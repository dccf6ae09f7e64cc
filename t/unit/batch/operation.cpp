// Operations against SQLite, which computes them without batches.
#include "batch/operation.hpp"

#include <doctest/doctest.h>
#include <sqlite3.h>

#include "unit/batch/sample_columns.hpp"

namespace ddb::batch::samples {

namespace {

class SqliteExpression {
 public:
  explicit SqliteExpression(const std::string& sql) {
    sqlite3_open(":memory:", &db_);
    REQUIRE(sqlite3_prepare_v2(db_, ("SELECT " + sql).c_str(), -1, &statement_, nullptr) == SQLITE_OK);
  }
  SqliteExpression(const SqliteExpression&) = delete;
  ~SqliteExpression() {
    sqlite3_finalize(statement_);
    sqlite3_close(db_);
  }

  size_t parameters() const { return sqlite3_bind_parameter_count(statement_); }

  codec::Value run(const std::vector<Cell>& arguments) {
    sqlite3_reset(statement_);
    for (int i = 1; const Cell& x : arguments) {
      if (x.type == Type::integer) sqlite3_bind_int64(statement_, i++, x.number);
      else if (x.type == Type::real) sqlite3_bind_double(statement_, i++, x.real());
      else if (x.type == Type::text) sqlite3_bind_text(statement_, i++, x.bytes.data(), x.bytes.size(), nullptr);
      else sqlite3_bind_blob(statement_, i++, x.bytes.data(), x.bytes.size(), nullptr);  // without bytes: NULL
    }
    REQUIRE(sqlite3_step(statement_) == SQLITE_ROW);
    const int type = sqlite3_column_type(statement_, 0);
    if (type == SQLITE_NULL) return {};
    if (type == SQLITE_INTEGER) return int64_t{sqlite3_column_int64(statement_, 0)};
    if (type == SQLITE_FLOAT) return sqlite3_column_double(statement_, 0);
    const auto* const text = reinterpret_cast<const char*>(sqlite3_column_text(statement_, 0));
    return std::string(text, sqlite3_column_bytes(statement_, 0));
  }

 private:
  sqlite3* db_ = nullptr;
  sqlite3_stmt* statement_ = nullptr;
};

}  // namespace

TEST_CASE("operation: each answer is SQLite's (BT2)") {
  struct Case {
    const char* sql;
    Op op;
    int64_t argument = 0;
    std::vector<codec::ValueView> values{};
  };
  const Case cases[] = {{"? AND ?", Op::logical_and},
                        {"? OR ?", Op::logical_or},
                        {"NOT ?", Op::logical_not},
                        {"? IS ?", Op::is},
                        {"? < ?", Op::less},
                        {"? >= ? COLLATE nocase", Op::greater_equal, 1},
                        {"? <= ? COLLATE rtrim", Op::less_equal, 2},
                        {"? <> ?", Op::not_equal},
                        {"? IN ()", Op::in},
                        {"? IN ('a', 2, NULL, 1.0)", Op::in, 0, {"a", int64_t{2}, {}, 1.0}},
                        {"? + ?", Op::add},
                        {"? - ?", Op::subtract},
                        {"? * ?", Op::multiply},
                        {"? / ?", Op::divide},
                        {"? % ?", Op::remainder},
                        {"? & ?", Op::bit_and},
                        {"? | ?", Op::bit_or},
                        {"abs(?)", Op::absolute},
                        {"CAST(? AS integer)", Op::to_integer},
                        {"CAST(? AS text)", Op::to_text},
                        {"length(?)", Op::length},
                        {"substr(?, ?)", Op::substring},
                        {"substr(?, ?, ?)", Op::substring},
                        {"instr(?, ?)", Op::position},
                        {"lower(?)", Op::lower},
                        {"upper(?)", Op::upper},
                        {"ltrim(?)", Op::trim, 1},
                        {"trim(?)", Op::trim, 3},
                        {"? || ?", Op::concatenate}};
  Random random{3};
  for (const Case& example : cases) {
    SqliteExpression sqlite{example.sql};
    Program program;
    program.add(example.op, {}, example.argument, example.values);
    Operation operation{program.steps[0]};
    int answers = 0;
    for (int round = 0; round < 1500; ++round) {
      Column operands(sqlite.parameters());
      std::vector<Cell> cells;
      for (auto& operand : operands) {
        operand = some_value(
            random, pick(random, {Kind::any, Kind::any, Kind::small, Kind::large, Kind::real, Kind::word, Kind::odd_text}));
        cells.push_back(cell_of(operand));
      }
      const auto result = operation.apply(cells);
      if (!result) continue;
      INFO(std::string{example.sql}, " of ", describe(operands));
      REQUIRE(describe(owned(*result)) == describe(sqlite.run(cells)));
      answers += !result->is_null();
    }
    CHECK(answers > 5);
  }
}

TEST_CASE("operation: patterns match as SQLite's do") {
  Random random{4};
  for (int round = 0; round < 3000; ++round) {
    const std::string like = some_word(random, {"%", "%", "_", "a", "A", "é", "!%", "!!"}),
                      glob = some_word(random, {"*", "*", "?", "a", "€"});
    auto likes = Pattern::compile(like, "!", PatternKind::like_nocase).value(),
         globs = Pattern::compile(glob, "", PatternKind::glob).value();
    for (int tried = 0; tried < 10; ++tried) {
      std::string text;
      for (int words = std::max(1, tried - 3); words > 0; --words) text += some_word(random, {"a", "a", "A", "é", "€", "%", "!"});
      INFO(text, " by ", like, " and ", glob);
      REQUIRE(likes.matches(text) == (sqlite3_strlike(like.c_str(), text.c_str(), '!') == 0));
      REQUIRE(globs.matches(text) == (sqlite3_strglob(glob.c_str(), text.c_str()) == 0));
    }
  }
  CHECK_FALSE(Pattern::compile("a!", "!", PatternKind::like).has_value());
  CHECK_FALSE(Pattern::compile("[ab]", "", PatternKind::glob).has_value());
  CHECK_FALSE(Pattern::compile("k", "", PatternKind::ilike)->accepts("\u212a"));
}

}  // namespace ddb::batch::samples
