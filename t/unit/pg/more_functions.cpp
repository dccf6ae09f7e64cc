// Functions, operators and literals that fewer clients use. The answers are those of PostgreSQL 15.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using namespace ddb::pg;

TEST_CASE("operators that are functions to SQLite") {
  Talk talk;
  CHECK(rows(talk, "SELECT 'a' ~<~ 'b', 'a' ~<=~ 'a', 'a' ~>=~ 'b', 'a' ~>~ 'b', 'abc' ^@ 'ab'") == "t|t|f|f|t");
  CHECK(rows(talk, "SELECT |/ 25, ||/ 8, @ -5.50, @ -5 + 3, |/ 16 + 9") == "5|2|5.50|2|5");
}

TEST_CASE("regular expressions by place and number") {
  Talk talk;
  CHECK(rows(talk, "SELECT regexp_instr('äbcabc', 'b', 3), regexp_instr('ABCDEF', 'c(.)(..)', 1, 1, 0, 'i', 2)") == "5|5");
  CHECK(rows(talk, "SELECT regexp_substr('a, b, c', '[^, ]+', 1, 2), regexp_substr('abc', 'x') IS NULL") == "b|t");
  CHECK(rows(talk, "SELECT regexp_count('ABCABCAXYaxy', 'A.', 1, 'i'), regexp_like('Hello', 'hello', 'i')") == "4|t");
  CHECK(
      rows(talk, "SELECT substring('Thomas' SIMILAR '%#\"o_a#\"_' ESCAPE '#'), substring('Thomas' FROM '%#\"o_a#\"_' FOR '#')") ==
      "oma|oma");
}

TEST_CASE("functions of numbers") {
  Talk talk;
  CHECK(rows(talk, "SELECT factorial(20), factorial(30)") == "2432902008176640000|265252859812191058636308480000000");
  CHECK(rows(talk,
             "SELECT width_bucket(5.35, 0.024, 10.06, 5), width_bucket(11, 0, 10, 5), width_bucket(5, 10, 0, 5), "
             "width_bucket(5, ARRAY[1,3,4,6])") == "3|6|3|3");
  CHECK(rows(talk, "SELECT scale(8.4100), min_scale(8.4100), trim_scale(8.4100), log(2, 64)") == "4|2|8.41|6.0000000000000000");
  CHECK(rows(talk, "SELECT bit_xor(x) FROM (VALUES (1), (2), (7)) t(x)") == "4");
  CHECK(rows(talk, "SELECT * FROM generate_series(1.1, 4, 1.3)") == "1.1 2.4 3.7");
}

TEST_CASE("functions of arrays, names and bytes") {
  Talk talk;
  CHECK(rows(talk, "SELECT array_fill(11, ARRAY[2,3]), array_fill('x'::text, ARRAY[2]), trim_array(ARRAY[1,2,3], 2)") ==
        "{{11,11,11},{11,11,11}}|{x,x}|{1}");
  CHECK(rows(talk, "SELECT trim_array(ARRAY[1,2], 3)").contains("must be between 0 and 2"));
  CHECK(rows(talk, "SELECT parse_ident('\"Some\"\"Schema\".some_Table')") == "{\"Some\\\"Schema\",some_table}");
  CHECK(rows(talk, "SELECT parse_ident('a b')").contains("not a valid identifier"));
  CHECK(rows(talk, "SELECT sha224('abc')") == "\\x23097d223405d8228642a477bda255b32aadbce4bda0b3f7e36c9da7");
}

TEST_CASE("literals with a mark before them") {
  Talk talk;
  CHECK(rows(talk, "SELECT U&'d\\0061t\\+000061', U&'d!0061t!!' UESCAPE '!'") == "data|dat!");
  CHECK(rows(talk, "SELECT U&'\\00zz'").contains("42601"));
  CHECK(rows(talk, "SELECT B'101'") == "101");
}

TEST_CASE("a place below 1 of substring() is before the text, not at its end") {
  Talk talk;
  CHECK(rows(talk, "SELECT substring('hello' FROM -1 FOR 4), substring('hello' FROM 0), substring('hello' FROM 'l+')") ==
        "he|hello|ll");
  CHECK(rows(talk, "SELECT substring('hello' FROM 2 FOR -1)").contains("negative substring length"));
}

TEST_CASE("addresses are compared by their bits") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, a inet)"));
  CHECK(does(talk, "INSERT INTO t VALUES (1, '10.0.0.1'), (2, '9.0.0.1'), (3, '10.0.0.0/8'), (4, '::1')"));
  CHECK(rows(talk, "SELECT id FROM t ORDER BY a") == "2 3 1 4");
  CHECK(rows(talk, "SELECT id FROM t WHERE a < '10.0.0.0/8'") == "2");
  CHECK(rows(talk, "SELECT id FROM t WHERE a << '10.0.0.0/8'") == "1");
  CHECK(rows(talk, "SELECT '10.0.0.0/8'::inet >>= '10.0.0.0/8', '10.0.0.0/8'::inet >> '10.1.0.0/16'") == "t|t");
  CHECK(rows(talk, "SELECT '10.0.0.1'::inet * 5").contains("42883 operator does not exist: inet * integer"));
}

TEST_CASE("JSON by names, without them, and of texts") {
  Talk talk;
  CHECK(rows(talk, "SELECT '[\"a\", \"b\"]'::jsonb - 'a', '[1, 2]'::jsonb - 0, '{\"a\": 1, \"b\": 2}'::jsonb - ARRAY['a']") ==
        R"(["b"]|[2]|{"b": 2})");
  CHECK(rows(talk,
             "SELECT jsonb_extract_path('{\"a\":[1,{\"b\":\"x\"}]}', 'a', '1', 'b'), "
             "jsonb_extract_path_text('{\"a\":[1,{\"b\":\"x\"}]}', 'a', '1', 'b')") == "\"x\"|x");
  CHECK(rows(talk, "SELECT json_object('{a,b}', '{1,2}'), jsonb_object('{a,1}')") == R"({"a" : "1", "b" : "2"}|{"a": "1"})");
  CHECK(rows(talk, "SELECT num_nulls(1, NULL), num_nonnulls(1, NULL, 2), 2.0 ^ 10") == "1|2|1024.0000000000000000");
}
