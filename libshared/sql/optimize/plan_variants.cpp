#include "sql/optimize/plan_variants.hpp"

#include <sqlite3.h>

#include <algorithm>

#include "sql/optimize/long_reads.hpp"
#include "sql/tree/parameters.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr size_t variants_max = 8;
constexpr int view_depth_max = 8;

/// SELECT "max(a)" FROM (SELECT max(a) ...): a column without an alias is named by its text, which must then stay.
bool names_column_by_text(Rewrite& rewrite) {
  const ParsedStatement& s = rewrite.s;
  const auto is_text = [&](const SyntaxNode& node) {
    return (node.is(NodeKind::column) || node.is(NodeKind::name)) &&
           s.at(node.token).find_first_of("(?:@") != std::string_view::npos;
  };
  const auto is_unnamed = [](const SyntaxNode* result) {
    return result->is(NodeKind::result) && result->token == SyntaxNode::no_token && !(*result)[0].is(NodeKind::column);
  };
  const auto is_joined_by_text = [&](const Block& block) {
    return block.whole.last < s.tokens.size() && std::ranges::any_of(block.results().children, is_unnamed);
  };
  return s.tree().may_have(s.all(), is_text) || (s.tree().may_have(s.all(), &SyntaxNode::is_natural) &&
                                                 std::ranges::any_of(rewrite.blocks.selects(), is_joined_by_text));
}

/// The rules take TRUE and FALSE for constants, but a column may have such a name.
bool hides_truth_values(const Table* table) {
  return table->find_column("true") != nullptr || table->find_column("false") != nullptr;
}

/// Also those of its joins in parentheses.
std::vector<const Table*> tables_of(const Block& block) {
  std::vector<const Table*> tables;
  for (const Source& source : block.sources) {
    if (source.table != nullptr) tables.push_back(source.table);
    if (source.nested != nullptr) tables.append_range(tables_of(*source.nested));
  }
  return tables;
}

/// nullopt: statistics do not tell.
std::optional<double> rows_to_load(Rewrite& load) {
  const SyntaxNode* const root = load.s.tree().root();
  const SyntaxNode* const select = root != nullptr ? root->child(NodeKind::select) : nullptr;
  const Estimate* const estimate = select != nullptr ? &load.estimator.of(load.blocks.of(*select)) : nullptr;
  return estimate != nullptr && estimate->sampled && !estimate->relations.empty() ? std::optional{estimate->rows()}
                                                                                  : std::nullopt;
}

}  // namespace

PlanVariants::PlanVariants(const Connection& connection, const std::vector<Query*>& queries, bool changes, const Query* report)
    : changes_{changes}, report_{report}, constants_{connection.db} {
  for (Query* const query : queries)
    if (*query) add_slot(connection, *query);
}

void PlanVariants::add_slot(const Connection& connection, Query& query) {
  const std::string_view written = sqlite3_sql(query.get());
  StatementPtr parsed = query.take_statement();
  if (!parsed && std::ranges::search(written, std::string_view{"from"}, {}, lower).empty()) return;
  if (!parsed) parsed = parse_owned(std::string{written});
  if (parsed->tree().root() == nullptr) return;
  const Knowledge knowledge{connection.names, connection.functions, constants_, statistics_};
  RulePipeline tree{with_numbered_parameters(parsed), knowledge};
  const bool updates_from = parsed->head.kind == StatementKind::update && !parsed->head.dml.from.empty();
  // A subquery runs in both queries of a change, and must pick the same rows in both. So it gets the same hints.
  const bool joins_stage = updates_from && tree->blocks.selects().empty();
  if (updates_from) tree.apply_to_change(inline_views);
  for (int depth = 0; depth < view_depth_max && tree.apply(inline_views);) ++depth;
  size_t sources = 0;
  for (const Block& block : tree->blocks.selects()) {
    for (const Table* const table : tables_of(block)) {
      const bool selects = block.where != nullptr || !block.order.empty() || block.reader != nullptr;
      needs_statistics_ |= ++sources > 1 || (selects && !table->indexes.empty());
      if (std::ranges::count(tables_, table) == 0) tables_.push_back(table);
    }
  }
  if (sources == 0 && !joins_stage) return;
  const bool is_editable = !names_column_by_text(*tree) && std::ranges::none_of(tables_, hides_truth_values);
  slots_.push_back({&query, std::string{written}, tree->statement, is_editable, joins_stage});
}

StatementPtr PlanVariants::editable_tree() const {
  if (slots_.empty() || !slots_.front().is_editable || slots_.front().expanded->text.size() > rewritten_bytes_max) return nullptr;
  return slots_.front().expanded;
}

void PlanVariants::use_statistics(StatisticsByTable statistics) {
  swap_queries();
  variants_.clear();
  statistics_ = std::move(statistics);
}

void PlanVariants::swap_queries() {
  for (size_t i = 0; !variants_.empty() && i < variants_.front().queries.size(); ++i)
    std::swap(*slots_[i].query, variants_.front().queries[i]);
}

void PlanVariants::choose(const Connection& connection, std::span<const ValueView> parameters) {
  constants_.bind(parameters);
  const auto fitting = std::ranges::find_if(variants_, [&](const Variant& variant) {
    return std::ranges::all_of(variant.guards, [&](const Constants::Guard& guard) { return constants_.holds(guard); });
  });
  swap_queries();
  if (fitting != variants_.end()) variants_.splice(variants_.begin(), variants_, fitting);
  else variants_.push_front(make_variant(connection));
  if (variants_.size() > variants_max) variants_.pop_back();
  swap_queries();
}

std::shared_ptr<const PlanHints> PlanVariants::hints(const Query& query) const {
  for (size_t i = 0; !variants_.empty() && i < variants_.front().queries.size(); ++i)
    if (slots_[i].query == &query) return variants_.front().hints[i];
  return nullptr;
}

PlanVariants::Variant PlanVariants::make_variant(const Connection& connection) {
  Knowledge knowledge{connection.names, connection.functions, constants_, statistics_, changes_};
  const Mechanisms on = connection.tables.mechanisms();
  const bool is_editable = std::ranges::all_of(slots_, &Slot::is_editable);
  Variant variant;
  PlanHints hints;
  bool has_hints = false;
  std::optional<double> loaded_rows;
  std::vector<StatementPtr> rewritten;
  for (const Slot& slot : slots_) {
    RulePipeline tree{slot.expanded, knowledge};
    const auto apply = [&](Mechanism mechanism, Rule& rule, bool nested = true) {
      return is_editable && on.has(mechanism) && tree.apply(rule, nested);
    };
    apply(Mechanism::conditions, fold_conditions);
    apply(Mechanism::conditions, add_implied_conditions);
    apply(Mechanism::semi_joins, turn_semi_joins,
          !changes_);  // a change's subqueries may see its own rows, so their timing stays
    if (!changes_) apply(Mechanism::semi_joins, postpone_semi_joins);
    if (!statistics_.empty()) apply(Mechanism::join_keys, pass_join_keys);
    variant.reads_extremes |= apply(Mechanism::extremes, read_extremes);
    note_ordered_windows(*tree);
    has_hints |= tree->estimator.add_hints(hints, on.has(Mechanism::limits));  // the next rules only repeat what is known by now
    if (slots_.back().joins_stage && !slot.joins_stage) loaded_rows = tree->estimator.of(tree->blocks.selects().back()).rows();
    const auto stage_rows = changes_ && &slot != &slots_.back() ? rows_to_load(*tree) : std::nullopt;
    const bool are_small = needs_statistics_ && statistics_.empty();
    if (slot.query == report_ && !are_small) variant.has_long_reads = may_have_long_reads(*tree);
    apply(Mechanism::expressions, prove_partial_indexes);
    apply(Mechanism::expressions, name_expressions);
    apply(Mechanism::limits, bound_partial_order);
    apply(Mechanism::null_order, name_sort_keys);
    apply(Mechanism::numeric_sums, pack_numeric_sums);
    if (!changes_) apply(Mechanism::join_indexes, pair_outer_joins);
    if (!changes_) apply(Mechanism::join_indexes, index_subqueries);
    rewritten.push_back(tree->statement != slot.expanded ? tree->statement : nullptr);
    knowledge.stage_rows = stage_rows;
  }
  variant.guards = constants_.take_guards();
  for (const Slot& slot : slots_) {
    hints.stage_rows = slot.joins_stage ? loaded_rows : std::nullopt;
    hints.adds_up = !changes_ && &slot != &slots_.front();  // the second query of a SELECT is the probe of its totals
    variant.hints.push_back(has_hints ? std::make_shared<const PlanHints>(hints) : nullptr);
  }
  if (std::ranges::count(rewritten, nullptr) < std::ssize(rewritten) && prepare(connection, rewritten, variant)) return variant;
  variant.reads_extremes = false;
  if (has_hints) prepare(connection, std::vector<StatementPtr>(slots_.size()), variant);
  return variant;
}

/// All of them, or none. Where `rewritten` has nullptr, the slot keeps its text.
bool PlanVariants::prepare(const Connection& connection, const std::vector<StatementPtr>& rewritten, Variant& variant) const {
  std::vector<Query> queries;
  for (size_t i = 0; i < rewritten.size(); ++i) {
    connection.tables.use_hints(variant.hints[i]);
    auto query = rewritten[i] ? Query::prepare(connection.db, *rewritten[i], true)
                              : Query::prepare_declared(connection.db, slots_[i].written, true);
    connection.tables.use_hints(nullptr);
    if (!query || query->columns() != slots_[i].query->columns()) return false;
    queries.push_back(*std::move(query));
  }
  variant.queries = std::move(queries);
  return true;
}

}  // namespace ddb::sql::optimize
