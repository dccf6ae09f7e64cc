#include "sql/execute/key_forecast.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <map>
#include <utility>

#include "sql/bind/table_query.hpp"
#include "sql/constraint/foreign_key_index.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/parameters.hpp"
#include "sql/write/plain_stage.hpp"

namespace ddb::sql {

/// Functions that return bool are false if the statement is not brief.
class KeyForecast::Builder {
 public:
  Builder(const ParsedStatement& s, const Schema& schema, optimize::FunctionKinds& functions, KeyForecast& out)
      : s_{s}, schema_{schema}, functions_{functions}, out_{out} {
    number_parameters(s_, numbered_);
  }

  bool read(const SyntaxNode& root) {
    if (!std::ranges::all_of(s_.tree().nodes(), [&](const SyntaxNode& node) { return read_node(node); })) return false;
    if (s_.head.kind != StatementKind::select) return read_change(root);
    const SyntaxNode& select = root[0];
    if (select.is(NodeKind::select) && select.children.size() == 1 && select[0][0].is(NodeKind::result))
      out_.result_ = operand(select[0][0][0]);
    return true;
  }

 private:
  using Expressions = std::map<uint32_t, const SyntaxNode*>;  // by the id of their column

  bool read_node(const SyntaxNode& node) {
    if (node.is(NodeKind::call)) {
      const std::string name = to_lower(s_.name(node.token));
      return !is_routine_call(name) && !synchronizes(name);
    }
    if (!node.is_relation()) return true;
    const SyntaxNode& source = *node.parent;
    if (!node.is(NodeKind::table) || node.common_table != nullptr || !source.is(NodeKind::source)) return false;
    const Table* const table = find_table(s_.name(node.token));
    return table != nullptr &&
           read_row({s_, *table, s_.name(label_of(source))}, *source.parent->parent, env::LockMode::none, Right::select);
  }

  const Table* find_table(std::string_view name) {
    out_.uses_tables_ = true;
    const Table* const table = schema_.find_table(name);
    return table != nullptr && !table->text ? table : nullptr;
  }

  /// `owner`: the SELECT, UPDATE or DELETE that has the condition.
  bool read_row(const TableScope& scope, const SyntaxNode& owner, env::LockMode mode, Right right) {
    const SyntaxNode* const where = owner.child(NodeKind::where);
    if (where == nullptr) return false;
    Expressions values;
    for (const SyntaxNode* const term : (*where)[0].operands(NodeKind::conjunction)) {
      if (!term->is(NodeKind::binary) || !s_.is_any(term->token, {"=", "=="})) continue;
      for (const size_t side : {0U, 1U})
        if (const Column* const column = scope.column((*term)[side].unwrapped())) values.emplace(column->id, &(*term)[1 - side]);
    }
    const Table& table = scope.table;
    return add_target({{row_prefix(table), mode}, table.id, right}, table, table.key_columns(), values);
  }

  bool read_change(const SyntaxNode& root) {
    const DmlHead& head = s_.head.dml;
    const Table* const table = find_table(head.table);
    if (table == nullptr) return false;
    if (s_.head.kind == StatementKind::insert) return read_insert(*table, root);
    const TableScope scope{s_, *table, head.alias.empty() ? head.table : head.alias};
    if (s_.head.kind == StatementKind::erase) return read_row(scope, root, env::LockMode::update, Right::erase);
    return read_row(scope, root, env::LockMode::no_key_update, Right::update);
  }

  bool read_insert(const Table& table, const SyntaxNode& root) {
    constexpr size_t rows_max = 16;  // more are worth a request of their own
    const DmlHead& head = s_.head.dml;
    const SyntaxNode* const query = root.child(NodeKind::query);
    if (query == nullptr || !(*query)[0].is(NodeKind::values)) return true;
    if ((*query)[0].children.size() > rows_max) return false;
    std::vector<const Column*> columns;
    for (const std::string& name : head.column_names) columns.push_back(table.find_column(name));
    for (const Column& column : table.columns)
      if (!head.has_columns && column.generated == Generated::no) columns.push_back(&column);
    for (const SyntaxNode* const row : (*query)[0].children) {
      Expressions values;
      for (size_t i = 0; i < std::min(columns.size(), row->children.size()); ++i)
        if (columns[i] != nullptr) values.emplace(columns[i]->id, row->children[i]);
      add_parents(table, values);
      add_unique_keys(table, values, {{{}, claim()}, table.id, Right::insert, true}, claim());
    }
    return true;
  }

  /// K5: how an INSERT locks the rows in its way, and the keys that it takes.
  env::Lock claim() const {
    const DmlHead& head = s_.head.dml;
    const bool changes = head.on_conflict == OnConflict::replace ||
                         s_.tree().may_have(head.upsert, [](const SyntaxNode& node) { return node.is(NodeKind::assignment); });
    return {changes ? env::LockMode::no_key_update : env::LockMode::key_share, env::LockMode::update};
  }

  void add_parents(const Table& child, const Expressions& values) {
    const auto index = schema_.derived<ForeignKeyIndex>();
    const auto roles = index->by_table[0].find(child.id);
    if (roles == index->by_table[0].end()) return;
    for (const ConstraintId& id : roles->second.as_child) {
      const ForeignKey& key = index->keys.at(id);
      if (key.parent == nullptr || key.mismatch || key.deferred) continue;
      Expressions referred;
      for (size_t i = 0; i < key.child_columns.size(); ++i)
        if (const auto value = values.find(child.columns[key.child_columns[i]].id); value != values.end())
          referred.emplace(key.parent->columns[key.parent_columns[i]].id, value->second);
      add_unique_keys(*key.parent, referred, {{{}, env::LockMode::key_share}, child.id, Right::insert, true},
                      env::LockMode::none);
    }
  }

  /// Adds the row and its unique entries, as far as `values` has their columns.
  void add_unique_keys(const Table& table, const Expressions& values, ForecastKey key, env::Lock of_entries) {
    key.guess.key = row_prefix(table);
    add_target(key, table, table.key_columns(), values);
    for (const Index& index : table.indexes) {
      if (!index.unique || index.has_expressions()) continue;
      key.guess = {index_prefix(table, index), of_entries};
      add_target(key, table, index.columns, values);
    }
  }

  bool add_target(const ForecastKey& key, const Table& table, const std::vector<KeyColumn>& columns, const Expressions& values) {
    Target target{key, columns};
    for (const KeyColumn& part : columns) {
      const auto value = values.find(part.column);
      auto computed = value != values.end() ? operand(*value->second) : std::nullopt;
      if (!computed) return false;
      target.operands.push_back(*std::move(computed));
      target.affinities.push_back(affinity_of(table, part));
    }
    out_.targets_.push_back(std::move(target));
    return true;
  }

  /// nullopt: the expression depends on more than parameters. SQLite finds out whether it names a column.
  std::optional<Operand> operand(const SyntaxNode& node) {
    const size_t begin = s_.tokens[node.span.first].offset, end = s_.tokens[node.span.last - 1].end();
    Operand out;
    for (const ParameterUse& use : uses_)
      if (use.offset >= begin && use.offset < end) out.parameters.push_back(use.number);
    if (node.is(NodeKind::literal) && !out.parameters.empty()) return out;
    if (auto value = literal(s_, node.span, [](std::string_view) { return 0.0; });
        value && !std::holds_alternative<double>(*value))
      return Operand{.literal = *std::move(value)};
    const auto varies = [&](const SyntaxNode& part) {
      return part.is_relation() ||
             (part.is(NodeKind::call) && volatility_of(to_lower(s_.name(part.token))) != Volatility::stable);
    };
    if (node.is(NodeKind::column) || s_.tree().may_have(node.span, varies) ||
        functions_.of_span(s_, node.span) != optimize::FunctionKind::deterministic)
      return std::nullopt;
    auto query = Query::prepare(functions_.db(), *lay_out(build::query({.results = {numbered_.of(node)}})), true);
    if (!query) return std::nullopt;
    out.query = *std::move(query);
    return out;
  }

  const ParsedStatement& s_;
  const Schema& schema_;
  optimize::FunctionKinds& functions_;
  KeyForecast& out_;
  const std::vector<ParameterUse> uses_ = parameter_uses(s_);
  Replacements numbered_{s_};
};

std::optional<KeyForecast> KeyForecast::of(std::string_view sql, const Schema& schema, optimize::FunctionKinds& functions) {
  const ParsedStatement s = parse_statement(sql);
  if (s.head.kind < StatementKind::select || s.head.kind > StatementKind::erase || s.tree().root() == nullptr)
    return std::nullopt;
  KeyForecast forecast;
  if (!Builder{s, schema, functions, forecast}.read(*s.tree().root())) return std::nullopt;
  forecast.names_ = parameter_names(s);
  return forecast;
}

/// nullptr: it is unknown or missing.
const Value* KeyForecast::parameter(size_t number, const Upcoming& statement) const {
  const std::span<const Parameter> given = statement.parameters;
  const size_t place = number - 1;
  if (place >= names_.size() || std::ranges::count(statement.unknown, place) > 0) return nullptr;
  if (place < given.size() && given[place].name.empty()) return &given[place].value;
  const auto named = std::ranges::find(given, names_[place], &Parameter::name);
  return named != given.end() ? &named->value : nullptr;
}

std::optional<Value> KeyForecast::evaluate(const Operand& operand, const Upcoming& statement) const {
  constexpr int value_bytes_max = 64 << 10;  // a guessed loop may double a text in each round
  for (const size_t number : operand.parameters) {
    const Value* const value = parameter(number, statement);
    if (value == nullptr) return std::nullopt;
    if (!operand.query) return *value;
    operand.query.bind(static_cast<int>(number), codec::to_view(*value));
  }
  if (!operand.query) return operand.literal;
  const ResetGuard guard{operand.query};
  if (!operand.query.next().value_or(false)) return std::nullopt;
  const ValueView value = operand.query.column(0);
  const bool has_bytes = std::holds_alternative<std::string_view>(value) || std::holds_alternative<codec::BlobView>(value);
  if (has_bytes && sqlite3_column_bytes(operand.query.get(), 0) > value_bytes_max) return std::nullopt;
  return codec::to_owned(value);
}

std::optional<Value> KeyForecast::result(const Upcoming& statement) const {
  return result_ ? evaluate(*result_, statement) : std::nullopt;
}

std::vector<ForecastKey> KeyForecast::keys(const Upcoming& statement) const {
  constexpr size_t key_bytes_max = 1'024;
  std::vector<ForecastKey> all;
  for (const Target& target : targets_) {
    Row row;
    for (size_t i = 0; i < target.operands.size(); ++i) {
      auto value = evaluate(target.operands[i], statement);
      if (!value || codec::is_null(*value) || !stays_under(target.affinities[i], codec::to_view(*value))) break;
      row.values.push_back(*std::move(value));
    }
    if (row.values.size() < target.operands.size()) continue;
    ForecastKey key = target.key;
    append_parts(key.guess.key, target.columns, views(row));
    if (key.right == Right::select && statement.locks != env::LockMode::none)
      key.guess.lock = statement.locks, key.right = Right::update;
    if (key.guess.key.size() <= key_bytes_max) all.push_back(std::move(key));
  }
  return all;
}

}  // namespace ddb::sql
