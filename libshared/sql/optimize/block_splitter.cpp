#include "sql/optimize/block_splitter.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace ddb::sql::optimize {

namespace {

/// In `merge`, {0} stands for the results of `partial`, and {1} for the counts of their terms.
struct PartialAggregate {
  std::string_view name;
  std::string_view partial;
  std::string_view merge;
};

// SQLite's sum of both infinities is NULL, which the merge must not take for a sum without terms.
constexpr auto partial_aggregates = std::to_array<PartialAggregate>({
    {"avg", "total", "iif(count({0}) = count(*), total({0}) / sum({1}), NULL)"},
    {"bit_and", "bit_and", "bit_and({0})"},
    {"bit_or", "bit_or", "bit_or({0})"},
    {"bit_xor", "bit_xor", "bit_xor({0})"},
    {"count", "count", "coalesce(sum({0}), 0)"},
    {"max", "max", "max({0})"},
    {"min", "min", "min({0})"},
    {"pg_integer_sum", "pg_integer_sum", "pg_numeric_sum({0})"},
    {"pg_money_sum", "pg_money_sum", "pg_money_sum({0})"},
    {"pg_numeric_avg", "pg_numeric_sum", "pg_numeric_divide(pg_numeric_sum({0}), sum({1}))"},
    {"pg_numeric_sum", "pg_numeric_sum", "pg_numeric_sum({0})"},
    {"pg_real_avg", "pg_real_sum", "iif(typeof(pg_real_sum({0})) = 'real', pg_real_sum({0}) / sum({1}), pg_real_sum({0}))"},
    {"pg_real_sum", "pg_real_sum", "pg_real_sum({0})"},
    {"pg_sum", "pg_sum", "pg_sum({0})"},
    {"sum", "sum", "iif(count({0}) = sum({1} > 0), sum({0}), NULL)"},
    {"total", "total", "iif(count({0}) = count(*), total({0}), NULL)"},
});

/// A failure leaves its reason in `problem_`, and the work goes on with placeholders.
class BlockSplitter {
 public:
  BlockSplitter(Rewrite& rewrite, ColumnBinder& binder, const Block& block, bool sums_integers)
      : s_{rewrite.s},
        functions_{rewrite.functions},
        binder_{binder},
        block_{block},
        select_{binder.select_of(block)},
        order_{block.compound ? nullptr : select_.parent->child(NodeKind::order_by)},
        sums_integers_{sums_integers} {}

  Splittable<SplitClauses> run(std::string_view output) && {
    std::vector<const SyntaxNode*> clauses{order_};
    std::ranges::copy_if(select_.children, std::back_inserter(clauses),
                         [](const SyntaxNode* one) { return !one->is(NodeKind::from) && !one->is(NodeKind::where); });
    std::erase(clauses, nullptr);
    for (const SyntaxNode* const clause : clauses) find_aggregates(*clause);
    choose_reduction();
    for (const SyntaxNode* const result : select_[0].children) add_output(*result);
    for (const SyntaxNode* const clause : clauses) rewrite_for_merge(*clause);
    if (split_.reduction == Reduction::groups) write_grouping();
    if (split_.reduction == Reduction::first_rows) write_limit();
    if (!problem_.empty()) return std::unexpected(problem_);
    if (shipped_.empty()) ship("NULL", {});
    replace(merge_, block_.rows(), fmt::format("FROM {}", output));
    split_.merge = text(merge_, block_.whole);
    split_.results = fmt::format("{}", fmt::join(shipped_, ", "));
    return std::move(split_);
  }

 private:
  /// A result column, after stars have been expanded.
  struct Output {
    std::string alias;  // by which other clauses can name it; may be empty
    std::string sql;    // for a fragment
    TokenSpan span;
  };

  std::string refuse(std::string why) {
    if (problem_.empty()) problem_ = std::move(why);
    return "NULL";
  }
  void replace(Edits& edits, TokenSpan span, const std::string& sql) const {
    edits.replace(s_.tokens[span.first].offset, s_.tokens[span.last - 1].end(), " " + sql + " ");
  }
  std::string text(Edits& edits, TokenSpan span) const {
    return edits.apply(s_.tokens[span.first].offset, s_.tokens[span.last - 1].end());
  }

  // What the SELECT computes.

  bool is_aggregate(const SyntaxNode& node) const {
    return node.is(NodeKind::call) && node.child(NodeKind::window) == nullptr &&
           functions_.of_call(s_, node.token) == FunctionKind::aggregate;
  }

  const PartialAggregate* partial_form(const SyntaxNode& call) const {
    const auto* const found = std::ranges::find(partial_aggregates, to_lower(s_.name(call.token)), &PartialAggregate::name);
    const bool has_usual_form =
        std::ranges::count_if(call.children, &SyntaxNode::is_expression) <= 1 && call.child(NodeKind::order_by) == nullptr;
    return found != partial_aggregates.end() && has_usual_form ? found : nullptr;
  }

  void find_aggregates(const SyntaxNode& node) {
    has_windows_ |= node.is(NodeKind::window);
    if (is_aggregate(node)) {
      has_aggregates_ = true;
      if (partial_form(node) == nullptr) split_.obstacle = fmt::format("{}() needs all rows in one place", s_.name(node.token));
    }
    for (const SyntaxNode* const child : node.children)
      if (!child->is(NodeKind::subquery)) find_aggregates(*child);
  }

  void choose_reduction() {
    const bool groups = has_aggregates_ || !block_.group_by.empty();
    if (groups ? split_.obstacle.empty() : block_.distinct && !has_windows_) split_.reduction = Reduction::groups;
    else if (!groups && !has_windows_ && order_ != nullptr && !block_.limit.empty()) split_.reduction = Reduction::first_rows;
  }

  /// SQLite's parser also makes an integer of `x AND 0` and of `1 IS NULL`.
  bool may_be_integer(const SyntaxNode& expression) const {
    const SyntaxNode& core = ColumnBinder::without_collation(expression);
    if (core.is(NodeKind::unary) || core.is(NodeKind::null_test) || (core.is(NodeKind::binary) && s_.is(core.token, "IS")))
      return may_be_integer(core[0]);
    return core.is(NodeKind::literal) || core.is(NodeKind::conjunction);
  }

  void add_output(const SyntaxNode& result) {
    if (result.is(NodeKind::star)) return expand_star(result);
    // In GROUP BY or ORDER BY, a bare integer would be a position.
    const std::string sql =
        fmt::format(fmt::runtime(may_be_integer(result[0]) ? "coalesce({}, NULL)" : "({})"), s_.cut(result[0].span));
    outputs_.push_back({result.token != SyntaxNode::no_token ? s_.name(result.token) : "", sql, result[0].span});
  }

  void expand_star(const SyntaxNode& star) {
    const auto columns = binder_.expand(block_, star);
    if (!columns || std::ranges::any_of(*columns, &std::string::empty, &SourceColumn::name))
      return void(refuse("the columns of * are not known"));
    std::vector<std::string> list;
    for (const SourceColumn& column : *columns) {
      outputs_.push_back({column.name, reference_to(column), star.span});
      list.push_back(fmt::format("{} AS {}", ship(column), quote_name(column.name)));
    }
    replace(merge_, star.span, fmt::format("{}", fmt::join(list, ", ")));
  }

  /// The result that a name stands for; nullptr: it is none. Only a whole term of ORDER BY prefers it to a column of a source.
  const Output* aliased(const SyntaxNode& column) {
    if (column.token != column.span.first || contains(block_.select_list, column.span)) return nullptr;
    const auto found =
        std::ranges::find_if(outputs_, [&](const Output& one) { return same_name(one.alias, s_.name(column.token)); });
    if (found == outputs_.end()) return nullptr;
    const SyntaxNode& clause = column.clause();
    if (clause.parent == order_ && &ColumnBinder::without_collation(clause[0]) == &column) return &*found;
    const auto binding = binder_.bind(block_, column);
    if (!binding.is_certain) refuse(fmt::format("{} may be a column or an alias", s_.cut(column.span)));
    return binding.column ? nullptr : &*found;
  }

  // The merging query.

  static std::string reference_to(const SourceColumn& column) {
    return (column.source->label.empty() ? "" : quote_name(column.source->label) + ".") + quote_name(column.name);
  }

  /// Makes the fragments return an expression. Returns the SQL by which the merge reads it.
  std::string ship(const std::string& sql, const ComparisonTraits& traits) {
    const auto position = static_cast<size_t>(std::ranges::find(shipped_, sql) - shipped_.begin());
    const std::string name = fmt::format("\"${}\"", position);
    if (position == shipped_.size()) {
      shipped_.push_back(sql);
      split_.columns += fmt::format("{}{} {}", position > 0 ? ", " : "", name, traits.type);
      if (!traits.collation.empty()) split_.columns += " COLLATE " + quote_name(traits.collation);
    }
    return traits.type.empty() ? "(+" + name + ")" : name;  // a plus takes the affinity away, and leaves the collation
  }

  std::string ship(const SourceColumn& column) {
    return column.traits ? ship(reference_to(column), *column.traits)
                         : refuse(fmt::format("the type of {} is not known", column.name));
  }

  void rewrite_for_merge(const SyntaxNode& node) {
    if (node.is(NodeKind::column)) {
      if (aliased(node) != nullptr) return;
      return replace(merge_, node.span,
                     ship(binder_.bind(block_, node).column.value_or(SourceColumn{.name = s_.name(node.token)})));
    }
    if (node.is(NodeKind::subquery)) {
      if (!binder_.is_uncorrelated(node.span)) refuse("a subquery outside WHERE depends on its rows");
      return;
    }
    if (split_.reduction == Reduction::groups && is_aggregate(node)) {
      split_.may_sum_floats |= may_sum_floats(s_, node, sums_integers_);
      if (!s_.is(node.token + 2, "DISTINCT")) return replace(merge_, node.span, merged(node));
      add_distinct_keys(node);
    }
    for (const SyntaxNode* const child : node.children) rewrite_for_merge(*child);
    if (node.is(NodeKind::result)) keep_name(node);
  }

  /// The client's column names come from the unsplit statement, but other queries read a result by its name.
  void keep_name(const SyntaxNode& result) {
    const std::string name = binder_.name_of(result);
    if (result.token != SyntaxNode::no_token || name.empty() || (select_.parent == s_.tree().root() && !block_.compound)) return;
    if (std::ranges::any_of(outputs_, [&](const Output& one) { return same_name(one.alias, name); }))
      refuse(fmt::format("two results are named {}", name));
    merge_.insert(s_.tokens[result.span.last - 1].end(), " AS " + quote_name(name) + " ");
  }

  std::string merged(const SyntaxNode& call) {
    const PartialAggregate& form = *partial_form(call);
    const bool compares = form.name == "min" || form.name == "max";
    const auto traits = compares ? binder_.traits(block_, call[0]) : ComparisonTraits{};
    if (!traits) return refuse(fmt::format("the order of {} is not known", s_.cut(call[0].span)));
    const std::string rest = for_fragment(call, {call.token + 1, call.span.last});
    const std::string_view how = form.name == "sum" && sums_integers_ ? "sum({0})" : form.merge;
    const std::string partial = ship(fmt::format("{}{}", form.partial, rest), {"BLOB", traits->collation});
    const std::string sql = fmt::format(fmt::runtime(how), partial, how.contains("{1}") ? ship("count" + rest, {"BLOB"}) : "");
    const auto collations = binder_.explicit_collations(call);
    return collations.size() == 1 ? fmt::format("({} COLLATE {})", sql, quote_name(*collations.begin())) : sql;
  }

  // The fragments.

  /// A part of the node's text, with results in place of their aliases.
  std::string for_fragment(const SyntaxNode& node, TokenSpan part) {
    Edits edits{s_.text};
    inline_aliases(node, edits);
    return text(edits, part);
  }

  void inline_aliases(const SyntaxNode& node, Edits& edits) {
    if (const Output* const output = node.is(NodeKind::column) ? aliased(node) : nullptr) replace(edits, node.span, output->sql);
    if (!node.is(NodeKind::subquery)) {
      for (const SyntaxNode* const child : node.children) inline_aliases(*child, edits);
    } else if (!contains(block_.select_list, node.span) && !binder_.is_uncorrelated(node.span)) {
      refuse("a subquery outside WHERE depends on its rows");
    }
  }

  /// The same for a term of GROUP BY or ORDER BY, which may be the position of a result.
  std::string term_for_fragment(const SyntaxNode& expression, TokenSpan term) {
    if (!s_.references(expression.span).empty()) return for_fragment(expression, term);
    const SyntaxNode& core = ColumnBinder::without_collation(expression);
    const std::string_view digits = s_.cut(core.span);
    size_t position = 0;
    if (std::from_chars(digits.begin(), digits.end(), position).ptr != digits.end() || position - 1 >= outputs_.size())
      return refuse("it groups or sorts by a constant");
    Edits edits{s_.text};
    replace(edits, core.span, outputs_[position - 1].sql);
    return text(edits, term);
  }

  void add_key(std::string sql, TokenSpan origin) {
    if (std::ranges::count(keys_, sql) > 0) return;
    keys_.push_back(std::move(sql));
    split_.keys.push_back(origin);
  }

  /// The merge then sees each of its values, within and outside the filter.
  void add_distinct_keys(const SyntaxNode& call) {
    for (const SyntaxNode* const part : call.children) {
      if (s_.references(part->span).empty()) continue;
      const std::string sql = for_fragment(*part, part->span);
      add_key(part->is(NodeKind::where) ? "NOT (" + sql + ")" : sql, part->span);
    }
  }

  /// Without GROUP BY, a fragment that finds no row must return none: the merge would take its NULLs for the columns of one.
  void write_grouping() {
    const auto distinct_keys = std::ssize(keys_);
    if (const SyntaxNode* const group_by = select_.child(NodeKind::group_by)) {
      for (const SyntaxNode* const term : group_by->children) add_key(term_for_fragment(*term, term->span), term->span);
    } else if (!has_aggregates_) {
      for (const Output& output : outputs_) add_key(output.sql, output.span);
    }
    std::ranges::rotate(keys_, keys_.begin() + distinct_keys);
    if (keys_.empty()) ship("count(*)", {"BLOB"});
    split_.tail = keys_.empty() ? "HAVING count(*) > 0" : fmt::format("GROUP BY {}", fmt::join(keys_, ", "));
  }

  void write_limit() {
    std::vector<std::string> terms;
    for (const SyntaxNode* const term : order_->children) terms.push_back(term_for_fragment((*term)[0], term->span));
    split_.tail = fmt::format("ORDER BY {} LIMIT ({}) + ({})", fmt::join(terms, ", "), s_.cut(block_.limit),
                              block_.offset.empty() ? "0" : s_.cut(block_.offset));
  }

  const Syntax& s_;
  FunctionTraits& functions_;
  ColumnBinder& binder_;
  const Block& block_;
  const SyntaxNode& select_;
  const SyntaxNode* const order_;
  const bool sums_integers_;
  bool has_aggregates_ = false;
  bool has_windows_ = false;
  std::vector<Output> outputs_;
  std::vector<std::string> shipped_;  // the results of the fragments
  std::vector<std::string> keys_;
  Edits merge_{s_.text};
  SplitClauses split_;
  std::string problem_;
};

}  // namespace

bool may_sum_floats(const Syntax& s, const SyntaxNode& node, bool sums_integers) {
  return node.is(NodeKind::call) &&
         (s.is_any(node.token, {"avg", "total", "pg_real_sum", "pg_real_avg", "pg_float4_sum", "pg_in_order"}) ||
          (s.is(node.token, "sum") && !sums_integers));
}

Splittable<SplitClauses> split_clauses(Rewrite& rewrite, ColumnBinder& binder, const Block& block, std::string_view output,
                                       bool sums_integers) {
  return BlockSplitter{rewrite, binder, block, sums_integers}.run(output);
}

}  // namespace ddb::sql::optimize
