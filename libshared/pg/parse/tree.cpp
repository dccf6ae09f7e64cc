// The library gives its tree as JSON or as Protocol Buffers. JSON takes a tenth of the time.
#include "pg/parse/tree.hpp"

#include <pg_query.h>

#include <algorithm>
#include <array>
#include <boost/context/fiber.hpp>
#include <boost/context/protected_fixedsize_stack.hpp>
#include <charconv>
#include <cstring>
#include <memory_resource>
#include <string>
#include <vector>

#include "pg/parse/newer_grammar.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/utf8.hpp"
#include "sql/parse/foreign_messages.hpp"
#include "sql/parse/parse_counts.hpp"

static_assert(PG_VERSION_NUM >= 150000 && PG_VERSION_NUM < 180000,
              "ddb reads the trees of libpg_query 15 to 17: install one of these");

namespace ddb::pg {

namespace {

constexpr Node absent_node;

/// Members that mean nothing here. All but the last, a column's STORAGE, are in every node of a type, whatever the statement says.
constexpr std::array<std::string_view, 9> idle_members{"location", "funcformat", "row_format", "relpersistence", "typemod",
                                                       "inh",      "typmod",     "isall",      "storage_name"};

/// Asks the library and not its header, so that the same objects can be linked with either grammar.
bool has_newer_grammar() {
  static const bool is_newer = [] {
    const PgQueryParseResult parsed = pg_query_parse("");
    const bool is_oldest = std::string_view{parsed.parse_tree}.starts_with(R"({"version":15)");
    pg_query_free_parse_result(parsed);
    return !is_oldest;
  }();
  return is_newer;
}

constexpr size_t name_max = 63;  // bytes: the grammar cuts longer names, which ddb keeps whole
constexpr char long_name_mark = '\x01';
constexpr size_t shallow_tokens = 400;  // so many need no stack of their own

bool is_word_byte(char c) { return (c & 0x80) != 0 || sql::is_digit(c) || (sql::lower(c) >= 'a' && sql::lower(c) <= 'z'); }

/// Puts a mark and a number in place of each long name, and returns these names. Offsets stay.
std::vector<std::string> take_long_names(std::string& text) {
  std::vector<std::string> names;
  size_t run = 0, quoted = 0;  // bytes of a word, and those behind an open quote
  const auto is_long = [&](char c) {
    run = is_word_byte(c) || c == '_' || c == '$' ? run + 1 : 0;
    quoted = c == '"' ? quoted == 0 : quoted + (quoted > 0);
    return run > name_max || quoted > name_max;
  };
  if (text.size() <= name_max || std::ranges::none_of(text, is_long)) return names;
  for (const Token& token : scan(text)) {
    const std::string_view word = std::string_view{text}.substr(token.offset, token.size);
    if (token.size <= name_max ||
        (token.kind != sql::TokenKind::word && (token.kind != sql::TokenKind::quoted || word[0] != '"')))
      continue;
    names.push_back(token.kind == sql::TokenKind::word ? sql::to_lower(word) : sql::unquote(word));
    std::string mark = '"' + (long_name_mark + std::to_string(names.size() - 1)) + '"';
    mark.resize(token.size, ' ');
    text.replace(token.offset, token.size, mark);
  }
  return names;
}

/// An upper bound that needs no knowledge of quotes: a run of letters or digits, or any other visible character.
size_t tokens_at_most(std::string_view text) {
  if (text.size() <= shallow_tokens) return text.size();
  size_t count = 0;
  for (size_t i = 0; i < text.size(); ++i)
    count += text[i] != ' ' && !(i > 0 && is_word_byte(text[i]) && is_word_byte(text[i - 1]));
  return count;
}

/// For a text that is long, perhaps only because of its strings. The library's scanner, which does not recurse, takes 12 bytes or more for
/// each token beyond the first few thousand.
size_t tokens_scanned(const std::string& text) {
  const PgQueryScanResult scanned = pg_query_scan(text.c_str());
  const size_t count = scanned.error == nullptr ? scanned.pbuf.len / 12 : 0;
  pg_query_free_scan_result(scanned);
  return count;
}

/// The library writes its tree recursively and without a limit: 1 + 1 + ... is as deep as it is long. Only pages that are used cost memory.
PgQueryParseResult parse_on_own_stack(const std::string& text, size_t tokens) {
  constexpr size_t bytes_per_token = 256, bytes_besides = 256 << 10;
  ++sql::parse_counts.grammar_runs;
  if (tokens <= shallow_tokens) return pg_query_parse(text.c_str());
  namespace context = boost::context;
  PgQueryParseResult result{};
  context::fiber{std::allocator_arg, context::protected_fixedsize_stack{bytes_besides + tokens * bytes_per_token},
                 [&](context::fiber&& caller) {
                   result = pg_query_parse(text.c_str());
                   return std::move(caller);
                 }}
      .resume();
  return result;
}

std::unexpected<SqlError> too_complex(const char* why) { return refuse("54001", "statement is too complex", why); }

/// It is a syntax error, as with the grammar of 15, so that the statement may still be read in SQLite's dialect.
std::unexpected<SqlError> too_new(std::string_view clause) {
  auto refusal = refuse("42601", std::string{clause} + " is not supported", "write the statement as for PostgreSQL 15");
  refusal.error().error.cause = Cause::syntax;
  return refusal;
}

}  // namespace

struct Tree::Memory {
  Memory() = default;
  Memory(const Memory&) = delete;
  Memory& operator=(const Memory&) = delete;
  ~Memory() { pg_query_free_parse_result(parsed); }

  PgQueryParseResult parsed{};  // names and texts are views of its JSON
  std::vector<std::string> long_names;
  std::pmr::monotonic_buffer_resource nodes{4096};
};

/// Reads the library's JSON, which is well-formed and has no spaces. A node is {"Type":{members}}; this drops that wrapper, and those around
/// lists, names and numbers.
class TreeReader {
 public:
  TreeReader(Tree::Memory& memory, std::string_view statement)
      : memory_{memory}, statement_{statement}, at_{memory.parsed.parse_tree} {}

  /// nullptr: it is too deep.
  const Node* read() {
    pending_.reserve(32);
    pending_.push_back(value());
    return too_deep_ ? nullptr : keep(0).data();
  }
  /// The first clause that newer_clause() has named; empty: there is none.
  std::string_view refused_clause() const { return refused_clause_; }

 private:
  Node value() {
    Node node;
    node.present_ = true;
    if (*at_ == '"') return node.text_ = whole(string()), node;
    if (*at_ != '{' && *at_ != '[') {
      node.text_ = {at_, std::strcspn(at_, ",]}")};
      return at_ += node.text_.size(), node;
    }
    if (at_[0] == '{' && at_[1] == '"' && at_[2] >= 'A' && at_[2] <= 'Z') return typed();
    too_deep_ = too_deep_ || ++depth_ > Tree::depth_max;
    const bool list = *at_++ == '[';
    const size_t first = pending_.size();
    while (!too_deep_ && *at_ != ']' && *at_ != '}') {
      const std::string_view member = list ? std::string_view{} : string();
      at_ += list ? 0 : 1;
      Node child = value();
      child.member_ = member;
      if (list && child.type_.empty() && child.text_.empty() && child.children_.empty()) child.present_ = false;
      if (!is_newer_ || as_older_member(child.member_, child.text_)) pending_.push_back(child);
      at_ += *at_ == ',' ? 1 : 0;
    }
    if (too_deep_) return node;
    --depth_, ++at_;
    node.type_ = list ? "List" : "";
    node.children_ = keep(first);
    return node;
  }

  Node typed() {
    ++at_;
    const std::string_view type = string();
    ++at_;
    in_constant_ = type == "A_Const";
    Node node = value();
    in_constant_ = false;
    if (too_deep_) return node;
    ++at_;
    node.type_ = type;
    const bool scalar = type == "String" || type == "Integer" || type == "Float" || type == "Boolean" || type == "BitString";
    if (scalar) node.text_ = node.at(0).text_, node.children_ = {};
    if (type == "List") node.children_ = node.at(0).children_;
    if (type == "A_Const") constant(node);
    if (is_newer_ && refused_clause_.empty()) refused_clause_ = newer_clause(node);
    return node;
  }

  /// Its member `ival`, `sval` and so on gets the value as its text.
  void constant(const Node& node) {
    auto& said = const_cast<Node&>(node.at(0));
    if (said.member_ == "isnull") return;
    said.text_ = said.at(0).text_, said.children_ = {};
    if (said.member_ == "ival" && said.text_.empty()) said.text_ = not_positive(node.offset());
  }

  /// The JSON of libpg_query 15 leaves out integers below 1. Before the digits are only signs, parentheses and comments.
  std::string_view not_positive(size_t offset) {
    sql::Lexer lexer{statement_, std::min(offset, statement_.size())};
    sql::Token token = lexer.next();
    while (token.kind != sql::TokenKind::integer && token.kind != sql::TokenKind::end) token = lexer.next();
    const std::string_view digits = statement_.substr(token.offset, token.size);
    if (digits.find_first_not_of('0') == digits.npos) return "0";
    auto* const text = static_cast<char*>(memory_.nodes.allocate(digits.size() + 1, 1));
    text[0] = '-';
    digits.copy(text + 1, digits.size());
    return {text, digits.size() + 1};
  }

  std::string_view whole(std::string_view name) const {
    size_t number = SIZE_MAX;
    if (name.starts_with(long_name_mark) && !in_constant_) std::from_chars(name.begin() + 1, name.end(), number);
    return number < memory_.long_names.size() ? memory_.long_names[number] : name;
  }

  /// Escapes are resolved in place. \u is only used for ASCII.
  std::string_view string() {
    char* const begin = ++at_;
    char* end = begin;
    while (*end != '"' && *end != '\\') ++end;
    for (at_ = end; *at_ != '"'; ++at_) {
      char c = *at_;
      if (c == '\\' && *++at_ == 'u') {
        std::from_chars(at_ + 1, at_ + 5, c, 16);
        at_ += 4;
      } else if (c == '\\') {
        const size_t known = std::string_view{"bfnrt"}.find(*at_);
        c = known == std::string_view::npos ? *at_ : "\b\f\n\r\t"[known];
      }
      *end++ = c;
    }
    ++at_;
    return {begin, end};
  }

  std::span<const Node> keep(size_t first) {
    const size_t count = pending_.size() - first;
    auto* const nodes = static_cast<Node*>(memory_.nodes.allocate(count * sizeof(Node), alignof(Node)));
    std::uninitialized_copy_n(pending_.data() + first, count, nodes);
    pending_.resize(first);
    return {nodes, count};
  }

  Tree::Memory& memory_;
  const std::string_view statement_;
  const bool is_newer_ = has_newer_grammar();
  char* at_;
  std::string_view refused_clause_;
  std::vector<Node> pending_;  // children of the nodes that are still open
  size_t depth_ = 0;
  bool too_deep_ = false;
  bool in_constant_ = false;
};

const Node& Node::operator[](std::string_view member) const {
  for (const Node& child : children_)
    if (child.member_ == member) return child.read_ = true, child;
  return absent_node;
}

const Node& Node::peek(std::string_view member) const {
  const auto found = std::ranges::find(children_, member, &Node::member_);
  return found == children_.end() ? absent_node : *found;
}

const Node& Node::at(size_t i) const { return i < children_.size() ? children_[i] : absent_node; }

int64_t Node::number() const {
  int64_t number = 0;
  std::from_chars(text_.data(), text_.data() + text_.size(), number);
  return number;
}

size_t Node::offset() const {
  const Node& location = (*this)["location"];
  return location && location.number() >= 0 ? static_cast<size_t>(location.number()) : std::string_view::npos;
}

std::string_view Node::unread() const {
  for (const Node& child : children_) {
    if (!child.read_ && !child.member_.empty() && std::ranges::find(idle_members, child.member_) == idle_members.end())
      return child.member_;
    if (child.children_.empty()) continue;
    if (const std::string_view below = child.unread(); !below.empty()) return below;
  }
  return {};
}

void Node::skip() const {
  for (const Node& child : children_) child.read_ = true, child.skip();
}

static void add_nodes_with(const Node& node, std::string_view member, std::vector<const Node*>& out) {
  if (node.peek(member)) out.push_back(&node);
  for (const Node& child : node) add_nodes_with(child, member, out);
}

std::vector<const Node*> nodes_with(const Node& root, std::string_view member) {
  std::vector<const Node*> out;
  add_nodes_with(root, member, out);
  return out;
}

Tree::Tree() : memory_{std::make_unique<Memory>()} {}
Tree::Tree(Tree&&) noexcept = default;
Tree& Tree::operator=(Tree&&) noexcept = default;
Tree::~Tree() = default;

SqlResult<Tree> Tree::of(std::string_view statement) {
  std::string text{statement};
  const size_t tokens = tokens_at_most(text);
  if (tokens > tokens_max && tokens_scanned(text) > tokens_max)
    return too_complex("it has too many words and signs: send it in parts");
  Tree tree;
  tree.memory_->long_names = take_long_names(text);
  const bool masked = has_newer_grammar() && mask_newer_tokens(text);
  tree.memory_->parsed = parse_on_own_stack(text, std::min(tokens, 2 * tokens_max));
  const PgQueryError* const error = tree.memory_->parsed.error;
  if (masked) unmask(error != nullptr ? error->message : tree.memory_->parsed.parse_tree);
  if (error != nullptr) {
    auto refusal = refuse(sql::read_grammar_message(error->message));
    if (refusal.error().error.cause == Cause::nested_too_deeply) return too_complex("it is nested too deeply");
    if (error->cursorpos > 0)  // PostgreSQL counts characters, from 1
      refusal.error().position =
          sql::Position{.offset = std::min(behind_characters(statement, 0, error->cursorpos - 1), statement.size())};
    return refusal;
  }
  TreeReader reader{*tree.memory_, statement};
  const Node* const all = reader.read();
  if (all == nullptr) return too_complex("it is nested too deeply");
  if (!reader.refused_clause().empty()) return too_new(reader.refused_clause());
  if ((*all)["stmts"].size() != 1) return refuse("42601", "exactly one statement is expected here");
  tree.root_ = &(*all)["stmts"].at(0)["stmt"];
  return tree;
}

}  // namespace ddb::pg
