// CREATE, ALTER and DROP.
#include <sqlite3.h>

#include <algorithm>

#include "sql/change/add_primary_key.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

namespace {

/// The table that a DROP TABLE is about; nullptr: it is another statement, or there is none.
const Table* dropped_table(const ParsedStatement& s, const Schema& schema) {
  if (s.head.kind != StatementKind::drop || s.head.tag != "DROP TABLE" || s.head.object.empty()) return nullptr;
  return schema.find_table(s.head.object.back());
}

/// A full-text table can only be renamed.
bool alters_text(const ParsedStatement& s, const Schema& schema) {
  const Table* const table = s.head.tag == "ALTER TABLE" && !s.head.object.empty() ? schema.find_table(s.head.object.back()) : nullptr;
  return table != nullptr && table->text && !(s.is(s.tokens.size() - 3, "RENAME") && s.is(s.tokens.size() - 2, "TO"));
}

SqlError unfit(const AlterTable& added) {
  const bool null = added.change == AlterTable::Change::set_not_null;
  const bool check = added.change == AlterTable::Change::add_check;
  if (added.change == AlterTable::Change::add_unique) {
    std::string columns;
    const ParsedStatement names = parse_statement(added.text);
    for (size_t i = 0; i < names.tokens.size(); i += 2) columns += (i == 0 ? "" : ", ") + added.table + "." + names.name(i);
    return to_sql_error({Code::exists, "UNIQUE constraint failed: " + columns, "two rows have the same values", {}}, SQLITE_CONSTRAINT_UNIQUE);
  }
  if (added.change == AlterTable::Change::add_exclusion)
    return to_sql_error({Code::failed, "EXCLUDE constraint failed: " + added.name, "the table has such rows: change them first", {}});
  const std::string what = null    ? "NOT NULL constraint failed: " + added.table + "." + added.name
                           : check ? "CHECK constraint failed: " + added.name
                                   : "FOREIGN KEY constraint failed";
  return to_sql_error({Code::failed, what, "the table has such rows: change them first", {}},
                      null ? SQLITE_CONSTRAINT_NOTNULL : check ? SQLITE_CONSTRAINT_CHECK : SQLITE_CONSTRAINT_FOREIGNKEY);
}

/// The constraint that a postponed statement adds; nullopt: none.
std::optional<AlterTable> forbids(std::string_view ddl) {
  if (const auto key = parse_add_primary_key(ddl)) {
    std::string columns;
    for (const std::string& column : key->columns) columns += (columns.empty() ? "" : ", ") + quote_name(column);
    return AlterTable{.table = key->table, .name = {}, .change = AlterTable::Change::add_unique, .text = std::move(columns)};
  }
  auto altered = parse_alter_table(ddl);
  return altered && !unfit_rows(*altered).empty() ? std::move(altered) : std::nullopt;
}

}  // namespace

/// Runs `body` in the open transaction, or in one of its own.
SqlResult<StatementResult> Session::Impl::as_transaction(const std::function<StatementSqlResult()>& body) {
  if (open) return body();
  for (int tries = 1;; ++tries) {
    open = true;
    replayable = false;
    auto done = body();
    if (done) {
      if (auto committed = commit({}); !committed) done = std::unexpected(committed.error());
    }
    close();
    if (done || !worth_restarting(done.error().error) || tries >= options.attempts_max) return done;
  }
}

/// What a statement does to rows that a foreign key is about, and what it asks of them.
SqlResult<void> Session::Impl::keep_duties(const KeyDuties& duties) {
  if (duties.empty()) return {};
  executor.lock_all_reads();
  DiscardRows discard;
  for (const std::string& text : duties.actions) {
    Delivery delivery{discard};
    if (const auto ran = run({text, {}, nullptr}, delivery); !ran) return std::unexpected(ran.error());
  }
  for (const KeyDuties::Check& check : duties.checks) {
    Delivery delivery{discard};
    if (const auto ran = run({check.query, {}, nullptr}, delivery); !ran) return std::unexpected(ran.error());
    if (delivery.rows() > 0) return std::unexpected(to_sql_error(check.error, SQLITE_CONSTRAINT_FOREIGNKEY));
  }
  return {};
}

/// Rows could not be inserted any more.
SqlResult<void> Session::Impl::keep_drawn(const ParsedStatement& s) const {
  const auto schema = executor.present_schema();
  const Table* const table = dropped_table(s, *schema);
  const std::string column = table != nullptr && Sequence::of(*table) ? drawn_from(*schema, *table) : std::string{};
  if (column.empty()) return {};
  return std::unexpected(to_sql_error({Code::failed, "cannot drop sequence " + table->name + ": the DEFAULT of " + column + " draws from it", "drop that first", {}}));
}

/// An open transaction that has read the table's previous definition is repeated, if it can be.
SqlResult<std::unique_ptr<env::KvTxn>> Session::Impl::lock_definition(const ParsedStatement& s) {
  for (;;) {
    if (auto begun = open ? executor.begin(as_of) : Result<void>{}; !begun) return std::unexpected(to_sql_error(begun.error()));
    auto lock = executor.lock_definition(s);
    if (lock || !open) return lock;
    const Error& why = lock.error().error;
    if (executor.transaction_lost() && !worth_restarting(why)) close();
    if (!worth_restarting(why) || (why.code == Code::deadlock && options.tells_deadlocks)) return replayable = false, std::move(lock);
    if (auto restarted = restart(lock.error()); !restarted) return std::unexpected(restarted.error());
  }
}

SqlResult<StatementResult> Session::Impl::define(const ParsedStatement& s) {
  if (executor.temporary().owns(s)) {
    DiscardRows discard;
    Delivery delivery{discard};
    return run({s.text, {}, &s}, delivery);
  }
  if (as_of || !fixed_setting().empty()) return std::unexpected(only_reads());
  if (executor.is_read_only()) return std::unexpected(read_only_session());
  if (auto error = virtual_table(s)) return std::unexpected(to_sql_error(*std::move(error)));
  // .schema shows them among the user's.
  const bool of_sqlite = s.head.tag == "CREATE TABLE" && !s.head.object.empty() && (is_statistics_table(s.head.object.back()) || same_name(s.head.object.back(), "sqlite_sequence"));
  if (of_sqlite) return result_of(s);
  const auto lock = lock_definition(s);
  if (!lock) return std::unexpected(lock.error());
  if (open) executor.forget_definitions();
  if (const auto name = internal_name(s, *executor.present_schema())) {
    return refuse("the name " + std::string{s.text.substr(name->offset, name->size)} + " is reserved", Code::refused);
  }
  if (alters_text(s, *executor.present_schema())) return refuse("virtual tables may not be altered", Code::failed);
  if (auto kept = keep_drawn(s); !kept) return std::unexpected(kept.error());
  if (open && s.head.kind != StatementKind::alter) {  // which takes more than SQLite's
    if (auto wrong = parse_error(executor.connection(), s.text)) return std::unexpected(*std::move(wrong));
  }
  replayable = false;
  const std::string_view ddl = s.cut({0, s.tokens.size()});
  const auto anew = rebuild_for(ddl, *executor.present_schema());
  if (!anew) return std::unexpected(to_sql_error(anew.error()));
  if (*anew) return as_transaction([&] { return rebuild(s); });
  if (const auto unique = parse_deferred_unique(s)) return open ? alter(s, *unique) : alter_now(s, *unique);
  if (const auto altered = parse_alter_table(s.text)) return open ? alter(s, *altered) : alter_now(s, *altered);
  if (open && parse_add_primary_key(ddl)) return add_primary_key(s);
  if (!s.head.create_as.select.empty()) return as_transaction([&] { return create_as(s); });
  const KeyDuties duties = executor.foreign_keys ? key_duties(*executor.present_schema(), s, executor.asked_for_foreign_keys) : KeyDuties{};
  if (!duties.empty() || dropped_table(s, *executor.present_schema()) != nullptr) {
    return as_transaction([&] { return define_with(s, duties); });
  }
  if (auto done = executor.define(ddl); !done) return std::unexpected(placed_in(s, done.error()));
  return result_of(s);
}

/// Where in the text SQLite stops, if that is what is wrong.
SqlError Session::Impl::placed_in(const ParsedStatement& s, SqlError error) {
  const auto parsed = parse_error(executor.connection(), s.text);
  if (parsed && parsed->error.message == error.error.message) error.position = parsed->position;
  return error;
}

/// What belongs to the statement besides itself happens with it, or not at all.
SqlResult<StatementResult> Session::Impl::define_with(const ParsedStatement& s, const KeyDuties& duties) {
  if (auto begun = executor.begin(); !begun) return std::unexpected(to_sql_error(begun.error()));
  const Table* const table = dropped_table(s, executor.schema());
  const std::vector<std::string> sequences = table != nullptr ? sequences_of(executor.schema(), *table) : std::vector<std::string>{};
  if (auto kept = keep_duties(duties); !kept) return std::unexpected(kept.error());
  if (auto done = executor.define(s.cut({0, s.tokens.size()})); !done) return std::unexpected(placed_in(s, done.error()));
  for (const std::string& name : sequences) {  // that the table alone drew from, if they belong to it
    if (auto done = executor.define("DROP TABLE IF EXISTS main." + quote_name(name)); !done) return std::unexpected(done.error());
  }
  return result_of(s);
}

SqlResult<bool> Session::Impl::finds(const std::string& query) {
  DiscardRows discard;
  Delivery delivery{discard};
  const auto looked = execute_any({query, {}, nullptr}, delivery);
  if (!looked) return std::unexpected(looked.error());
  return delivery.rows() > 0;
}
SqlResult<bool> Session::Impl::has_unfit(const AlterTable& added) { return finds(unfit_rows(added)); }

/// Rows that do not fit may still come when the constraint is there: of others, or because others take their parents away.
SqlResult<bool> Session::Impl::may_unfit(const AlterTable& added) {
  const Table* const table = executor.schema().find_table(added.table);
  if (table == nullptr || !executor.made(*table)) return true;
  return added.change == AlterTable::Change::add_foreign_key ? finds("SELECT 1 FROM main." + quote_name(table->name) + " LIMIT 1") : false;
}

/// Without a transaction. NOT NULL, CHECK and FOREIGN KEY are for rows that are there, too: once every gateway keeps to it, a row that
/// does not came before; then the table is as it was.
SqlResult<StatementResult> Session::Impl::alter_now(const ParsedStatement& s, const AlterTable& added) {
  const bool forbids = !unfit_rows(added).empty();
  for (const bool changed : {false, true}) {
    if (changed) {
      if (auto done = executor.define(s.cut({0, s.tokens.size()})); !done) return std::unexpected(done.error());
    }
    const auto found = forbids ? has_unfit(added) : SqlResult<bool>{false};
    if (found && !*found) continue;
    if (changed) {
      if (auto undone = executor.define(undo(added)); !undone) return std::unexpected(undone.error());
    }
    return std::unexpected(found ? unfit(added) : found.error());
  }
  return result_of(s);
}

/// In a transaction: rows of others that do not fit may come until it has committed.
SqlResult<StatementResult> Session::Impl::alter(const ParsedStatement& s, const AlterTable& added) {
  if (builds_on_later(s)) return put_off(s, added.table);
  const Draft::Mark mark = executor.definitions();
  if (auto done = added.is_index() ? executor.define(s.cut({0, s.tokens.size()})) : executor.alter(added); !done) return std::unexpected(done.error());
  if (unfit_rows(added).empty()) return result_of(s);
  executor.lock_all_reads();
  auto found = has_unfit(added);
  if (found && !*found) {
    const auto may = may_unfit(added);
    if (may && *may) later.push_back({.ddl = {}, .added = AddedConstraint{added, executor.schema()}});
    if (may) return result_of(s);
    found = may;
  }
  if (auto undone = executor.undo_definitions(mark); !undone) return std::unexpected(to_sql_error(undone.error()));
  return std::unexpected(found ? unfit(added) : found.error());
}

SqlResult<StatementResult> Session::Impl::rebuild(const ParsedStatement& s) {
  if (auto begun = executor.begin(); !begun) return std::unexpected(to_sql_error(begun.error()));
  const auto table = rebuild_for(s.cut({0, s.tokens.size()}), executor.schema());
  if (!table) return std::unexpected(to_sql_error(table.error()));
  if (!*table) return refuse("the table has changed meanwhile", Code::conflict);
  const Draft::Mark mark = executor.definitions();
  const auto before = executor.present_schema();
  const Executor::Counters counters = executor.counters;
  const bool keys = std::exchange(executor.foreign_keys, false);  // rows that refer to the table's find them again
  auto done = run_rebuild(**table);
  executor.foreign_keys = keys;
  executor.counters = counters;
  if (done && (*table)->new_values) {
    std::vector<AlterTable> constraints;  // that the copy has not looked at
    if (keys) constraints.push_back({.table = (*table)->of, .name = {}, .change = AlterTable::Change::add_foreign_key, .text = {}});
    for (const std::string& text : (*table)->after)
      if (auto index = parse_deferred_unique(parse_statement(text))) constraints.push_back(*std::move(index));
    for (const AlterTable& one : constraints) {
      const auto unfitting = done ? has_unfit(one) : false;
      if (!unfitting || *unfitting) done = std::unexpected(unfitting ? unfit(one) : unfitting.error());
    }
  }
  if (done) {
    std::ranges::move(successors(*before, executor.schema()), std::back_inserter(rebuilt));
    return result_of(s);
  }
  if (executor.in_transaction()) (void)executor.undo_definitions(mark);
  return std::unexpected(done.error());
}

SqlResult<void> Session::Impl::run_rebuild(const TableRebuild& table) {
  for (const std::string& text : table.before) {
    if (auto defined = executor.define(text); !defined) return defined;
  }
  DiscardRows discard;
  Delivery delivery{discard};
  executor.fills_new_table = true;
  auto copied = run({table.copy, {}, nullptr}, delivery);
  executor.fills_new_table = false;
  if (!copied) {  // the user knows but one of the two
    std::string& said = copied.error().error.message;
    if (const size_t at = said.find(table.name + "."); at != said.npos) said.replace(at, table.name.size(), table.of);
    return std::unexpected(copied.error());
  }
  const auto last = catalog.row_ids().last(table.table);
  if (!last) return std::unexpected(to_sql_error(last.error()));
  const Table* const made = executor.schema().find_table(table.name);
  if (*last && **last > 0 && made != nullptr && made->rowid_alias != 0) {  // numbers of deleted rows do not return
    if (auto set = catalog.row_ids().set(made->id, static_cast<uint64_t>(**last) + 1); !set) return std::unexpected(to_sql_error(set.error()));
  }
  for (const std::string& text : table.after) {
    if (auto defined = executor.define(text); !defined) return defined;
  }
  return {};
}

/// The rows are written anew for it, while everybody works: not before the transaction has committed.
SqlResult<StatementResult> Session::Impl::add_primary_key(const ParsedStatement& s) {
  uint64_t next_id = executor.schema().next_id;
  const auto key = parse_add_primary_key(s.cut({0, s.tokens.size()}));
  if (const auto may = clustered_by(*key, executor.schema(), next_id); !may) return std::unexpected(to_sql_error(may.error()));
  return put_off(s, key->table);
}

/// Rows that violate it are reported now, as for any other constraint.
SqlResult<StatementResult> Session::Impl::put_off(const ParsedStatement& s, const std::string& table) {
  if (const auto forbidden = forbids(s.cut({0, s.tokens.size()}))) {
    executor.lock_all_reads();
    const auto unfits = has_unfit(*forbidden);
    if (!unfits) return std::unexpected(unfits.error());
    if (*unfits) return std::unexpected(unfit(*forbidden));
  }
  const Table* const found = executor.schema().find_table(table);
  later.push_back({.ddl = std::string{s.cut({0, s.tokens.size()})}, .added = {}, .table = found == nullptr ? 0 : found->id, .name = table});
  return result_of(s);
}

/// It names a table that something put off is about.
bool Session::Impl::builds_on_later(const ParsedStatement& s) const {
  return std::ranges::any_of(later, [&](const Later& one) {
    const auto table = executor.schema().tables.find(one.table);
    if (one.ddl.empty() || table == executor.schema().tables.end()) return false;
    for (size_t i = 0; i < s.tokens.size(); ++i)
      if (s.is_identifier(i) && same_name(s.name(i), table->second.name)) return true;
    return false;
  });
}

/// Before the commit: rows that violate a postponed constraint are an error.
SqlResult<void> Session::Impl::judge_later() {
  for (const Later& one : later) {
    const auto forbidden = one.ddl.empty() || !executor.schema().tables.contains(one.table) ? std::nullopt : forbids(one.ddl);
    if (!forbidden) continue;
    executor.lock_all_reads();
    const auto found = has_unfit(*forbidden);
    if (!found) return std::unexpected(found.error());
    if (*found) return std::unexpected(unfit(*forbidden));
  }
  return {};
}

/// After the commit: runs the postponed statements, and returns their errors.
std::vector<std::string> Session::Impl::catch_up(const std::vector<Later>& put_off) {
  std::vector<std::string> wrong;
  for (const Later& one : put_off) {
    const auto schema = executor.present_schema();
    if (!one.ddl.empty() && !schema->tables.contains(one.table) && schema->find_table(one.name) == nullptr) continue;  // it was dropped
    const auto added = one.added ? one.added->present(*schema) : std::nullopt;
    const auto found = added ? has_unfit(*added) : SqlResult<bool>{false};
    auto ran = found ? SqlResult<void>{} : std::unexpected(found.error());
    if (!one.ddl.empty()) {
      const ParsedStatement s = parse_statement(one.ddl);
      DiscardRows discard;
      Delivery delivery{discard};
      const auto defined = s.head.kind == StatementKind::pragma ? pragma(s, delivery) : define(s);
      if (!defined) ran = std::unexpected(defined.error());
    } else if (found && *found) {
      ran = std::unexpected(unfit(*added));
      if (auto undone = executor.define(undo(*added)); !undone) ran = undone;
    }
    if (!ran) wrong.push_back(ran.error().error.message);
  }
  return wrong;
}

/// The table is made with the columns SQLite would give it, then filled.
SqlResult<StatementResult> Session::Impl::create_as(const ParsedStatement& s) {
  const CreateAsHead& head = s.head.create_as;
  if (auto begun = executor.begin(); !begun) return std::unexpected(to_sql_error(begun.error()));
  if (head.if_not_exists && executor.schema().find_table(head.table) != nullptr) return result_of(s);
  const Draft::Mark mark = executor.definitions();
  const auto create = create_table_like(s);
  if (!create) return std::unexpected(create.error());
  if (auto done = executor.define(*create); !done) return std::unexpected(done.error());
  const Executor::Counters counters = executor.counters;  // filling the table counts for nothing, as in SQLite
  DiscardRows discard;
  Delivery delivery{discard};
  executor.fills_new_table = true;
  auto filled = run({"INSERT INTO main." + quote_name(head.table) + " " + std::string{s.cut(head.select)}, {}, nullptr}, delivery);
  executor.fills_new_table = false;
  executor.counters = counters;
  if (filled) return result_of(s);
  if (executor.in_transaction()) (void)executor.undo_definitions(mark);
  return filled;
}

/// CREATE TABLE as SQLite words it for the columns of the SELECT.
SqlResult<std::string> Session::Impl::create_table_like(const ParsedStatement& s) {
  const std::string name = quote_name(s.head.create_as.table);
  Edits edits{s.text};
  replace_names(s, executor.schema(), edits);
  const TokenSpan select = s.head.create_as.select;
  const std::string text = edits.apply(s.tokens[select.first].offset, s.tokens[select.last - 1].end());
  sqlite3* db = executor.connection();
  const auto run_text = [&](const std::string& sql) -> Result<std::string> {
    auto query = Query::prepare(db, sql);
    if (!query) return std::unexpected(query.error());
    const int rc = query->step();
    if (rc == SQLITE_ROW) return std::get<std::string>(codec::to_owned(query->column(0)));
    return rc == SQLITE_DONE ? Result<std::string>{} : std::unexpected(sqlite_error(db));
  };
  // A real name, for SQLite writes it into the text; a temporary table, for it must not stay.
  auto made = run_text("CREATE TEMP TABLE " + name + " AS SELECT * FROM (" + text + ") LIMIT 0");
  if (!made) {
    SqlError error = to_sql_error(made.error(), sqlite3_extended_errcode(db));
    return std::unexpected(std::move(error));
  }
  auto sql = run_text("SELECT sql FROM sqlite_temp_master WHERE name = " + quote_text(s.head.create_as.table));
  if (auto dropped = run_text("DROP TABLE temp." + name); !dropped) sql = dropped;
  if (!sql) return std::unexpected(to_sql_error(sql.error()));
  return *std::move(sql);
}

SqlResult<void> Session::may_define(std::string_view ddl) { return impl_->may_define(parse_statement(ddl)); }

SqlResult<void> Session::restate(std::span<const Restatement> restatements) {
  Impl& self = *impl_;
  if (auto settled = self.settle(); !settled) return settled;
  if (!self.open) return refuse("objects get other texts only in a transaction", Code::refused);
  if (self.as_of || !self.fixed_setting().empty()) return std::unexpected(only_reads());
  if (self.executor.is_read_only()) return std::unexpected(read_only_session());
  if (auto may = self.executor.is_running() ? self.executor.may_define_within() : SqlResult<void>{}; !may) return may;
  auto begun = self.turn ? self.take_turn(WriteTurn::Need::rows) : Result<void>{};
  if (begun) begun = self.executor.begin();
  if (!begun) return std::unexpected(to_sql_error(begun.error()));
  self.replayable = false;
  const auto before = self.executor.present_schema();
  if (auto done = self.executor.restate(restatements); !done) return done;
  for (const auto& [id, text] : restatements) {
    const ParsedStatement s = parse_statement(text);
    const auto maker = before->views.contains(id) ? self.makers.find(to_lower(before->views.at(id).name)) : self.makers.end();
    if (maker != self.makers.end()) self.makers[to_lower(s.head.object.back())] = maker->second;
    self.note_for_audit("ALTER" + s.head.tag.substr(s.head.tag.find(' ')), s, StatementResult{});
  }
  return {};
}

}  // namespace ddb::sql
