// Queries from text: tsquery's own syntax, and that of web searches.
#include <algorithm>
#include <optional>

#include "sql/tsearch/letters.hpp"
#include "sql/tsearch/query.hpp"

namespace ddb::sql::tsearch {

namespace {

constexpr std::string_view operator_letters = "!&|()<";

/// Takes operands and operators in the order of the text (the shunting-yard algorithm), and leaves out stop words.
class QueryBuilder {
 public:
  void lexeme(Node node) {
    operands_.push_back({.present = true});
    push(std::move(node));
  }

  /// One operand: the lexemes of a text, each with the flags of `like`.
  Result<void> words(const Config& config, std::string_view text, const Node& like, Op joined_by) {
    std::optional<int> previous;
    const auto read = read_words(config, text, [&](Word& word) -> Result<void> {
      if (word.lexeme.empty()) return {};
      lexeme({.lexeme = std::move(word.lexeme), .prefix = like.prefix, .weights = like.weights});
      if (previous) apply({.op = joined_by, .distance = word.position - *previous});
      previous = word.position;
      return is_full() ? query_too_large() : Result<void>{};
    });
    if (!previous) stop_word();
    return read;
  }

  void stop_word() { operands_.emplace_back(); }
  void negation() { waiting_.emplace_back(Node{.op = Op::negation}); }
  void binary(Op op, int distance = 1) {
    apply_down_to(op);
    waiting_.emplace_back(Node{.op = op, .distance = distance});
  }
  void open() { waiting_.emplace_back(); }
  /// False: no parenthesis is open.
  bool close() {
    apply_down_to(Op::either);
    if (waiting_.empty()) return false;
    waiting_.pop_back();
    return true;
  }

  bool is_full() const { return nodes_.size() > nodes_max || waiting_.size() > nodes_max; }
  /// Behind the last operand, with all parentheses closed.
  Result<Query> finish() {
    apply_down_to(Op::either);
    if (is_full()) return query_too_large();
    return Query{std::move(nodes_)};
  }

 private:
  /// A stop word in a phrase takes up a position: it lengthens the distance to the lexeme that comes next.
  struct Operand {
    bool present = false;  // it has more than stop words
    int gap_before = 0;    // the positions that stop words at its beginning take
    int gap_behind = 0;    // the same at its end; without lexemes, both are its width
  };

  void push(Node node) { nodes_.push_back(std::move(node)); }

  void apply_down_to(Op weakest) {
    for (; !waiting_.empty(); waiting_.pop_back()) {
      const std::optional<Node>& top = waiting_.back();
      if (!top || top->op < weakest) return;
      apply(*top);
    }
  }

  void apply(Node node) {
    const Operand right = operands_.back();
    if (node.op == Op::negation) return right.present ? push(std::move(node)) : void();
    operands_.pop_back();
    Operand& left = operands_.back();
    const bool phrase = node.op == Op::phrase;
    const int between = std::min(left.gap_behind + node.distance + right.gap_before, distance_max);
    if (left.present && right.present) {
      node.distance = phrase ? between : 1;
      push(std::move(node));
      left = phrase ? Operand{true, left.gap_before, right.gap_behind} : Operand{.present = true};
    } else if (left.present) {
      if (phrase) left.gap_behind = between;
    } else if (right.present) {
      left = {true, phrase ? between : right.gap_before, right.gap_behind};
    } else {
      left.gap_before = left.gap_behind = phrase ? between : std::max(left.gap_before, right.gap_before);
    }
  }

  std::vector<Node> nodes_;
  std::vector<Operand> operands_;
  std::vector<std::optional<Node>> waiting_;  // operators; nullopt: an open parenthesis
};

class QueryParser {
 public:
  /// Without a configuration, operands are lexemes already.
  QueryParser(std::string_view text, std::optional<Config> config) : text_{text}, config_{config} {}

  Result<Query> parse() {
    if (!skip_white()) return Query{};
    for (;;) {
      if (auto read = operand(); !read) return std::unexpected(read.error());
      while (accept(")"))
        if (!builder_.close()) return wrong("syntax error");
      if (!skip_white()) return builder_.close() ? wrong("syntax error") : builder_.finish();
      if (auto read = binary_operator(); !read) return std::unexpected(read.error());
    }
  }

 private:
  /// False: the text has ended.
  bool skip_white() {
    at_ = skip(text_, at_, is_white);
    return at_ < text_.size();
  }
  bool accept(std::string_view symbol) {
    const bool found = skip_white() && text_.substr(at_).starts_with(symbol);
    at_ += found ? symbol.size() : 0;
    return found;
  }
  std::unexpected<Error> wrong(std::string_view what) const {
    return fail(SqlState::syntax_error, std::string{what} + " in tsquery: \"" + std::string{text_} + "\"");
  }

  Result<void> operand() {
    while (!builder_.is_full()) {
      if (accept("!")) builder_.negation();
      else if (accept("(")) builder_.open();
      else break;
    }
    if (builder_.is_full()) return query_too_large();
    if (!skip_white()) return wrong("no operand");
    if (text_[at_] == ':' || operator_letters.contains(text_[at_])) return wrong("syntax error");
    auto lexeme = take_lexeme(text_, at_, ":!&|()<");
    if (!lexeme) return wrong("syntax error");
    Node node = flags();
    if (config_) return builder_.words(*config_, *lexeme, node, Op::phrase);
    if (lexeme->size() > lexeme_bytes_max) return fail(Code::too_long, "word is too long in tsquery (max 2046 bytes)");
    node.lexeme = *std::move(lexeme);
    builder_.lexeme(std::move(node));
    return {};
  }

  /// :*AB
  Node flags() {
    Node out;
    if (!text_.substr(at_).starts_with(':')) return out;
    for (++at_; at_ < text_.size(); ++at_) {
      if (const auto weight = weight_named(text_[at_])) out.weights |= 1U << *weight;
      else if (text_[at_] == '*') out.prefix = true;
      else break;
    }
    return out;
  }

  Result<void> binary_operator() {
    if (accept("&")) builder_.binary(Op::both);
    else if (accept("|")) builder_.binary(Op::either);
    else if (accept("<->")) builder_.binary(Op::phrase);
    else return phrase_with_distance();
    return {};
  }

  /// <2>
  Result<void> phrase_with_distance() {
    const size_t end = accept("<") ? skip(text_, at_, is_ascii_digit) : at_;
    if (end == at_) return wrong("syntax error");
    int distance = 0;
    for (; at_ < end; ++at_) distance = std::min(distance * 10 + (text_[at_] - '0'), distance_max + 1);
    if (distance > distance_max) return bad_distance();
    if (!text_.substr(at_++).starts_with('>')) return wrong("syntax error");
    builder_.binary(Op::phrase, distance);
    return {};
  }

  std::string_view text_;
  std::optional<Config> config_;
  size_t at_ = 0;
  QueryBuilder builder_;
};

/// In web searches, tsquery's operators separate words and mean nothing else.
bool separates(char32_t c) { return is_white(c) || (c < 0x80 && operator_letters.contains(static_cast<char>(c))); }

/// The word "or", with something behind it.
bool is_or(std::string_view text) {
  const Character after = character_at(text, 2);
  if (after.size == 0 || lower_case(text.substr(0, 2)) != "or") return false;
  if (is_alphanumeric(after.code) || after.code == '-' || after.code == '_') return false;
  return skip(text, 2 + after.size, is_white) < text.size();
}

/// A word, or a phrase within its quotes; `at` moves behind it.
std::string_view take_web_operand(std::string_view text, size_t& at) {
  const bool quoted = text[at] == '"';
  const size_t begin = quoted ? at + 1 : at;
  const size_t end =
      quoted ? std::min(text.find('"', begin), text.size())
             : skip(text, at + character_at(text, at).size, [](char32_t c) { return !separates(c) && c != '"' && c != ':'; });
  at = std::min(quoted ? end + 1 : end, text.size());
  return text.substr(begin, end - begin);
}

}  // namespace

Result<Query> Query::parse(std::string_view text) { return QueryParser{text, std::nullopt}.parse(); }

Result<Query> Query::of_operators(const Config& config, std::string_view text) { return QueryParser{text, config}.parse(); }

Result<Query> Query::of_words(const Config& config, std::string_view text, Op joined_by) {
  QueryBuilder builder;
  if (auto read = builder.words(config, text, {}, joined_by); !read) return std::unexpected(read.error());
  return builder.finish();
}

Result<Query> Query::of_web_search(const Config& config, std::string_view text) {
  QueryBuilder builder;
  for (size_t at = skip(text, 0, separates); !builder.is_full(); at = skip(text, at, separates)) {
    if (at == text.size()) {
      builder.stop_word();  // for the operand that is missing
      break;
    }
    if (text[at] == '-') {
      builder.negation();
      ++at;
      continue;
    }
    if (auto read = builder.words(config, take_web_operand(text, at), {}, Op::phrase); !read)
      return std::unexpected(read.error());
    at = skip(text, at, separates);
    if (at == text.size()) break;
    const bool either = is_or(text.substr(at));
    builder.binary(either ? Op::either : Op::both);
    at += either ? 2 : 0;
  }
  return builder.is_full() ? query_too_large() : builder.finish();
}

}  // namespace ddb::sql::tsearch
