#include "pg/catalog/advisory_locks.hpp"

#include <doctest/doctest.h>

#include <chrono>

#include "unit/sql/memory_meta.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// Two gateways that the store knows, each under a lease of 10 seconds.
struct Rooms {
  Rooms() {
    for (const std::string name : {"a", "b"}) leases.push_back(enter(name));
  }
  LeaseId enter(const std::string& name) {
    const auto lease = meta.grant(10'000);
    REQUIRE(meta.txn({}, {{.key = "gateway/" + name, .value = "1", .end = {}, .lease = *lease}}));
    return *lease;
  }
  LockContext at(std::string gateway) {
    return {&meta, [gateway] { return gateway; },
            [this](Duration time) {
              meta.advance(time);
              if (sleeps) sleeps();
            }};
  }

  test::MemoryMeta meta;
  std::vector<LeaseId> leases;
  std::function<void()> sleeps;
};

}  // namespace

TEST_CASE("an advisory lock has one session, as often as it likes") {
  Rooms rooms;
  AdvisoryLocks one{rooms.at("a"), 1};
  AdvisoryLocks two{rooms.at("a"), 2};
  AdvisoryLocks far{rooms.at("b"), 1};
  CHECK(*one.take("42", false));
  CHECK(*one.take("42", false));
  CHECK_FALSE(*two.take("42", false));
  CHECK_FALSE(*far.take("42", false));
  CHECK(*far.take("42,1", false));
  CHECK(*one.give_back("42"));
  CHECK_FALSE(*far.take("42", false));
  CHECK(*one.give_back("42"));
  CHECK_FALSE(*one.give_back("42"));
  CHECK(*far.take("42", false));
  CHECK(far.give_all_back());
  CHECK(*one.take("42,1", false));
}

TEST_CASE("a lock of a transaction ends with it, unless the session has it, too") {
  Rooms rooms;
  AdvisoryLocks one{rooms.at("a"), 1};
  AdvisoryLocks two{rooms.at("b"), 2};
  CHECK(*one.take("1", true));
  CHECK_FALSE(*one.give_back("1"));
  CHECK(*one.take("2", true));
  CHECK(*one.take("2", false));
  CHECK(one.end_transaction());
  CHECK(*two.take("1", false));
  CHECK_FALSE(*two.take("2", false));
}

TEST_CASE("who waits for a lock gets it when it is free, or is interrupted") {
  Rooms rooms;
  AdvisoryLocks one{rooms.at("a"), 1};
  AdvisoryLocks two{rooms.at("b"), 2};
  CHECK(one.wait_for("1", false));
  int naps = 0;
  rooms.sleeps = [&] {
    if (++naps == 4) CHECK(*one.give_back("1"));
  };
  CHECK(two.wait_for("1", false));
  CHECK(naps == 4);
  rooms.sleeps = [&] { one.interrupt(); };
  CHECK(one.wait_for("1", false).error().message == "interrupted");
}

TEST_CASE("locks end with the lease of their gateway, and are not given back for others") {
  Rooms rooms;
  AdvisoryLocks one{rooms.at("a"), 1};
  AdvisoryLocks two{rooms.at("b"), 2};
  CHECK(*one.take("1", false));
  rooms.meta.advance(std::chrono::seconds{6});
  CHECK(rooms.meta.keep_alive(rooms.leases[1]));
  rooms.meta.advance(std::chrono::seconds{6});
  CHECK(one.take("2", false).error().code == Code::unavailable);
  CHECK(*two.take("1", false));
  rooms.enter("a");
  CHECK(one.take("1", false).error().code == Code::conflict);  // it hears so once
  CHECK_FALSE(*one.take("1", false));
}

TEST_CASE("whoever commits hears that locks were lost, whatever they were taken for") {
  for (const bool until_commit : {false, true}) {
    Rooms rooms;
    AdvisoryLocks one{rooms.at("a"), 1};
    CHECK_FALSE(*one.has_lost());
    CHECK(*one.take("1", until_commit));
    CHECK_FALSE(*one.has_lost());
    rooms.meta.advance(std::chrono::seconds{11});
    CHECK(one.has_lost().error().code == Code::unavailable);
    rooms.enter("a");
    CHECK(*one.take("2", until_commit));
    CHECK(*one.has_lost());
    CHECK_FALSE(*one.has_lost());
    CHECK(*one.take("1", until_commit));
  }
}

TEST_CASE("neither a later lock nor a caught error hides a lost lock from the commit") {
  Rooms rooms;
  AdvisoryLocks one{rooms.at("a"), 1};
  CHECK(*one.take("2", true));
  const LeaseId first = one.lease();
  rooms.meta.advance(std::chrono::seconds{11});
  const LeaseId second = rooms.enter("a");
  CHECK(*one.take("1", false));
  CHECK(one.lease() == first);
  CHECK(one.take("2", true).error().code == Code::conflict);
  CHECK(*one.has_lost());
  CHECK(one.lease() == second);
}

TEST_CASE("an answer that does not come back is asked for again") {
  Rooms rooms;
  AdvisoryLocks one{rooms.at("a"), 1};
  AdvisoryLocks two{rooms.at("b"), 2};
  rooms.meta.on_request = [&](std::string_view request) -> Result<void> {
    if (request != "txn") return {};
    return fail(Code::unknown_outcome, "no answer");
  };
  CHECK_FALSE(*one.take("1", false));
  rooms.meta.on_request = {};
  CHECK(*two.take("1", false));
}
