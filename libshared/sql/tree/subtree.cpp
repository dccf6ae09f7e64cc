#include "sql/tree/subtree.hpp"

#include <algorithm>
#include <deque>

#include "base/assert.hpp"

namespace ddb::sql {

struct Subtree::Built {
  SyntaxNode shape;
  std::vector<Piece> pieces;
};

namespace {

struct OwnedStatement {
  std::string text;
  ParsedStatement parsed{};
};

/// The node without its place in a statement.
SyntaxNode shape_of(const SyntaxNode& node) {
  return {.kind = node.kind,
          .loosest = node.loosest,
          .keeps_left = node.keeps_left,
          .keeps_right = node.keeps_right,
          .is_natural = node.is_natural,
          .is_cross = node.is_cross};
}

/// True of a character that never joins its neighbour in one token.
bool separates_tokens(char c) { return std::string_view{" \t\n(),"}.contains(c); }

}  // namespace

Subtree::Subtree(const SyntaxNode& shape, std::vector<Piece> pieces) {
  DDB_ASSERT(!pieces.empty());
  auto built = std::make_shared<Built>(shape_of(shape), std::move(pieces));
  for (const Piece& piece : built->pieces)
    if (piece.child && shape.kind >= NodeKind::unary)
      built->shape.loosest = std::min(built->shape.loosest, piece.child->loosest());
  node_ = &built->shape;
  built_ = std::move(built);
}

/// Writes the text, the tokens and the nodes of a subtree in one walk. As in the parser, a node adopts its children from a stack.
class SubtreeLayout {
 public:
  /// `hole`: a new node whose offsets are noted; may be nullptr.
  explicit SubtreeLayout(bool makes_tree, const Subtree* hole = nullptr) : makes_tree_{makes_tree}, hole_{hole} {}

  void add(const Subtree& subtree) {
    if (subtree.built_ == nullptr) return copy(*subtree.statement_, *subtree.node_);
    if (hole_ != nullptr && subtree.built_ == hole_->built_) return holes_.push_back(text_.size());
    SyntaxNode node = subtree.built_->shape;
    node.span.first = tokens_.size();
    size_t children = 0;
    for (const Subtree::Piece& piece : subtree.built_->pieces) {
      if (&piece != &subtree.built_->pieces.front()) text_ += piece.gap;
      if (piece.is_named_token) node.token = tokens_.size();
      if (piece.child) add(*piece.child), ++children;
      else add_token(piece.kind, piece.text);
    }
    node.span.last = tokens_.size();
    if (makes_tree_) adopt(std::move(node), children);
  }

  void add_token(TokenKind kind, std::string_view text) {
    const bool is_dot = text == ".";  // it stands only between names
    if (!std::exchange(follows_dot_, is_dot) && !is_dot) separate_from(text.front());
    if (makes_tree_) tokens_.push_back({kind, text_.size(), text.size()});
    text_ += text;
  }

  StatementPtr statement() && {
    const auto owned = std::make_shared<OwnedStatement>(std::move(text_));
    ParsedStatement& s = owned->parsed;
    s = {.text = owned->text, .tokens = std::move(tokens_), .tail = owned->text.size(), .head = {}};
    s.head = parse_head(s, s.all());
    s.parsed_tree = std::make_shared<const SyntaxTree>(s, std::move(nodes_));
    return {owned, &s};
  }

  std::string text() && { return std::move(text_); }
  const std::vector<size_t>& holes() const { return holes_; }

 private:
  /// A new operand may stand where the old one needed no space, as in NOT(a) or 1-(-2).
  void separate_from(char next) {
    if (!text_.empty() && !separates_tokens(text_.back()) && !separates_tokens(next)) text_ += ' ';
  }

  void copy(const ParsedStatement& s, const SyntaxNode& root) {
    const std::string_view written = s.cut(root.span);
    separate_from(written.front());
    const size_t offset = text_.size(), first = tokens_.size();
    text_ += written;
    if (!makes_tree_) return;
    for (size_t i = root.span.first; i < root.span.last; ++i)
      tokens_.push_back({s.tokens[i].kind, offset + s.tokens[i].offset - s.tokens[root.span.first].offset, s.tokens[i].size});
    const auto moved = [&](size_t token) { return token == SyntaxNode::no_token ? token : first + token - root.span.first; };
    const auto precedes = [&](const SyntaxNode& one) { return one.span.last <= root.span.first; };
    for (auto old = std::ranges::partition_point(s.tree().nodes(), precedes);; ++old) {
      SyntaxNode node = shape_of(*old);
      node.span = {moved(old->span.first), moved(old->span.last)};
      node.token = moved(old->token);
      adopt(std::move(node), old->children.size());
      if (&*old == &root) return;
    }
  }

  void adopt(SyntaxNode made, size_t children) {
    DDB_ASSERT(children <= orphans_.size());
    SyntaxNode& node = nodes_.emplace_back(std::move(made));
    node.children.assign(orphans_.end() - static_cast<ptrdiff_t>(children), orphans_.end());
    for (; children > 0; --children, orphans_.pop_back()) orphans_.back()->parent = &node;
    if (node.is(NodeKind::query)) node.token = node[node[0].is(NodeKind::with) ? 1 : 0].span.first;
    orphans_.push_back(&node);
  }

  const bool makes_tree_;
  const Subtree* const hole_;
  std::string text_;
  std::vector<Token> tokens_;
  std::deque<SyntaxNode> nodes_;
  std::vector<SyntaxNode*> orphans_;  // nodes without a parent yet
  std::vector<size_t> holes_;
  bool follows_dot_ = false;
};

StatementPtr parse_owned(std::string text) {
  const auto owned = std::make_shared<OwnedStatement>(std::move(text));
  owned->parsed = parse_statement(owned->text);
  (void)owned->parsed.tree();
  return {owned, &owned->parsed};
}

StatementPtr lay_out(const Subtree& root, const ParsedStatement* explained) {
  SubtreeLayout layout{true};
  for (size_t i = 0; explained != nullptr && i < explained->head.explained; ++i)
    layout.add_token(TokenKind::word, explained->at(i));
  layout.add(root);
  return std::move(layout).statement();
}

std::string print(const Subtree& subtree) {
  SubtreeLayout layout{false};
  layout.add(subtree);
  return std::move(layout).text();
}

std::optional<std::pair<std::string, std::string>> print_around(const Subtree& subtree, const Subtree& hole) {
  SubtreeLayout layout{false, &hole};
  layout.add(subtree);
  if (layout.holes().size() != 1) return std::nullopt;
  const size_t at = layout.holes().front();
  const std::string text = std::move(layout).text();
  return std::pair{text.substr(0, at) + " ", " " + text.substr(at)};
}

}  // namespace ddb::sql
