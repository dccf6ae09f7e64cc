#include "sql/tree/statement_writer.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/assert.hpp"

namespace ddb::sql {

namespace {

struct OwnedStatement {
  std::string text;
  ParsedStatement parsed{};
};

bool continues_word(char c) {
  return is_digit(c) || (lower(c) >= 'a' && lower(c) <= 'z') || c == '_' || c == '$' || static_cast<unsigned char>(c) >= 0x80;
}

/// Whether a token that ends in `last` would take in one that begins with `next`, or open a comment with it.
bool would_join(char last, char next) {
  if (last == ' ' || last == '(') return false;
  if (continues_word(last) || last == '.' || last == '?') return continues_word(next) || (lower(last) == 'x' && next == '\'');
  constexpr auto pairs =
      std::to_array<std::string_view>({"--", "/*", "->", "||", "<<", ">>", "<=", ">=", "<>", "==", "''", "\"\"", "``"});
  return std::ranges::any_of(pairs, [&](std::string_view pair) { return pair[0] == last && pair[1] == next; });
}

}  // namespace

StatementPtr parse_owned(std::string text) {
  const auto owned = std::make_shared<OwnedStatement>(std::move(text));
  owned->parsed = parse_statement(owned->text);
  (void)owned->parsed.tree();
  return {owned, &owned->parsed};
}

StatementPtr owned_copy(const ParsedStatement& s) {
  const auto owned = std::make_shared<OwnedStatement>(std::string{s.text}, s);
  owned->parsed.text = owned->text;
  return {owned, &owned->parsed};
}

StatementWriter::StatementWriter(bool makes_tree) : makes_tree_{makes_tree} {
  if (!makes_tree) return;
  constexpr size_t usual_tokens = 32;  // to grow to that from nothing takes as long as to write them
  text_.reserve(4 * usual_tokens);
  tokens_.reserve(usual_tokens);
  orphans_.reserve(usual_tokens / 2);
}

void StatementWriter::separate_from(char next) {
  if (!std::exchange(follows_dot_, false) && !text_.empty() && would_join(text_.back(), next)) text_ += ' ';
}

size_t StatementWriter::token(TokenKind kind, std::string_view text) {
  separate_from(text.front());
  follows_dot_ = text == ".";
  if (makes_tree_) tokens_.push_back({kind, text_.size(), text.size()});
  text_ += text;
  return tokens_.size() - 1;
}

void StatementWriter::copy(const ParsedStatement& s, TokenSpan span, const SyntaxNode* end) {
  const std::string_view written = s.cut(span);
  separate_from(written.front());
  follows_dot_ = s.symbol(span.last - 1, ".");
  const size_t offset = text_.size(), first = tokens_.size();
  text_ += written;
  if (!makes_tree_) return;
  for (size_t i = span.first; i < span.last; ++i)
    tokens_.push_back({s.tokens[i].kind, offset + s.tokens[i].offset - s.tokens[span.first].offset, s.tokens[i].size});
  const auto moved = [&](size_t token) { return token == SyntaxNode::no_token ? token : first + token - span.first; };
  const auto precedes = [&](const SyntaxNode& one) { return one.span.last <= span.first; };
  const std::deque<SyntaxNode>& all = s.tree().nodes();
  for (auto old = std::ranges::partition_point(all, precedes); old != all.end() && &*old != end && old->span.last <= span.last;
       ++old)
    adopt(*old, {moved(old->span.first), moved(old->span.last)}, moved(old->token), old->children.size());
}

void StatementWriter::close(Start start, const SyntaxNode& shape) {
  if (makes_tree_) adopt(shape, {start.token, tokens_.size()}, shape.token, orphans_.size() - start.nodes);
}

void StatementWriter::adopt(const SyntaxNode& shape, TokenSpan span, size_t token, size_t children) {
  DDB_ASSERT(children <= orphans_.size());
  SyntaxNode& node = nodes_.emplace_back(shape.shape());
  node.span = span, node.token = token;
  node.children.assign(orphans_.end() - static_cast<ptrdiff_t>(children), orphans_.end());
  for (; children > 0; --children, orphans_.pop_back()) node.adopt(*orphans_.back());
  if (node.is(NodeKind::query)) node.token = node[node[0].is(NodeKind::with) ? 1 : 0].span.first;
  if (node.kind >= NodeKind::conjunction) node.token = node[0].span.last;
  orphans_.push_back(&node);
}

StatementPtr StatementWriter::statement() && {
  if (!has_tree()) return parse_owned(std::move(text_));
  const auto owned = std::make_shared<OwnedStatement>(std::move(text_));
  ParsedStatement& s = owned->parsed;
  s.text = owned->text, s.tokens = std::move(tokens_), s.tail = owned->text.size();
  s.head = parse_head(s, s.all());
  s.parsed_tree = std::make_shared<const SyntaxTree>(s, std::move(nodes_));
  if (written_statement_observer != nullptr) written_statement_observer(s);
  return {owned, &s};
}

}  // namespace ddb::sql
