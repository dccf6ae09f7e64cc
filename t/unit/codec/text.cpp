#include "base/text.hpp"

#include <doctest/doctest.h>

#include <ostream>
#include <string>

TEST_CASE("trimming removes the given characters, and only at the ends") {
  CHECK(ddb::trimmed(" \t\n\v\f\ra b\r\n") == "a b");
  CHECK(ddb::trimmed("\t a\r ", ddb::space_or_tab) == "a\r");
  CHECK(ddb::trimmed(" \na\r ", ddb::space_tab_or_cr) == "\na");
  CHECK(ddb::trimmed("  ").empty());
  CHECK(ddb::trimmed({}).empty());
}

TEST_CASE("code points at the bounds of each length are encoded as UTF-8") {
  std::string text;
  for (const uint32_t point : {0x7f, 0x80, 0x7ff, 0x800, 0xffff, 0x10000, 0x10ffff}) ddb::append_utf8(text, point);
  CHECK(text == "\x7f\xc2\x80\xdf\xbf\xe0\xa0\x80\xef\xbf\xbf\xf0\x90\x80\x80\xf4\x8f\xbf\xbf");
}
