#include "sql/read/pushdown.hpp"

#include <sqlite3.h>

#include <algorithm>

#include "sql/bind/table_query.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/unrefused_memory.hpp"
#include "sql/split/merge_writer.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/parameters.hpp"

namespace ddb::sql {

namespace {

using codec::SelectOp;
using codec::SelectTotal;

/// INTEGERs up to here are REALs without loss, and so are their sums.
constexpr uint64_t exact_real_max = uint64_t{1} << 53;

/// The id of the column that the node is, if ranges can read and compare it.
std::optional<uint32_t> pushed_column(const TableScope& scope, const SyntaxNode& node) {
  const Column* column = scope.column(node);
  if (column == nullptr || !is_stored(scope.table, column->id) || !ranges_sort_by(column->collation)) return std::nullopt;
  return column->id;
}

/// Reads a condition: OR, AND, NOT, parentheses, and comparisons of a column with constants.
class ConditionReader {
 public:
  explicit ConditionReader(const TableQuery& query) : query_{query}, s_{query.s} {}

  bool run() {
    const SyntaxNode* const where = query_.clause(NodeKind::where);
    return where == nullptr || read((*where)[0]);
  }
  std::vector<ConditionStep> steps;
  std::vector<const SyntaxNode*> constants;

 private:
  bool add(SelectOp op, uint32_t column = 0) {
    steps.push_back({.op = op, .column = column});
    return true;
  }
  bool negate_if(bool negated) { return !negated || add(SelectOp::negate); }

  bool read(const SyntaxNode& node) {
    if (node.is(NodeKind::parentheses)) return read(node[0]);
    if (node.is(NodeKind::unary)) return s_.is(node.token, "NOT") && read(node[0]) && add(SelectOp::negate);
    if (node.kind < NodeKind::conjunction) return node.kind >= NodeKind::binary && comparison(node);
    const SelectOp op = node.is(NodeKind::conjunction) ? SelectOp::both : SelectOp::either;
    return std::ranges::all_of(node.children,
                               [&](const SyntaxNode* one) { return read(*one) && (one == node.children.front() || add(op)); });
  }

  /// A literal or a parameter, with signs. A numeric parameter of PostgreSQL's clients stands in a call.
  bool is_constant(const SyntaxNode& node) const {
    if (node.is(NodeKind::call))
      return s_.is_any(node.token, {"pg_number", "pg_number_beside"}) &&
             std::ranges::all_of(node.children, [&](const SyntaxNode* one) { return is_constant(*one); });
    if (node.is(NodeKind::unary)) return s_.is_any(node.token, {"-", "+"}) && is_constant(node[0]);
    return node.is(NodeKind::literal) && (!s_.is_identifier(node.token) || s_.is(node.token, "NULL"));
  }
  /// To the last step.
  bool add_constant(const SyntaxNode& node) {
    steps.back().constants.push_back(constants.size());
    constants.push_back(&node);
    return is_constant(node);
  }
  bool compare(uint32_t column, SelectOp op, const SyntaxNode& value) { return add(op, column) && add_constant(value); }

  bool comparison(const SyntaxNode& node) {
    const auto column = pushed_column(query_, node[0]);
    if (node.is(NodeKind::binary) && !s_.is(node.token, "IS")) return binary(node, column);
    if (!column) return false;
    const auto adds = [&](const SyntaxNode* one) { return add_constant(*one); };
    switch (node.kind) {
      case NodeKind::binary:
        return equal_nocase(s_.cut(node[1].span), "NULL") && !s_.is(node[1].span.first - 1, "FROM") &&
               add(SelectOp::is_null, *column) && negate_if(s_.is(node.token + 1, "NOT"));
      case NodeKind::null_test: return add(SelectOp::is_null, *column) && negate_if(!s_.is(node.token, "ISNULL"));
      case NodeKind::between:
        return compare(*column, SelectOp::ge, node[1]) && compare(*column, SelectOp::le, node[2]) && add(SelectOp::both) &&
               negate_if(node.is_negated());
      case NodeKind::in:
        return node[1].is(NodeKind::row) && add(SelectOp::in, *column) && std::ranges::all_of(node[1].children, adds) &&
               negate_if(node.is_negated());
      default: return false;
    }
  }

  bool binary(const SyntaxNode& node, std::optional<uint32_t> left) {
    using enum SelectOp;
    struct Operator {
      std::string_view symbol;
      SelectOp op, mirrored;
    };
    static constexpr Operator operators[]{{"=", eq, eq}, {"==", eq, eq}, {"<>", ne, ne}, {"!=", ne, ne},
                                          {"<", lt, gt}, {"<=", le, ge}, {">", gt, lt},  {">=", ge, le}};
    const auto* const found = std::ranges::find(operators, s_.at(node.token), &Operator::symbol);
    if (found == std::end(operators)) return false;
    if (left) return compare(*left, found->op, node[1]);
    const auto right = pushed_column(query_, node[1]);
    return right && compare(*right, found->mirrored, node[0]);
  }

  const TableQuery& query_;
  const ParsedStatement& s_;
};

/// The part of a split SELECT that ranges compute (../split/README.md).
class Taker final : SplitPart {
 public:
  Taker(const TableQuery& query, const std::string& module) : query_{query}, s_{query.s}, merge_{query.s} {
    totals_.table = &query.table;
    totals_.name = module;
  }

  std::optional<Totals> run(const Schema& schema) {
    if (!has(NodeKind::group_by) && !query_.is_distinct() && !has_node(s_, &query_.results(), NodeKind::call))
      return std::nullopt;
    ConditionReader condition{query_};
    if (!condition.run() || !take_groups()) return std::nullopt;
    const bool is_distinct = take_distinct();
    const auto is_beyond_merge = [&](const SyntaxNode& node) { return compute(node).has_value(); };
    if (has(NodeKind::limit) && s_.tree().may_have(query_.clause(NodeKind::limit)->span, is_beyond_merge)) return std::nullopt;
    number_parameters(s_, merge_);
    const VisibleRelations names{schema};
    Resolver resolver{s_, names};
    MergeWriter writer{resolver, resolver.block_of(query_.select), *this, merge_};
    if (!writer.write_clauses()) return std::nullopt;
    if (totals_.totals.empty() && !has(NodeKind::group_by) && !is_distinct) return std::nullopt;
    if (is_distinct && !totals_.totals.empty()) return std::nullopt;
    if (totals_.totals.empty()) (void)total(SelectTotal::rows, 0);
    totals_.condition.steps = std::move(condition.steps);
    write(condition.constants);
    writer.read_from(build::from(build::table(totals_.name), query_.label));
    totals_.merge = print(merge_.of(*s_.tree().root()));
    return std::move(totals_);
  }

  std::optional<FirstRows> first_rows() {
    if (query_.is_distinct() || has(NodeKind::group_by) || has(NodeKind::having) || !has(NodeKind::order_by) ||
        !has(NodeKind::limit))
      return std::nullopt;
    ConditionReader condition{query_};
    if (!lists_columns() || !condition.run()) return std::nullopt;
    FirstRows first{.table = totals_.table, .condition = {std::move(condition.steps)}, .order = {}, .constants = {}};
    for (const SyntaxNode* const node : query_.clause(NodeKind::order_by)->children) {
      const auto term = take_order_term(*node);
      if (!term) return std::nullopt;
      first.order.push_back(*term);
    }
    const SyntaxNode& limit = *query_.clause(NodeKind::limit);
    if (s_.symbol(limit.token, ",") || !is_amount(limit[0]) || !is_amount(*limit.children.back())) return std::nullopt;
    number_parameters(s_, merge_);
    build::Subtrees values = terms_of(condition.constants);
    values.push_back(merge_.of(limit[0]));
    values.push_back(limit.children.size() > 1 ? merge_.of(limit[1]) : build::integer(0));
    first.constants = print(build::query({.results = std::move(values)}));
    return first;
  }

 private:
  bool has(NodeKind clause) const { return query_.clause(clause) != nullptr; }

  /// A number, a parameter, or ifnull(?1, -1), as PostgreSQL's clients have one.
  bool is_amount(const SyntaxNode& node) const {
    if (node.is(NodeKind::call))
      return s_.is(node.token, "ifnull") && node.children.size() == 2 && is_amount(node[0]) && node[1].is(NodeKind::unary) &&
             is_amount(node[1][0]);
    return node.is(NodeKind::literal) &&
           (s_.tokens[node.token].kind == TokenKind::integer || s_.tokens[node.token].kind == TokenKind::parameter);
  }

  /// Columns and nothing else, so one row gives one row. None has another's name, which ORDER BY would prefer.
  bool lists_columns() const {
    return std::ranges::all_of(query_.results().children, [&](const SyntaxNode* result) {
      if (result->is(NodeKind::star)) return true;
      const auto column = pushed_column(query_, (*result)[0]);
      const Column* const named = s_.is_name(result->token) ? totals_.table->find_column(s_.name(result->token)) : nullptr;
      return column && (named == nullptr || named->id == *column);
    });
  }

  /// Not by NOCASE, by which a text with a zero byte sorts otherwise as a key.
  std::optional<codec::SelectOrder> take_order_term(const SyntaxNode& term) const {
    const auto column = pushed_column(query_, term[0]);
    if (!column || totals_.table->column(*column)->collation == Collation::nocase) return std::nullopt;
    return codec::SelectOrder{*column, totals_.table->column(*column)->collation, is_descending(s_, term),
                              has_nulls_last(s_, term)};
  }

  /// Values that SQLite takes for equal must be identical, or it would matter which of them shows.
  bool groups_well(uint32_t id) const {
    const Column& column = *totals_.table->column(id);
    return column.collation == Collation::binary && column.affinity != Affinity::blob;
  }

  bool take_groups() {
    if (!has(NodeKind::group_by)) return true;
    for (const SyntaxNode* const term : query_.clause(NodeKind::group_by)->children) {
      const auto column = pushed_column(query_, *term);
      if (!column || !groups_well(*column)) return false;
      if (std::ranges::find(totals_.group_by, *column) == totals_.group_by.end()) totals_.group_by.push_back(*column);
    }
    return true;
  }

  /// SELECT DISTINCT of columns is a GROUP BY. Only if all rows have to be read, and no index would be expected to order the answer.
  bool take_distinct() {
    if (!query_.is_distinct() || has(NodeKind::group_by) || has(NodeKind::limit)) return false;
    std::vector<uint32_t> columns;
    for (const SyntaxNode* const result : query_.results().children) {
      const auto column = result->is(NodeKind::result) ? pushed_column(query_, (*result)[0]) : std::nullopt;
      if (!column || !groups_well(*column)) return false;
      const auto has_it = [&](const Index& index) { return std::ranges::count(index.columns, *column, &KeyColumn::column) > 0; };
      if (!has(NodeKind::order_by) && std::ranges::any_of(totals_.table->indexes, has_it)) return false;
      if (*column == totals_.table->key_columns().back().column) return false;  // hardly any row would be dropped
      columns.push_back(*column);
    }
    totals_.group_by = std::move(columns);
    return true;
  }

  /// The answers have the columns of the groups under their own names.
  Splittable<Subtree> read(const SourceColumn& column) override {
    if (!is_of_group(column.name)) return std::unexpected("a column is neither grouped nor aggregated");
    return build::column(query_.label, column.name);
  }
  /// Every total gives way to one over the ranges' answers.
  std::optional<Splittable<Subtree>> compute(const SyntaxNode& node) override {
    const auto beyond = std::unexpected("ranges cannot compute it");
    if (node.is(NodeKind::subquery) || node.is_relation()) return beyond;
    if (node.is(NodeKind::literal) && s_.is_identifier(node.token) && !is_of_group(s_.name(node.token))) return beyond;
    if (node.is(NodeKind::collate) && !(node[0].is(NodeKind::call) && s_.is(node[0].token, "pg_integer_sum"))) return beyond;
    if (!node.is(NodeKind::call) || is_plain_call(node)) return std::nullopt;
    const std::optional<Subtree> merged = take_total(node);
    return merged ? Splittable<Subtree>{*merged} : beyond;
  }
  /// Of a function of one row.
  bool is_plain_call(const SyntaxNode& call) const {
    return s_.is_any(call.token, {"abs", "round", "coalesce", "ifnull", "nullif", "lower", "upper", "length", "substr", "typeof",
                                  "iif", "printf", "format", "pg_numeric_divide"}) &&
           std::ranges::all_of(call.children, &SyntaxNode::is_expression);
  }
  bool is_of_group(const std::string& name) const {
    if (is_rowid_name(name)) return false;
    const Column* column = totals_.table->find_column(name);
    return column == nullptr || std::ranges::find(totals_.group_by, column->id) != totals_.group_by.end();
  }

  std::optional<Subtree> take_total(const SyntaxNode& node) {
    using build::call, build::case_when, build::column, build::infix, build::integer;
    const std::string function = to_lower(s_.at(node.token));
    const auto sum_of_counts = [](Subtree counts) { return call("coalesce", {call("sum", {std::move(counts)}), integer(0)}); };
    const bool counts = function == "count";
    if (counts && node.children.empty()) return sum_of_counts(total(SelectTotal::rows, 0));
    const auto id =
        node.children.size() == 1 && !s_.is(node.token + 2, "DISTINCT") ? pushed_column(query_, node[0]) : std::nullopt;
    if (!id) return std::nullopt;
    if (counts) return sum_of_counts(total(SelectTotal::count, *id));
    if (function == "min") return call("min", {total(SelectTotal::min, *id)});
    if (function == "max") return call("max", {total(SelectTotal::max, *id)});
    const bool sums = function == "sum" || function == "pg_integer_sum";  // PostgreSQL's, which does not overflow
    if (!sums && function != "total" && function != "avg") return std::nullopt;
    const Subtree count = total(SelectTotal::sum, *id);
    const Subtree sum = column({}, answer(answers_ - 2));
    totals_.magnitudes_max.back() = sums ? uint64_t{INT64_MAX} : exact_real_max;
    if (sums) return call(function, {case_when(count, sum)});
    if (function == "total") return call("total", {sum});
    return infix(call("total", {sum}), "/", call("nullif", {call("sum", {count}), integer(0)}));
  }

  static std::string answer(size_t number) { return "$" + std::to_string(number); }
  /// The first cell of its answer.
  Subtree total(SelectTotal total, uint32_t column) {
    const Column* declared = total == SelectTotal::rows ? nullptr : totals_.table->column(column);
    const Collation collation = declared != nullptr ? declared->collation : Collation::binary;
    const bool extreme = total == SelectTotal::min || total == SelectTotal::max;
    totals_.totals.push_back({.total = total, .column = column, .collation = extreme ? collation : Collation::binary});
    totals_.magnitudes_max.push_back(0);
    const std::string name = answer(answers_);
    for (size_t cells = total == SelectTotal::sum ? 3 : 1; cells > 0; --cells) {
      declared_ += ", " + quote_name(answer(answers_++));
      if (extreme) declared_ += " COLLATE " + std::string{collation_name(collation)};
    }
    return build::column({}, name);
  }

  build::Subtrees terms_of(const std::vector<const SyntaxNode*>& nodes) const {
    build::Subtrees terms;
    for (const SyntaxNode* const node : nodes) terms.push_back(merge_.of(*node));
    return terms;
  }

  void write(const std::vector<const SyntaxNode*>& constants) {
    // Without a condition SQLite would choose an index, as the shorter way through all rows. Ranges add up only the rows themselves.
    const bool by_rows = !has(NodeKind::where) && !totals_.table->indexes.empty();
    const Subtree table = build::table(totals_.table->name + std::string{by_rows ? internal::unindexed_suffix : ""});
    build::Select probe{.results = {build::integer(1)}, .from = build::from(table, query_.label)};
    if (has(NodeKind::where)) probe.where = merge_.of((*query_.clause(NodeKind::where))[0]);
    totals_.probe = lay_out(build::query(std::move(probe)));
    if (!constants.empty()) totals_.constants = print(build::query({.results = terms_of(constants)}));
    for (const uint32_t id : totals_.group_by) {
      const Column& column = *totals_.table->column(id);
      totals_.declaration +=
          (totals_.declaration.empty() ? "" : ", ") + quote_name(column.name) + " " + affinity_name(column.affinity);
    }
    totals_.declaration += totals_.group_by.empty() ? declared_.substr(2) : declared_;
  }
  static const char* affinity_name(Affinity affinity) {
    switch (affinity) {
      case Affinity::text: return "TEXT";
      case Affinity::numeric: return "NUMERIC";
      case Affinity::integer: return "INTEGER";
      case Affinity::real: return "REAL";
      case Affinity::blob: break;
    }
    return "";
  }

  const TableQuery& query_;
  const ParsedStatement& s_;
  Replacements merge_;
  Totals totals_;
  std::string declared_;
  size_t answers_ = 0;
};

}  // namespace

bool Condition::add_to(RowSelection& rows, const Table& table, const Query& values) const {
  const auto constant = [&](const ConditionStep& step, size_t number) {
    const Affinity affinity =
        affinity_of(table, KeyColumn{.column = step.column, .collation = {}, .descending = {}, .expression = {}});
    const UnrefusedMemory unrefused;
    return constant_for(sqlite3_column_value(values.get(), static_cast<int>(step.constants[number])), affinity, Origin::literal,
                        false);
  };
  for (const ConditionStep& step : steps) {
    if (step.op == SelectOp::is_null) {
      rows.is_null(step.column);
      continue;
    }
    if (step.op >= SelectOp::unknown) {
      rows.add({.op = step.op});
      continue;
    }
    std::vector<codec::Value> listed;
    bool null = false;
    for (size_t i = 0; i < step.constants.size(); ++i) {
      auto value = constant(step, i);
      if (!value || !sorts_as_key(*value, table.column(step.column)->collation)) return false;
      null |= codec::is_null(*value);
      if (step.op != SelectOp::in || !codec::is_null(*value)) listed.push_back(*std::move(value));
    }
    const Collation collation = table.column(step.column)->collation;
    if (step.op == SelectOp::in) {
      rows.in(step.column, collation, listed, null);
    } else {
      rows.compare(step.column, step.op, collation, listed.front());
    }
  }
  return true;
}

std::optional<codec::Selection> FirstRows::selection(const Query& values) const {
  int64_t wanted = 0;
  for (const int from_end : {1, 2}) {
    const ValueView value = values.column(values.columns() - from_end);
    const auto* const amount = std::get_if<int64_t>(&value);
    if (amount == nullptr || *amount < 0 || *amount > int64_t{codec::Selection::first_max} - wanted) return std::nullopt;
    wanted += *amount;
  }
  RowSelection rows{*table};
  if (wanted == 0 || order.size() > codec::Selection::columns_max || !condition.add_to(rows, *table, values)) return std::nullopt;
  rows.selection().first = static_cast<uint32_t>(wanted);
  for (codec::SelectOrder term : order) {
    term.column = rows.column(term.column);
    rows.selection().order.push_back(term);
  }
  if (!rows.fits(0)) return std::nullopt;
  return std::move(rows.selection());
}

std::optional<codec::Selection> Totals::selection(const Query& values) const {
  RowSelection rows{*table};
  if (!condition.add_to(rows, *table, values)) return std::nullopt;
  for (const uint32_t id : group_by) rows.selection().group_by.push_back(rows.column(id));
  for (codec::SelectAggregate total : totals) {
    total.column = total.total == SelectTotal::rows ? 0 : rows.column(total.column);
    rows.selection().totals.push_back(total);
  }
  if (!rows.fits(0)) return std::nullopt;
  return std::move(rows.selection());
}

std::optional<Totals> take_apart(const ParsedStatement& s, const Schema& schema, const std::string& module) {
  const auto query = TableQuery::of(s, schema);
  return query ? Taker{*query, module}.run(schema) : std::nullopt;
}

std::optional<FirstRows> first_rows_of(const ParsedStatement& s, const Schema& schema) {
  const auto query = TableQuery::of(s, schema);
  return query ? Taker{*query, {}}.first_rows() : std::nullopt;
}

}  // namespace ddb::sql
