#include "sql/write/temporary_keys.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <set>
#include <utility>

#include "sql/parse/lexer.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {
namespace {

struct Made {
  std::string name;
  std::string sql;
};

Result<std::vector<Made>> temporary_objects(sqlite3* db, std::string_view type) {
  const auto query =
      Query::prepare(db, "SELECT tbl_name, sql FROM temp.sqlite_schema WHERE type = ?1 AND sql IS NOT NULL ORDER BY rowid");
  if (!query) return std::unexpected(query.error());
  query->bind(1, type);
  std::vector<Made> out;
  for (;;) {
    const auto there = query->next();
    if (!there) return std::unexpected(there.error());
    if (!*there) return out;
    out.push_back({query->text(0), query->text(1)});
  }
}

/// Neither the tables that have no part in a foreign key, nor what only a session's own connection can make of them.
std::vector<Made> concerned(std::vector<Made> tables) {
  std::set<std::string> related;
  for (const Made& table : tables)
    for (const auto& key : TableDescriptor::decode(table.sql).foreign_keys)
      related.insert({to_lower(table.name), to_lower(key.parent)});
  std::erase_if(tables, [&](const Made& table) { return !related.contains(to_lower(table.name)); });
  return tables;
}

}  // namespace

Result<void> TemporaryKeys::learn() {
  if (known_) return {};
  auto tables = temporary_objects(db_, "table");
  if (!tables) return std::unexpected(tables.error());
  const auto with_keys = concerned(*std::move(tables));
  Schema read;
  if (!with_keys.empty()) {
    const auto indexes = temporary_objects(db_, "index");
    if (!indexes) return std::unexpected(indexes.error());
    PrivateDb copy;
    if (auto done = copy.run("PRAGMA foreign_keys = OFF"); !done) return done;
    for (const Made& table : with_keys) {
      if (auto done = copy.run(table.sql); !done) return done;
      for (const Made& index : *indexes)
        if (index.name == table.name)
          if (auto done = copy.run(index.sql); !done) return done;
    }
    auto all = read_schema(copy.get(), Schema{});
    if (!all) return std::unexpected(all.error());
    read = *std::move(all);
  }
  schema_ = {};
  for (auto [id, table] : read.tables) {
    const uint64_t kept = table.id = ids_.try_emplace(to_lower(table.name), ids_.size() + 1).first->second;
    schema_.tables.emplace(kept, std::move(table));
  }
  checks_.use_schema(schema_);
  known_ = true;
  return {};
}

Result<bool> TemporaryKeys::any() {
  if (auto learnt = learn(); !learnt) return std::unexpected(learnt.error());
  return !schema_.tables.empty();
}

SqlResult<void> TemporaryKeys::check_new(const Schema& main) {
  forget();
  if (auto learnt = learn(); !learnt) return std::unexpected(to_sql_error(learnt.error()));
  for (const ForeignKey& key : foreign_keys(schema_)) {
    if (key.parent == nullptr && main.find_table(key.parent_name) != nullptr)
      return refuse(SqlState::invalid_table_definition, "constraints on temporary tables may reference only temporary tables");
    if (key.parent == nullptr) return refuse(SqlState::undefined_table, "relation \"" + key.parent_name + "\" does not exist");
    if (key.mismatch)
      return refuse(SqlState::invalid_foreign_key,
                    "there is no unique constraint matching given keys for referenced table \"" + key.parent_name + "\"");
  }
  return {};
}

Result<void> TemporaryKeys::drop_orphans() {
  for (;;) {
    forget();
    if (auto learnt = learn(); !learnt) return learnt;
    const auto keys = foreign_keys(schema_);
    const auto orphan = std::ranges::find(keys, nullptr, &ForeignKey::parent);
    if (orphan == keys.end()) return {};
    TableText child{*orphan->child};
    child.drop_constraint(descriptor_of(*orphan));
    // Such a PRAGMA is done when it is prepared.
    if (const auto on = Query::prepare(db_, "PRAGMA writable_schema = ON"); !on) return std::unexpected(on.error());
    const auto update = Query::prepare(db_, "UPDATE temp.sqlite_schema SET sql = ?1 WHERE type = 'table' AND name = ?2");
    const std::string text = child.print();
    const std::vector<ValueView> values{std::string_view{text}, std::string_view{orphan->child->name}};
    const auto updated = update ? update->run(values) : std::unexpected(update.error());
    if (const auto off = Query::prepare(db_, "PRAGMA writable_schema = OFF"); !off) return std::unexpected(off.error());
    if (!updated) return updated;
  }
}

std::vector<ValueView> TemporaryKeys::row(const Table& table, int (*get)(sqlite3*, int, sqlite3_value**)) const {
  std::vector<ValueView> values(table.columns.size());
  for (size_t i = 0; i < values.size(); ++i) {
    sqlite3_value* value = nullptr;
    if (get(db_, static_cast<int>(i), &value) != SQLITE_OK) continue;
    values[i] = view_of(value);
    // SQLite stores 2.0 in a REAL column as 2; the hook shows what is stored.
    const auto* integer = std::get_if<int64_t>(&values[i]);
    if (integer != nullptr && table.columns[i].affinity == Affinity::real) values[i] = static_cast<double>(*integer);
  }
  return values;
}

void TemporaryKeys::on_change(int operation, const std::string& table, int64_t old_rowid, int64_t new_rowid) {
  const Table* const known = known_ ? schema_.find_table(table) : nullptr;
  if (known == nullptr) return;
  const auto old_values = operation == SQLITE_INSERT ? std::vector<ValueView>{} : row(*known, sqlite3_preupdate_old);
  const auto new_values = operation == SQLITE_DELETE ? std::vector<ValueView>{} : row(*known, sqlite3_preupdate_new);
  const RowView before{old_rowid, old_values};
  const RowView after{new_rowid, new_values};
  checks_.on_change(known->id, operation == SQLITE_INSERT ? nullptr : &before, operation == SQLITE_DELETE ? nullptr : &after);
}

Result<void> TemporaryKeys::end_statement(bool defer_all) {
  const auto run = [&](const ForeignKeyChecks::Change& change) {
    // The column's own ON CONFLICT IGNORE would leave a row as it is, without its parent.
    const std::string table = "temp." + quote_name(change.child.name);
    const std::string verb = change.set.empty() ? "DELETE FROM " + table : "UPDATE OR ABORT " + table + " SET " + change.set;
    const auto action = Query::prepare(db_, verb + " WHERE " + change.where);
    return action ? action->run(change.parameters) : std::unexpected(action.error());
  };
  auto done = checks_.end_statement(run, defer_all);
  if (!done) checks_.abandon_statement();
  return done;
}

Result<void> TemporaryKeys::check_deferred(std::string_view table) {
  if (!checks_.has_deferred()) return {};
  if (auto learnt = learn(); !learnt) return learnt;
  if (table.empty()) return checks_.check_deferred();
  const Table* const child = schema_.find_table(table);
  return child == nullptr ? Result<void>{} : checks_.check_deferred(child->id);
}

}  // namespace ddb::sql
