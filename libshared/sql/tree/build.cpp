#include "sql/tree/build.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/assert.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql::build {

namespace {

/// Collects the pieces of one node, from left to right.
class Node {
 public:
  explicit Node(NodeKind kind, Precedence level = Precedence::atom) : shape_{.kind = kind, .loosest = level} {}

  /// A keyword or a symbol.
  Node& put(std::string_view word) {
    const bool is_word = lower(word.front()) >= 'a' && lower(word.front()) <= 'z';
    if (word == ")" || word == "," || word == ".") touch();
    token(is_word ? TokenKind::word : TokenKind::symbol, std::string{word});
    return word == "(" || word == "." ? touch() : *this;
  }
  Node& put(Subtree child) { return add({.child = std::move(child)}); }
  Node& token(TokenKind kind, std::string text) { return add({.kind = kind, .text = std::move(text)}); }
  Node& name(std::string_view unquoted) { return token(TokenKind::quoted, quote_name(unquoted)); }
  Node& operand(Subtree expression) { return put(as_operand(std::move(expression), shape_.kind)); }
  Node& list(Subtrees items) {
    for (bool is_first = true; Subtree & item : items) (std::exchange(is_first, false) ? *this : put(",")).put(std::move(item));
    return *this;
  }
  Node& enclosed(Subtree child) { return put("(").put(std::move(child)).put(")"); }
  Node& alias(std::string_view unquoted) { return unquoted.empty() ? *this : put("AS").name(unquoted).mark(); }
  Node& clause(Subtree child) {
    for (Subtree::Piece& keyword : keywords_of(child.kind())) add(std::move(keyword));
    return put(std::move(child));
  }
  /// Makes the last token the one that SyntaxNode::token means.
  Node& mark() { return pieces_.back().is_named_token = true, *this; }
  /// Leaves no space before the next piece.
  Node& touch() { return touches_ = true, *this; }

  Subtree done() { return {shape_, std::move(pieces_)}; }

 private:
  Node& add(Subtree::Piece piece) {
    if (std::exchange(touches_, false)) piece.gap = {};
    pieces_.push_back(std::move(piece));
    return *this;
  }

  SyntaxNode shape_;
  std::vector<Subtree::Piece> pieces_;
  bool touches_ = false;
};

Precedence precedence_of(std::string_view symbol) {
  const auto is_any = [&](std::initializer_list<std::string_view> all) { return std::ranges::count(all, symbol) > 0; };
  if (is_any({"=", "<>", "IS"})) return Precedence::equality;
  if (is_any({"<", "<=", ">", ">="})) return Precedence::order;
  if (is_any({"+", "-"})) return Precedence::sums;
  DDB_ASSERT(is_any({"*", "/", "%"}));
  return Precedence::products;
}

Subtree connected(NodeKind kind, Subtrees operands) {
  DDB_ASSERT(!operands.empty());
  if (operands.size() == 1) return std::move(operands.front());
  const bool is_and = kind == NodeKind::conjunction;
  Node node{kind, is_and ? Precedence::ands : Precedence::ors};
  for (size_t i = 0; i < operands.size(); ++i) {
    if (i > 0) node.put(is_and ? "AND" : "OR");
    if (i == 1) node.mark();
    node.operand(std::move(operands[i]));
  }
  return node.done();
}

/// Internal functions begin with a dollar sign, which needs quotes.
Node opened_call(std::string_view function) {
  Node node{NodeKind::call};
  (function.starts_with('$') ? node.name(function) : node.put(function)).mark().touch().put("(");
  return node;
}

/// The list of such items, of which each may be a bare expression.
Subtree list_of(NodeKind list, NodeKind item, Subtrees items) {
  for (Subtree& one : items)
    if (one.is_expression()) one = Node{item}.put(std::move(one)).done();
  return Node{list}.list(std::move(items)).done();
}

}  // namespace

Subtree::Piece word(std::string_view text) { return {.text = std::string{text}}; }
Subtree::Piece quoted(std::string_view name) { return {.kind = TokenKind::quoted, .text = quote_name(name)}; }
Subtree::Piece symbol(std::string_view text) {
  const bool touches = text == ")" || text == "," || text == ".";
  return {.kind = TokenKind::symbol, .text = std::string{text}, .gap = touches ? "" : " "};
}

Subtree literal(TokenKind kind, std::string spelling) {
  return Node{NodeKind::literal}.token(kind, std::move(spelling)).mark().done();
}
Subtree null() { return literal(TokenKind::word, "NULL"); }
Subtree text(std::string_view value) { return literal(TokenKind::string, quote_text(value)); }
Subtree parameter(size_t number) { return literal(TokenKind::parameter, "?" + std::to_string(number)); }

Subtree integer(int64_t value) {
  const std::string digits = std::to_string(value);
  return value < 0 ? prefix("-", literal(TokenKind::integer, digits.substr(1))) : literal(TokenKind::integer, digits);
}

Subtree column(std::string_view label, std::string_view name) {
  Node node{NodeKind::column};
  if (!label.empty()) node.name(label).put(".");
  return node.name(name).mark().done();
}

Subtree prefix(std::string_view symbol, Subtree operand) {
  Node node{NodeKind::unary, symbol == "NOT" ? Precedence::nots : Precedence::sign};
  node.put(symbol).mark();
  return (symbol == "NOT" ? node : node.touch()).operand(std::move(operand)).done();
}

Subtree opaque(const Subtree& operand) { return prefix("+", operand); }

Subtree infix(Subtree left, std::string_view symbol, Subtree right) {
  return Node{NodeKind::binary, precedence_of(symbol)}
      .operand(std::move(left))
      .put(symbol)
      .mark()
      .operand(std::move(right))
      .done();
}

Subtree between(Subtree value, Subtree low, Subtree high) {
  Node node{NodeKind::between, Precedence::equality};
  return node.operand(std::move(value)).put("BETWEEN").mark().operand(std::move(low)).put("AND").operand(std::move(high)).done();
}

Subtree in(Subtree value, Subtree list) {
  DDB_ASSERT(list.is(NodeKind::row) || list.is(NodeKind::subquery));
  return Node{NodeKind::in, Precedence::equality}.operand(std::move(value)).put("IN").mark().put(std::move(list)).done();
}

Subtree collate(Subtree operand, std::string_view name) {
  if (name.empty()) return operand;
  return Node{NodeKind::collate, Precedence::collation}.operand(std::move(operand)).put("COLLATE").mark().name(name).done();
}

Subtree all_of(Subtrees operands) { return connected(NodeKind::conjunction, std::move(operands)); }
Subtree any_of(Subtrees operands) { return connected(NodeKind::disjunction, std::move(operands)); }
Subtree parentheses(Subtree expression) {
  return Node{NodeKind::parentheses}.put("(").put(std::move(expression)).put(")").done();
}

Subtree as_operand(Subtree expression, NodeKind of) {
  const Precedence bound = of == NodeKind::disjunction   ? Precedence::ors
                           : of == NodeKind::conjunction ? Precedence::ands
                           : of >= NodeKind::unary       ? Precedence::sign
                                                         : Precedence::none;
  return expression.loosest() <= bound ? parentheses(std::move(expression)) : std::move(expression);
}

Subtree row(Subtrees values) { return Node{NodeKind::row}.put("(").list(std::move(values)).put(")").done(); }
Subtree call(std::string_view function, Subtrees arguments) {
  return opened_call(function).list(std::move(arguments)).put(")").done();
}
Subtree call_on_rows(std::string_view function) { return opened_call(function).put("*").put(")").done(); }

Subtree case_when(Subtree condition, Subtree outcome) { return cases({std::move(condition), std::move(outcome)}); }

Subtree cases(Subtrees branches) {
  DDB_ASSERT(branches.size() >= 2);
  Node node{NodeKind::cases};
  node.put("CASE");
  for (size_t i = 0; i < branches.size(); ++i) {
    if (i % 2 == 0 && i + 1 < branches.size()) node.put("WHEN").put(std::move(branches[i]));
    else node.put(i % 2 == 0 ? "ELSE" : "THEN").put(Node{NodeKind::outcome}.put(std::move(branches[i])).done());
  }
  return node.put("END").done();
}

Subtree cast(Subtree value, std::string_view type) {
  return Node{NodeKind::cast}.put("CAST").touch().put("(").put(std::move(value)).put("AS").put(type).put(")").done();
}

Subtree subquery(Subtree query) { return Node{NodeKind::subquery}.put("(").put(std::move(query)).put(")").done(); }
Subtree exists(Subtree query) { return Node{NodeKind::exists}.put("EXISTS").put(subquery(std::move(query))).done(); }

Subtree star(std::string_view label) {
  Node node{NodeKind::star};
  if (!label.empty()) node.name(label).put(".");
  return node.put("*").done();
}
Subtree result(Subtree expression, std::string_view alias) {
  return Node{NodeKind::result}.put(std::move(expression)).alias(alias).done();
}
Subtree results(Subtrees items) { return list_of(NodeKind::results, NodeKind::result, std::move(items)); }

Subtree table(std::string_view name, std::string_view schema) {
  Node node{NodeKind::table};
  if (!schema.empty()) (schema == "main" ? node.put(schema) : node.name(schema)).put(".");
  return node.name(name).mark().done();
}

Subtree source(Subtree item, std::string_view alias, bool is_not_indexed) {
  Node node{NodeKind::source};
  node.put(std::move(item)).alias(alias);
  return (is_not_indexed ? node.put("NOT").put("INDEXED") : node).done();
}

Subtree from(Subtree item, std::string_view alias, bool is_not_indexed) {
  return Node{NodeKind::from}.put(source(std::move(item), alias, is_not_indexed)).done();
}

Subtree from_both(const Subtree& first, const Subtree& second) {
  Node node{NodeKind::from};
  for (Subtree& part : first.children()) node.put(std::move(part));
  node.touch().put(Node{NodeKind::join}.put(",").done());
  for (Subtree& part : second.children()) node.put(std::move(part));
  return node.done();
}

Subtree joined(const Subtree& from_clause, bool keeps_left, Subtree item, std::string_view alias, Subtree condition) {
  const SyntaxNode shape{.kind = NodeKind::join, .keeps_left = keeps_left};
  const Subtree join{shape, keeps_left ? std::vector{word("LEFT"), word("JOIN")} : std::vector{word("JOIN")}};
  const Subtree on = Node{NodeKind::on}.put(std::move(condition)).done();
  return continued(from_clause, {join, Node{NodeKind::source}.put(std::move(item)).alias(alias).put("ON").put(on).done()});
}

Subtree continued(const Subtree& from_clause, Subtrees joins_and_sources) {
  Node node{NodeKind::from};
  for (Subtree& part : from_clause.children()) node.put(std::move(part));
  for (Subtree& part : joins_and_sources) node.put(std::move(part));
  return node.done();
}

Subtree sort_term(Subtree expression, bool descending, bool nulls_last) {
  Node node{NodeKind::sort_term};
  node.put(std::move(expression));
  if (descending) node.put("DESC");
  if (nulls_last) node.put("NULLS").put("LAST");
  return node.done();
}

Subtree clause(NodeKind kind, Subtrees expressions) { return Node{kind}.list(std::move(expressions)).done(); }

std::vector<Subtree::Piece> keywords_of(NodeKind clause) {
  switch (clause) {
    case NodeKind::from: return {{.text = "FROM"}};
    case NodeKind::where: return {{.text = "WHERE"}};
    case NodeKind::group_by: return {{.text = "GROUP"}, {.text = "BY"}};
    case NodeKind::having: return {{.text = "HAVING"}};
    case NodeKind::order_by: return {{.text = "ORDER"}, {.text = "BY"}};
    case NodeKind::results: return {{.text = "RETURNING"}};
    case NodeKind::limit: return {{.text = "LIMIT"}};
    default: return {};
  }
}

Subtree query(Select select) {
  Node arm{NodeKind::select};
  arm.put("SELECT").put(results(std::move(select.results)));
  if (select.from) arm.clause(*std::move(select.from));
  if (select.where) arm.clause(clause(NodeKind::where, {*std::move(select.where)}));
  if (!select.group_by.empty()) arm.clause(clause(NodeKind::group_by, std::move(select.group_by)));
  if (select.having) arm.clause(clause(NodeKind::having, {*std::move(select.having)}));
  Node whole{NodeKind::query};
  if (select.with) whole.put(*std::move(select.with));
  whole.put(arm.done());
  if (!select.order_by.empty()) whole.clause(list_of(NodeKind::order_by, NodeKind::sort_term, std::move(select.order_by)));
  if (!select.limit) return whole.done();
  if (select.limit->is(NodeKind::limit)) return whole.clause(*std::move(select.limit)).done();
  Node limit{NodeKind::limit};
  limit.put(*std::move(select.limit));
  if (select.offset) limit.put("OFFSET").mark().put(*std::move(select.offset));
  return whole.clause(limit.done()).done();
}

Subtree query_of_arm(Subtree arm) { return Node{NodeKind::query}.put(std::move(arm)).done(); }
Subtree values(Subtrees one_row) { return Node{NodeKind::values}.put("VALUES").put(row(std::move(one_row))).done(); }

Subtree name(std::string_view unquoted) { return Node{NodeKind::name}.name(unquoted).mark().done(); }

Subtree names(const std::vector<std::string>& unquoted) {
  return Node{NodeKind::names}.list({std::from_range, unquoted | std::views::transform(name)}).done();
}

std::vector<std::string> numbered_names(size_t count) {
  std::vector<std::string> all;
  while (all.size() < count) all.push_back("$" + std::to_string(all.size() + 1));
  return all;
}

Subtrees columns(const std::vector<std::string>& unquoted) {
  return {std::from_range, unquoted | std::views::transform([](const std::string& one) { return column({}, one); })};
}

Subtree common_table(std::string_view table_name, const std::vector<std::string>& column_names, Subtree body, Storage storage) {
  Node node{NodeKind::common_table};
  node.name(table_name).mark();
  if (!column_names.empty()) node.touch().enclosed(names(column_names));
  node.put("AS");
  if (storage == Storage::not_materialized) node.put("NOT");
  if (storage != Storage::any) node.put("MATERIALIZED");
  return node.enclosed(std::move(body)).done();
}

Subtree with(Subtrees common_tables) { return Node{NodeKind::with}.put("WITH").list(std::move(common_tables)).done(); }

Subtree behind(Subtree with_clause, const Subtree& body) {
  DDB_ASSERT(body.is(NodeKind::query));
  return body.with_first({.child = std::move(with_clause)});
}

Subtree renamed_columns(std::string_view table_name, const std::vector<std::string>& column_names, Subtree body,
                        Storage storage) {
  return query({.with = with({common_table(table_name, column_names, std::move(body), storage)}),
                .results = {star()},
                .from = from(table(table_name))});
}

Subtree assignment(const std::vector<std::string>& column_names, Subtree value) {
  Node node{NodeKind::assignment};
  column_names.size() == 1 ? node.name(column_names.front()) : node.enclosed(names(column_names));
  return node.put("=").put(std::move(value)).done();
}

}  // namespace ddb::sql::build
