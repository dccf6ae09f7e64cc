#include "replica/held_ids.hpp"

#include <algorithm>
#include <map>

#include "base/assert.hpp"
#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "mvcc/key.hpp"
#include "replica/sealed.hpp"

namespace ddb::replica {

namespace {

/// Of keys of rows and of index entries.
struct Highest {
  std::map<uint64_t, uint64_t> objects;                      // by database
  std::map<uint64_t, uint64_t> rows;                         // by table
  std::map<uint64_t, uint64_t> numbers;                      // by table
  std::map<uint64_t, std::map<uint64_t, uint64_t>> members;  // as `rows`, by table and member of a group
};

void raise(std::map<uint64_t, uint64_t>& highest, uint64_t of, uint64_t to) {
  uint64_t& known = highest[of];
  known = std::max(known, to);
}

/// The number that `rest` begins with, above zero; cuts it off.
std::optional<uint64_t> take_number(BytesView& rest) {
  const auto part = codec::take_key_part(rest);
  const auto* number = part ? std::get_if<int64_t>(&*part) : nullptr;
  return number != nullptr && *number > 0 ? std::optional{static_cast<uint64_t>(*number)} : std::nullopt;
}

/// GR8: the same as note(), of a key in a group. Each tenant may have other members.
std::optional<BytesView> note_grouped(BytesView key, Highest& out) {
  const Bytes logical = codec::logical_key(key);
  BytesView rest = logical;
  const auto member = codec::take_logical_prefix(rest);
  if (!member) return std::nullopt;
  for (const uint64_t id : {member->group, member->table, member->index}) raise(out.objects, id >> proto::object_ids_log2, id);
  BytesView last = member->hash == 0 ? codec::skip_key_part(rest) : BytesView{};
  const BytesView prefix = key.substr(0, key.size() - rest.size());
  // A number alone, after the tenant or as the tenant, may be a rowid.
  if (!rest.empty()) last = rest;
  const uint64_t number = take_number(last).value_or(0);
  raise(out.members[member->table], member->index, last.empty() ? number : 0);
  return prefix;
}

/// Returns what all keys of the same kind begin with: the last of them has the highest number. Nullopt: it is nobody's.
std::optional<BytesView> note(BytesView key, Highest& out) {
  if (codec::is_stored_in_group(key)) return note_grouped(key, out);
  uint64_t table = 0, index = 0;
  BytesView rest = key;
  if (!codec::take_key_prefix(rest, table, index)) return std::nullopt;
  const auto taken = [&] { return key.substr(0, key.size() - rest.size()); };
  if (table != codec::system_table) {
    for (const uint64_t id : {table, index})
      if (id != 0) raise(out.objects, id >> proto::object_ids_log2, id);
    const BytesView prefix = taken();
    const auto number = index == 0 ? take_number(rest) : std::nullopt;
    if (number && rest.empty()) raise(out.rows, table, *number);
    return prefix;
  }
  const auto of = index == proto::given_numbers ? take_number(rest) : std::nullopt;
  const BytesView prefix = taken();
  if (!of) return prefix;
  raise(out.objects, *of >> proto::object_ids_log2, *of);
  if (const auto number = take_number(rest)) raise(out.numbers, *of, *number + 1);
  return prefix;
}

std::optional<Bytes> user_key(env::Table table, BytesView stored) {
  const auto version = table == env::Table::data ? mvcc::split_version_key(stored) : std::nullopt;
  auto key = mvcc::decode_key(version ? version->encoded : stored);
  return key ? std::optional{*std::move(key)} : std::nullopt;
}

/// Looks at the first and the last key of each kind.
void note_all(env::State& state, env::Table in, Highest& out) {
  const auto cursor = state.cursor(in), last = state.cursor(in);
  for (Bytes from; cursor->seek(from);) {
    const auto key = user_key(in, cursor->key());
    const auto prefix = key ? note(*key, out) : std::nullopt;
    if (!prefix) {
      from = Bytes{cursor->key()} + '\0';
      continue;
    }
    const Bytes next = prefix_end(*prefix);
    from = next.empty() ? mvcc::above_all_keys() : mvcc::encode_key(next);
    if (const auto highest = last->seek_before(from) ? user_key(in, last->key()) : std::nullopt) (void)note(*highest, out);
  }
}

void note_unapplied(const Replica& replica, proto::HeldIds& held, Highest& out) {
  const raft::Raft& raft = replica.raft();
  for (LogIndex at = raft.applied_index().next(); at <= raft.last().index; at = at.next()) {
    if (raft.entry(at).kind != proto::EntryKind::command) continue;
    const UnappliedIds coming = replica.coming(raft.entry(at).data);
    held.range = std::max(held.range, coming.range);
    for (const Bytes& key : coming.keys) (void)note(key, out);
  }
}

}  // namespace

std::set<StoreId> read_written_off(env::State& state) {
  const auto stored = state.get(env::Table::range, written_off_row);
  if (!stored) return {};
  const auto stores = open_record<std::vector<StoreId>>(written_off_row, *stored);
  return stores ? std::set(stores->begin(), stores->end()) : std::set<StoreId>{};  // with a damaged one the store does not start
}

env::WriteBatch note_written_off(const std::set<StoreId>& stores) {
  env::WriteBatch out;
  put_record(out, Bytes{written_off_row}, std::vector(stores.begin(), stores.end()));
  return out;
}

std::optional<proto::HeldIds> held_ids(const Replicas& replicas, env::State& state, StoreId self) {
  proto::HeldIds held;
  Highest highest;
  std::map<StoreId, NodeId> peers;
  const auto records = state.cursor(env::Table::range);
  for (bool on = records->seek(record_prefix); on && records->key().starts_with(record_prefix); on = records->next()) {
    const auto record = open_record<ReplicaRecord>(records->key(), records->value());
    DDB_ASSERT(record);
    const RangeId range = range_in_key(records->key()).value_or(RangeId{});
    // C5: somebody was about to found the first range, and may have crashed before he had it.
    const bool is_rumour = range == RangeId{1} && !record->descriptor.id && !record->tombstone;
    if (!is_rumour) held.range = std::max(held.range, range);
    held.replica = std::max(held.replica, record->tombstone);
  }
  for (const auto& [range, replica] : replicas) {
    if (replica->installing()) return std::nullopt;
    const auto& descriptor = replica->descriptor();
    if (replica->initialised()) held.range = std::max(held.range, range);
    held.replica = std::max({held.replica, replica->id(), descriptor.next_replica});
    held.conf = std::max(held.conf, descriptor.epoch.conf);
    held.split = std::max(held.split, descriptor.epoch.split);
    for (const auto& member : descriptor.replicas)
      if (member.store != self) peers.emplace(member.store, member.node);
    note_unapplied(*replica, held, highest);
  }
  for (const env::Table table : {env::Table::data, env::Table::lock}) note_all(state, table, highest);
  for (const auto& [database, id] : highest.objects) held.objects.push_back(id);
  for (const auto& [table, members] : highest.members)  // the rows have a lower id than their indexes
    if (const uint64_t number = members.begin()->second; number != 0) raise(highest.rows, table, number);
  held.rows.assign(highest.rows.begin(), highest.rows.end());
  held.numbers.assign(highest.numbers.begin(), highest.numbers.end());
  held.peers.assign(peers.begin(), peers.end());
  return held;
}

}  // namespace ddb::replica
