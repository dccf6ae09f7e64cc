#include "migrate/match.hpp"

#include <algorithm>
#include <optional>
#include <set>

#include "sql/bind/comparison_traits.hpp"
#include "sql/row/column_types.hpp"
#include "sql/row/query.hpp"
#include "sql/row/rows.hpp"
#include "sql/schema/group_layout.hpp"
#include "sql/schema/rowid_layout.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/typed_table.hpp"

namespace ddb::migrate {

namespace {

using sql::Affinity;
using sql::Generated;
using sql::Index;
using sql::Schema;
using sql::Table;

std::unexpected<Error> refuse_at(const Place& place, std::string what, std::string hint) {
  return fail(Code::bad_data, to_string(place) + ": " + std::move(what), std::move(hint));
}

/// Which old table each new one goes on from.
Result<std::map<uint64_t, uint64_t>> match_tables(const Schema& before, const Trace& trace) {
  const Schema& after = trace.schema();
  std::map<uint64_t, uint64_t> old_of;
  std::map<uint64_t, uint64_t> taken;
  for (const auto& [id, table] : after.tables) {
    const Rows& rows = trace.rows().at(id);
    if (rows.origin == 0) continue;
    const auto [other, is_first] = taken.emplace(rows.origin, id);
    if (!is_first) {
      const Table& first = after.tables.at(other->second);
      const Place place = rows.place.line != 0 ? rows.place : trace.rows().at(other->second).place;
      return refuse_at(place,
                       first.name + " and " + table.name + " have the same rows, those of " + before.tables.at(rows.origin).name +
                           ", which change meanwhile",
                       "DROP one of them in the same migration, or fill it by a script");
    }
    old_of[id] = rows.origin;
  }
  return old_of;
}

/// Says one table in the ids of the old one.
class TableMatcher {
 public:
  TableMatcher(const Schema& schema, const Table& before, Table& table, const std::map<uint32_t, Cell>& cells, uint64_t& next_id)
      : schema_{schema}, before_{before}, table_{table}, cells_{cells}, next_id_{next_id} {}

  Result<std::map<uint32_t, Cell>> match() {
    sql::leave_group(table_);
    match_columns();
    auto cells = rename_columns();
    if (!cells) return cells;
    table_.id = before_.id;
    table_.rows = before_.rows;
    sql::inherit_layout(table_, before_);
    if (auto grouped = sql::inherit_group(table_, before_, next_id_); !grouped) return std::unexpected(grouped.error());
    match_indexes();
    if (table_.primary_key_index != 0 && before_.primary_key_index != 0) table_.primary_key_index = before_.primary_key_index;
    // What came and went in between is no matter to rows.
    for (auto& column : table_.columns) column.unsure = before_.column(column.id) != nullptr && before_.column(column.id)->unsure;
    if (auto bridged = sql::bridge_columns(table_, before_); !bridged) return std::unexpected(bridged.error());
    return cells;
  }

 private:
  const Cell* cell(uint32_t column) const {
    const auto found = cells_.find(column);
    return found == cells_.end() ? nullptr : &found->second;
  }
  void take(uint32_t column, uint32_t old) {
    if (ids_.contains(column) || !taken_.insert(old).second) return;
    ids_[column] = old;
  }

  /// First what is called the same and has the same values, then what has the same values, then what is called the same and is
  /// said anew.
  void match_columns() {
    for (const auto& column : table_.columns) {
      const Cell* its = cell(column.id);
      const sql::Column* named = before_.find_column(column.name);
      if (named == nullptr) continue;
      if (its != nullptr ? its->same == named->id : named->generated != Generated::no) take(column.id, named->id);
    }
    for (const auto& column : table_.columns)
      if (const Cell* its = cell(column.id); its != nullptr && its->same) take(column.id, *its->same);
    for (const auto& column : table_.columns) {
      const Cell* its = cell(column.id);
      const sql::Column* named = before_.find_column(column.name);
      if (its != nullptr && its->told && named != nullptr && named->generated == Generated::no) take(column.id, named->id);
    }
  }

  Result<std::map<uint32_t, Cell>> rename_columns() {
    uint32_t next = before_.next_column_id;
    std::map<uint32_t, Cell> cells;
    for (auto& column : table_.columns) {
      const uint32_t id = column.id;
      const auto old = ids_.find(id);
      column.id = old != ids_.end() ? old->second : next++;
      ids_[id] = column.id;
      const Cell* its = cell(id);
      if (its != nullptr) cells[column.id] = *its;
      column.missing = old != ids_.end() ? before_.column(column.id)->missing : Bytes{};
      if (old != ids_.end() || its == nullptr || !its->reads.empty()) continue;
      auto missing = stored_as(column, its->text);
      if (!missing) return std::unexpected(missing.error());
      column.missing = *std::move(missing);
    }
    table_.next_column_id = next;
    const auto rename = [&](uint32_t& id) { id = id == sql::rowid_column || id == sql::expression_column ? id : ids_.at(id); };
    for (auto& key : table_.primary_key) rename(key.column);
    rename(table_.rowid_alias);
    for (Index& index : table_.indexes)
      for (auto& key : index.columns) rename(key.column);
    return cells;
  }

  /// What rows that are there have in a new column whose value is the same for all.
  Result<Bytes> stored_as(const sql::Column& column, const std::string& value) const {
    sql::PrivateDb db;
    if (auto done = db.run("CREATE TABLE d(c " + column.type + "); INSERT INTO d VALUES (" + value + ")"); !done)
      return std::unexpected(done.error());
    const auto select = sql::Query::prepare(db.get(), "SELECT c FROM d");
    if (!select) return std::unexpected(select.error());
    if (const auto there = select->next(); !there) return std::unexpected(there.error());
    const auto stored = sql::value_for(table_, column, &schema_, select->column(0));
    if (!stored) return std::unexpected(stored.error());
    return codec::is_null(*stored) ? Bytes{} : sql::encode_missing(*stored);
  }

  bool same_index(const Index& a, const Index& b) const {
    return a.unique == b.unique && a.tokens == b.tokens && a.has_entries() == b.has_entries() &&
           (a.origin == sql::IndexOrigin::create) == (b.origin == sql::IndexOrigin::create) &&
           (a.origin == sql::IndexOrigin::primary_key) == (b.origin == sql::IndexOrigin::primary_key) &&
           same_key(a.columns, before_, b.columns, table_) && by_ids(before_, a.where) == by_ids(table_, b.where);
  }

  void match_indexes() {
    std::set<uint64_t> used;
    std::set<const Index*> matched;
    for (const bool same_names : {true, false}) {
      for (Index& index : table_.indexes) {
        if (matched.contains(&index)) continue;
        const auto old = std::ranges::find_if(before_.indexes, [&](const Index& was) {
          return !used.contains(was.id) && (!same_names || sql::same_name(was.name, index.name)) && same_index(was, index);
        });
        if (old == before_.indexes.end()) continue;
        used.insert(old->id);
        matched.insert(&index);
        index.id = old->id;
        index.state = old->state;
        index.moved = old->moved;
        index.readable = old->readable;
        index.oldest_sqlite = old->oldest_sqlite;
        index.collation_version = old->collation_version;
        index.knows_generated = old->knows_generated;
      }
    }
    for (Index& index : table_.indexes)
      if (!matched.contains(&index) && before_.index(index.id) != nullptr) index.id = next_id_++;
    std::ranges::sort(table_.indexes, {}, &Index::id);
  }

  const Schema& schema_;
  const Table& before_;
  Table& table_;
  const std::map<uint32_t, Cell>& cells_;
  uint64_t& next_id_;
  std::map<uint32_t, uint32_t> ids_;  // of columns: as the scripts had them, to those of before
  std::set<uint32_t> taken_;
};

/// The columns of each side's row key are on the other with the same values, so that either row leads to the other.
Result<void> keep_key(const Table& before, const Table& after, const std::map<uint32_t, Cell>& cells, const Place& place) {
  const auto is_kept = [&](uint32_t id) {
    if (id == sql::rowid_column || id == sql::expression_column) return true;
    const auto cell = cells.find(id);
    const sql::Column *was = before.column(id), *is = after.column(id);
    return was != nullptr && is != nullptr && cell != cells.end() && cell->second.same == id && keeps_values(before, *was, *is);
  };
  const auto complain = [&](const sql::Column* column) {
    return refuse_at(place, "rows of " + before.name + " would get other keys by " + (column != nullptr ? column->name : "this"),
                     "take two migrations: one for the column, with its values, and then one that makes it the key");
  };
  for (const auto& key : before.key_columns())
    if (!is_kept(key.column)) return complain(before.column(key.column));
  for (const auto& key : after.primary_key)
    if (!is_kept(key.column)) return complain(after.column(key.column));
  return {};
}

/// Views and triggers are what they are called. None comes before what it belongs to.
template <class Object>
void keep_names(const std::map<uint64_t, Object>& before, std::map<uint64_t, Object>& after, const auto& belongs_to) {
  std::map<uint64_t, Object> named;
  for (auto& [id, object] : after) {
    const auto old = std::ranges::find_if(before, [&](const auto& was) { return sql::same_name(was.second.name, object.name); });
    if (old != before.end() && belongs_to(object) < old->first) object.id = old->first;
    named.emplace(object.id, std::move(object));
  }
  after = std::move(named);
}

}  // namespace

std::string by_ids(const Table& table, std::string_view expression) {
  const sql::ParsedStatement s = sql::parse_statement(expression);
  return normal_text(s, {0, s.tokens.size()}, [&](const std::string& name) {
    const sql::Column* column = table.find_column(name);
    return column == nullptr ? 0 : column->id;
  });
}

bool same_key(const std::vector<sql::KeyColumn>& a, const Table& of_a, const std::vector<sql::KeyColumn>& b, const Table& of_b) {
  return std::ranges::equal(a, b, [&](const sql::KeyColumn& x, const sql::KeyColumn& y) {
    return x.column == y.column && x.collation == y.collation && x.type_order == y.type_order && x.descending == y.descending &&
           by_ids(of_a, x.expression) == by_ids(of_b, y.expression);
  });
}

bool keeps_values(const Table& before, const sql::Column& was, const sql::Column& is) {
  const auto kept_as = [](Affinity affinity) { return affinity == Affinity::integer ? Affinity::numeric : affinity; };
  if (kept_as(was.affinity) != kept_as(is.affinity)) return false;
  if (sql::is_typed(before) && !sql::is_widening(was.type, is.type)) return false;
  return !before.strict || sql::affinity_of_type(was.type) == sql::affinity_of_type(is.type);
}

Result<Matched> match(const Schema& before, const Trace& trace) {
  const auto old_of = match_tables(before, trace);
  if (!old_of) return std::unexpected(old_of.error());
  Matched matched{.schema = trace.schema(), .cells = {}};
  Schema& after = matched.schema;
  after.version = before.version + 1;
  sql::TriggerMap triggers = sql::stored_triggers(after);  // by the names of their tables, whose ids change here
  after.triggers.clear(), after.policies.clear();
  for (const auto& [id, old] : *old_of) {
    Table table = after.tables.at(id);
    after.tables.erase(id);
    const Rows& rows = trace.rows().at(id);
    const Table& was = before.tables.at(old);
    auto cells = TableMatcher{before, was, table, rows.cells, after.next_id}.match();
    if (!cells) return std::unexpected(cells.error());
    if (auto kept = keep_key(was, table, *cells, rows.place.line != 0 ? rows.place : trace.touched(table.name)); !kept)
      return std::unexpected(kept.error());
    matched.cells[old] = *std::move(cells);
    after.tables.emplace(old, std::move(table));
  }
  for (const auto& entry : after.tables) {
    if (before.tables.contains(entry.first)) continue;
    Table& table = after.tables.edit(entry.first);
    table.hidden.clear();
    table.unwritten.clear();
    for (auto& column : table.columns) column.unsure = false;
  }
  for (const auto objects : sql::object_maps)
    keep_names(before.*objects, after.*objects, [](const sql::SchemaObject&) { return uint64_t{0}; });
  keep_names(sql::stored_triggers(before), triggers, [&](const sql::Trigger& trigger) {
    const Table* table = after.find_table(trigger.table);
    const sql::SchemaObject* view = after.find_object(trigger.table);
    return table != nullptr ? table->id : view != nullptr ? view->id : UINT64_MAX;
  });
  for (auto& [id, trigger] : triggers) sql::put_trigger(after, std::move(trigger));
  return matched;
}

}  // namespace ddb::migrate
