#include "shell/habits.hpp"

#include <doctest/doctest.h>

using ddb::shell::what_is_meant;

TEST_CASE("habits from psql become commands; SQL stays as it is") {
  CHECK(what_is_meant(" EXIT;\n", false)->line == ".quit\n");
  CHECK(what_is_meant("\\d item\n", false)->line == ".schema item\n");
  CHECK(what_is_meant("\\du\x1b\n", false)->advice.starts_with("\\du\\x1b is for psql"));
  for (const char* line : {"", "\n", ";\n", "SELECT help\n", "exit now\n", "help\nme\n"}) CHECK_FALSE(what_is_meant(line, false));
  CHECK(what_is_meant("exit\n", true)->line == "exit\n");
  CHECK_FALSE(what_is_meant("exit;\n", true));
}
