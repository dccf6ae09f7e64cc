#include "dialect.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <ranges>
#include <utility>

#include "base/overloaded.hpp"
#include "migrate/trace.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/define/definition.hpp"
#include "pg/execute/read_statement.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/statement.hpp"
#include "sql/schema_text/record_text.hpp"

namespace ddb::migration {

namespace {

using sql::quote_name;

constexpr std::string_view in_sqlite_already = "-- dialect: sqlite";

bool mentions(std::string_view text, std::string_view name) {
  const sql::ParsedStatement s = sql::parse_statement(text);
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is_name(i) && sql::same_name(s.name(i), name)) return true;
  return false;
}

std::unexpected<Error> not_in_migrations(const std::string& what) {
  return fail(Code::bad_data, what + " cannot be part of a migration", "run it with psql, before the migration or after it");
}

/// Translates scripts one after the other. What a statement becomes depends on the schema, so it follows their definitions.
class Rewriter {
 public:
  /// `again`: the scripts have run before.
  Rewriter(migrate::Trace& trace, bool again) : trace_{trace}, again_{again} {}

  Result<void> rewrite(migrate::Script& script) {
    if (is_in_sqlite(Dialect::postgresql, script)) return trace_.run(script, migrate::Trace::Takes::definitions);
    out_ = {script.file, {}, script.line};
    line_ = script.line;
    size_t line = script.line;  // of `passed`
    const char* passed = script.text.data();
    for (std::string_view text : pg::split(script.text)) {
      text.remove_prefix(std::min<size_t>(pg::scan(text)[0].offset, text.size()));
      if (text.empty()) continue;
      line += static_cast<size_t>(std::count(std::exchange(passed, text.data()), text.data(), '\n'));
      for (; line_ < line; ++line_) out_.text += '\n';
      auto done = statement(text);
      if (done) continue;
      Error& error = done.error();
      if (!has_trace_failed_) error.message = fmt::format("{}:{}: {}", script.file, line, error.message);
      error.code = Code::bad_data;
      return done;
    }
    script = std::move(out_);
    return {};
  }

 private:
  const sql::Schema& schema() const { return trace_.schema(); }

  Result<void> emit(std::string text) {
    text += sql::terminator_of(text);
    auto done = trace_.run({out_.file, text, line_}, migrate::Trace::Takes::definitions);
    has_trace_failed_ = !done;
    if (!done) return done;
    line_ += static_cast<size_t>(std::ranges::count(text, '\n'));
    out_.text += text;
    return {};
  }
  Result<void> emit_all(const std::vector<std::string>& texts) {
    for (const std::string& text : texts)
      if (auto done = emit(text); !done) return done;
    return {};
  }

  Result<void> statement(std::string_view text) {
    const auto made = pg::read_statement({.text = text, .schema = schema()});
    if (!made) return std::unexpected(made.error().error);
    const pg::Statement& it = **made;
    const auto nothing = [] { return Result<void>{}; };
    return std::visit(
        Overloaded{
            [&](const pg::SqlCommand&) { return plain(it); }, [&](const pg::CreateCommand& command) { return create(command); },
            [&](const pg::ScriptCommand& script) { return emit_all(script.statements); },
            [&](const pg::SequenceCommand& sequence) { return emit_all(sequence.script.statements); },
            [&](const pg::AlterCommand& command) { return alter(command); },
            [&](const pg::DropCommand& command) { return drop(command); },
            [&](const pg::RenameIndexCommand& command) { return rename(command); },
            [&](const pg::TypeCommand& command) { return define(command); },
            [&](const pg::EndCommand& end) { return end.commit ? nothing() : emit("ROLLBACK"); },
            [&](const pg::BeginCommand&) { return nothing(); }, [&](const pg::SetCommand&) { return nothing(); },
            [&](const pg::ConstraintsCommand&) { return nothing(); }, [&](const pg::LockCommand&) { return nothing(); },
            [&](const pg::NoCommand&) { return nothing(); },
            [&](const pg::DefineCommand& command) -> Result<void> {
              return command.definition->tag == "COMMENT" ? nothing() : not_in_migrations("this statement");
            },
            [&](const pg::AccessCommand& command) -> Result<void> {  // dumps name the owners of types and schemas
              const bool is_ignored =
                  command.tag == "ALTER TYPE" || command.tag == "ALTER DOMAIN" || command.tag == "ALTER SCHEMA";
              return is_ignored ? nothing() : not_in_migrations("this statement");
            },
            [&](const pg::SchemaCommand& command) -> Result<void> {
              const bool is_there = command.creates && command.conditional && command.names == std::vector<std::string>{"public"};
              return is_there ? nothing() : not_in_migrations("a schema beside public");
            },
            [&](const auto&) -> Result<void> { return not_in_migrations("this statement"); }},
        it.command);
  }

  Result<void> plain(const pg::Statement& statement) {
    // Every gateway computes these columns, also one of an earlier release, in which only PostgreSQL's clients have these functions.
    const sql::ParsedStatement s = sql::parse_statement(statement.sql());
    const bool computes = statement.kind == sql::StatementKind::update || statement.kind == sql::StatementKind::insert;
    for (size_t i = 0; computes && i + 1 < s.tokens.size(); ++i) {
      if (!s.at(i).starts_with("pg_") || !s.symbol(i + 1, "(") || s.is(i - 1, "INTO")) continue;
      return fail(Code::bad_data, fmt::format("a migration cannot compute {} as PostgreSQL does", s.at(i).substr(3)),
                  fmt::format("write this file for SQLite, with a line \"{}\"", in_sqlite_already));
    }
    return emit(statement.sql());
  }

  Result<void> create(const pg::CreateCommand& command) {
    if (auto done = emit_all(command.before); !done) return done;
    const size_t tables = schema().tables.size();
    if (auto done = emit(command.sql); !done) return done;
    return schema().tables.size() > tables ? emit_all(command.after) : Result<void>{};  // else IF NOT EXISTS
  }

  bool has_constraint(const std::string& name) const {
    return schema().find_table_of_index(name) != nullptr ||
           std::ranges::count(pg::constraints_of(schema()), name, &pg::ConstraintView::name) > 0;
  }

  /// Indexes and constraints go with a column; SQLite would keep the column.
  std::vector<std::string> drops_for(const sql::Table& table, const std::string& name) const {
    const std::string drop = "ALTER TABLE " + quote_name(table.name) + " DROP CONSTRAINT ";
    const sql::Column* const column = table.find_column(name);
    std::vector<std::string> drops;
    if (column == nullptr) return drops;
    for (const pg::IndexView& index : pg::indexes_of(table)) {
      const auto is_it = [&](const sql::KeyColumn& key) { return key.column == column->id || mentions(key.expression, name); };
      if (std::ranges::none_of(index.columns, is_it) && !mentions(index.where, name)) continue;
      drops.push_back((schema().find_table_of_index(index.name) != nullptr ? "DROP INDEX " : drop) + quote_name(index.name));
    }
    for (const pg::ConstraintView& one : pg::constraints_of(schema())) {
      const bool has_it =
          one.is_check() ? mentions(one.text, name) : std::ranges::count(one.columns, table.position(column->id) + 1) > 0;
      if (has_it && one.table->id == table.id) drops.push_back(drop + quote_name(one.name));
    }
    return drops;
  }

  Result<void> alter(const pg::AlterCommand& command) {
    for (const pg::AlterCommand::Action& action : command.actions) {
      const sql::Table* const table = schema().find_table(command.table);
      if (table == nullptr) return command.if_exists ? Result<void>{} : std::unexpected(sql::no_such_table(command.table));
      const bool there =
          action.constraint.empty() ? table->find_column(action.column) != nullptr : has_constraint(action.constraint);
      if (!action.column.empty() && there != action.wanted) continue;
      if (auto done = act(*table, action); !done) return done;
    }
    return {};
  }

  Result<void> act(const sql::Table& table, const pg::AlterCommand::Action& action) {
    if (!action.constraint.empty() && action.index.empty() && schema().find_table_of_index(action.constraint) != nullptr) {
      return action.new_name.empty() ? emit("DROP INDEX " + quote_name(action.constraint))
                                     : rename({.index = action.constraint, .name = action.new_name});
    }
    std::vector<std::string> texts = drops_for(table, action.dropped);
    if (!action.index.empty()) {
      std::string name = action.index;
      for (int number = 1; schema().find_table_of_index(name) != nullptr; ++number) name = action.index + std::to_string(number);
      texts.push_back((action.deferrable ? "CREATE INDEX " : "CREATE UNIQUE INDEX ") + quote_name(name) + action.sql);
    } else if (!action.sql.empty()) {
      texts.push_back(action.sql);
    }
    return emit_all(texts);
  }

  Result<void> drop(const pg::DropCommand& command) {
    const auto goes = [&](const std::string& name) {
      return std::ranges::any_of(command.names, [&](const std::string& one) { return sql::same_name(one, name); });
    };
    std::vector<std::string> texts;
    for (const pg::ConstraintView& one : pg::constraints_of(schema())) {
      if (command.kind != "TABLE" || one.parent == nullptr || !goes(one.parent->name) || goes(one.table->name)) continue;
      if (!command.cascades)
        return fail(Code::bad_data,
                    fmt::format("constraint {} of table {} needs table {}", one.name, one.table->name, one.parent->name),
                    "drop it first, or use DROP ... CASCADE");
      texts.push_back("ALTER TABLE " + quote_name(one.table->name) + " DROP CONSTRAINT " + quote_name(one.name));
    }
    for (const std::string& name : command.names)
      texts.push_back(fmt::format("DROP {} {}{}", command.kind == "SEQUENCE" ? "TABLE" : command.kind,
                                  command.if_exists ? "IF EXISTS " : "", quote_name(name)));
    return emit_all(texts);
  }

  Result<void> rename(const pg::RenameIndexCommand& command) {
    const sql::Table* const table = schema().find_table_of_index(command.index);
    if (table == nullptr) return command.if_exists ? Result<void>{} : fail(Code::bad_data, "no such index: " + command.index);
    const auto index =
        std::ranges::find_if(table->indexes, [&](const sql::Index& one) { return sql::same_name(one.name, command.index); });
    if (index == table->indexes.end() || index->sql.empty())
      return fail(Code::bad_data, "an index that belongs to a constraint keeps its name");
    const sql::ParsedStatement s = sql::parse_statement(index->sql);
    const std::string_view on = s.cut({sql::find_word(s, {0, s.tokens.size()}, "ON"), s.tokens.size()});
    return emit_all({"DROP INDEX " + quote_name(command.index),
                     fmt::format("CREATE {}INDEX {} {}", index->unique ? "UNIQUE " : "", quote_name(command.name), on)});
  }

  /// Enumerations are stored as views.
  Result<void> define(const pg::TypeCommand& command) {
    using Kind = pg::TypeCommand::Kind;
    if (command.kind == Kind::drop) {
      for (const std::string& name : command.names)
        if (auto done = drop_type(name, command.conditional); !done) return done;
      return {};
    }
    if (command.kind != Kind::create && command.kind != Kind::add) return not_in_migrations("this change of a type");
    // SQLite makes numbers of such labels in a column with "int" in its type.
    const auto is_number = [](const std::string& label) {
      return !label.empty() && label.find_first_not_of("0123456789+-.eE ") == std::string::npos;
    };
    const std::string& name = command.names.front();
    if (sql::to_lower(name).contains("int") && std::ranges::any_of(command.labels, is_number))
      return fail(Code::bad_data, "labels that are numbers are not supported in a type with \"int\" in its name",
                  "give the type another name");
    if (command.kind == Kind::create) return emit(sql::printed_record(name, {sql::EnumDescriptor{command.labels}}));
    auto type = pg::Enumeration::find(schema(), name);
    if (!type) return fail(Code::bad_data, "no such enumeration: " + name);
    auto& labels = type->labels;
    if (std::ranges::count(labels, command.labels.back()) > 0)
      return command.conditional || again_ ? Result<void>{}
                                           : fail(Code::bad_data, "label " + command.labels.back() + " exists already");
    const auto at = command.neighbour.empty() ? labels.end() : std::ranges::find(labels, command.neighbour);
    if (!command.neighbour.empty() && at == labels.end()) return fail(Code::bad_data, "no such label: " + command.neighbour);
    labels.insert(command.neighbour.empty() || command.before ? at : at + 1, command.labels.back());
    return emit_all({"DROP VIEW " + quote_name(type->name), sql::printed_record(type->name, {sql::EnumDescriptor{labels}})});
  }

  Result<void> drop_type(const std::string& name, bool if_exists) {
    const auto type = pg::Enumeration::find(schema(), name);
    if (!type)
      return if_exists && schema().find_object(name) == nullptr ? Result<void>{}
                                                                : fail(Code::bad_data, "no such enumeration: " + name);
    for (const auto& [id, table] : schema().tables) {
      for (const sql::Column& column : table.columns) {
        const uint32_t own = pg::declared_type(column.type).oid;
        if (own == type->type() || own == pg::array_type_of(type->type()).oid)
          return fail(Code::bad_data, fmt::format("column {}.{} has type {}", table.name, column.name, name), "drop it first");
      }
    }
    return emit("DROP VIEW " + quote_name(name));
  }

  migrate::Trace& trace_;
  bool has_trace_failed_ = false;  // its errors name the file and line already
  const bool again_;               // no statement takes the label of an enumeration back, so it may be there still
  migrate::Script out_;
  size_t line_ = 1;  // on which out_ ends
};

/// Each on the schema that those before it leave.
Result<void> rewrite_all(const sql::Schema& schema, const std::vector<migrate::Script*>& scripts, bool again) {
  const auto trace = migrate::Trace::open(schema, {});
  if (!trace) return std::unexpected(trace.error());
  Rewriter rewriter{**trace, again};
  for (migrate::Script* script : scripts)
    if (auto done = rewriter.rewrite(*script); !done) return done;
  return {};
}

/// In the order in which they run.
std::vector<migrate::Script*> downs_of(std::vector<migrate::Migration>& migrations) {
  std::vector<migrate::Script*> scripts;
  for (migrate::Migration& migration : std::views::reverse(migrations))
    if (migration.down) scripts.push_back(&*migration.down);
  return scripts;
}

bool names_postgresql(const std::string& path, std::string_view key) {
  std::ifstream file{path};
  for (std::string line; std::getline(file, line);)
    if (line.contains(key) && line.contains("\"postgresql\"")) return true;
  return false;
}

}  // namespace

Dialect dialect_of(const std::string& option, const std::vector<std::string>& paths) {
  const auto is_noted = [](const std::string& directory) {
    return names_postgresql(directory + "/migration_lock.toml", "provider") ||
           names_postgresql(directory + "/meta/_journal.json", "\"dialect\"");
  };
  const bool postgresql = !option.empty() ? option == "postgresql"
                          : paths.empty() ? is_noted("migrations")
                                          : std::ranges::any_of(paths, is_noted);
  return postgresql ? Dialect::postgresql : Dialect::sqlite;
}

bool is_in_sqlite(Dialect dialect, const migrate::Script& script) {
  return dialect == Dialect::sqlite || sql::has_comment(script.text, in_sqlite_already);
}

Result<std::vector<migrate::Migration>> in_sqlite(Dialect dialect, const sql::Schema& before,
                                                  std::vector<migrate::Migration> migrations) {
  if (dialect == Dialect::sqlite) return migrations;
  std::vector<migrate::Script*> scripts;
  scripts.reserve(2 * migrations.size());
  for (migrate::Migration& migration : migrations) scripts.push_back(&migration.up);
  std::ranges::copy(downs_of(migrations), std::back_inserter(scripts));
  if (auto done = rewrite_all(before, scripts, false); !done) return std::unexpected(done.error());
  return migrations;
}

Result<std::vector<migrate::Migration>> in_sqlite_backwards(Dialect dialect, const sql::Schema& after,
                                                            std::vector<migrate::Migration> migrations) {
  std::vector<migrate::Script*> scripts = downs_of(migrations);
  if (dialect == Dialect::sqlite || scripts.size() < migrations.size()) return migrations;  // revert names the one without
  for (migrate::Migration& migration : migrations) scripts.push_back(&migration.up);
  if (auto done = rewrite_all(after, scripts, true); !done) return std::unexpected(done.error());
  return migrations;
}

}  // namespace ddb::migration
