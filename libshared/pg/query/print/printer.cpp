#include "pg/query/print/printer.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <ranges>
#include <utility>

#include "pg/query/tree/build.hpp"
#include "pg/query/tree/change.hpp"
#include "pg/query/tree/refusal.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg::queries {

namespace {

using sql::NodeKind, sql::Precedence, sql::TokenKind;

bool is_word(std::string_view name) {
  const auto is_letter = [](char c) { return (sql::lower(c) >= 'a' && sql::lower(c) <= 'z') || sql::is_digit(c) || c == '_'; };
  return !name.empty() && !sql::is_digit(name.front()) && std::ranges::all_of(name, is_letter);
}

/// The word for an enumerator, among those for all.
std::string_view word_for(auto enumerator, std::initializer_list<std::string_view> words) {
  return words.begin()[static_cast<size_t>(enumerator)];
}

Precedence precedence_of(Operator symbol) {
  if (symbol == Operator::logical_or) return Precedence::ors;
  if (symbol == Operator::logical_and) return Precedence::ands;
  if (symbol < Operator::less) return Precedence::equality;
  if (symbol < Operator::bit_and) return Precedence::order;
  if (symbol < Operator::plus) return Precedence::bits;
  if (symbol < Operator::times) return Precedence::sums;
  return symbol < Operator::concatenate ? Precedence::products : Precedence::concatenation;
}

/// nullptr: the node of Op::stored has only a text.
const sql::SyntaxNode* stored_root(const Value& value) { return value.parsed ? value.parsed->tree().root() : nullptr; }

Precedence precedence_of(const Value& value) {
  switch (value.op) {
    case Op::number: return value.literal.starts_with('-') ? Precedence::sign : Precedence::atom;
    case Op::prefix: return value.symbol == Operator::logical_not ? Precedence::nots : Precedence::sign;
    case Op::infix: return precedence_of(value.symbol);
    case Op::between:
    case Op::in: return Precedence::equality;
    case Op::collate: return Precedence::collation;
    case Op::stored:
      return stored_root(value) == nullptr || stored_root(value)->loosest == Precedence::atom ? Precedence::atom
                                                                                              : Precedence::none;
    default: return Precedence::atom;
  }
}

bool has_right_join(const From& from) {
  return from.shape == From::Shape::join && (from.join >= From::Join::right || has_right_join(*from.left));
}

Value literal_of(const codec::Value& value) {
  if (const auto* integer = std::get_if<int64_t>(&value)) return integer_constant(*integer);
  if (const auto* text = std::get_if<std::string>(&value)) return text_constant(*text);
  if (const auto* blob = std::get_if<codec::Blob>(&value)) return blob_constant(to_hex(blob->bytes));
  const auto* const real = std::get_if<double>(&value);
  if (real == nullptr) return null_value();
  if (std::isfinite(*real)) return number_constant(fmt::format("{:.17e}", *real), oid::float8);
  return call("pg_float8", oid::float8, {text_constant(fmt::format("{}", *real))});
}

sql::StatementPtr statement_of(Printed printed) {
  return printed.statement ? std::move(printed.statement) : sql::parse_owned(std::move(printed.sql));
}

/// A value where only operators that bind at least so strongly may stand. SQLite's parser takes only 100 levels, so there are no
/// idle parentheses.
struct Tight {
  const Value& value;
  Precedence least = Precedence::atom;
};

/// A query whose results have the names that its client sees, which need not differ.
struct Outermost {
  const Select& select;
};

/// Writes the text, and with it the nodes that SQLite's grammar gives that text (sql/parse/syntax_tree.hpp).
class Printer {
 public:
  explicit Printer(const Slots* slots = nullptr, bool makes_tree = false) : slots_{slots}, writer_{makes_tree} {}

  Printed of(const auto&... parts) {
    put(parts...);
    sql::StatementWriter written = std::exchange(writer_, sql::StatementWriter{false});
    if (written.has_tree()) out_.statement = std::move(written).statement(), out_.sql = out_.statement->text;
    else out_.sql = std::move(written).text();
    return std::exchange(out_, {});
  }

  Printed of_list(std::span<const Value> items) { return list("", items), of(); }

  Printed behind(std::span<const PrintedPart> parts, const sql::ParsedStatement& statement) {
    const Start start = writer_.open();
    for (std::string_view before = parts.front().is_recursive ? "WITH RECURSIVE " : "WITH "; const PrintedPart& part : parts)
      put(std::exchange(before, ", ")), common_table(part.head, part);
    close(start, NodeKind::with), put(" ");
    embed(statement, start);
    return of();
  }

 private:
  using Start = sql::StatementWriter::Start;
  static constexpr size_t no_token = sql::SyntaxNode::no_token;

  void put(const auto&... parts) { (add(parts), ...); }
  void add(const Value& value) { add(Tight{value, Precedence::none}); }
  void add(const Select& select) { query(select, true); }
  void add(Outermost statement) { query(statement.select, false); }

  /// Takes the printer's own keywords and symbols. Only parentheses and commas need no space around them.
  void add(std::string_view words) {
    while (!words.empty()) {
      const std::string_view word = words.substr(0, std::max<size_t>(words.find_first_of(" (),"), 1));
      if (word == " ") writer_.gap(word);
      else writer_.token(word.front() >= 'A' && word.front() <= 'Z' ? TokenKind::word : TokenKind::symbol, word);
      words.remove_prefix(word.size());
    }
  }

  /// These return the token.
  size_t name(std::string_view unquoted) {
    const std::string text = sql_name(unquoted);
    return writer_.token(text.front() == '`' ? TokenKind::quoted : TokenKind::word, text);
  }
  /// Of functions and collations, which may be keywords, as replace() is.
  size_t routine_name(std::string_view unquoted) {
    return is_word(unquoted) ? writer_.token(TokenKind::word, unquoted)
                             : writer_.token(TokenKind::quoted, sql::quote_name(unquoted));
  }
  size_t operator_name(Operator symbol) {
    const size_t first = writer_.open().token;
    put(name_of(symbol));
    return symbol >= Operator::in ? writer_.open().token - 1 : first;  // IS comes first in its operators, and NOT is no name
  }

  void close(Start start, NodeKind kind, size_t token = no_token, Precedence level = Precedence::atom) {
    writer_.close(start, {.kind = kind, .loosest = level, .token = token});
  }
  /// Makes one node of the parts.
  void node(NodeKind kind, const auto&... parts) {
    const Start start = writer_.open();
    put(parts...), close(start, kind);
  }
  void literal(TokenKind kind, std::string_view text) {
    const Start start = writer_.open();
    close(start, NodeKind::literal, writer_.token(kind, text));
  }

  /// Prints nothing, not even `before`, of an empty list.
  void list(std::string_view before, const auto& items) {
    for (const auto& item : items) put(std::exchange(before, ", "), item);
  }
  /// The same for a list that is a node.
  void list(std::string_view before, NodeKind kind, const auto& items) {
    if (items.empty()) return;
    put(before);
    const Start start = writer_.open();
    list("", items), close(start, kind);
  }
  void names(const auto& all) {
    if (all.empty()) writer_.opaque({});  // SQLite refuses that
    put("(");
    const Start start = writer_.open();
    for (std::string_view comma; const std::string& one : all) {
      put(std::exchange(comma, ", "));
      const Start own = writer_.open();
      close(own, NodeKind::name, name(one));
    }
    close(start, NodeKind::names), put(")");
  }
  bool is_printed(const std::optional<Value>& value) const { return value && filled(*value) != nullptr; }
  void clause(std::string_view before, NodeKind kind, const std::optional<Value>& value) {
    if (is_printed(value)) put(before), node(kind, *value);
  }

  // Expressions.

  /// nullptr: it is an empty slot.
  const Value* filled(const Value& value) const {
    if (value.op != Op::slot) return &value;
    return slots_ != nullptr && slots_->contains(value.slot()) ? &slots_->at(value.slot()) : value.operands.begin();
  }

  void add(Tight operand) {
    const Value* const value = filled(operand.value);
    if (value == nullptr) literal(TokenKind::integer, "1");
    else if (precedence_of(*value) < operand.least) node(NodeKind::parentheses, "(", *value, ")");
    else expression(*value);
  }

  void expression(const Value& value) {
    const Operands& operands = value.operands;
    const Start start = writer_.open();
    switch (value.op) {
      case Op::null: return literal(TokenKind::word, "NULL");
      case Op::number: return number(value.literal);
      case Op::stored: return stored(value);
      case Op::text: return literal(TokenKind::string, sql::quote_text(value.literal));
      case Op::blob: return literal(TokenKind::blob, "x'" + value.literal + "'");
      case Op::parameter: return note_parameter(value), literal(TokenKind::parameter, "?" + std::to_string(value.number));
      case Op::items: return note_parameter(value), out_.parameters_ascend = false, writer_.opaque(value.literal);
      case Op::column: return qualifier(value), close(start, NodeKind::column, name(value.name));
      case Op::star: return qualifier(value), put("*");
      case Op::keyword: return literal(TokenKind::word, value.name);
      case Op::call: return function(value);
      case Op::prefix: return prefix(value, value.symbol == Operator::logical_not ? " " : "");
      case Op::infix: return precedence_of(value) <= Precedence::ands ? connective(value) : operation(value);
      case Op::between: return between(operands);
      case Op::in: return membership(value);
      case Op::tuple: return row(operands, operands.size() == 1 ? NodeKind::parentheses : NodeKind::row);
      case Op::cases: return cases(value), close(start, NodeKind::cases);
      case Op::affinity: return put("CAST(", operands[0], " AS "), type_name(value.name), put(")"), close(start, NodeKind::cast);
      case Op::collate: return collation(value);
      case Op::scalar: return subquery(*value.query);
      case Op::exists: return put("EXISTS "), subquery(*value.query), close(start, NodeKind::exists);
      case Op::parentheses: return value.is_optional() ? put(Tight{operands[0]}) : parentheses(operands[0]);
      default: stop(SqlState::internal_error, "an expression has no form in SQLite's dialect", value.offset);
    }
  }

  static Tight compared(const Value& value) { return {value, Precedence::bits}; }

  void note_parameter(const Value& value) {
    out_.parameters_ascend &= value.place() == out_.parameters + 1;
    out_.parameters = std::max(out_.parameters, value.place());
  }

  void stored(const Value& value) {
    for (const Value& piece : value.operands) put(Tight{piece});
    const sql::SyntaxNode* const root = stored_root(value);
    // A definition is printed without a tree, and keeps the comments at both ends of the text, which a copy of the root lacks.
    if (root == nullptr || !root->is_expression() || !writer_.makes_tree()) return writer_.opaque(value.literal);
    writer_.copy(*value.parsed, root->span, nullptr);
  }

  void type_name(std::string_view type) { is_word(type) ? void(writer_.token(TokenKind::word, type)) : writer_.opaque(type); }
  void subquery(const Select& select) { node(NodeKind::subquery, "(", select, ")"); }

  void number(std::string_view text) {
    const Start start = writer_.open();
    if (text.starts_with('-'))
      return put("-"), number(text.substr(1)), close(start, NodeKind::unary, start.token, Precedence::sign);
    if (text == "TRUE" || text == "FALSE") return literal(TokenKind::word, text);
    if (text.empty() || text.find_first_not_of("0123456789.eE+-") != std::string_view::npos || text.front() == '+')
      return writer_.opaque(text);
    literal(std::ranges::all_of(text, sql::is_digit) ? TokenKind::integer : TokenKind::real, text);
  }

  void qualifier(const Value& column) {
    if (!column.source.empty()) name(column.source), put(".");
  }

  void row(std::span<const Value> values, NodeKind kind = NodeKind::row) {
    const Start start = writer_.open();
    put("("), list("", values), put(")"), close(start, kind);
  }

  void prefix(const Value& value, std::string_view space) {
    const Start start = writer_.open();
    const Precedence own = precedence_of(value);
    put(name_of(value.symbol), space, Tight{value.operands[0], own == Precedence::nots ? own : Precedence::atom});
    close(start, NodeKind::unary, start.token, own);
  }

  /// Stored expressions have (- x).
  void parentheses(const Value& value) {
    const Start start = writer_.open();
    const bool has_sign = value.op == Op::prefix && (value.symbol == Operator::minus || value.symbol == Operator::plus);
    put("("), has_sign ? prefix(value, " ") : put(value), put(")"), close(start, NodeKind::parentheses);
  }

  /// All terms in a row are children of one node, however they are nested here. Empty slots may leave only one.
  void connective(const Value& value) {
    const Start start = writer_.open();
    terms(value);
    if (writer_.open().nodes < start.nodes + 2) return;
    close(start, value.symbol == Operator::logical_and ? NodeKind::conjunction : NodeKind::disjunction, no_token,
          precedence_of(value));
  }

  void terms(const Value& value) {
    for (const Value& operand : value.operands) {
      const Value* const term = filled(operand);
      const bool is_first = &operand == value.operands.begin();
      if (!is_first && term == nullptr && value.symbol == Operator::logical_and) continue;
      if (!is_first) put(" ", name_of(value.symbol), " ");
      if (term != nullptr && term->op == Op::infix && term->symbol == value.symbol) terms(*term);
      else put(Tight{operand, precedence_of(value)});
    }
  }

  void operation(const Value& value) {
    const Start start = writer_.open();
    const Precedence own = precedence_of(value.symbol);
    const bool compares = own < Precedence::bits;
    const Precedence left = compares ? Precedence::bits : own;
    const Precedence right = compares ? left : static_cast<Precedence>(std::to_underlying(own) + 1);
    put(Tight{value.operands[0], left});
    for (size_t i = 1; i < value.operands.size(); ++i) {
      put(" ");
      const size_t token = operator_name(value.symbol);
      put(" ", Tight{value.operands[i], right});
      if (compares && i == 1 && value.operands.size() > 2) put(" ESCAPE ", Tight{value.operands[++i]});
      close(start, NodeKind::binary, token, own);
    }
  }

  void between(const Operands& operands) {
    const Start start = writer_.open();
    put(compared(operands[0]));
    const size_t token = writer_.open().token;
    put(" BETWEEN ", compared(operands[1]), " AND ", compared(operands[2]));
    close(start, NodeKind::between, token, Precedence::equality);
  }

  void collation(const Value& value) {
    const Start start = writer_.open();
    put(Tight{value.operands[0], Precedence::collation}, " COLLATE ");
    close(start, NodeKind::collate, routine_name(value.name) - 1, Precedence::collation);
  }

  void membership(const Value& value) {
    const Start start = writer_.open();
    const std::span<const Value> items = std::span{value.operands}.subspan(1);
    put(compared(value.operands[0]), " ");
    const size_t token = operator_name(value.symbol);
    put(" ");
    if (value.query) subquery(*value.query);
    else if (value.operands[0].op == Op::tuple && !items.empty()) listed_rows(items);
    else row(items);
    close(start, NodeKind::in, token, Precedence::equality);
  }

  void listed_rows(std::span<const Value> items) {
    const Start start = writer_.open();
    put("(");
    const Start values = writer_.open();
    for (std::string_view before = "VALUES "; const Value& item : items) {
      put(std::exchange(before, ", "));
      item.op == Op::tuple ? row(item.operands) : (writer_.opaque({}), put(item));
    }
    close(values, NodeKind::values), close(values, NodeKind::query);
    put(")"), close(start, NodeKind::subquery);
  }

  void cases(const Value& value) {
    std::span<const Value> rest = value.operands;
    put("CASE");
    if (value.has_subject()) put(" ", rest.front()), rest = rest.subspan(1);
    for (; rest.size() > 1; rest = rest.subspan(2)) put(" WHEN ", rest[0], " THEN "), node(NodeKind::outcome, rest[1]);
    if (!rest.empty()) put(" ELSE "), node(NodeKind::outcome, rest.front());
    put(" END");
  }

  void function(const Value& value) {
    const Start start = writer_.open();
    const Clauses* const clauses = value.clauses.get();
    if (value.name == "RAISE") writer_.opaque({});  // its keyword is no expression
    routine_name(value.name), put("(");
    list(clauses != nullptr && clauses->distinct ? "DISTINCT " : "", value.operands);
    put(")");
    if (clauses != nullptr && clauses->filter) put(" FILTER (WHERE "), node(NodeKind::where, *clauses->filter), put(")");
    if (clauses != nullptr && clauses->window) put(" OVER "), node(NodeKind::window, "(", *clauses->window, ")");
    close(start, NodeKind::call, start.token);
  }

  void add(const Window& window) {
    list("PARTITION BY ", window.partition);
    list(" ORDER BY ", NodeKind::order_by, window.order);
    if (window.unit == Window::Unit::none) return;
    put(word_for(window.unit, {"", " RANGE", " ROWS", " GROUPS"}), " BETWEEN ", window.start, " AND ", window.end,
        word_for(window.exclusion, {"", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP", " EXCLUDE TIES"}));
  }

  void add(const Window::Edge& edge) {
    if (edge.offset) put(Tight{*edge.offset});
    else if (edge.side != Window::Edge::Side::current) put("UNBOUNDED");
    put(word_for(edge.side, {" PRECEDING", "CURRENT ROW", " FOLLOWING"}));
  }

  void add(const SortKey& key) {
    const bool moves_nulls = key.value.kind.nullable && key.nulls_first == key.descending;
    node(NodeKind::sort_term, key.value, key.descending ? " DESC" : "",
         !moves_nulls      ? ""
         : key.nulls_first ? " NULLS FIRST"
                           : " NULLS LAST");
  }

  // Queries.

  void query(const Select& select, bool is_inner) {
    const Start start = writer_.open();
    const size_t verb = clauses(select, is_inner);
    close(start, select.shape == Select::Shape::change ? NodeKind::change : NodeKind::query, verb);
  }

  /// Returns the token behind the WITH.
  size_t clauses(const Select& select, bool is_inner) {
    if (!select.with.empty()) with(select), put(" ");
    const Start body = writer_.open();
    switch (select.shape) {
      case Select::Shape::plain: plain(select, is_inner), close(body, NodeKind::select); break;
      case Select::Shape::values: list("VALUES ", select.rows), close(body, NodeKind::values); break;
      case Select::Shape::compound: compound(select.terms); break;
      case Select::Shape::change: change(select); break;
    }
    list(" ORDER BY ", NodeKind::order_by, select.order);
    if (is_printed(select.limit)) put(" LIMIT "), limit(select);
    return body.token;
  }

  void limit(const Select& select) {
    const Start start = writer_.open();
    put(*select.limit);
    const size_t between = is_printed(select.offset) ? writer_.open().token : no_token;
    if (between != no_token) put(" OFFSET ", *select.offset);
    close(start, NodeKind::limit, between);
  }

  void with(const Select& select) {
    const Start start = writer_.open();
    for (std::string_view before = select.recursive ? "WITH RECURSIVE " : "WITH "; const Common& part : select.with) {
      put(std::exchange(before, ", "));
      if (part.query->change) writer_.opaque({});  // SQLite never sees it there
      common_table(part, *part.query);
    }
    close(start, NodeKind::with);
  }

  void common_table(const Common& head, const auto& body) {
    const Start start = writer_.open();
    name(head.id);
    if (!head.columns.empty()) names(head.columns | std::views::transform(&NamedKind::name));
    put(" AS ", word_for(head.storage, {"", "MATERIALIZED ", "NOT MATERIALIZED "}), "(", body, ")");
    close(start, NodeKind::common_table, start.token);
  }

  void add(const PrintedPart& part) {
    const Start start = writer_.open();
    if (!part.body.empty()) return embed(*part.body.parsed(), start);
    if (part.rows.empty() || part.columns == 0) {
      Select none = select_of(std::vector<Value>(part.columns, null_value()));
      none.where = integer_constant(0);
      return put(none);
    }
    for (std::string_view before = "VALUES "; const auto& cells : part.rows)
      put(std::exchange(before, ", ")), row(std::vector{std::from_range, cells | std::views::transform(literal_of)});
    close(start, NodeKind::values), close(start, NodeKind::query);
  }

  /// Copies a statement that was printed before, with the marks at its end. A WITH that was written since `start` becomes a child of its root.
  void embed(const sql::ParsedStatement& s, Start start) {
    const sql::SyntaxNode* const root = s.tree().root();
    if (root == nullptr) return writer_.opaque(s.text);
    const size_t first = writer_.open().token;
    writer_.copy(s, root->span, root);
    close(start, root->kind, first + root->token);
    writer_.gap(s.text.substr(s.tokens.back().end()));
  }

  void plain(const Select& select, bool is_inner) {
    put(select.distinct ? "SELECT DISTINCT " : "SELECT ");
    const Start start = writer_.open();
    if (select.targets.empty()) literal(TokenKind::word, "NULL"), close(start, NodeKind::result);
    results(select, is_inner), close(start, NodeKind::results);
    rows(select);
    list(" GROUP BY ", NodeKind::group_by, select.group);
    clause(" HAVING ", NodeKind::having, select.having);
  }

  void add(const std::vector<Value>& values) {
    values.size() == 1 && values.front().op == Op::items ? put(values.front()) : row(values);
  }

  void compound(const std::vector<Term>& terms) {
    for (const Term& term : terms) {
      if (&term != terms.data()) put(word_for(term.operation, {" UNION ", " INTERSECT ", " EXCEPT "}), term.all ? "ALL " : "");
      if (term.query->has_own_clauses()) writer_.opaque({});  // they would belong to the whole
      clauses(*term.query, true);
    }
  }

  void results(const Select& select, bool is_inner) {
    const std::span<const Target> targets = select.targets;
    std::vector<std::string> labels = is_inner ? select.names() : std::vector<std::string>{};
    for (size_t i = 0; !is_inner && i < targets.size(); ++i)
      labels.push_back(targets[i].name == "?column?" && !select.change ? "" : targets[i].name);
    for (size_t i = 0; i < targets.size(); ++i) {
      const Target& target = targets[i];
      if (i > 0) put(", ");
      const Start start = writer_.open();
      if (is_star(targets.subspan(i)) && std::ranges::equal(targets.subspan(i, target.star_size),
                                                            std::span{labels}.subspan(i, target.star_size), {}, &Target::name)) {
        if (!select.change) qualifier(target.value);
        put("*"), close(start, NodeKind::star);
        i += target.star_size - 1;
        continue;
      }
      put(target.value);
      const bool has_label = target.value.op == Op::column && target.value.name == labels[i] && !target.keeps_name;
      const bool needs_alias = !has_label && !target.name.empty() && !labels[i].empty() && !target.is_open();
      close(start, target.is_open() ? NodeKind::star : NodeKind::result, needs_alias ? alias(labels[i]) : no_token);
    }
  }

  size_t alias(std::string_view label) { return put(" AS "), name(label); }

  void rows(const Select& select) {
    if (!select.from.empty()) put(" FROM ");
    const Start start = writer_.open();
    for (const From& from : select.from) {
      const bool is_first = &from == select.from.data();
      const bool is_cross = from.shape != From::Shape::join && from.join == From::Join::cross;
      if (!is_first && is_cross) join_words(from.join, false);
      if (!is_first && !is_cross) node(NodeKind::join, ", ");
      if (!is_first && has_right_join(from)) source(from, nullptr);  // to SQLite a comma is a join like the others
      else sources(from);
    }
    if (!select.from.empty()) close(start, NodeKind::from);
    clause(" WHERE ", NodeKind::where, select.where);
  }

  /// The sources and joins of an item, without a node around them.
  void sources(const From& from) {
    if (from.shape != From::Shape::join) return source(from, nullptr);
    sources(*from.left), join_words(from.join, from.natural), source(*from.right, &from);
  }

  void join_words(From::Join join, bool is_natural) {
    const Start start = writer_.open();
    put(is_natural ? " NATURAL" : "", word_for(join, {"", " CROSS", " LEFT", " RIGHT", " FULL"}), " JOIN ");
    writer_.close(start, {.kind = NodeKind::join,
                          .keeps_left = join == From::Join::left || join == From::Join::full,
                          .keeps_right = join >= From::Join::right,
                          .is_natural = is_natural,
                          .is_cross = join == From::Join::cross});
  }

  /// `join`: whose right side it is; may be nullptr.
  void source(const From& from, const From* join) {
    const Start start = writer_.open();
    source_item(from);
    const bool has_label =
        from.shape <= From::Shape::common && from.id == from.name && from.space.empty() && !from.checks_policies;
    const bool is_nested = from.shape == From::Shape::join;
    const size_t label = !is_nested && !from.id.empty() && (!has_label || !from.view_path.empty()) ? alias(from.id) : no_token;
    if (!is_nested && from.not_indexed) put(" NOT INDEXED");
    if (join != nullptr) clause(" ON ", NodeKind::on, join->on);
    if (join != nullptr && !join->merged.empty()) put(" USING "), names(join->merged);
    close(start, NodeKind::source, label);
  }

  void source_item(const From& from) {
    const Start start = writer_.open();
    switch (from.shape) {
      case From::Shape::join: {
        put("(");
        const Start inner = writer_.open();
        return sources(from), close(inner, NodeKind::from), put(")"), close(start, NodeKind::nested_join);
      }
      case From::Shape::subquery: return subquery(*from.query);
      case From::Shape::function:
        out_.table_functions.push_back(from.name);
        is_word(from.name) ? name(from.name) : routine_name(from.name);
        return put("("), list("", from.arguments), put(")"), close(start, NodeKind::table_call, start.token);
      default:
        if (!from.space.empty()) name(from.space), put(".");
        close(start, NodeKind::table, name(from.name));
        marks(from.view_path, from.checks_policies);
    }
  }

  /// What the session's check of rights finds behind the name of a relation.
  void marks(std::string_view view_path, bool checks_policies) {
    writer_.gap(view_path);
    if (checks_policies) writer_.gap(sql::locked_clause());
  }

  // Changes.

  void change(const Select& select) {
    const Change& what = *select.change;
    put(word_for(what.verb, {"INSERT", "UPDATE", "DELETE"}),
        word_for(what.policy, {"", " OR ABORT", " OR FAIL", " OR IGNORE", " OR REPLACE", " OR ROLLBACK"}),
        word_for(what.verb, {" INTO ", " ", " FROM "}));
    const Start target = writer_.open();
    close(target, NodeKind::target, name(what.target));
    marks(what.view_path, what.checks_policies);
    if (what.rows && what.lists_columns) put(" "), names(what.columns);
    if (what.rows) put(" ", Outermost{*what.rows});
    else if (what.verb == Change::Verb::insert) put(" DEFAULT VALUES");
    if (what.upsert) put(*what.upsert);
    list(" SET ", what.assignments);
    rows(select);
    if (select.targets.empty() && !what.check) return;
    put(" RETURNING ");
    const Start start = writer_.open();
    results(select, false);
    if (what.check) put(select.targets.empty() ? "" : ", "), node(NodeKind::result, *what.check);
    close(start, NodeKind::results);
  }

  void add(const Upsert& upsert) {
    put(" ON CONFLICT ");
    if (!upsert.keys.empty()) {
      put("(");
      const Start start = writer_.open();
      for (std::string_view comma; const Value& key : upsert.keys)
        put(std::exchange(comma, ", ")), node(NodeKind::sort_term, key);
      close(start, NodeKind::order_by), put(")");
    }
    clause(" WHERE ", NodeKind::where, upsert.index_where);
    put(upsert.assignments.empty() ? " DO NOTHING" : " DO UPDATE");
    list(" SET ", upsert.assignments);
    clause(" WHERE ", NodeKind::where, upsert.where);
  }

  void add(const Assignment& assignment) {
    const Start start = writer_.open();
    assignment.columns.size() == 1 ? void(name(assignment.columns.front())) : names(assignment.columns);
    put(" = ", assignment.value), close(start, NodeKind::assignment);
  }

  const Slots* slots_;
  sql::StatementWriter writer_;
  Printed out_;
};

}  // namespace

Printed print(const Select& statement, const Slots& slots, bool is_view) {
  return is_view ? Printer{&slots}.of(statement) : Printer{&slots}.of(Outermost{statement});
}

Printed print_with_tree(const Select& statement, const Slots& slots) { return Printer{&slots, true}.of(Outermost{statement}); }

sql::StatementPtr print_statement(const Select& statement, const Slots& slots) {
  return statement_of(print_with_tree(statement, slots));
}

std::string print(const Value& value) { return Printer{}.of(value).sql; }

std::string print_operand(const Value& value) { return Printer{}.of(Tight{value}).sql; }

Value printed_items(std::span<const Value> items) {
  Printed list = Printer{}.of_list(items);
  return {.op = Op::items, .number = static_cast<int32_t>(list.parameters), .literal = std::move(list.sql)};
}

std::string sql_name(std::string_view name) {
  const bool truth = sql::equal_nocase(name, "true") || sql::equal_nocase(name, "false");  // which are no keywords to SQLite
  if (is_word(name) && !truth && sqlite3_keyword_check(name.data(), static_cast<int>(name.size())) == 0) return std::string{name};
  std::string out = "`";
  for (const char c : name) out.append(c == '`' ? 2 : 1, c);
  return out + '`';
}

PrintedPart print_part(const Select& statement, size_t place, const Slots& slots) {
  Common head = statement.with[place];
  const sql::PrintedStatement body{statement_of(Printer{&slots, true}.of(*std::exchange(head.query, nullptr)))};
  return {.head = std::move(head), .is_recursive = statement.recursive, .body = body};
}

sql::StatementPtr print_behind(std::span<const PrintedPart> parts, const sql::StatementPtr& statement) {
  return parts.empty() ? statement : statement_of(Printer{nullptr, true}.behind(parts, *statement));
}

}  // namespace ddb::pg::queries
