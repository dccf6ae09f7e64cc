// What the oracle keeps in its state, and under which keys. On disk: append fields only, never reuse a letter.
//
//   table  key                    value
//   range  "mr"                   Record
//   range  "mm"                   Members
//   range  "ms" + store id        StoreRow
//   range  "ml" + lease id        LeaseRow
//   range  "mk" + lease id + key  nothing: the key is under that lease
//   range  "mt" + request id      Remembered: what a transaction was answered
//   range  "mq" + number          Forgettable: the same in order of age
//   range  "mc" + lease id + page the compares of a staged page (staging.hpp)
//   range  "mo" + lease id + page its operations
//   range  "ma"                   Applying
//   data   key                    env::MetaEntry, its key left empty
//   txn    revision               Events
// Ids are 8 bytes, big-endian. Every value ends in the CRC32C of key and value, for LMDB has none.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/assert.hpp"
#include "base/field_list.hpp"
#include "codec/archive.hpp"
#include "env/meta.hpp"
#include "env/state.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::oracle {

struct Record {
  uint64_t cluster = 0;
  Timestamp mark;       // all timestamps given are below it (O1)
  Revision revision;    // of the last change
  Revision compacted;   // history up to here is gone
  LeaseId last_lease;
  NodeId last_node;
  uint64_t first_remembered = 0;  // numbers of the Forgettable rows: [first, next)
  uint64_t next_remembered = 0;
  uint64_t hash = 0;    // of everything ever written, in order: equal on all members at equal applied index
  Timestamp keep_until;  // time has leapt: until the mark is here, its distance says nothing about age
  std::vector<uint64_t> formers;  // clusters that this one goes on from: see oracle/succession.hpp
  uint32_t inherited_level = 0;   // see oracle/levels.hpp

  bool operator==(const Record&) const = default;
  static constexpr auto fields() {
    return FieldList<&Record::cluster, &Record::mark, &Record::revision, &Record::compacted, &Record::last_lease,
                     &Record::last_node, &Record::first_remembered, &Record::next_remembered, &Record::hash, &Record::keep_until,
                     &Record::formers, &Record::inherited_level>{};
  }
};

/// A member of the oracle, as the log knows it (Z1).
struct Member {
  ReplicaId id;  // zero: it is to be added to the group, which will number it
  StoreId store;
  Incarnation incarnation;  // zero: it has not registered yet
  std::string address;
  uint64_t boot = 0;
  bool leaving = false;  // goes as soon as the group is without it
  std::string locality{};

  bool operator==(const Member&) const = default;
  static constexpr auto fields() {
    return FieldList<&Member::id, &Member::store, &Member::incarnation, &Member::address, &Member::boot, &Member::leaving,
                     &Member::locality>{};
  }
};

struct Members {
  std::vector<Member> list;  // by id
  static constexpr auto fields() { return FieldList<&Members::list>{}; }
};

struct StoreRow {
  proto::NodeInfo info;
  uint64_t boot = 0;
  static constexpr auto fields() { return FieldList<&StoreRow::info, &StoreRow::boot>{}; }
};

struct LeaseRow {
  uint64_t ttl_ms = 0;
  static constexpr auto fields() { return FieldList<&LeaseRow::ttl_ms>{}; }
};

struct Remembered {
  Bytes reply;  // an OracleReply
  static constexpr auto fields() { return FieldList<&Remembered::reply>{}; }
};

struct Forgettable {
  uint64_t request_id = 0;
  Timestamp since;  // the mark at that time
  static constexpr auto fields() { return FieldList<&Forgettable::request_id, &Forgettable::since>{}; }
};

/// A staged transaction that is committed, and not yet applied in full.
struct Applying {
  LeaseId lease;
  uint64_t next_page = 0;
  uint64_t pages = 0;
  static constexpr auto fields() { return FieldList<&Applying::lease, &Applying::next_page, &Applying::pages>{}; }
};

struct Events {
  std::vector<env::MetaEvent> list;
  static constexpr auto fields() { return FieldList<&Events::list>{}; }
};

inline constexpr BytesView machine_rows = "m";
inline constexpr BytesView record_key = "mr";
inline constexpr BytesView members_key = "mm";
inline constexpr BytesView store_rows = "ms";
inline constexpr BytesView lease_rows = "ml";
inline constexpr BytesView lease_key_rows = "mk";
inline constexpr BytesView remembered_rows = "mt";
inline constexpr BytesView forgettable_rows = "mq";
inline constexpr BytesView staged_compare_rows = "mc";
inline constexpr BytesView staged_op_rows = "mo";
inline constexpr BytesView applying_key = "ma";

/// `prefix` + `id`, as 8 bytes that sort as the number does.
Bytes row_key(BytesView prefix, uint64_t id);
inline Bytes history_key(Revision revision) { return row_key({}, revision.value); }
/// The id at the end of a row_key().
uint64_t row_id(BytesView key);

Bytes seal(BytesView key, Bytes value);
/// nullopt: damaged.
std::optional<BytesView> unseal(BytesView key, BytesView sealed);

template <class T>
void put_row(env::WriteBatch& out, env::Table table, Bytes key, const T& row) {
  Bytes sealed = seal(key, codec::encode(row));
  out.put(table, std::move(key), std::move(sealed));
}

/// A damaged row stops the process, as a storage failure below State does: it is never served.
template <class T>
T open_row(BytesView key, BytesView sealed) {
  const auto bytes = unseal(key, sealed);
  DDB_ASSERT(bytes);
  auto row = codec::decode<T>(*bytes);
  DDB_ASSERT(row);
  return std::move(*row);
}

template <class T>
std::optional<T> get_row(env::State& state, env::Table table, BytesView key) {
  const auto sealed = state.get(table, key);
  if (!sealed) return std::nullopt;
  return open_row<T>(key, *sealed);
}

/// Calls `visit(id, row)` for each row under `prefix`, by id.
template <class T, class Visit>
void each_row(env::State& state, BytesView prefix, Visit visit) {
  const auto cursor = state.cursor(env::Table::range);
  for (bool on = cursor->seek(prefix); on && cursor->key().starts_with(prefix); on = cursor->next()) {
    visit(row_id(cursor->key()), open_row<T>(cursor->key(), cursor->value()));
  }
}

/// Chains `batch` to `hash`.
uint64_t chain_hash(uint64_t hash, const env::WriteBatch& batch);

}  // namespace ddb::oracle
