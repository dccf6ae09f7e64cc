#include "shell/completion.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "unit/gateway/memory_gateway.hpp"

using namespace ddb;
using Words = std::vector<std::string>;

TEST_CASE("a word goes on as what can stand there") {
  test::MemoryGateway memory;
  auto session = memory.session();
  REQUIRE(session->execute("CREATE TABLE bicycle (id INTEGER PRIMARY KEY, saddle_height REAL)"));
  const auto schema = session->schema();
  REQUIRE(schema);
  size_t word = 0;
  const auto offered = [&](std::string_view line) { return shell::completions(**schema, line, word); };

  CHECK(offered("SELECT saddl") == Words{"saddle_height"});
  CHECK(word == 7);
  CHECK(offered("SELECT bicycle.SADD") == Words{"saddle_height"});
  CHECK(offered("SELEC") == Words{"SELECT"});
  CHECK(offered("selec") == Words{"select"});
  CHECK(offered(".sh") == Words{".shell", ".show"});
  CHECK(word == 0);
  CHECK(offered(".mode ma") == Words{"markdown"});
  CHECK(offered("SELECT nothing_like_it").empty());

  const auto directory = std::filesystem::temp_directory_path() / ("ddb-completion-" + std::to_string(getpid()));
  std::filesystem::create_directories(directory / "many");
  std::ofstream{directory / "more.sql"};
  const std::string path = directory.string() + "/m";
  CHECK(offered(".read " + path) == Words{path + "any/", path + "ore.sql"});
  CHECK(word == 6);
  CHECK(offered("SELECT '" + path + "o") == Words{path + "ore.sql"});
  std::filesystem::remove_all(directory);
}

TEST_CASE("words grow as far as they agree") {
  CHECK(shell::common_beginning({"saddle", "SADness", "sad"}) == "sad");
  CHECK(shell::common_beginning({"one"}) == "one");
  CHECK(shell::common_beginning({}).empty());
}
