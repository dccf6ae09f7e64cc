#include "oracle/staging.hpp"

#include "fake_group.hpp"
#include "oracle/succession.hpp"
#include "proto/permission.hpp"
#include "proto/schema_head.hpp"

namespace ddb::oracle {

namespace {

/// Three pages are staged, each with one key and the compare that this key does not exist.
struct ThreePages {
  ThreePages() {
    for (uint64_t page = 0; page < 3; ++page) {
      const Bytes key = "k/" + std::to_string(page);
      group.ask<env::MetaTxnResult>(proto::MetaStageRequest{lease, page, {{{key, {}}}, {{key, "staged", {}, {}}}}});
    }
  }

  bool has_pages() {
    return std::ranges::any_of(std::array{staged_compare_rows, staged_op_rows, applying_key}, [&](BytesView rows) {
      return group.host().rows.cursor(env::Table::range, prefix_end(rows))->seek(rows);
    });
  }

  FakeGroup group{{}, proto::level_of_staged_txns};
  const LeaseId lease = group.ask<proto::LeaseReply>(proto::LeaseGrantRequest{1000}).lease;
  const proto::MetaStageRequest commit{lease, 3, {{}, {}, 77}, true};
};

TEST_CASE_FIXTURE(ThreePages, "staging: nobody sees the pages of a killed client, and they go with its lease (O4)") {
  CHECK(group.get("k/", "k0").empty());
  CHECK(has_pages());
  group.run(std::chrono::seconds{2});
  CHECK(!has_pages());
  CHECK(group.refusal(commit) == Code::not_found);
  CHECK(group.get("k/", "k0").empty());
}

TEST_CASE_FIXTURE(ThreePages, "staging: compares count at the commit (O4)") {
  group.put("k/2", "other");
  CHECK(!group.ask<env::MetaTxnResult>(commit).succeeded);
  CHECK(group.get("k/", "k0").size() == 1);
  CHECK(!has_pages());
}

TEST_CASE_FIXTURE(ThreePages, "staging: the next leader finishes a commit, and nobody sees a part (O4)") {
  const auto waits = [&](replica::RequestToken token) {
    return std::get<Error>(group.answers(token).at(0)).code == Code::try_again;
  };
  const proto::MetaTxnRequest rival{{{"k/2", {}}}, {{"k/2", "other", {}, {}}}, 78};
  group.send(commit);
  const auto behind_commit = group.send(rival);
  group.send(proto::LeaseRevokeRequest{lease});
  group.commit(4);
  REQUIRE(read_entries(group.host().rows, "k/", "k0")->size() == 1);
  CHECK(waits(behind_commit));
  CHECK(waits(group.send(proto::TimestampRequest{.wants_revision = true})));
  CHECK(std::holds_alternative<proto::TimestampReply>(group.answers(group.send(proto::TimestampRequest{})).at(0)));

  group.catch_up(1);
  group.flush(1);
  group.restart(1);
  group.elect(1);
  CHECK(waits(group.send(proto::MetaRangeRequest{"k/", "k0"})));
  group.run(std::chrono::milliseconds{100});
  CHECK(group.get("k/", "k0").size() == 3);
  CHECK(!has_pages());
  CHECK(group.ask<env::MetaTxnResult>(commit).succeeded);
  CHECK(!group.ask<env::MetaTxnResult>(rival).succeeded);
  group.catch_up(2);
  CHECK(group.members[2].machine->hash() == group.machine().hash());
}

TEST_CASE_FIXTURE(ThreePages, "staging: a recovery skips ids beyond those of a half-applied transaction (O4, N5)") {
  const env::MetaOp head{proto::schema_head_key, codec::encode(proto::SchemaHead{7, 1'000'000}), {}, {}};
  group.ask<env::MetaTxnResult>(proto::MetaStageRequest{lease, 3, {{}, {head}}});
  group.send(proto::MetaStageRequest{lease, 4, {}, true});
  group.commit(2);
  env::State& state = group.host().rows;
  env::WriteBatch out;
  succeed(state, {88, group.host().wall}, StoreId{11}, ReplicaId{1004}, out);
  state.apply(out);
  CHECK(!has_pages());
  CHECK(codec::decode<proto::SchemaHead>(read_entry(state, head.key)->value)->next_id > 1'000'000);
  CHECK(!state.cursor(env::Table::txn)->seek({}));
}

TEST_CASE_FIXTURE(ThreePages, "staging: a page is checked as a transaction is (O4, UP1)") {
  CHECK(group.refusal(proto::MetaStageRequest{lease, 4, {}, true}) == Code::usage);
  CHECK(group.refusal(proto::MetaStageRequest{lease, 3, {{}, {{"k", "v", {}, lease}}}}) == Code::usage);
  CHECK(group.refusal(proto::MetaStageRequest{lease, 3, {{}, {{"", "v", {}, {}}}}}) == Code::usage);
  CHECK(FakeGroup{{}, proto::level_of_staged_txns - 1}.refusal(commit) == Code::refused);
  proto::ClientRequest setting;
  setting.range = proto::oracle_range;
  setting.body =
      codec::encode(proto::OracleRequest{proto::MetaStageRequest{lease, 3, {{}, {{proto::config_replicas, "1", {}, {}}}}}});
  CHECK(to_string(proto::rank_for(proto::Asked::oracle, setting)) == "operator");
}

}  // namespace

}  // namespace ddb::oracle
