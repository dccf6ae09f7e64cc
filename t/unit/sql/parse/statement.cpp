#include "sql/parse/statement.hpp"

#include <doctest/doctest.h>

#include <random>
#include <vector>

using namespace ddb::sql;

namespace {

std::vector<std::string> split(std::string_view script, size_t piece = 1000) {
  StatementSplitter splitter;
  std::vector<std::string> out;
  std::string_view statement;
  for (size_t at = 0; at < script.size(); at += piece) {
    splitter.feed(script.substr(at, piece));
    while (splitter.next(statement)) out.emplace_back(statement);
  }
  out.emplace_back(splitter.rest());
  return out;
}

using Texts = std::vector<std::string>;

}  // namespace

TEST_CASE("semicolons end statements, but not in strings, names and comments") {
  CHECK(split("a;b ; c") == Texts{"a;", "b ;", " c"});
  CHECK(split("'x;y' \"p;q\" [r;s] `t;u`;") == Texts{"'x;y' \"p;q\" [r;s] `t;u`;", ""});
  CHECK(split("-- a;b\nc /* ; */;d") == Texts{"-- a;b\nc /* ; */;", "d"});
  CHECK(split(";;") == Texts{";", ";", ""});
}

TEST_CASE("the suffix of a Tcl parameter may hold semicolons and quotes, but no blank") {
  for (const size_t piece : {1, 3, 1000}) {
    CHECK(split("SELECT $a(x;y); SELECT $b::c(it's);", piece) == Texts{"SELECT $a(x;y);", " SELECT $b::c(it's);", ""});
    CHECK(split("SELECT $a(x; SELECT (1);", piece) == Texts{"SELECT $a(x;", " SELECT (1);", ""});
  }
}

TEST_CASE("a trigger ends with END;") {
  const std::string trigger = "CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; SELECT CASE 1 WHEN 1 THEN 2 END; END;";
  CHECK(split(trigger + "SELECT 1;") == Texts{trigger, "SELECT 1;", ""});
  CHECK(split("explain create temp trigger x begin a; end; b") == Texts{"explain create temp trigger x begin a; end;", " b"});
  CHECK(split("CREATE TABLE t(a); END;") == Texts{"CREATE TABLE t(a);", " END;", ""});
}

TEST_CASE("any cut of the input gives the same statements") {
  const std::string script =
      "CREATE TABLE t(a TEXT DEFAULT ';');\n-- comment ; more\nINSERT INTO t VALUES('a''b;'); /* ; \n */ "
      "CREATE TRIGGER r AFTER INSERT ON t BEGIN\n  DELETE FROM t; -- END;\nEND;\nSELECT x'00';\n";
  const Texts whole = split(script);
  CHECK(whole.size() == 5);
  for (size_t piece = 1; piece < 40; ++piece) CHECK(split(script, piece) == whole);
}

TEST_CASE("lines are counted to where a statement begins") {
  StatementSplitter splitter;
  splitter.feed("a;\nb\n;c;\n\n");
  std::string_view statement;
  std::vector<size_t> lines;
  while (splitter.next(statement)) lines.push_back(splitter.line());
  CHECK(lines == std::vector<size_t>{1, 1, 3});
  splitter.feed("d;");
  REQUIRE(splitter.next(statement));
  CHECK(statement == "\n\nd;");
  CHECK(splitter.line() == 3);
}

TEST_CASE("blank texts") {
  CHECK(is_blank(" ; -- x\n/* y */"));
  CHECK_FALSE(is_blank("; 'x'"));
}

TEST_CASE("a line that begins with a dot is a command, where a statement could begin") {
  const std::string script =
      ".mode csv\nSELECT 1, .5;\n-- a comment\n.print a;b 'c\nSELECT\n.5; .no\n;/* x\n*/\n.print d\n.last";
  const Texts expected{".mode csv\n", "SELECT 1, .5;", "\n-- a comment\n.print a;b 'c\n", "SELECT\n.5;", " .no\n;", "/* x\n*/\n.print d\n", ".last"};
  for (size_t piece = 1; piece < 60; ++piece) {
    StatementSplitter splitter;
    Texts parts;
    std::string_view part;
    for (size_t at = 0; at <= script.size(); at += piece) {
      const bool ended = at + piece > script.size();
      splitter.feed(std::string_view{script}.substr(at, piece));
      for (;;) {
        const auto command = splitter.next_command(part, ended);
        if (!command || (!*command && !splitter.next(part))) break;
        parts.emplace_back(part);
      }
    }
    CHECK(parts == expected);
  }
}

TEST_CASE("a text is split alike however it is cut into pieces") {
  const std::string long_word(300, 'x');
  const std::string_view parts[] = {"'", "''", "\"", "`", "[", "]", "x'", ";", ";", "--", "-", "/*", "*/", "*", "/", "\n", " ", "a",
                                    " END", " CREATE TRIGGER ", "\xef\xbb\xbf", long_word, " $a(", ")"};
  std::mt19937 random{1};
  for (int round = 0; round < 2000; ++round) {
    std::string text;
    for (int i = 0; i < 12; ++i) text += parts[random() % std::size(parts)];
    CAPTURE(text);
    for (const size_t piece : {1, 2, 3, 7}) REQUIRE(split(text, piece) == split(text, text.size()));
  }
}
