#include "backup/objects.hpp"

#include <doctest/doctest.h>

#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/record_text.hpp"

using namespace ddb;

TEST_CASE("a restored table brings what it uses, and nothing that only a comment or a label names") {
  const auto shadow = sql::ShadowCatalog::open({});
  REQUIRE(shadow);
  for (const std::string& ddl : std::vector<std::string>{
           sql::NamespaceDescriptor{"shop"}.encode(), sql::printed_record("shop.mood", {sql::EnumDescriptor{{"report"}}}),
           sql::printed_record("pair", {sql::CompositeDescriptor{{{"report", "\"shop.mood\"[]"}}}}),
           sql::printed_record("years", {sql::DomainDescriptor{"int"}}),
           sql::printed_record("twice(int)", {sql::RoutineDescriptor{"CREATE FUNCTION twice(int)"}}),
           "CREATE VIEW report AS SELECT 1",
           R"(CREATE TABLE t (/* comment: see report */ a /* domain "years" */ INT, b record_text "pair"))",
           "CREATE INDEX i ON t (a * /* pg: twice($1) */ 2)"})
    REQUIRE((*shadow)->execute(ddl));
  const auto chosen = backup::choose_objects((*shadow)->schema(), {"t"}, "", "now");
  REQUIRE(chosen);
  std::string names;
  for (const auto& [id, view] : chosen->schema.objects()) names += view.name + " ";
  CHECK(names == "shop. shop.mood pair years twice(int) ");
}

TEST_CASE("the body of a restored function brings what its names mean, however they are spelled") {
  const auto shadow = sql::ShadowCatalog::open({});
  REQUIRE(shadow);
  const sql::EnumDescriptor type{{"a"}};
  const sql::RoutineDescriptor routine{R"(CREATE FUNCTION f() AS $$SELECT '"', 'a'::mood, 'a'::"Zoo" . "odd kind"$$)"};
  for (const std::string& ddl : {sql::NamespaceDescriptor{"shop"}.encode(), sql::NamespaceDescriptor{"Zoo"}.encode(),
                                 sql::printed_record("shop.mood", {type}), sql::printed_record("Zoo.mood", {type}),
                                 sql::printed_record("Zoo.odd kind", {type}), sql::printed_record("shop.f()", {routine})})
    REQUIRE((*shadow)->execute(ddl));
  const auto chosen = backup::choose_objects((*shadow)->schema(), {"shop.f()"}, "", "now");
  REQUIRE(chosen);
  std::string names;
  for (const auto& [id, object] : chosen->schema.objects()) names += object.name + ", ";
  CHECK(names == "shop., Zoo., shop.mood, Zoo.odd kind, shop.f(), ");
}
