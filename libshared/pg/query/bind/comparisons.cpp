#include "pg/query/bind/comparisons.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/relation_operands.hpp"
#include "pg/query/tree/functions.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

/// TY3. False: PostgreSQL has a comparison for them, or SQLite's would be false whatever the values are.
bool compare_as_sqlite(Binder& binder, Value& left, Value& right, bool equality) {
  const auto is_month = [&](const Value& moment, const Value& literal) {  // at >= '2024-01'
    return !equality && is_time(moment.type()) && literal.form == Form::untyped && literal.literal.size() == 7 &&
           literal.literal[4] == '-';
  };
  const auto is_text_for = [&](const Value& text, const Value& other) {
    const bool converts = text.form != Form::computed || other.form == Form::column;  // by the affinity of a column
    if (!is_number(other.type())) return is_string(text.type()) && (converts || other.type() != oid::boolean);
    return converts && (is_json(text.type()) || is_string(text.type())) &&
           (other.type() == oid::oid || binder.context.strictness.allows(sql::Leniency::text_beside_number));
  };
  const auto has_same_texts = [&](const Value& one, const Value& other) {  // tags <> '', and arrays of other elements
    if (other.form != Form::untyped)
      return other.type() == oid::text_array && is_array(one.type()) && !is_implicit(one.type(), other.type());
    return other.literal.empty() && (is_json(one.type()) || is_array(one.type()) || one.type() == oid::interval);
  };
  const auto is_no_number_for = [](const Value& one, const Value& other) {
    return (one.type() == oid::boolean || one.type() == oid::bytea) && is_number(other.type());
  };
  const auto fits = [&](const Value& one, const Value& other) {
    return one.type() == dynamic || is_month(one, other) || (equality && has_same_texts(one, other)) ||
           (!shared_type(one.type(), other.type()) && (is_text_for(one, other) || is_no_number_for(one, other)));
  };
  if (!fits(left, right) && !fits(right, left)) return false;
  left = convert(binder, std::move(left), dynamic), right = convert(binder, std::move(right), dynamic);
  return true;
}

void compare_fields(Binder& binder, Value& left, Value& right, bool equality) {
  std::vector<Value> lefts = left.operands.copy(), rights = right.operands.copy();
  if (lefts.size() != rights.size()) stop("42601", "unequal number of entries in row expressions", left.offset);
  for (size_t i = 0; i < lefts.size(); ++i) compare(binder, lefts[i] = as_one_value(lefts[i]), rights[i], equality);
  left.operands = std::move(lefts), right.operands = std::move(rights);
  left = completed(std::move(left)), right = completed(std::move(right));
}

/// True for two composite types whose fields have the same types, and so the same texts.
bool are_like_rows(const Kind& a, const Kind& b) {
  const auto field_type = [](const NamedKind& field) {
    return std::tie(field.kind.type, field.kind.modifier, field.kind.collation);
  };
  return is_composite(a.type) && is_composite(b.type) && a.fields && b.fields &&
         std::ranges::equal(*a.fields, *b.fields, {}, field_type, field_type);
}

/// Releases have taken the first one.
void check_collations(const Binder& binder, const Kind& first, const Value& second) {
  if (first.explicit_collation && second.kind.explicit_collation && first.collation != second.kind.collation &&
      !binder.context.strictness.allows(sql::Leniency::misplaced_collation))
    stop("42P21", "collation mismatch between explicit collations", second.offset);
}

}  // namespace

void compare(Binder& binder, Value& left, Value& right, bool equality) {
  if (left.form == Form::row && right.form == Form::row) return compare_fields(binder, left, right, equality);
  if (is_geometric(left.type()) || is_geometric(right.type()))  // PostgreSQL compares some, by area or length
    unsupported("a comparison of geometric values", left.offset, "use ~= or area()");
  if (binder.context.is_loose() && (equality || (!is_enumeration(left.type()) && !is_enumeration(right.type())))) {
    left = as_literal_of(binder, std::move(left), right.type()), right = as_literal_of(binder, std::move(right), left.type());
    return;
  }
  // PostgreSQL compares no money, bit or tid with a number. Releases have.
  for (const auto& [one, other] : {std::pair{&left, &right}, std::pair{&right, &left}}) {
    compare_as_relations(binder, *one, *other);
    if (one->type() == oid::money && is_number(other->type())) *one = convert(binder, std::move(*one), oid::numeric);
    if (one->type() == oid::tid && is_number(other->type())) *one = convert(binder, std::move(*one), oid::int8);
    if (is_one_bit(one->kind) && (is_integer(other->type()) || other->type() == oid::boolean))
      *one = convert(binder, std::move(*one), oid::int4);
  }
  if (compare_as_sqlite(binder, left, right, equality)) return;
  if (left.type() == oid::unknown)
    left = convert(binder, std::move(left), right.type() == oid::unknown ? oid::text : right.type());
  if (right.type() == oid::unknown) right = convert(binder, std::move(right), left.type());
  if (is_number(left.type()) && is_number(right.type())) return;
  const bool two_jsons = left.type() != right.type() && is_json(left.type()) && is_json(right.type()) &&
                         binder.context.strictness.allows(sql::Leniency::json_for_jsonb);
  const auto type = two_jsons                              ? oid::jsonb
                    : are_like_rows(left.kind, right.kind) ? oid::record
                                                           : shared_type(left.type(), right.type());
  const bool has_order = type && (!is_record(*type) || record_fields(binder.context.schema, left.kind));
  if (!equality && (type == oid::tsvector || type == oid::tsquery))
    unsupported("the order of " + words_of(*type), left.offset, "compare their texts");
  if (!type || (!equality && !has_order))
    stop("42883",
         fmt::format("operator does not exist: {} {} {}", words_of(left.type()), equality ? "=" : "<", words_of(right.type())),
         left.offset);
  check_collations(binder, left.kind, right);
  for (Value* const side : {&left, &right}) {
    if (side->type() == oid::citext && *type != oid::citext) *side = convert(binder, std::move(*side), oid::text);
    if (!is_string(side->type())) *side = convert(binder, as_one_value(std::move(*side)), *type);
  }
}

std::optional<Value> compare_each(Binder& binder, const Value& left, std::vector<Value>& others, bool equality) {
  if (auto shared = shared_left(left, others, [&](Value& own, Value& other) { compare(binder, own, other, equality); }))
    return shared;
  // TY3: SQLite compares some of them. It can take those too for which it has PostgreSQL's answer, so a long list stays one.
  const auto is_alike = [](const Value& one) {
    return is_integer(one.type()) || ((one.type() == oid::text || one.type() == oid::varchar) && one.kind.collation.empty());
  };
  return shared_left(left, others, [&](Value& own, Value& other) {
    compare(binder, own, other, equality);
    if (is_alike(own) && is_alike(other)) own = convert(binder, own, dynamic), other = convert(binder, other, dynamic);
  });
}

Kind common(Binder& binder, std::span<const Value> values, bool strictly) {
  const sql::Strictness& strictness = binder.context.strictness;
  Kind out{.nullable = false};
  const Value* first = nullptr;
  bool alike = true;
  for (const Value& value : values) {
    auto type = shared_type(out.type, value.type());
    const bool mixes = is_string(out.type) || is_string(value.type()) || is_number(out.type) || is_number(value.type()) ||
                       (is_plain(out.type) && is_plain(value.type()));
    if (!type && is_json(out.type) && is_json(value.type()) && strictness.allows(sql::Leniency::json_for_jsonb))
      type = oid::jsonb;
    if (!type && is_array(out.type) && is_array(value.type()) && (out.type == oid::text_array || value.type() == oid::text_array))
      type = oid::text_array;
    if (!type && mixes &&
        (is_number(out.type) == is_number(value.type()) || strictness.allows(sql::Leniency::text_beside_number)))
      type = dynamic;  // TY3
    if (!type)
      stop("42804", fmt::format("types {} and {} cannot be matched", words_of(out.type), words_of(value.type())), value.offset);
    out.type = *type;
    out.nullable = out.nullable || value.kind.nullable;
    check_collations(binder, out, value);
    derive_collation(out, value.kind);
    if (&value == values.data()) out.domain = value.kind.domain;
    if (out.domain != value.kind.domain) out.domain.clear();
    if (!out.fields) out.fields = value.kind.fields;
    if (value.form == Form::null) continue;
    if (first == nullptr) first = &value;
    alike = alike && value.type() == first->type() && value.kind.modifier == first->kind.modifier;
  }
  const auto is_misfit = [&](const Value& value) {  // ifnull(n, 'none')
    try {
      return value.form == Form::untyped && (convert(binder, value, out.type), false);
    } catch (const Refusal&) {
      return true;
    }
  };
  const bool has_values = is_number(out.type) || is_time(out.type) || out.type == oid::boolean;
  const bool is_lenient = out.type == oid::numeric || out.type == oid::interval || is_json(out.type) || is_array(out.type) ||
                          is_enumeration(out.type);
  const bool may_misfit = is_lenient || (!strictly && (has_values || out.type == oid::uuid || out.type == oid::inet));
  if (may_misfit && std::ranges::any_of(values, is_misfit)) out.type = has_values ? dynamic : oid::text;
  if (out.type == oid::unknown) out.type = oid::text;
  if (alike && first != nullptr && first->type() == out.type) out.modifier = first->kind.modifier;
  return out;
}

Value conform(Binder& binder, Value value, const Kind& kind) {
  return as_one_value(convert(binder, std::move(value), kind.type));
}

Kind unify(Binder& binder, std::span<Value> values, bool strictly) {
  if (binder.context.is_loose()) {
    const auto typed = std::ranges::find_if(values, [](const Value& value) { return value.type() != oid::unknown; });
    const uint32_t type = typed == values.end() ? oid::text : typed->type();
    for (Value& value : values) value = as_literal_of(binder, std::move(value), type);
    return {.type = type};
  }
  Kind kind = common(binder, values, strictly);
  for (Value& value : values) value = conform(binder, std::move(value), kind);
  return kind;
}

}  // namespace ddb::pg::queries
