#include "move/comparison.hpp"

#include <doctest/doctest.h>

#include "unit/move/examples.hpp"

using namespace ddb::move;
using namespace ddb::move::example;

namespace {

using Differences = std::vector<Comparison::Difference>;

Scan scan_of(const std::vector<std::string>& lines) {
  return [lines](const auto& take) {
    for (const std::string& line : lines) take(line + '\n');
  };
}

}  // namespace

TEST_CASE("the order of rows is no difference") {
  CHECK(compare(item, scan_of({"1\ta\t2", "2\tb\t4"}), scan_of({"2\tb\t4", "1\ta\t2"}), 9).differences.empty());
}

TEST_CASE("rows and columns that differ are named, up to a limit") {
  const Scan postgres = scan_of({"1\ta\t2", "2\t\t4", "3\tc\t6"}), ddb = scan_of({"1\ta\t2", "2\t\\N\t5", "4\tc\t6"});
  CHECK(compare(item, postgres, ddb, 9).differences ==
        Differences{{"id=2", "differs in name, twice"}, {"id=3", "only in PostgreSQL"}, {"id=4", "only in ddb"}});
  CHECK(compare(item, postgres, ddb, 2).differences.size() == 2);
}

TEST_CASE("equal rows do not cancel each other") {
  CHECK(compare(keyless, scan_of({"1\ta"}), scan_of({"1\ta", "1\ta", "1\ta"}), 9).differences ==
        Differences{{"id=1, name=a", "1 in PostgreSQL, 3 in ddb"}});
}
