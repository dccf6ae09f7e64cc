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

using sql::Precedence;

bool is_word(std::string_view name) {
  const auto is_letter = [](char c) { return (sql::lower(c) >= 'a' && sql::lower(c) <= 'z') || sql::is_digit(c) || c == '_'; };
  return !name.empty() && !sql::is_digit(name.front()) && std::ranges::all_of(name, is_letter);
}

/// Of functions and collations, which may be keywords, as replace() is.
std::string routine_name(std::string_view name) { return is_word(name) ? std::string{name} : sql::quote_name(name); }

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

Precedence precedence_of(const Value& value) {
  switch (value.op) {
    case Op::number: return value.literal.starts_with('-') ? Precedence::sign : Precedence::atom;
    case Op::prefix: return value.symbol == Operator::logical_not ? Precedence::nots : Precedence::sign;
    case Op::infix: return precedence_of(value.symbol);
    case Op::between:
    case Op::in: return Precedence::equality;
    case Op::collate: return Precedence::collation;
    default: return Precedence::atom;
  }
}

bool has_right_join(const From& from) {
  return from.shape == From::Shape::join && (from.join >= From::Join::right || has_right_join(*from.left));
}

std::string literal_of(const codec::Value& value) {
  if (const auto* integer = std::get_if<int64_t>(&value)) return fmt::format("{}", *integer);
  if (const auto* text = std::get_if<std::string>(&value)) return sql::quote_text(*text);
  if (const auto* real = std::get_if<double>(&value))
    return std::isfinite(*real) ? fmt::format("{:.17e}", *real) : fmt::format("pg_float8('{}')", *real);
  return codec::is_null(codec::to_view(value)) ? "NULL" : sql::shown(value);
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

class Printer {
 public:
  explicit Printer(const Slots* slots = nullptr) : slots_{slots} {}

  Printed of(const auto&... parts) {
    put(parts...);
    return std::exchange(out_, {});
  }

  Printed of_list(std::span<const Value> items) { return list("", items), of(); }

  PrintedPart part(const Select& select, size_t place) {
    head(select, place);
    return {.head = of().sql, .body = of(*select.with[place].query).sql};
  }

 private:
  void put(const auto&... parts) { (add(parts), ...); }
  void add(std::string_view text) { out_.sql += text; }
  void add(const Value& value) { add(Tight{value, Precedence::none}); }
  void add(const Select& select) { query(select, true); }
  void add(Outermost statement) { query(statement.select, false); }

  /// Prints nothing, not even `before`, of an empty list.
  void list(std::string_view before, const auto& items) {
    for (const auto& item : items) put(std::exchange(before, ", "), item);
  }
  void names(const auto& all) { list("(", all | std::views::transform(sql_name)), put(")"); }
  void clause(std::string_view before, const std::optional<Value>& value) {
    if (value && filled(*value) != nullptr) put(before, *value);
  }

  // Expressions.

  /// nullptr: it is an empty slot.
  const Value* filled(const Value& value) const {
    if (value.op != Op::slot) return &value;
    return slots_ != nullptr && slots_->contains(value.slot()) ? &slots_->at(value.slot()) : value.operands.begin();
  }

  void add(Tight operand) {
    const Value* const value = filled(operand.value);
    if (value == nullptr) put("1");
    else if (precedence_of(*value) < operand.least) put("(", *value, ")");
    else expression(*value);
  }

  void expression(const Value& value) {
    const Operands& operands = value.operands;
    switch (value.op) {
      case Op::null: return put("NULL");
      case Op::number:
      case Op::stored:
        for (const Value& piece : operands) put(Tight{piece});
        return put(value.literal);
      case Op::text: return put(sql::quote_text(value.literal));
      case Op::blob: return put("x'", value.literal, "'");
      case Op::parameter:
        out_.parameters = std::max(out_.parameters, static_cast<size_t>(value.number));
        return put("?", std::to_string(value.number));
      case Op::items: out_.parameters = std::max(out_.parameters, static_cast<size_t>(value.number)); return put(value.literal);
      case Op::column: return qualifier(value), put(sql_name(value.name));
      case Op::star: return qualifier(value), put("*");
      case Op::keyword: return put(value.name);
      case Op::call: return function(value);
      case Op::prefix:
        if (value.symbol == Operator::logical_not) return put("NOT ", Tight{operands[0], Precedence::nots});
        return put(name_of(value.symbol), Tight{operands[0]});
      case Op::infix: return operation(value);
      case Op::between: return put(compared(operands[0]), " BETWEEN ", compared(operands[1]), " AND ", compared(operands[2]));
      case Op::in: return membership(value);
      case Op::tuple: return list("(", operands), put(")");
      case Op::cases: return cases(value);
      case Op::affinity: return put("CAST(", operands[0], " AS ", value.name, ")");
      case Op::collate: return put(Tight{operands[0], Precedence::collation}, " COLLATE ", routine_name(value.name));
      case Op::scalar: return put("(", *value.query, ")");
      case Op::exists: return put("EXISTS (", *value.query, ")");
      case Op::parentheses: return value.is_optional() ? put(Tight{operands[0]}) : parentheses(operands[0]);
      default: stop(SqlState::internal_error, "an expression has no form in SQLite's dialect", value.offset);
    }
  }

  static Tight compared(const Value& value) { return {value, Precedence::bits}; }

  void qualifier(const Value& column) {
    if (!column.source.empty()) put(sql_name(column.source), ".");
  }

  /// Stored expressions have (- x).
  void parentheses(const Value& value) {
    const bool has_sign = value.op == Op::prefix && (value.symbol == Operator::minus || value.symbol == Operator::plus);
    has_sign ? put("(", name_of(value.symbol), " ", Tight{value.operands[0]}, ")") : put("(", value, ")");
  }

  void operation(const Value& value) {
    const Precedence own = precedence_of(value.symbol);
    const bool connects = own <= Precedence::ands, compares = !connects && own < Precedence::bits;
    const Precedence left = compares ? Precedence::bits : own;
    const Precedence right = connects || compares ? left : static_cast<Precedence>(static_cast<uint8_t>(own) + 1);
    put(Tight{value.operands[0], left});
    for (size_t i = 1; i < value.operands.size(); ++i) {
      const Value& next = value.operands[i];
      if (compares && i == 2) put(" ESCAPE ", Tight{next});
      else if (own != Precedence::ands || filled(next) != nullptr) put(" ", name_of(value.symbol), " ", Tight{next, right});
    }
  }

  void membership(const Value& value) {
    put(compared(value.operands[0]), " ", name_of(value.symbol), " (");
    if (value.query) put(*value.query);
    list(value.operands[0].op == Op::tuple ? "VALUES " : "", std::span{value.operands}.subspan(1));
    put(")");
  }

  void cases(const Value& value) {
    std::span<const Value> rest = value.operands;
    put("CASE");
    if (value.has_subject()) put(" ", rest.front()), rest = rest.subspan(1);
    for (; rest.size() > 1; rest = rest.subspan(2)) put(" WHEN ", rest[0], " THEN ", rest[1]);
    list(" ELSE ", rest);
    put(" END");
  }

  void function(const Value& value) {
    const Clauses* const clauses = value.clauses.get();
    put(routine_name(value.name), "(");
    list(clauses != nullptr && clauses->distinct ? "DISTINCT " : "", value.operands);
    put(")");
    if (clauses == nullptr) return;
    if (clauses->filter) put(" FILTER (WHERE ", *clauses->filter, ")");
    if (clauses->window) put(" OVER (", *clauses->window, ")");
  }

  void add(const Window& window) {
    list("PARTITION BY ", window.partition);
    list(" ORDER BY ", window.order);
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
    put(key.value, key.descending ? " DESC" : "");
    if (key.value.kind.nullable && key.nulls_first == key.descending) put(key.nulls_first ? " NULLS FIRST" : " NULLS LAST");
  }

  // Queries.

  void query(const Select& select, bool is_inner) {
    for (size_t i = 0; i < select.with.size(); ++i) head(select, i), put("(", *select.with[i].query, ")");
    if (!select.with.empty()) put(" ");
    switch (select.shape) {
      case Select::Shape::plain: plain(select, is_inner); break;
      case Select::Shape::values: list("VALUES ", select.rows); break;
      case Select::Shape::compound: compound(select.terms); break;
      case Select::Shape::change: change(select); break;
    }
    list(" ORDER BY ", select.order);
    clause(" LIMIT ", select.limit);
    if (select.limit) clause(" OFFSET ", select.offset);
  }

  void head(const Select& select, size_t place) {
    const Common& part = select.with[place];
    put(place > 0 ? ", " : select.recursive ? "WITH RECURSIVE " : "WITH ", sql_name(part.id));
    if (!part.columns.empty()) names(part.columns | std::views::transform(&NamedKind::name));
    put(" AS ", word_for(part.storage, {"", "MATERIALIZED ", "NOT MATERIALIZED "}));
  }

  void plain(const Select& select, bool is_inner) {
    put(select.distinct ? "SELECT DISTINCT " : "SELECT ");
    results(select, is_inner);
    rows(select);
    list(" GROUP BY ", select.group);
    clause(" HAVING ", select.having);
  }

  void add(const std::vector<Value>& row) {
    if (row.size() == 1 && row.front().op == Op::items) put(row.front());
    else list("(", row), put(")");
  }

  void compound(const std::vector<Term>& terms) {
    for (const Term& term : terms) {
      if (&term != terms.data()) put(word_for(term.operation, {" UNION ", " INTERSECT ", " EXCEPT "}), term.all ? "ALL " : "");
      put(*term.query);
    }
  }

  void results(const Select& select, bool is_inner) {
    const std::span<const Target> targets = select.targets;
    std::vector<std::string> labels = is_inner ? select.names() : std::vector<std::string>{};
    for (size_t i = 0; !is_inner && i < targets.size(); ++i)
      labels.push_back(targets[i].name == "?column?" && !select.change ? "" : targets[i].name);
    if (targets.empty()) put("NULL");
    for (size_t i = 0; i < targets.size(); ++i) {
      const Target& target = targets[i];
      if (i > 0) put(", ");
      if (is_star(targets.subspan(i)) && std::ranges::equal(targets.subspan(i, target.star_size),
                                                            std::span{labels}.subspan(i, target.star_size), {}, &Target::name)) {
        if (!select.change) qualifier(target.value);
        put("*");
        i += target.star_size - 1;
        continue;
      }
      put(target.value);
      const bool has_label = target.value.op == Op::column && target.value.name == labels[i] && !target.keeps_name;
      if (!has_label && !target.name.empty() && !labels[i].empty() && !target.is_open()) put(" AS ", sql_name(labels[i]));
    }
  }

  void rows(const Select& select) {
    for (const From& from : select.from) {
      if (&from == select.from.data()) put(" FROM ", from);
      else if (has_right_join(from)) put(", (", from, ")");  // to SQLite a comma is a join like the others
      else put(from.shape != From::Shape::join && from.join == From::Join::cross ? " CROSS JOIN " : ", ", from);
    }
    clause(" WHERE ", select.where);
  }

  void add(const From& from) {
    switch (from.shape) {
      case From::Shape::join: return join(from);
      case From::Shape::subquery: put("(", *from.query, ")"); break;
      case From::Shape::function:
        out_.table_functions.push_back(from.name);
        put(is_word(from.name) ? sql_name(from.name) : sql::quote_name(from.name), "("), list("", from.arguments), put(")");
        break;
      default:
        if (!from.space.empty()) put(sql_name(from.space), ".");
        put(sql_name(from.name), from.view_path, from.checks_policies ? sql::locked_clause() : "");
    }
    const bool has_label =
        from.shape <= From::Shape::common && from.id == from.name && from.space.empty() && !from.checks_policies;
    if (!from.id.empty() && (!has_label || !from.view_path.empty())) put(" AS ", sql_name(from.id));
    if (from.not_indexed) put(" NOT INDEXED");
  }

  void join(const From& from) {
    put(*from.left, from.natural ? " NATURAL" : "", word_for(from.join, {"", " CROSS", " LEFT", " RIGHT", " FULL"}), " JOIN ");
    from.right->shape == From::Shape::join ? put("(", *from.right, ")") : put(*from.right);
    clause(" ON ", from.on);
    if (!from.merged.empty()) put(" USING "), names(from.merged);
  }

  // Changes.

  void change(const Select& select) {
    const Change& what = *select.change;
    put(word_for(what.verb, {"INSERT", "UPDATE", "DELETE"}),
        word_for(what.policy, {"", " OR ABORT", " OR FAIL", " OR IGNORE", " OR REPLACE", " OR ROLLBACK"}),
        word_for(what.verb, {" INTO ", " ", " FROM "}), sql_name(what.target), what.view_path);
    if (what.checks_policies) put(sql::locked_clause());
    if (what.rows && what.lists_columns) put(" "), names(what.columns);
    if (what.rows) put(" ", Outermost{*what.rows});
    else if (what.verb == Change::Verb::insert) put(" DEFAULT VALUES");
    if (what.upsert) put(*what.upsert);
    list(" SET ", what.assignments);
    rows(select);
    if (!select.targets.empty()) put(" RETURNING "), results(select, false);
    if (what.check) put(select.targets.empty() ? " RETURNING " : ", ", *what.check);
  }

  void add(const Upsert& upsert) {
    put(" ON CONFLICT ");
    if (!upsert.keys.empty()) put(upsert.keys);
    clause(" WHERE ", upsert.index_where);
    put(upsert.assignments.empty() ? " DO NOTHING" : " DO UPDATE");
    list(" SET ", upsert.assignments);
    clause(" WHERE ", upsert.where);
  }

  void add(const Assignment& assignment) {
    assignment.columns.size() == 1 ? put(sql_name(assignment.columns.front())) : names(assignment.columns);
    put(" = ", assignment.value);
  }

  const Slots* slots_;
  Printed out_;
};

}  // namespace

Printed print(const Select& statement, const Slots& slots, bool is_view) {
  return is_view ? Printer{&slots}.of(statement) : Printer{&slots}.of(Outermost{statement});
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
  return Printer{&slots}.part(statement, place);
}

std::string print_behind(std::span<const PrintedPart> parts, std::string_view statement) {
  std::string out;
  for (const PrintedPart& part : parts) out.append(part.head).append("(").append(part.body).append(")");
  return out.append(parts.empty() ? "" : " ").append(statement);
}

std::string print_rows(std::span<const std::vector<codec::Value>> rows, size_t columns) {
  if (rows.empty() || columns == 0) {
    Select none = select_of(std::vector<Value>(columns, null_value()));
    none.where = integer_constant(0);
    return print(none).sql;
  }
  std::string out;
  for (const auto& row : rows)
    out += fmt::format("{}({})", out.empty() ? "VALUES " : ", ", fmt::join(row | std::views::transform(literal_of), ", "));
  return out;
}

}  // namespace ddb::pg::queries
