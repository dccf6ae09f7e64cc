#include "pg/type/values.hpp"

#include <doctest/doctest.h>

#include <cmath>
#include <map>

#include "pg/type/datetime.hpp"
#include "pg/type/numeric.hpp"
#include "unit/pg/wire.hpp"

using namespace ddb;
using namespace ddb::pg;
using codec::Value;
using codec::ValueView;

namespace {

std::string text_of(uint32_t type, const ValueView& value) {
  Bytes out;
  put_text(out, type, value);
  return out;
}
std::string binary_of(uint32_t type, const ValueView& value) {
  Bytes out;
  const auto put = put_binary(out, type, value);
  return put ? out : put.error().sqlstate;
}
std::string state_of(const SqlResult<Value>& result) { return result ? "" : result.error().sqlstate; }

}  // namespace

TEST_CASE("declared types") {
  const auto type = [](std::string_view declared) { return declared_type(declared).oid; };
  CHECK(type("INTEGER") == oid::int8);
  CHECK(type("int") == oid::int4);
  CHECK(type("bigint") == oid::int8);
  CHECK(type("SMALLINT") == oid::int2);
  CHECK(type("serial") == oid::int4);
  CHECK(type("double precision") == oid::float8);
  CHECK(type("REAL") == oid::float8);
  CHECK(type("character varying(10)") == oid::varchar);
  CHECK(type("timestamp with time zone") == oid::timestamptz);
  CHECK(type("timestamp") == oid::timestamp);
  CHECK(type("BOOLEAN") == oid::boolean);
  CHECK(type("TINYINT") == oid::int8);      // by affinity
  CHECK(type("NATIVE CHARACTER(70)") == oid::text);
  CHECK(type("whatever") == oid::numeric);
  CHECK(type("") == oid::unknown);
  CHECK(declared_type("varchar(20)").modifier == 24);
  CHECK(type_words(oid::varchar, 24) == "character varying(20)");
  CHECK(type_words(oid::numeric, declared_type("numeric(10,2)").modifier) == "numeric(10,2)");
  CHECK(type_words(oid::int4, -1) == "integer");
}

TEST_CASE("text of values") {
  CHECK(text_of(oid::int8, int64_t{-5}) == "-5");
  CHECK(text_of(oid::boolean, int64_t{1}) == "t");
  CHECK(text_of(oid::boolean, int64_t{0}) == "f");
  CHECK(text_of(oid::boolean, int64_t{7}) == "7");
  CHECK(text_of(oid::float8, 1.0) == "1");
  CHECK(text_of(oid::float8, 0.1) == "0.1");
  CHECK(text_of(oid::float8, 100000.0) == "100000");
  CHECK(text_of(oid::float8, 1e20) == "1e+20");
  CHECK(text_of(oid::float8, 0.00001) == "1e-05");
  CHECK(text_of(oid::float8, -INFINITY) == "-Infinity");
  CHECK(text_of(oid::bytea, codec::BlobView{BytesView{"\0\xff", 2}}) == "\\x00ff");
}

TEST_CASE("binary forms, and what has none") {
  CHECK(binary_of(oid::int2, int64_t{-2}) == "\xff\xfe");
  CHECK(binary_of(oid::int4, int64_t{1}) == Bytes("\0\0\0\1", 4));
  CHECK(binary_of(oid::int8, 2.0) == Bytes("\0\0\0\0\0\0\0\2", 8));
  CHECK(binary_of(oid::int4, int64_t{1} << 31) == "22003");
  CHECK(binary_of(oid::int4, std::string_view{"x"}) == "22P03");
  CHECK(binary_of(oid::int8, 0.5) == "22P03");
  CHECK(binary_of(oid::float8, int64_t{1}) == Bytes("\x3f\xf0\0\0\0\0\0\0", 8));
  CHECK(binary_of(oid::float4, 1.0) == Bytes("\x3f\x80\0\0", 4));
  CHECK(binary_of(oid::boolean, int64_t{1}) == Bytes("\1", 1));
  CHECK(binary_of(oid::bytea, codec::BlobView{"ab"}) == "ab");
  CHECK(binary_of(oid::text, int64_t{12}) == "12");
  CHECK(binary_of(oid::date, std::string_view{"2000-01-02"}) == Bytes("\0\0\0\1", 4));
  CHECK(binary_of(oid::date, std::string_view{"tomorrow"}) == "22P03");
  CHECK(binary_of(oid::interval, std::string_view{"1 mon -2 days +00:00:01"}) == number(1'000'000, 8) + number(static_cast<uint32_t>(-2), 4) + number(1, 4));
  CHECK(binary_of(oid::jsonb, std::string_view{"{}"}) == "\1{}");
  CHECK(binary_of(oid::timetz, 1.5) == "22P03");
  const std::string zoned = binary_of(oid::timetz, std::string_view{"00:00:01+01"});
  CHECK(to_hex(zoned) == "00000000000f4240fffff1f0");
  CHECK(std::get<std::string>(*take_value(zoned, oid::timetz, Format::binary)) == "00:00:01+01");
}

TEST_CASE("records in binary") {
  const uint32_t type = type_of_composite("pair");
  const std::vector<Field> parts{{.name = "a", .type = oid::int2}, {.name = "b", .type = oid::text}};
  Bytes bytes;
  REQUIRE(put_binary(bytes, type, std::string_view{"(7,)"}, parts));
  CHECK(bytes == number(2, 4) + number(oid::int2, 4) + number(2, 4) + number(7, 2) + number(oid::text, 4) + number(UINT32_MAX, 4));
  CHECK(take_value(bytes, type, Format::binary) == Value{std::string{"(7,)"}});
  for (size_t size = 0; size < bytes.size(); ++size)
    CHECK(state_of(take_value(bytes.substr(0, size), type, Format::binary)) == "22P03");
  CHECK(binary_of(type, std::string_view{"(1,2,3)"}) == "22P03");
  const auto nest = [&] { bytes = number(1, 4) + number(type, 4) + number(bytes.size(), 4) + bytes; };
  nest();
  CHECK(take_value(bytes, type, Format::binary) == Value{std::string{R"x(("(7,)"))x"}});
  for (int i = 0; i < 100; ++i) nest();
  CHECK(state_of(take_value(bytes, type, Format::binary)) == "54000");
}

TEST_CASE("parameters, in text and binary") {
  CHECK(take_value("12", oid::int4, Format::text) == Value{int64_t{12}});
  CHECK(take_value(" +12 ", oid::int8, Format::text) == Value{int64_t{12}});
  CHECK(state_of(take_value("12x", oid::int4, Format::text)) == "22P02");
  CHECK(state_of(take_value("", oid::int4, Format::text)) == "22P02");
  CHECK(state_of(take_value("2147483648", oid::int4, Format::text)) == "22003");
  CHECK(state_of(take_value("9223372036854775808", oid::int8, Format::text)) == "22003");
  CHECK(take_value("1e3", oid::float8, Format::text) == Value{1000.0});
  CHECK(state_of(take_value("1e999", oid::float8, Format::text)) == "22003");
  CHECK(take_value("12", oid::numeric, Format::text) == Value{int64_t{12}});
  CHECK(take_value("1.50", oid::numeric, Format::text) == Value{1.5});
  CHECK(take_value("1234567890.12345678901", oid::numeric, Format::text) == Value{std::string{"1234567890.12345678901"}});
  CHECK(take_value("tr", oid::boolean, Format::text) == Value{int64_t{1}});
  CHECK(take_value("off", oid::boolean, Format::text) == Value{int64_t{0}});
  CHECK(state_of(take_value("o", oid::boolean, Format::text)) == "22P02");
  CHECK(take_value("\\x00Ff", oid::bytea, Format::text) == Value{codec::Blob{Bytes("\0\xff", 2)}});
  CHECK(take_value("a\\000\\\\", oid::bytea, Format::text) == Value{codec::Blob{Bytes("a\0\\", 3)}});
  CHECK(state_of(take_value("\\x0", oid::bytea, Format::text)) == "22P02");
  CHECK(take_value("12", oid::unknown, Format::text) == Value{std::string{"12"}});
  CHECK(state_of(take_value("a\xff", oid::text, Format::text)) == "22021");
  CHECK(state_of(take_value(BytesView{"a\0b", 3}, oid::text, Format::text)) == "22021");

  CHECK(take_value(number(0xffffffff, 4), oid::int4, Format::binary) == Value{int64_t{-1}});
  CHECK(take_value(number(7, 2), oid::int2, Format::binary) == Value{int64_t{7}});
  CHECK(state_of(take_value("abc", oid::int4, Format::binary)) == "22P03");
  CHECK(take_value(Bytes("\x3f\xf0\0\0\0\0\0\0", 8), oid::float8, Format::binary) == Value{1.0});
  CHECK(take_value(Bytes("\0\1", 2), oid::bytea, Format::binary) == Value{codec::Blob{Bytes("\0\1", 2)}});
  CHECK(take_value(number(1'000'000, 8) + number(static_cast<uint32_t>(-2), 4) + number(1, 4), oid::interval, Format::binary) == Value{std::string{"1 mon -2 days +00:00:01"}});
  CHECK(take_value("\1{}", oid::jsonb, Format::binary) == Value{std::string{"{}"}});
  CHECK(state_of(take_value("\2{}", oid::jsonb, Format::binary)) == "22P03");

  CHECK(take_value("2024-02-29T01:02+03", oid::timestamptz, Format::text) == Value{std::string{"2024-02-28 22:02:00+00"}});
  CHECK(take_value("2024-02-29 01:02:03.50 +03", oid::timestamp, Format::text) == Value{std::string{"2024-02-29 01:02:03.5"}});
  CHECK(take_value("2024-02-29 +00", oid::date, Format::text) == Value{std::string{"2024-02-29"}});
  CHECK(take_value("2024-02-29 01:02:03.456 +00:00", oid::timestamptz, Format::text) == Value{std::string{"2024-02-29 01:02:03.456+00"}});
  CHECK(take_value("infinity", oid::timestamp, Format::text) == Value{std::string{"infinity"}});
}

TEST_CASE("UTF-8 is what Unicode allows") {
  CHECK(invalid_utf8("plain, \xc3\xa9, \xe2\x82\xac, \xf0\x9f\x98\x80") == std::string::npos);
  for (const std::string_view bad : {"\x80", "\xc0\x80", "\xc1\xbf", "\xe0\x80\x80", "\xed\xa0\x80", "\xf0\x80\x80\x80", "\xf4\x90\x80\x80", "\xf5", "\xe2\x82"}) {
    CHECK(invalid_utf8("a" + std::string{bad}) == 1);
  }
}

TEST_CASE("dates and timestamps are numbers and text") {
  CHECK(date_text(0) == "2000-01-01");
  CHECK(date_text(-1) == "1999-12-31");
  CHECK(date_number("2024-02-29") == 8825);
  CHECK(date_number("2023-02-29") == std::nullopt);
  for (const std::string_view text : {"2024-02-29 12:34:56.789", "1969-12-31 23:59:59.000001", "2000-01-01 00:00:00"}) {
    const auto microseconds = timestamp_number(text);
    REQUIRE(microseconds);
    CHECK(timestamp_text(*microseconds, false) == text);
  }
  CHECK(timestamp_number("2000-01-01T01:00+01:00") == 0);
  CHECK(timestamp_number("2000-01-01 00:00:00.05") == 50'000);
  CHECK(timestamp_number("2000-01-01 00:00:00.0000126") == 13);
  CHECK(timestamp_number("2000-01-01 00:00:00.9999996") == 1'000'000);
  CHECK(timestamp_number("2000-01-01 01:00:00+01") == 0);
  CHECK(timestamp_number("2000-01-02") == 86'400'000'000);
  CHECK(timestamp_number("2000-01-01 25:00") == std::nullopt);
  CHECK(timestamp_number("2000-01-01 00:00:00 or so") == std::nullopt);
  CHECK(timestamp_text(1'500'000, true) == "2000-01-01 00:00:01.5+00");
  CHECK(date_text(INT32_MAX) == std::nullopt);
  CHECK(timestamp_text(INT64_MIN, false) == std::nullopt);
}

TEST_CASE("numeric and uuid in binary: as PostgreSQL 15 sends them, and back") {
  const auto bytes = [](std::string_view hex) {
    Bytes out;
    for (size_t i = 0; i < hex.size(); i += 2) out.push_back(static_cast<char>(std::stoi(std::string{hex.substr(i, 2)}, nullptr, 16)));
    return out;
  };
  // SELECT encode(numeric_send(x), 'hex')
  for (const auto& [text, hex] : std::vector<std::pair<std::string, std::string>>{
           {"0", "0000000000000000"},
           {"1", "00010000000000000001"},
           {"-12.50", "0002000040000002000c1388"},
           {"10000", "00010001000000000001"},
           {"123456789.012", "0004000200000003000109291a850078"},
           {"0.00012", "0002ffff00000005000107d0"},
           {"0.00000000012", "0001fffd0000000b0078"}}) {
    CAPTURE(text);
    CHECK(to_hex(binary_of(oid::numeric, std::string_view{text})) == hex);
    const auto back = numeric_text(bytes(hex));
    CHECK(back == text);
  }
  CHECK(numeric_text(*numeric_bytes("1e+20")) == "100000000000000000000");
  CHECK(numeric_text(*numeric_bytes("-1.5e-7")) == "-0.00000015");
  CHECK(take_value(binary_of(oid::numeric, 1.5), oid::numeric, Format::binary) == Value{1.5});
  CHECK(take_value(binary_of(oid::numeric, int64_t{-7}), oid::numeric, Format::binary) == Value{int64_t{-7}});
  CHECK(to_hex(binary_of(oid::numeric, std::string_view{"-Infinity"})) == "00000000f0000000");
  CHECK(to_hex(binary_of(oid::numeric, std::string_view{"NaN"})) == "00000000c0000000");
  for (const char* no_number : {"", "-", ".", "1e", "1e99999", "1x", "0x1"}) CHECK(binary_of(oid::numeric, std::string_view{no_number}) == "22P03");
  for (const char* damaged : {"", "00", "0001000000000000", "00000000e0000000", "0001000000000000ffff", "00017fff000000000001", "000100000000ffff0001"}) {
    CAPTURE(damaged);
    CHECK(state_of(take_value(bytes(damaged), oid::numeric, Format::binary)) == "22P03");
  }
  const std::string uuid = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11";
  CHECK(to_hex(binary_of(oid::uuid, std::string_view{uuid})) == "a0eebc999c0b4ef8bb6d6bb9bd380a11");
  CHECK(take_value(binary_of(oid::uuid, std::string_view{uuid}), oid::uuid, Format::binary) == Value{uuid});
  for (const char* none : {"", "a0eebc99", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1g", "a0eebc999-c0b-4ef8-bb6d-6bb9bd380a11"}) {
    CHECK(binary_of(oid::uuid, std::string_view{none}) == "22P03");
  }
  CHECK(state_of(take_value("short", oid::uuid, Format::binary)) == "22P03");
}

TEST_CASE("times of day") {
  CHECK(time_number("12:34:56.789") == 45'296'789'000);
  CHECK(time_text(45'296'789'000) == "12:34:56.789");
  CHECK(time_number("24:00:00") == 86'400'000'000);
  CHECK(time_number("1:00") == 3'600'000'000);
  for (const char* no_time : {"", "24:00:01", "1::00", "12:34 x"}) CHECK(time_number(no_time) == std::nullopt);
  CHECK(take_value(binary_of(oid::time, std::string_view{"00:00:01.5"}), oid::time, Format::binary) == Value{std::string{"00:00:01.5"}});
  CHECK(state_of(take_value(Bytes(8, '\xff'), oid::time, Format::binary)) == "22008");
}

TEST_CASE("a \"char\" is one byte in binary, and an empty record has no fields") {
  for (const auto& [text, hex] : std::map<std::string, std::string>{{"", "00"}, {"r", "72"}, {"\\377", "ff"}}) {
    const Bytes byte = binary_of(oid::character, std::string_view{text});
    CHECK(to_hex(byte) == hex);
    CHECK(take_value(byte, oid::character, Format::binary) == Value{text});
  }
  CHECK(to_hex(binary_of(oid::record, std::string_view{"()"})) == "00000000");
}

TEST_CASE("arrays in binary: as PostgreSQL 15 sends them, and back") {
  // SELECT encode(array_send('{1,2,NULL}'::int[]), 'hex')
  const Bytes integers = binary_of(oid::int4_array, std::string_view{"{1,2,NULL}"});
  CHECK(to_hex(integers) == "00000001000000010000001700000003000000010000000400000001" "0000000400000002" "ffffffff");
  CHECK(take_value(integers, oid::int4_array, Format::binary) == Value{std::string{"{1,2,NULL}"}});
  for (const char* text : {"{}", "{a,\"b c\",\"\"}"}) CHECK(take_value(binary_of(oid::text_array, std::string_view{text}), oid::text_array, Format::binary) == Value{std::string{text}});
  CHECK(binary_of(oid::int4_array, std::string_view{"{1,x}"}) == "22P02");
  for (size_t cut = 0; cut < integers.size(); ++cut) CHECK(state_of(take_value(BytesView{integers}.substr(0, cut), oid::int4_array, Format::binary)) == "22P03");
  const Bytes nested = number(1, 4) + number(0, 4) + number(oid::int4_array, 4) + number(1, 4) + number(1, 4) + number(0, 4);
  CHECK(state_of(take_value(nested, oid::int4_array, Format::binary)) == "22P03");
  CHECK(state_of(take_value(number(7, 4) + number(0, 4) + number(23, 4), oid::int4_array, Format::binary)) == "22P03");
  const Bytes head = number(0, 4) + number(oid::int4, 4), none = number(0, 4) + number(1, 4), two = number(2, 4) + number(1, 4);
  for (const Bytes& empty : {number(1, 4) + head + none, number(2, 4) + head + two + none, number(2, 4) + head + none + two})
    CHECK(take_value(empty, oid::int4_array, Format::binary) == Value{std::string{"{}"}});
  for (const std::string_view text : {"{{1,2,3},{4,NULL,6}}", "{{{1},{2}},{{3},{4}},{{5},{6}}}", "{}", "[0:1]={8,9}", "[1:1][-2:-1]={{8,9}}"}) {
    Bytes bytes;
    REQUIRE(put_binary(bytes, oid::int4_array, text));
    CHECK(take_value(bytes, oid::int4_array, Format::binary) == codec::Value{std::string{text}});
  }
}

TEST_CASE("the text of an array needs braces, and that of a vector does not") {
  for (const uint32_t type : {oid::int4_array, oid::text_array}) {
    for (const char* text : {"", "1", "1 2", "1,2", "[1,2]", "x{1}", "1}"})
      CHECK(state_of(take_value(text, type, Format::text)) == "22P02");
    for (const char* text : {"{}", " {1,2} ", "[0:1]={1,2}", "{{1},{2}}"}) CHECK(take_value(text, type, Format::text).has_value());
  }
  CHECK(take_value("1 2", oid::int2vector, Format::text) == Value{std::string{"1 2"}});
}
