// What the library reads and writes as text: stubs, names of files, statements.
#include <doctest/doctest.h>

#include "sqlite/expanded.hpp"
#include "sqlite/file_name.hpp"
#include "sqlite/prepare.hpp"
#include "sqlite/stub.hpp"
#include "sqlite/utf16.hpp"

using namespace ddb;
using namespace ddb::sqlite;

TEST_CASE("a stub is read as it was written, with and without its header") {
  const Stub stub{
      .oracles = "10.0.0.1:7101,[::1]:7101", .data = "", .database = "my app", .file = "/srv/a b.db-before", .returning = ""};
  const auto text = to_text(stub);
  REQUIRE(text);
  CHECK(text->size() < 512);
  CHECK(*parse_stub(*text) == stub);
  Stub with_header = stub;
  with_header.user_version = -7;
  with_header.application_id = 0x47504B47;
  CHECK(to_file(with_header)->size() == stub_file_bytes);
  CHECK(*parse_stub(*to_file(with_header)) == with_header);
  CHECK(parse_stub("SQLite format 3").error().code == Code::bad_data);
  CHECK(parse_stub(std::string{stub_head} + "oracle a:1\nnew thing\n").error().code == Code::bad_data);
  CHECK(parse_stub(std::string{stub_head} + "database x\n").error().message.contains("names no cluster"));
  CHECK(to_text({.oracles = std::string(600, 'x'), .database = ""}).error().code == Code::too_long);
  CHECK(to_text({.oracles = "a:1", .database = "x\noracle b:2"}).error().code == Code::usage);
}

TEST_CASE("the path of what a program opens") {
  CHECK(!file_of(""));
  CHECK(!file_of(":memory:"));
  CHECK(!file_of("file::memory:?cache=shared"));
  CHECK(!file_of("file:x?mode=memory"));
  CHECK(file_of("a%20b.db")->path == "a%20b.db");
  CHECK(file_of("file:a%20b.db")->path == "a b.db");
  CHECK(file_of("file:///srv/app.db?cache=private&mode=ro#x")->path == "/srv/app.db");
  CHECK(file_of("file:///srv/app.db?cache=private&mode=ro#x")->read_only);
  CHECK(file_of("file://localhost/srv/app.db")->path == "/srv/app.db");
  CHECK(!file_of("file:app.db?mode=rwc")->read_only);
  for (const char* query : {"immutable=1", "immutable=TRUE", "a&immutable=yes", "m%6fde=r%6f"})
    CHECK(file_of(std::string{"file:app.db?"} + query)->read_only);
  for (const char* query : {"immutable=0", "immutable=off", "immutable", "a#immutable=1"})
    CHECK(!file_of(std::string{"file:app.db?"} + query)->read_only);
}

TEST_CASE("the first statement of a script") {
  const auto first = [](std::string_view script) {
    const Cut cut = first_statement(script);
    return std::string{script.substr(cut.begin, cut.end - cut.begin)};
  };
  CHECK(first("SELECT 1") == "SELECT 1");
  CHECK(first("SELECT ';'; SELECT 2") == "SELECT ';';");
  CHECK(first(" ;; SELECT 1; x") == " SELECT 1;");
  CHECK(first("CREATE TRIGGER t AFTER INSERT ON a BEGIN SELECT 1; SELECT 2; END; SELECT 3") ==
        "CREATE TRIGGER t AFTER INSERT ON a BEGIN SELECT 1; SELECT 2; END;");
  CHECK(first("") == "");
  CHECK(first("-- nothing; here") == "-- nothing; here");
}

TEST_CASE("a statement with its values") {
  const std::string select =
      "SELECT c0 AS \"a\" FROM ddb WHERE statement=1 AND arguments=ddb_arguments(1,0,-5,'x,(''y')+ddb_arguments(1,2,NULL)";
  CHECK(expand("SELECT ?, :b, '?' FROM t WHERE c = ?1 AND d = $c;", select) ==
        "SELECT -5, 'x,(''y', '?' FROM t WHERE c = -5 AND d = NULL;");
  CHECK(expand("SELECT 1", "SELECT c0 FROM ddb WHERE statement=1") == "SELECT 1");
}

TEST_CASE("UTF-16 and back") {
  const std::string text = "a\xC3\xA9\xE2\x82\xAC\xF0\x9F\x98\x80";
  const std::u16string wide = to_utf16(text);
  CHECK(wide == u"a\u00E9\u20AC\U0001F600");
  CHECK(from_utf16(wide.c_str(), -1) == text);
  CHECK(from_utf16(wide.c_str(), 4) == "a\xC3\xA9");
  CHECK(to_utf16("\xFF") == u"\uFFFD");
}
