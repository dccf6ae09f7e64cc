#include "sql/catalog/session_defaults.hpp"

#include <doctest/doctest.h>

#include "unit/sql/memory_meta.hpp"

using namespace ddb;

TEST_CASE("settings of roles get a key each when the roles have, and then a change sees only its own") {
  test::MemoryMeta meta;
  const auto of = [](const std::string& name) { return sql::DefaultsRole{name, name.empty() ? 0 : std::stoul(name) + 1}; };
  const auto set = [&](const std::string& role, std::optional<std::string_view> value) {
    size_t seen = 0;
    REQUIRE(sql::change_defaults(meta, of(role), [&](std::vector<sql::SessionDefaults>& known) {
      seen = known.size();
      sql::defaults_for(known, "shop", of(role)).set("timezone", value);
    }));
    return seen;
  };
  const auto zone_of = [&](const std::string& role) {
    return sql::settings_of(sql::read_defaults(meta, of(role)).value(), "shop", of(role)).at(0).value;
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
  CHECK(sql::read_defaults(meta, of("3"))->size() == 2);
  CHECK(sql::read_defaults(meta)->size() == 100);
  REQUIRE(sql::change_defaults(meta, std::nullopt, [](auto& known) { known.clear(); }));
  CHECK(keys() == 1);
}

TEST_CASE("settings belong to the id of their role, and a restore beside other roles binds them by name") {
  test::MemoryMeta meta, restored;
  const sql::DefaultsRole ada{"ada", 1};
  const auto count = [](env::Meta& within, const sql::DefaultsRole& role) {
    return sql::settings_of(sql::read_defaults(within, role).value(), "shop", role).size();
  };
  REQUIRE(sql::change_defaults(meta, ada, [&](std::vector<sql::SessionDefaults>& known) {
    sql::defaults_for(known, "", ada).set("timezone", "CET");
    sql::defaults_for(known, "", {"bob"}).set("timezone", "EET");  // as release 0.4.0 does
  }));
  CHECK(count(meta, {"renamed", 1}) == 1);
  CHECK(count(meta, {"ada", 3}) == 0);
  CHECK(count(meta, {"bob", 2}) == 1);
  const sql::DefaultsEdit rename{.verb = sql::DefaultsEdit::Verb::rename_role, .role = {"bob", 2}, .name = "rob"};
  REQUIRE(sql::edit_defaults(meta, {&rename, 1}));
  CHECK(count(meta, {"rob", 2}) == 1);
  CHECK(count(meta, {"rob", 3}) == 0);

  sql::Access others;
  others.roles.push_back({.id = 7, .name = "ada"});
  REQUIRE(restored.txn({}, sql::restored_defaults(meta, others).value()));
  CHECK(count(restored, {"ada", 7}) == 1);
  CHECK(count(restored, {"eve", 1}) == 0);
}
