// SE19, SC23: roles and rights in transactions, beside other transactions, and when the gateway dies.
#include <doctest/doctest.h>

#include <array>

#include "sql/access/policy_roles.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/session_defaults.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using test::run, test::script;

namespace {

/// Two sessions in the database shop, and one in the main one.
struct TwoDatabases {
  TwoDatabases() {
    REQUIRE(sql::Databases{cluster.meta}.create("shop"));
    open_shop();
    REQUIRE(script(*first, "CREATE ROLE ada; CREATE ROLE bob; CREATE TABLE t(a)") == "");
  }

  void open_shop() {
    sql::CatalogOptions options;
    options.now = [this] { return cluster.meta.now(); };
    options.sleep = [this](Duration by) { cluster.meta.advance(by); };
    shop = sql::Catalog::open(shop_meta, cluster.kv, options).value();
    first = sql::Session::open(cluster.kv, *shop, {.roles = cluster.catalog.get()}).value();
    second = sql::Session::open(cluster.kv, *shop, {.roles = cluster.catalog.get()}).value();
    main = cluster.session({.open_database = [this](const std::string&) { return shop; }});
  }
  const sql::Role* role(std::string_view name) const { return cluster.catalog->schema()->access->find(name); }

  test::Database cluster;
  sql::DatabaseMeta shop_meta{cluster.meta, 1};
  std::shared_ptr<sql::Catalog> shop;
  std::unique_ptr<sql::Session> first, second, main;
};

}  // namespace

TEST_CASE_FIXTURE(TwoDatabases, "SE19: only its transaction sees a new role, and two such transactions both commit") {
  CHECK(script(*first, "BEGIN; CREATE ROLE cyd; GRANT SELECT ON t TO cyd; SET ROLE cyd; SELECT count(*) FROM t") == "0\n");
  CHECK(run(*second, "GRANT bob TO cyd") == "Error: role \"cyd\" does not exist\n");
  CHECK(script(*second, "BEGIN; CREATE ROLE dan; SAVEPOINT s; GRANT bob TO dan; ROLLBACK TO s; COMMIT") == "");
  CHECK(script(*first, "COMMIT; SELECT count(*) FROM t") == "0\n");
  CHECK(role("dan")->member_of.empty());
  CHECK(script(*second, "SET ROLE dan; SELECT * FROM t") == "Error: permission denied for table t\n");
}

TEST_CASE("SE19: a commit that no longer fits what others have done leaves nothing") {
  const std::vector<std::array<std::string, 3>> cases{
      {"CREATE ROLE cyd", "CREATE ROLE cyd", "42710"},
      {"GRANT ada TO bob", "GRANT bob TO ada", "0LP01"},
      {"ALTER ROLE ada CREATEDB", "ALTER ROLE ada LOGIN", "40001"},
      {"DROP ROLE ada", "GRANT SELECT ON t TO ada", "2BP01"},
      {"ALTER TABLE t OWNER TO ada", "DROP ROLE ada", "42704"},
  };
  for (const auto& one : cases) {
    CAPTURE(one[0]);
    TwoDatabases both;
    CHECK(script(*both.first, "BEGIN; INSERT INTO t VALUES (1); CREATE ROLE witness;" + one[0]) == "");
    CHECK(run(*both.second, one[1]) == "");
    CHECK(test::error_of(*both.first, "COMMIT").sqlstate == one[2]);
    CHECK(script(*both.second, "CREATE ROLE witness; SELECT count(*) FROM t") == "0\n");
  }
}

TEST_CASE_FIXTURE(TwoDatabases, "SE19: a commit does not bring back what others have revoked") {
  CHECK(run(*first, "GRANT SELECT ON t TO ada WITH GRANT OPTION") == "");
  SUBCASE("by passing it on") { CHECK(script(*first, "BEGIN; SET ROLE ada; GRANT SELECT ON t TO bob") == ""); }
  SUBCASE("by a rebuild") { CHECK(script(*first, "BEGIN; ALTER TABLE t ALTER a TYPE INT USING a + 0") == ""); }
  CHECK(run(*second, "REVOKE SELECT ON t FROM ada") == "");
  CHECK(run(*first, "COMMIT") == "");
  CHECK(shop->schema()->access->grants.empty());
}

TEST_CASE_FIXTURE(TwoDatabases, "SE19: a policy of an earlier release is bound before its role is renamed") {
  const sql::Policy policy = sql::new_policy({.name = "p", .roles = {"ada"}}, *shop->schema(), "t");
  CHECK(run(*first, as_trigger(policy, *shop->schema()).sql) == "");
  const std::vector<sql::PolicyRoles> bound = shop->schema()->access->policies;
  CHECK(bound.at(0).roles == std::vector{role("ada")->id});
  REQUIRE(shop->change_access([](const sql::Schema&, sql::Access& access) { return access.policies.clear(), Result<void>{}; }));
  CHECK(test::error_of(*main, "DROP ROLE ada").sqlstate == "2BP01");
  CHECK(script(*main, "ALTER ROLE ada RENAME TO eve; CREATE ROLE ada") == "");
  CHECK(shop->schema()->access->policies == bound);
  CHECK(sql::policies_for_roles(*shop->schema()).at(0).roles.at(0) == "eve");
  CHECK(script(*first, "DROP OWNED BY eve; DROP ROLE eve") == "");
  CHECK(shop->schema()->policies.empty());
}

TEST_CASE_FIXTURE(TwoDatabases, "SE19: what is revoked from an owner stays revoked through a dump, and can be granted again") {
  CHECK(script(*first, "ALTER TABLE t OWNER TO ada; REVOKE DELETE ON t FROM ada") == "");
  CHECK(run(*first, "PRAGMA rights") == "t|ALTER TABLE \"t\" OWNER TO \"ada\"; REVOKE DELETE ON \"t\" FROM \"ada\"\n");
  CHECK(script(*first, "SET ROLE ada; INSERT INTO t VALUES (1); ALTER TABLE t ALTER a TYPE INT USING a + 0") == "");
  CHECK(run(*first, "DELETE FROM t") == "Error: permission denied for table t\n");
  CHECK(script(*first, "GRANT DELETE ON t TO ada; DELETE FROM t") == "");
}

TEST_CASE("SC23: a role, its settings, a table and a row commit together, at whichever request the gateway dies") {
  int recovered = 0;
  for (int last = 0, left = -1; left < 0; ++last) {
    CAPTURE(last);
    TwoDatabases both;
    test::Database& cluster = both.cluster;
    REQUIRE(script(*both.first,
                   "BEGIN; CREATE ROLE cyd; CREATE TABLE u(a); GRANT SELECT ON u TO cyd; INSERT INTO t VALUES (1)") == "");
    const auto cyd = sql::DefaultsRole::named("cyd", both.first->changed_roles().get());
    REQUIRE(both.first->edit_defaults({.role = cyd, .name = "timezone", .value = "CET"}));
    left = last;
    cluster.meta.on_request = cluster.kv.on_request = [&](const char*) {
      return --left < 0 ? fail(Code::unavailable, "the gateway is dead") : Result<void>{};
    };
    const bool is_acknowledged = both.first->execute("COMMIT").has_value();
    both.first.reset(), both.second.reset(), both.main.reset(), both.shop.reset(), cluster.catalog.reset();
    cluster.meta.on_request = cluster.kv.on_request = nullptr;
    cluster.meta.advance(std::chrono::minutes{1});

    cluster.catalog = test::gateway(cluster);
    both.open_shop();
    const bool is_published = both.role("cyd") != nullptr;
    REQUIRE(cluster.catalog->tick());
    REQUIRE(both.shop->tick());
    const bool has_row = run(*both.first, "SELECT count(*) FROM t") == "1\n";
    CHECK((has_row || !is_acknowledged));
    CHECK((both.role("cyd") != nullptr) == has_row);
    CHECK((both.shop->schema()->find_table("u") != nullptr) == has_row);
    CHECK(sql::access_of(*both.shop->schema())->grants.empty() != has_row);
    CHECK(sql::read_defaults(cluster.meta).value().empty() != has_row);
    recovered += has_row && !is_published ? 1 : 0;
  }
  CHECK(recovered > 0);
}

TEST_CASE("SE20: a role is not both dropped and given a table, at whichever request the other statement runs") {
  const std::string gives = "ALTER TABLE t OWNER TO ada";
  for (const std::string& gift : {gives, "BEGIN; INSERT INTO t VALUES (1);" + gives + "; COMMIT"}) {
    for (const bool drop_is_outer : {false, true}) {
      for (int request = 0, left = -1; left < 0; ++request) {
        INFO(gift, ", ", drop_is_outer, ", ", request);
        TwoDatabases both;
        const auto strict = both.cluster.session({.is_strict = [] { return true; }});
        const auto step = [&](bool drops) { return drops ? script(*strict, "DROP ROLE ada") : script(*both.first, gift); };
        left = request;
        both.cluster.meta.on_request = [&](const char*) {
          if (left-- == 0) step(!drop_is_outer);
          return Result<void>{};
        };
        step(drop_is_outer);
        both.cluster.meta.on_request = {};
        const auto shop = both.shop->newest_schema().value();
        CHECK((both.role("ada") != nullptr || sql::access_of(*shop)->owners.empty()));
      }
    }
  }
}

TEST_CASE_FIXTURE(TwoDatabases, "privileges in another database keep a role only for a strict client, and reach no later role") {
  CHECK(script(*first, "GRANT SELECT ON t TO ada; GRANT INSERT ON t TO bob WITH GRANT OPTION") == "");
  CHECK(test::error_of(*cluster.session({.is_strict = [] { return true; }}), "DROP ROLE ada").sqlstate == "2BP01");
  CHECK(test::error_of(*main, "DROP ROLE bob").sqlstate == "2BP01");
  CHECK(script(*main, "DROP ROLE ada; CREATE ROLE ada") == "");
  CHECK_FALSE(run(*first, "PRAGMA rights").contains("SELECT"));
  CHECK(script(*first, "SET ROLE ada; SELECT * FROM t") == "Error: permission denied for table t\n");
}

TEST_CASE_FIXTURE(TwoDatabases, "CREATE TABLE AS fills a table on which its creator has no INSERT") {
  CHECK(script(*first,
               "GRANT CREATE ON SCHEMA public TO ada; SET ROLE ada; ALTER DEFAULT PRIVILEGES REVOKE INSERT ON TABLES FROM ada;"
               "CREATE TABLE u AS SELECT 1; SELECT * FROM u") == "1\n");
  CHECK(run(*first, "INSERT INTO u VALUES (2)") == "Error: permission denied for table u\n");
}
