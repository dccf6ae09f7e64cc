#include "pg/type/type_order.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <clocale>
#include <cwctype>
#include <random>

#include "pg/type/lower_case.hpp"
#include "sql/schema_text/key_order_text.hpp"

using namespace ddb;

TEST_CASE("any text has a key in each order, and the text of that key has the same one") {
  const std::vector<std::string> pieces{"{",     "}",   "(",          ")",       "[",     "]",    ",", ",",
                                        "\"",    "1",   "0.50",       "-",       " days", "NULL", "É", "e3",
                                        "10:00", "+02", "{\"a\": 1}", "{1,2.0}", "(1,a)", "[1,2)"};
  std::vector<const char*> names{"pg_interval", "pg_citext",          "pg_json",
                                 "pg_numbers",  "pg_record[]pg_json", "pg_record(pg_numeric,\"\")"};
  std::mt19937 random{1};
  for (const char* const name : names) {
    const pg::TypeOrder order{name};
    for (int round = 0; round < 3000; ++round) {
      std::string text;
      for (size_t left = random() % 6; left > 0; --left) text += pieces[random() % pieces.size()];
      const Bytes key = order.key(text);
      REQUIRE_MESSAGE(order.key(order.text(key)) == key, fmt::format("{}: {} became {}", name, text, order.text(key)));
    }
  }
}

TEST_CASE("the orders of keys leave ddb as comments, and come back") {
  for (const std::string create :
       {R"(CREATE TABLE t (a, b, PRIMARY KEY (a COLLATE "pg_json", b), UNIQUE (b COLLATE "pg_citext")))",
        R"x(CREATE UNIQUE INDEX i ON t (ifnull(a, 0) COLLATE "pg_record(pg_json,"""")" DESC))x"}) {
    const std::string hidden = sql::with_key_orders_hidden(create);
    CHECK_FALSE(hidden.contains("COLLATE"));
    CHECK(sql::with_key_orders_restored(sql::parse_statement(hidden)) == create);
    for (size_t size = 0; size < hidden.size(); ++size)
      (void)sql::with_key_orders_restored(sql::parse_statement(std::string_view{hidden}.substr(0, size)));
  }
  const std::string check = R"(CREATE TABLE t (a CHECK ('1' < a COLLATE "pg_json")))";
  CHECK(sql::with_key_orders_hidden(check) == check);
}

TEST_CASE("the capitals of Unicode 14 have the small letters that the C library gives them") {
  locale_t locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  REQUIRE(locale != nullptr);
  size_t capitals = 0;
  for (uint32_t c = 0; c < 0x110000; ++c) {
    if (pg::lower_letter(c) == c) continue;
    ++capitals;
    CHECK(pg::lower_letter(c) == towlower_l(c, locale));
  }
  freelocale(locale);
  CHECK(capitals == 1433);
}
