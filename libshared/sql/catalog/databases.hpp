// Databases beside the main one. Each has a schema, sequences and gateways of its own in the metadata, and table ids of its own, so that no
// row of one is ever another's.
//
//   metadata key             value
//   databases/next           the number of the next one: numbers never return
//   databases/name/<name>    DatabaseRecord
//   database/<number>/...    what the main one has without that (catalog.hpp)
//   activity/opened/<number> written when a gateway opens it by its name (DB6)
//   size_refused/<number>    when its size limit last refused a write, in Unix milliseconds (DB3)
//
// DB1. A name under which somebody has worked in the main database means that one for ever: it is neither created nor dropped. Else a
//      script that creates "its" database would hide all rows from the next program that asks for it.
// DB2. A name whose database was dropped means nothing until it is created again. Else a program that empties "its" database would
//      empty the main one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "env/meta.hpp"

namespace ddb::sql {

constexpr const char* size_refused_prefix = "size_refused/";

/// Numbers are stored: never reuse.
enum class DatabaseKind : uint8_t { main = 1, own = 2, dropped = 3 };

struct DatabaseRecord {
  DatabaseKind kind = DatabaseKind::main;
  uint64_t number = 0;  // of its own

  bool operator==(const DatabaseRecord&) const = default;
  static constexpr auto fields() { return FieldList<&DatabaseRecord::kind, &DatabaseRecord::number>{}; }
};

struct NamedDatabase {
  std::string name;
  DatabaseRecord record;
  bool is_new = false;  // it has just become an alias, and may be misspelt: other names exist
  Revision revision{};  // of the name's key, if find() has read it
};

/// What becomes of a name that was never created.
enum class UnknownName : uint8_t {
  alias,   // it means the main database from now on (DB1)
  borrow,  // it means that only this time, for a role that can do nothing there
  refuse,  // not_found, unless the main database has no name yet
};

/// Errors of all calls: of env::Meta.
class Databases {
 public:
  explicit Databases(env::Meta& meta) : meta_{meta} {}

  /// By name; without those that were dropped.
  Result<std::vector<NamedDatabase>> list();
  /// What a program that asks for it works in (DB1). not_found: DB2, or the name is unknown and config/strict is on.
  Result<NamedDatabase> find(std::string_view name, UnknownName unknown = UnknownName::alias);
  /// Whether the name has been created or asked for, and not dropped.
  Result<bool> has(std::string_view name);
  /// Empty. exists: it is there, or is the main one.
  Result<void> create(std::string_view name);
  /// With all its rows, which the stores clear by and by. not_found; refused: it is the main one; try_again: gateways have it open.
  Result<void> drop(std::string_view name);

 private:
  Result<env::MetaEntry> read(std::string_view name);  // without a revision: it is not there
  Result<uint64_t> take_number();

  env::Meta& meta_;
};

/// The metadata as the catalog of such a database sees it. Errors: not_found, too, once the database was dropped.
class DatabaseMeta final : public env::Meta {
 public:
  DatabaseMeta(env::Meta& meta, uint64_t number);

  /// A key's name in the cluster's metadata.
  Bytes outside(BytesView key) const { return prefix_ + Bytes{key}; }
  /// What schema changes have dropped goes to the stores' list once no gateway of this database uses it.
  Result<void> hand_over_dropped();
  /// DB6: until end_opening(), a write fails with try_again if the name has changed since it was found, and otherwise fails a rename
  /// that has not seen it.
  void begin_opening(NamedDatabase found) { opening_ = std::move(found); }
  void end_opening() { opening_.reset(); }

  Result<env::MetaRange> range(BytesView key, BytesView end) override;
  Result<env::MetaTxnResult> txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) override;
  Result<LeaseId> grant(uint64_t ttl_ms) override { return meta_.grant(ttl_ms); }
  Result<void> keep_alive(LeaseId lease) override { return meta_.keep_alive(lease); }
  Result<void> revoke(LeaseId lease) override { return meta_.revoke(lease); }
  /// The spans must not have placement rules or jobs, which all databases share.
  Result<env::MetaChanges> changes(env::MetaChangesQuery query) override;
  Result<env::MetaTxnResult> large_txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) override;

 private:
  void add_prefix(std::vector<env::MetaCompare>& compares, std::vector<env::MetaOp>& ops) const;

  env::Meta& meta_;
  const Bytes prefix_;
  std::optional<NamedDatabase> opening_;
};

}  // namespace ddb::sql
