// Seeded tables and queries of both dialects, whose answers and errors must be the same with batches forced and off.
// DDB_SEED is the first seed, and DDB_BATCH_SEEDS their number.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <map>

#include "env/random.hpp"
#include "unit/pg/talk.hpp"
#include "unit/support/setting.hpp"

namespace ddb::pg::batch_tests {

std::vector<std::string> pieces(const std::string& text, const std::string& separator) {
  std::vector<std::string> all;
  for (size_t at = 0; at <= text.size(); at += all.back().size() + separator.size())
    all.push_back(text.substr(at, text.find(separator, at) - at));
  return all;
}

/// batches/common.txt explains the notation.
class Grammar {
 public:
  Grammar(const std::string& dialect, uint64_t seed) : random_{seed} {
    for (const std::string& name : {std::string{"common"}, dialect}) {
      std::ifstream file{"t/unit/pg/batches/" + name + ".txt"};
      REQUIRE(file.is_open());
      for (std::string line; std::getline(file, line);) {
        if (line.empty() || line.starts_with("--") || (line.starts_with('!') && seed % 3 != 0)) continue;
        const size_t start = line.starts_with('!') ? 1 : 0, colon = line.find(": ");
        for (std::string choice : pieces(line.substr(colon + 2), " | ")) {
          if (choice.starts_with('~')) {
            const int percent = std::stoi(choice.substr(1));
            choice.erase(0, choice.find(' ') + 1);
            percent_finishing_[choice] = percent;
          }
          rules_[line.substr(start, colon - start)].push_back(choice == "-" ? "" : choice);
        }
      }
    }
  }

  const std::vector<std::string>& choices(const std::string& rule) const { return rules_.at(rule); }
  /// How many of the queries of this shape must finish in batches.
  int percent_finishing(const std::string& shape) const {
    return percent_finishing_.contains(shape) ? percent_finishing_.at(shape) : 66;
  }

  std::string expand(const std::string& pattern, const std::string& alias = "x", int number = 0, int depth = 0) {
    std::string out;
    for (size_t at = 0; at < pattern.size(); ++at) {
      if (pattern[at] != '{') {
        out += pattern[at] == '@' ? alias : pattern[at] == '#' ? std::to_string(number) : pattern.substr(at, 1);
        continue;
      }
      const size_t mark = pattern.find_first_of(":*}", at), end = pattern.find('}', at);
      const std::vector<std::string>& choices = rules_.at(pattern.substr(at + 1, mark - at - 1));
      const std::string argument = pattern.substr(mark + 1, end - mark - 1);
      const bool repeats = pattern[mark] == '*';
      for (int i = 1; i <= (repeats ? std::stoi(argument) : 1); ++i) {
        const std::string& choice = choices[random_.below(choices.size())];
        const bool ends_recursion = depth > depth_max && choice.contains('{');
        out += (i > 1 ? ", " : "") + expand(ends_recursion ? choices[0] : choice, pattern[mark] == ':' ? argument : alias,
                                            repeats ? i : number, depth + 1);
      }
      at = end;
    }
    return out;
  }

 private:
  static constexpr int depth_max = 5;

  Random random_;
  std::map<std::string, std::vector<std::string>> rules_;
  std::map<std::string, int> percent_finishing_;
};

std::string without_order(const std::string& answer) {
  std::vector<std::string> lines = pieces(answer, "\n");
  std::sort(lines.begin(), lines.end());
  std::string out;
  for (const std::string& line : lines) out += line + "\n";
  return out;
}

/// Answers as Talk does.
class SqliteClient final : public sql::RowSink {
 public:
  explicit SqliteClient(test::MemoryGateway& gateway) : session_{gateway.session()} {}

  std::string ask(const std::string& statement, int64_t number) {
    sql::Parameter parameter;
    parameter.value = number;
    said_.clear();
    const auto done = session_->execute(statement, std::span{&parameter, statement.contains("$1") ? 1U : 0U}, *this);
    return done ? said_ : said_ + "E " + done.error().error.message;
  }

 private:
  Result<void> columns(std::span<const sql::ColumnInfo> all) override {
    for (const sql::ColumnInfo& column : all) said_ += "T " + column.name + "\n";
    return {};
  }
  Result<void> row(std::span<const codec::ValueView> values) override {
    said_ += "D ";
    for (const codec::ValueView& value : values) {
      if (const auto* integer = std::get_if<int64_t>(&value)) said_ += std::to_string(*integer);
      if (const auto* real = std::get_if<double>(&value)) said_ += fmt::format("{:#}", *real);
      if (const auto* text = std::get_if<std::string_view>(&value)) said_ += fmt::format("text|{}", *text);
      if (const auto* blob = std::get_if<codec::BlobView>(&value)) said_ += "x" + to_hex(blob->bytes);
      said_ += "|";
    }
    said_ += "\n";
    return {};
  }

  std::unique_ptr<sql::Session> session_;
  std::string said_;
};

std::shared_ptr<test::MemoryGateway> counting_gateway(sql::BatchCounts& counts) {
  auto gateway = std::make_shared<test::MemoryGateway>();
  sql::CatalogOptions options;
  options.now = [&meta = gateway->meta] { return meta.now(); };
  options.sleep = [&meta = gateway->meta](Duration time) { meta.advance(time); };
  options.batch_counts = &counts;
  gateway->catalog.reset();
  gateway->catalog = sql::Catalog::open(gateway->meta, gateway->kv, options).value();
  return gateway;
}

/// The tables of one seed, and a client of one dialect.
class SeededDatabase {
 public:
  SeededDatabase(const std::string& dialect, uint64_t seed)
      : grammar{dialect, seed}, is_sqlite_{dialect == "sqlite"}, seed_{seed} {
    run("{schema}");
  }

  /// Omits the rows before an error.
  std::string ask(std::string statement) {
    if (!is_sqlite_ && statement.contains("$1"))
      statement = fmt::format("DEALLOCATE ALL; PREPARE q (int) AS {}; EXECUTE q ({})", statement, parameter);
    const std::string said = "\n" + (is_sqlite_ ? sqlite_.ask(statement, parameter) : postgres_.sql(statement));
    return said.contains("\nE ") ? said.substr(said.find("\nE ") + 1) : said;
  }
  void run(const std::string& pattern) {
    for (const std::string& statement : pieces(grammar.expand(pattern), "; ")) {
      const std::string said = statement.empty() ? "" : ask(statement);
      REQUIRE_MESSAGE(!said.starts_with("E "), "seed " << seed_ << ": " << statement << ": " << said);
    }
  }

  Grammar grammar;
  sql::BatchCounts counts;
  int64_t parameter = 0;  // $1

 private:
  const bool is_sqlite_;
  const uint64_t seed_;
  const std::shared_ptr<test::MemoryGateway> gateway_ = counting_gateway(counts);
  Talk postgres_{gateway_, 7, true};
  SqliteClient sqlite_{*gateway_};
};

/// Returns how many of the queries have finished in batches.
uint64_t compare_answers(const std::string& dialect, uint64_t seed, uint64_t queries) {
  SeededDatabase database{dialect, seed};
  Grammar& grammar = database.grammar;
  uint64_t finished = 0;
  for (uint64_t i = 0; i < queries; ++i) {
    if (i % 10 == 9) database.run("{change}");
    if (i == queries * 3 / 4) database.run("{policies}");
    const bool is_exact = i % 2 == 0;
    const std::string query = grammar.expand(is_exact ? "{exact}" : "{loose}");
    database.parameter = std::stoi(grammar.expand("{digit}"));
    const std::string own_write = grammar.expand(i % 15 == 14 ? "BEGIN; {change}" : "");
    const auto answer = [&](const std::string& mode) {
      database.run("{setting} = " + mode);
      database.run(own_write);
      const std::string said = database.ask(query);
      if (!own_write.empty()) database.run("ROLLBACK");
      return is_exact ? said : without_order(said);
    };
    const std::string by_rows = answer("off");
    const uint64_t before = database.counts.finished;
    CHECK_MESSAGE(answer("force") == by_rows, "seed " << seed << ", $1 = " << database.parameter << ": " << query);
    finished += database.counts.finished > before ? 1 : 0;
  }
  return finished;
}

void compare_dialect(const std::string& dialect) {
  constexpr uint64_t queries = 120;
  const uint64_t first = test::setting("DDB_SEED", 1), seeds = test::setting("DDB_BATCH_SEEDS", test::test_size(6, 100));
  uint64_t finished = 0;
  for (uint64_t seed = first; seed < first + seeds; ++seed) finished += compare_answers(dialect, seed, queries);
  CHECK(finished > seeds * queries * 2 / 5);
}

TEST_CASE("batches: seeded queries of SQLite answer as without them (BT1, BT2)") { compare_dialect("sqlite"); }
TEST_CASE("batches: seeded queries of PostgreSQL answer as without them (BT1, BT2)") { compare_dialect("postgresql"); }

/// A shape that always declined would compare the row path with itself. Queries that fail must decline, and do not count.
void check_shapes(const std::string& dialect) {
  constexpr int queries_per_seed = 5;
  struct Tally {
    int answered = 0, finished = 0, percent_min = 0;
  };
  std::map<std::string, Tally> by_shape;
  for (const uint64_t seed : {1, 2, 4, 5}) {  // every third has values at which batches have to decline
    SeededDatabase database{dialect, seed};
    database.run("{setting} = force");
    for (const char* const rule : {"exact", "loose"}) {
      for (const std::string& shape : database.grammar.choices(rule)) {
        Tally& tally = by_shape[shape];
        tally.percent_min = database.grammar.percent_finishing(shape);
        for (int i = 0; i < queries_per_seed; ++i) {
          const uint64_t before = database.counts.finished;
          if (database.ask(database.grammar.expand(shape)).starts_with("E ")) continue;
          ++tally.answered;
          tally.finished += database.counts.finished > before ? 1 : 0;
        }
      }
    }
  }
  for (const auto& [shape, tally] : by_shape) {
    const std::string figures = fmt::format("{} of {} finish: {}", tally.finished, tally.answered, shape);
    CHECK_MESSAGE(tally.answered > 0, figures);
    CHECK_MESSAGE(100 * tally.finished >= tally.percent_min * tally.answered, figures);
  }
}

TEST_CASE("batches: each shape of SQLite's queries finishes in them") { check_shapes("sqlite"); }
TEST_CASE("batches: each shape of PostgreSQL's queries finishes in them") { check_shapes("postgresql"); }

TEST_CASE("BI7: a row that a filter drops raises no error, wherever it comes from") {
  Talk talk;
  REQUIRE(does(
      talk,
      "SET ddb.batches = off; CREATE TABLE t (id int PRIMARY KEY, n int, kind int, word text); CREATE TABLE pair (a int, b int); "
      "INSERT INTO t VALUES (1, 5, 3, 'a'), (2, 0, NULL, NULL), (3, 2, 3, 'b'), (4, 0, 7, 'z'); "
      "INSERT INTO pair VALUES (1, 5), (3, 2), (4, 0), (1, 1)"));
  for (const bool has_own_write : {false, true}) {
    if (has_own_write) REQUIRE(does(talk, "BEGIN; INSERT INTO t VALUES (5, 0, 7, 'z')"));
    for (const char* const filter : {"kind = 3", "kind <> 7", "kind < 7", "kind IN (1, 3)", "word IN ('a', 'b')", "id IN (1, 3)",
                                     "kind IS NOT NULL AND id <> 4 AND id <> 5"}) {
      const std::string found = fmt::format("FROM t WHERE 10 / n > 1 AND {}", filter);
      INFO(found);
      CHECK(rows(talk, "SELECT count(*) " + found) == "2");
      CHECK(rows(talk, "SELECT count(*) FROM pair WHERE (a, b) NOT IN (SELECT id, n " + found + ")") == "2");
      CHECK(rows(talk, "SELECT sum((SELECT count(*) " + found + " AND n + a > 0)) FROM pair") == "8");
    }
  }
}

TEST_CASE("batches: no function runs for a row that a policy hides (SE14)") {
  for (const char* const policy : {"k + 0 <> 0", "md5(k::text) <> md5('0')", "k IN (SELECT k FROM shown)"}) {
    INFO(std::string{policy});
    sql::BatchCounts counts;
    Talk talk{counting_gateway(counts), 7, true};
    REQUIRE_FALSE(talk.sql(fmt::format("CREATE TABLE t (k int); CREATE TABLE shown (k int); INSERT INTO t VALUES (0), (2), (5); "
                                       "INSERT INTO shown VALUES (2), (5); CREATE ROLE clerk; GRANT ALL ON t, shown TO clerk; "
                                       "ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON t USING ({})",
                                       policy))
                      .contains("\nE "));
    talk.sql("SET ROLE clerk; SET ddb.batches = force");
    CHECK(talk.sql("SELECT sum(10 / k) FROM t").contains("D 7\n"));
    CHECK(talk.sql("SELECT count(*) FROM t WHERE 10 / k > 2").contains("D 1\n"));
    CHECK(talk.sql("SELECT count(*) FROM t JOIN shown s ON s.k = 10 / t.k").contains("D 2\n"));
    CHECK(counts.finished == 3);  // a division by zero would have made them decline
  }
}

}  // namespace ddb::pg::batch_tests
