// What many sessions of one gateway share: the renewal of its lease, loads, rowids, and the memory budget.
#include <doctest/doctest.h>

#include <map>
#include <set>

#include "client/fiber.hpp"
#include "gateway/fiber_park.hpp"
#include "gateway/session_memory.hpp"
#include "memory_gateway.hpp"

namespace {

using namespace ddb;

/// A catalog whose requests let all other fibers run.
struct Crowd {
  Crowd() {
    sql::CatalogOptions options;
    options.now = [this] { return meta.now(); };
    options.sleep = [this](Duration time) { meta.advance(time); };
    options.park = gateway::park_in(fibers);
    catalog = sql::Catalog::open(meta, kv, options).value();
    meta.on_request = [this](const char* request) -> Result<void> {
      if (!fibers.inside()) return {};
      ++requests[request];
      const auto parking = std::make_shared<client::Scheduler::Parking>();
      loop.post([parking] { parking->wake(); });
      fibers.park(parking);
      return failures-- > 0 ? fail(Code::unavailable, "no oracle answers") : Result<void>{};
    };
  }
  /// Returns how many have succeeded.
  int at_once(int sessions, const std::function<bool(int)>& body) {
    requests.clear();
    int ended = 0, succeeded = 0;
    for (int i = 0; i < sessions; ++i) fibers.spawn([&, i] { succeeded += body(i) ? 1 : 0, ++ended; });
    loop.run_until([&] { return ended == sessions; });
    return succeeded;
  }
  int commit_after_pause(int sessions) {
    meta.advance(std::chrono::seconds{30});
    return at_once(sessions, [&](int) {
      auto pin = catalog->pin();
      return pin && pin->enter_commit();
    });
  }

  net::Loop loop;
  client::Fibers fibers{loop};
  test::MemoryMeta meta;
  test::MemoryKv kv;
  std::map<std::string, int> requests;
  int failures = 0;  // of the next requests
  std::unique_ptr<sql::Catalog> catalog;
};

}  // namespace

TEST_CASE_FIXTURE(Crowd, "SC22: after a pause fifty sessions make the requests of one") {
  CHECK(commit_after_pause(1) == 1);
  const auto of_one = requests;
  CHECK(commit_after_pause(50) == 50);
  CHECK(requests == of_one);
  CHECK(requests["grant"] == 1);
}

TEST_CASE_FIXTURE(Crowd, "a failed renewal is tried once more for those who waited") {
  failures = 1;
  CHECK(commit_after_pause(50) == 49);
  failures = 1000;
  CHECK(commit_after_pause(50) == 0);
  CHECK(requests["keep_alive"] == 2);
  failures = 0;
  CHECK(commit_after_pause(50) == 50);
}

TEST_CASE_FIXTURE(Crowd, "the timer and the sessions take one lease between them") {
  meta.advance(std::chrono::seconds{30});
  CHECK(at_once(5, [&](int i) { return i == 0 ? catalog->tick().has_value() : catalog->pin().has_value(); }) == 5);
  CHECK(requests["grant"] == 1);
}

TEST_CASE_FIXTURE(Crowd, "a cancelled session stops waiting for the lease, and the others get it") {
  meta.advance(std::chrono::seconds{30});
  const auto cancelled = std::make_shared<client::StatementState>();
  const auto session = [&](int i) {
    if (i == 1) fibers.statement = cancelled;
    if (i == 2) cancelled->is_interrupted = true, cancelled->wake();
    const auto pin = catalog->pin();
    fibers.statement = nullptr;
    return i == 1 ? !pin && pin.error().message == "interrupted" && requests["txn"] == 0 : pin.has_value();
  };
  CHECK(at_once(4, session) == 4);
}

TEST_CASE_FIXTURE(Crowd, "sessions that need rowids at once lease each block once") {
  std::set<int64_t> ids;
  CHECK(at_once(90, [&](int) { return ids.insert(catalog->row_ids().next(7, true).value()).second; }) == 90);
  CHECK(*ids.rbegin() == 90);
  CHECK(requests["txn"] == 2);
}

TEST_CASE("sessions have a share of the budget that statements cannot take, and superusers a little more") {
  MemoryBudget budget{64 << 20};
  MemoryReservation sort{MemoryUse::sort, budget};
  sort.resize(budget.capacity());
  std::vector<MemoryReservation> sessions;
  for (const bool is_superuser : {false, true}) {
    while (auto one = gateway::reserve_session(is_superuser, budget)) sessions.push_back(*std::move(one));
    CHECK(sessions.size() == (is_superuser ? 69 : 64));
  }
  sessions.clear();
  CHECK(budget.used(MemoryUse::session) == 0);
}
