#include "pg/define/checked_change.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/rule.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/query/bind/changes.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/list_text.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/access/harmless_conditions.hpp"
#include "sql/access/proposed_reads.hpp"
#include "sql/bind/scopes.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/read/route.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/view_path.hpp"
#include "sql/tree/pattern.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::pg {

namespace {

namespace build = sql::build;
using sql::Subtree;
using Upsert = sql::ChangeClauses::Upsert;

/// What tells the rows of an upsert apart: the columns behind ON CONFLICT, which the role may read anyway, or else the table's key.
build::Subtrees row_identity(const sql::ParsedStatement& s, const Upsert& upsert, const sql::Table& table) {
  const auto is_column = [&](const sql::SyntaxNode* term) {
    return term->span.last == term->span.first + 1 && s.is_identifier(term->span.first);
  };
  build::Subtrees key;
  if (upsert.key != nullptr && upsert.key_where == nullptr && std::ranges::all_of(upsert.key->children, is_column)) {
    for (const sql::SyntaxNode* const term : upsert.key->children) key.emplace_back(s, (*term)[0]);
    return key;
  }
  for (const sql::KeyColumn& part : table.primary_key) key.push_back(build::column({}, table.column(part.column)->name));
  return key.empty() ? build::Subtrees{build::fill<"rowid">()} : key;
}

/// Whether a DO UPDATE on the root needs no more of the client than its DO NOTHING: the partition's owner lends the rights, and no policy
/// asks for the row in the way.
bool lends_update(const sql::Schema& schema, const Partition& partition) {
  const sql::Table& root = *schema.find_table(partition.root);
  if (sql::RowSecurity::of(schema, partition.name).enabled || sql::RowSecurity::of(schema, root.name).enabled) return false;
  const auto& access = schema.access;
  return !access || (access->owner_of(partition.id) == access->owner_of(root.id) && access->revoked_from_owner(root.id) == 0 &&
                     !descriptor_of(root).has_conflict_clause);
}

/// Returns the condition of the partition, at or above this one, whose own index an upsert means.
std::string arbiter_condition(const sql::ParsedStatement& s, const sql::SyntaxNode& key_terms, const sql::Schema& schema,
                              const Partition& partition) {
  std::vector<std::string> named;
  for (const sql::SyntaxNode* const term : key_terms.children) named.push_back(s.name(term->span.first));
  for (const Partition& above : ancestors_of(schema, partition)) {
    const sql::Table& table = *schema.find_table(above.name);
    const auto is_listed = [&](const sql::KeyColumn& key) {
      return table.column(key.column) != nullptr && is_named(named, table.column(key.column)->name);
    };
    for (const sql::Index& index : table.indexes)
      if (index.unique && !is_inherited(index.id) && index.columns.size() == named.size() &&
          std::ranges::all_of(index.columns, is_listed))
        return above.condition;
  }
  return partition.condition;
}

/// Returns the mark by which the session asks for rights on the partition.
std::string partition_path(const sql::ParsedStatement& s, const sql::Schema& schema, const sql::Table& table,
                           const Partition& partition, sql::ViewPaths& paths) {
  const bool has_policies = sql::RowSecurity::of(schema, partition.name).enabled;
  if (!has_policies && (!DDB_KEEPS("SE9.partition") || !schema.access || partition.id >= temporary_ids)) return {};
  const sql::ViewPath* const outer = sql::path_of_target(s, &paths);
  const sql::DmlHead& head = s.head.dml;
  sql::ViewPath path = outer != nullptr ? *outer : sql::ViewPath{.is_for_target = true};
  path.is_lenient = path.is_lenient && !has_policies;
  const auto use = [&](sql::Right right) { path.uses.push_back({partition.name, right}); };
  const auto upserts = sql::upsert_clauses(s, head);
  if (s.head.kind == sql::StatementKind::insert) use(sql::Right::insert);
  if (s.head.kind == sql::StatementKind::erase) use(sql::Right::erase);
  if (!head.set.empty() || !std::ranges::all_of(upserts, &sql::TokenSpan::empty, &sql::UpsertClause::set))
    use(sql::Right::update);
  const auto is_read = [&](const sql::SyntaxNode& node) {
    if (!node.is(sql::NodeKind::column)) return false;
    const size_t label = qualifier_of(node);
    return label == sql::SyntaxNode::no_token || sql::same_name(s.name(label), head.alias.empty() ? table.name : head.alias);
  };
  const bool reads = DDB_KEEPS("SE9.where") && (!head.returning.empty() || s.tree().may_have(s.all(), is_read));
  if (reads || !sql::proposed_reads(s, head, schema, table).empty()) use(sql::Right::select);
  return paths.add(std::move(path));
}

/// The comparisons of a change's WHERE that cannot fail. A copy of a parameter without a number would be another one.
build::Subtrees harmless_comparisons(const sql::ParsedStatement& s, const sql::Schema& schema) {
  const sql::DmlHead& head = s.head.dml;
  if (s.tree().may_have(head.where, [&](const sql::SyntaxNode& node) { return s.cut(node.span) == "?"; })) return {};
  const sql::HarmlessConditions::Source target{head.target.last - 1, std::max(head.target.last, head.alias_clause.last) - 1};
  std::vector tables{target};
  for (const sql::SyntaxNode& node : s.tree().nodes())
    if (node.is(sql::NodeKind::table) && node.parent->is(sql::NodeKind::source) && node.common_table == nullptr &&
        schema.find_table(s.name(node.token)) != nullptr)
      tables.push_back({node.token, label_of(*node.parent)});
  const auto is_steady = [](std::string_view name) {
    return name.starts_with("pg_") && !sql::is_routine_call(name) && sql::volatility_of(name) == sql::Volatility::stable;
  };
  return sql::HarmlessConditions{s, std::move(tables), is_steady}.of_target(target, head.where);
}

/// Turns a change of a partition into one of its root. The changes borrow this object.
class RootChange {
 public:
  RootChange(const sql::ParsedStatement& s, const sql::ChangeClauses& clauses, const sql::Schema& schema,
             const Partition& partition, sql::Replacements& changes)
      : s_{s},
        clauses_{clauses},
        schema_{schema},
        partition_{partition},
        changes_{changes},
        bounds_{sql::parse_owned(partition.condition)} {}

  /// Returns the expression that checks a new row.
  Subtree apply(sql::ViewPaths& paths) {
    rename_target(paths);
    if (s_.head.kind == sql::StatementKind::insert) complete_columns();
    else confine_where();
    name_root_in_returning();
    for (const Upsert& upsert : clauses_.upserts) {
      if (!upsert.assignments.empty()) confine_update(upsert);
      else if (lends_update(schema_, partition_)) confine_skipping(upsert);
      else if (clauses_.upserts.size() == 1) confine_source();
      if (upsert.key != nullptr) name_arbiter(upsert);
    }
    return s_.head.kind == sql::StatementKind::erase ? build::integer(0) : if_within(bounds({}), build::integer(0));
  }

 private:
  static Subtree root_of(const sql::ParsedStatement& expression, const sql::Replacements& changes) {
    if (expression.tree().root() != nullptr) return changes.of(*expression.tree().root());
    return build::fill<"raise_error('an expression of the partition is nested too deeply', '54001')">();
  }
  Subtree stored(std::string expression) {
    const sql::ParsedStatement& parsed = *parsed_.emplace_back(sql::parse_owned(std::move(expression)));
    return root_of(parsed, sql::Replacements{parsed});
  }

  /// `label` may be empty.
  Subtree bounds(std::string_view label) const {
    sql::Replacements qualified{*bounds_};
    for (const sql::SyntaxNode& node : bounds_->tree().nodes())
      if (!label.empty() && node.is(sql::NodeKind::column))
        qualified.replace(node, build::column(label, bounds_->name(node.token)));
    return root_of(*bounds_, qualified);
  }

  Subtree if_within(const Subtree& condition, const Subtree& value) const {
    const std::string message = "new row for relation \"" + partition_.name + "\" violates partition constraint";
    return build::fill<"CASE WHEN _1 THEN _2 ELSE raise_error(_3, '23514') END">(condition, value, build::text(message));
  }

  /// The mark of a path belongs directly behind the name, before any that the statement has.
  void rename_target(sql::ViewPaths& paths) {
    const sql::TokenSpan target = head_.target, alias = head_.alias_clause;
    const bool has_path = sql::path_of_target(s_, &paths) != nullptr;
    marks_ = partition_path(s_, schema_, table_, partition_, paths);
    const size_t begin = s_.tokens[target.last - 1].end(),
                 end = target.last < s_.tokens.size() ? s_.tokens[target.last].offset : s_.tail;
    marks_ += has_path || !alias.empty() ? s_.text.substr(begin, end - begin) : " ";
    if (target.last > target.first + 1) changes_.splice(clauses_.target, {target.first, target.last - 1});
    changes_.rename(target.last - 1, partition_.root);
    changes_.splice(clauses_.change, {target.last, std::max(target.last, alias.last)},
                    {{.text = "AS", .gap = marks_}, build::quoted(alias_)});
  }

  /// Has an INSERT name its columns, and give the partition's own DEFAULTs.
  void complete_columns() {
    const bool gives_all = !head_.has_columns && !head_.default_values;
    if (gives_all ? partition_.columns.empty() : partition_.defaults.empty()) return;
    std::vector<std::string> names;
    build::Subtrees values;
    for (const sql::Column& column : table_.columns) {
      const bool has_own = partition_.defaults.contains(column.name) && !is_named(head_.column_names, column.name);
      if (gives_all ? column.generated != sql::Generated::no : !has_own) continue;
      names.push_back(column.name);
      if (!gives_all) values.push_back(default_of(column));
    }
    if (names.empty()) return;
    if (!head_.has_columns) {
      sql::Replacements::Pieces list{build::symbol("("), {.child = build::names(names), .gap = {}}, build::symbol(")")};
      if (!gives_all) list.push_back({.child = build::query_of_arm(build::values(values))});
      return changes_.splice(clauses_.change, {clauses_.end_of_target, clauses_.end_of_target + (gives_all ? 0 : 2)},
                             std::move(list));
    }
    if (clauses_.source == nullptr) return;
    for (const std::string& name : names) changes_.add_behind(*clauses_.columns->children.back(), build::name(name));
    if (clauses_.values() == nullptr)
      return changes_.replace(
          *clauses_.source, build::fill<"SELECT *, _1 FROM _2 WHERE 1">(values, build::subquery(changes_.of(*clauses_.source))));
    for (const sql::SyntaxNode* const row : clauses_.values()->children)
      for (const Subtree& value : values) changes_.add_clause(*row, row->span.last - 1, value);
  }

  Subtree default_of(const sql::Column& column) {
    if (std::string moment = own_moment(column); !moment.empty()) return stored(std::move(moment));
    return column.default_sql.empty() ? build::null() : stored(sql::runnable_default(table_, column));
  }

  /// SQLite knows no alias in RETURNING.
  void name_root_in_returning() {
    for (const sql::SyntaxNode* const node : sql::nodes_within(s_, head_.returning)) {
      const size_t label = qualifier_of(*node);
      if (label != sql::SyntaxNode::no_token && sql::same_name(s_.name(label), head_.table) &&
          sql::source_named_at(s_, label) == nullptr)
        changes_.rename(label, partition_.root);
    }
  }

  /// Keeps DO UPDATE from a row of another partition.
  void confine_update(const Upsert& upsert) {
    if (upsert.where != nullptr)
      return changes_.replace((*upsert.where)[0], if_within(bounds(alias_), changes_.of((*upsert.where)[0])));
    changes_.add_clause(clauses_.change, upsert.span.last,
                        build::clause(sql::NodeKind::where, {if_within(bounds(alias_), build::integer(1))}));
  }

  /// RETURNING never sees the row that DO NOTHING skips. So a conflict leads to a DO UPDATE that changes nothing, and fails if both
  /// rows are outside of the partition: a unique key need not have the partition key in it.
  void confine_skipping(const Upsert& upsert) {
    const std::string& column = std::ranges::find(root_.columns, sql::Generated::no, &sql::Column::generated)->name;
    const Subtree either = build::parentheses(build::any_of({bounds(alias_), bounds("excluded")}));
    changes_.splice(clauses_.change, {upsert.action, upsert.action + 1},
                    {build::word("UPDATE"),
                     build::word("SET"),
                     {.child = build::assignment({column}, build::column({}, column))},
                     build::word("WHERE"),
                     {.child = build::clause(sql::NodeKind::where, {if_within(either, build::integer(0))})}});
  }

  /// Where DO UPDATE would need further rights, the bounds are checked on the given rows, if those are stored as they are.
  void confine_source() {
    const auto is_given = [&](const sql::Column* column) { return is_named(head_.column_names, column->name); };
    if (clauses_.source == nullptr || !head_.has_columns || !partition_.defaults.empty() ||
        queries::has_trigger_before_insert(schema_, root_) ||
        !std::ranges::all_of(named_columns(partition_.condition, root_), is_given))
      return;
    const Subtree given =
        build::common_table("pg_given", head_.column_names, changes_.of(*clauses_.source), build::Storage::materialized);
    changes_.replace(*clauses_.source, build::behind(build::with({given}), build::fill<"SELECT * FROM pg_given WHERE _1">(
                                                                               if_within(bounds({}), build::integer(1)))));
  }

  /// SQLite finds a partial index by its whole condition, and passes over one that the index lacks.
  void name_arbiter(const Upsert& upsert) {
    const Subtree condition = stored(arbiter_condition(s_, *upsert.key, schema_, partition_));
    if (upsert.key_where == nullptr)
      return changes_.add_clause(clauses_.change, upsert.action - 1, build::clause(sql::NodeKind::where, {condition}));
    changes_.replace((*upsert.key_where)[0], build::all_of({condition, changes_.of((*upsert.key_where)[0])}));
  }

  /// Keeps UPDATE and DELETE to the rows of the partition. Its bounds come first, so that the statement's own condition does not fail for
  /// a row of another one. SQLite may choose another order, so under row-level security a CASE enforces this one (SE14).
  void confine_where() {
    const Subtree within = bounds(alias_);
    if (clauses_.where == nullptr)
      return changes_.add_clause(clauses_.change, clauses_.end_of_body, build::clause(sql::NodeKind::where, {within}));
    const bool is_secured =
        sql::RowSecurity::of(schema_, partition_.root).enabled || sql::RowSecurity::of(schema_, partition_.name).enabled;
    const bool guards = DDB_KEEPS("SE14.partition") && is_secured;
    const Subtree own = changes_.of((*clauses_.where)[0]);
    build::Subtrees terms{within};
    if (guards) terms.append_range(harmless_comparisons(s_, schema_));
    terms.push_back(guards ? build::case_when(within, own) : own);
    changes_.replace((*clauses_.where)[0], build::all_of(std::move(terms)));
  }

  const sql::ParsedStatement& s_;
  const sql::ChangeClauses& clauses_;
  const sql::Schema& schema_;
  const Partition& partition_;
  sql::Replacements& changes_;
  const sql::StatementPtr bounds_;
  const sql::DmlHead& head_{s_.head.dml};
  const std::string& alias_{head_.alias.empty() ? head_.table : head_.alias};
  const sql::Table& table_{*schema_.find_table(partition_.name)};
  const sql::Table& root_{*schema_.find_table(partition_.root)};
  std::vector<sql::StatementPtr> parsed_;  // what stored() has lent
  std::string marks_;                      // behind the target's name
};

}  // namespace

std::optional<CheckedChange> checked_change(const sql::ParsedStatement& s, const sql::Schema& schema,
                                            const sql::ViewPaths* given) {
  if (s.head.kind == sql::StatementKind::explain && s.head.explained < s.tokens.size()) {
    const auto route = sql::find_route(s);
    const size_t begin = route ? s.text.size() - route->sql.size() : s.tokens[s.head.explained].offset;
    auto inner = checked_change(sql::parse_statement(s.text.substr(begin)), schema, given);
    if (inner)
      inner->statement = sql::parse_owned(std::string{s.text.substr(0, begin)}.append(inner->statement->text)),
      inner->is_explained = true;
    return inner;
  }
  const sql::DmlHead& head = s.head.dml;
  const sql::Table* const table = schema.find_table(head.table);
  const auto partition = table != nullptr ? Partition::find(schema, head.table) : std::nullopt;
  const bool may_repeat_rows = table != nullptr && !head.upsert.empty() && head.rows.size() != 1;
  if ((!partition && !may_repeat_rows) || !sql::ChangeClauses::fits(s, head))
    return std::nullopt;  // the session refuses what does not fit
  const sql::ChangeClauses clauses{s, head};
  sql::Replacements changes{s};
  sql::ViewPaths paths = given != nullptr ? *given : sql::ViewPaths{};
  std::optional<RootChange> of_root;
  std::optional<Subtree> check;
  if (partition) check = of_root.emplace(s, clauses, schema, *partition, changes).apply(paths);
  if (may_repeat_rows && !clauses.assignment_lists().empty()) {
    const Subtree affects = build::call("pg_affects", row_identity(s, clauses.upserts.front(), *table));
    check = check ? build::infix(affects, "+", *check) : affects;
  }
  if (!check) return std::nullopt;
  if (clauses.returning != nullptr) changes.add_behind(*clauses.returning->children.back(), build::result(*check));
  else changes.add_clause(clauses.change, clauses.end_of_body, build::results({*check}));
  return CheckedChange{changes.statement(), partition ? partition->id : 0, partition && partition->ignores_keys,
                       paths.all.empty() ? nullptr : std::make_shared<const sql::ViewPaths>(std::move(paths))};
}

}  // namespace ddb::pg
