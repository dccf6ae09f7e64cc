#include "sql/parse/assignments.hpp"

#include <algorithm>

namespace ddb::sql {

namespace {

/// A value of several columns may have any number of parentheses.
void split_row_value(const ParsedStatement& s, SetTerm& term) {
  TokenSpan row = term.value;
  while (s.symbol(row.first + 1, "(") && skip_parentheses(s, row.first + 1, row.last) == row.last - 1)
    row = {row.first + 1, row.last - 1};
  if (s.is_any(row.first + 1, {"SELECT", "WITH", "VALUES"})) term.query = row;
  else term.parts = split_row(s, {row.first + 1, row.last - 1});
}

}  // namespace

std::vector<SetTerm> set_terms(const ParsedStatement& s, TokenSpan set) {
  std::vector<SetTerm> terms;
  for (const TokenSpan span : split_row(s, set)) {
    const size_t equals = s.symbol(span.first, "(") ? skip_parentheses(s, span.first, span.last) : span.first + 1;
    SetTerm term{.value = {equals + 1, span.last}};
    if (term.value.empty() || !s.is_any(equals, {"=", "=="})) continue;
    for (size_t i = span.first; i < equals; ++i)
      if (s.is_name(i)) term.columns.push_back(s.name(i));
    if (term.columns.size() > 1) split_row_value(s, term);
    else term.parts = {term.value};
    const bool has_parts = term.parts.size() == term.columns.size() && std::ranges::none_of(term.parts, &TokenSpan::empty);
    if (has_parts || !term.query.empty()) terms.push_back(std::move(term));
  }
  return terms;
}

std::vector<UpsertClause> upsert_clauses(const ParsedStatement& s, const DmlHead& change) {
  std::vector<UpsertClause> clauses;
  for (TokenSpan rest = change.upsert; !rest.empty(); rest.first = clauses.back().last) {
    const TokenSpan own{rest.first + 2, find_word(s, {rest.first + 1, rest.last}, "ON")};
    const size_t action = std::min(find_word(s, own, "NOTHING"), find_word(s, own, "UPDATE"));
    const size_t where = find_word(s, {action, own.last}, "WHERE");
    clauses.push_back({{own.first, action - 1}, action, {action + 2, where}, {where + 1, own.last}, own.last});
    if (!s.symbol(own.first, "(")) continue;
    const size_t behind = skip_parentheses(s, own.first, action);
    clauses.back().key_terms = {own.first + 1, behind - 1};
    clauses.back().key_where = {behind + 1, action - 1};
  }
  return clauses;
}

std::vector<TokenSpan> set_lists(const ParsedStatement& s, const DmlHead& change) {
  std::vector<TokenSpan> lists{change.set};
  for (const UpsertClause& clause : upsert_clauses(s, change)) lists.push_back(clause.set);
  std::erase_if(lists, [](TokenSpan list) { return list.empty(); });
  return lists;
}

}  // namespace ddb::sql
