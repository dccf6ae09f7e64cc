#include "sql/condition/volatile_calls.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <optional>
#include <set>

#include "sql/parse/function_traits.hpp"
#include "sql/row/query.hpp"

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

bool fails_with(sqlite3* db, const std::string& sql, std::string_view words) {
  const auto query = Query::prepare(db, sql);
  return !query && query.error().message.contains(words);
}

/// Its parentheses hold names of columns, a query, or the arguments of a table.
bool is_table_name(const Syntax& s, size_t token) {
  const size_t behind = s.skip(token + 1);
  if (s.is(behind, "AS") && s.is_any(behind + 1, {"(", "NOT", "MATERIALIZED", "SELECT", "WITH", "VALUES"})) return true;
  return s.is(token, "MATERIALIZED") || (s.is_any(token - 1, {"INTO", "FROM", "JOIN"}) && !s.is(token - 2, "DISTINCT"));
}

/// The tables that the span names have such a column, and it is TEXT in all of them.
bool is_text_column(const Syntax& s, TokenSpan span, const Schema& schema, std::string_view name) {
  bool found = false;
  for (size_t i = span.first; i < span.last; ++i) {
    const Table* const table = s.is_name(i) ? schema.find_table(s.name(i)) : nullptr;
    const Column* const column = table != nullptr ? table->find_column(name) : nullptr;
    if (column != nullptr && column->affinity != Affinity::text) return false;
    found |= column != nullptr;
  }
  return found;
}

}  // namespace

void declare_volatile(std::string_view function) { VolatileNames::of_process().add(to_lower(function)); }

struct VolatileCalls::ReadView {
  ReadView(const VolatileCalls& reader, const View& view) : s{parse_statement(view.sql)}, calls{reader.db_, reader.schema_, s} {
    calls.views_ = reader.views_;
  }
  ParsedStatement s;
  VolatileCalls calls;
};

VolatileCalls::VolatileCalls(sqlite3* db, const Schema& schema, const ParsedStatement& s) : db_{db}, schema_{schema}, s_{s} {}

VolatileCalls::~VolatileCalls() = default;

const Syntax& VolatileCalls::syntax() {
  if (!syntax_) syntax_ = std::make_unique<Syntax>(s_.text);
  return *syntax_;
}

bool VolatileCalls::is_call(size_t token) {
  const bool is_operator = s_.is(token, "REGEXP") || s_.is(token, "MATCH") || s_.is(token, "LIKE") || s_.is(token, "GLOB");
  if (!is_operator && !(s_.symbol(token + 1, "(") && syntax().is_call(token) && !is_table_name(syntax(), token))) return false;
  const auto [known, is_new] = calls_.try_emplace(to_lower(s_.name(token)));
  if (!is_new) return known->second;
  known->second = VolatileNames::of_process().has(known->first);
  if (known->second || is_operator || s_.head.kind != StatementKind::create) return known->second;
  // A view or trigger may be installed before the application has added its functions.
  std::string nulls;
  for (size_t i = s_.symbol(token + 2, "*") ? 0 : syntax().arguments(token).size(); i > 0; --i)
    nulls += i > 1 ? "NULL, " : "NULL";
  return known->second = fails_with(db_, fmt::format("SELECT {}({})", s_.at(token), nulls), "no such function");
}

/// It may name a view or a common table that is read there.
bool VolatileCalls::is_source(size_t token) const { return s_.is_name(token) && !s_.symbol(token + 1, "."); }

bool VolatileCalls::names(TokenSpan span, std::string_view source) const {
  for (size_t i = span.first; i < span.last; ++i)
    if (is_source(i) && same_name(s_.name(i), source)) return true;
  return false;
}

VolatileCalls* VolatileCalls::view_at(size_t token) {
  const View* const view = !schema_.views.empty() && is_source(token) ? schema_.find_view(s_.name(token)) : nullptr;
  if (view == nullptr) return nullptr;
  auto& read = (*views_)[view];
  if (!read) read = std::make_unique<ReadView>(*this, *view);
  return &read->calls;
}

bool VolatileCalls::in(TokenSpan span) {
  // Each body is visited once. While that lasts it counts as stable, which ends a recursion.
  if (const auto known = bodies_.find({span.first, span.last}); known != bodies_.end()) return known->second;
  bool& found = bodies_[{span.first, span.last}];
  for (size_t i = span.first; i < span.last; ++i) {
    if (is_call(i)) return found = true;
    VolatileCalls* const view = view_at(i);
    if (view != nullptr && view->in({0, view->s_.tokens.size()})) return found = true;
  }
  return found = in_common_table(span);
}

bool VolatileCalls::in_common_table(TokenSpan span) {
  for (size_t i = 0; !has_names_ && i < s_.tokens.size(); ++i)
    if (s_.is(i, "WITH")) find_names();
  return std::ranges::any_of(common_tables_, [&](const Named& table) { return names(span, table.name) && in(table.span); });
}

LoadedOnce VolatileCalls::loaded_once(const DmlHead& change) {
  // LIMIT, too: a second one would choose among all rows of the stage, which may have children of the loaded ones.
  if (change.order_limit.empty() && !in(change.where) && !in(change.from)) return {};
  LoadedOnce once{.rows = true, .values = in_common_table(change.set)};
  if (change.with.empty() || !in_common_table(change.returning)) return once;
  for (const auto& [name, body] : common_tables_) {
    const bool is_shared = body.last < change.with.last && !s_.is(body.first - 3, "NOT") && !names(body, name);
    if (!is_shared || !names(change.returning, name) || !in(body)) continue;
    const auto query = Query::prepare(db_, fmt::format("{} SELECT * FROM {}", s_.cut(change.with), quote_name(name)));
    if (query) once.tables.push_back({name, body, static_cast<size_t>(query->columns())});
  }
  return once;
}

std::vector<TokenSpan> VolatileCalls::results_of(size_t select) {
  const Syntax& s = syntax();
  const size_t first = select + (s.is_any(select + 1, {"DISTINCT", "ALL"}) ? 2 : 1);
  return s.list({first, s.find({first, s.tokens.size()}, {")", ";", "FROM", "WHERE", "UNION", "EXCEPT", "INTERSECT"})});
}

void VolatileCalls::find_names() {
  if (std::exchange(has_names_, true)) return;
  for (size_t i = 1; i < s_.tokens.size(); ++i) {
    if (s_.is(i - 1, "SELECT")) {
      for (const TokenSpan result : results_of(i - 1)) {
        const size_t alias = result.last - 1;
        const bool says_as = s_.is(alias - 1, "AS");
        if (alias > result.first && s_.is_name(alias) && (says_as || syntax().ends_operand(alias - 1)))
          results_.push_back({s_.name(alias), {result.first, says_as ? alias - 1 : alias}});
      }
    }
    // name [(columns)] AS [[NOT] MATERIALIZED] (body), or the head of a view
    if (!s_.is(i, "AS")) continue;
    const size_t open = i + (s_.is(i + 1, "NOT") ? 3 : s_.is(i + 1, "MATERIALIZED") ? 2 : 1);
    const size_t body = s_.symbol(open, "(") ? open + 1 : open;
    if (!syntax().begins_query(body)) continue;
    size_t list = i - 1;
    while (s_.symbol(i - 1, ")") && list > 1 && !s_.symbol(list, "(")) --list;
    const bool has_list = list < i - 1;
    const TokenSpan query{body, body > open ? syntax().skip(open) - 1 : s_.tokens.size()};
    if (body > open) common_tables_.push_back({s_.name(has_list ? list - 1 : list), query});
    const auto results = has_list ? results_of(syntax().find(query, {"SELECT"})) : std::vector<TokenSpan>{};
    for (size_t n = 0; n < results.size() && list + 2 * n + 2 < i; ++n)
      results_.push_back({s_.name(list + 2 * n + 1), results[n]});
  }
}

/// SQLite puts the expression of a result column in the place of its name, also from subqueries and views. Scopes are not told apart.
VolatileCalls::Operand VolatileCalls::result_named(std::string_view name) {
  const auto [known, is_new] = named_.try_emplace(to_lower(name), Operand::stable);
  if (!is_new) return known->second;
  find_names();
  Operand found = Operand::stable;
  for (const Named& result : results_)
    if (same_name(result.name, name)) found = std::max(found, operand(result.span));
  for (size_t i = 0; i < s_.tokens.size(); ++i)
    if (VolatileCalls* const view = view_at(i)) found = std::max(found, view->result_named(name));
  return known->second = found;
}

VolatileCalls::Operand VolatileCalls::operand(TokenSpan span) {
  span = syntax().unwrap(span);
  if (syntax().is_reference(span)) return result_named(s_.name(span.last - 1));
  return !varies(span) ? Operand::stable : has_affinity(span) ? Operand::any_affinity : Operand::no_affinity;
}

/// A second evaluation for the same row may give another value.
bool VolatileCalls::varies(TokenSpan span) {
  const Syntax& s = syntax();
  for (size_t i = span.first; i < span.last; ++i) {
    if (s.symbol(i, "(") && s.begins_query(i + 1)) {
      const TokenSpan query{i, s.skip(i)};
      if (in(query) && is_correlated(query)) return true;  // SQLite runs the others once
      i = query.last - 1;
      continue;
    }
    const bool is_column = s.is_reference({i, i + 1}) || (s.symbol(i - 1, ".") && s.is_name(i));
    if (is_call(i) || (is_column && result_named(s.name(i)) != Operand::stable)) return true;
  }
  return false;
}

/// Or it may be. SQLite tells, by what it misses when the query stands alone.
bool VolatileCalls::is_correlated(TokenSpan query) {
  const Syntax& s = syntax();
  const size_t verb = s.is(0, "WITH") ? s.find(s.all(), {"SELECT", "INSERT", "REPLACE", "UPDATE", "DELETE", "VALUES"}) : 0;
  std::string text;
  const auto add = [&](TokenSpan span) {
    for (size_t i = span.first; i < span.last; ++i) {
      const bool may_be_text = s.at(i).starts_with('"') && !s.at(i).contains('`');  // as "name" is if no column has it
      text += may_be_text ? fmt::format("`{}` ", s.name(i)) : fmt::format("{} ", s.at(i));
    }
  };
  add({0, verb});
  text += "SELECT EXISTS ";
  add(query);
  return !Query::prepare(db_, text);
}

/// One that would matter beside a column of TEXT or without a type.
bool VolatileCalls::has_affinity(TokenSpan span) {
  const Syntax& s = syntax();
  span = s.unwrap(span);
  if (s.is(span.last - 2, "COLLATE")) return has_affinity({span.first, span.last - 2});
  if (s.is_call_of(span, {"CAST"})) return !s.is(span.last - 2, "TEXT");
  if (!s.symbol(span.first, "(") || s.skip(span.first) != span.last) return s.is_reference(span);
  if (!s.is(span.first + 1, "SELECT")) return true;
  const auto results = results_of(span.first + 1);
  if (results.empty()) return true;
  TokenSpan result = results.front();
  if (s.is(result.last - 2, "AS")) result.last -= 2;
  if (s.is_reference(result)) return !is_text_column(s, span, schema_, s.name(result.last - 1));
  return s.symbol(result.last - 1, "*") || s.is_name(result.last - 1) || has_affinity(result);
}

/// Those that one side of a comparison consists of: one, or the parts of a row value.
std::vector<TokenSpan> VolatileCalls::columns_in(TokenSpan side) {
  const Syntax& s = syntax();
  side = s.unwrap(side);
  if (side.empty()) return {};
  if (s.is(side.last - 2, "COLLATE")) return columns_in({side.first, side.last - 2});
  if (s.is_reference(side)) return {side};
  std::vector<TokenSpan> columns;
  if (!s.symbol(side.first, "(") || s.skip(side.first) != side.last || s.begins_query(side.first + 1)) return columns;
  for (const TokenSpan part : s.list({side.first + 1, side.last - 1}))
    std::ranges::copy(columns_in(part), std::back_inserter(columns));
  return columns;
}

/// `side` is compared with each of `others`. `seeks`: in a way that a key can serve without SQLite's own check.
std::string VolatileCalls::marks_for(TokenSpan side, const std::vector<TokenSpan>& others, bool seeks) {
  const Syntax& s = syntax();
  const std::vector<TokenSpan> columns = columns_in(side);
  if (columns.empty() || std::ranges::all_of(others, [&](TokenSpan one) { return operand(one) == Operand::stable; })) return {};
  const DmlHead& change = s_.head.dml;
  std::string marks;
  for (const TokenSpan column : columns) {
    // In RETURNING that name may stand for the stage, whose rows SQLite reads itself.
    const bool is_returned = column.first >= change.returning.first && column.first < change.returning.last;
    if (is_returned && s.symbol(column.first + 1, ".") && same_name(s.name(column.first), change.table)) continue;
    for (const TokenSpan other : others) {
      const bool is_list = s.is(other.first - 1, "IN") && !s.begins_query(other.first + 1);
      const int flags =
          (is_list || operand(other) == Operand::no_affinity || !has_affinity(other) ? VolatileMark::no_affinity : 0) |
          (s.references(other).empty() ? 0 : VolatileMark::joins) | (seeks ? 0 : VolatileMark::each_row);
      marks += fmt::format("\"{}\"({}, {}) AND ", internal::volatile_function, s.cut(column), flags);
    }
  }
  return marks;
}

std::string VolatileCalls::marks_for(TokenSpan term) {
  const Syntax& s = syntax();
  if (s.is_call_of(term, {"likely", "unlikely", "likelihood"}) && !s.arguments(term.first).empty()) {
    std::string marks;
    for (const TokenSpan inner : s.conjuncts(s.arguments(term.first).front())) marks += marks_for(inner);
    return marks;
  }
  const size_t op = s.find(term, {"=", "==", "<", "<=", ">", ">=", "<>", "!=", "IS", "IN", "BETWEEN"});
  if (op == term.first || op + 1 >= term.last) return {};
  const TokenSpan left{term.first, op};
  TokenSpan right{op + 1, term.last};
  while (s.is(op, "IS") && s.is_any(right.first, {"NOT", "DISTINCT", "FROM"})) ++right.first;
  if (right.empty()) return {};
  // SQLite checks row values again, unless it has split an equality into one for each part.
  const auto seeks = [&](TokenSpan side) { return !s.symbol(s.unwrap(side).first, "(") || s.is_any(op, {"=", "==", "IS"}); };
  if (s.is(op, "IN")) return marks_for(left, {right}, seeks(left));
  if (!s.is(op, "BETWEEN")) return marks_for(left, {right}, seeks(left)) + marks_for(right, {left}, seeks(right));
  const size_t middle = s.find(right, {"AND"});
  const TokenSpan low{right.first, middle}, high{middle + 1, right.last};
  if (low.empty() || high.empty()) return {};
  return marks_for(left, {low, high}, seeks(left)) + marks_for(low, {left}, false) + marks_for(high, {left}, false);
}

void VolatileCalls::mark_terms(TokenSpan condition, Edits& edits) {
  for (const TokenSpan alternative : syntax().disjuncts(condition)) {
    const std::vector<TokenSpan> terms = syntax().conjuncts(alternative);
    for (const TokenSpan term : terms) {
      if (terms.size() > 1 && syntax().find(term, {"OR"}) < term.last) mark_terms(term, edits);
      else if (std::string marks = marks_for(term); !marks.empty()) edits.insert(s_.tokens[term.first].offset, std::move(marks));
    }
  }
}

void VolatileCalls::mark_comparisons(Edits& edits) {
  std::vector<size_t> conditions;
  for (size_t i = 0; i < s_.tokens.size(); ++i)
    if (s_.is(i, "WHERE") || (s_.is(i, "ON") && !s_.is(i + 1, "CONFLICT"))) conditions.push_back(i + 1);
  if (conditions.empty() || !in({0, s_.tokens.size()})) return;
  for (const size_t first : conditions) mark_terms({first, syntax().condition_end(first)}, edits);
}

std::string with_volatile_marks(sqlite3* db, const Schema& schema, std::string sql) {
  const ParsedStatement s = parse_statement(sql);
  Edits edits{sql};
  VolatileCalls{db, schema, s}.mark_comparisons(edits);
  return edits.empty() ? sql : edits.apply();
}

std::string without_volatile_marks(std::string text) {
  const std::string begin = fmt::format("\"{}\"(", internal::volatile_function);
  constexpr std::string_view end = ") AND ";
  for (size_t at = text.find(begin); at != text.npos && text.find(end, at) != text.npos; at = text.find(begin, at))
    text.erase(at, text.find(end, at) + end.size() - at);
  return text;
}

}  // namespace ddb::sql
