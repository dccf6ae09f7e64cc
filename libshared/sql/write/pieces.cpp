#include "sql/write/pieces.hpp"

#include <algorithm>
#include <array>

#include "sql/parse/assignments.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/tree/build.hpp"
#include "sql/write/plain_stage.hpp"
#include "sql/write/temporary.hpp"

namespace ddb::sql {

namespace {

/// SQLite takes the time once for each run of a statement: pieces would tell of several.
bool tells_time(const ParsedStatement& s) {
  return s.tree().may_have(s.all(), [&](const SyntaxNode& node) {
    if (node.is(NodeKind::literal)) return s.is_any(node.token, {"CURRENT_TIMESTAMP", "CURRENT_DATE", "CURRENT_TIME"});
    static constexpr std::array functions{"date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff"};
    return node.is(NodeKind::call) && std::ranges::count(functions, to_lower(s.name(node.token))) > 0;
  });
}

bool has_query(const ParsedStatement& s, TokenSpan part) {
  return !part.empty() &&
         s.tree().may_have(part, [](const SyntaxNode& node) { return node.is(NodeKind::select) || node.is_relation(); });
}

bool is_in(const std::vector<KeyColumn>& key, const Column& column) {
  return std::ranges::find(key, column.id, &KeyColumn::column) != key.end();
}

/// Another row may have its new value, and be about to change it.
bool sets_key(const ParsedStatement& s, TokenSpan set, const Table& table) {
  const bool computed =
      std::ranges::any_of(table.columns, [](const Column& column) { return column.generated != Generated::no; });
  for (const SetTerm& term : set_terms(s, set)) {
    const Column* column = term.columns.size() == 1 ? table.find_column(term.columns.front()) : nullptr;
    if (column == nullptr || is_in(table.key_columns(), *column)) return true;
    for (const Index& index : table.indexes) {
      if (index.unique && (computed || index.has_expressions() || is_in(index.columns, *column))) return true;
    }
  }
  return false;
}

/// The source goes once through one other table, and calls no function, which might read the target or tell of its rows. Joins and
/// subqueries would lose what they have cached with each piece that is written.
bool scans_one_table(const ParsedStatement& s, const DmlHead& head, const Table& target, const Schema& schema) {
  size_t tables = 0, arms = 0;
  const auto does_more = [&](const SyntaxNode& node) {
    if (node.is(NodeKind::select) || node.is(NodeKind::values)) return ++arms > 1;
    if (!node.is(NodeKind::table)) return node.is(NodeKind::call) || node.is(NodeKind::table_call);
    const Table* const table = schema.find_table(s.name(node.token));
    return ++tables > 1 || !node.parent->is(NodeKind::source) || table == nullptr || table->id == target.id || table->text;
  };
  return head.with.empty() && !s.tree().may_have(head.source, does_more) && tables == 1;
}

}  // namespace

bool ChangedTable::is_read_in(const ParsedStatement& s, TokenSpan part) const {
  return !part.empty() && s.tree().may_have(part, [&](const SyntaxNode& node) {
    if (!node.is_relation()) return false;
    const std::string name = s.name(node.token);
    const Table* const other = schema.find_table(name);
    return same_name(name, table.name) || schema.find_view(name) != nullptr ||
           (temporary != nullptr && temporary->has_view(name)) ||
           (other != nullptr && other->text && other->text->content == Content::external);
  });
}

bool goes_in_pieces(const ParsedStatement& s, const Head& head, const ChangedTable& changed) {
  const DmlHead& d = head.dml;
  const Table& table = changed.table;
  if (table.text && table.text->content != Content::own)
    return false;  // later pieces are read by their keys, and have no documents
  const bool alone =
      !changed.schema.has_triggers_or_rules(table.name) && d.from.empty() && d.order_limit.empty() && d.with.empty();
  if (!alone || needs_claims(d, table) || tells_time(s) || changed.is_read_in(s, s.all())) return false;
  return head.kind == StatementKind::erase || (head.kind == StatementKind::update && !sets_key(s, d.set, table));
}

RowByRowForm row_by_row_form(const ParsedStatement& s, const Head& head, const ChangedTable& changed, bool has_snapshot) {
  using enum RowByRowForm;
  const DmlHead& d = head.dml;
  const Table& table = changed.table;
  if (table.text || d.on_conflict == OnConflict::fail || d.on_conflict == OnConflict::rollback) return none;
  // SQLite computes these parts between the rows, so their queries may see what was changed so far, or only run once.
  const auto sees_changes = [&](TokenSpan part) {
    return has_query(s, part) && (changed.schema.has_triggers_or_rules(changed.table.name) || changed.is_read_in(s, part) ||
                                  changed.is_read_in(s, d.with));
  };
  if (sees_changes(d.returning) || sees_changes(d.upsert)) return none;
  if (head.kind == StatementKind::insert)
    return !d.source.empty() && d.rows.empty() && needs_claims(d, table) ? values_first : none;
  if (head.kind == StatementKind::erase) return values_first;
  if (needs_claims(d, table)) return none;
  if (has_snapshot || !d.from.empty() || !sees_changes(d.set)) return values_first;
  return d.order_limit.empty() && !tells_time(s) ? values_late : none;
}

bool may_see_own_rows(const ParsedStatement& s, const Head& head, const ChangedTable& changed) {
  const DmlHead& d = head.dml;
  const auto sees_them = [&](TokenSpan part) {
    return has_query(s, part) && (changed.is_read_in(s, part) || changed.is_read_in(s, d.with));
  };
  if (changed.schema.has_triggers_or_rules(changed.table.name) && (has_query(s, d.returning) || has_query(s, d.upsert)))
    return true;  // theirs, too
  // SQLite computes the rows of INSERT ... SELECT, and the new values of UPDATE ... FROM, before it writes one.
  return sees_them(d.upsert) || sees_them(d.returning) || (d.from.empty() && (sees_them(d.where) || sees_them(d.set)));
}

bool may_choose_otherwise(const ParsedStatement& s, const DmlHead& change, const ChangedTable& changed, bool has_snapshot) {
  if (change.where.empty() || changed.table.text || s.tree().root() == nullptr) return false;
  const auto is_row_list = [](const SyntaxNode& node) { return node.is(NodeKind::in) && node[0].unwrapped().is(NodeKind::row); };
  if (std::ranges::any_of(changed.table.indexes, &Index::unique) && s.tree().may_have(change.where, is_row_list)) return true;
  return !has_snapshot && change.from.empty() && (changed.is_read_in(s, change.where) || changed.is_read_in(s, change.with));
}

std::optional<Subtree> separate_source(const ParsedStatement& s, const Table& table, const Schema& schema,
                                       const Replacements& changes) {
  const DmlHead& d = s.head.dml;
  const bool from_query = s.head.kind == StatementKind::insert && !d.source.empty() && d.rows.empty() && !d.default_values;
  if (!from_query || !d.upsert.empty() || needs_claims(d, table)) return std::nullopt;
  if (!d.with.empty() && !s.is_any(d.source.first, {"SELECT", "VALUES"})) return std::nullopt;
  // The INSERT of one row has parameters of its own, and no WITH.
  const auto needs_whole = [&](const SyntaxNode& node) {
    return node.common_table != nullptr || (node.is(NodeKind::literal) && s.tokens[node.token].kind == TokenKind::parameter);
  };
  if (s.tree().may_have(d.returning, needs_whole)) return std::nullopt;
  const ChangeClauses clauses{s, d};
  const Subtree own = changes.of(*clauses.source);
  Subtree source = clauses.with != nullptr ? build::behind(changes.of(*clauses.with), own) : own;
  if (scans_one_table(s, d, table, schema) && has_plain_stage(table, schema)) return source;
  return build::renamed_columns(unquote(internal::source_table), {}, source, build::Storage::materialized);
}

StatementPtr insert_of_one_row(const ParsedStatement& s, size_t columns) {
  const ChangeClauses clauses{s, s.head.dml};
  build::Subtrees row;
  while (row.size() < columns) row.push_back(build::parameter(row.size() + 1));
  Replacements changes{s};
  if (clauses.with != nullptr) changes.splice(clauses.change, clauses.with->span);
  changes.replace(*clauses.source, build::query_of_arm(build::values(std::move(row))));
  return changes.statement();
}

}  // namespace ddb::sql
