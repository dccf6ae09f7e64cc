#include "status/blocking.hpp"

#include <doctest/doctest.h>

#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

using namespace ddb;
using namespace ddb::status;

namespace {

constexpr Duration long_wait = std::chrono::seconds{5};

status::Session waiting_for(uint32_t id, std::vector<uint32_t> holders, int64_t seconds = 1) {
  const std::string awaited = holders.empty() ? "" : "row";
  return {{.process = id,
           .user = "ada",
           .state = "active",
           .statement_at = 1,
           .blocked_by = std::move(holders),
           .seen_at = 1 + seconds * 1'000'000},
          awaited};
}

/// Of each row: id, depth and waiters.
std::string drawn(const std::vector<status::Session>& sessions) {
  std::string text;
  for (const TreeRow& row : blocking_tree(sessions))
    text += std::to_string(row.session->activity.process) + std::string(row.depth, '>') + std::string(row.waiters, '+') + " ";
  return text;
}

}  // namespace

TEST_CASE("sessions stand below those that block them, and blockers come first") {
  CHECK(drawn({waiting_for(1, {}), waiting_for(2, {4}), waiting_for(3, {2}), waiting_for(4, {}), waiting_for(5, {4, 2})}) ==
        "4+++ 2>+ 3>> 5> 1 ");
  CHECK(drawn({waiting_for(1, {2}), waiting_for(2, {1}), waiting_for(3, {0})}) == "1+ 2> 3 ");
}

TEST_CASE("each session is in the tree once, whoever waits for whom") {
  std::mt19937 random{11};
  for (int round = 0; round < 200; ++round) {
    std::vector<status::Session> sessions;
    for (uint32_t id = 1; id <= 8; ++id) {
      std::vector<uint32_t> holders(random() % 3);
      for (uint32_t& holder : holders) holder = random() % 10;
      sessions.push_back(waiting_for(id, holders));
    }
    std::set<const status::Session*> seen;
    for (const TreeRow& row : blocking_tree(sessions)) CHECK(seen.insert(row.session).second);
    CHECK(seen.size() == sessions.size());
  }
}

TEST_CASE("a long wait names the session at its root, however long the queue") {
  std::vector<status::Session> queue{waiting_for(1, {}, 600)};
  for (uint32_t id = 2; id <= 5000; ++id) queue.push_back(waiting_for(id, {id - 1}));
  CHECK_FALSE(blocking_problem(queue, long_wait));
  queue.push_back(waiting_for(5001, {5000}, 41));
  CHECK(blocking_problem(queue, long_wait)->text == "session 1 (ada, active) has blocked 5000 others for up to 41s");
  CHECK(blocking_problem(queue, long_wait)->remedy.ends_with("ddb-route end 1"));
  CHECK(blocking_problem({waiting_for(7, {0}, 9)}, long_wait)->remedy.ends_with("ddb-route end --cancel 7"));
}
