#include "pg/query/rewrite/comparisons.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "pg/query/rewrite/conversions.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/functions.hpp"
#include "pg/type/canonical_text.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

namespace {

/// A double has them all.
bool has_few_digits(const Value& constant) {
  return std::ranges::count_if(constant.literal, sql::is_digit) <= 15 || !constant.literal.contains('.');
}

bool is_decimal_constant(const Value& value) { return value.form == Form::constant && value.type() == oid::numeric; }

const sql::Column* column_of(const Rewriter& rewriter, const Value& value) {
  return value.form == Form::column ? stored_column(rewriter.context.schema, value.kind) : nullptr;
}

bool is_indexed(const Rewriter& rewriter, const Value& value) {
  const sql::Column* const column = column_of(rewriter, value);
  if (column == nullptr) return false;
  const sql::Table& table = rewriter.context.schema.tables.at(value.kind.table);
  const auto has_it = [&](const std::vector<sql::KeyColumn>& key) {
    return std::ranges::count(key, column->id, &sql::KeyColumn::column) > 0;
  };
  return has_it(table.primary_key) || std::ranges::any_of(table.indexes, has_it, &sql::Index::columns);
}

void compare_numbers(const Rewriter& rewriter, Value& left, Value& right, bool equality) {
  // Within its table's definition a column has the collation, and makes a text of a constant. So SQLite can load CHECK (a > 0).
  const auto has_digits_stored = [](const Value& value) {
    return value.form == Form::column && value.kind.exact && value.op == Op::column && value.source.empty();
  };
  const auto is_taken_as_text = [&](const Value& value) {
    return has_digits_stored(value) || (value.form == Form::constant && !is_real(value.type()) && has_few_digits(value));
  };
  if (rewriter.context.is_stored() && has_digits_stored(left) && is_taken_as_text(right)) return;
  const auto as_float4 = [&](Value& value, const Value& other) {
    const sql::Column* const column = other.type() == oid::float4 ? column_of(rewriter, value) : nullptr;
    if (column != nullptr && sql::equal_nocase(column->type, "real") && (equality || !is_indexed(rewriter, value)))
      value = called("pg_formed", value, oid::float4, {oid::float4});
  };
  as_float4(left, right), as_float4(right, left);
  // An index on abs(x) is found only by the same words.
  for (Value* const side : {&left, &right}) side->unchecked = side->unchecked && !(side->op == Op::call && side->name == "abs");
  // SQLite compares an integer with a double exactly, where PostgreSQL rounds it first.
  for (auto [whole, other] : {std::pair{&left, &right}, std::pair{&right, &left}})
    if (whole->type() == oid::int8 && is_real(other->type()) && whole->form != Form::column)
      *whole = convert(rewriter, std::move(*whole), oid::float8);
  // Numbers of SQLite's are good enough beside a double. Beside a column they let its index, or its ranges, do the work.
  const auto wants_number = [&](const Value& column, const Value& other) {
    if (column.form != Form::column || column.kind.exact) return false;
    return other.form == Form::constant ? has_few_digits(other) : other.form == Form::parameter || is_indexed(rewriter, column);
  };
  const bool has_digits = left.kind.exact || right.kind.exact || is_decimal_constant(left) || is_decimal_constant(right);
  if (has_digits && !is_real(left.type()) && !is_real(right.type()) && !wants_number(left, right) && !wants_number(right, left)) {
    left = ordered(as_exact(std::move(left))), right = as_exact(std::move(right));
    return;
  }
  for (const auto& [column, other] : {std::pair{&left, &right}, std::pair{&right, &left}}) {
    const bool is_computed = other->kind.exact && other->form != Form::constant && other->form != Form::null;
    if (!is_computed || is_real(column->type()) || !wants_number(*column, *other)) continue;
    const int scale = column->type() == oid::numeric ? std::max(column->kind.modifier - 4, 0) & 0x7ff : 0;
    if (column->type() == oid::numeric && column->kind.modifier < 4) continue;
    *other = called("pg_number_beside", *other, oid::numeric, {scale});
    other->kind.exact = false;
  }
  left = as_number(std::move(left)), right = as_number(std::move(right));
}

/// For all values that SQLite compares by a collation or by their bytes.
void compare_texts(const Rewriter& rewriter, Value& left, Value& right, bool equality) {
  Kind derived;
  derive_collation(derived, left.kind), derive_collation(derived, right.kind);
  const bool is_overridden = derived.collation.empty() && !(left.kind.collation.empty() && right.kind.collation.empty());
  // Spaces at the end count for neither, unless one is a text.
  const bool padded =
      (left.type() == oid::bpchar || right.type() == oid::bpchar) && left.type() != oid::text && right.type() != oid::text;
  for (Value* const side : {&left, &right}) {
    if (padded && side->type() == oid::varchar) side->kind = {.type = oid::bpchar, .nullable = side->kind.nullable};
    *side = is_string(side->type()) ? without_spaces(std::move(*side)) : in_one_form(rewriter, std::move(*side));
    if (side->type() == oid::bpchar) side->kind.type = oid::text;
  }
  left.kind.collation = derived.collation, left.kind.fields = record_fields(rewriter.context.schema, left.kind);
  left.kind.ascii_case = derived.ascii_case;
  if (!equality) left = in_locale(rewriter, std::move(left));
  if (right.type() == oid::jsonb) right = ordered(std::move(right));
  const auto inherits = [](const Value& side) { return side.has(Trait::collate) && without_collation(side).op == Op::collate; };
  if (!order_of(left.kind).empty() && (!equality || has_several_texts(left.kind))) left = ordered(std::move(left));
  else if (is_overridden || inherits(left) || inherits(right)) left = collated(std::move(left), "BINARY");
}

void compare_rows(const Rewriter& rewriter, Value& left, Value& right, bool equality) {
  std::vector<Value> lefts = left.operands.copy(), rights = right.operands.copy();
  DDB_ASSERT(lefts.size() == rights.size());
  for (size_t i = 0; i < lefts.size(); ++i) {
    if (lefts[i].is_row()) lefts[i] = checked(std::move(lefts[i]));
    compare(rewriter, lefts[i], rights[i], equality);
  }
  left = tuple(std::move(lefts)), right = tuple(std::move(rights));
}

}  // namespace

bool has_index_without_case(const Rewriter& rewriter, const Value& value) {
  const sql::Column* const column = value.type() == oid::citext ? column_of(rewriter, value) : nullptr;
  if (column == nullptr) return false;
  const sql::Table& table = rewriter.context.schema.tables.at(value.kind.table);
  const auto has_it = [&](const std::vector<sql::KeyColumn>& key) {
    return std::ranges::any_of(
        key, [&](const auto& part) { return part.column == column->id && part.collation == sql::Collation::nocase; });
  };
  return column->collation == sql::Collation::nocase &&
         (has_it(table.primary_key) || std::ranges::any_of(table.indexes, has_it, &sql::Index::columns));
}

/// The first release stored arrays and addresses as they were written. Those in indexes have been converted (key_forms.hpp).
Value in_one_form(const Rewriter& rewriter, Value value) {
  const uint32_t type = value.type();
  if (column_of(rewriter, value) == nullptr || !has_canonical_text(type) || type == oid::interval || type == oid::jsonb)
    return value;
  if (type == oid::timestamptz_array) return of_string(rewriter, value, type);
  if (is_indexed(rewriter, value) || (value.kind.fields && has_several_texts(value.kind))) return value;
  Value formed = called("pg_formed", value, type, {type});
  derive_collation(formed.kind, value.kind);
  return formed;
}

void compare(const Rewriter& rewriter, Value& left, Value& right, bool equality) {
  if (left.form == Form::row && right.form == Form::row) return compare_rows(rewriter, left, right, equality);
  const bool is_loose = rewriter.context.is_loose() && (equality || !is_enumeration(left.type()));
  if (!is_loose && is_number(left.type()) && is_number(right.type())) return compare_numbers(rewriter, left, right, equality);
  left = checked(std::move(left)), right = checked(std::move(right));
  if (!is_loose && left.type() != dynamic) compare_texts(rewriter, left, right, equality);
}

std::optional<Value> compare_each(const Rewriter& rewriter, const Value& left, std::vector<Value>& others, bool equality) {
  return shared_left(left, others, [&](Value& own, Value& other) { compare(rewriter, own, other, equality); });
}

Value compared(const Rewriter& rewriter, Value left, Operator symbol, Value right) {
  std::vector<Value> all;
  // An index of a citext finds the values that begin with the same ASCII characters.
  for (const auto& [column, other] : {std::pair{&left, &right}, std::pair{&right, &left}})
    if (symbol == Operator::equal && other->type() == oid::citext && other->form != Form::computed &&
        has_index_without_case(rewriter, *column))
      all.push_back(
          between(*column, called("pg_citext_bound", *other, oid::text, {0}), called("pg_citext_bound", *other, oid::text, {1})));
  const bool orders = symbol == Operator::less || symbol == Operator::less_equal || symbol == Operator::greater ||
                      symbol == Operator::greater_equal;
  const bool orders_rows = orders && left.form == Form::row && right.form == Form::row && !left.operands.empty();
  const bool begins_with_column = orders_rows && left.operands[0].form == Form::column && !right.operands[0].varies();
  compare(rewriter, left, right, !orders);
  // SQLite bounds an index by the first field of a row only if that has no COLLATE.
  if (begins_with_column && left.operands[0].op == Op::collate) {
    const bool is_above = symbol == Operator::greater || symbol == Operator::greater_equal;
    all.push_back(infix(left.operands[0], is_above ? Operator::greater_equal : Operator::less_equal, right.operands[0]));
  }
  if (all.empty()) return infix(left, symbol, right);
  all.push_back(infix(left, symbol, right));
  return conjunction(std::move(all));
}

Kind common_form(std::span<const Value> values) {
  Kind out{.nullable = false};
  const Value* first = nullptr;
  bool alike = true;
  for (const Value& value : values) {
    if (out.type == oid::unknown) out.type = value.type();
    out.nullable = out.nullable || value.kind.nullable;
    derive_collation(out, value.kind);
    if (!out.fields) out.fields = value.kind.fields;
    if (value.form == Form::null) continue;
    if (first == nullptr) first = &value;
    alike = alike && value.kind.modifier == first->kind.modifier;
    out.exact = out.exact || value.kind.exact || is_decimal_constant(value);
  }
  if (alike && first != nullptr) out.modifier = first->kind.modifier;
  out.exact = out.type == oid::numeric && (out.exact || !alike);
  return out;
}

Value conform(Value value, const Kind& form) {
  if (form.exact) value = as_exact(std::move(value));
  if (form.modifier < 0 && value.form != Form::null) value = with_spaces(std::move(value));
  value = checked(std::move(value));
  value.kind.modifier = form.modifier, value.kind.collation = form.collation, value.kind.ascii_case = form.ascii_case;
  return value;
}

Kind unify(const Rewriter& rewriter, std::span<Value> values) {
  const bool is_loose = rewriter.context.is_loose();
  const Kind form = common_form(values);
  for (Value& value : values) value = is_loose ? checked(std::move(value)) : conform(std::move(value), form);
  return is_loose ? Kind{.type = form.type == oid::unknown ? oid::text : form.type} : form;
}

}  // namespace ddb::pg::queries
