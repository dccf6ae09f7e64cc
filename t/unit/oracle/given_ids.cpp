// An oracle that goes on alone gives no id that lost members may have given (N5), and lets nobody in who was written off (N6).
#include "oracle/given_ids.hpp"

#include "base/field_list.hpp"
#include "oracle/metadata.hpp"
#include "oracle/succession.hpp"
#include "proto/meta_list.hpp"
#include "proto/recovery.hpp"
#include "unit/oracle/fake_group.hpp"

using namespace ddb;
using namespace ddb::oracle;
using namespace std::chrono_literals;

namespace {

constexpr uint64_t lost_cluster = 77;
constexpr uint64_t in_other = uint64_t{3} << 32;
const Bytes other_database = "database/00000000000000000003/";

/// Stores 1 to 3 have registered; then the others are lost, and the leader goes on alone.
struct Alone {
  explicit Alone(uint32_t level = 2) : group{{}, level} {
    for (uint64_t id = 1; id <= 3; ++id) register_store(id, 1, 0);
  }
  void register_store(uint64_t id, uint64_t incarnation, uint64_t cluster) {
    const std::string address = "node:" + std::to_string(id);
    const proto::RegisterStoreRequest request{StoreId{id}, Incarnation{incarnation}, address, {},
                                              cluster,     10 * incarnation + id,    {},      proto::program_level};
    CHECK(group.ask<proto::RegisterStoreReply>(request).node == NodeId{id});
  }
  void go_on() {
    env::WriteBatch out;
    succeed(group.host().rows, {88, group.host().wall}, StoreId{11}, ReplicaId{1004}, out);
    group.host().rows.apply(out);
    group.machine().loaded();
    group.elect(0);
  }
  void come(uint64_t store) { register_store(store, 2, lost_cluster); }
  bool tell(uint64_t store, const proto::HeldIds& held) {
    const proto::MetaTxnRequest told{{}, {{proto::told_key(StoreId{store}), codec::encode(held), {}, {}}}, 0};
    return group.ask<env::MetaTxnResult>(told).succeeded;
  }
  Error take(const Bytes& key, const Bytes& value) {
    return group.ask<Error>(proto::MetaTxnRequest{{}, {{key, value, {}, {}}}, 0});
  }
  Code lease(uint64_t store) { return group.refusal(proto::StoreHeartbeatRequest{StoreId{store}, Incarnation{2}}); }
  uint64_t number(const Bytes& key) { return *codec::decode<uint64_t>(group.get(key).at(0).value); }
  proto::SchemaHead head(const Bytes& database = {}) {
    return *codec::decode<proto::SchemaHead>(group.get(database + proto::schema_head_key).at(0).value);
  }

  FakeGroup group;
};

proto::SchemaHead head_at(uint64_t version, uint64_t next_id) {
  return {.version = version, .next_id = next_id, .committing = "draft/1", .level = {3, "0.2.0"}};
}

/// What sql::Table looks like, as far as an oracle reads it.
struct StoredTable {
  uint64_t id = 0, version = 0;
  std::string name, sql;
  struct Column {
    uint32_t id = 0;
    std::string name, type;
    uint8_t affinity = 0, collation = 0;
    bool not_null = false;
    std::string default_sql, missing;
    static constexpr auto fields() {
      return FieldList<&Column::id, &Column::name, &Column::type, &Column::affinity, &Column::collation, &Column::not_null,
                       &Column::default_sql, &Column::missing>{};
    }
  };
  std::vector<Column> columns{};
  uint32_t next_column_id = 1;
  uint8_t clustering = 1;
  std::vector<uint64_t> primary_key{};
  uint32_t rowid_alias = 0;
  uint64_t primary_key_index = 0;
  std::string primary_key_index_name{};
  bool autoincrement = false;
  static constexpr auto fields() {
    return FieldList<&StoredTable::id, &StoredTable::version, &StoredTable::name, &StoredTable::sql, &StoredTable::columns,
                     &StoredTable::next_column_id, &StoredTable::clustering, &StoredTable::primary_key, &StoredTable::rowid_alias,
                     &StoredTable::primary_key_index, &StoredTable::primary_key_index_name, &StoredTable::autoincrement>{};
  }
};

}  // namespace

TEST_CASE("N5: the heads of all schemas go on above what is known, and keep what they say, of a later release, too") {
  struct LaterHead {
    uint64_t version = 7, next_id = 20;
    Bytes committing = "draft/1";
    proto::SchemaLevel level{3, "0.2.0"};
    std::vector<std::string> unheard_of{"a", "b"};
    static constexpr auto fields() {
      return FieldList<&LaterHead::version, &LaterHead::next_id, &LaterHead::committing, &LaterHead::level,
                       &LaterHead::unheard_of>{};
    }
  };
  Alone one;
  one.group.put(proto::schema_head_key, codec::encode(LaterHead{}));
  one.group.put(other_database + proto::schema_head_key, codec::encode(head_at(5, in_other + 9)));
  one.go_on();
  const auto main = codec::decode<LaterHead>(one.group.get(proto::schema_head_key)[0].value);
  REQUIRE(main);
  CHECK(main->version > 7);
  CHECK(main->next_id > 20 + 4096);
  CHECK(main->committing == "draft/1");
  CHECK(main->level.number == 3);
  CHECK(main->unheard_of == std::vector<std::string>{"a", "b"});
  CHECK(one.head(other_database).next_id > in_other + 9 + 4096);
  CHECK(one.head(other_database).committing == "draft/1");
}

TEST_CASE("N5: tables that only lost members had heard of have ids, where the schema is not known at all") {
  Alone one;
  one.go_on();
  CHECK(one.head().next_id > 4096);
}

TEST_CASE("N5: numbers of databases are skipped, also if only lost members had heard of the first one") {
  Alone one;
  one.go_on();
  CHECK(one.number("databases/next") > 10);
}

TEST_CASE("N5: a new column is none that rows may have a value for already") {
  Alone one;
  StoredTable table{.id = 5, .name = "t", .sql = "CREATE TABLE t (a)"};
  table.columns.resize(1);
  table.next_column_id = 3;
  one.group.put(other_database + "schema/table/5", codec::encode(table));
  one.go_on();
  const auto known = codec::decode<StoredTable>(one.group.get(other_database + "schema/table/5")[0].value);
  REQUIRE(known);
  CHECK(known->next_column_id > table.next_column_id + 4);
  CHECK(known->next_column_id < table.next_column_id + 16);
  CHECK(known->sql == table.sql);
  CHECK(known->columns.size() == 1);
}

TEST_CASE("N5: no id is given before each store has told which it holds; all else goes on") {
  Alone one;
  one.group.put(proto::schema_head_key, codec::encode(head_at(7, 20)));
  one.group.put("schema/table/5", codec::encode(StoredTable{.id = 5, .name = "s", .sql = {}, .autoincrement = true}));
  one.go_on();
  for (uint64_t store = 1; store <= 2; ++store) {
    one.come(store);
    CHECK(one.tell(store, {.range = RangeId{store}}));
  }
  CHECK(one.take(proto::last_range_key, "200000").code == Code::try_again);
  one.group.run(6s);
  const Error refusal = one.take(proto::last_range_key, "200000");
  CHECK(refusal.code == Code::unavailable);
  CHECK(refusal.message == "the oracle was recovered, and gives no new ids before node 3 at node:3 has told which it holds");
  CHECK(refusal.hint == "start it; if it is lost, write it off: ddb-split drain 3, then ddb-split forget 3");
  proto::SchemaHead next = one.head();
  next.next_id += 1;
  CHECK(one.take(proto::schema_head_key, codec::encode(next)).code == Code::unavailable);
  CHECK(one.take(other_database + proto::schema_head_key, codec::encode(next)).code == Code::unavailable);
  CHECK(one.take("databases/next", codec::encode(uint64_t{9})).code == Code::unavailable);
  CHECK(one.take(proto::recovered_key(RangeId{1}), "order").code == Code::unavailable);
  CHECK(one.take("rowid/5", codec::encode(uint64_t{900'000})).code == Code::unavailable);
  // A change of the schema that takes none, numbers of plain rows, settings.
  next.next_id -= 1;
  next.committing.clear();
  one.group.put(proto::schema_head_key, codec::encode(next));
  one.group.put("rowid/6", codec::encode(uint64_t{33}));
  one.group.put("config/replicas", "3");

  one.come(3);
  CHECK(one.take(proto::last_range_key, "200000").hint == "end it, and start it with the program of this release");
  CHECK(one.tell(3, {.range = RangeId{900'000}, .objects = {70'000, (uint64_t{5} << 32) + 1}, .rows = {{5, 2'000'000}}}));
  CHECK(one.group.get(proto::awaited_key).empty());
  CHECK(std::stoull(one.group.get(proto::last_range_key)[0].value) > 900'000 + 1000);
  CHECK(one.head().next_id > 70'000 + 4096);
  CHECK(one.head().level.number == 3);
  CHECK(one.number("databases/next") > 5);
  CHECK(one.number("rowid/5") > 2'000'000 + 65'536);
  one.group.put(proto::last_range_key, "2000000");
  CHECK_FALSE(one.tell(3, {}));
  CHECK(one.group.get(proto::told_prefix, prefix_end(proto::told_prefix)).empty());
}

TEST_CASE("N5: who is written off is not waited for") {
  Alone one;
  one.go_on();
  for (uint64_t store = 1; store <= 2; ++store) {
    one.come(store);
    CHECK(one.tell(store, {}));
  }
  one.group.run(6s);
  CHECK(one.take(proto::last_range_key, "9").code == Code::unavailable);
  one.group.put(proto::written_off_key(StoreId{3}), "node 3");
  one.group.put(proto::last_range_key, "200000");
}

TEST_CASE("N5: numbers go on above the largest block that may have been leased, in step, and before the end") {
  Alone one;
  const auto column = [](std::string name, std::string value) {
    return StoredTable::Column{.id = 0, .name = std::move(name), .type = {}, .default_sql = std::move(value), .missing = {}};
  };
  const std::vector<StoredTable::Column> tens{column("last_value", ""), column("start_value", "7"), column("increment_by", "10")};
  const std::vector<StoredTable::Column> few{column("min_value", "1"), column("max_value", "100")};
  one.group.put("schema/table/1",
                codec::encode(StoredTable{.id = 1, .name = "tens", .sql = {}, .columns = tens, .autoincrement = true}));
  one.group.put("schema/table/2",
                codec::encode(StoredTable{.id = 2, .name = "few", .sql = {}, .columns = few, .autoincrement = true}));
  for (const uint64_t id : {3, 4})
    one.group.put("schema/table/" + std::to_string(id), codec::encode(StoredTable{.id = id, .name = "rows", .sql = {}}));
  one.group.put("rowid/2", codec::encode(uint64_t{40}));
  one.group.put("rowid/3", codec::encode(uint64_t{65}));
  one.go_on();
  CHECK(one.number("rowid/1") > 655'360);
  CHECK(one.number("rowid/1") % 10 == 7);
  CHECK(one.number("rowid/2") > 40);
  CHECK(one.number("rowid/2") < 60);
  CHECK(one.number("rowid/3") > 65 + 65'536);
  CHECK(one.group.get("rowid/4").empty());
  CHECK(one.tell(1, {.rows = {{4, 50}, {99, 7}}}));
  CHECK(one.number("rowid/4") == 51);
  CHECK(one.number("rowid/99") == 8);  // N7: the table may come back with the copy of the schema
}

TEST_CASE("N5: decisions about ranges without a quorum go on above those that are lost") {
  Alone one;
  const proto::GoAlone order{RangeId{4}, {}, {}, ReplicaId{5'000'000}, 5'000'000, 0, 6'000'000, {}};
  one.group.put(proto::recovered_key(RangeId{4}), codec::encode(order));
  one.go_on();
  const auto floor = [&] { return *codec::decode<proto::GoAlone>(one.group.get(proto::recovered_key({}))[0].value); };
  CHECK(floor().as > ReplicaId{10'000'000});
  CHECK(floor().conf > 10'000'000);
  CHECK(floor().split > 10'000'000);
  constexpr uint64_t most = uint64_t{1} << 50;
  CHECK(one.tell(1, {.replica = ReplicaId{most}, .conf = most + 1, .split = most + 2}));
  CHECK(floor().as == ReplicaId{most});
  CHECK(floor().conf == most + 1);
  CHECK(floor().split == most + 2);
}

TEST_CASE("N6: stores tell who was written off before they have a lease, and he gets none, nor is he let in") {
  Alone one;
  one.go_on();
  for (uint64_t store = 1; store <= 3; ++store) one.come(store);
  const auto asked = one.group.ask<Error>(proto::StoreHeartbeatRequest{StoreId{3}, Incarnation{2}});
  CHECK(asked.code == Code::unavailable);
  CHECK(asked.detail == proto::awaited_key);
  CHECK(one.tell(3, {}));
  CHECK(one.lease(3) == Code::unavailable);  // the others may know better
  CHECK(one.tell(1, {.written_off = {StoreId{3}, StoreId{99}}}));
  CHECK(one.lease(3) == Code::refused);
  CHECK(one.group.refusal(proto::RegisterStoreRequest{StoreId{3}, Incarnation{3}, "node:3", {}, 88, 3, {23}}) == Code::refused);
  CHECK(one.group.refusal(proto::RegisterStoreRequest{StoreId{99}, Incarnation{3}, "node:99", {}, lost_cluster, 3, {}}) ==
        Code::refused);
  CHECK(one.group.get(proto::node_prefix + proto::meta_id(3)).empty());
  CHECK(one.lease(1) == Code::unavailable);
  CHECK(one.tell(2, {}));
  one.group.ask<env::MetaRange>(proto::StoreHeartbeatRequest{StoreId{1}, Incarnation{2}});
}

TEST_CASE("N6: who does not come is not waited for for long") {
  Alone one;
  one.go_on();
  one.come(1);
  CHECK(one.lease(1) == Code::unavailable);
  one.group.run(6s);
  const auto orders = one.group.ask<env::MetaRange>(proto::StoreHeartbeatRequest{StoreId{1}, Incarnation{2}});
  CHECK(orders.entries.at(0).key == proto::awaited_key);
}

TEST_CASE("N5: what a sequence has given is noted at the stores: it goes on right above that, however much it is") {
  Alone one;
  StoredTable table{.id = 5, .version = 1, .name = "s", .sql = ""};
  table.autoincrement = true;
  for (const uint64_t id : {5, 6}) {
    table.id = id;
    one.group.put("schema/table/" + std::to_string(id), codec::encode(table));
    one.group.put("rowid/" + std::to_string(id), codec::encode(uint64_t{33}));
  }
  one.go_on();
  for (uint64_t store = 1; store <= 3; ++store) one.come(store);
  CHECK(one.tell(1, {.rows = {{5, 7}}, .numbers = {{5, 90'000'001}, {6, 40}, {7, 3}}}));
  CHECK(one.number("rowid/5") == 90'000'001);
  CHECK(one.number("rowid/6") > 40);
  CHECK(one.tell(2, {.numbers = {{5, 80'000'001}}}));
  CHECK(one.tell(3, {.rows = {{5, 95'000'000}}, .numbers = {{5, 95'000'101}}}));
  CHECK(one.number("rowid/5") == 95'000'101);
  CHECK(one.number("rowid/7") == 3);
}

namespace {

/// Store 4 joined as node 4 while the member that goes on was away.
proto::RegisterStoreRequest newcomer(uint64_t incarnation) {
  return {StoreId{4}, Incarnation{incarnation}, "node:4", {}, lost_cluster, incarnation, {}, proto::program_level};
}

void introduce(Alone& one) {
  one.group.put(proto::node_prefix + proto::meta_id(4), codec::encode(proto::NodeInfo{NodeId{4}, StoreId{4}, {}, "node:4", {}}));
}

}  // namespace

TEST_CASE("N5: a node that only the lost members knew says who it is, stays that, and tells what it holds") {
  Alone one{proto::program_level};
  one.go_on();
  for (uint64_t store = 1; store <= 3; ++store) {
    one.come(store);
    CHECK(one.tell(store, {}));
  }
  CHECK(one.group.get(proto::awaited_key).empty());
  const auto refused = one.group.ask<Error>(newcomer(5));
  CHECK(refused.code == Code::refused);
  CHECK(refused.detail == proto::node_prefix);
  introduce(one);
  CHECK(one.group.ask<proto::RegisterStoreReply>(newcomer(5)).node == NodeId{4});
  CHECK(one.take(proto::last_range_key, "200000").code == Code::try_again);
  CHECK(one.tell(4, {.range = RangeId{900'000}}));
  CHECK(std::stoull(one.group.get(proto::last_range_key)[0].value) > 900'000);
  CHECK(one.group.get(proto::awaited_key).empty());
  // From then on it is a node like any other.
  CHECK(one.group.ask<proto::RegisterStoreReply>(newcomer(6)).node == NodeId{4});
  CHECK(one.group.get(proto::awaited_key).empty());
  CHECK(one.group.refusal(newcomer(4)) == Code::refused);
}

TEST_CASE("N5: before the cluster is upgraded it is refused, and the message says what to do") {
  Alone one;
  one.go_on();
  introduce(one);
  const auto refused = one.group.ask<Error>(newcomer(5));
  CHECK(refused.detail.empty());
  CHECK(refused.hint == "run ddb-oracle upgrade, and start the node again");
}

TEST_CASE("N5: nodes that others share ranges with are awaited, and can be written off; no new one gets their ids") {
  Alone one{proto::program_level};
  one.go_on();
  for (uint64_t store = 1; store <= 3; ++store) one.come(store);
  CHECK(one.tell(
      1, {.peers = {{StoreId{2}, NodeId{2}}, {StoreId{4}, NodeId{4}}, {StoreId{5}, NodeId{5}}, {StoreId{6}, NodeId{6}}}}));
  CHECK(one.tell(2, {.written_off = {StoreId{5}, StoreId{6}}}));
  CHECK(one.tell(3, {.peers = {{StoreId{5}, NodeId{5}}}}));
  for (const uint64_t gone : {5, 6}) CHECK(one.group.get(proto::node_prefix + proto::meta_id(gone)).empty());
  one.group.run(6s);
  CHECK(one.take(proto::last_range_key, "200000").message ==
        "the oracle was recovered, and gives no new ids before node 4 has told which it holds");
  const proto::RegisterStoreRequest fresh{StoreId{7}, Incarnation{1}, "node:7", {}, 0, 7, {}, proto::program_level};
  CHECK(one.group.ask<proto::RegisterStoreReply>(fresh).node > NodeId{6});
  CHECK(one.group.ask<proto::RegisterStoreReply>(newcomer(5)).node == NodeId{4});
  CHECK(one.tell(4, {}));
  one.group.put(proto::last_range_key, "300000");
}

TEST_CASE("an oracle that has lost nobody gives ids as ever, and hears nothing of them") {
  Alone one;
  one.group.put(proto::last_range_key, "2");
  CHECK_FALSE(one.tell(1, {.range = RangeId{500}, .written_off = {StoreId{2}}}));
  CHECK(one.group.get(proto::last_range_key)[0].value == "2");
  CHECK(one.group.get(proto::written_off_key(StoreId{2})).empty());
}
