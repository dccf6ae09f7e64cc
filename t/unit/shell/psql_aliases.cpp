#include "shell/psql_aliases.hpp"

#include <doctest/doctest.h>

using ddb::shell::resolve_alias;

TEST_CASE("habits from psql become commands; SQL stays as it is") {
  CHECK(resolve_alias(" EXIT;\n", false)->line == ".quit\n");
  CHECK(resolve_alias("\\d item\n", false)->line == ".schema item\n");
  CHECK(resolve_alias("\\du\x1b\n", false)->advice.starts_with("\\du\\x1b is for psql"));
  for (const char* line : {"", "\n", ";\n", "SELECT help\n", "exit now\n", "help\nme\n"}) CHECK_FALSE(resolve_alias(line, false));
  CHECK(resolve_alias("exit\n", true)->line == "exit\n");
  CHECK_FALSE(resolve_alias("exit;\n", true));
}
