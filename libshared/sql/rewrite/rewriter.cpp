#include "sql/rewrite/rewriter.hpp"

#include <algorithm>
#include <charconv>
#include <set>
#include <span>

#include "base/assert.hpp"
#include "sql/bind/scopes.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/rewrite/chosen_change.hpp"
#include "sql/rewrite/counter_changes.hpp"
#include "sql/rewrite/explicit_collations.hpp"
#include "sql/rewrite/row_lists.hpp"
#include "sql/rewrite/sqlite_bugs.hpp"

namespace ddb::sql {

bool has_key_column(const Table& table) { return table.columns.size() + 2 <= columns_max; }

std::string rowid_name(const Table& table) {
  if (!table.has_rowid()) return {};
  if (table.rowid_alias != 0) return table.column(table.rowid_alias)->name;
  if (table.columns.size() >= columns_max) return {};
  for (const char* name : {"rowid", "_rowid_", "oid"}) {
    if (table.find_column(name) == nullptr) return name;
  }
  return {};
}

namespace {

size_t begin_of(const ParsedStatement& s, TokenSpan span) { return s.tokens[span.first].offset; }
size_t end_of(const ParsedStatement& s, TokenSpan span) { return s.tokens[span.last - 1].end(); }

bool names(const ParsedStatement& s, size_t token, std::string_view name) {
  const TokenKind kind = s.tokens[token].kind;
  return (kind == TokenKind::word || kind == TokenKind::quoted) && same_name(s.name(token), name);
}

/// `table.column` becomes `stage.column` where the statement's target is meant.
void qualify_by_stage(const ParsedStatement& s, TokenSpan span, const Table& table, Edits& edits) {
  for (size_t i = span.first; i + 1 < span.last; ++i) {
    const bool column = i > 0 && s.symbol(i - 1, ".");
    if (!column && s.symbol(i + 1, ".") && names(s, i, table.name) && source_named_at(s, i) == nullptr) {
      edits.replace(s.tokens[i].offset, s.tokens[i].end(), quote_name(stage_name(table.name)));
    }
  }
}

/// FROM 'item' names a table, elsewhere 'item' is a text.
bool names_source(const ParsedStatement& s, size_t token) {
  const bool target = !s.head.dml.target.empty() && token == s.head.dml.target.last - 1;
  return target || std::ranges::count(sources_of(s), token, &SourceName::name) > 0;
}
bool may_name_object(const ParsedStatement& s, size_t token) {
  const TokenKind kind = s.tokens[token].kind;
  return kind == TokenKind::word || kind == TokenKind::quoted || (kind == TokenKind::string && names_source(s, token));
}

std::string call(std::string_view function, uint64_t table) {
  return std::string{function} + "(" + std::to_string(table) + ")";
}

std::string join(const std::vector<std::string>& parts) {
  std::string out;
  for (const auto& part : parts) out += (out.empty() ? "" : ", ") + part;
  return out;
}

bool means_rowid(const Table& table, const std::string& column) {
  const Column* found = table.find_column(column);
  if (found != nullptr) return table.rowid_alias != 0 && found->id == table.rowid_alias;
  return same_name(column, "rowid") || same_name(column, "_rowid_") || same_name(column, "oid");
}

/// What an INSERT's columns are and where in them the rowid is.
struct InsertColumns {
  std::vector<std::string> names;  // the source's columns, in order
  size_t rowid = 0;                // position in names; names.size(): it must be added
  std::string rowid_name;          // empty: nothing to supply
};

InsertColumns insert_columns(const DmlHead& head, const Table& table) {
  InsertColumns out{.names = head.column_names, .rowid = 0, .rowid_name = rowid_name(table)};
  if (!head.has_columns && !head.default_values) {
    for (const auto& column : table.columns) {
      if (column.generated == Generated::no) out.names.push_back(column.name);
    }
  }
  const auto at = std::ranges::find_if(out.names, [&](const auto& name) { return means_rowid(table, name); });
  out.rowid = static_cast<size_t>(at - out.names.begin());
  return out;
}

/// Every row has as many values as there are columns; else SQLite words the error.
bool rows_fit(const ParsedStatement& s, const DmlHead& head, const InsertColumns& columns) {
  return std::ranges::all_of(head.rows, [&](const TokenSpan& row) {
    const auto parts = split_row(s, row);
    return parts.size() == columns.names.size() && std::ranges::none_of(parts, &TokenSpan::empty);
  });
}

void supply_rowids(const ParsedStatement& s, const DmlHead& head, const Table& table, const InsertColumns& columns,
                   Edits& edits) {
  const std::string fresh = call(internal::rowid_function, table.id);
  for (const TokenSpan& row : head.rows) {
    if (columns.rowid == columns.names.size()) {
      edits.insert(end_of(s, row), ", " + fresh);
      continue;
    }
    const TokenSpan part = split_row(s, row)[columns.rowid];
    if (part.last == part.first + 1 && s.is(part.first, "NULL")) {
      edits.replace(begin_of(s, part), end_of(s, part), fresh);
    } else {
      // SQLite computes the rowid of a single row before its BEFORE triggers and again behind them, but a subquery only once.
      const bool may_call = head.rows.size() == 1 && s.contains(part, "(");
      edits.insert(begin_of(s, part), may_call ? "coalesce((SELECT " : "coalesce(");
      edits.insert(end_of(s, part), (may_call ? "), " : ", ") + fresh + ")");
    }
  }
}

/// The source is read to its end before the first row goes in, so that it does not see what it writes:
///   WITH "$src"("$1", ...) AS MATERIALIZED (source) SELECT "$1", ... FROM "$src" WHERE true
void materialize_source(const ParsedStatement& s, const DmlHead& head, const Table& table, const InsertColumns& columns,
                        Edits& edits) {
  std::vector<std::string> names;
  std::vector<std::string> values;
  const std::string fresh = call(internal::rowid_function, table.id);
  for (size_t i = 0; i < columns.names.size(); ++i) {
    names.push_back("\"$" + std::to_string(i + 1) + "\"");
    const bool rowid = i == columns.rowid && !columns.rowid_name.empty();
    values.push_back(rowid ? "coalesce(" + names.back() + ", " + fresh + ")" : names.back());
  }
  if (columns.rowid == columns.names.size() && !columns.rowid_name.empty()) values.push_back(fresh);
  const std::string source{internal::source_table};
  edits.insert(begin_of(s, head.source), "WITH " + source + "(" + join(names) + ") AS MATERIALIZED (");
  edits.insert(end_of(s, head.source), ") SELECT " + join(values) + " FROM " + source + " WHERE true");
}

void rewrite_insert(const ParsedStatement& s, const DmlHead& head, const Table& table, Edits& edits) {
  const InsertColumns columns = insert_columns(head, table);
  const bool add = !columns.rowid_name.empty() && columns.rowid == columns.names.size();
  if (head.default_values) {
    if (columns.rowid_name.empty()) return;
    edits.replace(begin_of(s, head.source), end_of(s, head.source),
                  "(" + quote_name(columns.rowid_name) + ") VALUES (" +
                      call(internal::rowid_function, table.id) + ")");
    return;
  }
  if (head.source.empty()) return;
  const bool simple = !head.rows.empty() && (head.rows.size() == 1 || !s.contains(head.source, "SELECT"));
  if (simple && (columns.rowid_name.empty() || !rows_fit(s, head, columns))) return;
  if (add && head.has_columns) {
    edits.insert(end_of(s, head.columns), ", " + quote_name(columns.rowid_name));
  } else if (add) {
    std::vector<std::string> all;
    for (const auto& name : columns.names) all.push_back(quote_name(name));
    all.push_back(quote_name(columns.rowid_name));
    edits.insert(begin_of(s, head.source), "(" + join(all) + ") ");
  }
  if (simple) {
    supply_rowids(s, head, table, columns, edits);
  } else {
    materialize_source(s, head, table, columns, edits);
  }
}

/// What "$load", or "$find", is given of a row.
std::vector<std::string> loaded_columns(const Table& table, const std::string& alias) {
  std::vector<std::string> key{quote_name(hidden_name(internal::key_column)), quote_name(hidden_name(internal::row_column))};
  if (!has_key_column(table)) {
    key.clear();
    for (const auto& part : table.key_columns()) key.push_back(part.column == rowid_column ? "rowid" : quote_name(table.column(part.column)->name));
  }
  for (std::string& column : key) column = alias + "." + column;
  return key;
}
std::string load_call(const Table& table, const std::vector<std::string>& key, bool chooses = false) {
  const std::string_view function = has_key_column(table) ? internal::load_function : internal::find_function;
  return "SELECT " + (chooses ? chosen_names().choose : std::string{function}) + "(" + std::to_string(table.id) + ", " + join(key) + ")";
}

/// SELECT "$load"(table, key, row) over the rows that an UPDATE or DELETE will change. `chosen`: "$choose"() instead.
std::string load_text(const ParsedStatement& s, const DmlHead& head, const Table& table, Edits& edits, const ChosenChange* chosen) {
  const auto cut = [&](TokenSpan span) {
    return span.empty() ? std::string{} : edits.apply(begin_of(s, span), end_of(s, span));
  };
  const std::string alias = quote_name(head.alias.empty() ? table.name : head.alias);
  const bool unindexed = !head.indexed_clause.empty() && s.is(head.indexed_clause.first, "NOT") && !table.indexes.empty() && !table.text;
  const std::string read = table.name + std::string{unindexed ? internal::unindexed_suffix : ""};
  std::string rows = " FROM main." + quote_name(read) + " AS " + alias;
  if (!head.from.empty()) rows += ", " + cut(head.from);
  if (!head.where.empty()) rows += " WHERE " + cut(head.where);
  std::vector<std::string> key = loaded_columns(table, alias);
  if (chosen != nullptr) std::ranges::copy(chosen->packs(), std::back_inserter(key));
  if (!head.order_limit.empty()) {  // SQLite calls functions before it sorts: they would see the rows beyond the LIMIT
    if (chosen != nullptr && !head.from.empty()) rows += " GROUP BY " + key.front();  // LIMIT counts rows, not their matches
    const std::string source{internal::source_table};
    std::vector<std::string> names;
    for (size_t i = 0; i < key.size(); ++i) names.push_back("\"$" + std::to_string(i + 1) + "\"");
    rows = " FROM (WITH " + source + "(" + join(names) + ") AS MATERIALIZED (SELECT " + join(key) + rows + " " + cut(head.order_limit) + ") SELECT * FROM " + source + ")";
    key = std::move(names);
  }
  return cut(head.with) + " " + load_call(table, key, chosen != nullptr) + rows;
}

/// For a table whose rows no text can name. At the top its stage has just the rows that were loaded, unless a foreign key adds children.
void take_all_loaded(const ParsedStatement& s, const DmlHead& head, bool searches, Edits& edits) {
  if (!head.order_limit.empty()) edits.overwrite(begin_of(s, head.order_limit), end_of(s, head.order_limit), "");
  if (!head.where.empty() && head.from.empty() && !searches) edits.overwrite(begin_of(s, head.where), end_of(s, head.where), "1");
}

/// FT8: the stage cannot search. At the top it has just the rows that were found; in a trigger it may have others, too.
void take_found(const ParsedStatement& s, const DmlHead& head, const Table& table, Place place, Edits& edits) {
  if (place == Place::top) return edits.replace(s.tokens[head.where.first - 1].offset, end_of(s, head.where), "");
  edits.insert(s.tokens[head.where.first - 1].end(), " rowid IN (SELECT rowid FROM main." + quote_name(table.name) + " WHERE");
  edits.insert(end_of(s, head.where), ")");
}

/// A contentless table has no old values for the columns that an UPDATE leaves out.
void require_all_columns(const ParsedStatement& s, const DmlHead& head, const Table& table, Edits& edits) {
  if (!table.text || head.set.empty() || !parse_text_definition(table.sql)->contentless_delete) return;
  std::set<const Column*> assigned;
  for (const SetTerm& term : set_terms(s, head.set))
    for (const std::string& column : term.columns) assigned.insert(table.find_column(column));
  for (uint32_t i = 0; i < table.columns.size(); ++i) {
    if (assigned.contains(&table.columns[i]) || std::ranges::count(table.text->unindexed, i) > 0) continue;
    const std::string why = "cannot UPDATE a subset of columns on fts5 contentless-delete table: " + table.name;
    return edits.insert(begin_of(s, head.set), quote_name(table.columns[i].name) + " = raise_error(" + quote_text(why) + "), ");
  }
}

void rename(const ParsedStatement& s, const DmlHead& head, const Table& table, Place place, Edits& edits) {
  std::string name = quote_name(is_text_command(head, table) ? command_stage_name(table.name) : stage_name(table.name));
  if (place == Place::top && head.alias.empty()) name += " AS " + quote_name(table.name);
  edits.replace(begin_of(s, head.target), end_of(s, head.target), name);
}

}  // namespace

void replace_names(const ParsedStatement& s, const Schema& schema, Edits& edits) {
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const Token& token = s.tokens[i];
    if (s.is(i, "INDEXED") && i + 2 < s.tokens.size() && s.is(i + 1, "BY")) {
      if (schema.find_table_of_index(s.name(i + 2)) != nullptr) edits.replace(token.offset, s.tokens[i + 2].end(), "");
    }
    if (!s.is_name(i) || token.size < std::string_view{"sqlite_master"}.size()) continue;
    const std::string name = s.name(i);
    const bool is_schema = equal_nocase(name, "sqlite_master") || equal_nocase(name, "sqlite_schema");
    if ((!is_schema && !equal_nocase(name, "sqlite_sequence")) || !may_name_object(s, i)) continue;
    const bool temporary = i > 1 && s.symbol(i - 1, ".") && same_name(s.name(i - 2), "temp");
    if (!temporary) edits.replace(token.offset, token.end(), std::string{is_schema ? internal::schema_table : internal::sequence_table});
  }
}

void replace_not_indexed(const ParsedStatement& s, const Schema& schema, Edits& edits) {
  if (!s.contains(s.all(), "INDEXED")) return;
  for (const SyntaxNode& source : s.tree().nodes()) {
    if (!source.is(NodeKind::source) || !source[0].is(NodeKind::table) || source[0].common_table != nullptr) continue;
    const size_t name = source[0].token, hint = label_of(source) + 1;
    const Table* table = s.is(hint, "NOT") ? schema.find_table(s.name(name)) : nullptr;
    if (table == nullptr || table->indexes.empty() || table->text) continue;
    edits.replace(s.tokens[name].offset, s.tokens[name].end(), quote_name(table->name + std::string{internal::unindexed_suffix}));
    edits.replace(s.tokens[hint].offset, s.tokens[hint + 1].end(), hint == name + 1 ? "AS " + quote_name(s.name(name)) : "");
  }
}

std::optional<Token> internal_name(const ParsedStatement& s, const Schema& schema) {
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const Token& token = s.tokens[i];
    if (!s.is_name(i) || !s.at(i).contains('$') || !may_name_object(s, i)) continue;
    const std::string name = to_lower(s.name(i));
    for (const auto taken : {internal::rowid_function, internal::load_function, internal::find_function, internal::claim_function,
                             internal::keep_function, internal::encode_function, internal::raise_function, set_counter_function,
                             internal::live_function, internal::count_function, internal::act_function, internal::text_function, internal::source_table, internal::schema_table, internal::sequence_table}) {
      if (quote_name(name) == taken) return token;
    }
    for (const auto begin : {internal::one_row_table, internal::totals_table, internal::beyond_table, internal::parents_prefix})
      if (name.starts_with(begin)) return token;
    const auto stem = std::string_view{name}.substr(0, name.size() - std::min(name.size(), internal::stage_suffix.size()));
    static_assert(internal::unindexed_suffix.size() == internal::stage_suffix.size());
    const bool suffix = name.ends_with(internal::stage_suffix) || name.ends_with(internal::unindexed_suffix);
    if (suffix && schema.find_table(stem) != nullptr) return token;
    if (name.ends_with(command_stage_name("")) || name == internal::volatile_function) return token;
  }
  return std::nullopt;
}

bool needs_claims(const DmlHead& head, const Table& table) {
  const OnConflict on = head.on_conflict;
  if (!head.upsert.empty() || (on != OnConflict::none && on != OnConflict::abort)) return true;
  if (on == OnConflict::abort) return false;
  const ParsedStatement create = parse_statement(table.sql);  // UNIQUE ON CONFLICT REPLACE and the like
  for (size_t i = 0; i + 2 < create.tokens.size(); ++i) {
    if (create.is(i, "ON") && create.is(i + 1, "CONFLICT") && !create.is(i + 2, "ABORT")) return true;
  }
  return false;
}

RewrittenDml rewrite_dml(const ParsedStatement& s, const Head& head, const Table& table, Edits edits, Place place, const LoadedOnce& once) {
  const DmlHead& d = head.dml;
  RewrittenDml out{std::move(edits), {}};
  const bool searches = d.from.empty() && searches_text(s, d.where, table);
  const auto chosen = head.kind != StatementKind::insert ? ChosenChange::of(s, d, table, once, out.edits) : std::nullopt;
  if (head.kind != StatementKind::insert) {
    out.load = load_text(s, d, table, out.edits, chosen ? &*chosen : nullptr);
    if (chosen && place == Place::trigger) out.load = "SELECT " + chosen_names().choose + "();" + out.load;
    if (!chosen && place == Place::top && (once.rows || !d.order_limit.empty())) take_all_loaded(s, d, searches, out.edits);
    require_all_columns(s, d, table, out.edits);
    if (!chosen && searches) take_found(s, d, table, place, out.edits);
  } else if (!is_text_command(d, table)) {
    rewrite_insert(s, d, table, out.edits);
  }
  rename(s, d, table, place, out.edits);
  qualify_by_stage(s, d.returning, table, out.edits);
  if (place == Place::trigger) {
    for (const TokenSpan span : {d.upsert, d.set, d.from, searches ? TokenSpan{} : d.where}) qualify_by_stage(s, span, table, out.edits);
  }
  if (chosen) chosen->apply(place == Place::trigger ? stage_name(table.name) : d.alias.empty() ? table.name : d.alias, out.edits);
  return out;
}

std::string load_rows(const Table& table, const std::string& where) {
  const std::string name = quote_name(table.name);
  return load_call(table, loaded_columns(table, name)) + " FROM main." + name + " WHERE " + where;
}

Edits rename_target(const ParsedStatement& s, const DmlHead& head, const Table& table) {
  Edits edits{s.text};
  rename(s, head, table, Place::top, edits);
  qualify_by_stage(s, head.returning, table, edits);
  return edits;
}

namespace {

/// The parts of CREATE TRIGGER that change on a stage.
/// The trigger's own rows are the user's doing only in the real pass.
void guard(const ParsedStatement& s, const TriggerHead& head, Edits& edits) {
  const std::string live = std::string{internal::live_function} + "() = 1";
  if (head.when.empty()) {
    edits.insert(s.tokens[head.begin].offset, "WHEN " + live + " ");
  } else {
    edits.insert(begin_of(s, head.when), live + " AND (");
    edits.insert(end_of(s, head.when), ")");
  }
}

}  // namespace

TriggerHead parse_trigger(const ParsedStatement& s) {
  TriggerHead head;
  const size_t last = s.tokens.size();
  const size_t on = find_word(s, {0, last}, "ON");
  size_t verb = 0;
  while (verb < on && !s.is_any(verb, {"INSERT", "UPDATE", "DELETE"})) ++verb;
  head.event = s.is(verb, "INSERT") ? StatementKind::insert : s.is(verb, "UPDATE") ? StatementKind::update : StatementKind::erase;
  const bool has_timing = !s.is_any(verb - 2, {"TRIGGER", "EXISTS", "."});  // or that word is its name
  head.is_before = has_timing && s.is(verb - 1, "BEFORE");
  head.is_after = has_timing && s.is(verb - 1, "AFTER");
  if (s.is(verb - 2, "INSTEAD") && s.is(verb - 1, "OF")) head.instead_of = {verb - 2, verb};
  for (size_t i = verb + 2; i < on; i += 2) head.columns.push_back(s.name(i));
  size_t name_end = on + 2;
  if (name_end + 1 < last && s.symbol(name_end, ".")) name_end += 2;
  head.table = {on + 1, name_end};
  head.begin = find_word(s, {name_end, last}, "BEGIN");
  while (head.begin < last && s.is_any(head.begin - 1, {".", "IN", "COLLATE"}))  // a name in the condition
    head.begin = find_word(s, {head.begin + 1, last}, "BEGIN");
  const size_t when = find_word(s, {name_end, head.begin}, "WHEN");
  if (when < head.begin) head.when = {when + 1, head.begin};
  size_t first = head.begin + 1;
  for (size_t i = first; i < last; ++i) {
    if (s.tokens[i].kind != TokenKind::semicolon) continue;
    if (i > first) head.body.push_back({first, i});
    first = i + 1;
  }
  return head;
}

bool sets_new_values(const ParsedStatement& s, TokenSpan statement) {
  return s.is(statement.first, "SELECT") && s.is(statement.first + 1, internal::new_values_function) && s.symbol(statement.first + 2, "(");
}

RewrittenTrigger rewrite_trigger(std::string_view sql, const Schema& schema) {
  return rewrite_trigger(parse_statement(sql), schema, [](const DmlHead&) { return LoadedOnce{}; });
}

RewrittenTrigger rewrite_trigger(const ParsedStatement& s, const Schema& schema, const std::function<LoadedOnce(const DmlHead&)>& once) {
  const TriggerHead trigger = parse_trigger(s);
  RewrittenTrigger out;
  Edits edits{s.text};
  replace_names(s, schema, edits);
  keep_row_lists_whole(s, schema, edits);
  keep_explicit_collations(s, edits);
  avoid_sqlite_bugs(s, schema, edits);
  if (const Table* on = schema.find_table(s.name(trigger.table.last - 1))) {
    edits.replace(begin_of(s, trigger.table), end_of(s, trigger.table), quote_name(stage_name(on->name)));
    guard(s, trigger, edits);
  }
  // Rows are paged in by statements of their own, which SQLite's changes() would be about.
  bool asks = false;
  for (size_t i = trigger.begin; i < s.tokens.size(); ++i) asks |= s.is_name(i) && same_name(s.name(i), "changes");
  const auto count = [](const char* over) { return "SELECT " + std::string{internal::count_function} + "(" + over + ")"; };
  if (asks && !trigger.body.empty()) edits.insert(begin_of(s, trigger.body.front()), count("0") + "; ");
  for (const TokenSpan& statement : trigger.body) {
    if (sets_new_values(s, statement)) {
      edits.replace(begin_of(s, statement), end_of(s, statement), "SELECT 1");
      continue;
    }
    const Head head = parse_head(s, statement);
    const auto count_it = [&] {
      if (asks && !head.dml.target.empty()) edits.insert(end_of(s, statement), "; " + count("1"));
    };
    const Table* table = head.dml.target.empty() ? nullptr : schema.find_table(head.dml.table);
    if (table == nullptr) {
      rewrite_counter_change(s, statement, head, edits);
      if (!head.dml.target.empty()) out.views.push_back(head.dml.table);
      count_it();
      continue;
    }
    RewrittenDml dml = rewrite_dml(s, head, *table, std::move(edits), Place::trigger, once(head.dml));
    edits = std::move(dml.edits);
    if (!dml.load.empty()) edits.insert(begin_of(s, statement), dml.load + "; ");
    count_it();
    out.writes.push_back(table->id);
    if (needs_claims(head.dml, *table)) out.claims.push_back(table->id);
  }
  out.text = edits.apply();
  return out;
}

std::optional<codec::Value> literal(const ParsedStatement& s, TokenSpan part,
                                    const std::function<double(std::string_view)>& real) {
  bool negative = false;
  size_t i = part.first;
  const bool sign = i < part.last && (s.symbol(i, "-") || s.symbol(i, "+"));
  if (sign) negative = s.symbol(i++, "-");
  if (i + 1 != part.last) return std::nullopt;
  std::string_view text = s.at(i);
  const TokenKind kind = s.tokens[i].kind;
  if (kind == TokenKind::integer && !(text.size() > 1 && (text[1] | 0x20) == 'x')) {
    uint64_t magnitude = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), magnitude);
    const uint64_t limit = (uint64_t{1} << 63) - (negative ? 0 : 1);
    if (error == std::errc{} && magnitude <= limit) {
      return codec::Value{static_cast<int64_t>(negative ? -magnitude : magnitude)};
    }
  }
  if (kind == TokenKind::integer || kind == TokenKind::real) {
    if (text.size() > 1 && (text[1] | 0x20) == 'x') return std::nullopt;
    const double value = real(text);
    return codec::Value{negative ? -value : value};
  }
  if (sign) return std::nullopt;
  if (kind == TokenKind::string) return codec::Value{unquote(text)};
  if (kind == TokenKind::word && equal_nocase(text, "NULL")) return codec::Value{};
  if (kind != TokenKind::blob || text.size() % 2 == 0) return std::nullopt;
  codec::Blob blob;
  for (text = text.substr(2, text.size() - 3); !text.empty(); text.remove_prefix(2)) {
    uint8_t byte = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + 2, byte, 16);
    if (error != std::errc{} || end != text.data() + 2) return std::nullopt;
    blob.bytes += static_cast<char>(byte);
  }
  return codec::Value{std::move(blob)};
}

std::optional<LiteralInsert> lift_literals(const ParsedStatement& s, const std::function<double(std::string_view)>& real) {
  const DmlHead& head = s.head.dml;
  if (s.head.kind != StatementKind::insert || head.rows.empty()) return std::nullopt;
  if (!parameter_names(s).empty()) return std::nullopt;
  LiteralInsert out;
  for (const TokenSpan& row : head.rows) {
    if (row.empty()) return std::nullopt;
    const auto parts = split_row(s, row);
    if (out.columns == 0) out.columns = parts.size();
    if (parts.size() != out.columns) return std::nullopt;
    for (const TokenSpan& part : parts) {
      auto value = literal(s, part, real);
      if (!value) return std::nullopt;
      out.values.push_back(*std::move(value));
    }
  }
  out.text = s.text.substr(0, begin_of(s, head.rows.front()));
  for (size_t i = 1; i <= out.columns; ++i) out.text += (i == 1 ? "?" : ", ?") + std::to_string(i);
  out.text += s.text.substr(end_of(s, head.rows.back()), s.tail - end_of(s, head.rows.back()));
  return out;
}

}  // namespace ddb::sql
