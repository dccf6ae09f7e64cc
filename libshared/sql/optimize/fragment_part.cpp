#include "sql/optimize/fragment_part.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

/// How the merge combines the partial results of an aggregate, and the counts of their terms.
enum class Merging : uint8_t { same, counts, numeric_sum, numeric_average, real_average, average, sum, total };

struct PartialAggregate {
  std::string_view name;
  std::string_view partial;
  Merging merging;
};

constexpr auto partial_aggregates = std::to_array<PartialAggregate>({
    {"avg", "total", Merging::average},
    {"bit_and", "bit_and", Merging::same},
    {"bit_or", "bit_or", Merging::same},
    {"bit_xor", "bit_xor", Merging::same},
    {"count", "count", Merging::counts},
    {"max", "max", Merging::same},
    {"min", "min", Merging::same},
    {"pg_integer_sum", "pg_integer_sum", Merging::numeric_sum},
    {"pg_money_sum", "pg_money_sum", Merging::same},
    {"pg_numeric_avg", "pg_numeric_sum", Merging::numeric_average},
    {"pg_numeric_sum", "pg_numeric_sum", Merging::same},
    {"pg_real_avg", "pg_real_sum", Merging::real_average},
    {"pg_real_sum", "pg_real_sum", Merging::same},
    {"pg_sum", "pg_sum", Merging::same},
    {"sum", "sum", Merging::sum},
    {"total", "total", Merging::total},
});

/// `count` makes the fragments return the number of their terms, and reads it.
Subtree merged_aggregate(std::string_view function, Merging merging, const Subtree& partial,
                         const std::function<Subtree()>& count) {
  using namespace build;
  Subtree all = call(function, {partial});
  // SQLite's sum of both infinities is NULL, which the merge must not take for a sum without terms.
  const auto unless_lost = [&](Subtree expected, Subtree value) {
    return call("iif", {infix(call("count", {partial}), "=", std::move(expected)), std::move(value), null()});
  };
  switch (merging) {
    case Merging::same: return all;
    case Merging::counts: return call("coalesce", {call("sum", {partial}), integer(0)});
    case Merging::numeric_sum: return call("pg_numeric_sum", {partial});
    case Merging::numeric_average: return call("pg_numeric_divide", {all, call("sum", {count()})});
    case Merging::real_average:
      return call("iif", {infix(call("typeof", {all}), "=", text("real")), infix(all, "/", call("sum", {count()})), all});
    case Merging::average: return unless_lost(call_on_rows("count"), infix(all, "/", call("sum", {count()})));
    case Merging::sum: return unless_lost(call("sum", {infix(count(), ">", integer(0))}), all);
    case Merging::total: return unless_lost(call_on_rows("count"), all);
  }
  std::unreachable();
}

/// A failure in the fragments' own clauses leaves its reason in `problem_`, and the work goes on.
class FragmentPart final : SplitPart {
 public:
  FragmentPart(Rewrite& rewrite, const Block& block, bool sums_integers)
      : s_{rewrite.s}, names_{rewrite.names}, facts_{rewrite.facts}, block_{block}, sums_integers_{sums_integers} {}

  Splittable<SplitClauses> split(std::string_view output) && {
    choose_reduction();
    MergeWriter writer{names_, block_, *this, split_.merge};
    if (auto written = writer.write_clauses(); !written) return std::unexpected(std::move(written.error()));
    if (split_.reduction == Reduction::groups) write_grouping();
    if (split_.reduction == Reduction::first_rows) write_limit();
    if (!problem_.empty()) return std::unexpected(problem_);
    if (shipped_.empty()) ship(build::null(), {});
    writer.read_from(build::from(build::table(output)));
    return std::move(split_);
  }

 private:
  static constexpr const char* correlated = "a subquery outside WHERE depends on its rows";

  void refuse(std::string why) {
    if (problem_.empty()) problem_ = std::move(why);
  }

  // What the SELECT computes.

  const PartialAggregate* partial_form(const SyntaxNode& call) const {
    const auto* const found = std::ranges::find(partial_aggregates, to_lower(s_.name(call.token)), &PartialAggregate::name);
    const bool has_usual_form =
        std::ranges::count_if(call.children, &SyntaxNode::is_expression) <= 1 && call.child(NodeKind::order_by) == nullptr;
    return found != partial_aggregates.end() && has_usual_form ? found : nullptr;
  }

  void choose_reduction() {
    for (const SyntaxNode* const clause : block_.later_clauses())
      for (const SyntaxNode* const call : find_nodes(*clause, NodeKind::call, false))
        if (facts_.is_aggregate(*call) && partial_form(*call) == nullptr)
          split_.obstacle = fmt::format("{}() needs all rows in one place", s_.name(call->token));
    const bool groups = facts_.has_groups(*block_.node), has_windows = facts_.has_windows(*block_.node);
    if (groups ? split_.obstacle.empty() : block_.distinct && !has_windows) split_.reduction = Reduction::groups;
    else if (!groups && !has_windows && !block_.order.empty() && block_.limit != nullptr)
      split_.reduction = Reduction::first_rows;
  }

  // What the merge reads.

  static Subtree reference_to(const SourceColumn& column) { return build::column(column.source->label, column.name); }

  /// Makes the fragments return an expression. Returns the subtree by which the merge reads it.
  Subtree ship(const Subtree& value, const ComparisonTraits& traits) {
    const std::string sql = print(value);
    const auto position = static_cast<size_t>(std::ranges::find(shipped_, sql) - shipped_.begin());
    const std::string name = fmt::format("${}", position);
    if (position == shipped_.size()) {
      shipped_.push_back(sql);
      split_.fragment.results.push_back(value);
      split_.columns += fmt::format("{}{} {}", position > 0 ? ", " : "", quote_name(name),
                                    traits.has_affinity ? type_with(traits.affinity) : "");
      if (!traits.collation.empty()) split_.columns += " COLLATE " + quote_name(traits.collation);
    }
    const Subtree column = build::column({}, name);
    return traits.has_affinity ? column : build::prefix("+", column);  // a plus takes the affinity away, and leaves the collation
  }

  Splittable<Subtree> read(const SourceColumn& column) override {
    if (!column.traits.is_exact) return std::unexpected(fmt::format("the type of {} is not known", column.name));
    return ship(reference_to(column), column.traits);
  }

  std::optional<Splittable<Subtree>> compute(const SyntaxNode& node) override {
    if (node.is(NodeKind::subquery) && !names_.is_closed(node)) return std::unexpected(correlated);
    if (split_.reduction != Reduction::groups || !facts_.is_aggregate(node)) return std::nullopt;
    split_.may_sum_floats |= may_sum_floats(s_, node, sums_integers_);
    if (!s_.is(node.token + 2, "DISTINCT")) return merged(node);
    add_distinct_keys(node);
    return std::nullopt;
  }

  Splittable<Subtree> merged(const SyntaxNode& call) {
    const PartialAggregate& form = *partial_form(call);
    const ComparisonTraits untyped = ComparisonTraits::of(Affinity::blob);
    ComparisonTraits traits = untyped;
    if (form.name == "min" || form.name == "max") {
      const ComparisonTraits compared = names_.columns().traits(call[0]);
      if (!compared.is_exact) return std::unexpected(fmt::format("the order of {} is not known", s_.cut(call[0].span)));
      traits.collation = compared.collation;
    }
    const Subtree partial = ship(for_fragment(call, form.partial), traits);
    const Merging merging = form.merging == Merging::sum && sums_integers_ ? Merging::same : form.merging;
    const Subtree whole =
        merged_aggregate(form.partial, merging, partial, [&] { return ship(for_fragment(call, "count"), untyped); });
    const auto collations = names_.columns().explicit_collations(call);
    return build::collate(whole, collations.size() == 1 ? *collations.begin() : "");
  }

  // The fragments' own clauses.

  /// SQLite's parser also makes an integer of `x AND 0` and of `1 IS NULL`.
  bool may_be_integer(const SyntaxNode& expression) const {
    const SyntaxNode& core = without_collation(expression);
    if (core.is(NodeKind::unary) || core.is(NodeKind::null_test) || (core.is(NodeKind::binary) && s_.is(core.token, "IS")))
      return may_be_integer(core[0]);
    return core.is(NodeKind::literal) || core.is(NodeKind::conjunction);
  }

  /// In GROUP BY or ORDER BY, a bare integer would be a position.
  Subtree value_of(const Meaning& output) const {
    if (output.column) return reference_to(*output.column);
    const Subtree value{s_, *output.expression};
    return may_be_integer(*output.expression) ? build::call("coalesce", {value, build::null()}) : value;
  }

  /// The node with the values of results in place of their aliases and positions, which a fragment lacks. `function`: for a call,
  /// the one to call instead.
  Subtree for_fragment(const SyntaxNode& node, std::string_view function = {}) {
    Replacements inlined{s_};
    inline_results(node, inlined);
    if (!function.empty()) inlined.rename_function(node, std::string{function});
    return inlined.of(node);
  }

  void inline_results(const SyntaxNode& node, Replacements& inlined) {
    if (const auto meaning = names_.resolve(node)) {
      const bool may_be_of_star = node.is(NodeKind::literal) || node.clause().is(NodeKind::sort_term);
      if (meaning->expression != nullptr || (meaning->column && may_be_of_star)) inlined.replace(node, value_of(*meaning));
      else if (!meaning->column && (node.is(NodeKind::literal) || is_alias(node)))
        refuse(fmt::format("the meaning of {} is not known", s_.cut(node.span)));
    } else if (!node.is(NodeKind::subquery)) {
      for (const SyntaxNode* const child : node.children) inline_results(*child, inlined);
    } else if (!contains(block_.results().span, node.span) && !names_.is_closed(node)) {
      refuse(correlated);
    }
  }

  /// A name in doubt has the same meaning in a fragment, unless a result may have it.
  bool is_alias(const SyntaxNode& column) const {
    const auto has_it = [&](const SyntaxNode* result) {
      return result->token != SyntaxNode::no_token && same_name(s_.name(result->token), s_.name(column.token));
    };
    return column.token == column.span.first && !contains(block_.results().span, column.span) &&
           std::ranges::any_of(block_.results().children, has_it);
  }

  /// Of GROUP BY or ORDER BY.
  Subtree term_for_fragment(const SyntaxNode& term) {
    const SyntaxNode& value = term.is(NodeKind::sort_term) ? term[0] : term;
    if (!has_references(s_, &value) && !names_.resolve(without_collation(value))) refuse("it groups or sorts by a constant");
    return for_fragment(term);
  }

  void add_key(const Subtree& key, const SyntaxNode* origin) {
    std::string sql = print(key);
    if (std::ranges::count(keys_, sql) > 0) return;
    keys_.push_back(std::move(sql));
    split_.fragment.group_by.push_back(key);
    split_.keys.push_back(origin);
  }

  /// The merge then sees each of its values, within and outside the filter.
  void add_distinct_keys(const SyntaxNode& call) {
    for (const SyntaxNode* const part : call.children) {
      if (!has_references(s_, part)) continue;
      if (part->is(NodeKind::where)) add_key(build::prefix("NOT", for_fragment((*part)[0])), &(*part)[0]);
      else add_key(for_fragment(*part), part);
    }
  }

  /// Without GROUP BY, a fragment that finds no row must return none: the merge would take its NULLs for the columns of one.
  void write_grouping() {
    build::Subtrees& keys = split_.fragment.group_by;
    const auto distinct_keys = std::ssize(keys);
    if (block_.group_by != nullptr) {
      for (const SyntaxNode* const term : block_.group_by->children) add_key(term_for_fragment(*term), term);
    } else if (!facts_.has_aggregate(*block_.node)) {
      const std::vector<Meaning> outputs = names_.outputs_of(*block_.node);
      if (outputs.empty()) refuse("the columns of * are not known");
      for (const Meaning& output : outputs) add_key(value_of(output), output.column ? &block_.results() : output.expression);
    }
    std::ranges::rotate(keys, keys.begin() + distinct_keys);
    if (!keys.empty()) return;
    ship(build::call_on_rows("count"), ComparisonTraits::of(Affinity::blob));
    split_.fragment.having = build::infix(build::call_on_rows("count"), ">", build::integer(0));
  }

  void write_limit() {
    for (const SortTerm& term : block_.order) split_.fragment.order_by.push_back(term_for_fragment(*term.expression->parent));
    split_.fragment.limit =
        build::infix({s_, *block_.limit}, "+", block_.offset != nullptr ? Subtree{s_, *block_.offset} : build::integer(0));
  }

  const ParsedStatement& s_;
  Resolver& names_;
  const QueryFacts& facts_;
  const Block& block_;
  const bool sums_integers_;
  std::vector<std::string> shipped_, keys_;  // the texts of the fragments' results and keys, so that none is there twice
  SplitClauses split_{Replacements{s_}};
  std::string problem_;
};

}  // namespace

bool may_sum_floats(const ParsedStatement& s, const SyntaxNode& node, bool sums_integers) {
  return node.is(NodeKind::call) &&
         (s.is_any(node.token, {"avg", "total", "pg_real_sum", "pg_real_avg", "pg_float4_sum", "pg_in_order"}) ||
          (s.is(node.token, "sum") && !sums_integers));
}

Splittable<SplitClauses> split_clauses(Rewrite& rewrite, const Block& block, std::string_view output, bool sums_integers) {
  return FragmentPart{rewrite, block, sums_integers}.split(output);
}

}  // namespace ddb::sql::optimize
