// SQLite's bugs with the types of compound queries.
#include "sql/rewrite/bug_site.hpp"

namespace ddb::sql::bugs {

namespace {

bool are_unlike(Affinity one, Affinity other) { return std::min(one, Affinity::numeric) != std::min(other, Affinity::numeric); }

/// Whether an expression may give values that this affinity would turn from texts into numbers, or the other way.
bool may_be_converted(const BugSite& at, const SyntaxNode& expression, Affinity by) {
  const SyntaxNode& value = expression.unwrapped();
  const bool if_number = by == Affinity::text, if_text = !if_number;
  const auto any_from = [&](size_t first) {
    return std::any_of(value.children.begin() + static_cast<ptrdiff_t>(std::min(first, value.children.size())),
                       value.children.end(), [&](const SyntaxNode* one) {
                         const bool is_value = value.is(NodeKind::cases) ? one->is(NodeKind::outcome) : one->is_expression();
                         return is_value && may_be_converted(at, *one, by);
                       });
  };
  switch (value.kind) {
    case NodeKind::literal: {
      const TokenKind kind = at.s.tokens[value.token].kind;
      if (kind == TokenKind::string) return if_text;
      return kind == TokenKind::parameter || (if_number && !at.s.is(value.token, "NULL"));
    }
    case NodeKind::call:
      if (at.calls(value, {"coalesce", "ifnull", "nullif", "min", "max", "iif"}))
        return any_from(at.calls(value, {"iif"}) ? 1 : 0);
      if (at.calls(value, {"count", "sum", "total", "avg", "abs", "round", "length"})) return if_number;
      return if_text || !at.calls(value, {"lower", "upper", "trim", "substr", "printf", "group_concat"});
    case NodeKind::cases:
    case NodeKind::outcome:
    case NodeKind::collate: return any_from(0);
    case NodeKind::unary: return at.s.symbol(value.token, "+") ? any_from(0) : if_number;
    case NodeKind::binary: return at.s.is_any(value.token, {"||", "->"}) ? if_text : if_number || at.s.symbol(value.token, "->>");
    case NodeKind::column:
    case NodeKind::cast:
    case NodeKind::subquery: return are_unlike(at.traits(value).affinity, by);
    default: return if_number;
  }
}

bool may_convert_arm(const BugSite& at, const SyntaxNode& arm, size_t place, Affinity by) {
  if (arm.is(NodeKind::values))
    return std::ranges::any_of(arm.children, [&](const SyntaxNode* row) {
      return place < row->children.size() && may_be_converted(at, (*row)[place], by);
    });
  if (!arm.is(NodeKind::select)) return false;
  if (arm[0].child(NodeKind::star) == nullptr)
    return place < arm[0].children.size() && may_be_converted(at, arm[0][place][0], by);
  const std::span<const SourceColumn> own = at.columns_of(arm);
  return place < own.size() && are_unlike(own[place].traits.affinity, by);
}

/// Whether SQLite may store the rows of the query, as those of a view or a source.
bool is_derived_table(const SyntaxNode& query) {
  const SyntaxNode* const around = query.parent;
  if (!query.is(NodeKind::query) || around == nullptr || around->is(NodeKind::change)) return false;
  return !around->is(NodeKind::subquery) || (around->parent != nullptr && around->parent->is(NodeKind::source));
}

/// SQLite applies the affinity of the first arm to the values of all, so that '02' becomes 2, and 5.0 becomes 5. The remedy is an arm without rows before
/// them, which has none in such columns. Returns its results; empty: the node needs none.
build::Subtrees untyped_first_arm(const BugSite& at) {
  const std::span arms = std::span{at.node.children}.subspan(at.node.child(NodeKind::with) != nullptr ? 1 : 0);
  const bool is_compound = arms.size() > 1 && (arms[1]->is(NodeKind::select) || arms[1]->is(NodeKind::values));
  if (at.is_translated || (!is_compound && !arms.front()->is(NodeKind::values)) || !is_derived_table(at.node)) return {};
  build::Subtrees results;
  bool converts = false;
  for (size_t place = 0; const SourceColumn& result : at.columns_of(at.node)) {
    const ComparisonTraits& column = result.traits;
    if (!column.is_binary() && declared_collation(column).empty()) return {};  // its name is not known
    const auto differs = [&](const SyntaxNode* arm) { return may_convert_arm(at, *arm, place, column.affinity); };
    const bool has_none = column.affinity == Affinity::blob;
    const bool loses = column.mixes_numbers || (!has_none && std::ranges::any_of(arms.subspan(1), differs));
    converts |= loses;
    const Subtree null = has_none ? build::null() : null_with(loses ? Affinity::blob : column.affinity);
    results.push_back(build::result(build::collate(null, declared_collation(column)), result.heading));
    ++place;
  }
  return converts ? results : build::Subtrees{};
}

bool mixes_types(const BugSite& at) { return !untyped_first_arm(at).empty(); }

/// As a later arm, VALUES is a subquery with the affinities of its first row.
void add_untyped_arm(const BugSite& at, Replacements& changes) {
  changes.add_before(at.node[at.node[0].is(NodeKind::with) ? 1 : 0],
                     build::fill<"SELECT _1 WHERE 0">(untyped_first_arm(at)).children().front());
  for (const SyntaxNode* const arm : at.node.children) {
    if (!arm->is(NodeKind::values) || arm->children.size() == 1) continue;
    for (const SyntaxNode* const value : (*arm)[0].children)
      if (value->unwrapped().is(NodeKind::cast)) changes.wrap(*value, build::opaque);
  }
}

bool is_derived_numeric_cast(const BugSite& at) {
  return !at.is_translated && at.user().is(NodeKind::result) && at.user().parent->parent->is(NodeKind::select) &&
         is_derived_table(*at.user().parent->parent->parent) && at.traits(at.node).mixes_numbers &&
         at.user().parent->parent->parent->child(NodeKind::order_by) == nullptr;  // which may name it by its words
}

void drop_affinity(const BugSite& at, Replacements& changes) { changes.wrap(at.node, build::opaque); }

/// Such a column has lost its affinity to these remedies, but 5 must still equal '5'.
bool compares_mixed_numbers_with_text(const BugSite& at) {
  if (at.is_translated || !at.user().is_expression() || !at.is_compared()) return false;
  const auto may_be_text = [&](const SyntaxNode* one) {
    return one->is(NodeKind::table) || may_be_converted(at, *one, Affinity::numeric);
  };
  const auto has_text = [&](const SyntaxNode* one) {
    return one->is(NodeKind::row) ? std::ranges::any_of(one->children, may_be_text) : may_be_text(one);
  };
  const auto column = at.column();
  return column && column->mixes_numbers && std::ranges::any_of(at.user().children, has_text);
}

void compare_as_number(const BugSite& at, Replacements& changes) { compare_as(at, *at.column(), changes); }

constexpr SqliteBug table_of_compounds[] = {
    {"a compound converts to its first type", 40, 41, 0, NodeKind::query, mixes_types, add_untyped_arm},
    {"a subquery converts between 5 and 5.0", 40, 41, 0, NodeKind::cast, is_derived_numeric_cast, drop_affinity},
    {"a subquery converts between 5 and 5.0", 40, 41, 0, NodeKind::column, compares_mixed_numbers_with_text, compare_as_number},
};

}  // namespace

constinit const std::span<const SqliteBug> of_compounds{table_of_compounds};

}  // namespace ddb::sql::bugs
