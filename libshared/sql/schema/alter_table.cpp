#include "sql/schema/alter_table.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <set>

#include "sql/parse/declared_columns.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema/redefinition.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/sequence_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

using Change = AlterTable::Change;

/// Behind the type of the column that `definition` begins with.
size_t behind_type(const ParsedStatement& s, TokenSpan definition) {
  static constexpr std::array<std::string_view, 11> constraints{
      "CONSTRAINT", "PRIMARY", "NOT", "NULL", "UNIQUE", "CHECK", "DEFAULT", "COLLATE", "REFERENCES", "GENERATED", "AS"};
  size_t at = definition.first + 1;
  while (at < definition.last && std::ranges::none_of(constraints, [&](std::string_view word) { return s.is(at, word); })) ++at;
  return at;
}

/// DEFAULT and its value; empty: it has none.
TokenSpan default_clause(const ParsedStatement& s, TokenSpan definition) {
  size_t begin = find_word(s, definition, "DEFAULT");
  while (begin < definition.last && s.is(begin - 1, "SET"))
    begin = find_word(s, {begin + 1, definition.last}, "DEFAULT");  // ON DELETE
  if (begin == definition.last) return {};
  size_t end = begin + 1;
  if (s.symbol(end, "-") || s.symbol(end, "+")) ++end;
  return {begin, s.symbol(end, "(") ? skip_parentheses(s, end, definition.last) : end + 1};
}

/// Behind the ON CONFLICT that may stand at a token.
size_t behind_conflict(const ParsedStatement& s, size_t at) { return s.is(at, "ON") && s.is(at + 1, "CONFLICT") ? at + 3 : at; }
/// The name that may stand before a constraint belongs to it.
size_t with_name(const ParsedStatement& s, size_t begin) {
  return begin > 2 && s.is(begin - 2, "CONSTRAINT") ? begin - 2 : begin;
}

/// NOT NULL, with its name and what it does with conflicts.
TokenSpan not_null_clause(const ParsedStatement& s, TokenSpan definition) {
  const size_t begin = find_word(s, definition, "NOT");
  if (begin == definition.last || !s.is(begin + 1, "NULL")) return {};
  return {with_name(s, begin), behind_conflict(s, begin + 2)};
}

/// `numbered`: it is the rowid, of which NOT NULL says nothing, and a DEFAULT only that it is an identity, that a client has dropped it, or
/// which sequence is about to take over (sequence.hpp).
std::string altered_column(const ParsedStatement& s, const AlterTable& wanted, bool numbered) {
  const ParsedStatement given = parse_statement(wanted.text);
  const bool is_about_numbers = wanted.change == Change::set_default && given.tree().root() != nullptr &&
                                given.is_any(given.tree().root()->unwrapped().token, {"NULL", "nextval"});
  const bool counts = wanted.change == Change::type || wanted.change == Change::drop_default || is_about_numbers;
  if (numbered && !counts) return std::string{s.text};
  Edits edits{s.text};
  const TokenSpan definition = column_definition(s, wanted.name);
  const size_t type_end = behind_type(s, definition);
  const TokenSpan value = default_clause(s, definition);
  const TokenSpan not_null = not_null_clause(s, definition);
  const auto take_away = [&](TokenSpan clause) {
    if (!clause.empty()) edits.replace(s.tokens[clause.first - 1].end(), s.tokens[clause.last - 1].end(), "");
  };
  const auto add = [&](const std::string& clause) { edits.insert(s.tokens[type_end - 1].end(), " " + clause); };
  switch (wanted.change) {
    case Change::type:
      replace_type(s, wanted.name, wanted.text, edits);
      if (numbered) take_away(not_null);
      break;
    case Change::set_default: take_away(value), add("DEFAULT " + wanted.text); break;
    case Change::drop_default: take_away(value); break;
    case Change::set_not_null:
      if (!wanted.text.empty()) take_away(not_null), add("NOT NULL " + wanted.text);
      else if (not_null.empty()) add("NOT NULL");
      break;
    case Change::drop_not_null: take_away(not_null); break;
    default: break;
  }
  return edits.apply();
}

/// CONSTRAINT name and what it is, CHECK or a foreign key; empty: there is none of that name and kind.
TokenSpan named_constraint(const Table& table, const Schema& schema, std::string_view name) {
  for (const NamedConstraint& one : named_constraints(table, foreign_keys(schema, table)))
    if (same_name(one.name, name)) return one.text;
  return {};
}

/// CONSTRAINT name NOT NULL; empty: there is none.
TokenSpan named_not_null(const ParsedStatement& s, std::string_view name) {
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is(i, "CONSTRAINT") && s.is(i + 2, "NOT") && s.is(i + 3, "NULL") && same_name(s.name(i + 1), name))
      return {i, behind_conflict(s, i + 4)};
  return {};
}

/// RENAME CONSTRAINT, of any kind.
Result<std::string> with_constraint_renamed(const ParsedStatement& s, const AlterTable& wanted, const Table& table,
                                            const Schema& schema) {
  const auto find = [&](std::string_view name) {
    const TokenSpan found = named_constraint(table, schema, name);
    return found.empty() ? key_constraint(table, name) : found;
  };
  const TokenSpan there = find(wanted.name);
  if (there.empty()) return std::unexpected(no_such_object(SqlState::undefined_object, "constraint", wanted.name));
  if (wanted.text != wanted.name && !find(wanted.text).empty())
    return fail(SqlState::duplicate_object, "such a constraint already exists: " + wanted.text);
  Edits edits{table.sql};
  const std::string name = quote_name(wanted.text);
  if (!s.is(there.first, "CONSTRAINT")) edits.insert(s.tokens[there.first].offset, "CONSTRAINT " + name + " ");
  else edits.replace(s.tokens[there.first + 1].offset, s.tokens[there.first + 1].end(), name);
  return edits.apply();
}

Result<std::string> altered_text(const AlterTable& wanted, const Table& table, const Schema& schema) {
  const ParsedStatement s = parse_statement(table.sql);
  if (wanted.change < Change::add_check) {
    const Column* const column = table.find_column(wanted.name);
    std::string text = altered_column(s, wanted, column != nullptr && column->id == table.rowid_alias);
    for (const ExpiryRule& rule : expiry_rules(table))  // it may have gone with the clause behind it
      if (same_name(rule.column, wanted.name)) return with_expiry_rule(text, *column, rule.stored_text());
    return text;
  }
  if (wanted.change == Change::expire) return with_expiry_rule(table.sql, *table.find_column(wanted.name), wanted.text);
  if (wanted.change == Change::comment) return with_comment(s, wanted.name, wanted.text);
  if (wanted.change == Change::rename_constraint) return with_constraint_renamed(s, wanted, table, schema);
  TokenSpan there = named_constraint(table, schema, wanted.name);
  Edits edits{table.sql};
  if (wanted.change == Change::drop_constraint) {
    if (there.empty()) there = named_not_null(s, wanted.name);
    if (there.empty()) {
    Error error = no_such_object(SqlState::undefined_object, "constraint", wanted.name);
    error.hint = "an index is dropped by DROP INDEX";
    return std::unexpected(std::move(error));
  }
    // One of the table goes with its comma.
    const size_t first = s.symbol(there.first - 1, ",") ? there.first - 1 : there.first;
    edits.replace(s.tokens[first - 1].end(), s.tokens[there.last - 1].end(), "");
    return edits.apply();
  }
  if (!there.empty()) return fail(SqlState::duplicate_object, "such a constraint already exists: " + wanted.name);
  const size_t close = element_list(s).last;
  edits.insert(s.tokens[close].offset, ", CONSTRAINT " + quote_name(wanted.name) +
                                           (wanted.change == Change::add_check ? " CHECK " : " FOREIGN KEY ") + wanted.text);
  return edits.apply();
}

Result<Table> with_index_comment(Table table, const AlterTable& wanted) {
  const auto index = std::ranges::find_if(table.indexes, [&](const Index& one) { return same_name(one.name, wanted.name); });
  if (index == table.indexes.end() || index->sql.empty()) return std::unexpected(no_such_index(wanted.name));
  index->sql = with_comment(parse_statement(index->sql), "", wanted.text);
  return table;
}

/// Integers and other numbers are kept alike.
Affinity kept_as(const Column& column) { return column.affinity == Affinity::integer ? Affinity::numeric : column.affinity; }

/// Whether what is stored would have been stored the same.
Result<void> fits_rows(const Table& before, const Table& after, const Column& column) {
  const Column& now = *after.find_column(column.name);
  const bool same = kept_as(now) == kept_as(column) && now.collation == column.collation && now.generated == column.generated &&
                    after.clustering == before.clustering && after.rowid_alias == before.rowid_alias;
  const bool strict = before.strict && affinity_of_type(now.type) != affinity_of_type(column.type);
  if (same && !strict) return {};
  return fail(Code::refused,
              "column " + column.name + " of table " + before.name + " holds values that " +
                  (now.type.empty() ? "no type" : now.type) + " would keep otherwise",
              "say what they become: ALTER TABLE ... TYPE ... USING value");
}

/// Its name and _, where an expression is about one column alone.
std::string only_column(const ParsedStatement& s, TokenSpan expression) {
  std::string only;
  for (size_t i = expression.first; i < expression.last; ++i) {
    if (!s.is_identifier(i) || s.symbol(i + 1, "(")) continue;
    const bool is_column =
        s.tokens[i].kind == TokenKind::quoted || sqlite3_keyword_check(s.at(i).data(), static_cast<int>(s.at(i).size())) == 0;
    if (!is_column) continue;
    if (!only.empty() && !same_name(only, s.name(i))) return "";
    only = s.name(i);
  }
  return only.empty() ? "" : only + "_";
}

}  // namespace

std::vector<const Column*> checked_columns(const TableDescriptor::Check& check, const Table& table) {
  std::vector<const Column*> out;
  for (const std::string& name : check.names)
    if (const Column* const column = table.find_column(name); column != nullptr && std::ranges::count(out, column) == 0)
      out.push_back(column);
  return out;
}

std::vector<NamedConstraint> named_constraints(const Table& table, const std::vector<ForeignKey>& keys) {
  std::vector<NamedConstraint> out;
  std::set<std::string> taken;
  const auto add = [&](std::string name, const std::string& otherwise, TokenSpan text) {
    if (name.empty()) name = otherwise;
    const std::string base = name;
    for (int i = 1; !taken.insert(to_lower(name)).second; ++i) name = base + std::to_string(i);  // t_a_check, t_a_check1
    out.push_back({std::move(name), text});
  };
  for (const TableDescriptor::Check& check : descriptor_of(table).checks) {
    std::string column = check.columns.empty() ? "" : check.columns.front() + "_";
    if (const auto named = checked_columns(check, table); column.empty() && named.size() == 1) column = named.front()->name + "_";
    add(check.name, table.name + "_" + column + "check", check.tokens);
  }
  for (const ForeignKey& key : keys) {
    if (key.child != &table) continue;
    std::string name = table.name;
    for (const size_t column : key.child_columns) name += "_" + table.columns[column].name;
    add(key.name, name + "_fkey", key.text);
  }
  return out;
}

TokenSpan default_span(const ParsedStatement& create, std::string_view column) {
  const TokenSpan clause = default_clause(create, column_definition(create, column));
  return clause.empty() ? clause : TokenSpan{clause.first + 1, clause.last};
}

namespace {

/// A key within a column's definition cannot have a collation of its own, so it moves behind the columns.
void replace_key_order(const ParsedStatement& create, std::string_view column, std::string_view order, Edits& edits) {
  const TokenSpan definition = column_definition(create, column);
  for (const TableDescriptor table = TableDescriptor::decode(create.text); const TableDescriptor::Key& key : table.keys) {
    if (key.tokens.first > definition.first && key.tokens.first < definition.last && !order.empty()) {
      const size_t conflict = find_word(create, key.tokens, "ON");
      edits.replace(create.tokens[key.tokens.first].offset, create.tokens[key.tokens.last - 1].end(), "");
      edits.insert(create.tokens[element_list(create).last].offset,
                   (key.name.empty() ? "," : ", CONSTRAINT " + quote_name(key.name)) +
                       (key.primary ? " PRIMARY KEY (" : " UNIQUE (") + quote_name(column) + collate_clause(order) + ")" +
                       (conflict < key.tokens.last ? " " + std::string{create.cut({conflict, key.tokens.last})} : ""));
      continue;
    }
    for (size_t i = key.tokens.first + 1; i < key.tokens.last; ++i) {
      if (!(create.symbol(i - 1, "(") || create.symbol(i - 1, ",")) || !same_name(create.name(i), column)) continue;
      const bool is_collated = create.is(i + 1, "COLLATE");
      if (order.empty() && !(is_collated && find_type_order(create.name(i + 2)) != nullptr)) continue;
      edits.replace(create.tokens[i].offset, create.tokens[is_collated ? i + 2 : i].end(),
                    quote_name(column) + collate_clause(order));
    }
  }
}

}  // namespace

void replace_type(const ParsedStatement& create, std::string_view column, const std::string& wanted, Edits& edits) {
  const ParsedStatement words = parse_statement(wanted);
  const size_t count = words.tokens.size();
  const bool orders_keys = count > 2 && words.is(count - 2, "COLLATE") && find_type_order(words.name(count - 1)) != nullptr;
  const std::string type{orders_keys ? words.cut({0, count - 2}) : wanted};
  replace_key_order(create, column, orders_keys ? words.name(count - 1) : "", edits);
  const TokenSpan definition = column_definition(create, column);
  const size_t first = definition.first + 1, last = behind_type(create, definition);
  if (const std::string_view domain = find_domain_clause(create, column); !domain.empty()) {
    const auto begin = static_cast<size_t>(domain.data() - create.text.data());
    edits.replace(begin, begin + domain.size(), "");
  }
  if (last == first) edits.insert(create.tokens[last - 1].end(), " " + type);
  else edits.replace(create.tokens[first].offset, create.tokens[last - 1].end(), type);
  const size_t order = find_word(create, definition, "COLLATE");
  const bool of_type = create.is(order + 1, "decimal") || (create.is(first, "citext") && create.is(order + 1, "NOCASE"));
  if (order < definition.last && of_type) edits.replace(create.tokens[order - 1].end(), create.tokens[order + 1].end(), "");
}

TokenSpan key_constraint(const Table& table, std::string_view name) {
  for (const TableDescriptor::Key& key : descriptor_of(table).keys) {
    std::string usual = table.name;
    for (const std::string& column : key.columns) usual += "_" + column;
    if (same_name(!key.name.empty() ? key.name : key.primary ? table.name + "_pkey" : usual + "_key", name)) return key.tokens;
  }
  return {};
}

namespace {

/// t_a_b_fkey and t_a_check, as PostgreSQL calls them.
std::string name_for(const ParsedStatement& s, const AlterTable& added, size_t columns) {
  std::string name = added.table;
  if (added.change == Change::add_check) return name + "_" + only_column(s, {columns, s.tokens.size()}) + "check";
  for (size_t i = columns + 1; i < s.tokens.size() && !s.symbol(i - 1, ")"); i += 2) name += "_" + s.name(i);
  return name + "_fkey";
}

/// Behind ADD.
std::optional<AlterTable> parse_constraint(const ParsedStatement& s, size_t at, AlterTable wanted) {
  const size_t last = s.tokens.size();
  if (s.is(at, "CONSTRAINT") && s.is_name(at + 1)) wanted.name = s.name(at + 1), at += 2;
  const bool check = s.is(at, "CHECK");
  if (!check && !(s.is(at, "FOREIGN") && s.is(at + 1, "KEY"))) return std::nullopt;
  wanted.change = check ? Change::add_check : Change::add_foreign_key;
  at += check ? 1 : 2;
  if (!s.symbol(at, "(") || (check && behind_conflict(s, skip_parentheses(s, at, last)) != last)) return std::nullopt;
  if (wanted.name.empty()) wanted.name = name_for(s, wanted, at);
  wanted.text = s.cut({at, check ? skip_parentheses(s, at, last) : last});  // SQLite ignores the ON CONFLICT of a CHECK
  return wanted;
}

std::optional<AlterTable> parse_comment(const ParsedStatement& s, size_t at, AlterTable wanted) {
  if (at + 2 != s.tokens.size() || (s.tokens[at + 1].kind != TokenKind::string && !s.is(at + 1, "NULL"))) return std::nullopt;
  wanted.change = Change::comment;
  if (!s.is(at + 1, "NULL")) wanted.text = s.name(at + 1);
  return wanted;
}

/// Behind EXPIRE. What is wrong with the rule is said when it is applied.
std::optional<AlterTable> parse_expiry(const ParsedStatement& s, size_t at, AlterTable wanted) {
  wanted.change = Change::expire;
  if (s.is(at, "NEVER") && at + 1 == s.tokens.size()) return wanted;
  if (!s.is(at, "AFTER") || at + 1 >= s.tokens.size()) return std::nullopt;
  wanted.text = s.name(at + 1).empty() ? " " : s.name(at + 1);
  for (at += 2; at < s.tokens.size(); ++at) wanted.text.append(" ").append(s.at(at));
  return wanted;
}

/// Behind ALTER and the column's name.
std::optional<AlterTable> parse_column(const ParsedStatement& s, size_t at, AlterTable wanted) {
  const size_t last = s.tokens.size();
  if (s.is(at, "COMMENT")) return parse_comment(s, at, std::move(wanted));
  if (s.is(at, "EXPIRE")) return parse_expiry(s, at + 1, std::move(wanted));
  const bool set = s.is(at, "SET");
  const bool drop = s.is(at, "DROP");
  if (set && s.is(at + 1, "DATA")) at += 2;
  if (s.is(at, "TYPE") && at + 1 < last) {
    const size_t value = find_word(s, {at + 1, last}, "USING");
    if (value == at + 1 || value + 1 == last) return std::nullopt;
    wanted.text = s.cut({at + 1, value});
    if (value < last) wanted.value = s.cut({value + 1, last});
    return wanted;
  }
  if ((!set && !drop) || at + 1 >= last) return std::nullopt;
  ++at;
  if (s.is(at, "NOT") && s.is(at + 1, "NULL") && at + 2 == last)
    return wanted.change = set ? Change::set_not_null : Change::drop_not_null, wanted;
  if (set && s.is(at, "NOT") && s.is(at + 1, "NULL") && behind_conflict(s, at + 2) == last) {
    wanted.change = Change::set_not_null;
    wanted.text = s.cut({at + 2, last});
    return wanted;
  }
  if (!s.is(at, "DEFAULT") || (set ? at + 1 == last : at + 1 != last)) return std::nullopt;
  wanted.change = set ? Change::set_default : Change::drop_default;
  wanted.text = s.cut({at + 1, last});
  return wanted;
}

/// Returns a row if two rows of the table conflict. Its time grows with the square of those that have the same keys with =.
std::string conflicts_query(const Exclusion& exclusion, std::string_view table) {
  std::string values, conditions;
  for (const Exclusion::Key& key : exclusion.keys) {
    const std::string name = "k" + std::to_string(key.place);
    values += ", " + key.expression + " AS " + name;
    conditions += " AND " + key.relating("a." + name, "b." + name);
  }
  return "WITH excluding AS MATERIALIZED (SELECT row_number() OVER () AS n" + values + " FROM main." + quote_name(table) +
         (exclusion.where.empty() ? "" : " WHERE " + exclusion.where) +
         ") SELECT 1 FROM excluding AS a, excluding AS b WHERE a.n < b.n" + conditions + " LIMIT 1";
}

}  // namespace

std::string key_terms(const ParsedStatement& s) {
  std::string out;
  for (const TokenSpan term : split_row(s, element_list(s)))
    out += (out.empty() ? "" : ", ") + quote_name(s.name(term.first)) +
           collate_clause(s.is(term.first + 1, "COLLATE") ? s.name(term.first + 2) : "");
  return out;
}

std::optional<AlterTable> parse_deferred_unique(const ParsedStatement& statement) {
  const ParsedStatement& s = statement;
  if (!s.is(0, "CREATE") || !s.is(1, "INDEX")) return std::nullopt;
  const IndexDescriptor index = IndexDescriptor::decode(s.text);
  const bool excludes = index.exclusion.has_value();
  if (!excludes && !index.is_deferrable()) return std::nullopt;
  const size_t on = find_word(s, {0, s.tokens.size()}, "ON");
  size_t open = on;
  while (open < s.tokens.size() && !s.symbol(open, "(")) ++open;
  if (open >= s.tokens.size()) return std::nullopt;
  AlterTable wanted{.table = s.name(open - 1), .name = s.name(on - 1), .change = AlterTable::Change::add_unique, .text = {}};
  if (excludes) return wanted.change = AlterTable::Change::add_exclusion, wanted.text = s.cut({0, s.tokens.size()}), wanted;
  wanted.text = key_terms(s);
  return wanted;
}

std::optional<AlterTable> parse_alter_table(std::string_view ddl) {
  const ParsedStatement s = parse_statement(ddl);
  size_t at = 2;
  if (!s.is(0, "ALTER") || !s.is(1, "TABLE")) return std::nullopt;
  if (s.is_name(at) && same_name(s.name(at), "main") && s.symbol(at + 1, ".")) at += 2;
  if (!s.is_name(at)) return std::nullopt;
  AlterTable wanted{.table = s.name(at++), .name = {}, .text = {}};
  if (s.is(at, "ADD")) return parse_constraint(s, at + 1, std::move(wanted));
  if (s.is(at, "DROP") && s.is(at + 1, "CONSTRAINT") && s.is_name(at + 2) && at + 3 == s.tokens.size()) {
    wanted.name = s.name(at + 2);
    wanted.change = Change::drop_constraint;
    return wanted;
  }
  // RENAME constraint TO x is of a column.
  if (s.is(at, "RENAME") && s.is(at + 1, "CONSTRAINT") && s.is(at + 3, "TO") && s.is_name(at + 2) && s.is_name(at + 4) &&
      at + 5 == s.tokens.size()) {
    wanted.name = s.name(at + 2);
    wanted.text = s.name(at + 4);
    wanted.change = Change::rename_constraint;
    return wanted;
  }
  if (s.is(at, "SET") && s.is(at + 1, "DEFINITION") && at + 3 == s.tokens.size() && s.tokens.back().kind == TokenKind::string) {
    wanted.text = s.name(at + 2);
    wanted.change = Change::definition;
    return wanted;
  }
  if (s.is(at, "COMMENT")) return parse_comment(s, at, std::move(wanted));
  if (!s.is(at, "ALTER")) return std::nullopt;
  if (s.is(at + 1, "INDEX") && s.is_name(at + 2) && s.is(at + 3, "COMMENT")) {
    auto said = parse_comment(s, at + 3, std::move(wanted));
    if (said) said->name = s.name(at + 2), said->change = Change::index_comment;
    return said;
  }
  at += s.is(at + 1, "COLUMN") ? 2 : 1;
  if (!s.is_name(at)) return std::nullopt;
  wanted.name = s.name(at);
  return parse_column(s, at + 1, std::move(wanted));
}

Result<Table> altered(const AlterTable& wanted, const Schema& schema) {
  const Table* table = schema.find_table(wanted.table);
  if (table == nullptr) return std::unexpected(no_such_table(wanted.table));
  if (table->text) return fail(SqlState::feature_not_supported, "virtual tables may not be altered");
  if (wanted.change == Change::index_comment) return with_index_comment(*table, wanted);
  const bool of_column = wanted.change < Change::add_check || wanted.change == Change::expire ||
                         (wanted.change == Change::comment && !wanted.name.empty());
  const Column* column = of_column ? table->find_column(wanted.name) : nullptr;
  if (of_column && column == nullptr) return std::unexpected(no_such_column(wanted.name));
  if (wanted.change == Change::definition) return redefined(*table, wanted.text, schema);
  if (!wanted.value.empty()) {
    return fail(Code::refused,
                "ALTER TABLE ... TYPE ... USING writes all rows of " + table->name + " anew, which cannot be done here",
                "add a column of that type, and UPDATE it from this one");
  }
  auto text = altered_text(wanted, *table, schema);
  if (!text) return std::unexpected(text.error());
  // Its text tells all about it: there may be thousands of others.
  const Schema before{
      .version = schema.version, .next_id = schema.next_id, .tables = {{table->id, *table}}, .views = {}, .triggers = {}};
  Schema changed = before;
  changed.tables.edit(table->id).sql = *std::move(text);
  if (auto can = can_declare(changed.tables.at(table->id)); !can) return std::unexpected(can.error());
  const auto shadow = ShadowCatalog::open(changed);
  if (!shadow) return std::unexpected(shadow.error());
  auto read = read_schema((*shadow)->connection(), before);
  if (!read) return std::unexpected(read.error());
  Table after = std::move(read->tables.edit(table->id));
  const bool same_columns = std::ranges::equal(after.columns, table->columns, {}, &Column::name, &Column::name) &&
                            after.indexes.size() == table->indexes.size();
  if (!same_columns) return fail(SqlState::syntax_error, "this is more than one change: " + wanted.text);
  if (column == nullptr) return after;
  if (auto fits = fits_rows(*table, after, *column); !fits) return std::unexpected(fits.error());
  return after;
}

AddedConstraint::AddedConstraint(const AlterTable& the_added, const Schema& schema) : added{the_added} {
  const Table* const on = schema.find_table(added.table);
  const Column* const of = on == nullptr ? nullptr : on->find_column(added.name);
  table = on == nullptr ? 0 : on->id;
  column = of == nullptr ? 0 : of->id;
}

std::optional<AlterTable> AddedConstraint::present(const Schema& schema) const {
  const auto on = schema.tables.find(table);
  if (on == schema.tables.end()) return std::nullopt;
  AlterTable now = added;
  now.table = on->second.name;
  if (added.change == Change::set_not_null) {
    const Column* const of = on->second.column(column);
    if (of == nullptr || !of->not_null) return std::nullopt;
    now.name = of->name;
    return now;
  }
  if (added.is_index()) {
    const auto index =
        std::ranges::find_if(on->second.indexes, [&](const Index& one) { return same_name(one.name, added.name); });
    return index == on->second.indexes.end() ? std::nullopt : parse_deferred_unique(parse_statement(index->sql));
  }
  const ParsedStatement s = parse_statement(on->second.sql);
  const TokenSpan there = named_constraint(on->second, schema, added.name);
  if (there.empty()) return std::nullopt;
  if (added.change == Change::add_check) now.text = s.cut({there.first + (s.is(there.first, "CONSTRAINT") ? 3 : 1), there.last});
  return now;
}

std::string unfit_rows(const AlterTable& added) {
  if (added.change == Change::add_foreign_key && !decode_foreign_key(added.text).valid) return {};
  const std::string rows = "SELECT 1 FROM main." + quote_name(added.table) + " WHERE ";
  if (added.change == Change::set_not_null) return rows + quote_name(added.name) + " IS NULL LIMIT 1";
  if (added.change == Change::add_check) return rows + "NOT " + added.text + " LIMIT 1";
  if (added.change == Change::add_unique) {
    std::string filled;
    const ParsedStatement columns = parse_statement(added.text);
    for (const TokenSpan term : split_row(columns, {0, columns.tokens.size()}))
      filled += (filled.empty() ? "" : " AND ") + std::string{columns.at(term.first)} + " IS NOT NULL";
    return rows + filled + " GROUP BY " + added.text + " HAVING count(*) > 1 LIMIT 1";
  }
  if (added.change == Change::add_exclusion)
    return conflicts_query(IndexDescriptor::decode(added.text).exclusion.value(), added.table);
  return added.change == Change::add_foreign_key ? "PRAGMA foreign_key_check(" + quote_name(added.table) + ")" : "";
}

std::string undo(const AlterTable& added) {
  if (added.is_index()) return "DROP INDEX main." + quote_name(added.name);
  const std::string table = "ALTER TABLE main." + quote_name(added.table);
  return table + (added.change == Change::set_not_null ? " ALTER " + quote_name(added.name) + " DROP NOT NULL"
                                                       : " DROP CONSTRAINT " + quote_name(added.name));
}

}  // namespace ddb::sql
