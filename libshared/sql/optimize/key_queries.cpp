#include "sql/optimize/key_queries.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <set>

#include "sql/condition/index_expressions.hpp"
#include "sql/optimize/resolver.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr size_t key_queries_max = 64;  // of one statement

/// The text with values in place of parameters; empty: they are not available. SQLite's own expansion would turn 1-?1 into the
/// comment 1--5, so each value gets parentheses.
std::string with_bound_values(sqlite3_stmt* statement) {
  const std::string_view sql = sqlite3_sql(statement) != nullptr ? sqlite3_sql(statement) : "";
  if (sqlite3_bind_parameter_count(statement) == 0) return std::string{sql};
  const std::unique_ptr<char, decltype(&sqlite3_free)> expanded{sqlite3_expanded_sql(statement), sqlite3_free};
  std::string_view rest = expanded ? expanded.get() : "";
  std::string text;
  size_t done = 0;
  for (const ParameterUse& use : parameter_uses(parse_statement(sql))) {
    const std::string_view between = sql.substr(done, use.offset - done);
    if (!rest.starts_with(between)) return {};
    rest.remove_prefix(between.size());
    const size_t sign = rest.starts_with('-') ? 1 : 0;
    const size_t size = sign + Lexer{rest.substr(sign)}.next().end();
    text.append(between).append("(").append(rest.substr(0, size)).append(")");
    rest.remove_prefix(size);
    done = use.end();
  }
  return rest == sql.substr(done) ? text.append(rest) : std::string{};
}

/// UPDATE ... FROM as the SELECT that joins its stage. Any other statement stays as it is.
std::string with_stage_in_from(const std::string& sql) {
  const ParsedStatement s = parse_statement(sql);
  const DmlHead& change = s.head.dml;
  if (s.head.kind != StatementKind::update || change.from.empty() || change.where.empty()) return sql;
  return fmt::format("{} SELECT {} FROM {} {}, {} WHERE {}", s.cut(change.with), s.cut(change.set), s.cut(change.target),
                     s.cut(change.alias_clause), s.cut(change.from), s.cut(change.where));
}

bool encloses(TokenSpan span, size_t token) { return span.first <= token && token < span.last; }

class KeyQueryWriter {
 public:
  KeyQueryWriter(sqlite3* db, std::string_view sql, const Names& names, FunctionTraits& functions)
      : db_{db}, s_{sql}, blocks_{s_, names}, functions_{functions}, resolver_{s_, blocks_, functions} {
    const DmlHead& change = s_.head.dml;
    if (const SyntaxNode* const root = s_.tree().root()) with_ = root->span_of(NodeKind::with);
    if (s_.head.kind == StatementKind::update || s_.head.kind == StatementKind::erase)
      target_ = {.item = change.target, .label = change.alias.empty() ? change.table : change.alias};
  }

  KeyQueries::List run() && {
    for (const Block& block : blocks_.all()) {
      std::vector<Join> joins;
      for (const TokenSpan clause : block.conditions())
        for (const TokenSpan term : s_.conjuncts(clause)) add_term(block, term, joins);
      for (const Join& join : joins)
        if (queries_.size() < key_queries_max) write(block, join, joins);
    }
    return std::move(queries_);
  }

 private:
  /// The equalities by which one source searches a table, or the source's own conditions.
  struct Join {
    const Source* inner;  // null: own conditions
    const Source* driver;
    std::vector<uint32_t> keys = {};
    std::vector<TokenSpan> terms = {};
  };

  /// The block and those around it, from the inside out.
  std::vector<const Block*> scopes(const Block& block) const {
    std::vector<const Block*> found;
    for (const Block& other : blocks_.all())
      if (encloses(other.whole, block.whole.first)) found.push_back(&other);
    return found;
  }

  std::optional<StoredColumn> stored(const Block& block, TokenSpan reference) const {
    for (const Block* scope : scopes(block))
      if (const auto column = resolver_.column(*scope, reference); column && !is_expression_id(column->id)) return column;
    return std::nullopt;
  }

  /// A wrong source gives a query that fails to prepare or to reproduce a look-up.
  const Source* source_of(const Block& block, TokenSpan reference) const {
    if (const auto column = stored(block, reference)) return column->source;
    const auto may_have = [&](const Source& source) {
      return source.table == nullptr &&
             (reference.last == reference.first + 1 || same_name(source.label, s_.name(reference.last - 3)));
    };
    for (const Block* scope : scopes(block))
      if (const auto source = std::ranges::find_if(scope->sources, may_have); source != scope->sources.end()) return &*source;
    return !target_.item.empty() && may_have(target_) ? &target_ : nullptr;
  }

  /// The only source that the expression depends on. Null: there is none, or the expression may have effects.
  const Source* driver_of(const Block& block, TokenSpan expression) const {
    if (sql::may_have(s_, expression, NodeKind::select) || !resolver_.is_repeatable(expression)) return nullptr;
    std::set<const Source*> sources;
    for (const TokenSpan reference : s_.references(expression)) sources.insert(source_of(block, reference));
    return sources.size() == 1 ? *sources.begin() : nullptr;
  }

  void add_term(const Block& block, TokenSpan term, std::vector<Join>& joins) const {
    const auto join_of = [&](const Source* inner, const Source* driver) -> Join& {
      const auto found = std::ranges::find_if(joins, [&](const Join& one) { return one.inner == inner && one.driver == driver; });
      return found != joins.end() ? *found : joins.emplace_back(inner, driver);
    };
    if (const Source* driver = driver_of(block, term)) return join_of(nullptr, driver).terms.push_back(term);
    const auto equality = s_.comparison(term);
    if (!equality || (equality->op != ConstraintOp::eq && equality->op != ConstraintOp::is)) return;
    for (const auto& [key, value] : {std::pair{equality->left, equality->right}, {equality->right, equality->left}}) {
      const auto column = resolver_.column(block, key);
      const Source* const driver = column ? driver_of(block, value) : nullptr;
      if (driver == nullptr) continue;
      Join& join = join_of(column->source, driver);
      join.keys.push_back(column->id);
      join.terms.push_back(value);
    }
  }

  /// With parameters for the stored columns of one table, which become inputs of the query.
  std::string with_inputs(const Block& block, TokenSpan span, KeyQuery& query) const {
    Edits edits{s_.text};
    for (const TokenSpan reference : s_.references(span)) {
      const auto column = stored(block, reference);
      if (!column || (query.outer != 0 && query.outer != column->table().id)) continue;
      query.outer = column->table().id;
      query.inputs.push_back(column->id);
      edits.replace(s_.tokens[reference.first].offset, s_.tokens[reference.last - 1].end(),
                    " ?" + std::to_string(query.inputs.size()) + " ");
    }
    return edits.apply(s_.tokens[span.first].offset, s_.tokens[span.last - 1].end());
  }

  std::string listed(const Block& block, const Join& join, KeyQuery& query) const {
    std::string text;
    for (const TokenSpan term : join.terms)
      text.append(text.empty() ? "(" : join.inner != nullptr ? ", (" : " AND (").append(with_inputs(block, term, query)) += ')';
    return text;
  }

  bool is_common_table(const Source& source) const {
    const std::string name = s_.name(source.item.first);
    const Names& names = blocks_.names();
    return blocks_.is_shadowed(name) && !names.is_temporary(name) && names.schema.find_view(name) == nullptr &&
           names.schema.find_table(name) == nullptr;
  }

  /// A temporary table or a stage.
  bool is_real_table(const Source& source) const {
    const std::string name = s_.name(source.item.last - 1);
    return source.view == nullptr && sqlite3_table_column_metadata(db_, nullptr, name.c_str(), nullptr, nullptr, nullptr, nullptr,
                                                                   nullptr, nullptr) == SQLITE_OK;
  }

  /// False: a second run of the span may have effects. Notes whether it may take long.
  bool may_repeat(TokenSpan span, KeyQuery& query) const {
    std::set<size_t> lists;
    for (const Block& block : blocks_.all()) {
      for (const Source& source : block.sources) {
        if (!encloses(span, source.item.first)) continue;
        const bool is_costly = source.table != nullptr || is_common_table(source);
        if (source.is_list) lists.insert(source.item.first);
        else if (!is_costly && !s_.begins_query(source.item.first + 1) && !is_real_table(source)) return false;
        query.is_costly |= is_costly || (encloses(span, block.whole.first) && !block.where.empty());
      }
    }
    return !s_.tree().may_have(span, [&](const SyntaxNode& node) {
      if (node.is(NodeKind::in) && node[1].is_relation()) return true;
      return !lists.contains(node.token) && functions_.of_node(s_, node) == FunctionKind::other;
    });
  }

  /// The statement reads all rows of the source, so a second run reads no others.
  bool is_read_to_end(const Source& source) const {
    const Block& block = *source.block;
    if (source.query != nullptr && !source.query->limit.empty()) return true;
    const bool is_outermost = scopes(block).size() == 1 && !s_.symbol(block.whole.first - 1, "(");
    return is_outermost && !block.compound && (block.limit.empty() || !block.order.empty());
  }

  /// Completes a SELECT whose driver is no stored table. False: it must not run.
  bool add_from(const Source& driver, std::string& sql, KeyQuery& query) const {
    if (&driver != &target_ && !may_repeat(driver.item, query)) return false;
    if (query.is_costly) {
      if (!is_read_to_end(driver) || !may_repeat(with_, query)) return false;
      if (!with_.empty()) sql.insert(0, std::string{s_.cut(with_)} + " ");
    }
    const bool may_be_lateral = &driver != &target_ && !query.is_costly;
    sql.append(" FROM ").append(may_be_lateral ? with_inputs(*driver.block, driver.item, query) : s_.cut(driver.item));
    if (!driver.label.empty()) sql += " AS " + quote_name(driver.label);
    return true;
  }

  void write(const Block& block, const Join& join, const std::vector<Join>& all) {
    KeyQuery query{.inner = join.inner != nullptr ? join.inner->table->id : 0, .keys = join.keys};
    std::string sql = (join.inner != nullptr ? "SELECT " : "SELECT 1 WHERE ") + listed(block, join, query);
    if (join.driver->table != nullptr) {
      const auto is_column = [&](TokenSpan term) { return s_.is_reference(s_.unwrap(term)); };
      if (join.inner != nullptr && std::ranges::all_of(join.terms, is_column)) return;  // KeyPredictor finds these faster
    } else if (join.inner == nullptr || !add_from(*join.driver, sql, query)) {
      return;
    }
    for (const Join& own : all)  // SQLite moves them into the subquery
      if (query.is_costly && own.inner == nullptr && own.driver == join.driver) sql += " WHERE " + listed(block, own, query);
    auto prepared = Query::prepare(db_, sql);
    if (!prepared) return;
    query.query = *std::move(prepared);
    queries_.push_back(std::make_shared<const KeyQuery>(std::move(query)));
  }

  sqlite3* const db_;
  const Syntax s_;
  const QueryBlocks blocks_;
  FunctionTraits& functions_;
  const Resolver resolver_;
  TokenSpan with_;  // at the start of the statement
  Source target_;   // the stage of an UPDATE or DELETE
  KeyQueries::List queries_;
};

}  // namespace

KeyQueries::List derive_key_queries(sqlite3_stmt* statement, const Names& names, FunctionTraits& functions) {
  const std::string sql = with_stage_in_from(with_bound_values(statement));
  return sql.empty() ? KeyQueries::List{} : KeyQueryWriter{sqlite3_db_handle(statement), sql, names, functions}.run();
}

}  // namespace ddb::sql::optimize
