#include "pg/catalog/system_table.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "pg/catalog/row_cache.hpp"
#include "pg/catalog/values.hpp"
#include "sql/row/module.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

using SharedRows = std::shared_ptr<const PackedRows>;

/// A statement that asks for more relations than this, one by one, gets the whole catalog.
constexpr size_t single_relations_max = 16;
// For the planner, about rows that are not written yet.
constexpr size_t guessed_rows = 1000, guessed_share = 10;

/// nullptr: it never has a row here.
const Catalog* find_catalog(std::string_view name) {
  for (const Catalogs* const group : {&object_catalogs, &constraint_catalogs, &partition_catalogs, &type_catalogs,
                                      &routine_catalogs, &order_catalogs, &role_catalogs, &access_catalogs, &system_views,
                                      &activity_views, &lock_views, &statistics_views, &zone_views, &information_objects})
    if (const auto found = std::ranges::find(*group, name, &Catalog::name); found != group->end()) return &*found;
  return nullptr;
}

/// What the system tables of one connection have in common.
struct CatalogConnection {
  sqlite3* db;
  const Environment& environment;
  std::function<bool()> has_present_schema;
};
using SharedConnection = std::shared_ptr<const CatalogConnection>;

/// Gets the rows of one catalog. It keeps the whole catalog once it has it, so that no eviction makes a join write it for each row.
class CatalogReader {
 public:
  CatalogReader(SharedConnection connection, const SystemRelation& relation, const Catalog* source)
      : connection_{std::move(connection)}, relation_{relation}, source_{source} {}

  /// Returns at least the rows about `subject`. nullptr: see abort_code().
  SharedRows read(const catalog::Subject& subject) {
    const auto schema = connection_->environment.schema();
    if (Viewpoint now = Viewpoint::of(connection_->environment, schema); now != viewpoint_) {
      viewpoint_ = std::move(now);
      whole_ = cached({});
    }
    if (whole_) return whole_;
    if (subject != catalog::Subject{}) {
      if (auto rows = cached(subject)) return rows;
      if (++single_relations_ <= single_relations_max) return write(*schema, subject);
    }
    return whole_ = write(*schema, {});
  }
  /// SQLite's code for why read() has failed: the statement was interrupted, or lacks memory.
  int abort_code() const { return abort_code_; }

 private:
  SharedRows cached(const catalog::Subject& subject) const {
    RowCache::Key key{relation_.oid, subject, viewpoint_};
    if (auto rows = RowCache::of_thread().find(key)) return rows;
    key.connection = {connection_};
    return RowCache::of_thread().find(key);
  }

  SharedRows write(const sql::Schema& schema, const catalog::Subject& subject) {
    const bool is_current = connection_->has_present_schema && connection_->has_present_schema();
    Environment steady = connection_->environment;  // roles may change while the writer yields
    steady.access = [roles = steady.access ? steady.access() : nullptr] { return roles; };
    catalog::Rows out{relation_, steady, connection_->db, subject};
    if (source_ != nullptr) source_->write(out, schema);
    abort_code_ = out.abort_code;
    if (abort_code_ != SQLITE_OK) return nullptr;
    auto rows = std::make_shared<const PackedRows>(out.take());
    // SQLite describes views, which another connection may do better.
    const bool is_private = out.lacks_description || (out.has_description && !is_current);
    if (source_ != nullptr && source_->lifetime == Catalog::cached)
      RowCache::of_thread().add({relation_.oid, subject, viewpoint_, {is_private ? connection_ : nullptr}}, rows);
    return rows;
  }

  const SharedConnection connection_;
  const SystemRelation& relation_;
  const Catalog* const source_;
  Viewpoint viewpoint_;
  SharedRows whole_;
  size_t single_relations_ = 0;  // that were written
  int abort_code_ = SQLITE_OK;
};

/// A plan's number is that of the column which it searches, from 1; zero scans all rows.
class SystemTable : public sqlite3_vtab {
 public:
  SystemTable(SharedConnection connection, const SystemRelation& relation)
      : sqlite3_vtab{}, connection_{std::move(connection)}, relation_{relation}, source_{find_catalog(relation.name)} {}

  static std::unique_ptr<SystemTable> connect(void* aux, const char* name, std::string& declaration) {
    const SystemRelation* const relation = find_system_relation(name);
    if (relation == nullptr) return nullptr;
    declaration = "CREATE TABLE x(" + relation->declaration + ", tableoid HIDDEN oid)";
    return std::make_unique<SystemTable>(*static_cast<SharedConnection*>(aux), *relation);
  }

  /// Searches by the relation if it can, and else by the column that leaves the fewest rows.
  int best_index(sqlite3_index_info& info) {
    for (int i = 0; i < info.nConstraint; ++i)
      if (is_searchable(info, i) && names_subject(info.aConstraint[i].iColumn)) return choose(info, i, guessed_share);
    const bool counts = source_ != nullptr && source_->lifetime == Catalog::cached && connection_->has_present_schema;
    const SharedRows all = counts ? reader()->read({}) : nullptr;
    int best = -1;
    size_t rows = all ? std::max<size_t>(1, all->size()) : guessed_rows;
    for (int i = 0; i < info.nConstraint; ++i) {
      if (!is_searchable(info, i)) continue;
      const size_t share = all ? all->share(info.aConstraint[i].iColumn) : guessed_share;
      if (best >= 0 && share >= rows) continue;
      best = i;
      rows = share;
    }
    return choose(info, best, rows);
  }

  /// Open cursors share a reader. For each row of a correlated subquery, SQLite opens a new cursor before it closes the old one.
  std::shared_ptr<CatalogReader> reader() {
    auto open = source_ != nullptr && source_->lifetime == Catalog::changes ? nullptr : reader_.lock();
    if (!open) reader_ = open = std::make_shared<CatalogReader>(connection_, relation_, source_);
    return open;
  }

  /// A value of another type than the column's may equal any of its values.
  catalog::Subject subject_of(size_t column, const codec::Value& wanted) const {
    if (!names_subject(column)) return {};
    const bool is_oid = is_integer(relation_.columns[column].type);
    if (const auto* const number = std::get_if<int64_t>(&wanted); number != nullptr && is_oid) return *number;
    if (const auto* const name = std::get_if<std::string>(&wanted); name != nullptr && !is_oid) return *name;
    return {};
  }

 private:
  bool names_subject(size_t column) const {
    return source_ != nullptr && column < relation_.columns.size() && relation_.columns[column].name == source_->subject_column;
  }

  static bool is_searchable(sqlite3_index_info& info, int position) {
    const auto& constraint = info.aConstraint[position];
    return constraint.usable != 0 && constraint.op == SQLITE_INDEX_CONSTRAINT_EQ && constraint.iColumn >= 0 &&
           std::string_view{sqlite3_vtab_collation(&info, position)} == "BINARY";
  }

  /// `constraint`: negative for a scan.
  static int choose(sqlite3_index_info& info, int constraint, size_t rows) {
    info.estimatedRows = static_cast<sqlite3_int64>(rows);
    info.estimatedCost = static_cast<double>(constraint < 0 ? rows : rows + 1);
    if (constraint < 0) return SQLITE_OK;
    info.aConstraintUsage[constraint].argvIndex = 1;  // SQLite compares what is found again
    info.idxNum = info.aConstraint[constraint].iColumn + 1;
    return SQLITE_OK;
  }

  const SharedConnection connection_;
  const SystemRelation& relation_;
  const Catalog* const source_;
  std::weak_ptr<CatalogReader> reader_;
};

class SystemCursor : public sqlite3_vtab_cursor {
 public:
  static int open(sqlite3_vtab* table, sqlite3_vtab_cursor** opened) {
    auto* const cursor = new SystemCursor{};
    cursor->reader_ = static_cast<SystemTable*>(table)->reader();
    *opened = cursor;
    return SQLITE_OK;
  }

  int filter(int plan, std::span<sqlite3_value*> values) {
    at_ = 0;
    found_.emplace();
    const codec::Value wanted = plan == 0 ? codec::Value{} : codec::to_owned(sql::view_of(values[0]));
    if (plan != 0 && codec::is_null(wanted)) return SQLITE_OK;
    rows_ = reader_->read(plan == 0 ? catalog::Subject{} : static_cast<SystemTable*>(pVtab)->subject_of(plan - 1, wanted));
    if (!rows_) return reader_->abort_code();
    found_ = plan == 0 ? std::nullopt : rows_->find(plan - 1, wanted);
    return SQLITE_OK;
  }
  void next() { ++at_; }
  bool at_end() const { return at_ >= (found_ ? found_->size() : rows_->size()); }
  void column(sqlite3_context* context, int position) const {
    sql::set_result(context, codec::to_view(rows_->value(row(), position)));
  }
  int64_t rowid() const { return rows_->id(row()); }

 private:
  size_t row() const { return found_ ? (*found_)[at_] : at_; }

  std::shared_ptr<CatalogReader> reader_;
  SharedRows rows_;
  std::optional<std::span<const uint32_t>> found_;  // positions in `rows_`; nullopt: all
  size_t at_ = 0;
};

}  // namespace

int add_system_tables(sqlite3* db, const Environment& environment, std::function<bool()> has_present_schema) {
  static const sqlite3_module methods = [] {
    sqlite3_module usual = sql::table_module<SystemTable, SystemCursor>;
    usual.xOpen = SystemCursor::open;
    return usual;
  }();
  const auto connection = std::make_shared<const CatalogConnection>(db, environment, std::move(has_present_schema));
  for (const SystemRelation& relation : system_relations()) {
    const int rc =
        sqlite3_create_module_v2(db, std::string{relation.sql_name}.c_str(), &methods, new SharedConnection{connection},
                                 [](void* aux) { delete static_cast<SharedConnection*>(aux); });
    if (rc != SQLITE_OK) return rc;
  }
  return SQLITE_OK;
}

}  // namespace ddb::pg
