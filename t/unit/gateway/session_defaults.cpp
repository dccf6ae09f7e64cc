#include "gateway/session_defaults.hpp"

#include <doctest/doctest.h>

#include "unit/sql/memory_meta.hpp"

using namespace ddb;

TEST_CASE("settings of roles get a key each when the roles have, and then a change sees only its own") {
  test::MemoryMeta meta;
  const auto set = [&](const std::string& role, std::optional<std::string_view> value) {
    size_t seen = 0;
    REQUIRE(gateway::change_defaults(meta, {role}, [&](std::vector<gateway::SessionDefaults>& known) {
      seen = known.size();
      gateway::defaults_for(known, "shop", role).set("timezone", value);
    }));
    return seen;
  };
  const auto zone_of = [&](const std::string& role) {
    return gateway::settings_of(gateway::read_defaults(meta, role).value(), "shop", role).at(0).value;
  };
  const auto keys = [&] { return meta.range("pg/", "pg0")->entries.size(); };
  set("", "UTC");
  for (int i = 0; i < 100; ++i) set(std::to_string(i), "CET");
  CHECK(keys() == 1);

  REQUIRE(meta.txn({}, {{"schema/access/common", "", {}, {}}}));
  CHECK(set("1", "EET") == 101);
  CHECK(set("2", std::nullopt) == 2);
  CHECK(keys() == 100);
  CHECK(zone_of("1") + zone_of("2") + zone_of("3") == "EETUTCCET");
  CHECK(gateway::read_defaults(meta, "3")->size() == 2);
  CHECK(gateway::read_defaults(meta)->size() == 100);
  REQUIRE(gateway::change_defaults(meta, {}, [](auto& known) { known.clear(); }));
  CHECK(keys() == 1);
}
