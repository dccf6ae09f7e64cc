#include "sql/write/temporary.hpp"

#include <sqlite3.h>

#include <utility>

#include "base/assert.hpp"
#include "sql/bind/effects.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/prepare_hook.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

namespace {

bool is_temp(std::string_view schema) { return same_name(schema, "temp"); }

/// Names of the session's own: "$run" is the stages'.
std::string savepoint_name(std::string_view name) { return quote_name(std::string{"u"}.append(name)); }

}  // namespace

bool Temporary::owns(std::string_view schema, std::string_view name) const {
  if (!schema.empty() || !used_) return is_temp(schema);
  constexpr std::string_view find = "SELECT 1 FROM temp.sqlite_schema WHERE name = ?1 COLLATE NOCASE";
  if (!find_name_) find_name_ = Query::prepare_declared(db_, find, true).value_or(Query{});
  if (!find_name_) return false;
  const ResetGuard reset{find_name_};
  find_name_.bind(1, ValueView{name});
  return find_name_.step() == SQLITE_ROW;
}

bool Temporary::has_view(std::string_view name) const { return owns({}, name) && text_of(name).empty(); }

bool Temporary::owns(const ParsedStatement& ddl) const {
  const Head& head = ddl.head;
  if (head.temporary) return true;
  if (head.object.empty()) return false;
  const std::string schema = head.object.size() > 1 ? head.object.front() : "";
  if (head.tag == "DROP TRIGGER" && schema.empty() && triggers_.has(head.object.back())) return true;
  // What is created is where its table is; a table or view, in main unless it says otherwise.
  if (head.kind != StatementKind::create) return owns(schema, head.object.back());
  if (is_temp(schema)) return true;
  return !head.on_table.empty() && schema.empty() && owns("", ddl.name(head.on_table.first));
}

Result<void> Temporary::run(const std::string& sql) const {
  // Pending views are created now, because that is impossible within a transaction.
  if (auto declared = PrepareHook::run(db_, {}); !declared) return declared;
  const auto query = Query::prepare_declared(db_, sql);
  if (!query) return std::unexpected(query.error());
  return query->run();
}

Result<void> Temporary::begin() {
  if (!used_ || active_) return {};
  auto begun = run("BEGIN");
  active_ = begun.has_value();
  emptied_at_begin_ = emptied_;
  return begun;
}

Result<void> Temporary::use(const std::vector<std::string>& savepoints) {
  used_ = true;
  ++uses_;
  if (!active_) {
    if (auto begun = begin(); !begun) return begun;
    for (const auto& name : savepoints) {
      if (auto added = savepoint(name); !added) return added;
    }
  }
  changed_ = true;
  return {};
}

std::string Temporary::text_of(std::string_view table) const { return parts_of(table, "table") + parts_of(table, "index"); }

std::string Temporary::parts_of(std::string_view table, std::string_view type) const {
  const auto query = Query::prepare(db_, "SELECT sql FROM temp.sqlite_schema WHERE tbl_name = ?1 COLLATE NOCASE AND "
                                         "type = ?2 AND sql IS NOT NULL ORDER BY rowid");
  if (query) query->bind(1, table), query->bind(2, type);
  std::string out;
  while (query && query->step() == SQLITE_ROW) out += query->text(0) + "\n;";
  return out;
}

std::string Temporary::text_of_view(std::string_view view) const {
  const auto query = Query::prepare(db_, "SELECT sql FROM temp.sqlite_schema WHERE name = ?1 COLLATE NOCASE AND type = 'view'");
  if (query) query->bind(1, view);
  return query && query->step() == SQLITE_ROW ? query->text(0) + "\n;" + parts_of(view, "trigger") : "";
}

bool Temporary::has_view() const {
  const auto query = used_ ? Query::prepare_declared(db_, "SELECT 1 FROM temp.sqlite_schema WHERE type = 'view'") : Query{};
  return query && *query && query->step() == SQLITE_ROW;
}

bool Temporary::calls_routine() const {
  const auto query = used_ ? Query::prepare_declared(db_, "SELECT sql FROM temp.sqlite_schema WHERE sql IS NOT NULL") : Query{};
  while (query && *query && query->step() == SQLITE_ROW)
    if (sql::calls_routine(query->text(0))) return true;
  return false;
}

std::string Temporary::newest_table() const {
  const auto query = Query::prepare(db_, "SELECT name FROM temp.sqlite_schema WHERE type = 'table' ORDER BY rowid DESC LIMIT 1");
  return query && query->step() == SQLITE_ROW ? query->text(0) : std::string{};
}

void Temporary::note_made(const std::string& newest) {
  made_ = newest_table();
  if (made_ == newest) made_.clear();
  emptied_.erase(made_);  // that was another table
}

void Temporary::note_altered(const ParsedStatement& alter) {
  const size_t verb = alter.head.name.last;
  if (!alter.is(verb, "RENAME") || !alter.is(verb + 1, "TO")) return;
  const auto forget = [this](const std::string& table) {
    return std::erase_if(emptied_, [&](const std::string& one) { return same_name(one, table); }) > 0;
  };
  forget(alter.name(verb + 2));  // a dropped table may have had that name
  if (forget(alter.head.object.back())) emptied_.insert(alter.name(verb + 2));
}

void Temporary::empty_at_commit() {
  if (!made_.empty()) emptied_.insert(made_);
}

Result<void> Temporary::empty_tables() {
  if (!changed_ || emptied_.empty()) return {};
  const auto triggers = Query::prepare(db_, "SELECT 1 FROM temp.sqlite_schema WHERE type = 'trigger'");
  const bool mute = triggers && triggers->step() == SQLITE_ROW;  // it makes SQLite plan everything anew
  if (triggers) triggers->reset();
  if (mute) sqlite3_db_config(db_, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, nullptr);
  Result<void> emptied;
  for (const std::string& table : emptied_) {
    const auto there = Query::prepare(db_, "SELECT 1 FROM temp.sqlite_schema WHERE type = 'table' AND name = ?1");
    if (there) there->bind(1, std::string_view{table});
    if (emptied && there && there->step() == SQLITE_ROW) emptied = run("DELETE FROM temp." + quote_name(table));
  }
  if (mute) sqlite3_db_config(db_, SQLITE_DBCONFIG_ENABLE_TRIGGER, 1, nullptr);
  return emptied;
}

Result<void> Temporary::savepoint(std::string_view name) {
  if (!active_) return {};
  emptied_at_savepoints_.set(name, emptied_);
  return run("SAVEPOINT " + savepoint_name(name));
}

Result<void> Temporary::release(std::string_view name) {
  if (!active_) return {};
  emptied_at_savepoints_.release(name);
  return run("RELEASE " + savepoint_name(name));
}

Result<bool> Temporary::roll_back_to(std::string_view name) {
  if (!active_ || !changed_) return false;
  if (auto done = run("ROLLBACK TO " + savepoint_name(name)); !done) return std::unexpected(done.error());
  if (const auto* const then = emptied_at_savepoints_.roll_back_to(name)) emptied_ = *then;
  return true;
}

bool Temporary::end(bool keep) {
  if (!std::exchange(active_, false)) return false;
  emptied_at_savepoints_.clear();
  const bool undo = std::exchange(changed_, false) && !keep;
  if (sqlite3_get_autocommit(db_) != 0) return true;  // ON CONFLICT ROLLBACK has ended it
  if (undo) emptied_ = emptied_at_begin_;
  const auto ended = run(undo ? "ROLLBACK" : "COMMIT");
  DDB_ASSERT(ended.has_value());  // nothing is running, and nothing else holds a lock
  return undo;
}

}  // namespace ddb::sql
