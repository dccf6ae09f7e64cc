#include "sql/execute/by_key_form.hpp"

#include <algorithm>
#include <utility>

#include "sql/bind/effects.hpp"
#include "sql/bind/table_query.hpp"
#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/schema_memo.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/collation_versions.hpp"
#include "sql/row/one_row_table.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/sqlite_features.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/stored_texts.hpp"
#include "sql/write/plain_stage.hpp"
#include "sql/write/stage.hpp"

namespace ddb::sql {

namespace {

/// Reads the key and the plain results. Each function is false if the statement needs the ordinary path.
class ByKeyReader {
 public:
  ByKeyReader(const TableScope& scope, ByKeyForm& form) : scope_{scope}, form_{form} {}

  bool select(const TableQuery& query) {
    if (query.is_distinct() || !query.select.children.back()->is(NodeKind::where) || query.clause(NodeKind::order_by) != nullptr)
      return false;
    if (!read_results(query.results()) || !read_key(*query.clause(NodeKind::where))) return false;
    const SyntaxNode* const limit = query.clause(NodeKind::limit);
    if (limit == nullptr) return true;
    // PostgreSQL's clients have ifnull(?1, -1). A NULL is left to SQLite anyway.
    const SyntaxNode& amount = (*limit)[0];
    form_.limit =
        operand(amount.is(NodeKind::call) && s_.is(amount.token, "ifnull") && amount.children.size() == 2 ? amount[0] : amount);
    return form_.limit && limit->children.size() == 1;
  }

  bool change(const SyntaxNode& root) {
    if (s_.head.kind != StatementKind::insert && !read_key(*root.child(NodeKind::where))) return false;
    if (const SyntaxNode* const returned = root.child(NodeKind::results); returned != nullptr && !read_results(*returned))
      form_.results.clear();
    return true;
  }

 private:
  using Operand = ByKeyForm::Operand;

  std::optional<Operand> operand(const SyntaxNode& node) const {
    if (!node.is(NodeKind::literal)) return std::nullopt;
    const auto use = std::ranges::find(parameters_, s_.tokens[node.token].offset, &ParameterUse::offset);
    if (use != parameters_.end()) return Operand{.parameter = use->number};
    auto value = literal(s_, node.span, [](std::string_view) { return 0.0; });
    if (!value || std::holds_alternative<double>(*value)) return std::nullopt;
    return Operand{.literal = *std::move(value)};
  }

  bool read_results(const SyntaxNode& results) {
    for (const SyntaxNode* const result : results.children) {
      if (result->is(NodeKind::star)) {
        for (size_t i = 0; i < table_.columns.size(); ++i) form_.results.push_back(i);
        continue;
      }
      const Column* const column = scope_.column((*result)[0]);
      if (column == nullptr) return false;
      form_.results.push_back(table_.position(column->id));
    }
    return std::ranges::all_of(form_.results, [&](size_t i) { return table_.columns[i].generated == Generated::no; });
  }

  /// Each column of the key once, and nothing else.
  bool read_key(const SyntaxNode& where) {
    std::vector<const SyntaxNode*> terms = where[0].operands(NodeKind::conjunction);
    for (const KeyColumn& part : table_.key_columns()) {
      const Column* const column = table_.column(part.column);
      if (column == nullptr || column->generated != Generated::no) return false;
      if (part.equality() != Collation::binary || column->collation != Collation::binary) return false;  // BI4
      const auto term = std::ranges::find_if(terms, [&](const SyntaxNode* one) {
        return one->is(NodeKind::binary) && s_.symbol(one->token, "=") && scope_.column((*one)[0]) == column;
      });
      auto value = term != terms.end() ? operand((**term)[1]) : std::nullopt;
      if (!value) return false;
      form_.key.push_back(*std::move(value));
      terms.erase(term);
    }
    return terms.empty() && other_collation_version(table_) == nullptr;
  }

  const TableScope& scope_;
  ByKeyForm& form_;
  const ParsedStatement& s_{scope_.s};
  const Table& table_{scope_.table};
  const std::vector<ParameterUse> parameters_ = parameter_uses(s_);
};

struct PlainCheck {
  StatementPtr condition;
  std::vector<std::string> names;  // in it
};
/// By the id of the table.
using PlainChecks = SchemaMemo<uint64_t, std::vector<PlainCheck>, 256>;

/// Prepares the expressions of a change. Each function is false if the statement needs the ordinary path.
class ByKeyCompiler {
 public:
  ByKeyCompiler(const TableScope& scope, const Schema& schema, const ByKeyForm::Site& site, ByKeyForm& form)
      : scope_{scope}, schema_{schema}, site_{site}, form_{form} {}

  bool change(const SyntaxNode& root) {
    const SyntaxNode* const returned = root.child(NodeKind::results);
    if (returned != nullptr && form_.results.empty() && !prepare_returning(*returned)) return false;
    if (s_.head.kind == StatementKind::erase) return true;
    const bool is_read = s_.head.kind == StatementKind::update
                             ? read_assignments(root)
                             : read_values((*root.child(NodeKind::query))[0][0]) && read_defaults();
    return is_read && prepare_expressions() && prepare_checks();
  }

 private:
  bool read_assignments(const SyntaxNode& update) {
    return std::ranges::all_of(update.children, [&](const SyntaxNode* one) {
      if (!one->is(NodeKind::assignment)) return true;
      const Column* const column = one->children.size() == 1 ? table_.find_column(s_.name(one->span.first)) : nullptr;
      return column != nullptr && std::ranges::count(table_.key_columns(), column->id, &KeyColumn::column) == 0 &&
             read_expression(*column, (*one)[0]);
    });
  }

  bool read_values(const SyntaxNode& row) {
    const DmlHead& head = s_.head.dml;
    if (row.children.size() != (head.has_columns ? head.column_names.size() : table_.columns.size())) return false;
    for (size_t i = 0; i < row.children.size(); ++i) {
      const Column* const named = head.has_columns ? table_.find_column(head.column_names[i]) : &table_.columns[i];
      if (named == nullptr || !read_expression(*named, row[i])) return false;
    }
    return true;
  }

  /// From the stage, because sessions have their own words for them (SessionOptions::table_text).
  bool read_defaults() {
    const auto takes_default = [&](size_t i) {
      return !expressions_[i] && !table_.columns[i].default_sql.empty() && table_.columns[i].id != table_.rowid_alias;
    };
    size_t i = 0;
    while (i < expressions_.size() && !takes_default(i)) ++i;
    if (i == expressions_.size()) return true;
    constexpr int default_field = 4;
    const auto columns = Query::prepare_declared(site_.db, "PRAGMA main.table_info(" + quote_name(stage_name(table_.name)) + ")");
    for (i = 0; columns && i < expressions_.size() && columns->step() == SQLITE_ROW; ++i) {
      if (!takes_default(i)) continue;
      expressions_[i] = parsed(columns->text(default_field));
      if (!expressions_[i]) return false;
    }
    return i == expressions_.size();
  }

  bool read_expression(const Column& column, const SyntaxNode& value) {
    std::optional<Subtree>& expression = expressions_[table_.position(column.id)];
    if (expression || !needs_only_row(scope_, value.span)) return false;
    const bool has_comparison = s_.tree().may_have(value.span, [&](const SyntaxNode& node) { return may_compare(node); });
    for (const SyntaxNode& node : s_.tree().nodes()) {
      if (!node.is(NodeKind::column) || node.span.first < value.span.first || node.span.last > value.span.last) continue;
      if (s_.head.kind == StatementKind::insert) return false;
      if (has_comparison) reads_row_ = true;
      else pass_as_parameter(node);
    }
    expression = changes_.of(value);
    return true;
  }

  static bool needs_only_row(const TableScope& scope, TokenSpan span) {
    return !scope.s.tree().may_have(span, [&](const SyntaxNode& node) {
      if (node.is(NodeKind::column)) return scope.column(node) == nullptr;
      if (node.is(NodeKind::literal))
        return scope.s.is_any(node.token, {"TRUE", "FALSE"}) && scope.table.find_column(scope.s.at(node.token)) != nullptr;
      return node.is(NodeKind::subquery) || node.is_relation();
    });
  }

  bool may_compare(const SyntaxNode& node) const {
    switch (node.kind) {
      case NodeKind::parentheses:
      case NodeKind::unary:
      case NodeKind::null_test:
      case NodeKind::cast:
      case NodeKind::literal:
      case NodeKind::column: return false;
      case NodeKind::binary: return !s_.is_any(node.token, {"+", "-", "*", "/", "%", "||"});
      case NodeKind::call: return calls_any(s_, node, {"min", "max", "nullif"});
      default: return true;
    }
  }

  static bool calls_any(const ParsedStatement& s, const SyntaxNode& node, std::initializer_list<std::string_view> names) {
    return node.is(NodeKind::call) && std::ranges::count(names, to_lower(s.name(node.token))) > 0;
  }

  /// That is faster than a cursor, but a parameter has no affinity and no collation.
  void pass_as_parameter(const SyntaxNode& column) {
    form_.read.push_back(table_.position(scope_.column(column)->id));
    changes_.substitute(column, build::parameter(own_parameters_ + form_.read.size()));
  }

  bool prepare_expressions() {
    for (size_t i = 0; i < expressions_.size(); ++i)
      if (expressions_[i]) form_.assigned.push_back(i);
    std::ranges::stable_partition(form_.assigned, [&](size_t i) { return table_.columns[i].id != table_.rowid_alias; });
    build::Subtrees list;
    for (const size_t position : form_.assigned) list.push_back(*expressions_[position]);
    return prepare(form_.expressions, {.results = std::move(list), .from = reads_row_ ? from_row(scope_.label) : std::nullopt});
  }

  /// As in SQLite, an UPDATE evaluates only those that name an assigned column. Only the text of the stage compares decimals as numbers.
  bool prepare_checks() {
    if (descriptor_of(table_).checks.empty()) return true;
    const auto checks = schema_.derived<PlainChecks>()->of(table_.id, [&] { return plain_checks(); });
    if (!checks) return false;
    const auto is_assigned = [&](const std::string& name) {
      const Column* const column = table_.find_column(name);
      return column != nullptr && expressions_[table_.position(column->id)].has_value();
    };
    build::Subtrees branches;
    for (const auto& [condition, names] : *checks) {
      if (has_effects(*condition, condition->all())) return false;
      if (s_.head.kind != StatementKind::insert && std::ranges::none_of(names, is_assigned)) continue;
      stored_.push_back(condition);
      branches.append_range(build::Subtrees{build::prefix("NOT", {*condition, *condition->tree().root()}), build::integer(0)});
    }
    if (branches.empty()) return true;
    branches.push_back(build::integer(1));
    return prepare(form_.checks, {.results = {build::cases(std::move(branches))}, .from = from_row(stage_name(table_.name))});
  }

  /// nullptr: one of the table's is not plain.
  std::shared_ptr<const std::vector<PlainCheck>> plain_checks() const {
    const auto all = std::make_shared<std::vector<PlainCheck>>();
    for (const TableDescriptor stage = TableDescriptor::decode(table_.stage_sql.front());
         const TableDescriptor::Check& check : stage.checks) {
      const StatementPtr condition = parse_owned(with_postgres_calls_qualified(check.expression));
      if (check.has_exceptions || condition->tree().root() == nullptr || !is_plain_check(check.expression)) return nullptr;
      all->push_back({condition, {std::from_range, check.names}});
    }
    return all;
  }

  /// It means the same in a query. SQLite's date functions do not: they refuse 'now' only in a CHECK.
  bool is_plain_check(const std::string& expression) const {
    const ParsedStatement check = parse_statement(expression);
    const auto may_read_clock = [&](const SyntaxNode& node) {
      return calls_any(check, node, {"date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff"});
    };
    return needs_only_row({check, table_, stage_name(table_.name)}, check.all()) &&
           !check.tree().may_have(check.all(), may_read_clock) && can_evaluate(table_, expression);
  }

  /// RETURNING knows the table by its name, not by its alias.
  bool prepare_returning(const SyntaxNode& results) {
    return needs_only_row({s_, table_, table_.name}, results.span) && !has_effects(s_, results.span) &&
           prepare(form_.returning, {.results = changes_.of(results).children(), .from = from_row(table_.name)});
  }

  /// Internal functions expect a run on a stage.
  bool has_effects(const ParsedStatement& s, TokenSpan span) const {
    const auto is_internal = [&](const SyntaxNode& node) {
      return node.is(NodeKind::call) && s.name(node.token).starts_with('$');
    };
    return calls_routine(s.cut(span)) || VolatileCalls{site_.db, schema_, s}.in(span) || s.tree().may_have(span, is_internal);
  }

  /// Of a stored expression. nullopt: it has no tree.
  std::optional<Subtree> parsed(std::string_view text) {
    const ParsedStatement& s = *stored_.emplace_back(parsed_once(schema_, text));
    return s.tree().root() != nullptr ? std::optional<Subtree>{{s, *s.tree().root()}} : std::nullopt;
  }

  std::optional<Subtree> from_row(const std::string& label) {
    form_.one_row = site_.stages.one_row(table_.id);
    return build::from(build::table(form_.one_row->name()), label);
  }

  bool prepare(Query& query, build::Select select) const {
    if (select.results.empty()) return false;
    // It reads at most the OneRowTable.
    query = Query::prepare_declared(site_.db, print(build::query(std::move(select))), true).value_or(Query{});
    return bool{query};
  }

  const TableScope& scope_;
  const Schema& schema_;
  const ByKeyForm::Site& site_;
  ByKeyForm& form_;
  const ParsedStatement& s_{scope_.s};
  const Table& table_{scope_.table};
  const size_t own_parameters_{parameter_names(s_).size()};
  Replacements changes_{site_.changes};
  std::vector<StatementPtr> stored_;                                        // what parsed() has lent
  std::vector<std::optional<Subtree>> expressions_{table_.columns.size()};  // by position
  bool reads_row_ = false;                                                  // one of them reads the OneRowTable
};

}  // namespace

std::optional<ByKeyForm> ByKeyForm::of_query(const ParsedStatement& s, const Schema& schema) {
  const auto query = TableQuery::of(s, schema);
  if (!query) return std::nullopt;
  ByKeyForm form{query->table};
  return ByKeyReader{*query, form}.select(*query) ? std::optional{std::move(form)} : std::nullopt;
}

std::optional<ByKeyForm> ByKeyForm::of_change(const ParsedStatement& s, const Schema& schema, const Site& site) {
  const DmlHead& head = s.head.dml;
  const bool one_row = s.head.kind == StatementKind::insert ? head.rows.size() == 1 && head.upsert.empty() : !head.where.empty();
  const bool plain = head.with.empty() && head.on_conflict == OnConflict::none && head.from.empty() && head.order_limit.empty() &&
                     head.indexed_clause.empty();
  const Table* const table = one_row && plain ? schema.find_table(head.table) : nullptr;
  if (table == nullptr || !has_plain_stage(*table, schema, true) || s.tree().root() == nullptr) return std::nullopt;
  const TableScope scope{s, *table, head.alias.empty() ? head.table : head.alias};
  ByKeyForm form{*table};
  const SyntaxNode& root = *s.tree().root();
  if (!ByKeyReader{scope, form}.change(root) || !ByKeyCompiler{scope, schema, site, form}.change(root)) return std::nullopt;
  return form;
}

}  // namespace ddb::sql
