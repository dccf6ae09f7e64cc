#include "server/event_history.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "unit/lmdb/scratch.hpp"

using namespace ddb;
using server::EventHistory;

TEST_CASE("events survive restarts, and a start without a stop before it says so") {
  const test::Scratch scratch;
  uint64_t now = 1000;
  const auto clock = [&] { return now; };
  EventHistory{scratch.path(), clock}.add(true, "event=peer_silent node=2");
  std::ofstream{scratch.path() + "/events", std::ios::app} << "garbage\n17 info";  // a power failure
  now = 2000;
  EventHistory{scratch.path(), clock}.add(false, "event=stopping");
  const EventHistory history{scratch.path(), clock};
  const auto events = history.tell({1000}).events;
  REQUIRE(events.size() == 5);
  CHECK(events[1] == proto::Event{1000, true, "event=peer_silent node=2"});
  CHECK(events[2].line.ends_with(" killed=yes"));
  CHECK(events[4].line == events[0].line);
  CHECK(history.tell({999}).events.size() == 3);
}

TEST_CASE("the history is bounded, and says when it lacks events that are asked for") {
  const test::Scratch scratch;
  uint64_t now = 0;
  const auto clock = [&] { return now; };
  {
    EventHistory history{scratch.path(), clock};
    for (; now < 2 * EventHistory::file_events_max + 10; ++now) {
      for (int again = 0; again < 2; ++again) history.add(false, "event=n" + std::to_string(now) + std::string(900, ' '));
    }
  }
  const EventHistory history{scratch.path(), clock};
  CHECK(history.tell({now}).events.size() == EventHistory::file_events_max + 12);
  CHECK(history.tell({now}).lacks_earlier);
  CHECK_FALSE(history.tell({100}).lacks_earlier);
  CHECK(std::filesystem::file_size(scratch.path() + "/events.old") <
        EventHistory::file_events_max * (EventHistory::line_bytes_max + 30));
}
