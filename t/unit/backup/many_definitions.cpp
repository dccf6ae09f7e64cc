// The cost of reading metadata follows what has changed, and no message has all definitions.
#include <doctest/doctest.h>

#include "backup/meta_mirror.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/job_list.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/catalog/schema_copy.hpp"
#include "unit/backup/served_oracle.hpp"

namespace ddb::backup {

namespace {

using test::ServedOracle;

sql::Schema with_tables(sql::Schema schema, int count) {
  ++schema.version;
  for (int i = 0; i < count; ++i) {
    sql::Table table;
    table.id = schema.next_id++;
    table.name = "t" + std::to_string(table.id);
    table.sql = "CREATE TABLE " + table.name + " (a)";
    table.identity = {sql::ObjectKind::table, "public", table.name};
    schema.tables.emplace(table.id, table);
  }
  return schema;
}

/// Drops the first table if there is one, and adds `count`.
void redefine(env::Meta& meta, int count) {
  sql::SchemaStore store{meta};
  const sql::StoredSchema before = store.load().value();
  sql::Schema after = with_tables(before.schema, count);
  if (!before.schema.tables.empty()) after.tables.erase(before.schema.tables.begin()->first);
  REQUIRE(store.save(before, after, {}).value());
}

void add_tenants(env::Meta& meta, uint64_t count) {
  for (uint64_t number = 1; number <= count; ++number) {
    REQUIRE(sql::Databases{meta}.create("shop" + std::to_string(number)));
    redefine(MetaOfDatabase{meta, number}.get(), 2);
  }
}

size_t bytes_moved(ServedOracle& world, const std::function<void()>& work) {
  const size_t before = world.bytes;
  work();
  return world.bytes - before;
}

sql::Schema schema_of(env::Meta& meta, uint64_t database = 0) {
  return sql::SchemaStore{MetaOfDatabase{meta, database}.get()}.load().value().schema;
}

std::vector<env::MetaOp> large_puts(int count) {
  std::vector<env::MetaOp> ops;
  for (int i = 0; i < count; ++i) ops.push_back({"big/" + proto::meta_id(i), Bytes(400'000, 'x'), {}, {}});
  return ops;
}

TEST_CASE_FIXTURE(ServedOracle, "many definitions: a small copy is read anew after much history of other keys (O2)") {
  const auto changes_since = [&](Revision since) { return meta.changes({{env::MetaSpan::of_prefix("small/")}, since}); };
  const Revision start = group.put("small/1", "");
  for (int i = 0; i < 200; ++i) group.put("other", "");
  const Revision before_many = group.put("small/2", "");
  CHECK(changes_since(start).value().events.size() == 1);

  for (int i = 0; i < 300; ++i) group.put("other", "");
  CHECK(changes_since(before_many).error().code == Code::too_old);

  const Revision before_large = group.put("small/3", "");
  REQUIRE(meta.large_txn({}, large_puts(14)).value().succeeded);
  const Revision last = group.put("small/4", "");
  REQUIRE(last.value - before_large.value < 20);
  const auto after_large = changes_since(before_large);
  REQUIRE(!after_large);
  CHECK(after_large.error().code == Code::too_old);
  CHECK(meta.changes({{env::MetaSpan::of_prefix("small/")}, before_large, last}).value().events.size() == 1);
}

TEST_CASE_FIXTURE(ServedOracle, "many definitions: pages give a range at one revision while it changes (O2, O4)") {
  const Revision start = group.put("start", "");
  REQUIRE(meta.large_txn({}, large_puts(14)).value().succeeded);
  CHECK(meta.changes({{env::MetaSpan::of_prefix("big/")}, start}).value().events.size() == 14);
  std::map<Revision, std::vector<env::MetaEntry>> states;
  before_request = [&] {
    group.erase("big/" + proto::meta_id(states.size()));
    group.put("big/", std::to_string(states.size()));
    states[group.put("big/z", std::to_string(states.size()))];
    states.rbegin()->second = group.get("big/", "big0");
  };
  const env::MetaRange read = meta.range("big/", "big0").value();
  CHECK(states.size() > 5);
  CHECK(read.entries == states.at(read.revision));
  CHECK(largest_message < 2 * proto::meta_page_bytes);
}

TEST_CASE("many definitions: a large transaction needs the upgrade, and may have any number of keys (O4, UP1)") {
  ServedOracle old{proto::level_of_staged_txns - 1};
  CHECK(old.meta.large_txn({}, large_puts(11)).error().hint.contains("ddb-oracle upgrade"));
  CHECK(old.meta.large_txn({}, large_puts(1)).value().succeeded);

  ServedOracle world;
  std::vector<env::MetaCompare> compares(env::meta_txn_ops_max + 1, {"a", {}});
  CHECK(world.meta.large_txn(compares, {{"b", "1", {}, {}}}).value().succeeded);
  compares.back().key = "b";
  CHECK(!world.meta.large_txn(compares, {{"b", "2", {}, {}}}).value().succeeded);
  CHECK(world.group.get("b").at(0).value == "1");
}

TEST_CASE("many definitions: a change of a schema costs at most twice the bytes at 100 times the size (O2, N7)") {
  const auto cost = [](int tables) {
    ServedOracle world;
    sql::SchemaStore reader{world.meta};
    sql::JobLister upkeep{world.meta};
    const auto follow = [&] {
      REQUIRE(reader.load());
      REQUIRE(upkeep.list(sql::JobSearch::all, 0));
      REQUIRE(sql::SchemaCopy{world.meta, world.kv}.update());
    };
    redefine(world.meta, tables);
    follow();
    redefine(world.meta, 1);
    const size_t moved = bytes_moved(world, follow);
    CHECK(sql::same_objects(reader.load().value().schema, schema_of(world.meta)));
    return moved + world.kv.all(sql::SchemaCopy::span(0)).front().value.size();  // the manifest
  };
  CHECK(cost(500) <= 2 * cost(5));
}

TEST_CASE("many definitions: readers and the nodes' copy stay right without the history (O2, N7, UP3)") {
  for (const uint32_t level : {8U, 9U}) {
    ServedOracle world{level};
    sql::SchemaStore reader{world.meta};
    MetaMirror mirror{world.meta, world.kv, 0};
    sql::SchemaCopy copy{world.meta, world.kv};
    for (int step = 0; step < 5; ++step) {
      redefine(world.meta, 40);
      if (step == 2) world.lose_history();
      world.is_release_0_4 = step == 3;
      REQUIRE(copy.update());
      REQUIRE(mirror.advance());
      CHECK(sql::same_objects(reader.load().value().schema, schema_of(world.meta)));
      CHECK(sql::same_objects(schema_of(mirror), schema_of(world.meta)));
    }
    CHECK(world.kv.all(sql::SchemaCopy::span(0)).front().value.contains("schema/table/") == (level == 8));
    const size_t tables = schema_of(world.meta).tables.size();
    world.group.erase("schema/", "schema0");
    world.group.put(proto::schema_doubt_key, codec::encode(0));
    world.group.put(proto::schema_head_key, codec::encode(proto::SchemaHead{}));
    REQUIRE(mirror.advance());
    CHECK(schema_of(mirror).tables.size() == tables);
  }
}

TEST_CASE("many definitions: idle moments, upkeep and one database cost the same beside 100 times the databases (J8)") {
  const auto costs = [](uint64_t databases) {
    ServedOracle world;
    add_tenants(world.meta, databases);
    MetaMirror all{world.meta, world.kv, std::nullopt};
    sql::JobLister upkeep{world.meta};
    const auto search = [&] { CHECK(upkeep.list(sql::JobSearch::all, 0).value().databases.size() == databases + 1); };
    search();
    REQUIRE(all.advance());
    CHECK(all.take_changed().size() == 3 * databases);
    world.requests = 0;
    const size_t idle = bytes_moved(world, [&] { REQUIRE(all.advance()); });
    CHECK(world.requests == 2);
    CHECK(all.take_changed().empty());
    const std::array moved{idle, bytes_moved(world, search),
                           bytes_moved(world, [&] { REQUIRE(MetaMirror{world.meta, world.kv, 1}.advance()); })};

    redefine(MetaOfDatabase{world.meta, 1}.get(), 1);
    CHECK(upkeep.list(sql::JobSearch::all, 0).value().databases.at(1).schema_version == 3);
    REQUIRE(sql::Databases{world.meta}.drop("shop1"));
    CHECK(upkeep.list(sql::JobSearch::all, 0).value().databases.size() == databases);
    CHECK(MetaMirror{world.meta, world.kv, 1}.advance().error().code == Code::not_found);
    return moved;
  };
  const auto few = costs(1), many = costs(100);
  for (size_t i = 0; i < few.size(); ++i) CHECK(many[i] <= 2 * few[i]);
}

TEST_CASE_FIXTURE(ServedOracle, "many definitions: a schema that changes before every request starves no moment (J8, O3)") {
  uint64_t version_at_timestamp = 0;
  before_request = [&] {
    group.put(proto::schema_head_key, codec::encode(proto::SchemaHead{requests}));
    if (std::holds_alternative<proto::TimestampRequest>(server.calls.back().request)) version_at_timestamp = requests;
  };
  MetaMirror mirror{meta, kv, std::nullopt};
  for (int round = 0; round < 3; ++round) {
    REQUIRE(mirror.advance());
    CHECK(schema_of(mirror).version == version_at_timestamp);
  }
}

TEST_CASE_FIXTURE(ServedOracle, "many definitions: a moment has those of a committing transaction if it has its rows (J8, SC4)") {
  SUBCASE("this release") {}
  SUBCASE("an older oracle") { is_release_0_4 = true; }
  add_tenants(meta, 2);
  sql::DatabaseMeta own{meta, 1};
  sql::SchemaStore store{own};
  const sql::StoredSchema before = store.load().value();
  sql::Schema after = with_tables(before.schema, 2);
  after.tables.erase(after.tables.begin()->first);
  const sql::DraftTicket ticket{{{}, {{before.schema.next_id, after.next_id}}, sql::difference(before.schema, after)}, {}};
  sql::StoredSchema announced = before;
  announced.committing = ticket.key();
  announced.revision = store.save_head(before, announced, {{}, {{ticket.key(), codec::encode(ticket.record), {}, {}}}}).value();

  MetaMirror mirror{meta, kv, std::nullopt};
  REQUIRE(mirror.advance());
  CHECK(sql::same_objects(schema_of(mirror, 1), before.schema));

  REQUIRE(kv.begin({}).value()->commit({sql::committed_marker(ticket.name(), *kv.now())}));
  for (int round = 0; round < 2; ++round) {  // its gateway has died
    REQUIRE(mirror.advance());
    CHECK(sql::same_objects(schema_of(mirror, 1), after));
    CHECK(schema_of(mirror, 2).tables.size() == 2);
    REQUIRE(mirror.unpublished().size() == 1);
  }

  const std::vector<env::MetaOp> foreseen = mirror.unpublished().front().ops;
  REQUIRE(store.save(announced, sql::committed_schema(announced.schema, ticket.record).value(), {}).value());
  REQUIRE(mirror.advance());
  CHECK(mirror.unpublished().empty());
  for (const env::MetaOp& op : foreseen)
    CHECK(op.value == (mirror.entries().contains(op.key) ? std::optional{mirror.entries().at(op.key).value} : std::nullopt));
}

}  // namespace

}  // namespace ddb::backup
