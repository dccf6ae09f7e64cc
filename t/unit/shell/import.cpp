#include "shell/import.hpp"

#include <doctest/doctest.h>

#include <string>

#include "unit/gateway/memory_gateway.hpp"

using namespace ddb;
using shell::Existing;
using shell::Import;
using shell::ImportCounts;
using shell::ImportOptions;
using shell::RecordFormat;
using shell::RecordReader;
using shell::WrittenValue;
using namespace std::string_literals;

namespace {

std::string show(const WrittenValue& value) {
  using enum WrittenValue::Kind;
  if (value.kind == nothing) return "NULL";
  return value.kind == text ? "'" + value.text + "'" : value.kind == blob ? "x" + to_hex(value.text) : value.text;
}

/// "LINE:value,value;LINE!trouble", whatever the size of the pieces the text comes in.
std::string records(RecordFormat format, const std::string& text, size_t piece) {
  RecordReader reader{{.format = format}};
  std::string out;
  for (size_t at = 0; at <= text.size(); at += piece) {
    reader.feed(std::string_view{text}.substr(at, piece));
    while (const auto record = reader.next()) {
      out += std::to_string(record->line) + (record->trouble.empty() ? ":" : "!" + record->trouble);
      for (size_t i = 0; record->trouble.empty() && i < record->fields.size(); ++i)
        out += (i > 0 ? "," : "") + (record->names.empty() ? "" : record->names[i] + "=") + show(record->fields[i]);
      out += ';';
    }
  }
  reader.feed({});
  while (const auto record = reader.next()) {
    out += std::to_string(record->line) + (record->trouble.empty() ? ":" : "!" + record->trouble);
    for (size_t i = 0; record->trouble.empty() && i < record->fields.size(); ++i)
      out += (i > 0 ? "," : "") + (record->names.empty() ? "" : record->names[i] + "=") + show(record->fields[i]);
    out += ';';
  }
  return out;
}

void check_records(RecordFormat format, const std::string& text, const std::string& expected) {
  for (size_t piece = 1; piece < 12; ++piece) CHECK(records(format, text, piece) == expected);
}

struct Importer {
  Importer() {
    sql::SessionOptions at_commit;
    at_commit.unique_check = sql::UniqueCheck::at_commit;
    load = memory.session(at_commit);
    REQUIRE(load->execute("CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT NOT NULL DEFAULT 'none', CHECK (name <> 'bad'))"));
  }
  Result<void> run(ImportOptions options, std::string text) {
    options.table = options.table.empty() ? "t" : options.table;
    options.report = [this](std::string_view line) { troubles += std::string{line} + "\n"; };
    Import import{*load, *careful, options};
    std::string_view rest = text;
    return import.run("f", [&]() -> Result<std::string_view> { return std::exchange(rest, {}); }, counts);
  }
  int64_t rows() {
    struct Count final : sql::RowSink {
      Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
      Result<void> row(std::span<const sql::ValueView> values) override {
        value = std::get<int64_t>(values[0]);
        return {};
      }
      int64_t value = -1;
    } count;
    REQUIRE(load->execute("SELECT count(*) FROM t", {}, count));
    return count.value;
  }

  test::MemoryGateway memory;
  std::unique_ptr<sql::Session> load;
  std::unique_ptr<sql::Session> careful = memory.session();
  std::string troubles;
  ImportCounts counts;
};

}  // namespace

TEST_CASE("CSV: quotes, empty fields, line ends, blobs, no newline at the end") {
  check_records(RecordFormat::csv, "a,\"b\"\r\n,\"\"\n\"x\"\"y\",\"two\nlines, one field\"\n1,5\" nail,z",
                "1:a,'b';2:NULL,'';3:'x\"y','two\nlines, one field';5:1,5\" nail,z;");
  check_records(RecordFormat::csv, "a\n\"b\" c,d\n\xff\ne\n",
                "1:a;2!field 1 goes on behind its closing quote;3!it is not UTF-8: iconv -f WINDOWS-1252 -t UTF-8 makes it so, "
                "if that is what it is;4:e;");
  check_records(RecordFormat::csv, "a\n\"b\nc\n", "1:a;2!a quote that begins a field is never closed;");
  check_records(RecordFormat::csv, "\\x00ff,\"\\x00ff\",\\x0,\\xyz\n", "1:x00ff,'\\x00ff',\\x0,\\xyz;");
  check_records(RecordFormat::csv, "1, \"a, b\" ,c\n2, d ,\" e\"\n", "1:1,'a, b',c;2:2, d ,' e';");
  check_records(RecordFormat::csv, "a,b\r1,\"x\ry\"\r\r2,\r", "1:a,b;2:1,'x\ry';3:NULL;4:2,NULL;");
}

TEST_CASE("CSV whose records end in another character has no quotes") {
  RecordReader reader{{.separator = '\x1f', .end = '\x1e'}};
  reader.feed(
      "a\x1f\"b\n\x1e"
      "c\x1f\r\x1e");
  CHECK(show(reader.next()->fields[1]) == "\"b\n");
  CHECK(show(reader.next()->fields[1]) == "\r");
}

TEST_CASE("TSV: the escapes that our own output has, and no others") {
  check_records(RecordFormat::tsv, "a\\tb\t\\N\t\\x00ff\t\\\\x41\t\r\n\"q\"\nc:\\dir\n\\x1\n",
                "1:a\tb,NULL,x00ff,\\x41,;2:\"q\";3!field 1 has a backslash that means nothing;4!field 1 has a backslash that "
                "means nothing;");
}

TEST_CASE("JSON lines: types, escapes, nested values as text") {
  check_records(RecordFormat::json, R"({"a":1,"b":-2.5,"c":null,"d":true}
{"a":9223372036854775808,"b":{"x":[1, 2]},"c":"\ud83d\ude00\u0041\n"}
[1]
{"a":01x}
{"a":"\ud83d"}
{"a":1} 2
{"a":9e999,"b":"\\x00fF","c":"\u005cx00","d":"\\x0"})",
                "1:a=1,b=-2.5,c=NULL,d=true;2:a=9223372036854775808,b='{\"x\":[1, 2]}',c='\xf0\x9f\x98\x80"
                "A\n';3!it is an array: jq -c '.[]' makes lines of its objects;4!it is not a JSON object;5!it is not a JSON "
                "object;6!it is not a JSON object;7:a=9e999,b=x00ff,c='\\x00',d='\\x0';");
}

TEST_CASE("JSON objects in an array, or over several lines, have numbers in place of lines") {
  check_records(RecordFormat::json, " [{\"a\":1},\r\n {\"a\":\"]}\\\"\"} ,{\"a\":{\"b\":[2]}}]\n",
                "1:a=1;2:a=']}\"';3:a='{\"b\":[2]}';");
  check_records(RecordFormat::json, "{\n  \"a\": 1\n}\n{\n  \"a\": 2}\n", "1:a=1;2:a=2;");
  check_records(RecordFormat::json, "[]", "");
  check_records(RecordFormat::json, "[{\"a\":1},{\"a\" 2},{\"a\":3}]", "1:a=1;2!it is not a JSON object;3:a=3;");
  check_records(RecordFormat::json, "[{\"a\":1},{\"a\":", "1:a=1;2!an object that begins here is never closed;");
  check_records(RecordFormat::json, "[{\"a\":1},", "1:a=1;2!the array has no end;");
  check_records(RecordFormat::json, "{\"a\":1\n{\"a\":2}\n",
                "1!it is not a JSON object;2:a=2;");  // a damaged line, and no object over several
}

TEST_CASE("a record that is too long is bad, takes no memory, and the next one is read") {
  RecordReader reader{{}};
  const std::string piece(1 << 20, 'x');
  for (int i = 0; i < 40; ++i) {
    reader.feed(piece);
    CHECK_FALSE(reader.next());
  }
  reader.feed("\nnext\n");
  CHECK(reader.next()->trouble == "it is longer than 16 MB");
  CHECK(reader.next()->line == 2);
}

TEST_CASE("columns are found by name, defaults serve where a name is missing") {
  Importer importer;
  REQUIRE(importer.run({}, "NAME,id\nx,1\ny,2\n"));
  CHECK(importer.counts.rows == 2);
  REQUIRE(importer.run({.table = {}, .format = RecordFormat::json}, "{\"id\":3}\n{\"id\":4}\n{\"name\":\"z\"}\n"));
  CHECK(importer.counts.rows == 3);
  CHECK(importer.rows() == 5);
  const auto unknown = importer.run({}, "id,nme\n1,x\n");
  REQUIRE_FALSE(unknown);
  CHECK(unknown.error().message == "f:1: table t has no column named \"nme\"");
}

TEST_CASE("bad rows are told with line and reason, and keep no others out, up to the limit") {
  Importer importer;
  const std::string text = "id,name\n1,a\n1,b\n2,bad\n3,\nx,c\n4,d,e\n5\n6,\"f\"g\n7,h\n";
  REQUIRE(importer.run({.table = {}, .bad_max = 7}, text));
  CHECK(importer.counts.rows == 2);
  CHECK(importer.counts.bad == 7);
  CHECK(importer.troubles ==
        "f:3: UNIQUE constraint failed: t.id: a row with (1) is already there\nf:4: CHECK constraint failed: name <> 'bad'\n"
        "f:5: NOT NULL constraint failed: t.name\nf:6: datatype mismatch: t.id takes integers only\nf:7: it has 3 fields, not 2\n"
        "f:8: it has 1 fields, not 2\nf:9: field 2 goes on behind its closing quote\n");
}

TEST_CASE("one bad row more than allowed ends the import; its batch stays out, and the hint says where to go on") {
  Importer importer;
  std::string text = "id,name\n";
  for (int i = 1; i <= 10; ++i) text += std::to_string(i) + (i == 8 ? ",bad\n" : ",x\n");
  const auto stopped = importer.run({.table = {}, .batch = 3}, text);
  REQUIRE_FALSE(stopped);
  CHECK(stopped.error().message == "a row is bad");
  CHECK(stopped.error().hint == "6 rows are in, of the lines before 8: go on with --from 8");
  CHECK(importer.troubles == "f:9: CHECK constraint failed: name <> 'bad'\n");
  CHECK(importer.rows() == 6);
  text.replace(text.find("bad"), 3, "mended");
  REQUIRE(importer.run({.table = {}, .from_line = 8, .batch = 3}, text));
  CHECK(importer.rows() == 10);
}

TEST_CASE("a quote too many, which takes other rows for text, ends the import however many rows may be bad") {
  for (const std::string behind : {"", "5,\"e\"\n"}) {
    Importer importer;
    const auto stopped = importer.run({.table = {}, .bad_max = 9}, "id,name\n1,a\n2,\"b\n3,c\n4,d\n" + behind);
    REQUIRE_FALSE(stopped);
    CHECK(stopped.error().message == (behind.empty() ? "f:3: a quote that begins a field is never closed"
                                                     : "f:3: field 2 goes on behind its closing quote"));
    CHECK(stopped.error().hint == "1 rows are in, of the lines before 3: go on with --from 3");
    CHECK(importer.rows() == 1);
  }
  Importer importer;
  REQUIRE(importer.run({.table = {}, .bad_max = 1}, "id,name\n1,a\n2,\"b\n"));  // it has taken nothing but itself
  CHECK(importer.rows() == 1);
}

TEST_CASE("columns are named by the first record that is not skipped, and each once") {
  Importer importer;
  REQUIRE(importer.run({.table = {}, .skip = 1}, "A title\nid,name\n1,a\n"));
  CHECK(importer.rows() == 1);
  const auto twice = importer.run({}, "id,name,ID\n2,b,3\n");
  REQUIRE_FALSE(twice);
  CHECK(twice.error().message == "f:1: column \"ID\" is named twice");
}

TEST_CASE("a file is taken again where rows that are there are skipped or replaced") {
  Importer importer;
  REQUIRE(importer.run({}, "id,name\n1,a\n2,b\n"));
  REQUIRE(importer.run({.table = {}, .existing = Existing::skip}, "id,name\n1,a\n3,c\n"));
  CHECK(importer.counts.rows == 1);
  REQUIRE(importer.run({.table = {}, .existing = Existing::replace}, "id,name\n1,new\n"));
  CHECK(importer.counts.rows == 1);
  CHECK(importer.rows() == 3);
}

TEST_CASE("a table that is not there is created on request") {
  Importer importer;
  const auto missing = importer.run({.table = "u"}, "a,b\n1,2\n");
  REQUIRE_FALSE(missing);
  CHECK(missing.error().code == Code::not_found);
  REQUIRE(importer.run({.table = "u", .create = true}, "a,b\n1,2\n"));
  CHECK(importer.load->execute("UPDATE u SET a = b WHERE typeof(a) = 'text'")->changes == 1);
}

TEST_CASE("people's files mean what they say: separators, titles, blank lines, names with blanks") {
  const auto rows = [](const std::string& text) {
    Importer importer;
    REQUIRE(importer.run({}, text));
    CHECK(importer.counts.bad == 0);
    return std::to_string(importer.rows()) + " " + importer.troubles;
  };
  CHECK(rows("id;name\r\n1;a,b\r\n2;c\r\n\r\n") == "2 ");
  CHECK(rows("ID , Name\n1,a\n,\n   \n2,b\n,\n\n") == "2 ");
  CHECK(rows("id,name,\n1,a,\n") == "1 ");
  CHECK(rows("Names,\n,\nid,name\n1,a\n") == "1 f:1: what stands above the names of the columns is passed over\n");
  CHECK(rows("id,name\r1,a\r2,b\r") == "2 ");
  CHECK(rows("") == "0 f: it is empty\n");
}

TEST_CASE("a number that may mean two is bad until the user says what stands before decimals") {
  const auto run = [](ImportOptions options, const std::string& text) {
    Importer importer;
    REQUIRE(importer.load->execute("CREATE TABLE p (id INTEGER PRIMARY KEY, price REAL, day DATE)"));
    options.table = "p";
    const auto done = importer.run(options, text);
    const auto sum =
        importer.load->execute("UPDATE p SET id = id WHERE price IN (1.5, 1234.5, 1234.0) AND typeof(price) = 'real'");
    return (done ? "" : done.error().message + ": ") + importer.troubles + std::to_string(sum->changes);
  };
  const std::string german = "id;price;day\n1;1,5;2024-02-01\n2;1.234,5;2024-01-02\n3;1.234;\n";
  CHECK(run({}, german) ==
        "a row is bad: f:2: column price: \"1,5\" may mean two numbers: say what stands before decimals, --decimal , or "
        "--decimal .\n0");
  CHECK(run({.decimal = ','}, german) == "3");
  CHECK(run({}, "id,price\n1,1.5\n2,\"1,234.5\"\n").starts_with("a row is bad: f:3: column price: \"1,234.5\" may mean"));
  CHECK(run({.decimal = '.'}, "id,price\n1,1.5\n2,\"1,234.5\"\n") == "2");
  CHECK(run({}, "id;price\n1;1.234\n").starts_with("a row is bad: f:2: column price: \"1.234\" may mean"));
  CHECK(run({}, "id,price\n1,$5\n2,n/a\n3,1.5\n") == "f:2: column price: \"$5\" is no number, and goes in as text\n1");
}

TEST_CASE("an array that is cut off is told, and what is whole of it is in") {
  Importer importer;
  const auto cut = importer.run({.table = {}, .format = RecordFormat::json}, "[{\"id\":1},\n{\"id\":2},\n{\"id\":3");
  REQUIRE_FALSE(cut);
  CHECK(cut.error().message == "f:3: an object that begins here is never closed");
  CHECK(cut.error().hint == "2 rows are in, of the objects before 3: go on with --from 3");
  CHECK(importer.rows() == 2);
}

TEST_CASE("a column that is computed takes nothing, and members that are there twice make a bad row") {
  Importer importer;
  REQUIRE(importer.load->execute("CREATE TABLE g (a INTEGER PRIMARY KEY, twice INT AS (a * 2), b TEXT)"));
  REQUIRE(importer.run({.table = "g"}, "a,twice,b\n1,5,x\n2,5,y\n"));
  REQUIRE(importer.run({.table = "g", .header = false}, "3,6,z\n"));
  REQUIRE(importer.run({.table = "g", .header = false}, "4,w\n"));
  CHECK(importer.troubles ==
        "f:2: column twice is computed: what the file has for it is passed over\nf:1: column twice is computed: what the file "
        "has for it is passed over\n");
  CHECK(importer.load->execute("UPDATE g SET a = a WHERE twice = a * 2 AND b IN ('x', 'y', 'z', 'w')")->changes == 4);
  CHECK_FALSE(importer.run({.table = "g", .format = RecordFormat::json}, "{\"a\":7,\"A\":8}\n"));
  CHECK(importer.troubles.ends_with("f:1: it has A twice\n"));
}

TEST_CASE("a line of separators alone is no row, unless its empty texts may be meant") {
  Importer importer;
  REQUIRE(importer.run({.table = {}, .format = RecordFormat::tsv}, "id\tname\n1\ta\n\t\n"));
  CHECK(importer.rows() == 1);
  REQUIRE(importer.load->execute("CREATE TABLE w (a TEXT NOT NULL, b TEXT NOT NULL)"));
  REQUIRE(importer.run({.table = "w", .format = RecordFormat::tsv}, "a\tb\n\t\n"));
  CHECK(importer.counts.rows == 1);
}

TEST_CASE("as the sqlite3 shell's .import: blanks are texts, missing fields NULL, fields too many go, and the rest goes on") {
  Importer importer;
  REQUIRE(importer.run({.table = {}, .separator = '|', .header = false, .as_shell = true, .bad_max = UINT64_MAX},
                       "1|a\n2|\n2|again\n3\n4|b|c\n5|\\x00\n"));
  CHECK(importer.troubles ==
        "f:4: expected 2 columns but found 1 - filling the rest with NULL\nf:5: expected 2 columns but found 3 - extras ignored\n"
        "f:3: UNIQUE constraint failed: t.id: a row with (2) is already there\nf:4: NOT NULL constraint failed: t.name\n");
  CHECK(importer.rows() == 4);
  CHECK(importer.load->execute("UPDATE t SET id = id WHERE name IN ('', '\\x00')")->changes == 2);
}

TEST_CASE("rows that are put into an open transaction are part of it") {
  Importer importer;
  REQUIRE(importer.careful->execute("BEGIN"));
  ImportOptions options{.table = "t", .header = false, .as_shell = true, .bad_max = UINT64_MAX};
  Import import{*importer.careful, *importer.careful, options};
  std::string_view text = "1,a\n1,b\n2,c\n";
  REQUIRE(import.run("f", [&]() -> Result<std::string_view> { return std::exchange(text, {}); }, importer.counts));
  CHECK(importer.counts.rows == 2);
  CHECK(importer.rows() == 0);
  REQUIRE(importer.careful->execute("COMMIT"));
  CHECK(importer.rows() == 2);
}

namespace {

/// The definition of the table that is made of the text, its number of rows, and what is told.
std::string created(const std::string& text, ImportOptions options = {}, bool infers = false) {
  Importer importer;
  std::string_view rest = text;
  options.table = "u";
  options.create = true;
  options.report = [&](std::string_view line) { importer.troubles += "; " + std::string{line}; };
  if (infers) options.rewind = [&] { return rest = text, Result<void>{}; };
  Import import{*importer.load, *importer.careful, options};
  const auto done = import.run("f", [&]() -> Result<std::string_view> { return std::exchange(rest, {}); }, importer.counts);
  std::string out;
  if (const sql::Table* table = (*importer.load->schema())->find_table("u"))
    for (const auto& column : table->columns) out += column.name + (infers ? " " + column.type : "") + ", ";
  return out + (done ? std::to_string(importer.counts.rows) : done.error().message) + importer.troubles;
}

}  // namespace

TEST_CASE("a line of names is no title because some columns have none") {
  CHECK(created(",name,price\n0,lamp,20\n1,chair,45\n") == "column1, name, price, 2");
  CHECK(created("\"\",\"name\"\n\"a\",\"lamp\"\n\"b\",\"chair\"\n") == "column1, name, 2");
  CHECK(created("\tname\n0\tlamp\n", {.format = RecordFormat::tsv}) == "column1, name, 1");
  CHECK(created(",,n\na,x,1\na,y,2\n") == "column1, column2, n, 2");
  CHECK(created("a,,c\nx,y,z\n") == "a, column2, c, 1");
  CHECK(created("a,b\nx,y,\nz,w,\n") == "a, b, 2");
  CHECK(created("a,b,,\n1,2,3,\n") == "a, b, column3, 1");
  CHECK(created("a,b\n1,2,3\n") == "a, b, a row is bad; f:2: it has 3 fields, not 2");
  CHECK(created("1,2\n3,4\n", {.header = false}) == "column1, column2, 2");
  const std::string passed = "; f:1: what stands above the names of the columns is passed over";
  for (const std::string title : {"Prices", "Prices,,", ",Prices,", ",,Page 1", "Exported,today,", "Prices\n"})
    CHECK(created(title + "\na,b,c\n1,2,3\n4,5,6\n") == "a, b, c, 2" + passed);
  CHECK(created("Prices,,\n,a,b\n0,2,3\n") == "column1, a, b, 1" + passed);
}

TEST_CASE("a field without a name is passed over only if no column is left for it") {
  Importer importer;
  REQUIRE(importer.run({}, ",id,name\n0,7,lamp\n1,8,desk\n"));
  CHECK(importer.troubles == "f:2: field 1 has no name, and no column is left for it: it is passed over\n");
  CHECK(importer.load->execute("UPDATE t SET id = id WHERE id > 6")->changes == 2);
  const auto unclear = importer.run({}, ",name\n0,lamp\n");
  REQUIRE_FALSE(unclear);
  CHECK(unclear.error().message == "f:1: field 1 has no name, and may be column id");
}

TEST_CASE("lines without values are no rows of a table that would take them either") {
  CHECK(created("a,b\n1,2\n,\n , \n\"\",\n") == "a, b, 2; f:3: lines without values are passed over");
  CHECK(created("a\tb\n\t\n\\N\t\\N\n", {.format = RecordFormat::tsv}) == "a, b, 1; f:2: lines without values are passed over");
}

TEST_CASE("an inferred type keeps every value") {
  const auto type = [](const std::string& values, char decimal = 0) {
    const std::string all = created("a;b\n;x\n" + values, {.decimal = decimal}, true);
    return all.substr(2, all.find(',') - 2);
  };
  CHECK(type("0;\n-5;\n\"7\";\n9223372036854775807;\n") == "INTEGER");
  CHECK(type("1;\n1.50;\n0.30000000000000004;\n1e-05;\n-.5;\n") == "REAL");
  CHECK(type("1,5;\n1.234,5;\n", ',') == "REAL");
  for (const std::string kept :
       {"007", "-01", "00.5", "+4930123", "9223372036854775808", "100000000000000000000", "0.12345678901234567890", "1e400",
        "1e-400", "1,5", "1.234", "true", "NaN", "0x10", "2024-01-02", "\\x00"})
    CHECK_MESSAGE(type("1;\n" + kept + ";\n") == "TEXT", kept);
  CHECK(type("9007199254740993;\n0.5;\n") == "TEXT");
  CHECK(type("") == "TEXT");
  CHECK(created("a;b\n1,5;x\n", {}, true).ends_with("\"1,5\" as it is: --decimal , or --decimal . reads it as a number"));
  CHECK(created("n\n1\n2\nNA\n", {}, true) == "n TEXT, 3; f:4: column n is TEXT, to keep \"NA\" as it is");
  CHECK(created("{\"a\":1,\"s\":\"1\"}\n{\"r\":0.5,\"A\":null}\n", {.format = RecordFormat::json}, true) ==
        "a INTEGER, s TEXT, r REAL, 2");
  CHECK(created("a\n1\n\"open\n2\n", {}, true) == "f:3: a quote that begins a field is never closed");
}

TEST_CASE("1.200 is not taken for a fraction in silence, unless the file shows decimal points") {
  for (const char* const text : {"a\tb\n20,5\t1.200\n3\t15\n", "a|b\n3|1.200\n1.020,50 EUR|15\n", "a,b\n\"20,5\",1.200\n"}) {
    CHECK(created(text, {}, true).contains("f:2: column b is TEXT, to keep \"1.200\""));
    CHECK(created(text, {.decimal = ','}, true).contains("b INTEGER"));
    Importer importer;
    REQUIRE(importer.load->execute("CREATE TABLE p (a TEXT, b INTEGER)"));
    REQUIRE(importer.run({.table = "p"}, text));
    CHECK(importer.troubles.starts_with("f:2: column b: \"1.200\" is read as a fraction"));
  }
  CHECK(created("b\n1.200\n15\n", {}, true).starts_with("b REAL, 2; f:2: column b: \"1.200\" is read as a fraction"));
  CHECK(created("b\n1.200\n0.125\n", {}, true) == "b REAL, 2");
  CHECK(created("a,b\n2.5,1.200\n", {}, true) == "a REAL, b REAL, 1");
}

TEST_CASE("lines may end anywhere in JSON, also before a nested object") {
  check_records(RecordFormat::json, "{\"a\":[{},\n{},\n{}]}\n", "1:a='[{},\n{},\n{}]';");
  check_records(RecordFormat::json, "{\"a\":\n{\"b\":1}}\n{\"a\":2}", "1:a='{\"b\":1}';2:a=2;");
  check_records(RecordFormat::json, "{\"a\":[1,\n{\"a\":2}\n{\"a\":3}\n", "1!it is not a JSON object;2:a=2;3:a=3;");
  for (const char* const text : {"{\"a\":1}\n{\n\"a\":2}\n", "{\"a\":1} {\"a\":2}\n", "{\"a\":1},\n{\"a\":2}\n"})
    CHECK(created(text, {.format = RecordFormat::json}) == "a, 2");
}

TEST_CASE("a record that is too long ends the import before its own end") {
  const std::string piece(1 << 16, 'x');
  for (const auto& [format, start] : {std::pair{RecordFormat::json, "{\"name\":\""},
                                      {RecordFormat::json, "[{\"name\":\""},
                                      {RecordFormat::csv, "id,name\n1,\""},
                                      {RecordFormat::tsv, ""}}) {
    Importer importer;
    Import import{*importer.load, *importer.careful, {.table = "t", .format = format}};
    size_t pieces = 0;
    const auto read = [&]() -> Result<std::string_view> {
      REQUIRE(pieces < 260);
      return pieces++ == 0 && *start != 0 ? std::string_view{start} : piece;
    };
    const auto done = import.run("f", read, importer.counts);
    REQUIRE_FALSE(done);
    CHECK(done.error().code == Code::bad_data);
  }
}
