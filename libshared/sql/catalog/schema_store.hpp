// The schema in the metadata store: one key per object, one for the version, which every change compares and sets.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "env/meta.hpp"
#include "sql/catalog/level_cache.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct StoredSchema {
  Schema schema;
  Revision revision;  // of schema/version; zero: there is none yet
  /// Of the transaction whose rows and definitions are being committed (drafts.hpp): until that is decided the schema stays as it
  /// is. Empty: none.
  Bytes committing;
  SchemaLevel level{};  // that who goes by it has to know: higher than that of `schema` for a moment, while that rises (SC11)
  /// N7: the oracle was recovered at this version, and may have missed later ones. SchemaCopy::recover() comes before any use of rows.
  std::optional<uint64_t> doubted_since{};
  bool has_split_access = false;  // the form in which `schema.access` is stored (stored_access.hpp)
};

/// True if the access of `after` is saved in the split form. GatewaySchema::make_way() allows that by raising the level.
bool saves_split_access(const StoredSchema& before, const Schema& after);

/// Reads the roles and rights of a database without its other definitions; null: it has none. Errors: as SchemaStore::load().
Result<std::shared_ptr<const Access>> load_access(env::Meta& meta);

/// The schema that these keys of the metadata hold; others are ignored. Errors: as SchemaStore::load().
Result<StoredSchema> decode_schema(const std::vector<env::MetaEntry>& entries);

/// Equal but for the version and the next id.
bool same_objects(const Schema& a, const Schema& b);

/// What else a change of the schema depends on, and what else it changes.
struct AlsoInMeta {
  std::vector<env::MetaCompare> compares;
  std::vector<env::MetaOp> ops;
  bool may_be_large = false;  // SchemaStore::save() uses env::Meta::large_txn(), so its revision only tells of success
};

/// Remembers the last schema, and loads only what has changed since (O2). Thread-safe.
class SchemaStore {
 public:
  explicit SchemaStore(env::Meta& meta) : meta_{meta} {}

  /// All of it, at one revision. bad_data names the key; refused: as can_use()'s.
  Result<StoredSchema> load();
  /// Revision of schema/version, to tell whether a load is due.
  Result<Revision> revision();
  /// Spares the next load what the caller has just saved.
  void note_saved(const StoredSchema& stored) { remember({std::make_shared<const StoredSchema>(stored), stored.revision}); }
  /// Makes the next load read everything: the oracle may have returned to a snapshot of its disks.
  void forget() { remember({}); }

  /// Writes what differs, if nobody wrote since `before` was loaded; zero: somebody did. `dropped`: spans that the
  /// change makes unreachable. The stores clear them once no gateway uses the old version, and no reader (H3).
  Result<Revision> save(const StoredSchema& before, const Schema& after, const std::vector<env::KeySpan>& dropped, AlsoInMeta also = {});
  /// The same objects; `next_id`, `committing` and the version of `after` alone may differ. Zero: as save().
  Result<Revision> save_head(const StoredSchema& before, const StoredSchema& after, AlsoInMeta also);

  /// The same objects, for those alone who know `level`. Zero: as save().
  Result<Revision> raise_level(const StoredSchema& before, const SchemaLevel& level);

  /// As sql::level_of().
  SchemaLevel level_of(const Schema& schema) { return levels_.of(schema); }
  /// The level that the schema needs in its stored form.
  SchemaLevel level_of(const Schema& schema, bool has_split_access);

  /// A dropped table's leased rowids, and its statistics.
  Result<void> forget_row_ids(uint64_t table);

  /// A migration of that name is done.
  Result<bool> has_migration(std::string_view name);

  static constexpr const char* version_key = proto::schema_head_key;
  static constexpr std::string_view access_key = "schema/access";
  /// What puts `span` on the list of what the stores clear, once no gateway is below `version`.
  static env::MetaOp drop_span(const env::KeySpan& span, uint64_t version);

 private:
  struct Known {
    std::shared_ptr<const StoredSchema> stored;  // null: nothing is known
    Revision at;                                 // of the metadata, when `stored` was last seen to be current
  };
  Known known() const;
  void remember(Known last);
  Result<Known> load_all();
  Result<Known> load_changes(const Known& last);
  Result<Revision> settle(const Schema& after);
  Result<Revision> write_head(const StoredSchema& before, const proto::SchemaHead& head, AlsoInMeta also);

  env::Meta& meta_;
  LevelCache levels_;
  mutable std::mutex mutex_;  // of what follows
  Known known_;
};

}  // namespace ddb::sql
