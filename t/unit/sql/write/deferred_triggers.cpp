#include "sql/write/deferred_triggers.hpp"

#include <doctest/doctest.h>

#include <random>

#include "sql/write/program_triggers.hpp"

using namespace ddb;

TEST_CASE("deferred triggers that spill run once and in order, and again after ROLLBACK TO") {
  struct Waiting {
    int64_t number;
    bool initially_deferred;
  };
  const auto triggers = std::make_shared<sql::TriggerSet>();
  triggers->all.resize(2);
  triggers->all[1].traits.deferred = true;
  const auto row_of = [](int64_t number) { return std::vector<codec::Value>{number, std::string(9000 + number % 100, 'x')}; };
  sql::DeferredTriggers deferred;
  std::vector<Waiting> model;
  std::vector<std::pair<sql::DeferredTriggers::Mark, std::vector<Waiting>>> savepoints;
  std::mt19937 random{1};
  for (int64_t number = 0; number < 3000; ++number) {
    const size_t choice = random() % 30, place = random() % 2;
    if (choice == 0) {
      savepoints.emplace_back(deferred.mark(), model);
    } else if (choice == 1 && !savepoints.empty()) {
      deferred.undo_to(savepoints.back().first);
      model = savepoints.back().second;
      savepoints.resize(random() % savepoints.size());
    } else if (choice == 2) {
      const auto defers = [&](bool initially_deferred) { return initially_deferred && place == 1; };
      const auto is_due = [&](const Waiting& one) { return !defers(one.initially_deferred); };
      const auto fire = [&](const sql::TriggerEvent& event) {
        const auto next = std::ranges::find_if(model, is_due);
        REQUIRE((next != model.end() && event.new_row == row_of(next->number)));
        model.erase(next);
        return sql::SqlResult<void>{};
      };
      REQUIRE(deferred.run(defers, fire));
      REQUIRE(std::ranges::none_of(model, is_due));
    } else {
      REQUIRE(deferred.add({.triggers = triggers, .new_row = row_of(number)}, place));
      model.push_back({number, place == 1});
    }
  }
  CHECK(deferred.mark().events * 9000 > 3 * sql::TriggerQueue::memory_bytes);
}
