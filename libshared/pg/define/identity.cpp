// ALTER COLUMN, of its identity and its DEFAULT. sql/numbering/sequence.hpp says how an identity is stored.
#include "pg/define/identity.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/alter_table.hpp"
#include "pg/define/column_default.hpp"
#include "pg/define/names.hpp"
#include "pg/define/sequence.hpp"
#include "pg/type/defaults.hpp"
#include "sql/schema_text/default_text.hpp"

namespace ddb::pg::define {

namespace {

[[noreturn]] void stop_column(SqlState state, const sql::Table& table, std::string_view column, std::string_view what) {
  stop(state, fmt::format("column \"{}\" of relation \"{}\" {}", column, table.name, what));
}

}  // namespace

void TableChanges::run(std::vector<std::string> statements) {
  for (std::string& sql : statements) command_.actions.push_back({.sql = std::move(sql), .column = {}});
}

/// Later changes of the statement see it.
void TableChanges::set_default(const std::string& name, const std::string& value) {
  pass("ALTER COLUMN " + plain_name(name) + (value.empty() ? " DROP DEFAULT" : " SET DEFAULT " + value)).relaxes_column =
      value.empty();
  for (sql::Column& column : table.columns)
    if (sql::same_name(column.name, name)) column.default_sql = sql::recorded_default(value);
}

void TableChanges::end_numbering(std::vector<std::string> statements) {
  run(std::move(statements));
  const size_t key = table.position(table.rowid_alias);
  table.columns[key].type = std::string{declaration_of(table, table.columns[key])};
  table.rowid_alias = 0;
}

void TableChanges::change_default(const Text& text, const Node& node, Part part) {
  const std::string name{node["name"].text()};
  const sql::Column* const column = table.find_column(name);
  if (column != nullptr && sql::identity_of(*column) != sql::Identity::none)
    stop_column("42601", table, name, "is an identity column");
  const bool is_key = column != nullptr && column->id == table.rowid_alias;
  if (!node["def"] && is_key && table.id < temporary_ids) {
    if (text.reading().strictness.allows(sql::Leniency::kept_numbering))
      return set_default(name, std::string{dropped_key_default});
    end_numbering(with_own_sequence(schema_, table));
  }
  if (!node["def"]) return set_default(name, "");
  const Expression given{text, node["def"], {text.begin_of(node["def"]), part.end}};
  const std::string value = default_value(given, column == nullptr ? "" : std::string{declaration_of(table, *column)});
  if (is_key && sql::DefaultLiteral::decode(value).kind != sql::DefaultLiteral::Kind::null) {  // SQLite would ignore it
    const std::string drawn = sql::drawn_by({.name = name, .type = {}, .default_sql = value, .missing = {}});
    const auto found = drawn.empty() ? std::nullopt : sql::find_sequence(schema_, drawn);
    if (found && found->table->id == table.id) return set_default(name, "");
    end_numbering(without_numbering(table));
  }
  set_default(name, value);
}

void TableChanges::change_identity(const Text& text, const Node& node) {
  const std::string_view kind = node["subtype"].text();
  const std::string name{node["name"].text()};
  const bool conditional = bool{node["missing_ok"]};
  const Node& given = node["def"];
  node.skip();
  if (table.columns.empty()) return set_default(name, "");  // SQLite says that there is no such table
  const sql::Column* const column = table.find_column(name);
  if (column == nullptr) stop_column("42703", table, name, "does not exist");
  const bool is_identity = sql::identity_of(*column) != sql::Identity::none, is_key = column->id == table.rowid_alias;
  const SequenceOptions options = SequenceOptions::of(text, kind == "AT_AddIdentity" ? given["options"] : given);
  const auto change_record = [&](const sql::FoundSequence& sequence) {
    if (auto record = options.changed_record(sequence))
      command_.actions.push_back({.sql = {}, .column = {}, .key_sequence = std::move(record)});
  };
  if (kind == "AT_AddIdentity") {
    if (is_identity) stop_column("55000", table, name, "is already an identity column");
    const sql::Sequence sequence = identity_sequence(options, declared_type(declaration_of(table, *column)).oid);
    const std::string called = options.name.empty() ? free_sequence_name(schema_, table.name, name) : options.name;
    const bool keeps_name = is_key && (options.name.empty() || options.name == sql::key_sequence_name(schema_, table));
    if (keeps_name && counts_as_key(sequence)) {
      change_record({&table, sequence});
      return set_default(name, drawing_default("", identity_in(given)));
    }
    if (is_key) end_numbering(without_numbering(table));
    run(creation_of(sequence, called));
    return set_default(name, drawing_default(called, identity_in(given)));
  }
  // The identity columns of earlier releases look like serial ones.
  const auto found = sequence_of(schema_, table, *column);
  if (conditional && !is_identity) return;
  if (!found && !is_identity) stop_column("55000", table, name, "is not an identity column");
  if (kind == "AT_DropIdentity") {
    set_default(name, "");
    if (is_key && !text.reading().strictness.allows(sql::Leniency::kept_numbering)) end_numbering(without_numbering(table));
    if (found && !is_key) run({"DROP TABLE " + sql::quote_name(found->table->name)});
    return;
  }
  if (!found) unsupported("a change of an identity in the statement that adds it");
  if (const auto generated = options.values.find("generated"); generated != options.values.end())
    set_default(name, drawing_default(is_key ? "" : found->table->name,
                                      generated->second == 1 ? sql::Identity::always : sql::Identity::by_default));
  change_record(*found);
  run(options.changes(schema_, *found));
}

sql::Identity identity_in(const Node& constraint) {
  return constraint["generated_when"].text() == "a" ? sql::Identity::always : sql::Identity::by_default;
}

std::string free_sequence_name(const sql::Schema& schema, const std::string& table, const std::string& column) {
  return free_name(sequence_name(table, column), [&](const std::string& name) {
    const auto has_it = [&](const auto& entry) {  // a_b.c and a.b_c
      const sql::Table& other = entry.second;
      return other.rowid_alias != 0 && other.name != table && name.starts_with(other.name) &&
             name == sequence_name(other.name, other.column(other.rowid_alias)->name);
    };
    return schema.find_table(name) != nullptr || std::ranges::any_of(schema.tables, has_it);
  });
}

}  // namespace ddb::pg::define
