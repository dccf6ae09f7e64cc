#include "sql/row/functions.hpp"

#include <doctest/doctest.h>

#include "sql/regexp/regexp.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

bool matches(std::string_view pattern, std::string_view text, bool fold = false) {
  const auto compiled = sql::RegExp::compile(pattern, {.fold = fold});
  REQUIRE_MESSAGE(compiled, pattern << ": " << compiled.error());
  return compiled->matches(text);
}

}  // namespace

TEST_CASE("REGEXP finds what the one of sqlite3's shell finds") {
  for (const auto& [pattern, text] :
       std::vector<std::pair<const char*, const char*>>{{"b", "abc"},        {"^ab", "abc"},          {"bc$", "abc"},
                                                        {"a.c", "aXc"},      {"\\d{2}$", "ab12"},     {"\\bbar\\b", "foo bar"},
                                                        {"^a{2,3}$", "aaa"}, {"^a{2,}$", "aaaa"},     {"^a{0,2}$", ""},
                                                        {"a|x", "x"},        {"^(a|x)b$", "xb"},      {"^.{2}$", "\u00e4\u00f6"},
                                                        {"[]]", "]"},        {"[^a-p]", "q"},         {"\\t", "\t"},
                                                        {"a\\.b", "a.b"},    {"\\u00e9", "\u00e9"},   {"\\x7a", "z"},
                                                        {"o*$", "foo"},      {"a?z$", "xyz"},         {"", "x"},
                                                        {"(^a)b", "ab"},     {"^(ab|a)(bc)?$", "abc"}})
    CHECK_MESSAGE(matches(pattern, text), pattern << " " << text);
  for (const auto& [pattern, text] : std::vector<std::pair<const char*, const char*>>{{"^b", "abc"},
                                                                                      {"\\bbar", "foobar"},
                                                                                      {"^a{2,3}$", "aaaa"},
                                                                                      {"a\\.b", "axb"},
                                                                                      {"[a-p]", "q"},
                                                                                      {"abc", "ABC"},
                                                                                      {"a$b", "ab"},
                                                                                      {"a+b", "b"},
                                                                                      {"\\W", "a_1"}})
    CHECK_FALSE_MESSAGE(matches(pattern, text), pattern << " " << text);
  CHECK(matches("Ab[c-e]", "xABD", true));
  CHECK(matches("(a*)*b", std::string(5000, 'a') + "b"));
  CHECK_FALSE(matches("(a|aa)+$", std::string(5000, 'a') + "b"));  // by going back it would take for ever
}

TEST_CASE("REGEXP says what is wrong with a pattern") {
  for (const auto& [pattern, error] :
       std::vector<std::pair<const char*, const char*>>{{"*", "'*' without operand"},
                                                        {"(a", "unmatched '('"},
                                                        {"a)", "unrecognized character"},
                                                        {"[a", "unclosed '['"},
                                                        {"a{3,2}", "n less than m in '{m,n}'"},
                                                        {"\\q", "unknown \\ escape"},
                                                        {"((a{999}){999}){999}", "the regular expression is too large"}})
    CHECK(sql::RegExp::compile(pattern, {}).error().message == error);
  CHECK(sql::RegExp::compile(std::string(10'000, '('), {}).error().message == "too many parentheses in each other");
}

TEST_CASE("functions of later versions and of the shell, in constraints and indexes too") {
  Database database;
  const auto session = database.session();
  CHECK(run(*session, "SELECT hex(unistr('one\\u000atwo')), unistr('\\0041\\+01F600\\U0001F600\\\\'), unistr(NULL) IS NULL") ==
        "6F6E650A74776F|A\U0001F600\U0001F600\\|1\n");
  CHECK(run(*session, "SELECT unistr('\\12')") == "Error: invalid Unicode escape\n");
  CHECK(run(*session,
            "SELECT unistr_quote('a''b\\'), unistr_quote('a''b\\' || char(10)), unistr_quote(x'0aff'), unistr_quote(1.5), "
            "unistr_quote(NULL)") == "'a''b\\'|unistr('a''b\\\\\\u000a')|X'0AFF'|1.5|NULL\n");
  CHECK(
      script(
          *session,
          "CREATE TABLE t(a TEXT CHECK(a REGEXP '^[a-z]+$'), b AS (a REGEXP 'x')); CREATE INDEX i ON t(unistr(a)); INSERT INTO t "
          "VALUES('xyz'), ('abc');"
          "INSERT INTO t VALUES('A'); SELECT a FROM t WHERE a REGEXP 'y'; SELECT a FROM t WHERE NOT b; PRAGMA integrity_check") ==
      "Error: CHECK constraint failed: a REGEXP '^[a-z]+$'\nxyz\nabc\nok\n");
}
