#include "sql/tree/subtree.hpp"

#include <algorithm>
#include <iterator>

#include "base/assert.hpp"

namespace ddb::sql {

struct Subtree::Built {
  Built(const SyntaxNode& node, std::vector<Piece> all) : shape{node.shape()}, pieces{std::move(all)}, loosest{node.loosest} {
    DDB_ASSERT(!pieces.empty());
    for (const Piece& piece : pieces) {
      size += piece.child ? piece.child->size() : std::max<size_t>(piece.written.last - piece.written.first, 1);
      if (piece.child && node.kind >= NodeKind::unary) loosest = std::min(loosest, piece.child->loosest());
    }
  }
  Built(const SyntaxNode& node, std::function<Subtree()> maker)
      : shape{node.shape()}, make{std::move(maker)}, loosest{node.loosest}, size{node.span.last - node.span.first} {}

  SyntaxNode shape;
  std::vector<Piece> pieces;
  std::function<Subtree()> make;  // in place of the pieces
  Precedence loosest;
  size_t size = 0;
};

Subtree::Subtree(const SyntaxNode& shape, std::vector<Piece> pieces)
    : built_{std::make_shared<const Built>(shape, std::move(pieces))}, node_{&built_->shape} {}

Subtree::Subtree(const ParsedStatement& s, const SyntaxNode& node, std::vector<Piece> pieces)
    : statement_{&s}, built_{std::make_shared<const Built>(node, std::move(pieces))}, node_{&node} {}

Subtree::Subtree(std::shared_ptr<const Built> built) : built_{std::move(built)}, node_{&built_->shape} {}

Subtree Subtree::deferred(const SyntaxNode& node, std::function<Subtree()> make) {
  return Subtree{std::make_shared<const Built>(node, std::move(make))};
}

Precedence Subtree::loosest() const { return built_ ? built_->loosest : node_->loosest; }

size_t Subtree::size() const { return built_ ? built_->size : node_->span.last - node_->span.first; }

std::vector<Subtree> Subtree::children() const {
  if (built_ && built_->make) return built_->make().children();
  std::vector<Subtree> all;
  auto old = node_->children.begin();
  const auto add_within = [&](TokenSpan span) {
    for (; old != node_->children.end() && (*old)->span.last <= span.last; ++old)
      if ((*old)->span.first >= span.first) all.emplace_back(*statement_, **old);
  };
  if (!built_) return add_within(node_->span), all;
  for (const Piece& piece : built_->pieces) {
    if (piece.child) all.push_back(*piece.child);
    else if (piece.text.empty()) add_within(piece.written);
  }
  return all;
}

Subtree Subtree::with_first(Piece piece) const {
  if (built_ && built_->make) return built_->make().with_first(std::move(piece));
  std::vector<Piece> pieces = built_ ? built_->pieces : std::vector<Piece>{{.written = node_->span}};
  pieces.front().gap = " ";
  pieces.insert(pieces.begin(), std::move(piece));
  return statement_ != nullptr ? Subtree{*statement_, *node_, std::move(pieces)} : Subtree{*node_, std::move(pieces)};
}

/// Gives a subtree to a writer, and notes where some of its parts get to.
class SubtreeLayout {
 public:
  /// Bytes of the text, and where they stood in the traced statement.
  struct Run {
    size_t end, size, written;
    bool is_respelled;
  };

  explicit SubtreeLayout(bool makes_tree) : out{makes_tree} {}

  void add_statement(const Subtree& root, const ParsedStatement* around) {
    if (around != nullptr && around->head.explained > 0) {
      out.copy(*around, {0, around->head.explained}, nullptr);
      out.gap(" ");
    }
    add(root);
    // SQLite takes a comment at the end for a part of the last result's name.
    if (around != nullptr) out.gap(end_of(*around));
  }

  void add(const Subtree& subtree) {
    if (!subtree.built_) return add_unchanged(subtree);
    if (subtree.built_->make) return add(subtree.built_->make());
    if (hole != nullptr && subtree.built_ == hole->built_) return holes.push_back(out.bytes());
    const StatementWriter::Start start = out.open();
    size_t named = SyntaxNode::no_token;
    for (const Subtree::Piece& piece : subtree.built_->pieces) {
      if (&piece != subtree.built_->pieces.data()) out.gap(piece.gap);
      if (piece.child) add(*piece.child);
      else add_tokens(subtree, piece, named);
    }
    close(start, *subtree.node_, named);
  }

  StatementWriter out;
  const Subtree* hole = nullptr;  // a new node that is left out
  std::vector<size_t> holes;      // its offsets
  const ParsedStatement* traced = nullptr;
  std::vector<Run> runs;

 private:
  /// What stands behind the last token, up to a closing semicolon.
  static std::string_view end_of(const ParsedStatement& s) {
    const std::string_view rest = s.text.substr(0, s.tail).substr(s.tokens.back().end());
    return rest.ends_with(';') ? rest.substr(0, rest.size() - 1) : rest;
  }

  // These stay out of the frames of the recursion.

  [[gnu::noinline]] void add_unchanged(const Subtree& subtree) {
    const SyntaxNode& node = *subtree.node_;
    const StatementWriter::Start start = out.open();
    size_t named = SyntaxNode::no_token;
    add_tokens(subtree, {.written = node.span}, named);
    close(start, node, named);
  }

  [[gnu::noinline]] void add_tokens(const Subtree& owner, const Subtree::Piece& piece, size_t& named) {
    const auto [first, last] = piece.written;
    const size_t next = out.open().token, token = owner.node_->token;
    if (piece.is_named_token) named = next;
    if (token >= first && token < last) named = next + token - first;
    if (piece.text.empty()) out.copy(*owner.statement_, piece.written, owner.node_);
    else out.token(piece.kind, piece.text);
    if (traced == nullptr || owner.statement_ != traced || piece.written.empty()) return;
    const size_t size = piece.text.empty() ? traced->cut(piece.written).size() : piece.text.size();
    runs.push_back({out.bytes(), size, traced->tokens[first].offset, !piece.text.empty()});
  }

  [[gnu::noinline]] void close(StatementWriter::Start start, const SyntaxNode& node, size_t named) {
    SyntaxNode shape = node.shape();
    shape.token = named;
    out.close(start, shape);
  }
};

StatementPtr lay_out(const Subtree& root, const ParsedStatement* around) {
  SubtreeLayout layout{true};
  layout.add_statement(root, around);
  return std::move(layout.out).statement();
}

size_t written_offset(const Subtree& root, const ParsedStatement& around, size_t offset) {
  SubtreeLayout layout{false};
  layout.traced = &around;
  layout.add_statement(root, &around);
  const auto run = std::ranges::upper_bound(layout.runs, offset, {}, &SubtreeLayout::Run::end);
  if (run == layout.runs.end()) return around.tokens.back().end();
  const size_t begin = run->end - run->size;
  return run->is_respelled || offset < begin ? run->written : run->written + offset - begin;
}

std::string print(const Subtree& subtree, const ParsedStatement* around) {
  SubtreeLayout layout{false};
  layout.add_statement(subtree, around);
  return std::move(layout.out).text();
}

std::optional<std::pair<std::string, std::string>> print_around(const Subtree& subtree, const Subtree& hole) {
  SubtreeLayout layout{false};
  layout.hole = &hole;
  layout.add(subtree);
  if (layout.holes.size() != 1) return std::nullopt;
  const size_t at = layout.holes.front();
  const std::string text = std::move(layout.out).text();
  return std::pair{text.substr(0, at) + " ", " " + text.substr(at)};
}

}  // namespace ddb::sql
