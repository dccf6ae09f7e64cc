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
#include "sql/bind/scopes.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/read/route.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/view_path.hpp"

namespace ddb::pg {

namespace {

/// What tells the rows of an upsert apart: the columns behind ON CONFLICT, which the role may read anyway, or else the table's key.
std::string row_identity(const sql::ParsedStatement& s, const sql::UpsertClause& upsert, const sql::Table& table) {
  const auto is_column = [&](sql::TokenSpan term) { return term.last == term.first + 1 && s.is_identifier(term.first); };
  if (upsert.key_where.empty() && std::ranges::all_of(sql::split_row(s, upsert.key_terms), is_column))
    return std::string{s.cut(upsert.key_terms)};
  std::string key;
  for (const sql::KeyColumn& part : table.primary_key)
    key += (key.empty() ? "" : ", ") + sql::quote_name(table.column(part.column)->name);
  return key.empty() ? "rowid" : key;
}

std::string qualified_condition(const Partition& partition, const std::string& alias) {
  sql::Edits edits{partition.condition};
  const sql::ParsedStatement s = sql::parse_statement(partition.condition);
  for (const sql::SyntaxNode& node : s.tree().nodes())
    if (node.is(sql::NodeKind::column)) edits.insert(s.tokens[node.token].offset, sql::quote_name(alias) + ".");
  return edits.apply();
}

/// Ends a CASE whose other branch is for the rows of the partition.
std::string else_outside(const Partition& partition) {
  const std::string message = "new row for relation \"" + partition.name + "\" violates partition constraint";
  return fmt::format(" ELSE raise_error({}, '23514') END", sql::quote_text(message));
}

/// Keeps DO UPDATE from a row of another partition.
void confine_upsert(const sql::ParsedStatement& s, const sql::UpsertClause& upsert, const Partition& partition,
                    const std::string& alias, sql::Edits& edits) {
  const std::string test = "CASE WHEN " + qualified_condition(partition, alias) + " THEN ";
  if (upsert.where.empty())
    return edits.insert(s.tokens[upsert.set.last - 1].end(), " WHERE " + test + "1" + else_outside(partition));
  edits.insert(s.tokens[upsert.where.first].offset, test);
  edits.insert(s.tokens[upsert.where.last - 1].end(), else_outside(partition));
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

/// RETURNING never sees the row that DO NOTHING skips. So a conflict leads to a DO UPDATE that changes nothing, and fails if both
/// rows are outside of the partition: a unique key need not have the partition key in it.
void confine_skipping(const sql::ParsedStatement& s, const sql::UpsertClause& upsert, const sql::Schema& schema,
                      const Partition& partition, const std::string& alias, sql::Edits& edits) {
  const std::vector<sql::Column>& columns = schema.find_table(partition.root)->columns;
  const std::string column = sql::quote_name(std::ranges::find(columns, sql::Generated::no, &sql::Column::generated)->name);
  edits.replace(
      s.tokens[upsert.action].offset, s.tokens[upsert.action].end(),
      fmt::format("UPDATE SET {0} = {0} WHERE CASE WHEN ({1} OR {2}) THEN 0{3}", column, qualified_condition(partition, alias),
                  qualified_condition(partition, "excluded"), else_outside(partition)));
}

/// Where DO UPDATE would need further rights, the bounds are checked on the given rows, if those are stored as they are.
void confine_source(const sql::ParsedStatement& s, const sql::Schema& schema, const Partition& partition, sql::Edits& edits) {
  const sql::DmlHead& head = s.head.dml;
  const auto is_given = [&](const sql::Column* column) { return is_named(head.column_names, column->name); };
  const sql::Table& root = *schema.find_table(partition.root);
  if (head.source.empty() || !head.has_columns || !partition.defaults.empty() ||
      queries::has_trigger_before_insert(schema, root) ||
      !std::ranges::all_of(named_columns(partition.condition, root), is_given))
    return;
  edits.insert(s.tokens[head.source.first].offset, fmt::format("WITH pg_given({}) AS MATERIALIZED (", s.cut(head.columns)));
  edits.insert(s.tokens[head.source.last - 1].end(),
               fmt::format(") SELECT * FROM pg_given WHERE CASE WHEN {} THEN 1{}", partition.condition, else_outside(partition)));
}

/// SQLite knows no alias in RETURNING.
void name_parent_in_returning(const sql::ParsedStatement& s, const Partition& partition, sql::Edits& edits) {
  for (const sql::SyntaxNode& node : s.tree().nodes()) {
    const size_t label = qualifier_of(node);
    if (node.span.first < s.head.dml.returning.first || label == sql::SyntaxNode::no_token) continue;
    if (sql::same_name(s.name(label), s.head.dml.table) && sql::source_named_at(s, label) == nullptr)
      edits.replace(s.tokens[label].offset, s.tokens[label].end(), sql::quote_name(partition.root));
  }
}

/// Has an INSERT name its columns, and give the partition's own DEFAULTs.
void complete_columns(const sql::ParsedStatement& s, const sql::Table& table, const Partition& partition, sql::Edits& edits) {
  const sql::DmlHead& head = s.head.dml;
  const bool gives_all = !head.has_columns && !head.default_values;
  if (gives_all ? partition.columns.empty() : partition.defaults.empty()) return;
  std::string names, values;
  for (const sql::Column& column : table.columns) {
    const bool has_own = partition.defaults.contains(column.name) && !is_named(head.column_names, column.name);
    if (gives_all ? column.generated != sql::Generated::no : !has_own) continue;
    append(names, sql::quote_name(column.name));
    if (const std::string moment = own_moment(column); !moment.empty()) append(values, moment);
    else append(values, column.default_sql.empty() ? "NULL" : fmt::format("({})", sql::runnable_default(table, column)));
  }
  if (names.empty()) return;
  const size_t first = std::max(head.target.last, head.alias_clause.last);
  if (gives_all) return edits.insert(s.tokens[first].offset, "(" + names + ") ");
  if (head.default_values)
    return edits.replace(s.tokens[first].offset, s.tokens[first + 1].end(), fmt::format("({}) VALUES ({})", names, values));
  edits.insert(s.tokens[head.columns.last].offset, ", " + names);
  for (const sql::TokenSpan row : head.rows) edits.insert(s.tokens[row.last].offset, ", " + values);
  if (!head.rows.empty()) return;
  edits.insert(s.tokens[head.source.first].offset, "SELECT *, " + values + " FROM (");
  edits.insert(s.tokens[head.source.last - 1].end(), ") WHERE 1");
}

/// Returns the condition of the partition, at or above this one, whose own index an upsert means.
std::string arbiter_condition(const sql::ParsedStatement& s, const sql::UpsertClause& upsert, const sql::Schema& schema,
                              const Partition& partition) {
  std::vector<std::string> named;
  for (const sql::TokenSpan term : sql::split_row(s, upsert.key_terms)) named.push_back(s.name(term.first));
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
  if (DDB_KEEPS("SE9.where") && (!head.returning.empty() || s.tree().may_have(s.all(), is_read))) use(sql::Right::select);
  return paths.add(std::move(path));
}

/// The comparisons of a change's WHERE that cannot fail, each as " AND ...". A copy of a parameter without a number would be another one.
std::string harmless_comparisons(const sql::ParsedStatement& s, const sql::Schema& schema) {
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

/// Keeps UPDATE and DELETE to the rows of the partition. Its bounds come first, so that the statement's own condition does not fail for
/// a row of another one. SQLite may choose another order, so under row-level security a CASE enforces this one (SE14).
void confine_where(const sql::ParsedStatement& s, const sql::Schema& schema, const Partition& partition, const std::string& alias,
                   sql::Edits& edits) {
  const sql::DmlHead& head = s.head.dml;
  const std::string bounds = qualified_condition(partition, alias);
  const size_t last = std::max({head.target.last, head.alias_clause.last, head.set.last, head.from.last, head.where.last}) - 1;
  if (head.where.empty()) return edits.insert(s.tokens[last].end(), " WHERE " + bounds);
  const bool is_secured =
      sql::RowSecurity::of(schema, partition.root).enabled || sql::RowSecurity::of(schema, partition.name).enabled;
  const bool guards = DDB_KEEPS("SE14.partition") && is_secured;
  const std::string guard = guards ? fmt::format("{} AND CASE WHEN {} THEN", harmless_comparisons(s, schema), bounds) : " AND";
  edits.insert(s.tokens[head.where.first].offset, fmt::format(" {}{} (", bounds, guard));
  edits.insert(s.tokens[last].end(), guards ? ") END" : ")");
}

void turn_to_root(const sql::ParsedStatement& s, const sql::Schema& schema, const Partition& partition, sql::ViewPaths& paths,
                  sql::Edits& edits) {
  const bool has_path = sql::path_of_target(s, &paths) != nullptr;
  const sql::DmlHead& head = s.head.dml;
  const sql::Table& table = *schema.find_table(partition.name);
  const std::string alias = head.alias.empty() ? head.table : head.alias;
  const size_t name_end = s.tokens[head.target.last - 1].end();
  edits.replace(s.tokens[head.target.first].offset, name_end,
                sql::quote_name(partition.root) + partition_path(s, schema, table, partition, paths));
  if (head.alias.empty())
    edits.insert(has_path ? s.tokens[head.target.last].offset : name_end, " AS " + sql::quote_name(alias) + " ");
  if (s.head.kind == sql::StatementKind::insert) complete_columns(s, table, partition, edits);
  if (!head.returning.empty()) name_parent_in_returning(s, partition, edits);
  const std::vector<sql::UpsertClause> upserts = sql::upsert_clauses(s, head);
  for (const sql::UpsertClause& upsert : upserts) {
    if (!upsert.set.empty()) confine_upsert(s, upsert, partition, alias, edits);
    else if (lends_update(schema, partition)) confine_skipping(s, upsert, schema, partition, alias, edits);
    else if (upserts.size() == 1) confine_source(s, schema, partition, edits);
    if (upsert.key_terms.empty()) continue;
    // SQLite finds a partial index by its whole condition, and passes over one that the index lacks.
    const std::string condition = arbiter_condition(s, upsert, schema, partition);
    const bool has_own = !upsert.key_where.empty();
    if (has_own) edits.insert(s.tokens[upsert.key_where.first].offset, condition + " AND (");
    edits.insert(s.tokens[upsert.key.last - 1].end(), has_own ? ")" : " WHERE " + condition);
  }
  if (s.head.kind != sql::StatementKind::insert) confine_where(s, schema, partition, alias, edits);
}

}  // namespace

SqlResult<std::optional<CheckedChange>> checked_change(std::string_view sql, const sql::Schema& schema,
                                                       const sql::ViewPaths* given) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  if (s.head.kind == sql::StatementKind::explain && s.head.explained < s.tokens.size()) {
    const auto route = sql::find_route(s);
    const size_t begin = route ? sql.size() - route->sql.size() : s.tokens[s.head.explained].offset;
    auto inner = checked_change(sql.substr(begin), schema, given);
    if (inner && *inner) (*inner)->sql.insert(0, sql.substr(0, begin)), (*inner)->is_explained = true;
    return inner;
  }
  const sql::DmlHead& head = s.head.dml;
  const sql::Table* const table = schema.find_table(head.table);
  if (table == nullptr) return std::nullopt;
  sql::Edits edits{sql};
  sql::ViewPaths paths = given != nullptr ? *given : sql::ViewPaths{};
  std::vector<std::string> checks;
  const auto upserts = head.rows.size() != 1 ? sql::upsert_clauses(s, head) : std::vector<sql::UpsertClause>{};
  if (!std::ranges::all_of(upserts, &sql::TokenSpan::empty, &sql::UpsertClause::set))
    checks.push_back("pg_affects(" + row_identity(s, upserts.front(), *table) + ")");
  const auto partition = Partition::find(schema, head.table);
  if (partition) {
    turn_to_root(s, schema, *partition, paths, edits);
    const bool deletes = s.head.kind == sql::StatementKind::erase;
    checks.push_back(deletes ? "0" : "CASE WHEN " + partition->condition + " THEN 0" + else_outside(*partition));
  }
  if (checks.empty()) return std::nullopt;
  const size_t end = !head.returning.empty()     ? head.returning.last
                     : !head.order_limit.empty() ? head.order_limit.first
                                                 : s.tokens.size();
  edits.insert(s.tokens[end - 1].end(),
               fmt::format("{} {}", head.returning.empty() ? " RETURNING" : ",", fmt::join(checks, " + ")));
  return CheckedChange{edits.apply(), partition ? partition->id : 0, partition && partition->ignores_keys,
                       paths.all.empty() ? nullptr : std::make_shared<const sql::ViewPaths>(std::move(paths))};
}

}  // namespace ddb::pg
