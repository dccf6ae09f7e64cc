#include "pg/backend.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>

#include "pg/protocol/copy.hpp"
#include "pg/type/json.hpp"
#include "pg/type/type_order.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

bool has(const std::string& text, std::string_view part) { return text.contains(part); }

}  // namespace

TEST_CASE("start-up: encryption is declined, parameters are told, the server is ready") {
  Talk talk{false};
  talk.backend->feed(untyped(number(80877103, 4)));
  CHECK(talk.backend->work());
  CHECK(std::exchange(talk.said, {}) == "N");
  const std::string answer = talk.ask(startup("ann"));
  CHECK(answer.starts_with("R\nS application_name=\nS client_encoding=UTF8\n"));
  CHECK(has(answer, "S session_authorization=ann\n"));
  CHECK(has(answer, "S standard_conforming_strings=on\n"));
  CHECK(answer.ends_with("K\nZ I\n"));
  CHECK(talk.sql("SELECT current_user, current_database()") == "T current_user:19,current_database:19\nD ann|ddb\nC SELECT 1\nZ I\n");
  talk.ask(message('X'));
  CHECK(!talk.open);
}

TEST_CASE("start-up: what is wrong ends it") {
  const auto refused = [](const Bytes& bytes) {
    Talk talk{false};
    const std::string answer = talk.ask(bytes);
    CHECK(!talk.open);
    return answer;
  };
  CHECK(refused(untyped(number(3 << 16, 4) + cstring("database") + cstring("x") + '\0')) == "E 28000 no PostgreSQL user name specified in startup packet\n");
  CHECK(refused(untyped(number(3 << 16, 4) + cstring("user") + cstring("x") + cstring("client_encoding") + cstring("MORSE") + '\0')) ==
        "E 22023 invalid value for parameter \"client_encoding\": \"MORSE\"\n");
  CHECK(has(refused("GET / HTTP/1.0\r\n\r\n"), "E 08P01 invalid length of startup packet"));
}

TEST_CASE("a cancel request has a connection of its own") {
  Talk talk{false};
  CHECK(talk.ask(untyped(number(80877102, 4) + number(7, 4) + number(9, 4))).empty());
  CHECK(!talk.open);
  REQUIRE(talk.cancelled);
  CHECK(talk.cancelled->secret == 9);
}

TEST_CASE("simple queries: types as declared, of literals and of the first row") {
  Talk talk;
  CHECK(talk.sql("CREATE TABLE t (a INTEGER PRIMARY KEY, b varchar(9), c boolean, d int)") == "C CREATE TABLE\nZ I\n");
  CHECK(talk.sql("INSERT INTO t VALUES (1, 'x', true, 2), (2, NULL, false, 3)") == "C INSERT 0 2\nZ I\n");
  CHECK(talk.sql("SELECT * FROM t") == "T a:23,b:1043,c:16,d:23\nD 1|x|t|2\nD 2|NULL|f|3\nC SELECT 2\nZ I\n");
  CHECK(talk.sql("SELECT count(*), 1, 'x', a + 1, a = 1, 1.5, a::int FROM t WHERE a = 1") ==
        "T count:20,?column?:23,?column?:25,?column?:23,?column?:16,?column?:1700,a:23\nD 1|1|x|2|t|1.5|1\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("SELECT a FROM t WHERE false") == "T a:23\nC SELECT 0\nZ I\n");
  CHECK(has(talk.sql("SELECT a, ,"), "E 42601 syntax error at or near"));
  CHECK(talk.sql("UPDATE t SET b = 'y' WHERE a > 0") == "C UPDATE 2\nZ I\n");
  CHECK(talk.sql("DELETE FROM t WHERE a = 1 RETURNING b") == "T b:1043\nD y\nC DELETE 1\nZ I\n");
  CHECK(talk.sql("") == "I\nZ I\n");
  CHECK(talk.sql(" ; -- nothing") == "I\nZ I\n");
}

TEST_CASE("the socket options of libpq are ignored when a driver sends them as settings") {
  const auto answer_to = [](const char* name) {
    Talk talk{false};
    return talk.ask(untyped(number(3 << 16, 4) + cstring("user") + cstring("ann") + cstring(name) + cstring("5") + '\0'));
  };
  for (const char* name : {"connect_timeout", "keepalives_idle", "keepalives_interval", "tcp_user_timeout"})
    CHECK(answer_to(name).ends_with("Z I\n"));
  CHECK(has(answer_to("nonsense"), "42704"));
}

TEST_CASE("errors have a state, and a place in characters") {
  Talk talk;
  CHECK(talk.sql("SELECT 1; SELEC") == "T ?column?:23\nD 1\nC SELECT 1\nE 42601 syntax error at or near \"SELEC\" @11\nZ I\n");
  CHECK(talk.sql("SELECT '\xc3\xa9', nonsense") == "E 42703 column \"nonsense\" does not exist @13\nZ I\n");
  CHECK(talk.sql("SELECT 1::int, nonsense") == "E 42703 column \"nonsense\" does not exist @16\nZ I\n");
  CHECK(has(talk.sql("SELECT * FROM nope"), "E 42P01 relation \"nope\" does not exist"));
  CHECK(talk.sql("SELECT '\xff'") == "E 22021 invalid byte sequence for encoding \"UTF8\": 0xff\nZ I\n");
  CHECK(has(talk.sql("SELECT 1 WHERE 2::nonsense = 1"), "E 42704 type \"nonsense\" does not exist @19"));
  CHECK(talk.sql("SET nonsense = 1") == "E 42704 unrecognized configuration parameter \"nonsense\"\nZ I\n");
}

TEST_CASE("several statements of a query are one transaction (TB1)") {
  Talk talk;
  talk.sql("CREATE TABLE t (a INTEGER PRIMARY KEY)");
  CHECK(has(talk.sql("INSERT INTO t VALUES (1); INSERT INTO t VALUES (1)"), "E 23505 duplicate key value violates unique constraint \"t_pkey\""));
  CHECK(talk.sql("SELECT a FROM t") == "T a:23\nC SELECT 0\nZ I\n");
  CHECK(talk.sql("INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)") == "C INSERT 0 1\nC INSERT 0 1\nZ I\n");
  CHECK(talk.sql("INSERT INTO t VALUES (3); COMMIT; INSERT INTO t VALUES (1)") ==
        "C INSERT 0 1\nN 25P01 there is no transaction in progress\nC COMMIT\nE 23505 duplicate key value violates unique constraint \"t_pkey\"\nZ I\n");
  CHECK(talk.sql("SELECT max(a) FROM t") == "T max:23\nD 3\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("INSERT INTO t VALUES (4); BEGIN; INSERT INTO t VALUES (5)").ends_with("Z T\n"));
  CHECK(talk.sql("ROLLBACK") == "C ROLLBACK\nZ I\n");
  CHECK(talk.sql("SELECT max(a) FROM t") == "T max:23\nD 3\nC SELECT 1\nZ I\n");
}

TEST_CASE("transaction blocks: their state, and nothing but their end after an error (TB3)") {
  Talk talk;
  talk.sql("CREATE TABLE t (a INTEGER PRIMARY KEY)");
  CHECK(talk.sql("BEGIN ISOLATION LEVEL READ COMMITTED, READ WRITE") == "C BEGIN\nZ T\n");
  CHECK(talk.sql("BEGIN") == "N 25001 there is already a transaction in progress\nC BEGIN\nZ T\n");
  CHECK(talk.sql("INSERT INTO t VALUES (1)") == "C INSERT 0 1\nZ T\n");
  CHECK(has(talk.sql("SELECT nonsense"), "Z E\n"));
  CHECK(talk.sql("SELECT 1") == "E 25P02 current transaction is aborted, commands ignored until end of transaction block\nZ E\n");
  CHECK(talk.sql("COMMIT") == "C ROLLBACK\nZ I\n");
  CHECK(talk.sql("SELECT count(*) FROM t") == "T count:20\nD 0\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("ROLLBACK") == "N 25P01 there is no transaction in progress\nC ROLLBACK\nZ I\n");
  CHECK(talk.sql("START TRANSACTION READ ONLY") == "C START TRANSACTION\nZ T\n");
  CHECK(talk.sql("INSERT INTO t VALUES (1)") == "E 25006 cannot execute this statement in a read-only transaction\nZ E\n");
  CHECK(talk.sql("END AND CHAIN") == "C ROLLBACK\nZ T\n");
  CHECK(talk.sql("SHOW transaction_read_only") == "T transaction_read_only:25\nD on\nC SHOW\nZ T\n");  // as the one before
  CHECK(talk.sql("SET TRANSACTION READ WRITE") == "C SET\nZ T\n");
  CHECK(talk.sql("INSERT INTO t VALUES (1)") == "C INSERT 0 1\nZ T\n");
  CHECK(talk.sql("COMMIT WORK") == "C COMMIT\nZ I\n");
}

TEST_CASE("levels of isolation are what they are in PostgreSQL, but for the default (P12, P13)") {
  Talk talk;
  const auto level = [&] {
    const std::string shown = talk.sql("SHOW transaction_isolation");
    return shown.substr(shown.find("D ") + 2, shown.find("\nC") - shown.find("D ") - 2);
  };
  talk.sql("CREATE TABLE t (a INTEGER PRIMARY KEY, b INT)");
  talk.sql("INSERT INTO t VALUES (1, 1), (2, 1)");
  // Reads one row and writes another, while someone else changes the first.
  const auto skewed = [&](const std::string& begin, const std::string& select = "SELECT b FROM t WHERE a = 1") {
    talk.sql(begin);
    CHECK(has(talk.sql(select), "D 1\n"));
    const auto other = *sql::Session::open(talk.memory.kv, *talk.memory.catalog);
    CHECK(other->execute("UPDATE t SET b = 0 WHERE a = 1"));
    CHECK(has(talk.sql("UPDATE t SET b = b + 1 WHERE a = 2"), "C UPDATE 1"));
    const bool committed = has(talk.sql("COMMIT"), "C COMMIT");
    CHECK(other->execute("UPDATE t SET b = 1 WHERE a = 1"));
    return committed;
  };
  CHECK(!skewed("BEGIN"));
  CHECK(skewed("BEGIN ISOLATION LEVEL READ COMMITTED"));
  CHECK(skewed("BEGIN ISOLATION LEVEL READ UNCOMMITTED"));
  CHECK(!skewed("BEGIN ISOLATION LEVEL READ COMMITTED", "SELECT b FROM t WHERE a = 1 FOR UPDATE"));
  CHECK(skewed("BEGIN ISOLATION LEVEL REPEATABLE READ"));
  CHECK(!skewed("BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT b FROM t WHERE a = 1 FOR UPDATE"));
  CHECK(!skewed("BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT b FROM (SELECT * FROM t FOR SHARE) WHERE a = 1"));
  CHECK(!skewed("BEGIN ISOLATION LEVEL REPEATABLE READ; LOCK TABLE t IN SHARE MODE"));
  CHECK(level() == "serializable");
  CHECK(!skewed("BEGIN"));

  CHECK(talk.sql("SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ") == "C SET\nZ I\n");
  CHECK(level() == "repeatable read");
  CHECK(skewed("BEGIN"));
  CHECK(skewed("BEGIN"));
  CHECK(!skewed("BEGIN; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE"));
  CHECK(talk.sql("SET default_transaction_isolation = 'chaos'") == "E 22023 invalid value for parameter \"default_transaction_isolation\": \"chaos\"\nZ I\n");
  talk.sql("RESET default_transaction_isolation");
  CHECK(level() == "serializable");
  CHECK(!skewed("BEGIN"));

  // What runs first in a transaction may be no query of the client's.
  talk.sql("CREATE TABLE u (a INTEGER PRIMARY KEY)");
  CHECK(skewed("BEGIN ISOLATION LEVEL REPEATABLE READ"));
  CHECK(!skewed("BEGIN; TRUNCATE u"));
  talk.sql("SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ");
  CHECK(skewed("BEGIN; TRUNCATE u"));
  talk.sql("RESET ALL");
  CHECK(!skewed("BEGIN; TRUNCATE u"));

  talk.sql("BEGIN; SELECT count(*) FROM t");
  CHECK(talk.sql("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ") == "E 25001 SET TRANSACTION ISOLATION LEVEL must be called before any query\nZ E\n");
  talk.sql("ROLLBACK");
  CHECK(level() == "serializable");
  CHECK(talk.sql("SET TRANSACTION READ ONLY") == "N 25P01 SET TRANSACTION can only be used in transaction blocks\nC SET\nZ I\n");
}

TEST_CASE("savepoints take a block back out of its failed state") {
  Talk talk;
  talk.sql("CREATE TABLE t (a INTEGER PRIMARY KEY)");
  CHECK(talk.sql("SAVEPOINT s") == "E 25P01 savepoints are for transaction blocks\nZ I\n");
  talk.sql("BEGIN");
  talk.sql("INSERT INTO t VALUES (1)");
  CHECK(talk.sql("SAVEPOINT s") == "C SAVEPOINT\nZ T\n");
  CHECK(has(talk.sql("INSERT INTO t VALUES (1)"), "Z E\n"));
  CHECK(talk.sql("ROLLBACK TO SAVEPOINT s") == "C ROLLBACK\nZ T\n");
  CHECK(talk.sql("COMMIT") == "C COMMIT\nZ I\n");
  CHECK(talk.sql("SELECT a FROM t") == "T a:23\nD 1\nC SELECT 1\nZ I\n");
}

TEST_CASE("settings are set, shown, told and undone with their transaction") {
  Talk talk;
  CHECK(talk.sql("SET application_name TO 'tool'") == "C SET\nS application_name=tool\nZ I\n");
  CHECK(talk.sql("SHOW application_name") == "T application_name:25\nD tool\nC SHOW\nZ I\n");
  talk.sql("BEGIN");
  CHECK(talk.sql("SET application_name = other") == "C SET\nS application_name=other\nZ T\n");
  CHECK(talk.sql("ROLLBACK") == "C ROLLBACK\nS application_name=tool\nZ I\n");
  talk.sql("BEGIN");
  CHECK(talk.sql("SET LOCAL work_mem = '1GB'") == "C SET\nZ T\n");
  CHECK(talk.sql("SHOW work_mem") == "T work_mem:25\nD 1GB\nC SHOW\nZ T\n");
  talk.sql("COMMIT");
  CHECK(talk.sql("SHOW work_mem") == "T work_mem:25\nD 4MB\nC SHOW\nZ I\n");
  CHECK(talk.sql("SET server_version = 1") == "E 55P02 parameter \"server_version\" cannot be changed\nZ I\n");
  CHECK(talk.sql("SET search_path TO a, \"b\"") == "C SET\nZ I\n");
  CHECK(talk.sql("SELECT current_setting('search_path')") == "T current_setting:25\nD a, b\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("SHOW TRANSACTION ISOLATION LEVEL") == "T transaction_isolation:25\nD serializable\nC SHOW\nZ I\n");
  CHECK(talk.sql("RESET ALL") == "C RESET\nS application_name=\nZ I\n");
}

TEST_CASE("the extended protocol: parse, bind, describe, execute") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int PRIMARY KEY, b text)");
  CHECK(talk.ask(parse("i", "INSERT INTO t VALUES ($1, $2)", {23}) + describe('S', "i") + sync_point()) == "1\nt 23,25\nn\nZ I\n");
  CHECK(talk.ask(bound("", "i", {"1", "x"}) + describe('P', "") + execute("") + sync_point()) == "2\nn\nC INSERT 0 1\nZ I\n");
  CHECK(talk.ask(bound("", "i", {number(2, 4), std::nullopt}, Format::binary) + execute("") + sync_point()) == "2\nC INSERT 0 1\nZ I\n");
  CHECK(talk.ask(parse("", "SELECT a, b, a + 1 FROM t WHERE a >= $1 ORDER BY a") + bound("", "", {"1"}) + describe('P', "") + execute("") + sync_point()) ==
        "1\n2\nT a:23,b:25,?column?:23\nD 1|x|2\nD 2|NULL|3\nC SELECT 2\nZ I\n");
  const Bytes binary = talk.ask(parse("b", "SELECT a, b, a + 1 FROM t WHERE a >= $1 ORDER BY a") + bound("", "b", {"1"}, Format::text, Format::binary) +
                                execute("") + sync_point());
  CHECK(to_hex(binary) == to_hex("1\n2\nD " + number(1, 4) + "|x|" + number(2, 4) + "\nD " + number(2, 4) + "|NULL|" + number(3, 4) +
                                 "\nC SELECT 2\nZ I\n"));
  CHECK(talk.ask(close('S', "i") + bound("", "i", {}) + sync_point()) == "3\nE 26000 prepared statement \"i\" does not exist\nZ I\n");
  CHECK(talk.ask(parse("", "") + bound("", "") + describe('P', "") + execute("") + sync_point()) == "1\n2\nn\nI\nZ I\n");
}

TEST_CASE("after an error everything is skipped until Sync") {
  Talk talk;
  CHECK(talk.ask(parse("", "SELECT * FROM nope") + bound("", "") + describe('P', "") + execute("") + message('H')) == "E 42P01 relation \"nope\" does not exist @15\n");
  CHECK(talk.ask(parse("x", "SELECT 1")) == "");
  CHECK(talk.ask(sync_point()) == "Z I\n");
  CHECK(talk.ask(bound("", "x") + sync_point()) == "E 26000 prepared statement \"x\" does not exist\nZ I\n");
  CHECK(talk.ask(message('B', "garbage") + sync_point()) == "E 08P01 invalid message format\nZ I\n");
  CHECK(talk.ask(parse("", "SELECT 1; SELECT 2") + sync_point()) == "E 42601 cannot insert multiple commands into a prepared statement\nZ I\n");
  CHECK(talk.ask(parse("p", "SELECT $1::int + $2::int") + bound("", "p", {"1"}) + sync_point()) ==
        "1\nE 08P01 bind message supplies 1 parameters, but prepared statement \"p\" requires 2\nZ I\n");
  const Bytes two_formats = message('B', cstring("") + cstring("") + number(0, 4) + number(2, 2) + number(0, 4));
  CHECK(talk.ask(parse("", "SELECT 1, 2, 3") + two_formats + sync_point()) ==
        "1\nE 08P01 bind message has 2 result formats but query has 3 columns\nZ I\n");
  CHECK(talk.ask(parse("p", "SELECT 1") + sync_point()) == "E 42P05 prepared statement \"p\" already exists\nZ I\n");
  CHECK(talk.ask(parse("q", "SELECT $1::int", {23}) + bound("", "q", {"12x"}) + sync_point()) == "1\nE 22P02 invalid input syntax for type integer: \"12x\"\nZ I\n");
}

TEST_CASE("an Execute waits for the message behind it, and is a transaction with what stands before Sync (TB1, TB2)") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int PRIMARY KEY)");
  CHECK(talk.ask(parse("", "INSERT INTO t VALUES (1)") + bound("", "") + execute("")) == "1\n2\n");
  CHECK(talk.ask(sync_point()) == "C INSERT 0 1\nZ I\n");
  const Bytes insert = bound("", "i", {"2"}) + execute("");
  CHECK(talk.ask(parse("i", "INSERT INTO t VALUES ($1)") + insert + insert + sync_point()) ==
        "1\n2\nC INSERT 0 1\n2\nE 23505 duplicate key value violates unique constraint \"t_pkey\"\nZ I\n");
  CHECK(talk.sql("SELECT a FROM t") == "T a:23\nD 1\nC SELECT 1\nZ I\n");
  CHECK(talk.ask(insert + message('H')) == "2\nC INSERT 0 1\n");
  CHECK(talk.ask(sync_point()) == "Z I\n");
  CHECK(talk.sql("SELECT count(*) FROM t") == "T count:20\nD 2\nC SELECT 1\nZ I\n");
}

TEST_CASE("row limits suspend a portal, which ends with its transaction") {
  Talk talk;
  const Bytes select = parse("", "SELECT value FROM generate_series(1, 5) AS value") + bound("p", "") + execute("p", 2);
  CHECK(talk.ask(select + execute("p", 2) + execute("p", 2) + sync_point()) ==
        "1\n2\nD 1\nD 2\ns\nD 3\nD 4\ns\nD 5\nC SELECT 1\nZ I\n");
  CHECK(talk.ask(execute("p", 2) + sync_point()) == "E 34000 portal \"p\" does not exist\nZ I\n");
  talk.sql("BEGIN");
  CHECK(talk.ask(select + sync_point()) == "1\n2\nD 1\nD 2\ns\nZ T\n");
  CHECK(talk.ask(execute("p") + sync_point()) == "D 3\nD 4\nD 5\nC SELECT 3\nZ T\n");
  CHECK(talk.ask(close('P', "p") + bound("p", "") + sync_point()) == "3\n2\nZ T\n");
}

TEST_CASE("cursors") {
  Talk talk;
  CHECK(talk.sql("DECLARE c CURSOR FOR SELECT 1") == "E 25P01 DECLARE CURSOR can only be used in transaction blocks\nZ I\n");
  talk.sql("BEGIN");
  CHECK(talk.sql("DECLARE \"c\" CURSOR WITHOUT HOLD FOR SELECT value FROM generate_series(1, 3) value") == "C DECLARE CURSOR\nZ T\n");
  CHECK(talk.sql("FETCH FORWARD 2 FROM c") == "T value:23\nD 1\nD 2\nC FETCH 2\nZ T\n");
  CHECK(has(talk.sql("SELECT name, is_holdable FROM pg_cursors"), "D c|f\n"));
  CHECK(talk.sql("MOVE c") == "C MOVE 1\nZ T\n");
  CHECK(talk.sql("FETCH ALL FROM c") == "T value:23\nC FETCH 0\nZ T\n");
  CHECK(talk.sql("CLOSE c") == "C CLOSE CURSOR\nZ T\n");
  CHECK(has(talk.sql("SELECT count(*) FROM pg_cursors"), "D 0\n"));
  CHECK(talk.sql("FETCH c") == "E 34000 cursor \"c\" does not exist\nZ E\n");
}

TEST_CASE("COPY in, text and CSV") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int PRIMARY KEY, b text, c boolean)");
  CHECK(talk.sql("COPY t FROM STDIN; SELECT count(*) FROM t") == "G\n");
  CHECK(talk.ask(message('d', "1\tx\\ty\tt\n2\t\\")) == "");
  CHECK(talk.ask(message('d', "N\t\\N\n3\t\tf") + message('c')) == "C COPY 3\nT count:20\nD 3\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("SELECT * FROM t") == "T a:23,b:25,c:16\nD 1|x\ty|t\nD 2|NULL|NULL\nD 3||f\nC SELECT 3\nZ I\n");
  CHECK(talk.sql("COPY t (a, b) FROM STDIN WITH (FORMAT csv, HEADER)") == "G\n");
  CHECK(talk.ask(message('d', "a,b\r\n4,\"x,\"\"y\"\"\n\"\r\n5,\r\n6,\"\"\n\\.\n7,z\n") + message('c')) == "C COPY 3\nZ I\n");
  CHECK(talk.sql("SELECT a, b FROM t WHERE a > 3") == "T a:23,b:25\nD 4|x,\"y\"\n\nD 5|NULL\nD 6|\nC SELECT 3\nZ I\n");
}

TEST_CASE("COPY finds the relation of a regclass column by search_path") {
  Talk talk;
  REQUIRE(does(talk, "CREATE SCHEMA shop; CREATE TABLE item (n int); CREATE TABLE shop.item (n int)"));
  REQUIRE(does(talk, "CREATE TABLE t (a int PRIMARY KEY, rel regclass, b int); SET search_path = shop, public"));
  CHECK(talk.sql("COPY t FROM STDIN") == "G\n");
  CHECK(talk.ask(message('d', "1\titem\t4\n2\tpublic.item\t5\n3\t\\N\t6\n") + message('c')) == "C COPY 3\nZ I\n");
  REQUIRE(does(talk, "RESET search_path"));
  CHECK(talk.sql("SELECT * FROM t").contains("D 1|shop.item|4\nD 2|item|5\nD 3|NULL|6\n"));
}

TEST_CASE("COPY fires no rule") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE log (a int); CREATE TABLE t (a int); CREATE TABLE u (a int);"
               "CREATE RULE r AS ON INSERT TO t DO ALSO INSERT INTO log VALUES (new.a);"
               "CREATE RULE r AS ON INSERT TO u DO INSTEAD NOTHING"));
  for (const std::string table : {"t", "u"}) {
    CHECK(talk.sql("COPY " + table + " FROM STDIN") == "G\n");
    CHECK(talk.ask(message('d', "1\n") + message('c')) == "C COPY 1\nZ I\n");
    CHECK(does(talk, "INSERT INTO " + table + " VALUES (2)"));
  }
  CHECK(rows(talk, "SELECT log.a, u.a FROM log, u") == "2|1");
}

TEST_CASE("under ddb.strict COPY refuses -0, which a column would store as 0") {
  Talk talk;
  talk.sql("SET ddb.strict = on; CREATE TABLE t (a float8)");
  CHECK(talk.sql("COPY t FROM STDIN") == "G\n");
  CHECK(talk.ask(message('d', "0\n-0.5\n-0\n") + message('c')).starts_with("E 0A000 COPY t, line 3: storing -0"));
}

TEST_CASE("a COPY that fails leaves nothing, and what the client still sends is ignored") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int PRIMARY KEY, b text)");
  CHECK(talk.sql("COPY t FROM STDIN") == "G\n");
  CHECK(talk.ask(message('d', "1\tx\n2\n")) == "E 22P04 COPY t, line 2: missing data for column \"b\"\nZ I\n");
  CHECK(talk.ask(message('d', "3\tx\n") + message('c')) == "");
  CHECK(talk.sql("COPY t FROM STDIN") == "G\n");
  CHECK(talk.ask(message('d', "1\tx\n") + message('f', cstring("enough"))) == "E 57014 COPY from stdin failed: enough\nZ I\n");
  CHECK(talk.sql("COPY t FROM STDIN") == "G\n");
  CHECK(has(talk.ask(message('d', "1\tx\n1\ty\n") + message('c')), "E 23505 duplicate key value violates unique constraint \"t_pkey\"\nZ I\n"));
  CHECK(talk.sql("COPY t FROM STDIN") == "G\n");
  CHECK(talk.ask(query("SELECT 1")) == "E 08P01 unexpected message during COPY from stdin\nZ I\nT ?column?:23\nD 1\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("SELECT count(*) FROM t") == "T count:20\nD 0\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("COPY nope FROM STDIN") == "E 42P01 relation \"nope\" does not exist\nZ I\n");
  CHECK(talk.sql("COPY t (z) FROM STDIN") == "E 42703 column \"z\" of relation \"t\" does not exist\nZ I\n");
  CHECK(has(talk.sql("COPY t FROM '/etc/passwd'"), "E 0A000 COPY of files is not supported"));
}

TEST_CASE("a long COPY that leaves its keys to the commit fails like a short one") {
  Talk talk;
  talk.sql("CREATE TABLE p (a int PRIMARY KEY); INSERT INTO p VALUES (1)");
  talk.sql("CREATE TABLE t (a int PRIMARY KEY, b int REFERENCES p); INSERT INTO t VALUES (0, 1)");
  std::string rows;
  for (int i = 1; i <= 10'400; ++i) rows += std::to_string(i) + "\t\\N\n";
  const auto copy = [&](const std::string& sql, const std::string& last) {
    talk.sql(sql);
    return talk.ask(message('d', rows + last) + message('c'));
  };
  const std::string duplicate = "E 23505 duplicate key value violates unique constraint \"t_pkey\"\n";
  CHECK(copy("COPY t FROM STDIN", "0\t1\n") == duplicate + "Z I\n");
  CHECK(copy("COPY t FROM STDIN; SELECT 1", "0\t1\n") == duplicate + "Z I\n");
  CHECK(copy("COPY t FROM STDIN", "-1\t2\n").starts_with("E 23503 insert or update on table \"t\" violates"));
  CHECK(talk.sql("BEGIN; INSERT INTO t VALUES (0, 1)") == "C BEGIN\n" + duplicate + "Z E\n");
  talk.sql("ROLLBACK");
  CHECK(copy("COPY t FROM STDIN", "-1\t1\n") == "C COPY 10401\nZ I\n");
  CHECK(has(talk.sql("SELECT count(*) FROM t"), "D 10402\n"));
}

TEST_CASE("COPY out") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int PRIMARY KEY, b text)");
  talk.sql("INSERT INTO t VALUES (1, E'x\\ty\\\\'), (2, NULL), (3, 'say \"hi\", you')");
  CHECK(talk.sql("COPY t TO STDOUT") == "H\nd 1\tx\\ty\\\\\nd 2\t\\N\nd 3\tsay \"hi\", you\nc\nC COPY 3\nZ I\n");
  CHECK(talk.sql("COPY (SELECT b FROM t WHERE a > $$1$$) TO STDOUT CSV HEADER") == "H\nd b\nd \nd \"say \"\"hi\"\", you\"\nc\nC COPY 2\nZ I\n");
}

TEST_CASE("COPY with WHERE, HEADER MATCH, forced columns, generated columns, changes and views") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int NOT NULL, b text, c text, g int GENERATED ALWAYS AS (a * 2) STORED)");
  const auto copy = [&](const std::string& sql, const std::string& rows) {
    CHECK(talk.sql(sql) == "G\n");
    return talk.ask(message('d', rows) + message('c'));
  };
  const std::string load = "COPY t FROM STDIN (FORMAT csv, HEADER match, FORCE_NOT_NULL (b), FORCE_NULL (c)) WHERE t.a > 9";
  CHECK(copy(load, "a,c,b\n").starts_with("E 22P04"));
  CHECK(copy(load, "a,b,c\n10,,\"\"\n9,x,x\n,x,x\n") == "C COPY 1\nZ I\n");
  CHECK(talk.sql("COPY t TO STDOUT") == "H\nd 10\t\t\\N\nc\nC COPY 1\nZ I\n");
  CHECK(talk.sql("COPY t (a) TO STDOUT CSV FORCE QUOTE b").starts_with("E 42P10"));
  CHECK(talk.sql("COPY (DELETE FROM t RETURNING g, c) TO STDOUT CSV FORCE QUOTE *") == "H\nd \"20\",\nc\nC COPY 1\nZ I\n");
  talk.sql("CREATE VIEW v AS SELECT a, true AS flag FROM t");
  CHECK(talk.sql("COPY v FROM STDIN").starts_with("E 42809"));
  talk.sql("CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO t VALUES (NEW.a, NEW.flag); RETURN NEW; END'");
  talk.sql("CREATE TRIGGER f INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION f()");
  CHECK(copy("COPY v FROM STDIN", "3\tyes\n") == "C COPY 1\nZ I\n");
  CHECK(has(talk.sql("SELECT b, g FROM t"), "D true|6\nC SELECT 1"));
}

TEST_CASE("what pgbench -i says") {
  Talk talk;
  CHECK(talk.sql("drop table if exists a, b") ==
        "N 00000 table \"a\" does not exist, skipping\nN 00000 table \"b\" does not exist, skipping\nC DROP TABLE\nZ I\n");
  CHECK(talk.sql("create table a(aid int not null,filler char(84)) with (fillfactor=100)") == "C CREATE TABLE\nZ I\n");
  CHECK(talk.sql("begin") == "C BEGIN\nZ T\n");
  CHECK(talk.sql("truncate table a") == "C TRUNCATE TABLE\nZ T\n");
  CHECK(talk.sql("copy a from stdin with (freeze on)") == "G\n");
  CHECK(talk.ask(message('d', "1\t\n2\t\n") + message('c')) == "C COPY 2\nZ T\n");
  CHECK(talk.sql("commit") == "C COMMIT\nZ I\n");
  CHECK(talk.sql("vacuum analyze a") == "C VACUUM\nZ I\n");
  CHECK(talk.sql("alter table a add primary key (aid)") == "C ALTER TABLE\nZ I\n");
  CHECK(has(talk.sql("insert into a values (2, '')"), "E 23505"));
}

TEST_CASE("10 000 parameters, and one too many names of prepared statements' bytes") {
  Talk talk;
  std::string sql = "SELECT $1::int";
  Texts values{"1"};
  for (int i = 2; i <= 10'000; ++i) {
    sql += "," + std::string{"$"} + std::to_string(i);
    values.emplace_back("1");
  }
  sql = "SELECT count(*) FROM (SELECT 1 WHERE 1 IN (" + sql.substr(7) + "))";
  CHECK(talk.ask(parse("", sql) + bound("", "", values) + execute("") + sync_point()) == "1\n2\nD 1\nC SELECT 1\nZ I\n");
}

TEST_CASE("a statement of 1 MB is one like any other") {
  Talk talk;
  const std::string big(1 << 20, 'x');
  CHECK(talk.sql("SELECT length('" + big + "')") == "T length:23\nD 1048576\nC SELECT 1\nZ I\n");
  CHECK(has(talk.sql("SELECT " + std::string(1 << 20, '(')), "E "));
}

TEST_CASE("numbers out of range are refused, in and out") {
  Talk talk;
  REQUIRE(talk.memory.session()->execute("CREATE TABLE t (a int)"));
  CHECK(has(talk.sql("INSERT INTO t VALUES (3000000000)"), "E 22003 integer out of range"));
  CHECK((*sql::Session::open(talk.memory.kv, *talk.memory.catalog))->execute("INSERT INTO t VALUES (3000000000)"));
  CHECK(talk.sql("SELECT a FROM t") == "T a:23\nD 3000000000\nC SELECT 1\nZ I\n");
  CHECK(talk.ask(parse("", "SELECT a FROM t") + bound("", "", {}, Format::text, Format::binary) + execute("") + sync_point()) ==
        "1\n2\nE 22003 value \"3000000000\" is out of range for type integer\nZ I\n");
  CHECK(talk.ask(parse("", "SELECT $1", {23}) + bound("", "", {"3000000000"}) + sync_point()) == "1\nE 22003 value \"3000000000\" is out of range for type integer\nZ I\n");
}

TEST_CASE("a client that is gone ends its statement and its transaction") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int)");
  talk.sql("BEGIN");
  talk.sql("INSERT INTO t VALUES (1)");
  talk.reads = false;
  talk.sql("SELECT * FROM generate_series(1, 1000000000)");
  CHECK(!talk.open);
}

TEST_CASE("arrays of a table's rows as rows") {
  Talk talk;
  talk.sql("CREATE TABLE post (id int, tags text[], votes int[])");
  talk.sql("INSERT INTO post VALUES (1, '{a,b}', '{5}'), (2, '{}', '{7}'), (3, NULL, NULL)");
  const auto rows = [&](std::string_view query) {
    const std::string said = talk.sql(query);
    return said.substr(said.find('\n') + 1);
  };
  CHECK(rows("SELECT id, tag FROM post, unnest(tags) AS tag") == "D 1|a\nD 1|b\nC SELECT 2\nZ I\n");
  CHECK(rows("SELECT p.id, u.* FROM post p LEFT JOIN LATERAL unnest(p.tags, p.votes) WITH ORDINALITY AS u(tag, vote, n) ON true ORDER BY 1, n") ==
        "D 1|a|5|1\nD 1|b|NULL|2\nD 2|NULL|7|1\nD 3|NULL|NULL|NULL\nC SELECT 4\nZ I\n");
  CHECK(rows("SELECT * FROM unnest(ARRAY[3, 4]) WITH ORDINALITY") == "D 3|1\nD 4|2\nC SELECT 2\nZ I\n");
  talk.sql("CREATE VIEW tag AS SELECT t.name FROM post CROSS JOIN unnest(tags) t(name)");
  CHECK(rows("SELECT name FROM tag") == "D a\nD b\nC SELECT 2\nZ I\n");
}

TEST_CASE("time zones") {
  Talk talk;
  const auto rows = [&](std::string_view query) {  // the first one's text
    const std::string said = talk.sql(query);
    const size_t at = said.find("\nD ");
    return at == said.npos ? said : said.substr(at + 3, said.find('\n', at + 1) - at - 3);
  };
  CHECK(rows("SELECT '2024-07-01 10:00+00'::timestamptz AT TIME ZONE 'Europe/Berlin', '2024-01-01 10:00'::timestamp AT TIME ZONE 'Europe/Berlin'") ==
        "2024-07-01 12:00:00|2024-01-01 09:00:00+00");
  CHECK(rows("SELECT '2024-01-01 00:00+00'::timestamptz AT TIME ZONE '+02', '2024-01-01 00:00+00'::timestamptz AT TIME ZONE interval '2 hours', "
             "'2024-01-01 00:00+00'::timestamptz AT TIME ZONE 'UTC+3'") == "2023-12-31 22:00:00|2024-01-01 02:00:00|2023-12-31 21:00:00");
  CHECK(rows("SELECT '2024-03-31 02:30'::timestamp AT TIME ZONE 'Europe/Berlin', '2024-10-27 02:30'::timestamp AT TIME ZONE 'Europe/Berlin'") ==
        "2024-03-31 01:30:00+00|2024-10-27 01:30:00+00");
  CHECK(talk.sql("SELECT now() AT TIME ZONE 'Nowhere/City'").contains("time zone \"Nowhere/City\" not recognized"));
  CHECK(talk.sql("SELECT now() AT TIME ZONE '/etc/passwd'").contains("not recognized"));
  // What clocks show of a column depends on what it is declared.
  talk.sql("CREATE TABLE z (a timestamptz, b timestamp)");
  talk.sql("INSERT INTO z VALUES ('2024-07-01 10:00:00', '2024-07-01 10:00:00')");
  CHECK(talk.sql("SELECT a AT TIME ZONE 'Europe/Berlin' AS a, z.b AT TIME ZONE 'UTC' AT TIME ZONE 'Europe/Berlin' AS b FROM z") ==
        "T a:1114,b:1114\nD 2024-07-01 12:00:00|2024-07-01 12:00:00\nC SELECT 1\nZ I\n");

  CHECK(talk.sql("SET TIME ZONE 'Nowhere/City'").contains("22023"));
  talk.sql("SET TIME ZONE 'Europe/Berlin'");
  // Days counted across a change of the clocks keep their hour, and are moments.
  const std::string counted = talk.sql("SELECT g FROM generate_series('2024-03-30 12:00'::timestamptz, '2024-03-31 12:00', '1 day') g");
  CHECK(has(counted, "D 2024-03-30 12:00:00+01\nD 2024-03-31 12:00:00+02\n"));
  CHECK(has(talk.sql("SELECT g = now() FROM generate_series(now(), now(), '1 day') g"), "D t\n"));
  CHECK(has(talk.sql("SELECT generate_series('2024-03-30'::date, '2024-03-31', '1 day')"), "D 2024-03-30 00:00:00+01\nD 2024-03-31 00:00:00+01\n"));
  CHECK(has(talk.sql("SELECT g FROM generate_series('2024-03-31 02:30'::timestamp, '2024-03-31 02:30', '1 day') g"), "D 2024-03-31 02:30:00\n"));
  // What has no zone is told by the session's clocks, wherever it meets what has one.
  CHECK(rows("SELECT coalesce(NULL::timestamptz, '2024-07-01'::date), greatest('2024-07-01 10:00'::timestamptz, '2024-07-01 11:00'::timestamp), "
             "'2024-07-01 10:00'::timestamptz - '2024-07-01', '2024-07-01'::date AT TIME ZONE 'UTC'") ==
        "2024-07-01 00:00:00+02|2024-07-01 11:00:00+02|10:00:00|2024-06-30 22:00:00");
  CHECK(has(talk.sql("SELECT a FROM z UNION SELECT b FROM z ORDER BY 1"), "D 2024-07-01 10:00:00+02\nD 2024-07-01 12:00:00+02\n"));
  CHECK(rows("SELECT ('2024-07-01 10:00'::timestamptz, interval '1 hour') OVERLAPS ('2024-07-01 10:30'::timestamp, interval '1 hour')") == "t");
  // An array's moments are the same ones in each zone.
  talk.sql("CREATE TABLE za (a timestamptz[])");
  talk.sql("INSERT INTO za VALUES ('{2024-07-01 10:00}'), (ARRAY['2024-07-01 08:00Z'::timestamptz]), (ARRAY['2024-07-01 10:00'::timestamp])");
  CHECK(rows("SELECT count(DISTINCT a), min(a::text), bool_and('2024-07-01 10:00' = ANY (a)), bool_and(a @> '{2024-07-01 10:00}') FROM za") ==
        "1|{\"2024-07-01 10:00:00+02\"}|t|t");
  // The first release kept what a client had written.
  CHECK((*sql::Session::open(talk.memory.kv, *talk.memory.catalog))->execute("INSERT INTO za VALUES ('{\"2024-07-01 10:00:00+02\"}')"));
  for (const char* which : {"a = '{2024-07-01 10:00}'", "'2024-07-01 10:00' = ANY (a)", "a @> '{2024-07-01 10:00}'",
                            "a = ARRAY['2024-07-01 08:00Z'::timestamptz]"}) {
    CAPTURE(which);
    CHECK(rows("SELECT count(*) FROM za WHERE " + std::string{which}) == "4");
  }
  CHECK(rows("SELECT array_append(a, '2024-01-01'), array_position(a, '2024-07-01 10:00'), array_to_string(a, '') FROM za LIMIT 1") ==
        "{\"2024-07-01 10:00:00+02\",\"2024-01-01 00:00:00+01\"}|1|2024-07-01 10:00:00+02");
  CHECK(rows("SELECT tstzrange('2024-07-01', NULL)") == "[\"2024-07-01 00:00:00+02\",)");
  CHECK(rows("SELECT '2024-01-01 10:00'::timestamptz, '2024-07-01 23:00+00'::timestamptz, '2024-07-01 23:00+00'::timestamptz::date") ==
        "2024-01-01 10:00:00+01|2024-07-02 01:00:00+02|2024-07-02");
  CHECK(rows("SELECT extract(hour from '2024-07-01 10:00+00'::timestamptz), to_char('2024-07-01 10:00+00'::timestamptz, 'HH24 TZ OF'), "
             "date_trunc('day', '2024-07-01 00:00+00'::timestamptz)") == "12|12 CEST +02|2024-07-01 00:00:00+02");
  talk.sql("SET TIME ZONE -8");
  CHECK(rows("SHOW timezone") == "<-08>+08");
  CHECK(rows("SELECT '2024-01-01 00:00+00'::timestamptz") == "2023-12-31 16:00:00-08");
}

TEST_CASE("sequences") {
  Talk talk;
  CHECK(talk.sql("CREATE SEQUENCE public.s AS integer START WITH 5 INCREMENT BY 2 NO MINVALUE NO MAXVALUE CACHE 1") == "C CREATE SEQUENCE\nZ I\n");
  CHECK(talk.sql("SELECT nextval('s'), nextval('public.s'::regclass) AS b") == "T nextval:20,b:20\nD 5|7\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("ALTER SEQUENCE s RESTART; SELECT nextval('s')") == "C ALTER SEQUENCE\nT nextval:20\nD 5\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("ALTER SEQUENCE s RESTART WITH 20 MAXVALUE 20; SELECT nextval('s')") == "C ALTER SEQUENCE\nT nextval:20\nD 20\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("SELECT nextval('s')").contains("E 2200H"));
  CHECK(talk.sql("CREATE SEQUENCE d INCREMENT 0").starts_with("E 22023"));
  talk.sql("CREATE TABLE t (a text PRIMARY KEY, n serial)");
  CHECK(talk.sql("INSERT INTO t (a) VALUES ('x'), ('y') RETURNING n") == "T n:23\nD 1\nD 2\nC INSERT 0 2\nZ I\n");
  CHECK(talk.sql("SELECT pg_get_serial_sequence('t', 'n') AS s") == "T s:25\nD public.t_n_seq\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("TRUNCATE t RESTART IDENTITY; INSERT INTO t (a) VALUES ('x') RETURNING n") == "C TRUNCATE TABLE\nT n:23\nD 1\nC INSERT 0 1\nZ I\n");
  CHECK(talk.sql("DROP TABLE t; DROP SEQUENCE s; SELECT count(*) FROM pg_sequence") ==
        "C DROP TABLE\nC DROP SEQUENCE\nT count:20\nD 0\nC SELECT 1\nZ I\n");
}

TEST_CASE("catalogs know tables, columns and keys") {
  Talk talk;
  talk.sql("CREATE TABLE demo (id INTEGER PRIMARY KEY, v varchar(9) NOT NULL DEFAULT 'x', n numeric(10,2), UNIQUE (v, n))");
  talk.sql("CREATE INDEX demo_n ON demo (n DESC)");
  talk.sql("CREATE VIEW demo_view AS SELECT v FROM demo");
  CHECK(talk.sql("SELECT relname, relkind FROM pg_catalog.pg_class WHERE oid >= 16384 ORDER BY relname") ==
        "T relname:19,relkind:18\nD demo|r\nD demo_id_seq|S\nD demo_n|i\nD demo_pkey|i\nD demo_v_n_key|i\nD demo_view|v\nC SELECT 6\nZ I\n");
  CHECK(talk.sql("SELECT attname, format_type(atttypid, atttypmod) AS t, attnotnull FROM pg_attribute WHERE attrelid = '\"ddb\".\"public\".\"demo\"'::regclass") ==
        "T attname:19,t:25,attnotnull:16\nD id|integer|t\nD v|character varying(9)|t\nD n|numeric(10,2)|f\nC SELECT 3\nZ I\n");
  CHECK(talk.sql("SELECT pg_get_indexdef(indexrelid) FROM pg_index ORDER BY 1") ==
        "T pg_get_indexdef:25\nD CREATE INDEX demo_n ON public.demo USING btree (n DESC)\nD CREATE UNIQUE INDEX demo_pkey ON public.demo USING btree (id)\n"
        "D CREATE UNIQUE INDEX demo_v_n_key ON public.demo USING btree (v, n)\nC SELECT 3\nZ I\n");
  CHECK(talk.sql("SELECT column_name FROM information_schema.columns WHERE table_name = 'demo_view'") == "T column_name:19\nD v\nC SELECT 1\nZ I\n");
}

TEST_CASE("parameters beside numbers are numbers, and so is what comes of them") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int, n int[])");
  CHECK(talk.ask(parse("", "SELECT $1 + 1, 2.5 * $2, $3 || 'x'") + describe('S', "") + sync_point()) == "1\nt 23,1700,25\nT ?column?:23,?column?:1700,?column?:25\nZ I\n");
  CHECK(talk.ask(parse("", "SELECT 1 FROM t GROUP BY a HAVING count(*) > $1") + describe('S', "") + sync_point()) == "1\nt 20\nT ?column?:23\nZ I\n");
  CHECK(talk.ask(parse("", "SELECT $1 + 1") + bound("", "", {"1.5"}) + sync_point()) == "1\nE 22P02 invalid input syntax for type integer: \"1.5\"\nZ I\n");
  CHECK(talk.sql("INSERT INTO t VALUES (1, '{3,4}')") == "C INSERT 0 1\nZ I\n");
  CHECK(talk.sql("SELECT n, n[2], '1:00'::time FROM t WHERE false") == "T n:1007,n:23,time:1083\nC SELECT 0\nZ I\n");
}

TEST_CASE("parameters have the types of the columns that they are compared with or stored in, and of casts") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int, b boolean, c timestamp, d text, e numeric)");
  talk.sql("CREATE TABLE u (a bigint)");
  const auto types = [&](std::string_view sql) { return talk.ask(parse("", sql) + describe('S', "") + sync_point()).substr(2, 40); };
  CHECK(types("INSERT INTO t (b, a, d) VALUES ($1, $2, lower($3)), ($4, 1, 'x')").starts_with("t 16,23,25,16\n"));
  CHECK(types("INSERT INTO t VALUES ($1, $2, $3, $4, 1)").starts_with("t 23,16,1114,25\n"));
  CHECK(types("UPDATE t SET c = $1, e = e * $2 WHERE a IN ($3, $4) AND c BETWEEN $5 AND $6").starts_with("t 1114,1700,23,23,1114,1114\n"));
  CHECK(types("SELECT 1 FROM t x JOIN u AS y ON $1 < x.a AND y.a = $2 WHERE x.a = ANY ($3) LIMIT $4 OFFSET $5").starts_with("t 23,20,1007,20,20\n"));
  CHECK(types("SELECT $1::date, CAST($2 AS interval), $3::uuid[], $4::regclass, d = $5 || 'x' FROM t").starts_with("t 1082,1186,2951,25,25\n"));
  CHECK(types("SELECT oid FROM pg_type WHERE oid = $1").starts_with("t 26\n"));
  CHECK(has(talk.ask(parse("", "INSERT INTO t (a, b) VALUES ($1, $2)") + bound("", "", {"1", "t"}) + execute("") + sync_point()), "C INSERT 0 1"));
  CHECK(has(talk.ask(parse("", "SELECT a FROM t WHERE b = $1") + bound("", "", {"true"}) + execute("") + sync_point()), "D 1\n"));
}

TEST_CASE("literals are read as their columns' types, so that what is stored compares") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int, b boolean, c timestamp, d timestamptz, e date, u uuid, x bytea, s string)");
  talk.sql("SET TIME ZONE 'Europe/Berlin'");
  CHECK(talk.sql("INSERT INTO t VALUES ('1', 'yes', '2024-01-01 10:00', '2024-01-01 10:00', '2024-01-01T00:00:00', 'A0EEBC999C0B4EF8BB6D6BB9BD380A11', '\\x41', 'any')") == "C INSERT 0 1\nZ I\n");
  CHECK(has(talk.sql("SELECT typeof(x), c::text, d FROM t"), "D blob|2024-01-01 10:00:00|2024-01-01 10:00:00+01\n"));
  for (const std::string_view found : {"b = 't'", "b <> 'off'", "c = '2024-01-01T10:00:00.0'", "c BETWEEN '2024-01-01' AND '2024-01-01 10:00'", "d = '2024-01-01 09:00Z'",
                                       "d IN ('2024-01-01 10:00')", "e = '2024-01-01'", "u = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'", "'any' || a = 'any1'", "s = 'any'"}) {
    CHECK(has(talk.sql("SELECT count(*) FROM t WHERE " + std::string{found}), "D 1\n"));
  }
  CHECK(has(talk.sql("INSERT INTO t (e) VALUES ('2024-02-30')"), "E 22008"));
  CHECK(has(talk.sql("UPDATE t SET b = 'maybe'"), "E 22P02"));
  CHECK(has(talk.sql("INSERT INTO t (a) VALUES ('x')"), "E 22P02"));
  CHECK(has(talk.sql("SELECT b::text FROM t"), "D true\n"));
}

TEST_CASE("what Sequelize, knex and Rails say first") {
  Talk talk;
  CHECK(has(talk.sql("SET TIME ZONE INTERVAL '+02:00' HOUR TO MINUTE; SELECT '2024-01-01 00:00Z'::timestamptz"), "D 2024-01-01 02:00:00+02\n"));
  talk.sql("CREATE TABLE t (id serial PRIMARY KEY, a text DEFAULT 'xy', b int)");
  CHECK(has(talk.sql("INSERT INTO t (a, b) VALUES ('a', DEFAULT), (DEFAULT, 2) RETURNING id, a, b"), "D 1|a|NULL\nD 2|xy|2\n"));
  CHECK(has(talk.sql("SELECT array_agg(a.attname) AS names FROM pg_attribute a WHERE a.attrelid = 't'::regclass"), "T names:1003\nD {id,a,b}\n"));
  CHECK(has(talk.sql("SELECT array_agg(b) AS b, array_agg(b ORDER BY id DESC) AS c, array_agg(a) AS a FROM t"), "T b:1007,c:1007,a:1009\nD {NULL,2}|{2,NULL}|{a,xy}\n"));
  CHECK(has(talk.sql("UPDATE public.t SET a = DEFAULT, b = 3 WHERE id = 1 RETURNING a, b"), "D xy|3\n"));
  CHECK(has(talk.sql("INSERT INTO t (id, a) VALUES (1, 'c') ON CONFLICT (id) DO UPDATE SET a = 'a', b = DEFAULT RETURNING a, b"), "D a|NULL\n"));
  CHECK(has(talk.sql("UPDATE t SET nothing = DEFAULT"), "42703"));
  CHECK(has(talk.sql("SELECT a FROM t WHERE id=ANY('{1}') AND a~'a'"), "D a\n"));
  CHECK(has(talk.sql("SELECT 'text[]'::regtype::oid, 'numeric(9,2)[]'::regtype::oid, 'text'::regtype::oid"), "D 1009|1231|25\n"));
}

TEST_CASE("operators take their columns' types: times, arrays and JSON") {
  Talk talk;
  talk.sql("CREATE TABLE t (a timestamp, b timestamp, c date, j jsonb, l text[], n int)");
  talk.sql(R"(INSERT INTO t VALUES ('2024-01-01', '2024-01-03 12:00', '2024-02-28', '{"a": [1, {"b": null}], "c": true}', '{x,y}', 3), ('2024-01-01', '2024-01-02', NULL, NULL, NULL, 4))");
  CHECK(has(talk.sql("SELECT b - a, c + 2, c - n, n - 1 FROM t"), "D 2 days 12:00:00|2024-03-01|2024-02-25|2\nD 1 day|NULL|NULL|3\n"));
  CHECK(has(talk.sql("SELECT avg(b - a), sum(x.b - x.a), max(b) - min(a) FROM t x"), "D 1 day 18:00:00|3 days 12:00:00|2 days 12:00:00\n"));
  CHECK(has(talk.sql("SELECT b - lag(b) OVER (ORDER BY b) FROM t ORDER BY b"), "D NULL\nD 1 day 12:00:00\n"));
  CHECK(has(talk.sql(R"(SELECT j || '{"c": null, "d": 1}', j - 'a', j - ARRAY['a','c'], j -> 'a' || '2' FROM t WHERE n = 3)"),
            R"(D {"a": [1, {"b": null}], "c": null, "d": 1}|{"c": true}|{}|[1, {"b": null}, 2])" "\n"));
  CHECK(has(talk.sql(R"(SELECT j @> '{"a": [{"b": null}]}', j @> '{"c": 1}', j -> 'a' @> '1', '{"c": true}' <@ j, j ->> 'c' || 'x' FROM t WHERE n = 3)"), "D t|f|t|t|truex\n"));
  CHECK(has(talk.sql("SELECT l || 'z'::text, ARRAY['w'] || l, l @> ARRAY['x'], l && ARRAY['z','y'], l <@ ARRAY['x'] FROM t WHERE n = 3"), "D {x,y,z}|{w,x,y}|t|t|f\n"));
  CHECK(has(talk.sql("UPDATE t AS q SET j = jsonb_set(q.j, '{a,0}', '7') WHERE n = 3 RETURNING q.j -> 'a' -> 0"), "D 7\n"));
  talk.sql("CREATE TABLE u (k int)");
  talk.sql("INSERT INTO u VALUES (4)");
  CHECK(has(talk.sql("DELETE FROM t z USING u WHERE z.n = u.k RETURNING z.n"), "D 4\nC DELETE 1\n"));
}

TEST_CASE("JSON is compared by what it says") {
  Talk talk;
  talk.sql("CREATE TABLE t (n int, j jsonb)");
  talk.sql(R"(INSERT INTO t VALUES (1, '{"a": [1, 2], "b": 10}'), (2, '{"b": 9, "a": {"x": 1.0, "yy": "z"}}'), (3, '[1, "k"]'), (4, '{"a": "1.0"}'))");
  const auto rows = [&](const std::string& where) {
    std::string out;
    const std::string said = talk.sql("SELECT n FROM t WHERE " + where);
    for (size_t at = 0; (at = said.find("D ", at)) != std::string::npos; ++at) out += said[at + 2];
    return out.empty() ? said : out;
  };
  CHECK(rows("(t.j -> 'a') = '[1, 2]'") == "1");
  CHECK(rows("j -> 'a' = '{\"yy\": \"z\", \"x\": 1}'::jsonb") == "2");
  CHECK(rows("'[1,\"k\"]' = j") == "3");
  CHECK(rows("(j -> 'a') IN ('[1, 2]', '\"1.0\"')") == "14");
  CHECK(rows("j -> 'a' NOT IN ('[1, 2]')") == "24");
  CHECK(rows("(j -> 'b') > '9'") == "1");
  CHECK(has(rows("(j ->> 'a') = '1'"), "C SELECT 0\n"));  // of text
  CHECK(rows("n > 0 ORDER BY (j -> 'b') DESC, n") == "3412");
  CHECK(rows("j ?| ARRAY['k','b']") == "123");
  CHECK(rows("j ?& ARRAY['a','b']") == "12");
  CHECK(TypeOrder{"pg_json"}.compare(std::string(60, '[') + "1.0" + std::string(60, ']'), std::string(60, '[') + "1 " + std::string(60, ']')) == 0);
  const std::array ascending{"[", "nan", "[]", "null", "\"b\"", "\"c\"", "-1e3", "7", "false", "true", "[9]", "[1, 2]", "{}", "{\"aa\": 3}", "{\"b\": 1}"};
  CHECK(std::ranges::adjacent_find(ascending, [](auto a, auto b) { return TypeOrder{"pg_json"}.compare(a, b) >= 0; }) == ascending.end());
  CHECK(has(talk.sql("UPDATE t SET n = 2 WHERE n = 2 RETURNING n = 1, upper('a')"), "T ?column?:16,upper:25\nD f|A\n"));
  CHECK(has(talk.sql("UPDATE t SET j = '[1, 2]' WHERE j #> '{a}' = '[1, 2]' RETURNING j = '[1,2]'"), "D t\n"));
}

TEST_CASE("COPY in binary, in and out") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int PRIMARY KEY, b timestamp)");
  const Bytes stream = Bytes{copy_signature} + Bytes(8, '\0') + number(2, 2) + number(4, 4) + number(7, 4) + number(8, 4) + number(0, 8);
  CHECK(talk.sql("COPY t FROM STDIN WITH (FORMAT 'binary')") == "G\n");
  CHECK(talk.ask(message('d', stream + number(UINT16_MAX, 2)) + message('c')) == "C COPY 1\nZ I\n");
  CHECK(has(talk.sql("SELECT * FROM t"), "D 7|2000-01-01 00:00:00\n"));
  talk.backend->feed(query("COPY t TO STDOUT BINARY"));
  CHECK(talk.backend->work());
  const Bytes said = std::exchange(talk.said, {});
  CHECK(said.contains(message('d', BytesView{stream}.substr(0, 19)) + message('d', BytesView{stream}.substr(19)) + message('d', number(UINT16_MAX, 2)) + message('c')));
}

TEST_CASE("what drivers ask of the catalogs: types of arrays, keys by position, defaults") {
  Talk talk;
  talk.sql("CREATE TABLE t (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), a varchar(9) DEFAULT 'x', b boolean DEFAULT FALSE, c int DEFAULT 7)");
  CHECK(has(talk.sql("SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef ORDER BY adnum"), "D gen_random_uuid()\nD 'x'::character varying\nD false\nD 7\n"));
  talk.sql("CREATE INDEX old ON t (b, a DESC)");
  CHECK(has(talk.sql("SELECT attname, pg_index_column_has_property(indexrelid, 1, 'asc') FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[0]"), "D id|t\nD b|t\n"));
  CHECK(has(talk.sql("SELECT indkey[i] FROM (SELECT indkey, generate_subscripts(indkey, 1) i FROM pg_index WHERE NOT indisprimary)"), "D 3\nD 2\n"));
  CHECK(has(talk.sql("SELECT count(*) FROM pg_class c LEFT JOIN pg_description d ON d.classoid = c.tableoid WHERE c.relname = 't' AND c.tableoid = 'pg_class'::regclass"), "D 1\n"));
  CHECK(has(talk.sql("SELECT typname, typinput FROM pg_type WHERE typelem = 'uuid'::regtype::oid"), "D _uuid|array_in\n"));
  CHECK(talk.sql("ALTER INDEX old RENAME TO new; ALTER INDEX t_pkey RENAME TO t_pkey") == "C ALTER INDEX\nC ALTER INDEX\nZ I\n");
  CHECK(has(talk.sql("SELECT indexdef FROM pg_indexes WHERE indexname IN ('old', 'new')"), "D CREATE INDEX new ON public.t USING btree (b, a DESC)\nC SELECT 1\n"));
  CHECK(has(talk.sql("ALTER INDEX old RENAME TO new2"), "E 42704"));
  CHECK(has(talk.ask(parse("", "EXPLAIN SELECT 1") + bound("", "") + describe('P', "") + execute("") + sync_point()), "T QUERY PLAN:25\n"));
  CHECK(has(talk.sql("EXPLAIN SELECT id, c, c, c FROM t"), "D SCAN t"));
  CHECK(has(talk.sql("EXPLAIN (SELECT id FROM t) UNION ALL (SELECT id FROM t)"), "D COMPOUND QUERY\n"));
  CHECK(has(talk.ask(parse("", "SHOW server_version_num") + describe('S', "") + bound("", "") + execute("") + sync_point()), "T server_version_num:25\n2\nD 150000\n"));
}

TEST_CASE("regular expressions, and what they replace") {
  Talk talk;
  CHECK(has(talk.sql(R"(SELECT 'a1' ~ '^\w\d$', 'b c' ~ '[^\s]\s', 'x]' ~ '[]a]$', 'ab' SIMILAR TO 'a_', 'a.b' SIMILAR TO 'a.(b|c)', 'xab' SIMILAR TO 'a%')"), "D t|t|t|t|t|f\n"));
  CHECK(has(talk.sql(R"(SELECT regexp_replace('a1b22', '(\d+)', '<\1>'), regexp_replace('a1b22', '\d+', '-', 'g'), regexp_replace('AbA', 'a', '', 'gi'), regexp_replace('ab', 'x*', '.', 'g'))"),
            "D a<1>b22|a-b-|b|.a.b.\n"));
  CHECK(has(talk.sql("SELECT substring('nextval(''a_seq'')' from '''(.+)'''), substring('abc' from 'b'), substring('abc' from 'x')"), "D a_seq|b|NULL\n"));
  CHECK(has(talk.sql(R"(SELECT regexp_replace('a-b.c]d', '[\-\]\.]', '', 'g'), regexp_replace(E'a\nb\tc', '[\n\t]', '', 'g'), 'ab cd' ~ '\mcd\M', 'abcd' ~ '\ycd', 'a\' ~ '\\$')"), "D abcd|abc|t|f|t\n"));
  for (const std::string_view refused : {"'(?b)a'", "'[[.space.]]'"}) CHECK(has(talk.sql("SELECT regexp_replace('aab', " + std::string{refused} + ", '')"), "not supported"));
}

TEST_CASE("catalogs know CHECKs and foreign keys") {
  Talk talk;
  talk.sql("CREATE TABLE p (id integer PRIMARY KEY, code text UNIQUE)");
  talk.sql("CREATE TABLE c (a int CHECK (a > 0) CHECK (a < 9), b integer REFERENCES p ON DELETE CASCADE, c text, CONSTRAINT big CHECK (length(c) < 10), "
           "CHECK (b <> a), FOREIGN KEY (c) REFERENCES p (code) ON UPDATE SET NULL DEFERRABLE INITIALLY DEFERRED)");
  CHECK(talk.sql("SELECT conname, contype, pg_get_constraintdef(oid) AS def FROM pg_constraint WHERE conrelid = 'c'::regclass ORDER BY 1") ==
        "T conname:19,contype:18,def:25\n"
        "D big|c|CHECK ((length(c) < 10))\n"
        "D c_a_check|c|CHECK ((a > 0))\n"
        "D c_a_check1|c|CHECK ((a < 9))\n"
        "D c_b_fkey|f|FOREIGN KEY (b) REFERENCES p(id) ON DELETE CASCADE\n"
        "D c_c_fkey|f|FOREIGN KEY (c) REFERENCES p(code) ON UPDATE SET NULL DEFERRABLE INITIALLY DEFERRED\n"
        "D c_check|c|CHECK ((b <> a))\n"
        "C SELECT 6\nZ I\n");
  CHECK(talk.sql("SELECT relchecks, relhastriggers FROM pg_class WHERE relname IN ('c', 'p') ORDER BY relname") ==
        "T relchecks:21,relhastriggers:16\nD 4|t\nD 0|t\nC SELECT 2\nZ I\n");
}

TEST_CASE("moments, what is summed up of them, and columns' types in functions") {
  Talk talk;  // it is 2023-11-14 22:13:20
  talk.sql("CREATE TABLE t (at timestamp, n numeric(6,2))");
  talk.sql("INSERT INTO t VALUES ('2023-11-14 10:00:00', 1.5)");
  CHECK(talk.sql("SELECT now() - interval '1 day' AS a, at + interval '1 hour' AS b, now() - at AS c, max(at) AS d, sum(n) AS e, n FROM t") ==
        "T a:1184,b:1114,c:1186,d:1114,e:1700,n:1700\nD 2023-11-13 22:13:20+00|2023-11-14 11:00:00|12:13:20|2023-11-14 10:00:00|1.50|1.50\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("SELECT count(*) FROM t WHERE now() - at < interval '13 hours'") == "T count:20\nD 1\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("SELECT extract(year FROM at), date_trunc('month', at), to_char(at, 'DD.MM.YY HH24:MI') FROM t") ==
        "T extract:1700,date_trunc:1114,to_char:25\nD 2023|2023-11-01 00:00:00|14.11.23 10:00\nC SELECT 1\nZ I\n");
  CHECK(has(talk.sql("SELECT date_part('nonsense', now())"), "unit \"nonsense\" not recognized"));
  CHECK(has(talk.sql("SELECT date '2024-02-30'"), "date/time field value out of range"));
}

TEST_CASE("functions of text, and those that leave NULLs out") {
  Talk talk;
  CHECK(has(talk.sql("SELECT greatest(1, NULL, 3, 2), least('b', 'a'), concat('a', NULL, 1), concat_ws('-', 'a', NULL, 'b')"), "D 3|a|a1|a-b\n"));
  CHECK(has(talk.sql("SELECT left('\xc3\xa9tat', 2), right('abc', -1), lpad('7', 3, '0'), split_part('a,b', ',', -1), initcap('ab CD')"), "D \xc3\xa9t|bc|007|b|Ab Cd\n"));
  CHECK(has(talk.sql("SELECT repeat('a', 1000000000)"), "requested length too large"));
  CHECK(has(talk.sql("SELECT length(gen_random_uuid()::text), random() < 1, position('c' IN 'abc'), trim(both 'x' from 'xax')"), "D 36|t|3|a\n"));
  talk.sql("CREATE TABLE t (id int, key text, a text[], b int[]); CREATE TABLE u (id int PRIMARY KEY)");
  talk.sql("INSERT INTO t VALUES (7, 'k', '{x,y}', '{1,2,3}')");
  CHECK(has(talk.sql("SELECT id, key, unnest(a) AS a, unnest(b) AS b FROM t"), "D 7|k|x|1\nD 7|k|y|2\nD 7|k|NULL|3\n"));
  CHECK(has(talk.sql("INSERT INTO u SELECT unnest(b) FROM t ON CONFLICT DO NOTHING"), "C INSERT 0 3\n"));
  CHECK(has(talk.sql("INSERT INTO u SELECT unnest(b) FROM t JOIN u ON u.id = 1 ON CONFLICT DO NOTHING"), "C INSERT 0 0\n"));
  CHECK(has(talk.sql("SELECT string_agg(x, ',' ORDER BY x DESC), bool_and(x <> 'b') FROM unnest('{a,c,b}'::text[]) x"), "D c,b,a|f\n"));
}

TEST_CASE("ALTER TABLE: several changes, and those that are there already") {
  Talk talk;
  talk.sql("CREATE TABLE t (id serial PRIMARY KEY, a int)");
  CHECK(talk.sql("ALTER TABLE t ADD b int, ADD COLUMN c text DEFAULT 'x'") == "C ALTER TABLE\nZ I\n");
  CHECK(talk.sql("ALTER TABLE t ADD COLUMN IF NOT EXISTS b int, DROP COLUMN IF EXISTS d") ==
        "N 00000 column \"b\" of relation \"t\" already exists, skipping\nN 00000 column \"d\" of relation \"t\" does not exist, skipping\nC ALTER TABLE\nZ I\n");
  CHECK(talk.sql("ALTER TABLE t ADD CONSTRAINT one UNIQUE (b), ADD CONSTRAINT some CHECK (b > 0), ALTER a SET NOT NULL") == "C ALTER TABLE\nZ I\n");
  CHECK(has(talk.sql("INSERT INTO t (a, b) VALUES (1, 0)"), "E 23514"));
  CHECK(talk.sql("ALTER TABLE t DROP CONSTRAINT one, DROP CONSTRAINT some, DROP CONSTRAINT IF EXISTS none") ==
        "N 00000 constraint \"none\" of relation \"t\" does not exist, skipping\nC ALTER TABLE\nZ I\n");
  CHECK(talk.sql("INSERT INTO t (a, b) VALUES (1, 0), (2, 0)") == "C INSERT 0 2\nZ I\n");
  CHECK(talk.sql("ALTER TABLE IF EXISTS nope ADD x int") == "N 00000 relation \"nope\" does not exist, skipping\nC ALTER TABLE\nZ I\n");
  CHECK(talk.sql("CREATE OR REPLACE VIEW v AS SELECT a FROM t") == "C CREATE VIEW\nZ I\n");
  CHECK(has(talk.sql("CREATE OR REPLACE VIEW v AS SELECT nonsense FROM t"), "E 42703"));
  CHECK(talk.sql("SELECT * FROM v WHERE a = 1") == "T a:23\nD 1\nC SELECT 1\nZ I\n");
}

TEST_CASE("a cursor WITH HOLD outlives its transaction, and needs none") {
  Talk talk;
  CHECK(talk.sql("DECLARE c CURSOR WITH HOLD FOR SELECT 1 AS a UNION SELECT 2") == "C DECLARE CURSOR\nZ I\n");
  CHECK(talk.sql("FETCH c") == "T a:23\nD 1\nC FETCH 1\nZ I\n");
  CHECK(talk.sql("FETCH ALL FROM c; CLOSE c") == "T a:23\nD 2\nC FETCH 1\nC CLOSE CURSOR\nZ I\n");
}
