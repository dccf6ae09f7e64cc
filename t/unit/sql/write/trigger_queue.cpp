// The queue of AFTER triggers, against a vector.
#include "sql/write/trigger_queue.hpp"

#include <doctest/doctest.h>

#include "env/random.hpp"
#include "sql/write/program_triggers.hpp"

using namespace ddb;

TEST_CASE("RT3: a trigger queue returns its events in order, however many have spilled") {
  const std::array sets{std::make_shared<sql::TriggerSet>("a"), std::make_shared<sql::TriggerSet>("b")};
  const auto fields = [](const sql::TriggerEvent& it) {
    return std::tie(it.triggers, it.event, it.old_row, it.new_row, it.old_rowid, it.new_rowid, it.skipped);
  };
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    Random random{seed};
    sql::TriggerQueue queue, part;
    std::vector<sql::TriggerEvent> model;
    for (int64_t i = 0; i < int64_t{4} << seed; ++i) {
      sql::TriggerEvent event{
          .triggers = sets[random.below(2)], .event = static_cast<sql::Event>(random.below(3)), .new_rowid = i};
      if (event.event != sql::Event::insert) event.old_row = {i, {}, 0.5};
      if (event.event != sql::Event::erase) event.new_row = {std::string(random.below(40'000), 'x'), codec::Blob{"y"}, {}};
      if (event.event == sql::Event::update) event.assigned = std::make_shared<std::vector<std::string>>(random.below(3), "c");
      event.skipped.resize(random.below(2));
      part.push(model.emplace_back(event));
      if (random.below(200) == 0) REQUIRE(queue.append(std::exchange(part, {})));
    }
    REQUIRE(queue.append(std::move(part)));
    size_t seen = 0;
    const auto compare = [&](const sql::TriggerEvent& event) {
      const sql::TriggerEvent& expected = model[seen++ % model.size()];
      CHECK((fields(event) == fields(expected)));
      CHECK((expected.assigned ? *event.assigned == *expected.assigned : event.assigned == nullptr));
      return sql::SqlResult<void>{};
    };
    CHECK(queue.for_each(compare));
    CHECK(queue.for_each(compare));
    CHECK(seen == 2 * model.size());
  }
}
