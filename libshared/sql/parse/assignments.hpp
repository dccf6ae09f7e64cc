// The terms of SET, and the clauses of an upsert. A change cannot run without them, so like its head they need no tree.
#pragma once

#include <string>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// `a = 1`, `(a, b) = (1, 2)` or `(a, b) = (SELECT ...)`.
struct SetTerm {
  std::vector<std::string> columns = {};  // unquoted; at least one
  TokenSpan value = {};                   // all after the equals sign
  std::vector<TokenSpan> parts = {};      // one for each column, or none if `query` has them
  TokenSpan query = {};                   // a subquery of several columns, in one pair of parentheses
};

/// Leaves out terms that are malformed. SQLite refuses such a statement.
std::vector<SetTerm> set_terms(const ParsedStatement& s, TokenSpan set);

/// ON CONFLICT [key] DO NOTHING, or DO UPDATE SET ... [WHERE ...]. The spans lack their keywords, and are empty for parts that it lacks.
struct UpsertClause {
  TokenSpan key = {};
  size_t action = 0;  // the token NOTHING or UPDATE
  TokenSpan set = {};
  TokenSpan where = {};
  size_t last = 0;  // the token after the clause
  // The parts of `key`.
  TokenSpan key_terms = {};  // within the parentheses
  TokenSpan key_where = {};
};

std::vector<UpsertClause> upsert_clauses(const ParsedStatement& s, const DmlHead& change);

/// What follows each SET of a change: one span for an UPDATE, and one for each DO UPDATE.
std::vector<TokenSpan> set_lists(const ParsedStatement& s, const DmlHead& change);

}  // namespace ddb::sql
