// Lists every metadata key and every field of SchemaHead, with the other components that must handle it, such as backups.
//
//   recovery         an oracle that has lost most of its members keeps what one of them knows, and skips what else may have been given
//                    (N5): oracle/given_ids.cpp goes by `gives` and `skipped`
//   other databases  what each has of its own, under database/<number>/ and the same name
//   backup           what has to be in one, so that a restored cluster has the same tables, rows, settings and rights
//   older releases   what comes of it where a program runs that does not know it
//
// Whoever adds one gives it a line: a field without one does not compile, and t/0016-metadata.t finds keys in the source that have none,
// as t/2003-oracle-lost.t does in what a cluster has written.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <string_view>

#include "base/bytes.hpp"
#include "proto/schema_head.hpp"

namespace ddb::proto {

/// What ids a program takes by writing the key.
enum class Gives : uint8_t {
  nothing,
  first_range,  // its id
  ranges,       // the last one given, as text
  databases,    // the next one
  objects,      // tables, indexes, views and triggers: SchemaHead
  replicas,     // and versions of a range's replicas: GoAlone
  numbers,      // of rows or of a sequence: the next one
};

enum class Whose : uint8_t { cluster, database };
enum class Backup : uint8_t { saved, left_out };
/// What is lost with the key. People change what is vital only if they say so twice.
enum class Worth : uint8_t { little, vital };
enum class Older : uint8_t {
  knows,    // the first release did
  ignores,  // it does without
  harms,    // it undoes, or overlooks, what others rely on: it must not run beside them. Of schemas a level sees to that (SC11)
};

struct MetaKey {
  std::string_view name;  // all keys that begin so, where it ends in "/"
  Gives gives;
  Whose whose;
  Backup backup;
  Worth worth;
  Older older;
};

inline constexpr std::array meta_list = [] {
  using enum Gives;
  using enum Whose;
  using enum Backup;
  using enum Worth;
  using enum Older;
  return std::array{
      MetaKey{"activity/", nothing, cluster, left_out, little, ignores},
      MetaKey{"advisory_lock/", nothing, database, left_out, little, ignores},
      MetaKey{"backup/chain/", nothing, cluster, left_out, little, ignores},
      MetaKey{"backup/feed/", nothing, cluster, left_out, little, ignores},
      MetaKey{"backup/fulls", nothing, cluster, left_out, little, ignores},
      MetaKey{"backup/last", nothing, cluster, left_out, little, ignores},
      MetaKey{"backup/lock/", nothing, cluster, left_out, little, ignores},
      MetaKey{"backup/proven", nothing, cluster, left_out, little, ignores},
      MetaKey{"backup/report/", nothing, cluster, left_out, little, ignores},
      MetaKey{"backup/stream", nothing, cluster, left_out, little, ignores},
      MetaKey{"claim/", nothing, cluster, left_out, little, knows},
      MetaKey{"clients/", nothing, database, left_out, little, ignores},
      MetaKey{"cluster/awaited", nothing, cluster, left_out, vital, ignores},
      MetaKey{"cluster/first_range", first_range, cluster, left_out, vital, knows},
      MetaKey{"cluster/former/", nothing, cluster, left_out, little, ignores},
      MetaKey{"cluster/knows/", nothing, cluster, left_out, little, ignores},
      MetaKey{"cluster/last_range", ranges, cluster, left_out, vital, knows},
      MetaKey{"cluster/level", nothing, cluster, left_out, vital, harms},
      MetaKey{"cluster/oracles", nothing, cluster, left_out, vital, knows},
      MetaKey{"cluster/regional_clocks", nothing, cluster, left_out, vital, harms},
      MetaKey{"cluster/replica_counts", nothing, cluster, left_out, little, ignores},
      MetaKey{"cluster/time", nothing, cluster, left_out, little, ignores},  // computed, never stored
      MetaKey{"cluster/told/", nothing, cluster, left_out, little, ignores},
      MetaKey{"collect/allowed", nothing, cluster, left_out, little, knows},
      MetaKey{"collect/by_key", nothing, cluster, left_out, little, ignores},
      MetaKey{"collect/dropped/", nothing, database, left_out, little, knows},
      MetaKey{"collect/guard", nothing, cluster, left_out, little, knows},
      MetaKey{"collect/keep/", nothing, cluster, left_out, little, ignores},
      MetaKey{"collect/reader/", nothing, cluster, left_out, little, knows},
      MetaKey{"collect/scope/", nothing, cluster, left_out, little, ignores},
      MetaKey{"config/", nothing, cluster, saved, little, knows},
      MetaKey{"database/", nothing, cluster, saved, vital, ignores},
      MetaKey{"databases/name/", nothing, cluster, saved, vital, ignores},
      MetaKey{"databases/next", databases, cluster, left_out, vital, ignores},
      MetaKey{"draft/", nothing, database, left_out, little, harms},
      MetaKey{"drained/", nothing, cluster, left_out, little, knows},
      MetaKey{"dropping/", nothing, cluster, left_out, little, ignores},
      MetaKey{"gateway/", nothing, database, left_out, little, knows},
      MetaKey{"gateway_address/", nothing, database, left_out, little, ignores},
      MetaKey{"gateway_level/", nothing, database, left_out, little, ignores},
      MetaKey{"gateway_version/", nothing, database, left_out, little, ignores},
      MetaKey{"go_alone/", replicas, cluster, left_out, little, knows},
      MetaKey{"journal/", nothing, cluster, left_out, little, ignores},  // increments have it apart from the definitions
      MetaKey{"knows/", nothing, database, left_out, little, ignores},
      MetaKey{"lock_wait/", nothing, database, left_out, little, ignores},
      MetaKey{"migrating/", nothing, database, left_out, little, ignores},
      MetaKey{"migration/", nothing, database, saved, little, ignores},
      MetaKey{"next_role", nothing, cluster, left_out, little, ignores},
      MetaKey{"node/", nothing, cluster, left_out, vital, knows},
      MetaKey{"pg/defaults", nothing, database, saved, little, ignores},
      MetaKey{"pg/defaults/", nothing, database, saved, little, harms},
      MetaKey{"place/", nothing, cluster, saved, little, ignores},
      MetaKey{"range/", nothing, cluster, left_out, vital, knows},
      MetaKey{"recovered/", replicas, cluster, left_out, vital, knows},
      MetaKey{"restore/", nothing, database, left_out, little, ignores},
      MetaKey{"rowid/", numbers, database, saved, little, knows},
      MetaKey{"rowid_floor/", nothing, database, left_out, little, ignores},
      MetaKey{"schema/access", nothing, database, saved, vital, harms},
      MetaKey{"schema/access/", nothing, database, saved, vital, harms},
      MetaKey{"schema/migration/", nothing, database, saved, vital, harms},
      MetaKey{"schema/table/", nothing, database, saved, vital, knows},
      MetaKey{"schema/trigger/", nothing, database, saved, vital, knows},
      MetaKey{"schema/version", objects, database, saved, vital, knows},
      MetaKey{"schema/version_in_doubt", nothing, database, left_out, vital, ignores},
      MetaKey{"schema/view/", nothing, database, saved, vital, knows},
      MetaKey{"setting/", nothing, database, saved, little, knows},
      MetaKey{"setting_copy/", nothing, database, left_out, little, ignores},
      MetaKey{"size_refused/", nothing, cluster, left_out, little, ignores},
      MetaKey{"statistics/", nothing, database, left_out, little, ignores},
      MetaKey{"stub_event/", nothing, database, left_out, little, ignores},
      MetaKey{"table_job/", nothing, cluster, left_out, little, ignores},
      MetaKey{"table_lock/", nothing, database, left_out, little, ignores},
      MetaKey{"upkeep/", nothing, cluster, left_out, little, ignores},
      MetaKey{"use/", nothing, database, left_out, little, ignores},
      MetaKey{"work/", nothing, cluster, left_out, little, ignores},
      MetaKey{"writers/", nothing, database, left_out, little, ignores},
      MetaKey{"written_off/", nothing, cluster, left_out, vital, knows},
  };
}();

/// Without what stands before the keys of a database that is not the main one.
inline BytesView key_in_database(BytesView key) {
  constexpr BytesView databases = "database/";
  constexpr size_t size = databases.size() + 21;  // with meta_id() and a slash
  return key.starts_with(databases) && key.size() > size && key[size - 1] == '/' ? key.substr(size) : key;
}

/// The number of the database that a key belongs to; zero: the main one, or none.
inline uint64_t database_of_meta_key(BytesView key) {
  uint64_t number = 0;
  if (constexpr BytesView databases = "database/"; key.starts_with(databases))
    std::from_chars(key.data() + databases.size(), key.data() + key.size(), number);
  return number;
}

/// What the list says of a key, of whichever database; null: the key is not ddb's own.
inline const MetaKey* find_meta_key(BytesView key) {
  const BytesView name = key_in_database(key);
  const auto found = std::ranges::find_if(
      meta_list, [&](const MetaKey& one) { return one.name.ends_with('/') ? name.starts_with(one.name) : name == one.name; });
  return found == meta_list.end() ? nullptr : &*found;
}

struct SchemaHeadField {
  std::string_view name;
  uint64_t skipped;  // recovery goes on so far above what is known; zero: with what is known
  bool begun;        // whoever makes a database gives it a first value
  Backup backup;
  Older older;
};

/// More than a transaction takes at once (sql/catalog/draft.cpp). Small ids make short keys.
constexpr uint64_t object_ids_spare = 1 << 16;
/// Of each table. Every skipped id takes a byte of each row.
constexpr uint32_t column_ids_spare = 8;

/// By position. Fields of a later release are kept as they are.
inline constexpr std::array schema_head_list{
    SchemaHeadField{"version", 1000, true, Backup::left_out, Older::knows},
    SchemaHeadField{"next_id", object_ids_spare, true, Backup::left_out, Older::knows},
    SchemaHeadField{"committing", 0, false, Backup::left_out, Older::harms},
    SchemaHeadField{"level", 0, false, Backup::saved, Older::harms},
};
static_assert(schema_head_list.size() == SchemaHead::fields().size, "each field of SchemaHead has a line in the list");

}  // namespace ddb::proto
