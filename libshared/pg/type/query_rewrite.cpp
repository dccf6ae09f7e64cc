#include "pg/type/query_rewrite.hpp"

#include <algorithm>
#include <compare>
#include <optional>
#include <tuple>
#include <utility>

#include "sql/parse/long_call.hpp"
#include "sql/tsearch/trigrams.hpp"

namespace ddb::pg {

namespace query_rewrite {
namespace {

using sql::tsearch::Op;
using sql::tsearch::Query;

struct Term {
  sql::tsearch::Node node;
  std::vector<Term> operands = {};  // from right to left
  size_t depth = 0;
  bool is_new = false;  // a substitute, in which nothing is replaced

  bool commutes() const { return node.op == Op::both || node.op == Op::either; }
};

/// Results show their lexemes in its descending order.
int32_t checksum(std::string_view lexeme) { return static_cast<int32_t>(sql::tsearch::legacy_checksum(lexeme)); }

std::strong_ordering compare(const Term& a, const Term& b) {
  sql::spend();
  const auto key = [](const Term& one) {
    return std::tuple{one.node.op != Op::phrase, one.node.op, -std::ssize(one.operands), ~checksum(one.node.lexeme)};
  };
  auto order = key(a) <=> key(b);
  for (size_t i = 0; order == 0 && i < a.operands.size(); ++i) order = compare(a.operands[i], b.operands[i]);
  return order != 0 ? order : a.node.op == Op::phrase ? b.node.distance <=> a.node.distance : a.node.lexeme <=> b.node.lexeme;
}

bool precedes(const Term& a, const Term& b) { return compare(a, b) < 0; }

void sort_operands(Term& term) {
  for (Term& operand : term.operands) sort_operands(operand);
  if (term.commutes()) std::ranges::sort(term.operands, precedes);
}

/// `flattens`: a & b & c becomes one term. nullopt: the query is empty or too deep.
std::optional<Term> term_of(const Query& query, bool flattens) {
  constexpr size_t depth_max = 100;
  std::vector<Term> stack;
  for (const sql::tsearch::Node& node : query.nodes) {
    Term term{node};
    for (int left = node.op == Op::lexeme ? 0 : node.op == Op::negation ? 1 : 2; left > 0; --left, stack.pop_back()) {
      Term& operand = stack.back();
      sql::spend(operand.operands.size());
      const bool merges = flattens && term.commutes() && operand.node.op == node.op;
      term.depth = std::max(term.depth, operand.depth + (merges ? 0 : 1));
      if (merges) std::ranges::move(operand.operands, std::back_inserter(term.operands));
      else term.operands.push_back(std::move(operand));
    }
    if (term.depth > depth_max) return std::nullopt;
    stack.push_back(std::move(term));
  }
  return stack.empty() ? std::nullopt : std::optional{std::move(stack.back())};
}

/// nullopt: nothing is left.
std::optional<Term> replaced(Term term, const Term& target, const std::optional<Term>& substitute) {
  if (term.is_new) return term;
  if (compare(term, target) == 0) return substitute;
  if (term.commutes() && term.node.op == target.node.op && std::ranges::includes(term.operands, target.operands, precedes)) {
    for (const Term& gone : target.operands) term.operands.erase(std::ranges::lower_bound(term.operands, gone, precedes));
    if (substitute) term.operands.push_back(*substitute);
    sort_operands(term);
  }
  if (term.node.op == Op::lexeme) return term;
  for (Term& operand : std::exchange(term.operands, {}))
    if (auto kept = replaced(std::move(operand), target, substitute)) term.operands.push_back(*std::move(kept));
  if (term.operands.empty()) return std::nullopt;
  return std::move(term.operands.size() == 1 && term.node.op != Op::negation ? term.operands.front() : term);
}

/// PostgreSQL joins the first two operands, and then the others from the last.
void append_nodes(Query& out, const Term& term) {
  const size_t count = term.operands.size();
  for (size_t i = 2; i < count; ++i) append_nodes(out, term.operands[i]);
  for (size_t i = std::min<size_t>(count, 2); i > 0; --i) append_nodes(out, term.operands[i - 1]);
  out.nodes.insert(out.nodes.end(), std::max<size_t>(count, 2) - 1, term.node);
}

}  // namespace
}  // namespace query_rewrite

SqlResult<sql::tsearch::Query> rewritten_query(const sql::tsearch::Query& query, const sql::tsearch::Query& target,
                                               const sql::tsearch::Query& substitute) {
  if (query.nodes.empty() || target.nodes.empty()) return query;
  auto whole = query_rewrite::term_of(query, true), from = query_rewrite::term_of(target, true),
       to = query_rewrite::term_of(substitute, false);
  if (!whole || !from || (!to && !substitute.nodes.empty()) ||
      query.nodes.size() * substitute.nodes.size() > sql::tsearch::nodes_max)
    return refuse("54001", "tsquery is too complex for ts_rewrite()");
  sort_operands(*whole), sort_operands(*from);
  if (to) to->is_new = true;
  sql::tsearch::Query out;
  if (const auto result = replaced(*std::move(whole), *from, to)) append_nodes(out, *result);
  return out;
}

sql::tsearch::Query indexable_part(const sql::tsearch::Query& query) {
  using sql::tsearch::Op;
  sql::tsearch::Query out;
  std::vector<size_t> starts;  // of the operands that wait for their operator, within `out`
  for (const sql::tsearch::Node& node : query.nodes) {
    bool is_kept = node.op == Op::lexeme;
    if (is_kept) {
      starts.push_back(out.nodes.size());
    } else if (node.op != Op::negation) {
      const size_t right = starts.back();
      starts.pop_back();
      is_kept = starts.back() < right && right < out.nodes.size();
    }
    if (is_kept) out.nodes.push_back(node);
    else if (node.op == Op::negation || node.op == Op::either) out.nodes.resize(starts.back());
  }
  return out;
}

}  // namespace ddb::pg
