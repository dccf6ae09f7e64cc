#include "sql/parse/syntax_parser.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/token_cursor.hpp"

namespace ddb::sql {

namespace {

/// A rule pushes its node on a stack, where the next close() with an earlier Start adopts it. A failure skips all remaining tokens, which
/// ends every loop, so no rule has to test for it.
class SyntaxParser : TokenCursor {
 public:
  explicit SyntaxParser(const ParsedStatement& s) : TokenCursor{s, {s.head.explained, s.tokens.size()}} {}

  std::deque<SyntaxNode> run() && {
    const bool is_replace = word("REPLACE") && word(1, "INTO");  // it is a function too
    if (word("CREATE")) definition();
    else if (begins_query() || is_replace || is_any({"INSERT", "UPDATE", "DELETE"})) statement();
    else expression();
    if (has_failed_ || more()) nodes_.clear();
    return std::move(nodes_);
  }

 private:
  using Words = std::initializer_list<std::string_view>;
  using Rule = void (SyntaxParser::*)();
  static constexpr size_t no_token = SyntaxNode::no_token;
  static constexpr size_t depth_max = 1000;

  struct Start {
    size_t token;
    size_t nodes;
  };

  Start open() const { return {at_, stack_.size()}; }
  void close(Start start, NodeKind kind, size_t token = no_token, Precedence level = Precedence::atom) {
    SyntaxNode& node =
        nodes_.emplace_back(SyntaxNode{.kind = kind, .loosest = level, .span = {start.token, at_}, .token = token});
    node.children.assign(stack_.begin() + static_cast<ptrdiff_t>(start.nodes), stack_.end());
    for (; stack_.size() > start.nodes; stack_.pop_back()) node.adopt(*stack_.back());
    stack_.push_back(&node);
    if (node.height > tree_height_max) give_up();
  }

  void give_up() { has_failed_ = true, at_ = last_; }
  /// Every recursion passes here. The caller counts `depth_` down again.
  void descend() {
    if (++depth_ > depth_max) give_up();
  }
  /// Of keywords and symbols.
  bool is_any(Words words, size_t ahead = 0) const { return s_.is_any(at_ + ahead, words); }
  bool accept_any(Words words) { return is_any(words) && ++at_ > 0; }
  void expect(std::string_view text) {
    if (!accept_any({text})) give_up();
  }
  bool accept_by(std::string_view keyword) { return word(1, "BY") && accept(keyword) && accept("BY"); }
  bool begins_query(size_t ahead = 0) const { return is_any({"SELECT", "VALUES", "WITH"}, ahead); }
  bool begins_windows() const { return word("WINDOW") && word(2, "AS"); }
  bool is_join_word() const { return is_any({"NATURAL", "LEFT", "RIGHT", "FULL", "OUTER", "INNER", "CROSS"}); }

  void repeat(Rule item) {
    for (bool goes_on = true; goes_on; goes_on = accept_symbol(",")) (this->*item)();
  }
  void list(NodeKind kind, Rule item) {
    const Start start = open();
    repeat(item);
    close(start, kind);
  }
  void clause(std::string_view keyword, NodeKind kind) {
    if (!accept(keyword)) return;
    const Start start = open();
    expression();
    close(start, kind);
  }

  // Names. These return the token.

  /// The head of a change (head.hpp) ends its clauses at these keywords, and the tree has to agree with it.
  bool begins_clause() const { return is_any({"SET", "FROM", "WHERE", "RETURNING", "ORDER", "LIMIT", "ON"}); }
  size_t take_name() { return at_name() && !begins_clause() ? at_++ : (give_up(), no_token); }
  size_t take_qualified_name() {
    size_t last = take_name();
    while (accept_symbol(".")) last = take_name();
    return last;
  }
  size_t take_alias() {
    if (accept("AS")) return take_name();
    if (!at_name() || is_join_word() || begins_windows()) return no_token;
    const bool is_keyword = is_any({"FROM", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "UNION", "EXCEPT", "INTERSECT", "JOIN",
                                    "ON", "USING", "INDEXED", "NOT", "RETURNING"});
    return is_keyword ? no_token : at_++;
  }

  void name() {
    const Start start = open();
    close(start, NodeKind::name, take_name());
  }
  void names() {
    if (!accept_symbol("(")) return;
    list(NodeKind::names, &SyntaxParser::name);
    expect(")");
  }

  // Statements.

  void definition() {
    const Start start = open();
    expect("CREATE");
    accept_any({"TEMP", "TEMPORARY"});
    const bool is_table = word("TABLE"), is_trigger = word("TRIGGER");
    if (!accept_any({"TABLE", "VIEW", "TRIGGER"})) give_up();
    if (word("IF") && word(2, "EXISTS")) at_ += 3;
    take_qualified_name();
    if (is_trigger) trigger();
    else if (is_table && !word("AS")) table_elements();
    else names(), expect("AS"), query();
    close(start, NodeKind::definition);
  }

  void table_elements() {
    while (more()) {
      if (is_any({"("}, 1) && accept_any({"CHECK", "AS", "DEFAULT"})) operand();
      else ++at_;
    }
  }

  void trigger() {
    while (more() && !accept("ON")) ++at_;
    take_qualified_name();
    if (accept("FOR")) expect("EACH"), expect("ROW");
    if (accept("WHEN")) expression();
    expect("BEGIN");
    while (more() && !word("END")) statement(), expect(";");
    expect("END");
  }

  void statement() { query_or_change(true); }
  void query() { query_or_change(false); }
  void query_or_change(bool may_change) {
    descend();
    const Start start = open();
    if (accept("WITH")) {
      accept("RECURSIVE");
      repeat(&SyntaxParser::common_table);
      close(start, NodeKind::with);
    }
    const size_t verb = at_;
    const bool changes = may_change && is_any({"INSERT", "REPLACE", "UPDATE", "DELETE"});
    changes ? change() : arms();
    order_by();
    limit();
    close(start, changes ? NodeKind::change : NodeKind::query, verb);
    --depth_;
  }

  void common_table() {
    const Start start = open();
    const size_t own = take_name();
    names();
    expect("AS");
    accept("NOT"), accept("MATERIALIZED");
    expect("("), query(), expect(")");
    close(start, NodeKind::common_table, own);
  }

  void change() {
    ++at_;
    if (accept("OR")) take_name();
    const bool inserts = word("INTO");
    accept_any({"INTO", "FROM"});
    const Start target = open();
    close(target, NodeKind::target, take_qualified_name());
    if (accept("AS")) take_name();
    index_hint();
    inserts ? inserted_rows() : changed_rows();
    if (accept("RETURNING")) list(NodeKind::results, &SyntaxParser::result);
  }

  void inserted_rows() {
    names();
    accept("DEFAULT") ? expect("VALUES") : query();
    while (accept("ON")) {
      expect("CONFLICT");
      if (accept_symbol("(")) list(NodeKind::order_by, &SyntaxParser::sort_term), expect(")");
      clause("WHERE", NodeKind::where);
      expect("DO");
      accept("UPDATE") ? changed_rows() : expect("NOTHING");
    }
  }

  void changed_rows() {
    if (accept("SET")) repeat(&SyntaxParser::assignment);
    if (accept("FROM")) from();
    clause("WHERE", NodeKind::where);
  }

  void assignment() {
    const Start start = open();
    symbol("(") ? names() : void(take_name());
    if (!accept_any({"=", "=="})) give_up();
    expression();
    close(start, NodeKind::assignment);
  }

  // Queries.

  void arms() {
    for (arm(); accept_any({"UNION", "EXCEPT", "INTERSECT"}); arm()) accept("ALL");
  }

  void arm() {
    const Start start = open();
    if (accept("VALUES")) return repeat(&SyntaxParser::row), close(start, NodeKind::values);
    expect("SELECT");
    accept_any({"DISTINCT", "ALL"});
    list(NodeKind::results, &SyntaxParser::result);
    if (accept("FROM")) from();
    clause("WHERE", NodeKind::where);
    if (accept_by("GROUP")) list(NodeKind::group_by, &SyntaxParser::expression);
    clause("HAVING", NodeKind::having);
    if (accept("WINDOW")) repeat(&SyntaxParser::named_window);
    close(start, NodeKind::select);
  }

  void result() {
    const Start start = open();
    if (is_any({"."}, 1) && is_any({"*"}, 2)) at_ += 2;
    if (accept_symbol("*")) return close(start, NodeKind::star);
    expression();
    close(start, NodeKind::result, take_alias());
  }

  void from() {
    descend();
    const Start start = open();
    for (source(); is_any({",", "JOIN"}) || is_join_word(); source()) {
      const Start join = open();
      while (is_join_word()) ++at_;
      if (!accept_symbol(",")) expect("JOIN");
      close(join, NodeKind::join);
      SyntaxNode& node = *stack_.back();
      for (size_t i = join.token; i < at_; ++i) {
        node.keeps_left |= s_.is_any(i, {"LEFT", "FULL"});
        node.keeps_right |= s_.is_any(i, {"RIGHT", "FULL"});
        node.is_natural |= s_.is(i, "NATURAL");
        node.is_cross |= s_.is(i, "CROSS");
      }
    }
    close(start, NodeKind::from);
    --depth_;
  }

  void source() {
    const Start start = open();
    if (!symbol("(")) table();
    else if (begins_query(1)) subquery();
    else expect("("), from(), expect(")"), close(start, NodeKind::nested_join);
    const size_t alias = take_alias();
    index_hint();
    accept("USING") ? names() : clause("ON", NodeKind::on);
    close(start, NodeKind::source, alias);
  }

  void table() {
    const Start start = open();
    const size_t own = take_qualified_name();
    const bool is_call = symbol("(");
    if (is_call) expressions();
    close(start, is_call ? NodeKind::table_call : NodeKind::table, own);
  }

  void index_hint() {
    if (accept_by("INDEXED")) take_name();
    else if (accept("NOT")) expect("INDEXED");
  }

  void order_by() {
    if (accept_by("ORDER")) list(NodeKind::order_by, &SyntaxParser::sort_term);
  }

  void sort_term() {
    const Start start = open();
    expression();
    accept_any({"ASC", "DESC"});
    if (accept("NULLS")) take_name();
    close(start, NodeKind::sort_term);
  }

  void limit() {
    if (!accept("LIMIT")) return;
    const Start start = open();
    expression();
    const size_t between = is_any({",", "OFFSET"}) ? at_++ : no_token;
    if (between != no_token) expression();
    close(start, NodeKind::limit, between);
  }

  void named_window() { take_name(), expect("AS"), window(); }
  void window() {
    const Start start = open();
    if (!accept_symbol("(")) return name(), close(start, NodeKind::window);
    if (at_name() && !is_any({"PARTITION", "ORDER", "ROWS", "RANGE", "GROUPS"})) name();
    if (accept_by("PARTITION")) repeat(&SyntaxParser::expression);
    order_by();
    if (accept_any({"ROWS", "RANGE", "GROUPS"})) {
      if (accept("BETWEEN")) frame_bound(), expect("AND");
      frame_bound();
      while (at_name()) ++at_;  // EXCLUDE
    }
    expect(")");
    close(start, NodeKind::window);
  }

  void frame_bound() {
    if (!accept_any({"UNBOUNDED", "CURRENT"})) expression();
    take_name();
  }

  // Expressions.

  void expression() { expression_above(Precedence::none); }

  /// Takes the operators that bind more strongly than `bound`.
  void expression_above(Precedence bound) {
    descend();
    const Start start = open();
    if (const Precedence level = word("NOT") ? Precedence::nots : Precedence::sign; accept_any({"NOT", "-", "+", "~"})) {
      expression_above(level);
      close(start, NodeKind::unary, start.token, level);
    } else {
      operand();
    }
    size_t operators = 0;
    for (Precedence level = next_operator(); level > bound; level = next_operator()) {
      if (++operators > depth_max) give_up();
      if (has_failed_) break;
      accept("NOT");
      const size_t token = at_;
      close(start, right_side(level), token, level);
    }
    --depth_;
  }

  Precedence next_operator() const {
    using enum Precedence;
    if (!more() || is_any({",", ")"})) return none;
    if (s_.tokens[at_].kind == TokenKind::symbol)
      return is_any({"=", "==", "<>", "!="})  ? equality
             : is_any({"<", "<=", ">", ">="}) ? order
             : is_any({"+", "-"})             ? sums
             : is_any({"*", "/", "%"})        ? products
             : is_any({"||", "->", "->>"})    ? concatenation
             : is_any({"&", "|", "<<", ">>"}) ? bits
                                              : none;
    if (is_any({"IN", "BETWEEN", "LIKE", "GLOB", "REGEXP", "MATCH"}, word("NOT") ? 1 : 0)) return equality;
    if (is_any({"IS", "ISNULL", "NOTNULL"}) || (word("NOT") && word(1, "NULL"))) return equality;
    return word("AND") ? ands : word("OR") ? ors : word("COLLATE") ? collation : none;
  }

  /// Takes an operator, and what follows it.
  NodeKind right_side(Precedence level) {
    if (level <= Precedence::ands) {
      while (accept(level == Precedence::ands ? "AND" : "OR")) expression_above(level);
      return level == Precedence::ands ? NodeKind::conjunction : NodeKind::disjunction;
    }
    if (accept_any({"ISNULL", "NOTNULL", "NULL"})) return NodeKind::null_test;
    if (accept("COLLATE")) return take_name(), NodeKind::collate;
    if (accept("BETWEEN")) return expression_above(Precedence::ands), expect("AND"), expression_above(level), NodeKind::between;
    if (accept("IN")) return !symbol("(") ? table() : begins_query(1) ? subquery() : row(), NodeKind::in;
    const bool matches = is_any({"LIKE", "GLOB", "REGEXP", "MATCH"});
    if (s_.is(at_++, "IS")) {
      accept("NOT");
      if (accept("DISTINCT")) expect("FROM");
    }
    expression_above(level);
    if (matches && accept("ESCAPE")) expression_above(level);
    return NodeKind::binary;
  }

  void operand() {
    const Start start = open();
    if (symbol("(")) return begins_query(1) ? subquery() : parentheses();
    if (!more() || s_.tokens[at_].kind == TokenKind::symbol || is_any({";", "SELECT"}) || begins_clause()) return give_up();
    if (accept("EXISTS")) return subquery(), close(start, NodeKind::exists);
    if (accept("CASE")) return cases(), close(start, NodeKind::cases);
    if (accept("CAST")) return cast(), close(start, NodeKind::cast);
    if (s_.is_identifier(at_) && is_any({"("}, 1)) return call(), close(start, NodeKind::call, start.token);
    const bool is_literal =
        !s_.is_identifier(at_) || is_any({"NULL", "TRUE", "FALSE", "CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP"});
    if (is_literal && !is_any({"."}, 1)) close(start, NodeKind::literal, at_++);
    else close(start, NodeKind::column, take_qualified_name());
  }

  void expressions() {
    expect("(");
    if (!symbol(")")) repeat(&SyntaxParser::expression);
    expect(")");
  }

  void row() {
    const Start start = open();
    expressions();
    close(start, NodeKind::row);
  }

  void parentheses() {
    row();
    if (stack_.back()->children.size() == 1) stack_.back()->kind = NodeKind::parentheses;
  }

  void subquery() {
    const Start start = open();
    expect("("), query(), expect(")");
    close(start, NodeKind::subquery);
  }

  void cases() {
    if (!word("WHEN")) expression();
    while (accept("WHEN")) expression(), clause("THEN", NodeKind::outcome);
    clause("ELSE", NodeKind::outcome);
    expect("END");
  }

  void cast() {
    expect("("), expression(), expect("AS");
    while (at_name()) ++at_;
    if (symbol("(")) at_ = skip_parentheses(s_, at_, last_);
    expect(")");
  }

  void call() {
    const bool raises = word("RAISE");
    at_ += 2;
    if (raises) take_name(), accept_symbol(",");
    accept_any({"DISTINCT", "ALL", "*"});
    if (!is_any({")", "ORDER"})) repeat(&SyntaxParser::expression);
    order_by();
    expect(")");
    if (is_any({"("}, 1) && accept("FILTER")) expect("("), clause("WHERE", NodeKind::where), expect(")");
    // Before these, OVER is an alias.
    const bool ends_result = !more(1) || is_any({",", ")", ";", "FROM", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "UNION",
                                                 "EXCEPT", "INTERSECT", "ON", "RETURNING"},
                                                1);
    if (!ends_result && accept("OVER")) window();
  }

  std::deque<SyntaxNode> nodes_;
  std::vector<SyntaxNode*> stack_;  // those without a parent yet
  size_t depth_ = 0;
  bool has_failed_ = false;
};

}  // namespace

std::deque<SyntaxNode> parse_nodes(const ParsedStatement& s) { return SyntaxParser{s}.run(); }

}  // namespace ddb::sql
