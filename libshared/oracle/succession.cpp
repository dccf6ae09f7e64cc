#include "oracle/succession.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "oracle/given_ids.hpp"
#include "oracle/members.hpp"
#include "oracle/metadata.hpp"
#include "oracle/staging.hpp"
#include "proto/recovery.hpp"

namespace ddb::oracle {

namespace {

/// Time runs by the clock on the wall, but for what that has leapt, and never more than a few seconds ahead.
constexpr uint64_t time_spare_ms = 60'000;
constexpr uint64_t numbers_spare = 1'000'000'000'000;  // of revisions and leases: more than any oracle gives
constexpr uint64_t nodes_spare = 100;                  // nodes that joined since keep their ids
constexpr uint64_t outcome_kept_ms = 300'000;          // as outcomes are remembered: time has leapt

/// Who has to tell what it holds before ids are given.
std::vector<proto::NodeInfo> stores_to_hear(env::State& state) {
  std::vector<proto::NodeInfo> stores;
  each_row<StoreRow>(state, store_rows, [&](uint64_t, const StoreRow& row) {
    if (!read_entry(state, proto::written_off_key(row.info.store))) stores.push_back(row.info);
  });
  std::ranges::sort(stores, {}, &proto::NodeInfo::node);
  return stores;
}

/// Whoever watches from before reads everything anew.
void forget_history(env::State& state, env::WriteBatch& out) {
  const auto cursor = state.cursor(env::Table::txn);
  for (bool on = cursor->seek({}); on; on = cursor->next()) out.erase(env::Table::txn, Bytes{cursor->key()});
}

/// O4. Pages that came after the succession would overwrite the ids that it skips.
void apply_committed_pages(env::State& state, Record& record) {
  while (is_applying_pages(state)) {
    env::WriteBatch page;
    record.revision = record.revision.next();
    write(state, take_page(state, page), record.revision, page);
    state.apply(page);
  }
}

}  // namespace

void succeed(env::State& state, const Succession& next, StoreId self, ReplicaId as, env::WriteBatch& out) {
  auto record = get_row<Record>(state, env::Table::range, record_key);
  auto members = get_row<Members>(state, env::Table::range, members_key);
  DDB_ASSERT(record && members);
  apply_committed_pages(state, *record);
  record->formers.push_back(std::exchange(record->cluster, next.cluster));
  record->mark = Timestamp::of(std::max(record->mark.millis(), next.wall_millis) + time_spare_ms, 0);
  record->keep_until = Timestamp::of(record->mark.millis() + outcome_kept_ms, 0);
  record->last_lease = LeaseId{record->last_lease.value + numbers_spare};
  record->last_node = record->last_node.plus(nodes_spare);
  record->compacted = Revision{record->revision.value + numbers_spare};
  record->revision = record->compacted.next();

  std::erase_if(members->list, [&](const Member& member) { return member.store != self; });
  DDB_ASSERT(members->list.size() == 1);
  members->list.front().id = as;
  members->list.front().leaving = false;
  put_row(out, env::Table::range, Bytes{members_key}, *members);

  forget_history(state, out);
  auto ops = skip_ids(state, stores_to_hear(state));
  ops.push_back({.key = proto::oracles_key, .value = addresses_of(members->list), .end = {}, .lease = {}});
  ops.push_back(
      {.key = proto::former_cluster_prefix + proto::meta_id(record->formers.back()), .value = "", .end = {}, .lease = {}});
  write(state, ops, record->revision, out);
  // This revision rewrites every table, so its one row of history might not fit a message of a snapshot.
  out.erase(env::Table::txn, history_key(record->revision));
  record->compacted = record->revision;
  put_row(out, env::Table::range, Bytes{record_key}, *record);
}

std::optional<uint64_t> successor_of(env::State& state, uint64_t former) {
  const auto record = get_row<Record>(state, env::Table::range, record_key);
  if (!record || std::ranges::find(record->formers, former) == record->formers.end()) return std::nullopt;
  return record->cluster;
}

}  // namespace ddb::oracle
