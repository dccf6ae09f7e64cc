#include "pg/query/rewrite/portable.hpp"

#include <algorithm>

#include "pg/query/rewrite/calls.hpp"
#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/constants.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/sqlite_forms.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/array.hpp"
#include "pg/type/column_conversion.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "sql/condition/index_trees.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/expression_text.hpp"
#include "sql/schema_text/sqlite_features.hpp"

namespace ddb::pg::queries {

namespace {

/// It is compared byte by byte, and has no padding.
bool is_plain_text(const Value& bound) {
  const bool is_implied = bound.op == Op::conversion && bound.coercion() == Coercion::implicit;
  return (bound.type() == oid::text || bound.type() == oid::varchar) && bound.kind.collation.empty() &&
         (!is_implied || is_plain_text(bound.operands[0]));
}

bool is_cast_column(const Value& bound) {
  return bound.op == Op::conversion ? is_cast_column(bound.operands[0]) : bound.op == Op::column;
}

bool is_small_positive(const Value& bound) {
  return bound.op == Op::number && is_integer(bound.type()) && bound.literal.front() > '0' && bound.literal.size() < 10;
}

/// True if SQLite's REGEXP reads the pattern as PostgreSQL does: it has no options, lazy quantifiers, named classes, or escapes but \d.
bool is_plain_pattern(const Value& pattern) {
  const auto differs = [](char first, char second) {
    if (first == '\\') return !std::string_view{"d.*+?()[]{}|^$\\"}.contains(second);
    return second == '?' ? std::string_view{"(*+?}"}.contains(first) : first == '[' && second == ':';
  };
  return pattern.op == Op::text && std::ranges::adjacent_find(pattern.literal, differs) == pattern.literal.end();
}

/// Only PostgreSQL's clients have its regexp() under that name.
Value with_qualified_regexp(Value value) {
  if (value.op == Op::call && value.name == "regexp") value.name.insert(0, sql::postgres_function_prefix);
  return value.op == Op::call ? value : mapped(std::move(value), {.value = with_qualified_regexp});
}

Value portable_regexp(Rewriter& rewriter, const Value& bound) {
  std::vector<Value> arguments = rewritten_operands(rewriter, bound);
  if (bound.signature->name == "~" && is_plain_text(bound.operands[0]) && is_plain_pattern(arguments[1]))
    return regexp_match(arguments[0], arguments[1], bound.symbol == Operator::logical_not, false);
  return with_qualified_regexp(rewrite_function(rewriter, bound, std::move(arguments)));
}

std::optional<Value> portable_function(Rewriter& rewriter, const Value& bound) {
  const std::string_view name = bound.signature->name;
  const Operands& given = bound.operands;
  if (given.empty()) return std::nullopt;
  if ((name == "~" || name == "~*") && given.size() == 2 && is_string(given[0].type())) return portable_regexp(rewriter, bound);
  const bool divides = (name == "/" || name == "%") && is_integer(given[0].type()) && is_small_positive(given[1]);
  const bool matches = name == "~~" && given.size() == 2 && std::ranges::all_of(given, is_plain_text);
  const bool cuts = (name == "substr" || name == "substring" || name == "left") && is_plain_text(given[0]) &&
                    std::all_of(given.begin() + 1, given.end(), is_small_positive);
  if (!divides && !matches && !((cuts || name == "jsonb_typeof") && is_cast_column(given[0]))) return std::nullopt;

  std::vector<Value> arguments = rewritten_operands(rewriter, bound);
  const bool negate = bound.symbol == Operator::logical_not;
  if (name == "jsonb_typeof") return json_type_name(arguments[0]);
  if (name == "left") return called("substr", arguments[0], oid::text, {1, arguments[1]});
  if (cuts) return call(name, oid::text, std::move(arguments));
  if (divides && !arguments[0].unchecked) return infix(arguments[0], operator_named(name), arguments[1], bound.type());
  if (auto glob = matches ? like_as_glob(arguments[0], arguments[1], negate) : std::nullopt) return glob;
  return rewrite_function(rewriter, bound, std::move(arguments));
}

/// There is no schema where it is evaluated, so state < 'done' becomes state IN ('new', 'running'). Only earlier labels are named: one
/// that is appended to the type is then on the right side.
std::optional<Value> compared_with_label(Rewriter& rewriter, const Value& bound) {
  const bool is_mirrored = bound.operands[0].form == Form::constant;
  const Value &value = bound.operands[is_mirrored ? 1 : 0], &label = bound.operands[is_mirrored ? 0 : 1];
  const auto type = label.form == Form::constant ? Enumeration::find(rewriter.context.schema, value.type()) : std::nullopt;
  const auto place = type ? type->place(label.literal) : std::nullopt;
  if (!place) return std::nullopt;
  const bool below = (bound.symbol == Operator::less || bound.symbol == Operator::less_equal) != is_mirrored;
  const bool or_equal = bound.symbol == Operator::less_equal || bound.symbol == Operator::greater_equal;
  const auto labels = std::span{type->labels}.first(*place + (below == or_equal ? 1 : 0));
  const Value list = completed({.op = Op::stored, .literal = sql::ordered_labels(labels)});
  if (labels.empty()) return infix(rewriter.value(value), below ? Operator::equal : Operator::not_equal, list);
  return in_list(rewriter.value(value), {list}, !below);
}

/// A comparison, greatest() or least() of any labels, by their places. ALTER TYPE translates it again.
std::optional<Value> by_label_places(Rewriter& rewriter, const Value& bound) {
  const auto type = Enumeration::find(rewriter.context.schema, bound.operands[0].type());
  if (!type || rewriter.context.is_loose()) return std::nullopt;
  const Value labels = text_constant(array_text({type->labels.begin(), type->labels.end()}));
  std::vector<Value> places = rewritten_operands(rewriter, bound);
  for (Value& one : places) one = call("array_position", oid::int4, {labels, one});
  if (bound.op == Op::comparison) return infix(places[0], bound.symbol, places[1]);
  return call("pg_array_item", bound.kind, {labels, call(bound.name, oid::int4, std::move(places)), 1});
}

/// Only a session can look up the fields of a composite type, or the labels of an enumeration.
std::optional<Value> portable_made_value(Rewriter& rewriter, const Value& bound) {
  const sql::Schema& schema = rewriter.context.schema;
  const Value& given = bound.operands[0];
  const auto made = made_type(schema, bound.type());
  if (!made || (!bound.name.empty() && declared_type(bound.name).drops_zeros)) return std::nullopt;
  if (given.op == Op::text) {
    const auto read = column_types.conversion_to(keeping_zeros(made_declaration(schema, made->name, made->array)), &schema);
    if (read)
      return with_kind(constant_of(value_at(read(std::string_view{given.literal}), given.offset), bound.type()), bound.kind);
  }
  if (given.type() != bound.type()) return std::nullopt;
  if (given.form != Form::row) return checked(rewriter.value(given));
  std::vector<Value> fields = rewritten_operands(rewriter, given);
  for (Value& field : fields) field = as_element(std::move(field));
  return call("pg_record", bound.kind, std::move(fields));
}

std::optional<Value> portable_comparison(Rewriter& rewriter, const Value& bound) {
  if (bound.symbol == Operator::equal || bound.symbol == Operator::not_equal) return std::nullopt;
  if (bound.symbol != Operator::is && bound.symbol != Operator::is_not) {
    if (!is_enumeration(bound.operands[0].type())) return std::nullopt;
    auto listed = compared_with_label(rewriter, bound);
    return listed ? listed : by_label_places(rewriter, bound);
  }
  // The catalogs show this spelling, which PostgreSQL reads too.
  std::vector<Value> sides = rewritten_operands(rewriter, bound);
  compare(rewriter, sides[0], sides[1], true);
  return infix(sides[0], bound.symbol == Operator::is ? Operator::is_not_distinct : Operator::is_distinct, sides[1]);
}

std::optional<Value> portable_range_test(Rewriter& rewriter, const Value& bound) {
  const auto against = [&](Operator symbol, size_t end) {
    return rewriter.value(completed(
        {.op = Op::comparison, .symbol = symbol, .kind = bound.kind, .operands = {bound.operands[0], bound.operands[end]}}));
  };
  if (bound.symbol == Operator::logical_not) return disjunction({against(Operator::less, 1), against(Operator::greater, 2)});
  if (!is_enumeration(bound.operands[0].type())) return std::nullopt;
  return conjunction({against(Operator::greater_equal, 1), against(Operator::less_equal, 2)});
}

/// True if the condition or an expression of a sorted index names the column. `matches`: on the left of a GLOB.
bool is_in_index_expression(const sql::Schema& schema, const Value& bound, bool matches) {
  if (bound.op == Op::conversion) return is_in_index_expression(schema, bound.operands[0], matches);
  const sql::Column* const column = bound.op == Op::column ? stored_column(schema, bound.kind) : nullptr;
  if (column == nullptr) return false;
  const auto names_it = [&](const sql::StatementPtr& s) {
    return s != nullptr && s->tree().may_have(s->all(), [&](const sql::SyntaxNode& node) {
      return node.is(sql::NodeKind::column) && sql::same_name(s->name(node.token), column->name) &&
             (!matches ||
              (node.parent != nullptr && node.parent->is(sql::NodeKind::binary) && s->is(node.parent->token, "GLOB")));
    });
  };
  return std::ranges::any_of(schema.tables.at(bound.kind.table).indexes, [&](const sql::Index& index) {
    if (!index.has_expressions() || index.tokens != sql::Tokens::none) return false;
    return names_it(trees_of(index).where) || std::ranges::any_of(trees_of(index).keys, names_it);
  });
}

}  // namespace

Value as_indexed(Rewriter& rewriter, const Value& bound, Value rewritten) {
  if (bound.op != Op::function || bound.operands.size() < 2 || rewriter.context.is_stored()) return rewritten;
  const std::string_view name = bound.signature->name;
  const Value& second = bound.operands[1];
  // A character of the pattern may become three of a GLOB's.
  const bool matches =
      name == "~~" && second.op == Op::text && 3 * std::ssize(second.literal) <= sql::PrivateDb::like_pattern_bytes_max;
  const bool computes = name == "/" || name == "%" || name == "substr" || name == "substring" || name == "left";
  if ((!matches && !computes) || !is_in_index_expression(rewriter.context.schema, bound.operands[0], matches)) return rewritten;
  std::optional<Value> portable = portable_function(rewriter, bound);
  if (!portable) return rewritten;
  // Other indexes find the range of the LIKE's prefix only by its own form.
  return matches ? conjunction({rewritten, *portable}) : *std::move(portable);
}

std::optional<Value> rewrite_portable(Rewriter& rewriter, const Value& bound) {
  if (bound.op == Op::function) return portable_function(rewriter, bound);
  if (bound.op == Op::conversion &&
      (is_composite(bound.type()) || is_composite_array(bound.type()) || is_enumeration_array(bound.type())))
    return portable_made_value(rewriter, bound);
  if (bound.op == Op::pick && is_enumeration(bound.type()) && (bound.name == "greatest" || bound.name == "least"))
    return by_label_places(rewriter, bound);
  if (bound.operands.empty() || bound.operands[0].is_row()) return std::nullopt;
  if (bound.op == Op::comparison) return portable_comparison(rewriter, bound);
  if (bound.op == Op::within && !bound.varies()) return portable_range_test(rewriter, bound);
  const Value& first = bound.operands[0];
  const bool is_hash = first.name == "md5" ? first.op == Op::call : first.op == Op::function && first.signature->name == "md5";
  if (bound.op == Op::conversion && bound.type() == oid::uuid && is_hash && !bound.varies())
    return hash_as_uuid(rewriter.value(first));
  return std::nullopt;
}

}  // namespace ddb::pg::queries
