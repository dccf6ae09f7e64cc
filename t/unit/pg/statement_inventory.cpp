// Checks that scripts/statements.txt has every statement of the grammar, by the lists that libpg_query installs.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "pg/parse/tree.hpp"

using namespace ddb::pg;

namespace {

/// "DropStmt OBJECT_TABLE", or only the first word.
std::string statement_and_object(const Node& root) {
  for (const Node& member : root)
    if (member.text().starts_with("OBJECT_")) return fmt::format("{} {}", root.type(), member.text());
  return std::string{root.type()};
}

struct StatementInventory {
  StatementInventory() {
    constexpr std::string_view head = "comment on ", tail = " is 'c'", absent = "-- Not in the grammar:";
    std::ifstream file{"t/unit/pg/scripts/statements.txt"};
    for (std::string line; std::getline(file, line);) {
      std::istringstream names{line.starts_with(absent) ? line.substr(absent.size()) : ""};
      for (std::string name; names >> name;) words.insert(name);
      if (line.starts_with("  ERROR")) CHECK(line == "  ERROR 0A000");
      if (line.empty() || line.starts_with(' ') || line.starts_with("--")) continue;
      const auto tree = Tree::of(line);
      REQUIRE_MESSAGE(tree.has_value(), line);
      add(tree->root());
      words.insert(statement_and_object(tree->root()));
      if (line.starts_with(head)) objects.push_back(line.substr(head.size(), line.size() - head.size() - tail.size()));
    }
  }

  void add(const Node& node) {
    words.emplace(node.type()), words.emplace(node.text());
    for (const Node& child : node) add(child);
  }

  std::set<std::string> words;
  std::vector<std::string> objects;  // "table t"
};

}  // namespace

TEST_CASE("the inventory of statements has each of the parser's statements, objects and changes of tables") {
  const StatementInventory inventory;
  std::ifstream lists{"/usr/include/pg_query/pg_query.proto"};
  if (!lists) lists.open("/usr/local/include/pg_query/pg_query.proto");
  std::set<std::string> wanted;
  for (std::string word; lists >> word;)
    if (word.ends_with("Stmt") || word.starts_with("AT_") || word.starts_with("OBJECT_")) wanted.insert(word);
  CHECK(wanted.size() > 200);
  for (const std::string& word : wanted) CHECK_MESSAGE(inventory.words.contains(word), word);
}

TEST_CASE("the inventory of statements drops, renames, moves and gives away each kind of object that the grammar lets it") {
  const StatementInventory inventory;
  CHECK(inventory.objects.size() > 40);
  for (const std::string& object : inventory.objects) {
    for (const char* const form : {"drop {}", "alter {} rename to x", "alter {} owner to x", "alter {} set schema x"}) {
      const std::string text = fmt::format(fmt::runtime(form), object);
      if (const auto tree = Tree::of(text)) CHECK_MESSAGE(inventory.words.contains(statement_and_object(tree->root())), text);
    }
  }
}
