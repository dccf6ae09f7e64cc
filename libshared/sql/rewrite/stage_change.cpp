#include "sql/rewrite/stage_change.hpp"

#include <algorithm>
#include <set>

#include "sql/bind/scopes.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/rewrite/chosen_change.hpp"
#include "sql/tree/changed_rows.hpp"
#include "sql/tree/pattern.hpp"

namespace ddb::sql {

namespace {

using build::fill, build::Subtrees;

Subtree id_of(const Table& table) { return build::integer(static_cast<int64_t>(table.id)); }

bool means_rowid(const Table& table, const std::string& column) {
  const Column* const found = table.find_column(column);
  if (found != nullptr) return table.rowid_alias != 0 && found->id == table.rowid_alias;
  return same_name(column, "rowid") || same_name(column, "_rowid_") || same_name(column, "oid");
}

/// What "$load", or "$find", is given of a row.
Subtrees loaded_columns(const Table& table, std::string_view alias) {
  if (has_key_column(table))
    return {build::column(alias, hidden_name(internal::key_column)), build::column(alias, hidden_name(internal::row_column))};
  Subtrees key;
  for (const KeyColumn& part : table.key_columns())
    key.push_back(build::column(alias, part.column == rowid_column ? "rowid" : table.column(part.column)->name));
  return key;
}

Subtree load_call(const Table& table, Subtrees key, bool chooses = false) {
  key.insert(key.begin(), id_of(table));
  return build::call(
      chooses ? chosen_names().choose : unquote(has_key_column(table) ? internal::load_function : internal::find_function),
      std::move(key));
}

/// Gives the rows of an INSERT their rowids, because the stage would count from its own rows.
class InsertedRows {
 public:
  InsertedRows(const ParsedStatement& s, const DmlHead& head, const ChangeClauses& clauses, const Table& table,
               Replacements& changes)
      : s_{s},
        clauses_{clauses},
        changes_{changes},
        rowid_name_{rowid_name(table)},
        columns_{head.column_names},
        fresh_{build::call(unquote(internal::rowid_function), {id_of(table)})} {
    for (const Column& column : table.columns)
      if (clauses.columns == nullptr && clauses.source != nullptr && column.generated == Generated::no)
        columns_.push_back(column.name);
    rowid_ = static_cast<size_t>(
        std::ranges::find_if(columns_, [&](const std::string& name) { return means_rowid(table, name); }) - columns_.begin());
  }

  void rewrite() {
    if (clauses_.source == nullptr) return replace_default_values();
    const SyntaxNode* const values = clauses_.values();
    const bool is_simple = values != nullptr && (values->children.size() == 1 || !s_.contains(values->span, "SELECT"));
    const auto fits = [&](const SyntaxNode* row) { return row->children.size() == columns_.size(); };
    if (is_simple && (rowid_name_.empty() || !std::ranges::all_of(values->children, fits))) return;  // SQLite words the error
    if (lacks_rowid()) add_rowid_column();
    if (!is_simple) return materialize_source();
    for (const SyntaxNode* const row : values->children) supply_rowid(*row, values->children.size() == 1);
  }

 private:
  bool lacks_rowid() const { return !rowid_name_.empty() && rowid_ == columns_.size(); }

  Replacements::Pieces column_list() const {
    std::vector<std::string> all = columns_;
    all.push_back(rowid_name_);
    return {build::symbol("("), {.child = build::names(all), .gap = {}}, build::symbol(")")};
  }

  void replace_default_values() {
    if (rowid_name_.empty() || clauses_.columns != nullptr) return;
    Replacements::Pieces pieces = column_list();
    pieces.push_back({.child = build::query_of_arm(build::values({fresh_}))});
    changes_.splice(clauses_.change, {clauses_.end_of_target, clauses_.end_of_target + 2}, std::move(pieces));
  }

  void add_rowid_column() {
    if (clauses_.columns != nullptr) return changes_.add_behind(*clauses_.columns->children.back(), build::name(rowid_name_));
    changes_.splice(clauses_.change, {clauses_.end_of_target, clauses_.end_of_target}, column_list());
  }

  void supply_rowid(const SyntaxNode& row, bool is_alone) {
    if (lacks_rowid()) return changes_.add_behind(*row.children.back(), fresh_);
    const SyntaxNode& given = row[rowid_];
    if (given.is(NodeKind::literal) && s_.is(given.token, "NULL")) return changes_.replace(given, fresh_);
    // SQLite computes the rowid of a single row before its BEFORE triggers and again behind them, but a subquery only once.
    const bool may_call = is_alone && s_.contains(given.span, "(");
    const Subtree value = changes_.of(given);
    changes_.replace(given, build::call("coalesce", {may_call ? fill<"(SELECT _1)">(value) : value, fresh_}));
  }

  /// The source is read to its end before the first row goes in, so that it does not see what it writes.
  void materialize_source() {
    const std::vector<std::string> names = build::numbered_names(columns_.size());
    Subtrees values = build::columns(names);
    if (lacks_rowid()) values.push_back(fresh_);
    else if (!rowid_name_.empty()) values[rowid_] = build::call("coalesce", {values[rowid_], fresh_});
    const std::string source = unquote(internal::source_table);
    const Subtree rows = build::common_table(source, names, changes_.of(*clauses_.source), build::Storage::materialized);
    // Without a WHERE, the ON of an upsert would belong to the FROM.
    changes_.replace(*clauses_.source, build::query({.with = build::with({rows}),
                                                     .results = std::move(values),
                                                     .from = build::from(build::table(source)),
                                                     .where = build::integer(1)}));
  }

  const ParsedStatement& s_;
  const ChangeClauses& clauses_;
  Replacements& changes_;
  const std::string rowid_name_;      // empty: there is nothing to supply
  std::vector<std::string> columns_;  // of the source, in its order
  size_t rowid_ = 0;                  // its place among them; their number: it must be added
  const Subtree fresh_;
};

class StageChange {
 public:
  StageChange(const ParsedStatement& s, const DmlHead& head, const Table& table, Replacements& changes, Place place)
      : s_{s}, head_{head}, clauses_{s, head}, table_{table}, changes_{changes}, place_{place} {}

  void insert() {
    if (place_ == Place::trigger) qualify_by_stage(head_.upsert);
    rename_target();
    if (!is_text_command(head_, table_)) InsertedRows{s_, head_, clauses_, table_, changes_}.rewrite();
  }

  /// The load takes its copies before any clause is changed for the stage.
  RowLoad search(const LoadedOnce& once) {
    const bool searches = clauses_.from == nullptr && clauses_.where != nullptr && searches_text(s_, head_.where, table_);
    const auto chosen = ChosenChange::of(s_, clauses_, table_, once, changes_);
    RowLoad load{load_query(chosen ? &*chosen : nullptr), chosen.has_value()};
    require_all_columns();
    rename_target();
    if (place_ == Place::trigger)
      for (const TokenSpan span : {head_.set, head_.from, searches ? TokenSpan{} : head_.where}) qualify_by_stage(span);
    if (chosen) {
      chosen->apply(place_ == Place::trigger ? stage_name(table_.name) : alias(), changes_);
      return load;
    }
    if (place_ == Place::top && (once.rows || !head_.order_limit.empty())) take_all_loaded(searches);
    if (searches) take_found();
    return load;
  }

  void rename_target() {
    const SyntaxNode& target = clauses_.target;
    if (target.token > target.span.first) changes_.splice(target, {target.span.first, target.token});
    changes_.rename(target.token, is_text_command(head_, table_) ? command_stage_name(table_.name) : stage_name(table_.name));
    if (place_ == Place::top && head_.alias_clause.empty())
      changes_.splice(clauses_.change, {target.span.last, target.span.last}, {build::word("AS"), build::quoted(table_.name)});
    qualify_by_stage(head_.returning);
  }

 private:
  const std::string& alias() const { return head_.alias_clause.empty() ? table_.name : head_.alias; }

  /// `table.column` becomes `stage.column` where the statement's target is meant.
  void qualify_by_stage(TokenSpan span) {
    for (size_t i = span.first; i + 1 < span.last; ++i) {
      const bool qualifies = s_.is_identifier(i) && s_.symbol(i + 1, ".") && !s_.symbol(i - 1, ".");
      if (qualifies && same_name(s_.name(i), table_.name) && source_named_at(s_, i) == nullptr)
        changes_.rename(i, stage_name(table_.name));
    }
  }

  Subtree load_query(const ChosenChange* chosen) const {
    const bool is_unindexed =
        !head_.indexed_clause.empty() && s_.is(head_.indexed_clause.first, "NOT") && !table_.indexes.empty() && !table_.text;
    const Subtree read = build::table(table_.name + std::string{is_unindexed ? internal::unindexed_suffix : ""}, "main");
    build::Select rows{.from = sources_of_change(clauses_, read, alias(), changes_)};
    if (clauses_.where != nullptr) rows.where = changes_.of((*clauses_.where)[0]);
    Subtrees key = loaded_columns(table_, alias());
    if (chosen != nullptr) key.append_range(chosen->packs());
    if (!head_.order_limit.empty()) {  // SQLite calls functions before it sorts, so they would see the rows beyond the LIMIT
      if (chosen != nullptr && clauses_.from != nullptr) rows.group_by = {key.front()};  // LIMIT counts rows, not their matches
      if (clauses_.order_by != nullptr) rows.order_by = changes_.of(clauses_.order_by->children);
      if (clauses_.limit != nullptr) rows.limit = changes_.of(*clauses_.limit);
      const std::vector<std::string> names = build::numbered_names(key.size());
      rows.results = std::exchange(key, build::columns(names));
      const Subtree limited = build::renamed_columns(unquote(internal::source_table), names, build::query(std::move(rows)),
                                                     build::Storage::materialized);
      rows = {.from = build::from(build::subquery(limited))};
    }
    if (clauses_.with != nullptr) rows.with = changes_.of(*clauses_.with);
    rows.results = {load_call(table_, std::move(key), chosen != nullptr)};
    return build::query(std::move(rows));
  }

  /// For a table whose rows no text can name. At the top its stage has just the rows that were loaded, unless a foreign key adds children.
  void take_all_loaded(bool searches) {
    for (const SyntaxNode* const clause : {clauses_.order_by, clauses_.limit})
      if (clause != nullptr) changes_.remove(*clause);
    if (clauses_.where != nullptr && clauses_.from == nullptr && !searches)
      changes_.replace((*clauses_.where)[0], build::integer(1));
  }

  /// FT8: the stage cannot search. At the top it has just the rows that were found; in a trigger it may have others, too.
  void take_found() {
    if (place_ == Place::top) return changes_.remove(*clauses_.where);
    const SyntaxNode& condition = (*clauses_.where)[0];
    changes_.replace(condition,
                     fill<"rowid IN (SELECT rowid FROM main._1 WHERE _2)">(build::quoted(table_.name), changes_.of(condition)));
  }

  /// A contentless table has no old values for the columns that an UPDATE leaves out.
  void require_all_columns() {
    if (!table_.text || clauses_.assignments.empty() || !parse_text_definition(table_.sql)->contentless_delete) return;
    std::set<const Column*> assigned;
    for (const SyntaxNode* const assignment : clauses_.assignments)
      for (const std::string& column : AssignmentParts{s_, *assignment}.columns) assigned.insert(table_.find_column(column));
    for (uint32_t i = 0; i < table_.columns.size(); ++i) {
      if (assigned.contains(&table_.columns[i]) || std::ranges::contains(table_.text->unindexed, i)) continue;
      const Subtree why = build::text("cannot UPDATE a subset of columns on fts5 contentless-delete table: " + table_.name);
      return changes_.add_before(*clauses_.assignments.front(),
                                 build::assignment({table_.columns[i].name}, build::call("raise_error", {why})));
    }
  }

  const ParsedStatement& s_;
  const DmlHead& head_;
  const ChangeClauses clauses_;
  const Table& table_;
  Replacements& changes_;
  const Place place_;
};

}  // namespace

std::optional<RowLoad> move_to_stage(const ParsedStatement& s, const Head& head, const Table& table, Replacements& changes,
                                     Place place, const LoadedOnce& once) {
  StageChange change{s, head.dml, table, changes, place};
  if (head.kind != StatementKind::insert) return change.search(once);
  change.insert();
  return std::nullopt;
}

Replacements rename_target(const ParsedStatement& s, const DmlHead& head, const Table& table) {
  Replacements changes{s};
  StageChange{s, head, table, changes, Place::top}.rename_target();
  return changes;
}

std::string load_rows(const Table& table, const std::string& where) {
  const build::Select all{.results = {load_call(table, loaded_columns(table, table.name))},
                          .from = build::from(build::table(table.name, "main"))};
  return print(build::query(all)) + " WHERE " + where;
}

}  // namespace ddb::sql
