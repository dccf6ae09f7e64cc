// The same answers as PostgreSQL's: those of a real one are recorded in answers.txt. The environment may have:
//   DDB_REPORT=1                    print each statement that differs in any way, shortest first, and the counts
//   DDB_PSQL="psql -X -h ... db"    ask anew and write the file, for the statements that are there and the seeded ones
//   DDB_SEEDS=100-199               with DDB_PSQL: leave the file alone, and report on NestedQueries of these seeds, 100 each
//   DDB_POLICIES=1                  ask as a role that row-level security applies to, with policies that hide nothing
#include "unit/pg/answers.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/time.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <tuple>

#include "pg/translate/query_reader.hpp"
#include "unit/pg/nested_queries.hpp"
#include "unit/pg/statements.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

constexpr const char* recorded = "t/unit/pg/answers.txt";

template <class Generator>
void add_seeded(std::vector<Answer>& answers, uint64_t first_seed, uint64_t last_seed, size_t statements_each) {
  for (uint64_t seed = first_seed; seed <= last_seed; ++seed) {
    Generator random{seed};
    for (size_t i = 0; i < statements_each; ++i) answers.push_back({random.next(), ""});
  }
}

std::vector<Answer> answers_of_postgres(const std::string& psql, std::vector<Answer> asked) {
  std::vector<std::string> setup;
  for (const std::string& table : names_of_tables()) setup.push_back("DROP TABLE IF EXISTS " + table + " CASCADE");
  setup.insert(setup.end(), tables_of_statements().begin(), tables_of_statements().end());
  return ask_postgres(psql, setup, names_of_tables(), std::move(asked));
}

/// Those of the file, unless the environment says otherwise.
std::vector<Answer> expected_answers() {
  const char* const psql = std::getenv("DDB_PSQL");
  if (const char* const seeds = std::getenv("DDB_SEEDS")) {
    REQUIRE_MESSAGE(psql != nullptr, "DDB_SEEDS needs a PostgreSQL to compare with: set DDB_PSQL");
    const std::string range = seeds;
    std::vector<Answer> asked;
    add_seeded<NestedQueries>(asked, std::stoull(range), std::stoull(range.substr(range.find('-') + 1)), 100);
    REQUIRE_MESSAGE(!asked.empty(), "DDB_SEEDS is a seed, or the first and the last: 100-199");
    return answers_of_postgres(psql, std::move(asked));
  }
  if (psql != nullptr) {
    std::vector<Answer> asked = read_answers(recorded);
    add_seeded<Statements>(asked, 1, 4, 150);
    add_seeded<ShapedStatements>(asked, 1, 1, 80);
    add_seeded<NestedQueries>(asked, 1, 11, 100);
    write_answers(recorded, answers_of_postgres(psql, std::move(asked)));
  }
  std::vector<Answer> answers = read_answers(recorded);
  REQUIRE(answers.size() > 4000);
  return answers;
}

/// Cancels a statement that computes for too long. Names one during which the process crashes, which doctest does not.
class Watch {
 public:
  Watch(Backend& backend, const std::string& statement) {
    watched = &backend;
    running = statement;
    struct sigaction action{};
    action.sa_handler = on_signal;
    action.sa_flags = SA_ONSTACK;
    for (size_t i = 0; i < signals.size(); ++i) sigaction(signals[i], &action, &before_[i]);
    limit_processor_time(seconds_max);
  }
  ~Watch() {
    limit_processor_time(0);
    for (size_t i = 0; i < signals.size(); ++i) sigaction(signals[i], &before_[i], nullptr);
  }

 private:
  static constexpr unsigned seconds_max = 3;
  static constexpr std::array signals{SIGPROF, SIGSEGV, SIGABRT};
  static inline Backend* watched = nullptr;
  static inline std::string_view running;

  /// Zero lifts the limit.
  static void limit_processor_time(time_t seconds) {
    const itimerval limit{.it_interval = {}, .it_value = {.tv_sec = seconds, .tv_usec = 0}};
    setitimer(ITIMER_PROF, &limit, nullptr);
  }

  static void on_signal(int number) {
    if (number == SIGPROF) return watched->interrupt();
    for (const std::string_view part : {std::string_view{"ended during: "}, running, std::string_view{"\n"}})
      std::ignore = write(STDERR_FILENO, part.data(), part.size());
    (void)std::signal(number, SIG_DFL);
    (void)std::raise(number);
  }

  std::array<struct sigaction, signals.size()> before_{};
};

/// ddb with the tables of the statements.
class Examinee {
 public:
  Examinee() {
    for (const std::string& statement : tables_of_statements()) REQUIRE(does(talk_, statement));
    if (std::getenv("DDB_POLICIES") != nullptr) restrict_role();
    first_rows_ = all_rows();
  }

  /// A change is rolled back.
  Answer ask(const std::string& statement) {
    const Watch watch{*talk_.backend, statement};
    const bool change = is_change(statement);
    if (change) REQUIRE(does(talk_, "BEGIN"));
    said_ = talk_.sql(statement);
    Answer out{statement, answer_of(said_), message('T')};
    for (size_t at = 0; (at = out.columns.find("?column?:")) != std::string::npos;) out.columns.erase(at, 8);
    if (!change) return out;
    out.rows = sorted_lines(out.rows);
    const std::string tag = message('C');
    if (!out.failed()) out.changes = changes_between(tag.substr(tag.rfind(' ') + 1), first_rows_, all_rows());
    REQUIRE(does(talk_, "ROLLBACK"));
    return out;
  }

  /// SQLite reads it as it is.
  bool lacks_tree(const std::string& statement) const {
    const auto schema = talk_.memory.catalog->schema();
    const auto written = read_query({.text = statement, .schema = *schema}, Tree::of(statement));
    return is_query(statement) && (!written || !written->by_tree);
  }

  /// The first message of this type in the last answer, or nothing.
  std::string message(char type) const {
    for (const std::string& line : lines_of(said_))
      if (line.starts_with(std::string{type, ' '})) return line.substr(2);
    return "";
  }

 private:
  void restrict_role() {
    REQUIRE(does(talk_, "CREATE ROLE reader; GRANT CREATE ON SCHEMA public TO reader"));
    REQUIRE(
        does(talk_, "GRANT ALL ON ALL TABLES IN SCHEMA public TO reader; GRANT ALL ON ALL SEQUENCES IN SCHEMA public TO reader"));
    for (const std::string& table : names_of_tables())
      REQUIRE(does(talk_, fmt::format("ALTER TABLE {0} ENABLE ROW LEVEL SECURITY; CREATE POLICY each ON {0} USING ({1})", table,
                                      "current_user = 'reader'")));
    REQUIRE(does(talk_, "SET ROLE reader"));
  }

  std::string all_rows() {
    std::string out;
    for (const std::string& table : names_of_tables()) out += answer_of(talk_.sql(query_of_rows(table)));
    return out;
  }

  Talk talk_;
  std::string first_rows_;
  std::string said_;
};

enum class Verdict { wrong, columns, refused, accepted, state, known, same };
constexpr std::array verdict_names{"WRONG", "COLUMNS", "REFUSED", "ACCEPTED", "STATE", "KNOWN", "SAME"};

/// The beginnings of statements whose answers differ as ddb-pg(7) says. The test fails when one of them stops to differ.
constexpr std::string_view known_differences[]{// PostgreSQL finds a literal malformed, and releases have taken it.
                                               "VALUES (1), ('x')", "SELECT 1 UNION SELECT 'x'", "SELECT issued - '1 day'",
                                               "SELECT tags || 'x'", "SELECT CASE WHEN id > 0 THEN id ELSE 'x'",
                                               R"(SELECT '{"a}","\"{",{}}'::text[] IS NULL)", "SELECT ARRAY[1, 'a']",
                                               // To SQLite it is zero.
                                               "SELECT id FROM book ORDER BY id OFFSET -1",
                                               // Only the result of a sum has to fit its type.
                                               "SELECT 2147483647 + id - id",
                                               // The value is equal, and has other spaces at its end.
                                               "SELECT a FROM c UNION SELECT 'ab'",
                                               // An array of records is one of texts.
                                               "SELECT ARRAY(SELECT (id, name)"};

bool is_known_difference(std::string_view statement) {
  return std::ranges::any_of(known_differences, [&](std::string_view start) { return statement.starts_with(start); });
}

/// A * stands for any oid. The names of types and relations are texts in ddb.
bool same_columns(std::string said, std::string_view given) {
  for (const char* const type : {":2205", ":2206"})
    for (size_t at = 0; (at = said.find(type)) != std::string::npos;) said.replace(at, 5, ":25");
  std::string_view expected = said;
  for (size_t star = 0; (star = expected.find(":*")) != expected.npos; expected.remove_prefix(star + 2)) {
    if (!given.starts_with(expected.substr(0, star + 1))) return false;
    given.remove_prefix(std::min(given.find(',', star), given.size()));
  }
  return expected == given;
}

Verdict verdict_on(const Answer& expected, const Answer& given) {
  if (given.rows == "ERROR 57014\n") return Verdict::wrong;  // cancelled by Watch
  if (expected.failed() && given.failed()) return expected.rows == given.rows ? Verdict::same : Verdict::state;
  if (given.failed()) return Verdict::refused;
  if (expected.failed()) {
    // What PostgreSQL cannot read may work. But for too many rows, a bad value or a broken constraint, no answer is right.
    const std::string error_class = expected.rows.substr(6, 2);
    return error_class == "21" || error_class == "22" || error_class == "23" ? Verdict::wrong : Verdict::accepted;
  }
  if (expected.rows != given.rows || expected.changes != given.changes) return Verdict::wrong;
  return expected.columns.empty() || same_columns(expected.columns, given.columns) ? Verdict::same : Verdict::columns;
}

}  // namespace

TEST_CASE("PostgreSQL's answers") {
  const std::vector<Answer> answers = expected_answers();
  const bool report = std::getenv("DDB_REPORT") != nullptr || std::getenv("DDB_SEEDS") != nullptr;
  Examinee examinee;
  std::array<size_t, verdict_names.size()> counts{};
  std::multimap<size_t, std::string> differences;  // by the length of the statement
  for (const Answer& expected : answers) {
    CAPTURE(expected.statement);
    const Answer given = examinee.ask(expected.statement);
    Verdict verdict = verdict_on(expected, given);
    if (verdict <= Verdict::columns && is_known_difference(expected.statement)) verdict = Verdict::known;
    ++counts[static_cast<size_t>(verdict)];
    const bool unread = !expected.failed() && !given.failed() && examinee.lacks_tree(expected.statement);
    CHECK_FALSE(unread);  // TY2
    if (verdict == Verdict::same) continue;
    const std::string difference = verdict_names[static_cast<size_t>(verdict)] + (" " + expected.statement) + "\n" +
                                   marked_lines("  pg  ", marked_answer(expected)) +
                                   marked_lines("  ddb ", given.failed() ? examinee.message('E') : marked_answer(given));
    if (report) differences.emplace(expected.statement.size(), difference);
    else if (verdict == Verdict::wrong || verdict == Verdict::columns) FAIL_CHECK(difference);
  }
  if (report) {
    for (const auto& [length, difference] : differences) std::cout << difference;
    std::cout << answers.size() << " statements";
    for (size_t i = 0; i < counts.size(); ++i) std::cout << ", " << counts[i] << " " << verdict_names[i];
    std::cout << "\n";
  }
  // What is missing is named; another answer is never given.
  CHECK(counts[static_cast<size_t>(Verdict::wrong)] == 0);
  CHECK(counts[static_cast<size_t>(Verdict::columns)] == 0);
  CHECK(counts[static_cast<size_t>(Verdict::refused)] * 100 < answers.size());
  if (std::getenv("DDB_SEEDS") != nullptr) return;
  CHECK(counts[static_cast<size_t>(Verdict::known)] == std::size(known_differences));
}
