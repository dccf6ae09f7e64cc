// CREATE, ALTER, DROP and TRUNCATE, where PostgreSQL's are more than one statement of ddb.
#include <fmt/format.h>

#include <algorithm>

#include "pg/backend_inside.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/define/partition.hpp"
#include "pg/definer.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/catalog/deferred_unique.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

namespace {

bool is_named(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::any_of(names, [&](const std::string& one) { return sql::same_name(one, name); });
}

/// Constraints of other tables that refer to one of these.
std::vector<ConstraintView> references_to(const std::vector<std::string>& tables, const sql::Schema& schema) {
  std::vector<ConstraintView> out;
  for (ConstraintView& one : constraints_around(schema, tables))
    if (one.parent != nullptr && is_named(tables, one.parent->name) && !is_named(tables, one.table->name))
      out.push_back(std::move(one));
  return out;
}

bool speaks_of(std::string_view sql, std::string_view name) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is_name(i) && sql::same_name(s.name(i), name)) return true;
  return false;
}

/// Those that refer to others go first, so that no row is left without its parent.
std::vector<std::string> children_first(std::vector<std::string> tables, const sql::Schema& schema) {
  const auto constraints = constraints_around(schema, tables);
  std::vector<std::string> out;
  while (!tables.empty()) {
    const auto free = std::ranges::find_if(tables, [&](const std::string& table) {
      return std::ranges::none_of(constraints, [&](const ConstraintView& one) {
        return one.parent != nullptr && sql::same_name(one.parent->name, table) && !sql::same_name(one.table->name, table) &&
               is_named(tables, one.table->name);
      });
    });
    const auto next = free == tables.end() ? tables.begin() : free;  // a circle
    out.push_back(*next);
    tables.erase(next);
  }
  return out;
}

/// The one that belongs to a column, and that no other draws from.
std::vector<std::string> drops_of_sequence(const sql::Schema& schema, const sql::Table& table, const std::string& column) {
  const std::string name = sql::drawn_by(*table.find_column(column));
  const auto found = name.empty() ? std::nullopt : sql::find_sequence(schema, name);
  const auto draws = [&](const sql::Column& one) { return sql::drawn_by(one) == name; };
  if (!found || std::ranges::count_if(table.columns, draws) > 1 ||
      !is_named(sql::sequences_of(schema, table), found->table->name))
    return {};
  return {"DROP TABLE " + sql::quote_name(found->table->name)};
}

/// Those that draw from a sequence among these relations.
std::vector<std::string> drops_of_defaults(const sql::Schema& schema, const std::vector<std::string>& names) {
  std::vector<std::string> out;
  for (const auto& [id, table] : schema.tables) {
    for (const sql::Column& column : table.columns) {
      const std::string name = sql::identity_of(column) == sql::Identity::none ? sql::drawn_by(column) : "";
      const auto found = name.empty() ? std::nullopt : sql::find_sequence(schema, name);
      if (found && sql::Sequence::of(*found->table) && is_named(names, found->table->name))
        out.push_back(fmt::format("ALTER TABLE {} ALTER COLUMN {} DROP DEFAULT", sql::quote_name(table.name),
                                  sql::quote_name(column.name)));
    }
  }
  return out;
}

}  // namespace

/// One that stands alone is a transaction by itself. Several are one, which ends with them if nothing else belongs to it.
SqlResult<void> Backend::run_together(const std::vector<std::string>& statements, bool alone) {
  const bool own = alone && !block_ && !implicit_;
  if (!own || statements.size() > 1) {
    if (auto begun = begin_implicit(); !begun) return begun;
  }
  for (const auto& statement : statements) {
    if (auto done = execute_own(statement); !done) return done;
  }
  return own ? end_implicit() : SqlResult<void>{};
}

Backend::Tag Backend::run_script(const ScriptCommand& command, bool alone) {
  const bool comments = partitioned_ && command.tag == "COMMENT";
  if (comments && Partition::find(*schema(), sql::parse_statement(command.statements.front()).name(2))) return command.tag;
  if (auto done = run_together(command.statements, alone); !done) return std::unexpected(done.error());
  return command.tag;
}

Backend::Tag Backend::create(const CreateCommand& command, std::span<const sql::Parameter> parameters, bool alone) {
  const sql::Head head = sql::parse_statement(command.sql).head;
  const bool there = !head.temporary && !head.object.empty() && schema()->find_table(head.object.back()) != nullptr;
  const bool several = !there && (!command.before.empty() || !command.after.empty()), own = alone && !block_ && !implicit_;
  if (auto done = several ? run_together(command.before, false) : SqlResult<void>{}; !done) return std::unexpected(done.error());
  NoRows none;
  auto tag = run_sql(*Statement::of_sql(command.sql), parameters, none, alone);
  if (!tag) return tag.error().position.reset(), tag;
  auto done = several ? run_together(command.after, false) : SqlResult<void>{};
  if (done && several && own) done = end_implicit();
  if (done) done = note_at_commit(command.at_commit);
  if (!done) return std::unexpected(done.error());
  for (const std::string& implied : command.notices) notice(Severity::debug, "00000", implied);
  return tag;
}

SqlResult<void> Backend::note_at_commit(const std::string& sql) {
  if (sql.empty()) return {};
  if (sql.starts_with("DELETE")) session_->empty_at_commit();
  else if (block_ || implicit_) at_commit_.push_back(sql);
  else return execute_own(sql);
  return {};
}

Backend::Tag Backend::create_as(const CreateAsCommand& command, std::span<const sql::Parameter> parameters, bool alone) {
  const bool own = alone && !block_ && !implicit_;
  if (command.conditional && with_temporaries()->find_table(command.table) != nullptr) {
    notice(Severity::notice, "42P07", "relation \"" + command.table + "\" already exists, skipping");
    return "CREATE TABLE AS";
  }
  if (auto begun = begin_implicit(); !begun) return std::unexpected(begun.error());
  Tag tag = create({.sql = command.definition, .at_commit = command.at_commit},
                   command.insertion.empty() && command.fills ? parameters : parameters.first(0), false);
  if (tag && !command.insertion.empty()) {
    const auto insertion = make_statement(command.insertion);
    NoRows none;
    session_->fill_new_table(!block_);
    const auto filled = insertion ? execute_sql(**insertion, parameters, none) : std::unexpected(insertion.error());
    session_->fill_new_table(false);
    tag = filled ? Tag{fmt::format("SELECT {}", filled->changes)} : std::unexpected(filled.error());
  }
  if (!tag) return tag.error().position.reset(), tag;
  if (auto ended = own ? end_implicit() : SqlResult<void>{}; !ended) return std::unexpected(ended.error());
  return command.fills ? tag : "CREATE TABLE AS";
}

/// Here and not in the session, so that pg_blocking_pids() knows of the wait.
SqlResult<void> Backend::await_writers(const std::vector<std::string>& tables) {
  if (surroundings_.gateways == nullptr) return {};
  const auto schema = with_temporaries();
  std::set<uint64_t> ids;
  for (const std::string& name : tables)
    if (const sql::Table* const table = schema->find_table(name); table != nullptr && table->id < temporary_ids)
      ids.insert(table->id);
  const auto blockers = session_->open_writers(ids);
  const auto waited = blockers ? locks_.wait_out(*blockers, settings_.lock_timeout()) : std::unexpected(blockers.error());
  return waited ? SqlResult<void>{} : std::unexpected(sql::to_sql_error(waited.error()));
}

Backend::Tag Backend::truncate(const TruncateCommand& command, bool alone) {
  const auto schema = this->schema();
  std::vector<std::string> tables = command.tables;
  for (auto others = references_to(tables, *schema); !others.empty(); others = references_to(tables, *schema)) {
    if (!command.cascades) {
      return refuse("0A000", "cannot truncate a table referenced in a foreign key constraint",
                    "Truncate table \"" + others[0].table->name + "\" at the same time, or use TRUNCATE ... CASCADE.");
    }
    tables.push_back(others[0].table->name);
  }
  if (auto waited = await_writers(tables); !waited) return std::unexpected(waited.error());
  std::vector<std::string> statements;
  for (const auto& table : children_first(tables, *schema)) statements.push_back("TRUNCATE " + sql::quote_name(table));
  for (const auto& name : command.restart ? tables : std::vector<std::string>{}) {
    const sql::Table* const table = schema->find_table(name);
    for (const sql::Column& column : table == nullptr ? std::vector<sql::Column>{} : table->columns) {
      const bool key = column.id == table->rowid_alias;
      const std::string sequence = key ? sql::quote_name(table->name + "_" + column.name + "_seq") : sql::drawn_by(column);
      const auto found = sequence.empty() ? std::nullopt : sql::find_sequence(*schema, sequence);
      if (found && (key || found->sequence.owned))
        statements.push_back("SELECT setval(" + sql::quote_text(sequence) + ", " + std::to_string(found->sequence.start) +
                             ", 0)");
    }
  }
  if (auto done = run_together(statements, alone); !done) return std::unexpected(done.error());
  return "TRUNCATE TABLE";
}

Backend::Tag Backend::drop(const DropCommand& command, bool alone) {
  const auto schema = this->schema();
  const std::string kind = command.kind == "SEQUENCE" ? "TABLE" : command.kind;
  std::vector<std::string> statements;
  if (command.kind == "TABLE") {
    for (const auto& name : command.names)
      if (find_query(*schema, name) != nullptr)
        return refuse("42809", "\"" + name + "\" is not a table", "Use DROP MATERIALIZED VIEW to remove a materialized view.");
    for (const auto& one : references_to(command.names, *schema)) {
      if (!command.cascades) {
        return refuse(
            "2BP01", "cannot drop table " + one.parent->name + " because other objects depend on it",
            "constraint " + one.name + " of table " + one.table->name + " does: drop it first, or use DROP ... CASCADE");
      }
      statements.push_back("ALTER TABLE " + sql::quote_name(one.table->name) + " DROP CONSTRAINT " + sql::quote_name(one.name));
    }
  }
  if (command.cascades) std::ranges::move(drops_of_defaults(*schema, command.names), std::back_inserter(statements));
  for (const auto& name : command.if_exists ? std::vector<std::string>{} : command.names) {
    const bool there = command.kind == "TABLE" ? with_temporaries()->find_table(name) != nullptr
                       : command.kind == "VIEW"
                           ? schema->find_view(name) != nullptr || session_->describe("SELECT * FROM " + sql::quote_name(name))
                           : true;
    if (!there) return refuse("42P01", sql::to_lower(command.kind) + " \"" + name + "\" does not exist");
  }
  for (const auto& name : kind == "TABLE" ? children_first(command.names, *schema) : command.names) {
    if (command.kind == "SEQUENCE" && numbers_a_column(name)) {
      if (!command.cascades)
        return refuse("2BP01", "cannot drop sequence " + name + " because other objects depend on it", "use DROP ... CASCADE");
      dropped_sequences_.insert(name);
      continue;
    }
    if (command.if_exists && kind == "TABLE" && with_temporaries()->find_table(name) == nullptr) {
      notice(Severity::notice, "00000", sql::to_lower(command.kind) + " \"" + name + "\" does not exist, skipping");
      continue;
    }
    statements.push_back("DROP " + kind + (command.if_exists ? " IF EXISTS " : " ") + sql::quote_name(name));
  }
  const std::vector<std::string> readers = kind == "INDEX" ? std::vector<std::string>{} : views_of(command.names);
  const bool views = command.cascades ? kind != "INDEX" && !schema->views.empty() : !readers.empty();
  if (auto done = run_together(statements, alone && !views); !done) return std::unexpected(done.error());
  for (const auto& view : command.cascades ? std::vector<std::string>{} : readers) {
    if (session_->describe("SELECT * FROM " + sql::quote_name(view))) continue;
    return refuse(
        "2BP01",
        "cannot drop " + sql::to_lower(command.kind) + " " + command.names.front() + " because other objects depend on it",
        "view " + view + " does: drop it first, or use DROP ... CASCADE");
  }
  for (const auto& name : views&& command.cascades ? command.names : std::vector<std::string>{}) {
    if (auto done = drop_views_of(name); !done) return std::unexpected(done.error());
  }
  if (views && alone) {
    if (auto ended = end_implicit(); !ended) return std::unexpected(ended.error());
  }
  return "DROP " + command.kind;
}

/// Others that can be read, and name one of these.
std::vector<std::string> Backend::views_of(const std::vector<std::string>& names) {
  std::vector<std::string> out;
  for (const auto& [id, view] : schema()->views) {
    const bool reads = (is_relation(view) || !materialized_by(view.name).empty()) && !is_named(names, view.name) &&
                       std::ranges::any_of(names, [&](const std::string& name) { return speaks_of(view.sql, name); });
    if (reads && session_->describe("SELECT * FROM " + sql::quote_name(view.name))) out.push_back(view.name);
  }
  return out;
}

/// Those that cannot be read any more, and those that read them.
SqlResult<void> Backend::drop_views_of(const std::string& gone) {
  const auto schema = this->schema();
  for (const auto& [id, view] : schema->views) {
    const std::string name = sql::quote_name(view.name);
    if (!speaks_of(view.sql, gone) || session_->describe("SELECT * FROM " + name)) continue;
    if (auto done = execute_own("DROP VIEW IF EXISTS " + name); !done) return done;
    if (const std::string table{materialized_by(view.name)}; schema->find_table(table) != nullptr) {
      if (auto done = execute_own("DROP TABLE IF EXISTS " + sql::quote_name(table)); !done) return done;
      if (auto done = drop_views_of(table); !done) return done;
    }
    if (auto done = drop_views_of(view.name); !done) return done;
  }
  return {};
}

/// An INTEGER PRIMARY KEY has a sequence for the eye, as t_id_seq: it comes and goes with the column.
bool Backend::numbers_a_column(std::string_view sequence) {
  const auto schema = this->schema();
  const auto found = sql::find_sequence(*schema, sql::quote_name(sequence));
  return found && !sql::same_name(found->table->name, sequence);
}

/// When Django gives such a column another type, it makes the sequence anew, to the same end.
Backend::Tag Backend::define_sequence(const SequenceCommand& command, bool alone) {
  const std::string& name = command.sequence;
  if (!numbers_a_column(name)) {
    const auto schema = this->schema();
    if (!command.creates && command.conditional && schema->find_table(name) == nullptr) {
      notice(Severity::notice, "00000", "relation \"" + name + "\" does not exist, skipping");
      return command.script.tag;
    }
    // It is called as its table is: when that was renamed, it was.
    const std::string rename = "ALTER TABLE " + sql::quote_name(name) + " RENAME TO ";
    const bool followed = command.script.statements.size() == 1 && command.script.statements[0].starts_with(rename) &&
                          schema->find_table(name) == nullptr &&
                          numbers_a_column(sql::unquote(command.script.statements[0].substr(rename.size())));
    return followed ? command.script.tag : run_script(command.script, alone);
  }
  if (!command.creates) return run_script(command.script, alone);
  if (dropped_sequences_.erase(name) > 0) return command.script.tag;
  if (!command.conditional) return refuse("42P07", "relation \"" + name + "\" already exists");
  notice(Severity::notice, "42P07", "relation \"" + name + "\" already exists, skipping");
  return command.script.tag;
}

/// A constraint or an index that a column is in goes with it; SQLite would keep the column.
std::vector<std::string> Backend::what_goes_with(const sql::Table& table, const std::string& column) {
  const std::string drop = "ALTER TABLE " + sql::quote_name(table.name) + " DROP CONSTRAINT ";
  const sql::Column* const dropped = table.find_column(column);
  std::vector<std::string> out;
  if (dropped == nullptr) return out;
  for (const IndexView& index : indexes_of(table)) {
    const bool in_it = std::ranges::any_of(
        index.columns, [&](const sql::KeyColumn& key) { return key.column == dropped->id || speaks_of(key.expression, column); });
    if (!in_it && !speaks_of(index.where, column)) continue;
    const bool alone = schema()->find_table_of_index(index.name) != nullptr;
    out.push_back(alone ? "DROP INDEX " + sql::quote_name(index.name) : drop + sql::quote_name(index.name));
  }
  for (const ConstraintView& one : constraints_around(*schema(), {table.name})) {
    const bool in_it =
        one.is_check() ? speaks_of(one.text, column) : std::ranges::count(one.columns, table.position(dropped->id) + 1) > 0;
    if (in_it && one.table->id == table.id) out.push_back(drop + sql::quote_name(one.name));
  }
  return out;
}

/// SC13: alter() decides by the schema what to run, so it has to be the one after the wait. `own`: nothing else is in its transaction.
SqlResult<void> Backend::lock_for_alter(const AlterCommand& command, bool own) {
  const bool depends = std::ranges::any_of(command.actions, [](const auto& action) { return !action.column.empty(); });
  if (!own || depends || command.actions.size() > 1)
    if (auto begun = begin_implicit(); !begun) return begun;
  const auto schema = with_temporaries();
  const sql::Table* const table = schema->find_table(command.table);
  if (table == nullptr || table->id >= temporary_ids) return {};
  auto locked = session_->lock_definition("ALTER TABLE " + sql::quote_name(command.table));
  if (!locked) reword(locked.error(), late_);
  return locked;
}

Backend::Tag Backend::alter(const AlterCommand& command, bool alone) {
  if (partitioned_ && Partition::find(*schema(), command.table)) return Definer{*this}.alter_partition(command, alone);
  if (command.if_exists && schema()->find_table(command.table) == nullptr) {
    notice(Severity::notice, "00000", "relation \"" + command.table + "\" does not exist, skipping");
    return "ALTER TABLE";
  }
  // A key's sequence and index are called as their table is: when that was renamed, they were.
  const std::string rename = "ALTER TABLE " + sql::quote_name(command.table) + " RENAME TO ";
  const bool followed = command.actions.size() == 1 && command.actions[0].sql.starts_with(rename) &&
                        !relation_number(*schema(), command.table) &&
                        relation_number(*schema(), command.actions[0].sql.substr(rename.size()));
  if (followed) return "ALTER TABLE";
  const bool own = alone && !block_ && !implicit_;
  if (auto locked = lock_for_alter(command, own); !locked) return std::unexpected(locked.error());
  if (auto may = Definer{*this}.may_alter(command); !may) return std::unexpected(may.error());
  const auto triggers = take_triggers(command);
  if (!triggers) return std::unexpected(triggers.error());
  for (const auto& [said, column, wanted, called, dropped, new_name, relief, makes] : command.actions) {
    if (relief) {
      if (auto done = relieve(command.table, *relief); !done) return std::unexpected(done.error());
      continue;
    }
    const auto schema = this->schema();
    const auto* table = schema->find_table(command.table);
    std::string sql = said;
    std::string constraint = called;
    // What has no name of its own is called as its table is, schema and all.
    const Place place = place_of(*schema, command.table);
    const std::string whole =
        called.starts_with(place.name) && schema->find_table_of_index(stored_name(place.schema, called)) != table
            ? command.table + called.substr(place.name.size())
            : stored_name(place.schema, called);
    const auto is_called = [&](const ConstraintView& one) { return one.table == table && one.name == called; };
    const bool is_given = called == whole || schema->find_table_of_index(called) == table ||
                          std::ranges::any_of(constraints_of(*schema), is_called);
    if (!called.empty() && !is_given) {
      constraint = whole;
      const std::string name = "CONSTRAINT " + sql::quote_name(called);
      if (const size_t at = sql.find(name); at != sql.npos) sql.replace(at, name.size(), "CONSTRAINT " + sql::quote_name(whole));
    }
    const bool index = !constraint.empty() && schema->find_table_of_index(constraint) != nullptr;
    const bool there = constraint.empty()
                           ? table != nullptr && table->find_column(column) != nullptr
                           : index || std::ranges::count(constraints_of(*schema), constraint, &ConstraintView::name) > 0;
    if (!column.empty() && there != wanted) {
      notice(Severity::notice, "00000",
             fmt::format("{} \"{}\" of relation \"{}\" {}, skipping", constraint.empty() ? "column" : "constraint", column,
                         command.table, there ? "already exists" : "does not exist"));
      continue;
    }
    if (index && !new_name.empty()) {
      if (auto renamed = rename_index({.index = constraint, .name = new_name}); !renamed) return renamed;
      continue;
    }
    if (!dropped.empty() && table != nullptr && table->find_column(dropped) == nullptr)
      return refuse("42703", fmt::format("column \"{}\" of relation \"{}\" does not exist", dropped, command.table));
    const bool sole = own && triggers->empty() && command.actions.size() == 1;
    const auto keyed = !constraint.empty() && new_name.empty() ? Definer{*this}.drop_numbering_key(sql, command.table, constraint)
                                                               : Definer{*this}.add_key(sql, sole);
    if (!keyed) return std::unexpected(keyed.error());
    if (*keyed) continue;
    std::vector<std::string> statements;
    if (!dropped.empty() && table != nullptr) statements = what_goes_with(*table, dropped);
    if (!makes.empty()) {
      std::string name = makes;
      for (int number = 1; schema->find_table_of_index(name) != nullptr; ++number) name = makes + std::to_string(number);
      statements.push_back((sql.contains(sql::deferred_mark) ? "CREATE INDEX " : "CREATE UNIQUE INDEX ") + sql::quote_name(name) +
                           sql);
    } else if (index) {
      statements.push_back("DROP INDEX " + sql::quote_name(constraint));
    }
    if (!index && makes.empty() && !sql.empty()) statements.push_back(sql);
    if (!dropped.empty() && table != nullptr)
      std::ranges::move(drops_of_sequence(*schema, *table, dropped), std::back_inserter(statements));
    if (auto done = run_together(statements, sole); !done) return std::unexpected(done.error());
  }
  if (auto given = give_triggers(*triggers); !given) return std::unexpected(given.error());
  if (own) {
    if (auto ended = end_implicit(); !ended) return std::unexpected(ended.error());
  }
  return "ALTER TABLE";
}

/// By making it anew. One that its table gives its name has that already, as when the table was renamed.
Backend::Tag Backend::rename_index(const RenameIndexCommand& command) {
  const auto schema = this->schema();
  const sql::Table* table = schema->find_table_of_index(command.index);
  if (table == nullptr) {
    if (relation_number(*schema, command.name) || command.if_exists) return "ALTER INDEX";
    return refuse("42704", "index \"" + command.index + "\" does not exist, or belongs to a constraint");
  }
  const auto index =
      std::ranges::find_if(table->indexes, [&](const sql::Index& one) { return sql::same_name(one.name, command.index); });
  if (index == table->indexes.end() || index->sql.empty())
    return refuse("0A000", "an index that belongs to a constraint keeps its name");
  const auto s = sql::parse_statement(index->sql);
  const size_t on = sql::find_word(s, {0, s.tokens.size()}, "ON");
  for (const std::string& statement : {(index->unique ? "CREATE UNIQUE INDEX " : "CREATE INDEX ") +
                                           sql::quote_name(command.name) + " " + std::string{s.cut({on, s.tokens.size()})},
                                       "DROP INDEX " + sql::quote_name(command.index)}) {
    if (auto done = execute_own(statement); !done) return std::unexpected(done.error());
  }
  return "ALTER INDEX";
}

}  // namespace ddb::pg
