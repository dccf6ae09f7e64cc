#include "pg/query/rewrite/function_bodies.hpp"

#include <algorithm>
#include <array>

#include "base/assert.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/callee.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/scan.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

namespace {

/// The SQL function compares elements of arrays, and equal ones of this type may have different texts: its twin takes the type.
bool compares_by_value(std::string_view function, const Kind& element) {
  static constexpr std::array<std::string_view, 7> functions{"pg_array_contains", "pg_array_within", "pg_array_overlaps",
                                                             "array_remove",      "array_replace",   "array_position",
                                                             "array_positions"};
  return std::ranges::count(functions, function) > 0 && has_several_texts(element);
}

/// With anonymous records in place of composite types, so that a connection without the schema knows all fields.
std::vector<NamedKind> anonymous_fields(const Kind& record) {
  std::vector<NamedKind> out = record.fields ? *record.fields : std::vector<NamedKind>{};
  for (auto& [name, kind] : out) {
    if (!kind.fields) continue;
    const Kind inner = record_kind(anonymous_fields(kind));
    kind = is_array(kind.type) ? array_kind(inner) : inner;
  }
  return out;
}

/// The table is a part of the program, so a body that does not parse is a bug.
class BodyParser {
 public:
  BodyParser(const Signature& signature, std::span<const Value> arguments)
      : rest_{signature.sql}, arguments_{arguments}, instance_{instance_of(signature, arguments)} {}

  std::vector<Value> columns() {
    std::vector<Value> out;
    do out.push_back(expression(false));
    while (take("; "));
    DDB_ASSERT(rest_.empty());
    return out;
  }

 private:
  bool take(std::string_view words) { return take_prefix(rest_, words); }
  void expect(std::string_view words) {
    const bool is_there = take(words);
    DDB_ASSERT(is_there);
  }
  std::string_view take_before(std::string_view ends) {
    const std::string_view word = rest_.substr(0, rest_.find_first_of(ends));
    rest_.remove_prefix(word.size());
    return word;
  }

  /// Stored indexes have the operands of an inner operator in parentheses, and a body that is only an argument.
  Value expression(bool is_inner) {
    Value left = operand();
    if (!take(" ")) return is_inner || left.op == Op::call ? left : as_atom(left);
    const auto side = [&](const Value& value) { return is_inner ? as_atom(value) : value; };
    left = side(left);
    if (take("IN (")) return in_list(left, list());
    if (take("IS NULL")) return null_test(left);
    if (take("BETWEEN ")) {
      const Value low = side(operand());
      expect(" AND ");
      return between(left, low, side(operand()));
    }
    do {
      const Operator symbol = operator_named(take_before(" "));
      DDB_ASSERT(symbol != Operator::none);
      expect(" ");
      left = infix(left, symbol, side(operand()), dynamic);
    } while (take(" "));
    return left;
  }

  Value operand() {
    if (take("$T")) return integer_constant(instance_.range);
    if (take("$K")) return text_constant(kinds_text(anonymous_fields(instance_.element)));
    if (take("$")) return arguments_[static_cast<size_t>(take_before(" ,;)").front() - '1')];
    if (take("- ")) return prefixed(Operator::minus, operand());
    if (take("+ ")) return prefixed(Operator::plus, operand());
    if (take("~")) return prefixed(Operator::bit_not, operand());
    if (take("(")) return parenthesized(list().front());
    if (take("'")) {
      const std::string_view text = take_before("'");
      expect("'");
      return text_constant(std::string{text});
    }
    if (take("CAST(")) {
      const Value value = operand();
      expect(" AS REAL)");
      return with_affinity(value, "REAL", oid::float8);
    }
    const std::string_view word = take_before(" ,;()");
    if (word.front() == '-' || sql::is_digit(word.front())) return number_constant(std::string{word}, oid::int8);
    return function(word);
  }

  Value function(std::string_view name) {
    if (has_numeric_ends(instance_.range) && name == "pg_range_end") name = "pg_exact_range_end";
    if (has_numeric_ends(instance_.range) && name == "pg_range_of") name = "pg_exact_range_of";
    if (take("(")) return call(name, dynamic, list());
    std::vector<Value> all(arguments_.begin(), arguments_.end());
    const Kind& element = instance_.element;
    if (!compares_by_value(name, element)) return call(name, dynamic, std::move(all));
    all.push_back(element.fields || !element.collation.empty() ? text_constant(order_of_field(element))
                                                               : integer_constant(element.type));
    return call(std::string{name} + "_as", dynamic, std::move(all));
  }

  /// Takes the closing parenthesis, too.
  std::vector<Value> list() {
    std::vector<Value> out;
    while (!take(")")) {
      if (take("$*")) out.insert(out.end(), arguments_.begin(), arguments_.end());
      else out.push_back(expression(true));
      take(", ");
    }
    return out;
  }

  std::string_view rest_;
  const std::span<const Value> arguments_;
  const Instance instance_;
};

}  // namespace

std::vector<Value> function_body(const Signature& signature, std::span<const Value> arguments) {
  return BodyParser{signature, arguments}.columns();
}

bool repeats_argument(const Signature& signature, size_t place) {
  std::vector<Value> arguments(std::max(signature.takes.size(), place + 1), null_value());
  arguments[place] = parameter_value(1);
  size_t uses = 0;
  for (const Value& column : function_body(signature, arguments))
    walk(column, {.value = [&](const Value& one) { return uses += one.op == Op::parameter ? 1 : 0, true; }});
  return uses > 1;
}

}  // namespace ddb::pg::queries
