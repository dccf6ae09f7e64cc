// What is searched for in a token index, as a tree; and FTS5's query language.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/row/tokenizer.hpp"

namespace ddb::sql {

constexpr size_t query_terms_max = 4096;
constexpr size_t query_nots_max = 256;  // FTS5 recurses for each, on a fiber's stack

struct QueryTerm {
  std::string token;
  bool prefix = false;  // any token that begins so
};

/// Terms that follow each other.
struct QueryPhrase {
  std::vector<QueryTerm> terms;
  bool first = false;  // at the beginning of a column
};

struct TextQuery {
  enum class Kind : uint8_t {
    nothing,  // matches no row
    near,     // the phrases, with at most `distance` tokens between them
    all,
    any,
    but,   // the first child, and none of the others
    some,  // at least `least` of the children
  };
  Kind kind = Kind::nothing;
  std::vector<TextQuery> children{};
  std::vector<QueryPhrase> phrases{};  // none is empty
  int64_t distance = 10;
  std::optional<std::vector<uint32_t>> columns{};  // of near: where the phrases count, ascending; nullopt: everywhere
  size_t least = 1;

  static TextQuery of(QueryTerm term);
  /// a AND b, and so on. A chain of one operator is one node.
  static TextQuery join(Kind kind, TextQuery a, TextQuery b);
  /// Phrases count only in those of their columns that are among these.
  void restrict_to(const std::vector<uint32_t>& allowed);
};

/// `columns`: the table's names. Errors: too_long, beyond the limits above; failed, if it is no query, for which FTS5 has better words
/// (FT5).
Result<TextQuery> parse_text_query(std::string_view text, std::span<const std::string> columns, Tokenizer& tokenizer);

}  // namespace ddb::sql
