#include "sql/condition/volatile_calls.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <optional>
#include <set>

#include "base/cause.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/row/query.hpp"
#include "sql/tree/stored_texts.hpp"

namespace ddb::sql {

namespace {

/// SQLite's flag for deterministic functions cannot tell: hundreds lack it that are stable within a statement, such as now().
class VolatileNames {
 public:
  static VolatileNames& of_process() {
    static auto* const names = new VolatileNames;  // never destroyed: programs run statements while they end
    return *names;
  }
  void add(std::string name) {
    const std::scoped_lock lock{mutex_};
    names_.insert(std::move(name));
  }
  bool has(const std::string& name) {
    if (volatility_of(name) != Volatility::stable) return true;
    const std::scoped_lock lock{mutex_};
    return names_.contains(name);
  }

 private:
  std::mutex mutex_;
  std::set<std::string> names_{"pg_call"};  // a user's function that is VOLATILE, and those of applications
};

bool fails_with(sqlite3* db, const std::string& sql, Cause cause) {
  const auto query = Query::prepare_declared(db, sql);
  return !query && query.error().cause == cause;
}

/// The tables that the span names have such a column, and it is TEXT in all of them.
bool is_text_column(const ParsedStatement& s, TokenSpan span, const Schema& schema, std::string_view name) {
  bool found = false;
  for (const size_t relation : relations_within(s, span)) {
    const Table* const table = schema.find_table(s.name(relation));
    const Column* const column = table != nullptr ? table->find_column(name) : nullptr;
    if (column != nullptr && column->affinity != Affinity::text) return false;
    found |= column != nullptr;
  }
  return found;
}

/// Appends those that one side of a comparison consists of: one, or the parts of a row value.
void add_compared_columns(const SyntaxNode& side, std::vector<const SyntaxNode*>& columns) {
  if (side.is(NodeKind::column)) columns.push_back(&side);
  if (!side.is(NodeKind::parentheses) && !side.is(NodeKind::collate) && !side.is(NodeKind::row)) return;
  for (const SyntaxNode* const part : side.children) add_compared_columns(*part, columns);
}

}  // namespace

void declare_volatile(std::string_view function) { VolatileNames::of_process().add(to_lower(function)); }

struct VolatileCalls::ReadView {
  ReadView(const VolatileCalls& reader, const View& view)
      : s{parsed_once(reader.schema_, view.sql)}, calls{reader.db_, reader.schema_, *s} {
    calls.views_ = reader.views_;
  }
  StatementPtr s;
  VolatileCalls calls;
};

VolatileCalls::VolatileCalls(sqlite3* db, const Schema& schema, const ParsedStatement& s) : db_{db}, schema_{schema}, s_{s} {}

VolatileCalls::~VolatileCalls() = default;

bool VolatileCalls::is_call(size_t token) {
  const bool is_operator = s_.is(token, "REGEXP") || s_.is(token, "MATCH") || s_.is(token, "LIKE") || s_.is(token, "GLOB");
  if (!is_operator && !(s_.symbol(token + 1, "(") && s_.is_identifier(token))) return false;
  const std::string name = to_lower(s_.name(token));
  const bool is_volatile = VolatileNames::of_process().has(name);
  if (is_operator || (!is_volatile && s_.head.kind != StatementKind::create)) return is_volatile;
  const SyntaxNode* const call = s_.tree().at(token);
  if (call != nullptr && (!call->is(NodeKind::call) || call->token != token)) return false;
  if (call == nullptr || is_volatile) return is_volatile;
  const auto [known, is_new] = calls_.try_emplace(name);
  if (!is_new) return known->second;
  // A view or trigger may be installed before the application has added its functions.
  std::string nulls;
  for (auto i = std::ranges::count_if(call->children, &SyntaxNode::is_expression); i > 0; --i) nulls += i > 1 ? "NULL, " : "NULL";
  return known->second = fails_with(db_, fmt::format("SELECT {}({})", s_.at(token), nulls), Cause::no_such_function);
}

bool VolatileCalls::names(TokenSpan span, std::string_view source) const {
  return std::ranges::any_of(relations_within(s_, span), [&](size_t relation) { return same_name(s_.name(relation), source); });
}

VolatileCalls* VolatileCalls::view_at(size_t token) {
  const View* const view = schema_.find_view(s_.name(token));
  if (view == nullptr) return nullptr;
  auto& read = (*views_)[view];
  if (!read) read = std::make_unique<ReadView>(*this, *view);
  return &read->calls;
}

bool VolatileCalls::in(TokenSpan span) {
  // Each body is visited once. While that lasts it counts as stable, which ends a recursion.
  if (const auto known = bodies_.find({span.first, span.last}); known != bodies_.end()) return known->second;
  bool& found = bodies_[{span.first, span.last}];
  for (const size_t call : calls_within(s_, span))
    if (is_call(call)) return found = true;
  for (const size_t relation : relations_within(s_, span)) {
    VolatileCalls* const view = view_at(relation);
    if (view != nullptr && view->in({0, view->s_.tokens.size()})) return found = true;
  }
  return found = in_common_table(span);
}

bool VolatileCalls::in_common_table(TokenSpan span) {
  find_names();
  return std::ranges::any_of(common_tables_, [&](const Named& table) { return names(span, table.name) && in(table.node->span); });
}

LoadedOnce VolatileCalls::loaded_once(const DmlHead& change) {
  // LIMIT, too: a second one would choose among all rows of the stage, which may have children of the loaded ones.
  if (change.order_limit.empty() && !in(change.where) && !in(change.from)) return {};
  LoadedOnce once{.rows = true, .values = in_common_table(change.set)};
  if (change.with.empty() || !in_common_table(change.returning)) return once;
  for (const auto& [name, node] : common_tables_) {
    const TokenSpan body = node->span;
    const bool is_shared = body.last < change.with.last && !s_.is(body.first - 3, "NOT") && !names(body, name);
    if (!is_shared || !names(change.returning, name) || !in(body)) continue;
    const auto query = Query::prepare(db_, fmt::format("{} SELECT * FROM {}", s_.cut(change.with), quote_name(name)));
    if (query) once.tables.push_back({name, node, static_cast<size_t>(query->columns())});
  }
  return once;
}

void VolatileCalls::find_names() {
  if (std::exchange(has_names_, true)) return;
  for (const SyntaxNode& node : s_.tree().nodes()) {
    if (node.is(NodeKind::result) && node.token != SyntaxNode::no_token && node.parent->parent->is(NodeKind::select))
      results_.push_back({s_.name(node.token), &node[0]});
    if (node.is(NodeKind::common_table)) common_tables_.push_back({s_.name(node.token), node.child(NodeKind::query)});
    if (!node.is(NodeKind::names) || !(node.parent->is(NodeKind::common_table) || node.parent->is(NodeKind::definition)))
      continue;
    const SyntaxNode* const select = (*node.parent)[1].child(NodeKind::select);
    for (size_t i = 0; select != nullptr && i < std::min(node.children.size(), (*select)[0].children.size()); ++i)
      if (const SyntaxNode& result = (*select)[0][i]; result.is(NodeKind::result))
        results_.push_back({s_.name(node[i].token), &result[0]});
  }
}

/// SQLite puts the expression of a result column in the place of its name, also from subqueries and views. Scopes are not told apart.
VolatileCalls::Operand VolatileCalls::result_named(std::string_view name) {
  const auto [known, is_new] = named_.try_emplace(to_lower(name), Operand::stable);
  if (!is_new) return known->second;
  find_names();
  Operand found = Operand::stable;
  for (const Named& result : results_)
    if (same_name(result.name, name)) found = std::max(found, operand(*result.node));
  for (const size_t relation : relations_within(s_, s_.all()))
    if (VolatileCalls* const view = view_at(relation)) found = std::max(found, view->result_named(name));
  return known->second = found;
}

VolatileCalls::Operand VolatileCalls::operand(const SyntaxNode& value) {
  if (value.unwrapped().is(NodeKind::column)) return result_named(s_.name(value.unwrapped().token));
  return !varies(value.span) ? Operand::stable : has_affinity(value) ? Operand::any_affinity : Operand::no_affinity;
}

/// A second evaluation for the same row may give another value.
bool VolatileCalls::varies(TokenSpan span) {
  return std::ranges::any_of(nodes_outside_subqueries(s_, span), [&](const SyntaxNode* node) {
    if (node->is(NodeKind::subquery)) return in(node->span) && is_correlated(*node);  // SQLite runs the others once
    if (node->is(NodeKind::column)) return result_named(s_.name(node->token)) != Operand::stable;
    return (node->is(NodeKind::call) || node->is(NodeKind::binary)) && is_call(node->token);
  });
}

/// Or it may be. SQLite tells, by what it misses when the query stands alone.
bool VolatileCalls::is_correlated(const SyntaxNode& subquery) {
  Replacements changes{s_};
  const auto as_names = [&](const SyntaxNode& whole) {
    for (const SyntaxNode* const node : nodes_within(s_, whole.span))  // "name" is a text if no column has it
      if (const size_t i = node->token; node->is(NodeKind::column) && s_.at(i).starts_with('"') && !s_.at(i).contains('`'))
        changes.respell(i, {.kind = TokenKind::quoted, .text = fmt::format("`{}`", s_.name(i))});
    return changes.of(whole);
  };
  build::Select alone{.results = {build::exists(as_names(subquery[0]))}};
  if (const SyntaxNode* const with = s_.tree().root()->child(NodeKind::with)) alone.with = as_names(*with);
  return !Query::prepare(db_, *lay_out(build::query(std::move(alone))));
}

/// One that would matter beside a column of TEXT or without a type.
bool VolatileCalls::has_affinity(const SyntaxNode& value) {
  if (value.is(NodeKind::parentheses) || value.is(NodeKind::collate)) return has_affinity(value[0]);
  if (value.is(NodeKind::cast)) return !s_.is(value.span.last - 2, "TEXT");
  if (!value.is(NodeKind::subquery)) return value.is(NodeKind::column) || value.is(NodeKind::row) || value.is(NodeKind::table);
  const SyntaxNode& select = value[0][0];
  if (!select.is(NodeKind::select) || select[0][0].is(NodeKind::star)) return true;
  const SyntaxNode& result = select[0][0][0];
  return result.is(NodeKind::column) ? !is_text_column(s_, value.span, schema_, s_.name(result.token)) : has_affinity(result);
}

/// `side` is compared with each of `others`. `seeks`: in a way that a key can serve without SQLite's own check.
void VolatileCalls::add_marks(const SyntaxNode& side, const std::vector<const SyntaxNode*>& others, bool seeks,
                              build::Subtrees& marks) {
  const ParsedStatement& s = s_;
  std::vector<const SyntaxNode*> columns;
  add_compared_columns(side, columns);
  if (columns.empty() || std::ranges::all_of(others, [&](const SyntaxNode* one) { return operand(*one) == Operand::stable; }))
    return;
  const DmlHead& change = s_.head.dml;
  for (const SyntaxNode* const node : columns) {
    const TokenSpan column = node->span;
    // In RETURNING that name may stand for the stage, whose rows SQLite reads itself.
    const bool is_returned = column.first >= change.returning.first && column.first < change.returning.last;
    if (is_returned && s.symbol(column.first + 1, ".") && same_name(s.name(column.first), change.table)) continue;
    for (const SyntaxNode* const other : others) {
      const bool is_list = other->parent->is(NodeKind::in) && other->is(NodeKind::row);
      const int flags =
          (is_list || operand(*other) == Operand::no_affinity || !has_affinity(*other) ? VolatileMark::no_affinity : 0) |
          (has_references(s, other) ? VolatileMark::joins : 0) | (seeks ? 0 : VolatileMark::each_row);
      marks.push_back(build::call(internal::volatile_function, {{s, *node}, build::integer(flags)}));
    }
  }
}

void VolatileCalls::add_marks(const SyntaxNode& term, build::Subtrees& marks) {
  const ParsedStatement& s = s_;
  if (is_call_of(s, term, {"likely", "unlikely", "likelihood"}) && !term.children.empty()) {
    for (const SyntaxNode* const inner : term[0].operands(NodeKind::conjunction)) add_marks(*inner, marks);
    return;
  }
  if (term.kind < NodeKind::binary || term.is_negated() ||
      !s.is_any(term.token, {"=", "==", "<", "<=", ">", ">=", "<>", "!=", "IS", "IN", "BETWEEN"}))
    return;
  const SyntaxNode &left = term[0], &right = term[1];
  // SQLite checks row values again, unless it has split an equality into one for each part.
  const auto seeks = [&](const SyntaxNode& side) {
    return !side.unwrapped().is(NodeKind::row) || s.is_any(term.token, {"=", "==", "IS"});
  };
  const bool is_between = term.is(NodeKind::between);
  add_marks(left, is_between ? std::vector{&right, &term[2]} : std::vector{&right}, seeks(left), marks);
  if (!term.is(NodeKind::in)) add_marks(right, {&left}, !is_between && seeks(right), marks);
  if (is_between) add_marks(term[2], {&left}, false, marks);
}

void VolatileCalls::mark_terms(const SyntaxNode& condition, Replacements& changes) {
  if (condition.is(NodeKind::parentheses) || condition.is(NodeKind::conjunction) || condition.is(NodeKind::disjunction)) {
    for (const SyntaxNode* const part : condition.children) mark_terms(*part, changes);
    return;
  }
  build::Subtrees marks;
  add_marks(condition, marks);
  if (marks.empty()) return;
  changes.wrap(condition, [marks](const Subtree& own) {
    build::Subtrees terms = marks;
    terms.push_back(own);
    return build::all_of(std::move(terms));
  });
}

void VolatileCalls::mark_comparisons(Replacements& changes) {
  if ((!may_have(s_, s_.all(), NodeKind::where) && !may_have(s_, s_.all(), NodeKind::on)) || !in(s_.all())) return;
  for (const SyntaxNode& node : s_.tree().nodes())
    if (node.is(NodeKind::where) || node.is(NodeKind::on)) mark_terms(node[0], changes);
}

StatementPtr with_volatile_marks(sqlite3* db, const Schema& schema, const ParsedStatement& s) {
  Replacements changes{s};
  VolatileCalls{db, schema, s}.mark_comparisons(changes);
  return changes.statement();
}

std::string without_volatile_marks(std::string text) {
  const std::string begin = fmt::format("\"{}\"(", internal::volatile_function);
  constexpr std::string_view end = ") AND ";
  for (size_t at = text.find(begin); at != text.npos && text.find(end, at) != text.npos; at = text.find(begin, at))
    text.erase(at, text.find(end, at) + end.size() - at);
  return text;
}

}  // namespace ddb::sql
