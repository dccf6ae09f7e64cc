// Binary formats, beside those that PostgreSQL 15 sends.
#include <doctest/doctest.h>

#include "pg/type/values.hpp"

using namespace ddb;
using namespace ddb::pg;

TEST_CASE("values of extensions, shapes, money and far years have PostgreSQL's binary format, and parts of it are refused") {
  struct Sample {
    uint32_t type;
    std::string_view text, hex;
  };
  for (const Sample& one : {
           Sample{oid::hstore, R"("a"=>"1", "bb"=>NULL)", "0000000200000001610000000131000000026262ffffffff"},
           Sample{oid::daterange, "empty", "01"},
           Sample{oid::numrange, "(1.50,)", "100000000c000200000000000200011388"},
           Sample{multirange_of(oid::int4range), "{(,3),[5,6)}",
                  "0000000200000009080000000400000003000000110200000004000000050000000400000006"},
           Sample{oid::ltree, "a", "0161"},
           Sample{oid::money, "-$1,234.56", "fffffffffffe1dc0"},
           Sample{oid::point, "(1.5,-2)", "3ff8000000000000c000000000000000"},
           Sample{oid::circle, "<(1,2),3>", "3ff000000000000040000000000000004008000000000000"},
           Sample{oid::path, "[(1,2)]", "00000000013ff00000000000004000000000000000"},
           Sample{oid::polygon, "((1,2))", "000000013ff00000000000004000000000000000"},
           Sample{oid::date, "0044-03-15 BC", "fff49d7b"},
           Sample{oid::date, "-infinity", "80000000"},
           Sample{oid::timestamp, "infinity", "7fffffffffffffff"},
           Sample{oid::timestamptz, "275760-09-13 00:00:00+00", "77e41537f0282000"},
       }) {
    CAPTURE(one.text);
    const auto value = take_value(one.text, one.type, Format::text);
    REQUIRE(value);
    Bytes bytes, text;
    REQUIRE(put_binary(bytes, one.type, codec::to_view(*value)));
    CHECK(to_hex(bytes) == one.hex);
    const auto back = take_value(bytes, one.type, Format::binary);
    REQUIRE(back);
    CHECK(*back == *value);
    put_text(text, one.type, codec::to_view(*back));
    CHECK(text == one.text);
    for (size_t size = 0; size < bytes.size() && one.type != oid::ltree; ++size)
      CHECK_FALSE(take_value(bytes.substr(0, size), one.type, Format::binary));
  }
}
