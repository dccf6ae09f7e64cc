// Two clients do everything in every order, with errors and lost requests between: whatever they send, the process goes on, and answers.
//
// DDB_STORM=FIRST-LAST runs these seeds; DDB_STORM_LOG=FILE has what the clients send, so that the end of it names what ended the process.
#include <pthread.h>

#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <mutex>
#include <stop_token>
#include <thread>

#include "unit/pg/recorded.hpp"
#include "unit/pg/statements.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

constexpr uint64_t seeds = 6;
constexpr size_t steps_each = 400;
#ifdef __SANITIZE_ADDRESS__
constexpr size_t stack_bytes = 32 << 20;  // its frames have red zones, and their variables share no slots
#else
constexpr size_t stack_bytes = 3 << 20;  // as a gateway's sessions have
#endif

/// Some statements have no end: their client cancels them.
class Patience {
 public:
  explicit Patience(Backend& backend)
      : thread_{[this, &backend](const std::stop_token& over) {
          std::unique_lock lock{mutex_};
          while (!over_.wait_for(lock, over, limit, [&] { return over.stop_requested(); })) backend.interrupt();
        }} {}

 private:
  static constexpr std::chrono::seconds limit{10};
  std::mutex mutex_;
  std::condition_variable_any over_;
  std::jthread thread_;
};

class Storm {
 public:
  Storm(uint64_t seed, const std::vector<std::string>& recorded) : state_{seed * 2 + 1}, recorded_{recorded} {
    if (const char* const path = std::getenv("DDB_STORM_LOG")) log_.open(path);
    log_ << "-- seed " << seed << '\n' << std::flush;
    for (const std::string& table : tables_of_statements()) first_.sql(table);
    first_.memory.kv.on_request = [this](const char*) { return disturbed(); };
    first_.memory.meta.on_request = [this](const char*) { return disturbed(); };
  }

  void run(size_t steps) {
    for (size_t i = 0; i < steps; ++i) step(below(4) == 0 ? second_ : first_);
    disturb_in_ = 0;
    for (Talk* const talk : {&first_, &second_}) {
      send(*talk, message('c') + sync_point());  // whatever it is in
      send(*talk, query("ROLLBACK"));
      send(*talk, query("RESET ALL"));  // some settings refuse queries
      CHECK(send(*talk, query("SELECT 1 AS one")).ends_with("D 1\nC SELECT 1\nZ I\n"));
    }
  }

 private:
  uint32_t below(uint32_t limit) {
    state_ = state_ * 6364136223846793005u + 1442695040888963407u;
    return static_cast<uint32_t>(state_ >> 33) % limit;
  }
  template <class List>
  auto pick(const List& from) {
    return *(std::begin(from) + below(static_cast<uint32_t>(std::size(from))));
  }

  /// Once in a while a request of the store fails, or the statement is cancelled meanwhile.
  Result<void> disturbed() {
    if (disturb_in_ == 0 || --disturb_in_ > 0) return {};
    switch (below(5)) {
      case 0: return fail(Code::conflict, "another transaction wrote what this one read");
      case 1: return fail(Code::unknown_outcome, "no answer has come");
      case 2: return fail(Code::unavailable, "no answer has come");
      default: first_.backend->interrupt(), second_.backend->interrupt();
    }
    return {};
  }

  std::string send(Talk& talk, const Bytes& bytes) {
    const Patience patience{*talk.backend};
    const std::string said = talk.ask(bytes);
    log_ << said << std::flush;
    CHECK(talk.open);
    CHECK(!said.contains("E XX000"));
    return said;
  }
  std::string sql(Talk& talk, const std::string& text) {
    log_ << (&talk == &first_ ? "1> " : "2> ") << text << ";" << '\n' << std::flush;
    return send(talk, query(text));
  }

  std::string recorded() { return pick(recorded_); }

  /// Tokens go, come twice, or give way to others.
  std::string bent(std::string text) {
    static constexpr std::array others{"NULL",
                                       "(",
                                       ")",
                                       ",",
                                       "'",
                                       "\"",
                                       "$1",
                                       "$999999999",
                                       "99999999999999999999",
                                       "-9223372036854775808",
                                       "1e400",
                                       "''",
                                       "*",
                                       "::",
                                       "::int[]",
                                       "[1:2]",
                                       ".",
                                       ";",
                                       "AS",
                                       "FROM",
                                       "SELECT",
                                       "WHERE",
                                       "IN",
                                       "ANY",
                                       "ARRAY[",
                                       "]",
                                       "CASE",
                                       "END",
                                       "interval '1 year'",
                                       "'NaN'",
                                       "'infinity'",
                                       "'{'",
                                       "E'\\xff'",
                                       "$$",
                                       "--",
                                       "/*",
                                       "WITH x AS (",
                                       "RETURNING *",
                                       "ON CONFLICT",
                                       "USING",
                                       "OVER ()",
                                       "FILTER (WHERE",
                                       "LATERAL",
                                       "NOT",
                                       "IS",
                                       "COLLATE \"C\"",
                                       "AT TIME ZONE 'x'",
                                       "DEFAULT",
                                       "public.",
                                       "pg_catalog.",
                                       "text",
                                       "numeric(1000,999)",
                                       "row(",
                                       "0",
                                       "-1"};
    for (uint32_t changes = 1 + below(3); changes > 0; --changes) {
      const auto tokens = sql::tokenize(text);
      if (tokens.empty()) return text;
      const auto token = pick(tokens);
      const std::string itself = text.substr(token.offset, token.size);
      const auto other = pick(tokens);
      switch (below(5)) {
        case 0: text.erase(token.offset, token.size); break;
        case 1: text.insert(token.offset, itself + " "); break;
        case 2: text.replace(token.offset, token.size, text.substr(other.offset, other.size)); break;
        case 3: text.insert(token.offset, std::string{pick(others)} + " "); break;
        default: text.replace(token.offset, token.size, pick(others)); break;
      }
    }
    return text;
  }

  std::string control() {
    static constexpr std::array all{"BEGIN",
                                    "BEGIN",
                                    "BEGIN",
                                    "COMMIT",
                                    "COMMIT",
                                    "ROLLBACK",
                                    "ROLLBACK",
                                    "SAVEPOINT a",
                                    "SAVEPOINT a",
                                    "SAVEPOINT b",
                                    "ROLLBACK TO a",
                                    "ROLLBACK TO b",
                                    "RELEASE a",
                                    "COMMIT AND CHAIN",
                                    "ROLLBACK AND CHAIN",
                                    "BEGIN READ ONLY",
                                    "BEGIN ISOLATION LEVEL READ COMMITTED",
                                    "BEGIN ISOLATION LEVEL REPEATABLE READ",
                                    "SET TRANSACTION ISOLATION LEVEL READ COMMITTED",
                                    "SELECT 1/0",
                                    "SELECT nonsense",
                                    "syntax error",
                                    "INSERT INTO u VALUES (1, NULL)",
                                    "SELECT set_config('app.user', 'ada', true)",
                                    "SELECT set_config('app.other', 'ada', false)",
                                    "SET LOCAL app.tenant = '7'",
                                    "SET LOCAL search_path = public",
                                    "SET LOCAL TimeZone = 'America/Chicago'",
                                    "SET client_encoding = 'LATIN1'",
                                    "SET search_path = nowhere, public",
                                    "RESET ALL",
                                    "RESET app.user",
                                    "SHOW app.user",
                                    "SET ROLE none",
                                    "SET SESSION CHARACTERISTICS AS TRANSACTION READ WRITE",
                                    "SET session_replication_role = replica",
                                    "SET CONSTRAINTS ALL DEFERRED",
                                    "SET CONSTRAINTS ALL IMMEDIATE",
                                    "DISCARD ALL",
                                    "DISCARD TEMP",
                                    "DEALLOCATE ALL",
                                    "LISTEN news",
                                    "UNLISTEN *",
                                    "NOTIFY news, 'x'",
                                    "SELECT pg_notify('news', repeat('x', 9000))",
                                    "LOCK TABLE m IN SHARE MODE NOWAIT",
                                    "LOCK TABLE u NOWAIT",
                                    "SELECT pg_try_advisory_lock(1)",
                                    "SELECT pg_try_advisory_xact_lock(1)",
                                    "SELECT pg_advisory_unlock_all()",
                                    "FETCH 1 FROM c",
                                    "FETCH ALL FROM c",
                                    "FETCH BACKWARD 1 FROM c",
                                    "MOVE 2 IN c",
                                    "CLOSE c",
                                    "CLOSE ALL",
                                    "EXECUTE p",
                                    "DEALLOCATE p",
                                    "SELECT 1; SELECT 1/0; SELECT 2",
                                    "BEGIN; SELECT 1; COMMIT; SELECT 1/0",
                                    "SELECT id FROM u WHERE k = 1 FOR UPDATE SKIP LOCKED",
                                    "CREATE TEMP TABLE IF NOT EXISTS held (a int) ON COMMIT DROP",
                                    "CREATE TEMP TABLE own (a int)",
                                    "DROP TABLE own",
                                    "SELECT pg_sleep(0)",
                                    "SELECT pg_cancel_backend(pg_backend_pid())",
                                    "CHECKPOINT",
                                    "EXPLAIN SELECT * FROM m",
                                    "TRUNCATE u",
                                    "DROP TABLE m CASCADE",
                                    ""};
    return pick(all);
  }

  void copy(Talk& talk) {
    static constexpr std::array commands{"COPY u FROM STDIN", "COPY u (k, w) FROM STDIN WITH (FORMAT csv)",
                                         "COPY m (i) FROM STDIN", "COPY u FROM STDIN WITH (FORMAT binary)",
                                         "SELECT 1; COPY u (k, w) FROM STDIN; SELECT 2"};
    static const std::array<std::string, 8> data{"100\tx\t\\N\t\\N\n", "101,x\n", "1", "\\.\n", "7\n8\n", "\n", "\"",
                                                 std::string(20, '\0')};
    if (!sql(talk, pick(commands)).contains("G")) return;
    for (uint32_t count = below(4); count > 0; --count) send(talk, message('d', pick(data)));
    switch (below(6)) {
      case 0: send(talk, message('f', cstring("no"))); break;
      case 1: send(talk, query("SELECT 1")); break;
      case 2: send(talk, sync_point()); [[fallthrough]];
      default: send(talk, message('c')); break;
    }
    send(talk, sync_point());
  }

  /// Of what Parse and Describe say, all that fits, or nearly so; portals are left, and asked for once they have gone.
  void extended(Talk& talk) {
    static const std::array<std::string, 12> values{"1",     "0",         "-1", "a",           "",    "2024-02-29",
                                                    "{1,2}", "{\"a\":1}", "t",  "99999999999", "1.5", "NaN"};
    const std::string name = pick(std::array{"", "", "s1", "s2"}), portal = pick(std::array{"", "", "p1", "p2", "c"});
    const std::string text = below(5) == 0 ? bent(recorded()) : below(6) == 0 ? control() : recorded();
    log_ << "P> " << name << " " << text << ";" << '\n' << std::flush;
    const std::string told = send(talk, parse(name, text) + describe('S', name) + sync_point());
    const size_t at = told.find("t ");
    const size_t line = at == told.npos ? 0 : told.find('\n', at) - at;
    const size_t count =
        at == told.npos || line <= 2 ? 0 : 1 + static_cast<size_t>(std::ranges::count(told.substr(at, line), ','));
    Texts given;
    for (size_t i = 0; i < std::min<size_t>(count, 100); ++i)
      given.push_back(below(6) == 0 ? std::nullopt : std::optional{pick(values)});
    const Format in = below(8) == 0 ? Format::binary : Format::text, out = below(4) == 0 ? Format::binary : Format::text;
    Bytes all = bound(portal, name, given, in, out);
    if (below(2) == 0) all += describe('P', portal);
    for (uint32_t times = below(3); times > 0; --times) all += execute(portal, below(3));
    switch (below(6)) {
      case 0: all += close('S', name); break;
      case 1: all += close('P', portal) + execute(portal, 1); break;
      case 2: all += message('H') + query(recorded()); break;
      default: break;
    }
    send(talk, all);
    if (below(4) == 0) sql(talk, below(2) == 0 ? control() : recorded());
    send(talk, sync_point());
    if (below(3) == 0) send(talk, execute(portal, below(3)) + sync_point());
  }

  void step(Talk& talk) {
    disturb_in_ = below(12) == 0 ? 1 + below(12) : 0;
    switch (below(20)) {
      case 0:
      case 1:
      case 2:
      case 3:
      case 4: sql(talk, control()); break;
      case 5: copy(talk); break;
      case 6:
        sql(talk, "DECLARE c " + std::string{pick(std::array{"", "SCROLL "})} + "CURSOR " + pick(std::array{"", "WITH HOLD "}) +
                      "FOR " + recorded());
        break;
      case 7: sql(talk, "PREPARE p AS " + recorded()); break;
      case 8:
      case 9:
      case 10: extended(talk); break;
      case 11:
      case 12:
      case 13: sql(talk, bent(recorded())); break;
      case 14: sql(talk, recorded() + "; " + recorded() + "; " + control()); break;
      default: sql(talk, recorded()); break;
    }
  }

  uint64_t state_;
  const std::vector<std::string>& recorded_;
  std::ofstream log_;
  uint64_t disturb_in_ = 0;  // requests; zero: not at all
  Talk first_;
  Talk second_{first_};
};

void on_small_stack(const std::function<void()>& run) {
  pthread_attr_t wanted;
  pthread_t thread{};
  REQUIRE(pthread_attr_init(&wanted) == 0);
  REQUIRE(pthread_attr_setstacksize(&wanted, stack_bytes) == 0);
  const auto begin = [](void* body) -> void* { return (*static_cast<const std::function<void()>*>(body))(), nullptr; };
  REQUIRE(pthread_create(&thread, &wanted, begin, const_cast<std::function<void()>*>(&run)) == 0);
  pthread_join(thread, nullptr);
  pthread_attr_destroy(&wanted);
}

}  // namespace

TEST_CASE("whatever clients send, the process goes on, and the next statement is answered") {
  const auto recorded = recorded_statements();
  REQUIRE(recorded.size() > 3000);
  uint64_t first = 1, last = seeds;
  if (const char* const wanted = std::getenv("DDB_STORM")) {
    first = std::strtoull(wanted, nullptr, 10);
    const char* const behind = std::strchr(wanted, '-');
    last = behind == nullptr ? first : std::strtoull(behind + 1, nullptr, 10);
  }
  for (uint64_t seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    on_small_stack([&] { Storm{seed, recorded}.run(steps_each); });
  }
}

TEST_CASE("statements that nest deeply are done, or refused") {
  struct Nest {
    const char* begin;
    const char* open;
    const char* middle;
    const char* close;
    const char* end;
  };
  static constexpr std::array nests{
      Nest{"SELECT ", "(", "1", ")", ""},
      Nest{"SELECT ", "NOT ", "true", "", ""},
      Nest{"SELECT ", "- ", "1", "", ""},
      Nest{"SELECT ", "", "1", "::int", ""},
      Nest{"SELECT ", "", "1", " + 1", ""},
      Nest{"SELECT ", "", "'a'", " || 'b'", ""},
      Nest{"SELECT ", "", "true", " AND i > 0", " FROM m"},
      Nest{"SELECT ", "", "'a'", " COLLATE \"C\"", ""},
      Nest{"SELECT ", "", "a", "[1]", " FROM m"},
      Nest{"SELECT ", "", "j", " -> 'a'", " FROM m"},
      Nest{"SELECT ", "coalesce(", "1", ", 2)", ""},
      Nest{"SELECT ", "lower(", "'a'", ")", ""},
      Nest{"SELECT ", "CASE WHEN true THEN ", "1", " END", ""},
      Nest{"SELECT ", "(SELECT ", "1", ")", ""},
      Nest{"SELECT * FROM ", "(SELECT * FROM ", "m", ") x", ""},
      Nest{"SELECT * FROM ", "(", "m", " CROSS JOIN u)", ""},
      Nest{"SELECT 1 WHERE 1 IN ", "(SELECT 1 WHERE 1 IN ", "(1)", ")", ""},
      Nest{"SELECT ", "ARRAY[", "1", "]", ""},
      Nest{"SELECT ", "ROW(", "1", ")", ""},
      Nest{"SELECT ", "/* ", "", " */", "1"},
      Nest{"SELECT '", "{", "1", "}", "'::int[]"},
      Nest{"SELECT '", "[", "1", "]", "'::jsonb"},
      Nest{"SELECT '", "{\"a\":", "1", "}", "'::jsonb = '1'"},
      Nest{"SELECT jsonb_pretty('", "[", "1", "]", "')"},
      Nest{"SELECT '", "[", "1", "]", "'::jsonb @> '[1]'"},
      Nest{"SELECT jsonb_path_query('1', '", "(", "$", ")", "')"},
      Nest{"SELECT jsonb_path_query('1', '$", " ? (@", " == 1", ")", "')"},
      Nest{"SELECT 'aaa' ~ '", "(", "a", ")*", "'"},
      Nest{"SELECT 'aaa' LIKE '", "%a", "", "_", "'"},
      Nest{"DO $$ ", "BEGIN ", "NULL; ", "END; ", "$$"},
      Nest{"DO $$ BEGIN ", "IF true THEN ", "NULL; ", "END IF; ", "END $$"},
      Nest{"", "WITH x AS (", "SELECT 1", ") SELECT * FROM x", ""},
      Nest{"", "EXPLAIN ", "SELECT 1", "", ""},
      Nest{"", "(", "SELECT 1", ")", ""},
      Nest{"SELECT 1", " UNION SELECT 2", "", "", ""},
      Nest{"INSERT INTO u (k, w) VALUES ", "(1, 'a'), ", "(2, 'b')", "", ""},
      Nest{"CREATE VIEW deep AS SELECT ", "(", "1", ")", " AS x"},
      Nest{"CREATE TABLE deep (a int CHECK ", "(", "a > 1", ")", ")"},
      Nest{"CREATE FUNCTION deep() RETURNS int LANGUAGE sql AS $$ SELECT ", "(", "1", ")", " $$"},
  };
  on_small_stack([] {
    Talk talk;
    for (const auto& table : tables_of_statements()) talk.sql(table);
    for (const Nest& nest : nests) {
      for (const size_t depth : {30u, 190u, 1000u}) {
        std::string text = nest.begin;
        for (size_t i = 0; i < depth; ++i) text += nest.open;
        text += nest.middle;
        for (size_t i = 0; i < depth; ++i) text += nest.close;
        text += nest.end;
        CAPTURE(text.substr(0, 100));
        CAPTURE(depth);
        const std::string said = talk.sql(text);
        CHECK(said.ends_with("Z I\n"));
        CHECK(!said.contains("E XX000"));
        talk.sql("DROP VIEW IF EXISTS deep; DROP TABLE IF EXISTS deep; DROP FUNCTION IF EXISTS deep()");
      }
    }
  });
}
