#include "sql/session/replay_entries.hpp"

#include <doctest/doctest.h>

#include <vector>

TEST_CASE("a replay log that exceeds its limit is incomplete until the next transaction") {
  ddb::sql::ReplayEntries<char, 10> recorded;
  char next = 'a';
  const auto make = [&] { return next++; };
  recorded.start();
  recorded.add(4, make);
  recorded.add(4, make);
  CHECK(recorded.entries() == std::vector{'a', 'b'});
  recorded.truncate(1);
  CHECK(recorded.last() == 'a');
  CHECK(recorded.is_complete());

  recorded.add(0, make);
  CHECK_FALSE(recorded.is_complete());
  CHECK(recorded.entries().empty());

  recorded.start();
  recorded.add(9, make);
  recorded.give_up();
  CHECK_FALSE(recorded.is_complete());
  CHECK(recorded.entries() == std::vector{'c'});
}
