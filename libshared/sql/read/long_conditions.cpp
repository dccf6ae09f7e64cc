#include "sql/read/long_conditions.hpp"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "sql/condition/syntax.hpp"

namespace ddb::sql {

namespace {

constexpr size_t terms_max = 32;  // in a row: fewer are left as they are

class Balancer {
 public:
  Balancer(const ParsedStatement& s, Edits& edits) : s_{s.text}, edits_{edits} {}

  void run() {
    for (size_t i = 0; i < s_.tokens.size(); ++i) {
      const bool begins = s_.is(i, "WHERE") || s_.is(i, "ON") || s_.is(i, "HAVING") || s_.is(i, "WHEN") || s_.symbol(i, "(");
      if (begins) balance({i + 1, s_.condition_end(i + 1)}, "OR");
    }
  }

 private:
  void balance(TokenSpan span, std::string_view word) {
    std::vector<TokenSpan> terms;
    size_t first = span.first;
    bool between = false;
    for (size_t i = span.first; i < span.last; i = s_.skip(i)) {
      between |= s_.is(i, "BETWEEN");
      if (!s_.is(i, word) || (word == "AND" && std::exchange(between, false))) continue;
      terms.push_back({first, i});
      first = i + 1;
    }
    terms.push_back({first, span.last});
    if (std::ranges::any_of(terms, &TokenSpan::empty)) return;  // SQLite says what is wrong
    if (terms.size() > terms_max) group(terms);
    if (word == "OR") {
      for (const TokenSpan& term : terms) balance(term, "AND");
    }
  }

  void group(std::span<const TokenSpan> terms) {
    if (terms.size() <= terms_max) return;
    const size_t half = terms.size() / 2;
    for (const auto part : {terms.first(half), terms.subspan(half)}) {
      edits_.insert(s_.tokens[part.front().first].offset, "(");
      edits_.insert(s_.tokens[part.back().last - 1].end(), ")");
      group(part);
    }
  }

  const Syntax s_;
  Edits& edits_;
};

}  // namespace

void balance_conditions(const ParsedStatement& s, Edits& edits) {
  size_t words = 0;
  for (size_t i = 0; i < s.tokens.size(); ++i) words += s.is(i, "AND") || s.is(i, "OR") ? 1 : 0;
  if (words >= terms_max) Balancer{s, edits}.run();
}

}  // namespace ddb::sql
