#include "sql/change/rebuild_table.hpp"

#include <algorithm>
#include <set>

#include "sql/bind/comparison_traits.hpp"
#include "sql/bind/sources.hpp"
#include "sql/change/add_primary_key.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/changed_types.hpp"
#include "sql/schema/in_doubt_schema.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/definition_text.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

/// Names are compared as SQLite does.
using Names = std::set<std::string>;

bool speaks_of(std::string_view sql, const Names& names) {
  return may_use_relation(parse_statement(sql), [&](const std::string& name) { return names.contains(to_lower(name)); });
}

/// Views and triggers would be in SQLite's way while the table is not there.
Result<void> take_away_what_speaks_of(const Table& table, const Schema& schema, TableRebuild& out) {
  Names names{to_lower(table.name)};
  std::vector<std::string> back;
  std::vector<std::string> drops;
  for (bool found = true; std::exchange(found, false);) {
    for (const auto& [id, view] : schema.views) {
      if (names.contains(to_lower(view.name)) || !speaks_of(view.sql, names)) continue;
      names.insert(to_lower(view.name));
      found = true;
    }
  }
  for (const auto& [id, view] : schema.views) {
    if (!names.contains(to_lower(view.name))) continue;
    drops.push_back("DROP VIEW main." + quote_name(view.name));
    if (auto can = can_declare(view); !can) return can;
    back.push_back(view.sql);
  }
  for (const auto& [id, trigger] : stored_triggers(schema)) {
    if (!speaks_of(trigger.sql, names)) continue;
    out.before.push_back("DROP TRIGGER main." + quote_name(trigger.name));
    if (auto can = can_declare(trigger); !can) return can;
    back.push_back(trigger.sql);
  }
  std::ranges::move(drops, std::back_inserter(out.before));
  std::ranges::move(back, std::back_inserter(out.after));
  return {};
}

std::string free_name(const Table& table, const Schema& schema) {
  std::string name = table.name + "_new";
  while (schema.find_table(name) != nullptr || schema.find_object(name) != nullptr || schema.find_index(name) != nullptr)
    name += "_";
  return name;
}

/// Expressions over the old row, by the ids of the columns that get their values.
using ConvertedColumns = std::map<uint32_t, std::string>;

/// Other columns are as they were.
std::string copying(const Table& table, const std::string& to, const ConvertedColumns& changed) {
  std::string names;
  std::string values;
  const auto add = [&](const std::string& name, const std::string& from) {
    names += (names.empty() ? "" : ", ") + name;
    values += (values.empty() ? "" : ", ") + from;
  };
  const bool may_become_rowid = table.primary_key.size() == 1 && changed.contains(table.primary_key.front().column);
  const std::string rowid =
      table.primary_key.empty() || (table.has_key_beside_rowid() && !may_become_rowid) ? rowid_name(table) : "";
  if (!rowid.empty()) add(rowid, rowid);
  for (const Column& one : table.columns) {
    if (one.generated == Generated::no || changed.contains(one.id))
      add(quote_name(one.name), changed.contains(one.id) ? changed.at(one.id) : quote_name(one.name));
  }
  return "INSERT INTO main." + quote_name(to) + " (" + names + ") SELECT " + values + " FROM main." + quote_name(table.name);
}

/// Whether SQLite does not add this column to a table with rows.
bool needs_new_rows(const ParsedStatement& s, const TableDescriptor& added, const Table& table) {
  const TableDescriptor::Column& column = added.columns.front();
  if (column.is_stored || added.primary_key().primary) return true;
  // With a new CHECK SQLite tests all of the table's, on a connection that cannot call routines.
  if (!added.checks.empty() && !(descriptor_of(table).uses.routines.empty() && added.uses.routines.empty())) return true;
  if (!added.checks.empty() && has_check_exceptions(table)) return true;
  const ParsedStatement value = parse_statement(s.cut(column.default_value));
  // SQLite adds only a literal, which may have a sign and parentheses.
  return value.tree().may_have(value.all(), [&](const SyntaxNode& node) {
    if (node.is(NodeKind::unary)) return !value.is_any(node.token, {"-", "+"});
    if (!node.is(NodeKind::literal) && !node.is(NodeKind::column)) return !node.is(NodeKind::parentheses);
    return value.is_any(node.token, {"CURRENT_TIMESTAMP", "CURRENT_DATE", "CURRENT_TIME"});
  });
}

/// What becomes of the table's definition.
struct RebuildChange {
  TableText text;
  ConvertedColumns values = {};
  std::set<uint32_t> generated = {};  // columns that get another expression
  bool new_values = false;
};

/// ALTER [COLUMN] name TYPE ... USING value, SET EXPRESSION AS (value) or DROP EXPRESSION, which stands in `part`.
/// False: it is none of these.
Result<bool> change_column(const ParsedStatement& s, TokenSpan part, const Table& table, RebuildChange& out) {
  const size_t name = part.first + (s.is(part.first + 1, "COLUMN") ? 2 : 1);
  const bool drops = s.is(name + 1, "DROP") && s.is(name + 2, "EXPRESSION") && name + 3 == part.last;
  const bool generates = drops || (s.is(name + 1, "SET") && s.is(name + 2, "EXPRESSION") && s.is(name + 3, "AS") &&
                                   s.symbol(name + 4, "(") && skip_parentheses(s, name + 4, part.last) == part.last);
  const auto wanted = parse_alter_table("ALTER TABLE t " + std::string{s.cut(part)});
  const bool converts = wanted && wanted->change == AlterTable::Change::type && !wanted->value.empty();
  if (!s.is(part.first, "ALTER") || (!generates && !converts)) return false;
  const Column* const column = table.find_column(s.name(name));
  if (column == nullptr) return std::unexpected(no_such_column(s.name(name)));
  if (generates && column->generated == Generated::no)
    return fail(SqlState::object_not_in_prerequisite_state, "column " + column->name + " is not generated");
  if (generates ? !out.generated.insert(column->id).second : !out.values.emplace(column->id, wanted->value).second)
    return fail(SqlState::duplicate_column, "column " + column->name + " is changed twice");
  if (auto fits = converts ? check_expiry_retype(expiry_rules(table), *column, wanted->text, affinity_of_type(wanted->text))
                           : Result<void>{};
      !fits)
    return std::unexpected(fits.error());
  if (converts && column->generated != Generated::no) out.values.erase(column->id);
  if (converts) return replace_type(out.text, column->name, wanted->text, true), true;
  const TableText::Clause generation = out.text.generation_of(out.text.declared().column(column->name));
  if (!drops) return out.text.set_value(generation, s.cut({name + 4, part.last})), true;
  out.text.omit(generation);
  out.values[column->id] = quote_name(column->name);
  return true;
}

Result<std::optional<RebuildChange>> change_of(const ParsedStatement& s, const Table& table) {
  RebuildChange out{TableText{table}};
  if (const auto added = TableDescriptor::decode(s, s.head.added); !added.columns.empty() && needs_new_rows(s, added, table)) {
    if (added.primary_key().primary && !table.primary_key.empty()) return std::nullopt;  // SQLite says what is wrong
    out.text.add_column(s.cut(s.head.added));
    out.new_values = true;
    return out;
  }
  const TokenSpan actions{s.head.name.last, s.tokens.size()};
  if (actions.first + 1 == actions.last && s.is(actions.first, "REBUILD")) return out.new_values = true, std::move(out);
  for (const TokenSpan part : split_row(s, actions)) {
    const auto changed = part.empty() ? false : change_column(s, part, table, out);
    if (!changed) return std::unexpected(changed.error());
    if (!*changed && out.new_values)
      return fail(SqlState::feature_not_supported, "only TYPE ... USING and SET EXPRESSION can be in one ALTER TABLE");
    if (!*changed) break;
    out.new_values = true;
  }
  if (out.new_values) return out;
  const auto wanted = parse_alter_table(s.text);
  if (!wanted) return std::nullopt;
  const auto* const key = wanted->change == AlterTable::Change::drop_constraint ? key_constraint(table, wanted->name) : nullptr;
  if (key == nullptr) return std::nullopt;
  out.text.drop_constraint(*key);
  return out;
}

/// The key of ALTER TABLE name REBUILD ADD [CONSTRAINT name] PRIMARY KEY (columns); nullopt: it is another statement.
std::optional<AddPrimaryKey> key_of_rebuild(const ParsedStatement& s) {
  const size_t verb = s.head.name.last;
  if (!s.is(verb, "REBUILD") || !s.is(verb + 1, "ADD")) return std::nullopt;
  return parse_add_primary_key("ALTER TABLE t " + std::string{s.cut({verb + 1, s.tokens.size()})});
}

/// The table's text after a change that keeps its values; empty: the statement is none.
Result<std::string> text_after(const ParsedStatement& alter, const Table& table, const Schema& schema) {
  if (const auto key = parse_add_primary_key(alter.text)) {
    TableText text{table};
    text.add_constraint(key->constraint);
    return text.print();
  }
  const auto wanted = parse_alter_table(alter.text);
  if (!wanted || wanted->change == AlterTable::Change::expire || wanted->change == AlterTable::Change::index_comment) return "";
  if (wanted->change == AlterTable::Change::definition) return wanted->text;
  const auto after = altered(*wanted, schema);
  return after ? Result<std::string>{after->sql} : std::unexpected(after.error());
}

}  // namespace

Result<std::optional<TemporaryRewrite>> rewrite_of_temporary(const ParsedStatement& alter, const std::string& script) {
  PrivateDb copy;
  const Schema schema = copy.run(script) ? read_schema(copy.get(), {}).value_or(Schema{}) : Schema{};
  if (schema.tables.size() != 1) return std::nullopt;
  const Table& table = schema.tables.begin()->second;
  auto change = change_of(alter, table);
  const auto text = !change   ? std::unexpected(change.error())
                    : *change ? (*change)->text.print()
                              : text_after(alter, table, schema);
  if (!text) return std::unexpected(text.error());
  const ParsedStatement create = parse_statement(*text);
  if (create.head.tag != "CREATE TABLE") return std::nullopt;
  const std::string body{create.cut({create.head.name.last, create.tokens.size()})};
  TemporaryRewrite out{table.name, "CREATE TEMP TABLE " + quote_name(table.name) + " " + body, {}, {}};
  for (const Column& column : table.columns) {
    const bool is_converted = *change && (*change)->values.contains(column.id);
    if (column.generated != Generated::no && !is_converted) continue;
    out.columns.append(out.columns.empty() ? "" : ", ").append(quote_name(column.name));
    out.values.append(out.values.empty() ? "" : ", ")
        .append(is_converted ? (*change)->values.at(column.id) : quote_name(column.name));
  }
  return out;
}

Result<std::optional<TableRebuild>> rebuild_for(std::string_view ddl, const Schema& schema) {
  const ParsedStatement s = parse_statement(ddl);
  const size_t name = s.is(2, "main") && s.symbol(3, ".") ? 4 : 2;
  if (!s.is(0, "ALTER") || !s.is(1, "TABLE") || !s.is_name(name)) return std::nullopt;
  const Table* const table = schema.find_table(s.name(name));
  if (table == nullptr || table->text) return std::nullopt;  // SQLite says what is wrong
  const auto key = table->primary_key.empty() ? key_of_rebuild(s) : std::nullopt;
  const std::string keyed = key ? text_with_key(*table, *key) : "";
  auto change = key ? std::optional{RebuildChange{TableText{keyed}}} : change_of(s, *table);
  if (!change) return std::unexpected(change.error());
  if (!*change) return std::nullopt;
  if (auto can = can_declare(*table); !can) return std::unexpected(can.error());
  TableRebuild out{.table = table->id,
                   .of = table->name,
                   .new_values = (*change)->new_values,
                   .name = free_name(*table, schema),
                   .before = {},
                   .copy = {},
                   .after = {}};
  for (const Column& column : table->columns)
    if ((*change)->values.contains(column.id) || (*change)->generated.contains(column.id)) out.converted.insert(column.name);
  out.copy = copying(*table, out.name, (*change)->values);
  out.after = {"DROP TABLE main." + quote_name(table->name),
               "ALTER TABLE main." + quote_name(out.name) + " RENAME TO " + quote_name(table->name)};
  for (const Index& index : table->indexes)
    if (!index.sql.empty()) out.after.push_back(index.sql);
  if (auto taken = take_away_what_speaks_of(*table, schema, out); !taken) return std::unexpected(taken.error());
  (*change)->text.rename(out.name);
  out.before.push_back((*change)->text.print());
  return out;
}

bool meets_new_type(std::string_view statement, const Schema& before, const Schema& now) {
  if (&before == &now) return false;
  const ChangedTypes types{before, now};
  SchemaChanges retyped;
  for (const auto& [id, was] : before.tables) {
    const auto same = now.tables.find(id);
    if (same != now.tables.end() && same->second.version == was.version) continue;
    const Table* const is = now.find_table(was.name);
    const auto is_retyped = [&](const Column& column) {
      const Column* const namesake = is->find_column(column.name);
      return namesake != nullptr && namesake->type != column.type && (is->id != id || namesake->id != column.id);
    };
    if (is != nullptr && (types.concerns(was) || std::ranges::any_of(was.columns, is_retyped))) retyped.gone.push_back(id);
  }
  return !retyped.gone.empty() && InDoubtSchema{{}, retyped, before}.concerns(statement);
}

std::vector<Successor> successors(const Schema& before, const Schema& after) {
  std::vector<Successor> all;
  for (const auto& [id, was] : before.tables) {
    const Table* const is = after.tables.contains(id) ? nullptr : after.find_table(was.name);
    if (is == nullptr) continue;
    all.push_back({.of = id, .id = is->id});
    for (const Column& column : was.columns)
      if (const Column* const same = is->find_column(column.name)) all.back().columns.emplace(column.id, same->id);
    const Column* const key = is->rowid_alias == 0 ? was.column(was.rowid_alias) : nullptr;
    if (const auto found = key != nullptr ? find_sequence(after, drawn_by(*key)) : std::nullopt; found && !found->of_key())
      all.back().key_sequence = found->table->id;
  }
  for (const auto& [id, was] : before.objects()) {
    const SchemaObject* const is = after.objects().contains(id) ? nullptr : after.find_object(was.name);
    if (is == nullptr) continue;
    all.push_back({.of = id, .id = is->id});
    const size_t columns = query_of(was).column_names().size();
    for (uint32_t column = 1; column <= columns; ++column) all.back().columns.emplace(column, column);
  }
  for (const auto& [id, was] : before.triggers) {
    if (after.triggers.contains(id)) continue;
    for (const Trigger* const is : after.triggers_and_rules_of(was.table))
      if (is->name == was.name) all.push_back({.of = id, .id = is->id});
  }
  for (const auto& [id, was] : before.policies) {
    if (after.policies.contains(id)) continue;
    for (const Policy* const is : after.policies_on(before.relation_name(was.table)))
      if (is->trigger == was.trigger) all.push_back({.of = id, .id = is->id});
  }
  return all;
}

}  // namespace ddb::sql
