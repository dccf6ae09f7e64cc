#include "oracle/given_ids.hpp"

#include <algorithm>
#include <charconv>
#include <map>

#include "base/assert.hpp"
#include "base/field_list.hpp"
#include "base/rule.hpp"
#include "codec/item.hpp"
#include "oracle/metadata.hpp"
#include "proto/meta_list.hpp"
#include "proto/recovery.hpp"

namespace ddb::oracle {

namespace {

using env::MetaEntry;
using env::MetaOp;
using proto::AwaitedStores;
using proto::HeldIds;

// More than anybody takes at once: what nobody can hold, because whoever had reserved it is gone.
constexpr uint64_t range_ids_spare = 100'000;
constexpr uint64_t databases_spare = 100;
constexpr uint64_t versions_spare = 1'000'000'000;  // of ranges' replicas and keys, which go on in leaps of a million
constexpr uint64_t numbers_spare_max = 1 << 16;     // steps of a sequence: the largest block of sql/numbering/row_ids.hpp

constexpr const char* next_database_key = "databases/next";
constexpr const char* tables_prefix = "schema/table/";
constexpr const char* numbers_prefix = "rowid/";
constexpr size_t next_column_position = 5, autoincrement_position = 11;  // in sql::Table

/// What is to be written, if nothing of it has changed meanwhile.
struct IdChanges {
  std::vector<env::MetaCompare> compares;
  std::vector<MetaOp> ops;

  void put(const std::optional<MetaEntry>& before, Bytes key, Bytes value) {
    compares.push_back({key, before ? before->mod_revision : Revision{}});
    ops.push_back({.key = std::move(key), .value = std::move(value), .end = {}, .lease = {}});
  }
  void erase(Bytes key) { ops.push_back({.key = std::move(key), .value = std::nullopt, .end = {}, .lease = {}}); }
};

uint64_t number_in(BytesView text, uint64_t otherwise = 0) {
  std::from_chars(text.data(), text.data() + text.size(), otherwise);
  return otherwise;
}

/// Calls `visit(entry)` for all that begin so. What it writes is not seen.
template <class Visit>
void each_entry(env::State& state, const Bytes& prefix, const Visit& visit) {
  std::vector<Bytes> keys;
  const auto cursor = state.cursor(env::Table::data, prefix_end(prefix));
  for (bool on = cursor->seek(prefix); on; on = cursor->next()) keys.emplace_back(cursor->key());
  for (const Bytes& key : keys) visit(*read_entry(state, key));
}

Bytes prefix_of_database(uint64_t database) { return database == 0 ? Bytes{} : "database/" + proto::meta_id(database) + "/"; }

// --- One number of an encoded struct, in place: all else stays as it is, fields of a later release included.

struct NumberPlace {
  size_t start = 0;
  size_t end = 0;
  uint64_t value = 0;
};

std::optional<NumberPlace> place_of(BytesView encoded, size_t position) {
  codec::ItemReader reader{encoded};
  const codec::Item header = reader.next();
  if (header.type != codec::Unpacker::Type::array || position >= header.number) return std::nullopt;
  for (uint64_t items = position; items > 0 && reader.ok(); --items) {
    const codec::Item item = reader.next();
    if (item.holds_items()) items += item.number;
  }
  const size_t start = reader.at();
  const codec::Item item = reader.next();
  const bool is_number = item.type == codec::Unpacker::Type::integer || item.type == codec::Unpacker::Type::boolean;
  return reader.ok() && is_number && !item.negative ? std::optional{NumberPlace{start, reader.at(), item.number}} : std::nullopt;
}

uint64_t number_at(BytesView encoded, size_t position) { return place_of(encoded, position).value_or(NumberPlace{}).value; }

Bytes with_number(BytesView encoded, size_t position, uint64_t value) {
  const auto place = place_of(encoded, position);
  if (!place) return Bytes{encoded};
  Bytes out{encoded.substr(0, place->start)};
  codec::Packer{out}.u64(value);
  return out.append(encoded.substr(place->end));
}

// --- Heads of schemas.

constexpr size_t version_position = 0, next_id_position = 1;
static_assert(proto::schema_head_list[next_id_position].name == "next_id");

/// The main schema may be there though nobody here has heard of it.
Bytes head_of(const std::optional<MetaEntry>& entry) { return entry ? entry->value : codec::encode(proto::SchemaHead{}); }

void skip_objects(env::State& state, const Bytes& database, IdChanges& out) {
  const auto entry = read_entry(state, database + proto::schema_head_key);
  if (!entry && !database.empty()) return;  // it is being dropped
  Bytes head = head_of(entry);
  const Bytes doubt = database + proto::schema_doubt_key;  // N7
  if (!read_entry(state, doubt)) out.put({}, doubt, codec::encode(number_at(head, version_position)));
  for (size_t i = 0; i < proto::schema_head_list.size(); ++i) {
    const uint64_t skipped = proto::schema_head_list[i].skipped;
    if (skipped != 0) head = with_number(head, i, number_at(head, i) + skipped);
  }
  out.put(entry, database + proto::schema_head_key, std::move(head));
}

void raise_objects(env::State& state, uint64_t highest, IdChanges& out) {
  const Bytes key = prefix_of_database(highest >> proto::object_ids_log2) + proto::schema_head_key;
  const auto entry = read_entry(state, key);
  const Bytes head = head_of(entry);
  const uint64_t next = highest + 1 + proto::object_ids_spare;
  if ((entry || highest >> proto::object_ids_log2 == 0) && number_at(head, next_id_position) < next)
    out.put(entry, key, with_number(head, next_id_position, next));
}

// --- Numbers of rows and sequences.

/// Rows may have values in columns that nobody here has heard of: a new column must not show them.
void skip_columns(env::State& state, const Bytes& database, IdChanges& out) {
  each_entry(state, database + tables_prefix, [&](const MetaEntry& table) {
    const uint64_t next = number_at(table.value, next_column_position);
    out.put(table, table.key, with_number(table.value, next_column_position, next + proto::column_ids_spare));
  });
}

/// What sql::Table begins with, as far as it says how a sequence counts (sql/numbering/sequence.hpp). For reading alone.
struct SequenceColumn {
  uint32_t id = 0;
  std::string name, type;
  uint8_t affinity = 0, collation = 0;
  bool not_null = false;
  std::string default_sql;
  static constexpr auto fields() {
    return FieldList<&SequenceColumn::id, &SequenceColumn::name, &SequenceColumn::type, &SequenceColumn::affinity,
                     &SequenceColumn::collation, &SequenceColumn::not_null, &SequenceColumn::default_sql>{};
  }
};
struct SequenceTable {
  uint64_t id = 0, version = 0;
  std::string name, sql;
  std::vector<SequenceColumn> columns;
  static constexpr auto fields() {
    return FieldList<&SequenceTable::id, &SequenceTable::version, &SequenceTable::name, &SequenceTable::sql,
                     &SequenceTable::columns>{};
  }
};

struct Counting {
  uint64_t first = 1, step = 1, last = (uint64_t{1} << 63) - 1;

  /// Where numbers go on whose next one may have been forgotten to be higher: in step, and before the end.
  uint64_t beyond(uint64_t next) const {
    const uint64_t left = (std::max(last, next) - next) / step;
    return next + (std::min(numbers_spare_max, left / 8 + 1) + 1) * step;
  }
};

Counting counting_of(BytesView table) {
  Counting out;
  const auto known = codec::decode<SequenceTable>(table);
  if (!known) return out;
  int64_t start = 1, least = 1, most = INT64_MAX;
  for (const auto& column : known->columns) {
    const auto read = [&](std::string_view name, auto& value) {
      if (column.name == name)
        std::from_chars(column.default_sql.data(), column.default_sql.data() + column.default_sql.size(), value);
    };
    read("start_value", start);
    read("increment_by", out.step);
    read("min_value", least);
    read("max_value", most);
  }
  const auto number = [&](int64_t value) { return static_cast<uint64_t>(value) - static_cast<uint64_t>(least) + 1; };
  out.first = number(start);
  out.last = std::min(number(most), out.last);
  out.step = std::max<uint64_t>(out.step, 1);
  return out;
}

bool never_repeats(const std::optional<MetaEntry>& table) {
  return table && number_at(table->value, autoincrement_position) != 0;
}

void skip_numbers(env::State& state, const Bytes& database, IdChanges& out) {
  each_entry(state, database + tables_prefix, [&](const MetaEntry& table) {
    const bool counts = never_repeats(table);
    const Counting counting = counts ? counting_of(table.value) : Counting{};
    const Bytes key = database + numbers_prefix + table.key.substr(database.size() + BytesView{tables_prefix}.size());
    const auto mark = read_entry(state, key);
    const auto next = mark ? codec::decode<uint64_t>(mark->value) : Result<uint64_t>{counting.first};
    if (next && (mark || counts)) out.put(mark, key, codec::encode(counting.beyond(*next)));
  });
}

/// Above the highest row, and above all that a sequence may have given.
void raise_numbers(env::State& state, const HeldIds& held, IdChanges& out) {
  struct Highest {
    uint64_t row = 0;
    uint64_t noted = 0;  // exact, and in step; zero: an earlier release has given them, and noted none
  };
  std::map<uint64_t, Highest> tables;
  for (const auto& [table, row] : held.rows) tables[table].row = row;
  for (const auto& [table, next] : held.numbers) tables[table].noted = next;
  for (const auto& [table, highest] : tables) {
    const Bytes database = prefix_of_database(table >> proto::object_ids_log2);
    const auto known = read_entry(state, database + tables_prefix + std::to_string(table));
    const Bytes key = database + numbers_prefix + std::to_string(table);
    const auto mark = read_entry(state, key);
    const auto next = mark ? codec::decode<uint64_t>(mark->value) : Result<uint64_t>{1};
    const bool may_be_higher = highest.noted == 0 && never_repeats(known);
    const uint64_t wanted = std::max(may_be_higher ? Counting{}.beyond(highest.row + 1) : highest.row + 1, highest.noted);
    // N7: a table that is unknown here may come back with the nodes' copy of the schema.
    const bool may_exist = known || read_entry(state, database + proto::schema_doubt_key);
    if (may_exist && next && *next < std::max(highest.row + 1, highest.noted)) out.put(mark, key, codec::encode(wanted));
  }
}

// --- Ranges and databases.

void raise_ranges(env::State& state, uint64_t last, IdChanges& out) {
  const auto entry = read_entry(state, proto::last_range_key);
  if (number_in(entry ? entry->value : "1") < last) out.put(entry, proto::last_range_key, std::to_string(last));
}

void raise_databases(env::State& state, uint64_t next, IdChanges& out) {
  const auto entry = read_entry(state, next_database_key);
  const auto known = entry ? codec::decode<uint64_t>(entry->value) : Result<uint64_t>{1};
  if (known && *known < next) out.put(entry, next_database_key, codec::encode(next));
}

/// Later decisions about ranges without a quorum take higher versions and ids than stand here (policy/recovery.cpp).
void raise_replicas(env::State& state, const proto::GoAlone& floor, IdChanges& out) {
  const Bytes key = proto::recovered_key({});
  const auto entry = read_entry(state, key);
  const auto known = entry ? codec::decode<proto::GoAlone>(entry->value).value_or(proto::GoAlone{}) : proto::GoAlone{};
  proto::GoAlone raised = known;
  raised.as = std::max(raised.as, floor.as);
  raised.conf = std::max(raised.conf, floor.conf);
  raised.split = std::max(raised.split, floor.split);
  if (raised != known) out.put(entry, key, codec::encode(raised));
}

proto::GoAlone highest_replicas(env::State& state) {
  proto::GoAlone highest;
  const auto note = [&](ReplicaId id, uint64_t conf, uint64_t split) {
    highest.as = std::max(highest.as, id);
    highest.conf = std::max(highest.conf, conf);
    highest.split = std::max(highest.split, split);
  };
  each_entry(state, proto::range_prefix, [&](const MetaEntry& entry) {
    const auto info = codec::decode<proto::RangeInfo>(entry.value);
    if (info) note(info->descriptor.next_replica, info->descriptor.epoch.conf, info->descriptor.epoch.split);
  });
  each_entry(state, proto::recovered_prefix, [&](const MetaEntry& entry) {
    const auto order = codec::decode<proto::GoAlone>(entry.value);
    if (order) note(order->as, order->conf, order->split);
  });
  return highest;
}

/// N6: as ddb-split forget does it.
void write_off(env::State& state, StoreId store, IdChanges& out) {
  if (read_entry(state, proto::written_off_key(store)) || !DDB_KEEPS("N6")) return;
  const auto row = get_row<StoreRow>(state, env::Table::range, row_key(store_rows, store.value));
  const proto::NodeInfo info = row ? row->info : find_node(state, store).value_or(proto::NodeInfo{{}, store, {}, {}, {}});
  out.put({}, proto::written_off_key(store), codec::encode(info));
  if (!info.node) return;
  for (const std::string prefix : {proto::node_prefix, "drained/"}) out.erase(prefix + proto::meta_id(info.node.value));
}

/// Stores that joined while this member was away: they have ids, too, and people have to see them, or could not write them off.
void learn_peers(env::State& state, const HeldIds& held, AwaitedStores& awaited, IdChanges& out) {
  for (const auto& [store, node] : held.peers) {
    const bool is_known = state.get(env::Table::range, row_key(store_rows, store.value)) || find_node(state, store) ||
                          read_entry(state, proto::written_off_key(store)) ||
                          std::ranges::find(held.written_off, store) != held.written_off.end();
    const Bytes key = proto::node_prefix + proto::meta_id(node.value);
    if (is_known || !node || read_entry(state, key)) continue;
    const proto::NodeInfo info{node, store, {}, {}, {}};
    awaited.stores.push_back(info);
    out.put({}, key, codec::encode(info));
  }
}

}  // namespace

std::optional<proto::NodeInfo> find_node(env::State& state, StoreId store) {
  std::optional<proto::NodeInfo> found;
  each_entry(state, proto::node_prefix, [&](const MetaEntry& entry) {
    const auto info = codec::decode<proto::NodeInfo>(entry.value);
    if (info && info->store == store) found = *info;
  });
  return found;
}

MetaOp await(env::State& state, const proto::NodeInfo& store) {
  auto awaited = awaited_stores(state).value_or(AwaitedStores{{}, true});
  if (std::ranges::find(awaited.stores, store.store, &proto::NodeInfo::store) == awaited.stores.end())
    awaited.stores.push_back(store);
  return {.key = proto::awaited_key, .value = codec::encode(awaited), .end = {}, .lease = {}};
}

std::vector<MetaOp> skip_ids(env::State& state, std::vector<proto::NodeInfo> stores) {
  IdChanges out;
  const auto last_range = read_entry(state, proto::last_range_key);
  raise_ranges(state, number_in(last_range ? last_range->value : "1") + range_ids_spare, out);
  const auto next = read_entry(state, next_database_key);
  raise_databases(state, (next ? codec::decode<uint64_t>(next->value).value_or(1) : 1) + databases_spare, out);
  for (const Bytes& database : databases(state)) {
    skip_objects(state, database, out);
    skip_columns(state, database, out);
    skip_numbers(state, database, out);
  }
  proto::GoAlone floor = highest_replicas(state);
  floor.as = floor.as.plus(versions_spare);
  floor.conf += versions_spare;
  floor.split += versions_spare;
  raise_replicas(state, floor, out);
  out.put({}, proto::awaited_key, codec::encode(AwaitedStores{std::move(stores), false}));
  return std::move(out.ops);
}

std::optional<AwaitedStores> awaited_stores(env::State& state) {
  const auto entry = read_entry(state, proto::awaited_key);
  if (!entry) return std::nullopt;
  auto awaited = codec::decode<AwaitedStores>(entry->value);
  DDB_ASSERT(awaited);
  std::erase_if(awaited->stores,
                [&](const proto::NodeInfo& store) { return read_entry(state, proto::written_off_key(store.store)).has_value(); });
  return awaited->over() ? std::nullopt : std::optional{*std::move(awaited)};
}

bool takes_ids(env::State& state, const proto::MetaTxnRequest& txn) {
  return std::ranges::any_of(txn.ops, [&](const MetaOp& op) {
    const proto::MetaKey* key = op.value ? proto::find_meta_key(op.key) : nullptr;
    if (key == nullptr || key->gives == proto::Gives::nothing) return false;
    if (key->gives == proto::Gives::objects)
      return number_at(*op.value, next_id_position) > number_at(head_of(read_entry(state, op.key)), next_id_position);
    // A row's number that is given again meets the row, and is drawn anew.
    if (key->gives == proto::Gives::numbers) {
      const BytesView name = proto::key_in_database(op.key);
      const Bytes database{op.key, 0, op.key.size() - name.size()};
      return never_repeats(read_entry(state, database + tables_prefix + Bytes{name.substr(BytesView{numbers_prefix}.size())}));
    }
    return true;
  });
}

std::optional<StoreId> who_tells(const proto::MetaTxnRequest& txn) {
  const bool tells = txn.ops.size() == 1 && txn.ops[0].value && txn.ops[0].key.starts_with(proto::told_prefix);
  return tells ? std::optional{StoreId{number_in(BytesView{txn.ops[0].key}.substr(BytesView{proto::told_prefix}.size()))}}
               : std::nullopt;
}

proto::MetaTxnRequest learn(env::State& state, AwaitedStores awaited, StoreId store, const HeldIds& held) {
  IdChanges out;
  if (held.range) raise_ranges(state, held.range.value + range_ids_spare, out);
  // C5: the first range was made, once.
  if (held.range && !read_entry(state, proto::first_range_key))
    out.put({}, proto::first_range_key, codec::encode(proto::RangeDescriptor{RangeId{1}, {}, {}, {}, {}}));
  for (const uint64_t highest : held.objects) raise_objects(state, highest, out);
  const uint64_t database = held.objects.empty() ? 0 : held.objects.back() >> proto::object_ids_log2;
  if (database != 0) raise_databases(state, database + 1 + databases_spare, out);
  raise_numbers(state, held, out);
  raise_replicas(state, {{}, {}, {}, held.replica, held.conf, 0, held.split, {}}, out);
  for (const StoreId lost : held.written_off) write_off(state, lost, out);
  awaited.heard = true;
  std::erase_if(awaited.stores, [&](const proto::NodeInfo& one) {
    return one.store == store || std::ranges::find(held.written_off, one.store) != held.written_off.end();
  });
  learn_peers(state, held, awaited, out);
  out.put(read_entry(state, proto::awaited_key), proto::awaited_key, codec::encode(awaited));
  if (awaited.over()) out.ops.back().value.reset();
  return {std::move(out.compares), std::move(out.ops), 0};
}

}  // namespace ddb::oracle
