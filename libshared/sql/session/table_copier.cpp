#include "sql/session/table_copier.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "sql/parse/sql_error.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/rewrite/read_names.hpp"
#include "sql/schema/foreign_key.hpp"

namespace ddb::sql {

Executed TableCopier::undo_on_failure(const ParsedStatement& s, Draft::Mark mark, const SqlResult<void>& done) {
  if (done) return result_of(s);
  (void)control_.undo_definitions(mark);
  return std::unexpected(done.error());
}

SqlResult<void> TableCopier::fill(const std::string& insert, std::span<const Parameter> parameters) {
  const Restore counters{counters_.values(), counters_.values()};
  const auto filled = runner_.count_rows({.sql = insert, .parameters = parameters, .options = {.fills_new_table = true}});
  return filled ? SqlResult<void>{} : std::unexpected(filled.error());
}

Executed TableCopier::create_as(const ParsedStatement& s, std::span<const Parameter> parameters) {
  const CreateAsHead& head = s.head.create_as;
  if (auto begun = block_.begin_statement(); !begun) return std::unexpected(begun.error());
  if (head.if_not_exists && work_.schema()->find_table(head.table) != nullptr) return result_of(s);
  const Draft::Mark mark = control_.definition_mark();
  const auto create = definition_for_query(s);
  if (!create) return std::unexpected(create.error());
  if (auto defined = executor_.schema_editor().define(*create); !defined) return std::unexpected(defined.error());
  SqlResult<void> filled;
  const std::string insert = fmt::format("INSERT INTO main.{} {}", quote_name(head.table), s.cut(head.select));
  privileges_.while_defining(work_.schema()->find_table(head.table)->id, [&] { filled = fill(insert, parameters); });
  return undo_on_failure(s, mark, filled);
}

/// SQLite writes it for a temporary table of the same name.
SqlResult<std::string> TableCopier::definition_for_query(const ParsedStatement& s) {
  const CreateAsHead& head = s.head.create_as;
  Replacements changes{s};
  replace_names(s, *work_.schema(), changes);
  const StatementPtr renamed = changes.statement();
  const std::string_view select = renamed->cut(renamed->head.create_as.select);
  const auto first_text = [db = work_.db()](const std::string& sql) -> SqlResult<std::string> {
    const auto query = Query::prepare(db, sql);
    const int rc = query ? query->step() : SQLITE_ERROR;
    if (rc == SQLITE_ROW || rc == SQLITE_DONE) return rc == SQLITE_ROW ? query->text(0) : "";
    return std::unexpected(to_sql_error(query ? sqlite_error(db) : query.error()));
  };
  auto made = first_text(fmt::format("CREATE TEMP TABLE {} AS SELECT * FROM ({}) LIMIT 0", quote_name(head.table), select));
  if (!made) return made;
  const auto definition = first_text("SELECT sql FROM sqlite_temp_master WHERE name = " + quote_text(head.table));
  const auto dropped = first_text("DROP TABLE temp." + quote_name(head.table));
  return dropped ? definition : dropped;
}

Executed TableCopier::rebuild(const ParsedStatement& s) {
  if (auto begun = block_.begin_statement(); !begun) return std::unexpected(begun.error());
  const auto before = txn_.present_schema();
  const auto table = rebuild_for(s.cut({0, s.tokens.size()}), *before);
  if (!table) return std::unexpected(to_sql_error(table.error()));
  if (!*table) return refuse("the table has changed meanwhile", Code::conflict);
  const Draft::Mark mark = control_.definition_mark();
  // SQLite allows NULL in a primary key, and PostgreSQL does not.
  const bool adds_key = s.is(s.head.name.last, "REBUILD") && s.is(s.head.name.last + 1, "ADD");
  const auto children = count_children(**table);
  if (!children) return std::unexpected(children.error());
  auto done = copy(**table, adds_key && settings_.options.temporary_keys);
  if (done && (*table)->new_values) done = check_new_values(**table);
  if (done) done = check_children(**table, *children);
  std::vector<Successor> next = done ? successors(*before, *work_.schema()) : std::vector<Successor>{};
  // A DEFAULT may name anybody's sequence, which must not change hands.
  for (Successor& one : next)
    if (txn_.draft() == nullptr || !txn_.draft()->owns(one.key_sequence)) one.key_sequence = 0;
  if (done) done = with_sqlstate(privileges_.inherit(next));
  return undo_on_failure(s, mark, done);
}

SqlResult<void> TableCopier::copy(const TableRebuild& table, bool forbids_null_keys) {
  const Restore keys{settings_.foreign_keys, false};  // children will find their parents again
  const Restore checks{settings_.ignores_checks, true};
  for (const std::string& text : table.before)
    if (auto defined = executor_.schema_editor().define(text); !defined) return defined;
  if (auto forbidden = forbids_null_keys ? forbid_null_keys(table.name) : SqlResult<void>{}; !forbidden) return forbidden;
  if (auto copied = fill(table.copy); !copied) {
    const Error& error = copied.error().error;
    ErrorFacts facts = error.about();
    if (std::exchange(facts.table, table.of) != table.name) return copied;
    // The client does not know the copy's name.
    if (error.cause == Cause::null_value) return refuse(null_value_error(table.of, facts.columns.front(), error.hint));
    return error.cause == Cause::duplicate_key ? refuse(duplicate_key_error(std::move(facts), error.hint)) : copied;
  }
  const auto last = catalog_.row_ids().last(table.table);
  if (!last) return std::unexpected(to_sql_error(last.error()));
  const Table* const made = work_.schema()->find_table(table.name);
  if (*last && **last > 0 && made != nullptr && made->rowid_alias != 0)  // the numbers of deleted rows do not return
    if (auto set = with_sqlstate(catalog_.row_ids().set(made->id, static_cast<uint64_t>(**last) + 1)); !set) return set;
  for (const std::string& text : table.after)
    if (auto defined = executor_.schema_editor().define(text); !defined) return defined;
  return {};
}

/// Of the keys of other tables that refer to a converted column.
SqlResult<TableCopier::Children> TableCopier::count_children(const TableRebuild& table) {
  Children out;
  if (!settings_.foreign_keys || table.converted.empty()) return out;
  const auto schema = txn_.present_schema();
  for (const ForeignKey& key : foreign_keys(*schema)) {
    if (key.parent != schema->find_table(table.of) || key.child == key.parent || key.mismatch) continue;
    const auto is_converted = [&](size_t place) { return table.converted.contains(key.parent->columns[place].name); };
    // A child that has yet to get the parent's new type may store equal values as other texts. Dates and times do.
    const auto are_alike = [&](size_t own, size_t parents) {
      const std::string one = to_lower(key.child->columns[own].type), other = to_lower(key.parent->columns[parents].type);
      return one == other || !(one.starts_with("date") || one.starts_with("time"));
    };
    if (std::ranges::none_of(key.parent_columns, is_converted) ||
        !std::ranges::equal(key.child_columns, key.parent_columns, are_alike))
      continue;
    Delivery counter;
    Executed ran;
    privileges_.without_force([&] { ran = runner_.run({referring_rows(key, "")}, counter); });
    if (!ran) return std::unexpected(ran.error());
    out[{key.child->name, key.child_columns}] = counter.rows();
  }
  return out;
}

/// Under a key that is NOT VALID, some rows may have had no parent before.
SqlResult<void> TableCopier::check_children(const TableRebuild& table, const Children& before) {
  const auto now = count_children(table);
  if (!now) return std::unexpected(now.error());
  for (const auto& [key, count] : *now)
    if (before.contains(key) && count < before.at(key))
      return refuse(SqlState::foreign_key_violation, "FOREIGN KEY constraint failed");
  return {};
}

/// The table must be empty.
SqlResult<void> TableCopier::forbid_null_keys(const std::string& name) {
  const auto schema = txn_.present_schema();
  const Table& table = *schema->find_table(name);
  for (const KeyColumn& key : table.primary_key) {
    const Column* const column = table.column(key.column);
    if (column == nullptr || column->not_null) continue;
    const AlterTable not_null{.table = name, .name = column->name, .change = AlterTable::Change::set_not_null, .text = {}};
    if (auto altered = executor_.schema_editor().alter(not_null); !altered) return altered;
  }
  return {};
}

/// True if a temporary table refers to a row that this one lacks.
static bool has_orphans(sqlite3* db, const std::string& parent) {
  const auto found = Query::prepare(db, "PRAGMA temp.foreign_key_check");
  while (found && found->step() == SQLITE_ROW)
    if (same_name(found->text(2), parent)) return true;
  return false;
}

/// The rows wait in another table, because SQLite would make views and foreign keys follow a renamed one.
SqlResult<void> TableCopier::rewrite(const TemporaryRewrite& table) {
  block_.log().give_up();
  Temporary& temporary = work_.temporary();
  const std::string name = "temp." + quote_name(table.table), rows = "temp." + quote_name(table.table + " before ALTER");
  const std::string indexes = temporary.parts_of(table.table, "index"), triggers = temporary.parts_of(table.table, "trigger");
  const bool is_emptied = temporary.is_emptied_at_commit(table.table);
  const auto run = [&](const std::string& sql) {
    const auto ran = runner_.count_rows({sql});
    return ran ? SqlResult<void>{} : std::unexpected(ran.error());
  };
  const Restore counters{counters_.values(), counters_.values()};
  auto done = run(fmt::format("CREATE TABLE {} ({})", rows, table.columns));
  if (done) done = run(fmt::format("INSERT INTO {} SELECT {} FROM {}", rows, table.values, name));
  if (const Restore keys{settings_.options.temporary_keys, false}; done) {  // children keep theirs
    done = run("DROP TABLE " + name);
    if (done) done = run(table.create);
  }
  if (done && is_emptied) temporary.empty_at_commit();
  if (done) done = with_sqlstate(work_.run(indexes));
  if (done) done = work_.temporary_keys().check_new(*work_.schema());
  if (done) done = run(fmt::format("INSERT INTO {} ({}) SELECT * FROM {}", name, table.columns, rows));
  if (done) done = with_sqlstate(work_.temporary_keys().check_deferred(table.table));
  if (done && has_orphans(work_.db(), table.table))
    return refuse(SqlState::foreign_key_violation, "FOREIGN KEY constraint failed");
  if (done) done = with_sqlstate(work_.run(triggers));
  return done ? run("DROP TABLE " + rows) : done;
}

/// Checks the constraints that the copy has not.
SqlResult<void> TableCopier::check_new_values(const TableRebuild& table) {
  const AlterTable keys{.table = table.of, .name = {}, .change = AlterTable::Change::add_foreign_key, .text = {}};
  if (auto checked = settings_.foreign_keys ? checker_.check(keys) : SqlResult<void>{}; !checked) return checked;
  for (const std::string& text : table.after)
    if (const auto unique = parse_deferred_unique(parse_statement(text)))
      if (auto checked = checker_.check(*unique); !checked) return checked;
  return {};
}

}  // namespace ddb::sql
