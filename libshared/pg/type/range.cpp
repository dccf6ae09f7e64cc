#include "pg/type/range.hpp"

#include <cmath>
#include <utility>

#include "base/text.hpp"
#include "codec/decimal_order.hpp"
#include "pg/type/array.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

namespace {

std::unexpected<SqlError> malformed(std::string_view text, std::string reason) {
  auto error = refuse("22P02", "malformed range literal: \"" + std::string{text} + "\"");
  error.error().error.detail = std::move(reason);
  return error;
}

bool is_discrete(uint32_t type) { return type == oid::int4range || type == oid::int8range || type == oid::daterange; }

/// Of whole numbers and dates.
SqlResult<std::string> next(uint32_t type, const std::string& value) {
  if (type == oid::daterange) {
    const auto days = date_number(value);
    const auto text = days ? date_text(*days + 1) : std::nullopt;
    return text ? SqlResult<std::string>{without_rank(*text)} : refuse("22008", "date out of range");
  }
  const int64_t number = number_in<int64_t>(value).value_or(0);
  const int64_t last = type == oid::int4range ? INT32_MAX : INT64_MAX;
  if (number >= last) return refuse("22003", type == oid::int4range ? "integer out of range" : "bigint out of range");
  return std::to_string(number + 1);
}

/// Lower ends, or upper ones, of which none may be: that is before, or behind, all others.
std::strong_ordering compare_lower(uint32_t type, const Range::End& a, const Range::End& b) {
  if (!a.value || !b.value) return a.value.has_value() <=> b.value.has_value();
  const auto order = compare_elements(element_of_range(type), *a.value, *b.value);
  return std::is_neq(order) ? order : b.inside <=> a.inside;
}
std::strong_ordering compare_upper(uint32_t type, const Range::End& a, const Range::End& b) {
  if (!a.value || !b.value) return b.value.has_value() <=> a.value.has_value();
  const auto order = compare_elements(element_of_range(type), *a.value, *b.value);
  return std::is_neq(order) ? order : a.inside <=> b.inside;
}

/// An upper end and a lower one of another range leave nothing in common.
bool parted(uint32_t type, const Range::End& upper, const Range::End& lower) {
  if (!upper.value || !lower.value) return false;
  const auto order = compare_elements(element_of_range(type), *upper.value, *lower.value);
  return std::is_lt(order) || (std::is_eq(order) && !(upper.inside && lower.inside));
}

/// One begins where the other ends.
bool meet(uint32_t type, const Range::End& upper, const Range::End& lower) {
  return upper.value && lower.value && upper.inside != lower.inside &&
         std::is_eq(compare_elements(element_of_range(type), *upper.value, *lower.value));
}

}  // namespace

std::optional<RangeType> RangeType::of(const sql::SchemaObject& view) {
  const auto* const stored = sql::object_as<sql::RangeTypeDescriptor>(view);
  return stored == nullptr ? std::nullopt : std::optional{RangeType{view.name, stored->element}};
}

std::optional<RangeType> RangeType::find(const sql::Schema& schema, std::string_view name) {
  const sql::SchemaObject* const view = schema.find_type(name);
  return view == nullptr ? std::nullopt : of(*view);
}

std::optional<RangeType> RangeType::find(const sql::Schema& schema, uint32_t type) {
  for (const auto& [id, view] : schema.types)
    if (type_of_made_range(view.name, element_of_range(type)) == type) return of(view);
  return std::nullopt;
}

uint32_t RangeType::type() const { return type_of_made_range(name, element); }

std::strong_ordering compare_elements(uint32_t type, std::string_view a, std::string_view b) {
  if (is_integer(type) || type == oid::numeric) {
    const auto x = Decimal::of(a), y = Decimal::of(b);
    return x && y ? *x <=> *y : codec::compare_decimals(a, b) <=> 0;
  }
  if (is_real(type)) {
    const double x = number_in<double>(a).value_or(0), y = number_in<double>(b).value_or(0);  // NaN and Infinity, too
    return x < y ? std::strong_ordering::less : x > y ? std::strong_ordering::greater : std::isnan(x) <=> std::isnan(y);
  }
  return is_text(type) || type == oid::uuid ? a <=> b : with_rank(a) <=> with_rank(b);
}

std::string without_zeros(const std::string& text, uint32_t type) {
  if (!has_numeric_ends(type)) return text;
  const auto of_element = [](const std::string& one) { return SqlResult<std::string>{without_zeros(one, oid::numrange)}; };
  if (!is_range(type)) return with_each_leaf(text, of_element).value_or(text);
  auto range = Range::read(text, type);
  if (!range) return text;
  for (Range::End* const end : {&range->lower, &range->upper}) {
    if (!end->value) continue;
    if (const auto number = take_value(*end->value, oid::numeric, Format::text))
      end->value = text_of_value(oid::numeric, codec::to_view(*number));
  }
  return range->text();
}

SqlResult<Range> Range::of(uint32_t type, End lower, End upper, const Zone& zone) {
  const uint32_t element = element_of_range(type);
  for (End* const end : {&lower, &upper}) {
    if (!end->value) {
      end->inside = false;
      continue;
    }
    const auto value =
        element == oid::numeric ? take_digits(*end->value, Format::text) : take_value(*end->value, element, Format::text, zone);
    if (!value) return std::unexpected(value.error());
    end->value = text_of_value(element, codec::to_view(*value));
  }
  if (lower.value && upper.value && std::is_gt(compare_elements(element, *lower.value, *upper.value)))
    return refuse("22000", "range lower bound must be less than or equal to range upper bound");
  for (End* const end : {&lower, &upper}) {
    const bool moves = end->value && is_discrete(type) && (end == &lower) != end->inside;
    if (!moves || end->value->ends_with("infinity")) continue;
    auto moved = next(type, *end->value);
    if (!moved) return std::unexpected(moved.error());
    end->value = *std::move(moved);
    end->inside = end == &lower;
  }
  const bool same = lower.value && upper.value && std::is_gteq(compare_elements(element, *lower.value, *upper.value));
  if (same && !(lower.inside && upper.inside)) return Range{.type = type, .empty = true, .lower = {}, .upper = {}};
  return Range{.type = type, .lower = std::move(lower), .upper = std::move(upper)};
}

SqlResult<Range> Range::of(std::string_view text, uint32_t type, const Zone& zone) {
  auto said = read(text, type);
  if (!said || said->empty) return said;
  return of(type, std::move(said->lower), std::move(said->upper), zone);
}

SqlResult<Range> Range::read(std::string_view said, uint32_t type) {
  const std::string_view text = trimmed(said);
  if (sql::equal_nocase(text, "empty")) return Range{.type = type, .empty = true, .lower = {}, .upper = {}};
  const bool opens = text.starts_with('[') || text.starts_with('(');
  if (!opens) return malformed(said, "Missing left parenthesis or bracket.");
  std::string_view rest = text.substr(1);
  End lower{take_item(rest, ",)]"), text.front() == '['};
  if (!take_prefix(rest, ",")) return malformed(said, "Missing comma after lower bound.");
  End upper{take_item(rest, ",)]"), text.back() == ']'};
  if (!take_one_of(rest, ")]")) return malformed(said, "Unexpected end of input.");
  if (!rest.empty()) return malformed(said, "Junk after right parenthesis or bracket.");
  return Range{.type = type, .lower = std::move(lower), .upper = std::move(upper)};
}

std::string Range::text() const {
  if (empty) return "empty";
  std::string out = lower.inside ? "[" : "(";
  if (lower.value) put_item(out, *lower.value, "()[],", true);
  out += ',';
  if (upper.value) put_item(out, *upper.value, "()[],", true);
  return out + (upper.inside ? "]" : ")");
}

std::string Range::text(const Zone& zone) const {
  if (element_of_range(type) != oid::timestamptz) return text();
  Range out = *this;
  for (End* end : {&out.lower, &out.upper})
    if (end->value) end->value = text_of_value(oid::timestamptz, std::string_view{*end->value}, zone);
  return out.text();
}

bool Range::contains(const Range& other) const {
  if (other.empty) return true;
  return !empty && std::is_lteq(compare_lower(type, lower, other.lower)) && std::is_gteq(compare_upper(type, upper, other.upper));
}
bool Range::contains(std::string_view value) const {
  const End point{std::string{value}, true};
  return contains(Range{.type = type, .lower = point, .upper = point});
}
bool Range::overlaps(const Range& other) const {
  return !empty && !other.empty && !parted(type, upper, other.lower) && !parted(type, other.upper, lower);
}
bool Range::before(const Range& other) const { return !empty && !other.empty && parted(type, upper, other.lower); }
bool Range::starts_before(const Range& other) const { return std::is_lt(compare_lower(type, lower, other.lower)); }
bool Range::adjoins(const Range& other) const {
  return !empty && !other.empty && (meet(type, upper, other.lower) || meet(type, other.upper, lower));
}

Range Range::common(const Range& other) const {
  if (!overlaps(other)) return Range{.type = type, .empty = true, .lower = {}, .upper = {}};
  return Range{.type = type,
               .lower = std::is_gteq(compare_lower(type, lower, other.lower)) ? lower : other.lower,
               .upper = std::is_lteq(compare_upper(type, upper, other.upper)) ? upper : other.upper};
}

SqlResult<Range> Range::joined(const Range& other, bool over_gaps) const {
  if (empty) return other;
  if (other.empty) return *this;
  if (!over_gaps && !overlaps(other) && !adjoins(other)) return refuse("22000", "result of range union would not be contiguous");
  return Range{.type = type,
               .lower = std::is_lteq(compare_lower(type, lower, other.lower)) ? lower : other.lower,
               .upper = std::is_gteq(compare_upper(type, upper, other.upper)) ? upper : other.upper};
}

SqlResult<Range> Range::without(const Range& other) const {
  if (!overlaps(other)) return *this;
  const bool left = std::is_lt(compare_lower(type, lower, other.lower));
  const bool right = std::is_gt(compare_upper(type, upper, other.upper));
  if (left && right) return refuse("22000", "result of range difference would not be contiguous");
  if (!left && !right) return Range{.type = type, .empty = true, .lower = {}, .upper = {}};
  Range out = *this;
  if (left) out.upper = {other.lower.value, !other.lower.inside};
  else out.lower = {other.upper.value, !other.upper.inside};
  return out;
}

}  // namespace ddb::pg
