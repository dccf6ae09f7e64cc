// SQLite indexes the rows of a subquery for a join. In three cases it compares each row with each instead:
// - it takes a SELECT with windows to have one row;
// - it cannot index a computed result for a comparison with a column, whose affinity may convert it;
// - it never indexes the right side of a RIGHT or FULL JOIN.
#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/tree/pattern.hpp"

namespace ddb::sql::optimize {

namespace {

/// A query with the rows of the item, and further results. OFFSET keeps SQLite from merging it into its reader.
/// `seems_large`: SQLite expects a thousand times as many rows.
Subtree rows_of_item(const Subtree& item, bool seems_large, build::Subtrees more = {}) {
  build::Subtrees results{build::star("$rows")};
  results.append_range(std::move(more));
  if (!seems_large) return build::fill<R"(SELECT _2 FROM _1 AS "$rows" LIMIT -1 OFFSET 0)">(item, results);
  return build::fill<R"(SELECT _2 FROM _1 AS "$rows" CROSS JOIN generate_series(1, 1) LIMIT -1 OFFSET 0)">(item, results);
}

std::optional<Comparison> equality_in(const ParsedStatement& s, const SyntaxNode& term) {
  const auto comparison = Comparison::of(s, term);
  return comparison && (comparison->op == ConstraintOp::eq || comparison->op == ConstraintOp::is) ? comparison : std::nullopt;
}

bool equates_rows(const ParsedStatement& s, const SyntaxNode* term) {
  const auto equality = equality_in(s, *term);
  return equality && has_references(s, equality->left) && has_references(s, equality->right);
}

/// It may be moved into another subquery: it needs no outer row, and is no table of a recursion that is under way.
bool may_move(Rewrite& rewrite, const Source& source) {
  const SyntaxNode* const part = source.item->common_table;
  if (source.label.empty() || (part != nullptr && contains(part->span, source.item->span))) return false;
  return source.table != nullptr || (source.query_node() != nullptr && rewrite.names.is_closed(*source.item));
}

bool has_window_rows(Rewrite& rewrite, const Source& source) {
  const SyntaxNode* const query = source.table == nullptr ? source.query_node() : nullptr;
  return query != nullptr && std::ranges::any_of(query->children, [&](const SyntaxNode* arm) {
           return arm->is(NodeKind::select) && rewrite.facts.has_windows(*arm);
         });
}

/// True if the column is the result of a window, on which SQLite moves no condition into the SELECT.
bool is_window_result(Rewrite& rewrite, const SyntaxNode& column, const Source& source) {
  const auto named = rewrite.names.likely_column(column);
  if (!named || source.query == nullptr) return false;
  return std::ranges::any_of(source.query->results().children, [&](const SyntaxNode* result) {
    return result->is(NodeKind::result) && result->token != SyntaxNode::no_token &&
           same_name(rewrite.s.name(result->token), named->name) && has_node(rewrite.s, result, NodeKind::window);
  });
}

/// True if SQLite may move one of the terms into the source, also by way of an equality of two columns.
bool may_be_narrowed(Rewrite& rewrite, const std::vector<const SyntaxNode*>& terms, const Source& source) {
  const ParsedStatement& s = rewrite.s;
  const auto is_joined = [&](const SyntaxNode& column) {
    return std::ranges::any_of(terms, [&](const SyntaxNode* term) {
      return equates_rows(s, term) &&
             std::ranges::contains(term->children, s.cut(column.span), [&](auto* side) { return s.cut(side->span); });
    });
  };
  const auto is_behind_source = [&](const Source* named) {
    for (const Source* inner = &source; inner != nullptr; inner = inner->block->reader)
      if (inner == named) return true;
    return false;
  };
  return std::ranges::any_of(terms, [&](const SyntaxNode* term) {
    const auto columns = find_nodes(*term, NodeKind::column);
    const auto is_key = [&](const SyntaxNode* column) {
      return is_behind_source(rewrite.names.likely_source(*column)) && !is_window_result(rewrite, *column, source);
    };
    if (columns.empty() || equates_rows(s, term)) return false;
    return std::ranges::all_of(columns, is_key) || (equality_in(s, *term) && is_joined(*columns.front()));
  });
}

/// An equality of a source's computed result with a value that has an affinity.
struct ComputedKey {
  const SyntaxNode* term;
  std::string column;
  const SyntaxNode* value;
  std::string_view type;  // if the two are equal, then so are their casts to this
};

std::vector<ComputedKey> computed_keys(Rewrite& rewrite, const Source& source) {
  std::vector<ComputedKey> keys;
  for (const SyntaxNode* const term : conjuncts(source.on)) {
    const auto equality = equality_in(rewrite.s, *term);
    if (!equality || has_node(rewrite.s, term, NodeKind::collate) || !rewrite.facts.is_repeatable(term->span)) continue;
    for (const auto& [key, value] : {std::pair{equality->left, equality->right}, {equality->right, equality->left}}) {
      const auto column =
          key->unwrapped().is(NodeKind::column) ? rewrite.names.resolve_name(key->unwrapped()).column : std::nullopt;
      if (!column || column->source != &source || column->name.empty() || !has_references(rewrite.s, value)) continue;
      const ComparisonTraits own = column->traits, other = rewrite.names.columns().traits(*value);
      if (!own.is_exact || !other.is_exact || !own.is_binary() || !other.is_binary() || own.has_affinity) continue;
      if (other.has_affinity && other.affinity != Affinity::blob && equality->op == ConstraintOp::eq)
        keys.push_back({term, column->name, value, other.affinity == Affinity::text ? "TEXT" : "NUMERIC"});
    }
  }
  return keys;
}

/// Numbers the rows of each source, and finds the numbers that the joins combine by LEFT JOINs alone. Then it fetches their rows:
///
///   WITH a AS (SELECT *, row_number() OVER () n FROM A), b AS (the same of B),
///        found(l, r) AS (SELECT a.n, b.n FROM a LEFT JOIN b ON c),
///        pairs(l, r) AS (SELECT * FROM found UNION ALL SELECT NULL, n FROM b WHERE n NOT IN (SELECT r FROM found WHERE r NOTNULL))
///   SELECT ... FROM pairs LEFT JOIN a ON a.n = pairs.l LEFT JOIN b ON b.n = pairs.r
class PairedJoins {
 public:
  PairedJoins(Rewrite& rewrite, const Block& block) : rewrite_{rewrite}, block_{block} {}

  /// `count`: of the first sources, which have all such joins.
  void apply(size_t count) {
    for (size_t i = 0; i < count; ++i) add_numbered(i);
    Subtree from = build::from(build::table(part_name("rows", 0)), block_.sources[0].label);
    for (size_t i = 1; i < count; ++i) from = with_rows(add_pairs(from, i), i + 1);
    build::Subtrees rest = rewrite_.changes.of(block_.from->children);
    rest.erase(rest.begin(), rest.begin() + static_cast<ptrdiff_t>(2 * count - 1));
    rewrite_.changes.replace(*block_.from, build::continued(from, std::move(rest)));
    const SyntaxNode& query = *block_.node->parent;
    if (const SyntaxNode* const with = query.child(NodeKind::with))
      for (const Subtree& part : parts_) rewrite_.changes.add_behind(*with->children.back(), part);
    else rewrite_.changes.wrap(query, [with = build::with(parts_)](const Subtree& body) { return build::behind(with, body); });
  }

 private:
  std::string part_name(std::string_view kind, size_t source) const {
    return fmt::format("${}{}_{}", kind, block_.from->span.first, source);
  }
  Subtree number_of(size_t source) const { return build::column(block_.sources[source].label, part_name("n", source)); }

  void add_numbered(size_t source) {
    const Subtree numbered = build::fill<"SELECT *, row_number() OVER () AS _2 FROM _1">(
        rewrite_.subtree(block_.sources[source].item), build::quoted(part_name("n", source)));
    add_part(part_name("rows", source), 0, rows_of_item(build::subquery(numbered), true));
  }

  /// `numbers`: how many columns it has, which get the names $1 and so on; zero: they keep theirs.
  void add_part(const std::string& name, size_t numbers, Subtree query) {
    parts_.push_back(build::common_table(name, build::numbered_names(numbers), std::move(query), build::Storage::materialized));
  }

  /// Joins one more source to the earlier ones, and returns the name of the part that has the numbers of all.
  std::string add_pairs(const Subtree& earlier, size_t next) {
    const Source& source = block_.sources[next];
    const SyntaxNode& join = *join_of(*source.item->parent);
    const Subtree rows = build::table(part_name("rows", next));
    build::Select found{.from = build::joined(earlier, join.keeps_left, rows, source.label, rewrite_.subtree(source.on))};
    for (size_t i = 0; i <= next; ++i) found.results.push_back(number_of(i));
    add_part(part_name("found", next), next + 1, build::query(std::move(found)));
    if (!join.keeps_right) return part_name("found", next);
    const Subtree number = build::column({}, part_name("n", next)),
                  matched = build::column({}, build::numbered_names(next + 1).back());
    build::Subtrees alone(next, build::null());
    alone.push_back(number);
    add_part(part_name("pairs", next), next + 1,
             build::fill<"SELECT * FROM _1 UNION ALL SELECT _2 FROM _3 WHERE _4 NOT IN (SELECT _5 FROM _1 WHERE _5 NOTNULL)">(
                 build::table(part_name("found", next)), alone, rows, number, matched));
    return part_name("pairs", next);
  }

  Subtree with_rows(const std::string& pairs, size_t count) const {
    Subtree from = build::from(build::table(pairs));
    for (size_t i = 0; const std::string& number : build::numbered_names(count)) {
      const Subtree is_its_row = build::infix(number_of(i), "=", build::column(pairs, number));
      from = build::joined(from, true, build::table(part_name("rows", i)), block_.sources[i].label, is_its_row);
      ++i;
    }
    return from;
  }

  Rewrite& rewrite_;
  const Block& block_;
  build::Subtrees parts_;
};

/// A subquery has no rowid.
bool may_name_rowid(const ParsedStatement& s, const Block& block) {
  return s.tree().may_have(block.whole, [&](const SyntaxNode& node) {
    const std::string name = node.is(NodeKind::column) ? to_lower(s.name(node.token)) : "";
    return name == "rowid" || name == "oid" || name == "_rowid_";
  });
}

}  // namespace

void index_subqueries(Rewrite& rewrite, const Block& block) {
  for (const Source& source : block.sources) {
    if (source.table != nullptr || source.query_node() == nullptr) continue;
    std::vector<const SyntaxNode*> terms;  // of the one SELECT that SQLite makes of the block and its readers
    size_t sources = 1;
    for (const Block* merged = &block; merged != nullptr;
         merged = merged->reader != nullptr && rewrite.facts.is_mergeable(*merged) ? merged->reader->block : nullptr) {
      sources += merged->sources.size() - 1;
      for (const SyntaxNode* const clause : merged->conditions()) terms.append_range(conjuncts(clause));
    }
    if (sources == 1 || std::ranges::none_of(terms, std::bind_front(equates_rows, std::cref(rewrite.s)))) continue;
    // An inner join can search its other side instead, and a subquery that is merged has the indexes of its tables.
    const bool is_searched =
        source.optional && !block.has_right_join && (source.query == nullptr || !rewrite.facts.is_mergeable(*source.query));
    const bool has_windows = has_window_rows(rewrite, source),
               is_shared = source.item->common_table != nullptr && source.query == nullptr;
    auto keys = is_searched ? computed_keys(rewrite, source) : std::vector<ComputedKey>{};
    if ((!has_windows && keys.empty()) || !may_move(rewrite, source) || (!is_shared && may_be_narrowed(rewrite, terms, source)))
      continue;
    if (!keys.empty() && (!block.node->is(NodeKind::select) || !rewrite.spell_out_stars(block))) keys.clear();
    build::Subtrees results;
    for (const auto& [term, column, value, type] : keys) {
      const std::string name = fmt::format("$key{}", term->span.first);
      results.push_back(build::result(build::cast(build::column("$rows", column), type), name));
      const Subtree casts_equal = build::infix(build::column(source.label, name), "=", build::cast(rewrite.subtree(value), type));
      rewrite.changes.wrap(*term, [casts_equal](const Subtree& own) { return build::all_of({own, casts_equal}); });
    }
    rewrite.changes.replace(*source.item,
                            build::subquery(rows_of_item(rewrite.subtree(source.item), has_windows, std::move(results))));
    if (!source.has_alias) rewrite.changes.add_alias(*source.item->parent, source.label);
  }
}

void pair_outer_joins(Rewrite& rewrite, const Block& block) {
  const ParsedStatement& s = rewrite.s;
  if (!block.has_right_join || block.compound || block.merges_columns || !block.node->is(NodeKind::select)) return;
  size_t count = 0;
  bool is_quadratic = false;
  for (size_t i = 1; i < block.sources.size(); ++i) {
    const Source& source = block.sources[i];
    if (!join_of(*source.item->parent)->keeps_right) continue;
    count = i + 1;
    is_quadratic |=
        source.table == nullptr && std::ranges::any_of(conjuncts(source.on), std::bind_front(equates_rows, std::cref(s)));
  }
  // SQLite expands a part of WITH for each reader, so each such join doubles its work of planning.
  constexpr int paired_joins_max = 5;
  if (std::ranges::count_if(s.tree().nodes(), &SyntaxNode::keeps_right) > paired_joins_max) return;
  if (!is_quadratic || rewrite.facts.uses_aliases(block) || !rewrite.names.is_closed(*block.node)) return;
  for (size_t i = 0; i < count; ++i) {
    const Source& source = block.sources[i];
    const auto has_its_label = [&](const Source& other) { return same_name(other.label, source.label); };
    const bool is_looked_up = source.table != nullptr && i > 0 && !join_of(*source.item->parent)->keeps_right;
    if (is_looked_up || !may_move(rewrite, source) || (i > 0 && source.on == nullptr) ||
        std::ranges::count_if(block.sources, has_its_label) > 1 || (source.table != nullptr && may_name_rowid(s, block)))
      return;
  }
  if (rewrite.spell_out_stars(block)) PairedJoins{rewrite, block}.apply(count);
}

}  // namespace ddb::sql::optimize
