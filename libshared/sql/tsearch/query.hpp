// tsquery: lexemes joined by operators (PostgreSQL 15 documentation, sections 8.11.2 and 12.3.2). SQL stores it as its text().
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/tsearch/config.hpp"
#include "sql/tsearch/vector.hpp"

namespace ddb::sql::tsearch {

/// By how tightly they bind: | & <-> ! and a lexeme.
enum class Op : uint8_t { either, both, phrase, negation, lexeme };

constexpr int distance_max = 16'384;
constexpr size_t nodes_max = 32'767;

struct Node {
  Op op = Op::lexeme;
  std::string lexeme = {};
  bool prefix = false;  // of a lexeme: all that begin with it match
  uint8_t weights = 0;  // of a lexeme: one bit for each Weight that matches; zero: all
  int distance = 1;     // of a phrase: the right operand stands so many positions behind the left one

  bool takes(Weight weight) const { return weights == 0 || (weights >> weight & 1) != 0; }
};

struct Query {
  /// Operands stand before their operator, so nothing needs recursion, however deep a query is. Empty: it matches nothing.
  std::vector<Node> nodes;

  /// 'a':* & !b
  static Result<Query> parse(std::string_view text);
  /// to_tsquery(): the same, but each operand is a text that the configuration makes lexemes of.
  static Result<Query> of_operators(const Config& config, std::string_view text);
  /// plainto_tsquery() with Op::both, phraseto_tsquery() with Op::phrase.
  static Result<Query> of_words(const Config& config, std::string_view text, Op joined_by);
  /// websearch_to_tsquery(): words, "phrases", or, and -word. No text is a syntax error.
  static Result<Query> of_web_search(const Config& config, std::string_view text);

  std::string text() const;

  /// With a binary operator. An empty query leaves the other as it is. Errors: too_long, above nodes_max; failed, for a distance.
  Result<Query> joined(Op op, const Query& right, int64_t distance = 1) const;
  Result<Query> negated() const;
};

std::unexpected<Error> query_too_large();
std::unexpected<Error> bad_distance();

}  // namespace ddb::sql::tsearch
