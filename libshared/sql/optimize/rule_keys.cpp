// Passes the keys of a join into a side that SQLite would compute whole: groups, windows, a compound, or any subquery behind LEFT JOIN.
//
//   FROM buyer b LEFT JOIN (SELECT buyer, count(*) FROM sale GROUP BY 1) s ON s.buyer = b.id WHERE b.town = 7
//
// The subquery gets WHERE buyer IN (SELECT id FROM buyer WHERE town = 7), which takes one request for all keys.
// When UPDATE ... FROM joins its stage, the keys are those of the rows on it.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sql/optimize/change_guards.hpp"
#include "sql/optimize/keyed_tables.hpp"
#include "sql/optimize/possible_keys.hpp"
#include "sql/optimize/rewrite.hpp"
#include "sql/parse/internal_names.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr double passing_gain = 4;  // a whole table may be read in batches, which cost less for each row

/// The keys for one source, and the tables that get them.
struct Passage {
  KeyQuery keys;
  std::vector<KeyedTable> tables;
  double saving;
};

/// The ON of an inner join that sees the table, in a join in parentheses; nullptr: there is none.
const SyntaxNode* inner_condition_of(const Source& table) {
  const auto& sources = table.block->sources;
  const auto own = std::ranges::find_if(sources, [&](const Source& one) { return &one == &table; });
  const auto inner = std::find_if(own, sources.end(), [](const Source& one) { return !one.optional && one.on != nullptr; });
  return inner != sources.end() ? inner->on : nullptr;
}

class KeyPasser {
 public:
  explicit KeyPasser(Rewrite& rewrite) : rewrite_{rewrite} {}

  void add_joins_of(const Block& block) {
    if (block.sources.size() < 2 || block.has_right_join) return;
    std::optional<PossibleKeys> possible;  // most joins need none
    for (const Source& source : block.sources)
      if (const auto passage = source.table == nullptr ? best_passage(source, possible) : std::nullopt) add(*passage);
  }

  /// A new WHERE takes in the changes below it, so inner blocks come first.
  void change_blocks() {
    for (const Block& block : rewrite_.blocks.selects())
      if (const auto found = conditions_.find(&block); found != conditions_.end())
        rewrite_.changes.add_condition(*block.node, build::all_of(found->second));
  }

 private:
  /// The terms that each row of the source must pass to be joined.
  static std::vector<const SyntaxNode*> join_terms(const Source& source) {
    if (source.optional) return conjuncts(source.on);
    std::vector<const SyntaxNode*> terms = conjuncts(source.block->where);
    for (const Source& one : source.block->sources)
      if (!one.optional) terms.append_range(conjuncts(one.on));
    return terms;
  }

  std::optional<Passage> best_passage(const Source& source, std::optional<PossibleKeys>& possible) {
    const Block& block = *source.block;
    std::optional<Passage> best;
    const auto consider = [&](std::vector<KeyedTable> tables, const auto& keys_for) {
      const auto keys = std::ranges::any_of(tables, &KeyedTable::is_read_whole) ? keys_for(tables) : std::nullopt;
      const double saving = keys ? saving_by(*keys, tables) : 0;
      if (keys && saving > (best ? best->saving : 0)) best = {*keys, std::move(tables), saving};
    };
    for (const SyntaxNode* const term : join_terms(source)) {
      const auto equality = Comparison::of(rewrite_.s, *term);
      if (!equality || equality->op != ConstraintOp::eq) continue;
      for (const auto& [own, other] : {std::pair{equality->left, equality->right}, {equality->right, equality->left}}) {
        consider(tables_behind(source, own->unwrapped()), [&](const std::vector<KeyedTable>& tables) {
          return block.node->is(NodeKind::change) ? staged_keys(block, other->unwrapped(), tables)
                                                  : possible_keys(block, rewrite_.stored.column(block, other), tables, possible);
        });
      }
    }
    for (const auto& [own, outer] : columns_in_using(source))
      consider(keyed_tables(rewrite_, own), [&](const auto& tables) { return possible_keys(block, outer, tables, possible); });
    return best;
  }

  /// Those of the source's own USING, each with the stored column on the left that it must equal.
  std::vector<std::pair<SourceColumn, StoredColumn>> columns_in_using(const Source& source) {
    std::vector<std::pair<SourceColumn, StoredColumn>> pairs;
    const bool has_using = source.block->node->is(NodeKind::select) && source.item->parent->child(NodeKind::names) != nullptr;
    const auto columns = has_using && source.nested == nullptr ? rewrite_.names.columns_of(source) : std::nullopt;
    for (const SourceColumn& own : columns.value_or(std::vector<SourceColumn>{})) {
      const auto is_namesake = [&](const SourceColumn& one) { return same_name(one.name, own.name); };
      if (!joins_by(rewrite_.s, *source.item->parent, own.name) || std::ranges::count_if(*columns, is_namesake) > 1) continue;
      const auto left = rewrite_.names.column_in(*source.block, own.name);
      if (const auto outer = left && left->source != &source ? rewrite_.stored.behind(*left) : std::nullopt)
        pairs.emplace_back(own, *outer);
    }
    return pairs;
  }

  static bool all_compare_like(const StoredColumn& outer, const std::vector<KeyedTable>& tables) {
    return std::ranges::all_of(tables, [&](const KeyedTable& one) { return compare_alike(one.column, outer); });
  }

  std::optional<KeyQuery> possible_keys(const Block& block, const std::optional<StoredColumn>& outer,
                                        const std::vector<KeyedTable>& tables, std::optional<PossibleKeys>& possible) {
    if (!outer || !all_compare_like(*outer, tables)) return std::nullopt;
    if (!possible) possible.emplace(rewrite_, block);
    return possible->of(*outer);
  }

  /// nullopt unless the node is a column of the change's target, with the target's name before it.
  std::optional<KeyQuery> staged_keys(const Block& change, const SyntaxNode& node, const std::vector<KeyedTable>& tables) {
    const Source& target = change.sources.front();
    const auto is_named = [&](const Source& one) { return one.nested != nullptr || same_name(one.label, target.label); };
    if (!node.is(NodeKind::column) || !same_name(rewrite_.names.label_in(node), target.label) ||
        std::ranges::count_if(change.sources, is_named) != 1)
      return std::nullopt;
    const std::string stage = rewrite_.s.name(target.item->token);
    if (!stage.ends_with(internal::stage_suffix)) return std::nullopt;
    const Source stored{.table = rewrite_.names.relations().schema.find_table(
                            std::string_view{stage}.substr(0, stage.size() - internal::stage_suffix.size()))};
    const Column* const column = stored.table != nullptr ? stored.table->find_column(rewrite_.s.name(node.token)) : nullptr;
    if (column == nullptr || stored.table->text || !all_compare_like({&stored, column->id}, tables)) return std::nullopt;
    const Subtree keys =
        build::query({.results = {build::column(stage, column->name)}, .from = build::from(build::table(stage))});
    const double rows = std::max(*rewrite_.stage_rows, 1.0);
    return KeyQuery{build::subquery(keys), rows, rows};
  }

  /// Empty unless the node is a column of the source.
  std::vector<KeyedTable> tables_behind(const Source& source, const SyntaxNode& node) {
    if (!node.is(NodeKind::column)) return {};
    if (source.nested != nullptr) return table_in_parentheses(source, node);
    const auto column = rewrite_.names.resolve_name(node).column;
    return column && column->source == &source ? keyed_tables(rewrite_, *column) : std::vector<KeyedTable>{};
  }

  /// The resolver only guesses within parentheses. But SQLite has accepted the name, so a qualifier leaves no other meaning.
  std::vector<KeyedTable> table_in_parentheses(const Source& source, const SyntaxNode& node) {
    if (source.has_alias || source.nested->merges_columns || rewrite_.names.label_in(node).empty()) return {};
    const auto column = rewrite_.names.likely_column(node);
    if (!column || column->source->block != source.nested || column->source->table == nullptr) return {};
    const auto stored = rewrite_.stored.behind(*column);
    if (!stored || stored->optional || inner_condition_of(*stored->source) == nullptr) return {};
    return {{*stored, source.optional}};
  }

  /// Not above zero unless the keys clearly pay.
  double saving_by(const KeyQuery& keys, const std::vector<KeyedTable>& tables) {
    double before = 0, after = 0;
    for (const auto& [column, is_read_whole] : tables) {
      const Estimate& estimate = rewrite_.estimator.of(*column.source->block);
      if (!estimate.sampled || is_loaded(rewrite_.s, column.table())) return 0;
      const Relation& relation = estimate.of(column.source);
      const double whole = std::min(relation.access_cost(), estimate.cost());
      const bool is_searched = leads_key(column.table(), column.id, relation.fixed);
      before += is_read_whole ? whole : 0;
      after += is_searched ? cost_of_search(rewrite_.estimator, keys, relation, column) : whole + keys.cost;
    }
    return before - after * passing_gain;
  }

  void add(const Passage& passage) {
    for (const KeyedTable& table : passage.tables) {
      const Source& source = *table.column.source;
      const Subtree test = build::in(build::column(source.label, table.column.declared()->name), passage.keys.subquery);
      if (source.block->node->is(NodeKind::select)) conditions_[source.block].push_back(test);
      else rewrite_.changes.wrap(*inner_condition_of(source), [test](const Subtree& own) { return build::all_of({own, test}); });
    }
  }

  Rewrite& rewrite_;
  std::map<const Block*, build::Subtrees> conditions_;  // never iterated
};

/// With fewer rows, such a function would be called less often.
bool has_volatile_call(Rewrite& rewrite) {
  std::set<const SyntaxNode*> lists;  // never iterated
  for (const Block& block : rewrite.blocks.selects())
    for (const Source& source : block.sources)
      if (source.is_list) lists.insert(source.item);
  const auto sees_only_results = [&](const SyntaxNode& node) {
    return is_internal_call(rewrite.s, node, internal::load_function) ||
           is_internal_call(rewrite.s, node, internal::rowid_function);
  };
  return rewrite.s.tree().may_have(rewrite.s.all(), [&](const SyntaxNode& node) {
    return !lists.contains(&node) && !sees_only_results(node) &&
           rewrite.functions.of_node(rewrite.s, node) == FunctionKind::other;
  });
}

/// In SELECT k, (SELECT max(t.a)) FROM t, the aggregate belongs to the outer SELECT, which then only seems to have no groups.
bool may_aggregate_outer_rows(Rewrite& rewrite, const SyntaxNode& call) {
  if (!rewrite.facts.is_aggregate(call)) return false;
  const SyntaxNode* query = call.parent;
  while (query != nullptr && !query->is(NodeKind::query)) query = query->parent;
  if (query == nullptr || query->parent == nullptr) return false;
  const auto is_own = [&](const SyntaxNode* name) {
    const SyntaxNode* const select = rewrite.names.resolve_name(*name).select;
    return select != nullptr && select->parent == query;
  };
  const std::vector<const SyntaxNode*> names = find_nodes(call, NodeKind::column);
  return !names.empty() && std::ranges::none_of(names, is_own);
}

}  // namespace

/// Several joins may pass keys into one subquery, so all blocks are changed together, when the last one is visited.
void pass_join_keys(Rewrite& rewrite, const Block& block) {
  const auto& selects = rewrite.blocks.selects();
  if (&block != &selects.back()) return;
  const auto is_join_of_others = [](const Block& one) {
    return one.sources.size() > 1 && !std::ranges::all_of(one.sources, &Source::table);
  };
  const SyntaxNode& root = *rewrite.s.tree().root();
  const bool joins_stage = rewrite.stage_rows && root.is(NodeKind::change) && root.child(NodeKind::from) != nullptr;
  if (!joins_stage && std::ranges::none_of(selects, is_join_of_others)) return;
  const auto is_outer_aggregate = [&](const SyntaxNode& node) { return may_aggregate_outer_rows(rewrite, node); };
  if (has_volatile_call(rewrite) || rewrite.s.tree().may_have(rewrite.s.all(), is_outer_aggregate)) return;
  const auto is_load = [&](const SyntaxNode& node) { return is_internal_call(rewrite.s, node, internal::load_function); };
  const bool of_change = rewrite.of_change || rewrite.s.tree().may_have(rewrite.s.all(), is_load);  // EXPLAIN has only the load
  // The load and the stage decide apart whether keys pass, and must still agree on the rows (ST4).
  if (of_change && std::ranges::any_of(selects, [&](const Block& one) { return may_depend_on_order(rewrite, one); })) return;
  KeyPasser passer{rewrite};
  for (const Block& one : selects)
    if (!of_change || is_read_before_writes(rewrite.s, *one.node)) passer.add_joins_of(one);
  if (joins_stage) passer.add_joins_of(rewrite.blocks.of(root));
  passer.change_blocks();
}

}  // namespace ddb::sql::optimize
