// The text of a statement beside its tree. The grammar gives a node the offset of one of its tokens; this tells where it begins and ends.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/scan.hpp"
#include "pg/parse/tree.hpp"

namespace ddb::pg {

/// Bytes [begin, end) of a statement.
struct Extent {
  size_t begin = 0;
  size_t end = 0;

  bool empty() const { return begin >= end; }
};

/// The lowest and the highest offset of a node and those below it; npos and zero if none has one.
Extent offsets_within(const Node& node);

/// It refers to the statement. Arguments and results are offsets, unless they are called tokens.
class SourceText {
 public:
  explicit SourceText(std::string_view statement) : statement_{statement}, tokens_{scan(statement)} {}

  std::string_view statement() const { return statement_; }
  std::string text(Extent part) const { return std::string{statement_.substr(part.begin, part.end - part.begin)}; }
  /// From the first to the last token within the part.
  std::string_view trimmed_text(Extent part) const { return tokens_.cut(token_at(part.begin), token_at(part.end)); }
  /// Behind the last token, without a semicolon.
  size_t end() const;

  /// Where an expression that follows a keyword begins, with its parentheses.
  size_t begin_of(const Node& expression) const;
  /// An expression that the grammar wants in parentheses, without these.
  Extent enclosed(const Node& expression) const { return list_at(begin_of(expression)).at(0); }
  /// What commas separate, from `offset` to the closing parenthesis or the end of the statement.
  std::vector<Extent> items(size_t offset) const;
  /// The same within the first parentheses at or behind `offset`.
  std::vector<Extent> list_at(size_t offset) const;
  /// Behind these parentheses.
  size_t behind_list(size_t offset) const;
  /// Where the item of a list ends that `offset` is in.
  size_t item_end(size_t offset) const;
  /// Behind the name, with its qualifiers, that begins at `offset`.
  size_t behind_name(size_t offset) const { return tokens_[last_of_name(token_at(offset))].end(); }
  /// The last token of a.b.c or a.*, given the first.
  size_t last_of_name(size_t token) const;
  /// The last token of a query's result and its alias, given the first.
  size_t last_of_result(size_t token) const;
  /// The values of the arguments of a FuncCall that begins at `offset`; none if it has a syntax of its own.
  std::vector<Extent> arguments(const Node& call, size_t offset) const;
  /// The tokens of the fields and subscripts in (a).b[1].c. `operand`: offsets_within() of a. `depth`: 1 for c of ((a).b).c.
  std::vector<size_t> indirection(Extent operand, size_t depth) const;
  /// The whole of an IntoClause in a SELECT.
  Extent into_clause(const Node& into) const;
  /// The signed digits of a sequence's option, because the tree of libpg_query 15 has no integers below 1.
  std::string option_number(const Node& option) const;

  /// True if the part has ::, which SQLite's lexer refuses.
  bool has_cast(Extent part) const;
  /// The outermost parentheses within the part.
  std::vector<Extent> parentheses_in(Extent part) const;

  const Tokens& tokens() const { return tokens_; }
  size_t token_at(size_t offset) const { return tokens_.index_at(offset); }
  std::string_view at(size_t token) const { return tokens_.text(token); }
  /// What a token stands for as a name.
  std::string name_at(size_t token) const;

 private:
  std::string_view statement_;
  Tokens tokens_;
};

/// Where the token begins that is `count` tokens behind the one at or behind `offset`.
size_t token_behind(std::string_view statement, size_t offset, size_t count = 1);
/// Behind the words of a TypeName: timestamp(3) with time zone[].
size_t behind_type(std::string_view statement, const Node& type);
/// Returns a, b and c of a.b.c; none if the text is more than that.
std::vector<std::string> dotted_names(std::string_view text);

}  // namespace ddb::pg
