#include "sql/execute/by_key_form.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/effects.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/parse/table_query.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/write/plain_stage.hpp"

namespace ddb::sql {

namespace {

/// Each function is false if the statement needs the ordinary path.
class ByKeyReader {
 public:
  ByKeyReader(const TableScope& scope, ByKeyForm& form) : scope_{scope}, form_{form} { number_parameters(s_, edits_); }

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

  bool change(const SyntaxNode& root, sqlite3* db) {
    const StatementKind kind = s_.head.kind;
    if (kind != StatementKind::insert && !read_key(*root.child(NodeKind::where))) return false;
    if (const SyntaxNode* const returned = root.child(NodeKind::results); returned != nullptr && !read_results(*returned))
      return false;
    // SQLite 3.40 returns 2.0 as 2 there, and a statement is not to have two answers (BK1).
    if (std::ranges::any_of(form_.results, [&](size_t i) { return table_.columns[i].affinity == Affinity::real; })) return false;
    if (kind == StatementKind::erase) return true;
    expressions_.resize(table_.columns.size());
    if (kind == StatementKind::update ? !read_assignments(root)
                                      : !read_values((*root.child(NodeKind::query))[0][0]) || !read_defaults(db))
      return false;
    for (size_t i = 0; i < expressions_.size(); ++i)
      if (!expressions_[i].empty()) form_.assigned.push_back(i);
    std::ranges::stable_partition(form_.assigned, [&](size_t i) { return table_.columns[i].id != table_.rowid_alias; });
    std::string text;
    for (const size_t position : form_.assigned) text += (text.empty() ? "SELECT " : ", ") + expressions_[position];
    auto query = Query::prepare(db, text, true);
    if (!query) return false;
    form_.expressions = *std::move(query);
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
      if (part.collation != Collation::binary || column->collation != Collation::binary) return false;  // BI4
      const auto term = std::ranges::find_if(terms, [&](const SyntaxNode* one) {
        return one->is(NodeKind::binary) && s_.symbol(one->token, "=") && scope_.column((*one)[0]) == column;
      });
      auto value = term != terms.end() ? operand((**term)[1]) : std::nullopt;
      if (!value) return false;
      form_.key.push_back(*std::move(value));
      terms.erase(term);
    }
    return terms.empty();
  }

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
  bool read_defaults(sqlite3* db) {
    const auto takes_default = [&](size_t i) {
      return expressions_[i].empty() && !table_.columns[i].default_sql.empty() && table_.columns[i].id != table_.rowid_alias;
    };
    size_t i = 0;
    while (i < expressions_.size() && !takes_default(i)) ++i;
    if (i == expressions_.size()) return true;
    constexpr int default_field = 4;
    const auto columns = Query::prepare(db, "PRAGMA main.table_info(" + quote_name(stage_name(table_.name)) + ")");
    for (i = 0; columns && i < expressions_.size() && columns->step() == SQLITE_ROW; ++i)
      if (takes_default(i)) expressions_[i] = "(" + columns->text(default_field) + ")";
    return i == expressions_.size();
  }

  bool read_expression(const Column& column, const SyntaxNode& value) {
    std::string& text = expressions_[table_.position(column.id)];
    if (!text.empty() || s_.tree().may_have(value.span, [&](const SyntaxNode& node) { return !read_node(node); })) return false;
    text = edits_.apply(s_.tokens[value.span.first].offset, s_.tokens[value.span.last - 1].end());
    return true;
  }

  /// Columns become parameters, which have no affinity and no collation: so nothing in an expression may compare.
  bool read_node(const SyntaxNode& node) {
    switch (node.kind) {
      case NodeKind::parentheses:
      case NodeKind::unary:
      case NodeKind::null_test:
      case NodeKind::cast: return true;
      case NodeKind::literal:
        return !s_.is_any(node.token, {"TRUE", "FALSE"}) || table_.find_column(s_.at(node.token)) == nullptr;
      case NodeKind::binary: return s_.is_any(node.token, {"+", "-", "*", "/", "%", "||"});
      case NodeKind::column: return s_.head.kind == StatementKind::update && read_column(node);
      case NodeKind::call: break;
      default: return false;
    }
    const std::string name = to_lower(s_.name(node.token));
    return name != "min" && name != "max" && name != "nullif";
  }

  bool read_column(const SyntaxNode& node) {
    const Column* const column = scope_.column(node);
    if (column == nullptr) return false;
    form_.read.push_back(table_.position(column->id));
    edits_.replace(s_.tokens[node.span.first].offset, s_.tokens[node.token].end(),
                   " ?" + std::to_string(own_parameters_ + form_.read.size()) + " ");
    return true;
  }

  const TableScope& scope_;
  ByKeyForm& form_;
  const ParsedStatement& s_{scope_.s};
  const Table& table_{scope_.table};
  const std::vector<ParameterUse> parameters_ = parameter_uses(s_);
  const size_t own_parameters_{parameter_names(s_).size()};
  Edits edits_{s_.text};
  std::vector<std::string> expressions_;  // by the position of their column; empty: it has none
};

/// False unless the condition compares columns of numbers with integers, and joins these by AND.
bool add_bounds(const std::string& condition, ByKeyForm& form) {
  const ParsedStatement s = parse_statement(condition);
  if (s.tree().root() == nullptr) return false;
  for (const SyntaxNode* const term : s.tree().root()->operands(NodeKind::conjunction)) {
    if (!term->is(NodeKind::binary) || !s.is_any(term->token, {"<", "<=", ">", ">="})) return false;
    const Column* const column = TableScope{s, form.table, form.table.name}.column((*term)[0]);
    const auto value = literal(s, (*term)[1].span, [](std::string_view) { return 0.0; });
    const auto* const end = value ? std::get_if<int64_t>(&*value) : nullptr;
    if (column == nullptr || column->affinity < Affinity::numeric || end == nullptr || !std::in_range<int32_t>(*end))
      return false;
    ByKeyForm::Bound bound{form.table.position(column->id)};
    const int64_t gap = s.is_any(term->token, {"<", ">"}) ? 1 : 0;
    if (s.is_any(term->token, {">", ">="})) bound.least = *end + gap;
    else bound.most = *end - gap;
    form.bounds.push_back(bound);
  }
  return true;
}

}  // namespace

std::optional<ByKeyForm> ByKeyForm::of(const ParsedStatement& s, const Schema& schema, sqlite3* db) {
  if (const auto query = TableQuery::of(s, schema)) {
    ByKeyForm form{query->table};
    return ByKeyReader{*query, form}.select(*query) ? std::optional{std::move(form)} : std::nullopt;
  }
  const DmlHead& head = s.head.dml;
  const bool one_row = s.head.kind == StatementKind::insert ? head.rows.size() == 1 && head.upsert.empty() : !head.where.empty();
  const bool plain = head.with.empty() && head.on_conflict == OnConflict::none && head.from.empty() && head.order_limit.empty() &&
                     head.indexed_clause.empty();
  const Table* const table = one_row && plain ? schema.find_table(head.table) : nullptr;
  const bool updates = s.head.kind == StatementKind::update;
  if (table == nullptr || !has_plain_stage(*table, schema, updates) || s.tree().root() == nullptr) return std::nullopt;
  const TableScope scope{s, *table, head.alias.empty() ? head.table : head.alias};
  ByKeyForm form{*table};
  for (const TableDescriptor::Check& check : descriptor_of(*table).checks)
    if (!add_bounds(check.expression, form)) return std::nullopt;
  if (!form.bounds.empty() && (calls_routine(s.text) || VolatileCalls{db, schema, s}.in(head.set))) return std::nullopt;  // BK2
  return ByKeyReader{scope, form}.change(*s.tree().root(), db) ? std::optional{std::move(form)} : std::nullopt;
}

}  // namespace ddb::sql
