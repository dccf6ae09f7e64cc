#include "sql/session/replay_log.hpp"

#include <doctest/doctest.h>

TEST_CASE("a replay log that exceeds its limit is incomplete until the next transaction") {
  ddb::sql::ReplayLog recorded{2 * (sizeof(ddb::sql::ReplayLog::Entry) + 1)};
  recorded.start();
  recorded.add("a", {});
  recorded.add("b", {});
  REQUIRE(recorded.entries().size() == 2);
  recorded.truncate(1);
  CHECK(recorded.last().sql == "a");
  CHECK(recorded.is_complete());

  recorded.add("", {});
  CHECK_FALSE(recorded.is_complete());
  CHECK(recorded.entries().empty());

  recorded.start();
  recorded.add("c", {});
  recorded.give_up();
  CHECK_FALSE(recorded.is_complete());
  CHECK(recorded.entries().size() == 1);
}
