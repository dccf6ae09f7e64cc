// The cache of plans, and the stand-ins that the authorizer keeps between statements.
#include <doctest/doctest.h>

#include <memory>
#include <string>

#include "sql/access/stand_in_tables.hpp"
#include "sql/execute/plan_cache.hpp"
#include "sql/schema_text/view_path.hpp"

namespace ddb::sql::plan_tests {

std::shared_ptr<Plan> new_plan() { return std::make_shared<Plan>(); }

std::shared_ptr<Plan> found(PlanCache& cache, const PlanCache::Key& key) {
  const auto* const plan = cache.find(key);
  return plan != nullptr ? *plan : nullptr;
}

TEST_CASE("plan cache: a plan serves only its role and its view paths, and one run at a time") {
  PlanCache cache;
  const ViewPaths paths{{ViewPath{}}}, equal{{ViewPath{}}}, other{};
  const auto plain = new_plan(), through_view = new_plan(), inner = new_plan();
  cache.keep({"q", 1, nullptr}, plain);
  cache.keep({"q", 1, &paths}, through_view);
  CHECK(found(cache, {"q", 1, nullptr}) == plain);
  CHECK(found(cache, {"q", 1, &equal}) == through_view);
  CHECK(found(cache, {"q", 1, &other}) == nullptr);
  CHECK(found(cache, {"q", 2, nullptr}) == nullptr);
  CHECK(found(cache, {"Q", 1, nullptr}) == nullptr);

  plain->is_running = true;
  CHECK(found(cache, {"q", 1, nullptr}) == nullptr);
  cache.keep({"q", 1, nullptr}, inner);
  CHECK(found(cache, {"q", 1, nullptr}) == inner);
  CHECK(cache.size() == 1);
}

TEST_CASE("plan cache: it forgets the text that was used least recently, and keeps no long one") {
  PlanCache cache;
  for (int i = 0; i < 1000; ++i) {
    cache.keep({std::to_string(i), 1, nullptr}, new_plan());
    REQUIRE(found(cache, {"0", 1, nullptr}) != nullptr);
  }
  CHECK(cache.size() == 256);
  CHECK(found(cache, {"1", 1, nullptr}) == nullptr);
  CHECK(found(cache, {"999", 1, nullptr}) != nullptr);
  const std::string text(20'000, ' ');
  cache.keep({text, 1, nullptr}, new_plan());
  CHECK(found(cache, {text, 1, nullptr}) == nullptr);
}

TEST_CASE("stand-ins: a retired one is used again, and dropped before a text can find it") {
  PrivateDb db;
  REQUIRE(db.run("CREATE TABLE t(a, b); CREATE TABLE u(c)"));
  StandInTables stand_ins;
  const auto finds = [&](const std::string& column) {
    stand_ins.note_name("T$W");
    REQUIRE(stand_ins.drop_named(db));
    return Query::prepare(db.get(), "SELECT " + column + " FROM \"T$W\"").has_value();
  };
  CHECK(stand_ins.add(db, "t$w", "t") == std::vector<std::string>{"a", "b"});
  CHECK(finds("a"));
  stand_ins.retire();
  CHECK(stand_ins.add(db, "t$w", "t") == std::vector<std::string>{"a", "b"});
  CHECK(finds("a"));

  stand_ins.retire();
  CHECK(stand_ins.add(db, "t$w", "u") == std::vector<std::string>{"c"});
  CHECK(finds("c"));
  CHECK_FALSE(finds("a"));

  stand_ins.retire();
  CHECK_FALSE(finds("c"));
  CHECK(stand_ins.size() == 0);
}

}  // namespace ddb::sql::plan_tests
