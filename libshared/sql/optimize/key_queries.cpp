#include "sql/optimize/key_queries.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sqlite3.h>

#include <algorithm>
#include <set>

#include "sql/condition/index_expressions.hpp"
#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/tree/parameters.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr size_t key_queries_max = 64;  // of one statement

/// The statement with values in place of its parameters; nullptr: they are not available. They are read from SQLite's own expansion,
/// which cannot be parsed: it turns 1-?1 into the comment 1--5.
StatementPtr with_bound_values(sqlite3_stmt* statement) {
  StatementPtr s = parse_owned(sqlite3_sql(statement) != nullptr ? sqlite3_sql(statement) : "");
  if (s->tree().root() == nullptr) return nullptr;
  if (sqlite3_bind_parameter_count(statement) == 0) return s;
  const std::unique_ptr<char, decltype(&sqlite3_free)> expanded{sqlite3_expanded_sql(statement), sqlite3_free};
  std::string_view rest = expanded ? expanded.get() : "";
  Replacements values{*s};
  size_t done = 0;
  for (const SyntaxNode* const node : parameter_nodes(*s)) {
    const Token& parameter = s->tokens[node->token];
    const std::string_view between = s->text.substr(done, parameter.offset - done);
    if (!rest.starts_with(between)) return nullptr;
    const bool is_negative = rest.substr(between.size()).starts_with('-');
    rest.remove_prefix(between.size() + (is_negative ? 1 : 0));
    const Token spelled = Lexer{rest}.next();
    if (spelled.size == 0) return nullptr;
    const Subtree value = build::literal(spelled.kind, std::string{rest.substr(spelled.offset, spelled.size)});
    values.replace(*node, is_negative ? build::prefix("-", value) : value);
    rest.remove_prefix(spelled.end());
    done = parameter.end();
  }
  return rest == s->text.substr(done) ? values.statement() : nullptr;
}

class KeyQueryWriter {
 public:
  KeyQueryWriter(sqlite3* db, const ParsedStatement& s, const VisibleRelations& names, FunctionKinds& functions)
      : db_{db}, s_{s}, names_{s, names}, functions_{functions}, with_{s.tree().root()->child(NodeKind::with)} {}

  KeyQueries::List run() && {
    for (const Block& block : names_.blocks().selects()) add_block(block);
    // UPDATE ... FROM joins its stage.
    const SyntaxNode& root = *s_.tree().root();
    if (root.is(NodeKind::change) && root.child(NodeKind::from) != nullptr) add_block(names_.block_of(root));
    return std::move(queries_);
  }

 private:
  using Role = SearchedKey::Role;

  /// The comparisons by which one source searches a table, or the source's own conditions.
  struct Join {
    const Source* inner;  // null: own conditions
    const Source* driver;
    std::vector<SearchedKey> keys = {};
    std::vector<const SyntaxNode*> terms = {};
  };

  void add_block(const Block& block) {
    std::vector<Join> joins;
    for (const SyntaxNode* const clause : block.conditions())
      for (const SyntaxNode* const term : conjuncts(clause)) add_term(block, *term, joins);
    for (const Join& join : joins) write(join, joins);
  }

  // Guesses serve here: a wrong source gives a query that fails to prepare or to reproduce a look-up.

  std::optional<StoredColumn> stored(const SyntaxNode& reference) {
    const auto named = names_.likely_column(reference);
    const auto column = named ? stored_.behind(*named) : std::nullopt;
    return column && !is_expression_id(column->id) ? column : std::nullopt;
  }

  /// The only source that the expression depends on. Null: there is none, or the expression may have effects.
  const Source* driver_of(const SyntaxNode& expression) {
    if (has_node(s_, &expression, NodeKind::select) || !facts_.is_repeatable(expression.span)) return nullptr;
    std::set<const Source*> sources;
    for (const SyntaxNode* const reference : find_nodes(expression, NodeKind::column)) {
      const auto column = stored(*reference);
      sources.insert(column ? column->source : names_.likely_source(*reference));
    }
    return sources.size() == 1 ? *sources.begin() : nullptr;
  }

  void add_term(const Block& block, const SyntaxNode& term, std::vector<Join>& joins) {
    const auto join_of = [&](const Source* inner, const Source* driver) -> Join& {
      const auto found = std::ranges::find_if(joins, [&](const Join& one) { return one.inner == inner && one.driver == driver; });
      return found != joins.end() ? *found : joins.emplace_back(inner, driver);
    };
    if (term.is(NodeKind::disjunction)) add_arms(block, term);
    if (const Source* driver = driver_of(term)) return join_of(nullptr, driver).terms.push_back(&term);
    const auto comparison = Comparison::of(s_, term);
    for (const auto& side : {comparison, comparison ? comparison->mirrored() : std::nullopt}) {
      const auto role = side ? role_of(side->op) : std::nullopt;
      const auto column = role ? searched_column(block, *side->left) : std::nullopt;
      if (!column) continue;
      for (const SyntaxNode* const value : {side->right, side->upper}) {
        const Source* const driver = value != nullptr ? driver_of(*value) : nullptr;
        if (driver == nullptr) continue;
        Join& join = join_of(column->source, driver);
        join.keys.push_back({column->id, value == side->upper ? Role::upper : *role});
        join.terms.push_back(value);
      }
    }
  }

  static std::optional<Role> role_of(ConstraintOp op) {
    using enum ConstraintOp;
    if (op == eq || op == is) return Role::equal;
    return op == gt || op == ge ? std::optional{Role::lower} : op == lt || op == le ? std::optional{Role::upper} : std::nullopt;
  }

  std::optional<StoredColumn> searched_column(const Block& block, const SyntaxNode& key) {
    return key.unwrapped().is(NodeKind::column) ? likely_key(block, key.unwrapped()) : stored_.column(block, &key);
  }

  /// SQLite looks up each arm of (a = 1 AND b = 2) OR (a = 3 AND b = 4) by itself. Arms that are not like the first are left out.
  void add_arms(const Block& block, const SyntaxNode& disjunction) {
    std::optional<Join> first;
    std::vector<std::string> rows;
    for (const SyntaxNode* const operand : disjunction.operands(NodeKind::disjunction)) {
      Join arm{nullptr, nullptr};
      build::Subtrees values;
      for (const SyntaxNode* const term : conjuncts(operand)) {
        const auto comparison = Comparison::of(s_, *term);
        const auto role = comparison && facts_.is_constant(comparison->right) ? role_of(comparison->op) : std::nullopt;
        const auto column = role ? searched_column(block, *comparison->left) : std::nullopt;
        if (!column || (arm.inner != nullptr && arm.inner != column->source)) continue;
        arm.inner = column->source;
        arm.keys.push_back({column->id, *role});
        values.emplace_back(s_, *comparison->right);
        if (!facts_.is_constant(comparison->upper)) continue;
        arm.keys.push_back({column->id, Role::upper});
        values.emplace_back(s_, *comparison->upper);
      }
      if (!first && arm.inner != nullptr) first = arm;
      if (first && arm.inner == first->inner && arm.keys == first->keys) rows.push_back(print(build::row(std::move(values))));
    }
    if (rows.size() > 2)
      keep({.inner = first->inner->table->id, .keys = first->keys}, fmt::format("VALUES {}", fmt::join(rows, ", ")));
  }

  void keep(KeyQuery query, const std::string& sql) {
    auto prepared = queries_.size() < key_queries_max ? Query::prepare(db_, sql).value_or(Query{}) : Query{};
    if (!prepared) return;
    query.query = std::move(prepared);
    queries_.push_back(std::make_shared<const KeyQuery>(std::move(query)));
  }

  std::optional<StoredColumn> likely_key(const Block& block, const SyntaxNode& reference) {
    const auto named = names_.likely_column(reference);
    return named && named->source->block == &block ? stored_.behind(*named) : std::nullopt;
  }

  /// With parameters for the stored columns of one table, which become inputs of the query.
  Subtree with_inputs(const SyntaxNode& node, KeyQuery& query) {
    Replacements inputs{s_};
    for (const SyntaxNode* const reference : find_nodes(node, NodeKind::column)) {
      const auto column = stored(*reference);
      if (!column || (query.outer != 0 && query.outer != column->table().id)) continue;
      query.outer = column->table().id;
      query.inputs.push_back(column->id);
      inputs.replace(*reference, build::parameter(query.inputs.size()));
    }
    return inputs.of(node);
  }

  build::Subtrees listed(const Join& join, KeyQuery& query) {
    build::Subtrees terms;
    for (const SyntaxNode* const term : join.terms) terms.push_back(with_inputs(*term, query));
    return terms;
  }

  /// A temporary table or a stage.
  bool is_real_table(const Source& source) const {
    if (!source.item->is(NodeKind::table) || source.view != nullptr) return false;
    const std::string name = s_.name(source.item->token);
    return sqlite3_table_column_metadata(db_, nullptr, name.c_str(), nullptr, nullptr, nullptr, nullptr, nullptr, nullptr) ==
           SQLITE_OK;
  }

  /// False: a second run of the node may have effects. Notes whether it may take long.
  bool may_repeat(const SyntaxNode& node, KeyQuery& query) {
    std::vector<const SyntaxNode*> lists;
    const auto admits = [&](const Source& source) {
      if (!contains(node.span, source.item->span)) return true;
      const bool is_costly = source.table != nullptr || source.item->common_table != nullptr;
      if (source.is_list) lists.push_back(source.item);
      query.is_costly |= is_costly || (contains(node.span, source.block->whole) && source.block->where != nullptr);
      return source.is_list || is_costly || source.item->is(NodeKind::subquery) || is_real_table(source);
    };
    const SyntaxNode& root = *s_.tree().root();
    if (root.is(NodeKind::change) && !std::ranges::all_of(names_.block_of(root).sources, admits)) return false;
    for (const Block& block : names_.blocks().selects())
      if (!std::ranges::all_of(block.sources, admits)) return false;
    return !s_.tree().may_have(node.span, [&](const SyntaxNode& one) {
      if (one.is(NodeKind::in) && one[1].is_relation()) return true;
      return std::ranges::count(lists, &one) == 0 && functions_.of_node(s_, one) == FunctionKind::other;
    });
  }

  /// The statement reads all rows of the source, so a second run reads no others.
  bool is_read_to_end(const Source& source) const {
    const Block& block = *source.block;
    if (source.query != nullptr && source.query->limit != nullptr) return true;
    if (!block.node->is(NodeKind::select)) return block.node->is(NodeKind::change);
    const SyntaxNode* const around = block.node->parent->parent;
    const bool is_outermost = around == nullptr || around->is(NodeKind::change);
    return is_outermost && !block.compound && (block.limit == nullptr || !block.order.empty());
  }

  /// Completes a SELECT whose driver is no stored table. False: it must not run.
  bool add_from(const Source& driver, build::Select& select, KeyQuery& query) {
    if (driver.item->is(NodeKind::target)) {
      select.from = build::from(build::table(s_.name(driver.item->token)), driver.label);
      return true;
    }
    if (driver.nested != nullptr || !may_repeat(*driver.item, query)) return false;
    if (query.is_costly && (!is_read_to_end(driver) || (with_ != nullptr && !may_repeat(*with_, query)))) return false;
    if (query.is_costly && with_ != nullptr) select.with = Subtree{s_, *with_};
    // A source that is not costly may read the row of another one.
    select.from = build::from(query.is_costly ? Subtree{s_, *driver.item} : with_inputs(*driver.item, query), driver.label);
    return true;
  }

  void write(const Join& join, const std::vector<Join>& all) {
    KeyQuery query{.inner = join.inner != nullptr ? join.inner->table->id : 0, .keys = join.keys};
    build::Select select{.results = listed(join, query)};
    if (join.inner == nullptr) select.where = build::all_of(std::exchange(select.results, {build::integer(1)}));
    if (join.driver->table != nullptr) {
      const auto is_column = [](const SyntaxNode* term) { return term->unwrapped().is(NodeKind::column); };
      const bool has_bounds = std::ranges::count(join.keys, Role::equal, &SearchedKey::role) < std::ssize(join.keys);
      if (join.inner != nullptr && !has_bounds && std::ranges::all_of(join.terms, is_column)) return;  // KeyPredictor is faster
    } else if (join.inner == nullptr || !add_from(*join.driver, select, query)) {
      return;
    }
    for (const Join& own : all)  // SQLite moves them into the subquery
      if (query.is_costly && own.inner == nullptr && own.driver == join.driver) select.where = build::all_of(listed(own, query));
    keep(std::move(query), print(build::query(std::move(select))));
  }

  sqlite3* const db_;
  const ParsedStatement& s_;
  Resolver names_;
  FunctionKinds& functions_;
  const QueryFacts facts_{names_, functions_};
  const StoredColumns stored_{names_, facts_};
  const SyntaxNode* const with_;  // at the start of the statement; nullptr: there is none
  KeyQueries::List queries_;
};

}  // namespace

KeyQueries::List derive_key_queries(sqlite3_stmt* statement, const VisibleRelations& names, FunctionKinds& functions) {
  const StatementPtr s = with_bound_values(statement);
  return s == nullptr ? KeyQueries::List{} : KeyQueryWriter{sqlite3_db_handle(statement), *s, names, functions}.run();
}

}  // namespace ddb::sql::optimize
