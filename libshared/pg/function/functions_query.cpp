// What ../query needs to say PostgreSQL's syntax in SQLite's: subscripts, ANY and ALL, JSON of records, and casts.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/text.hpp"
#include "codec/json.hpp"
#include "codec/row.hpp"
#include "pg/function/aggregate.hpp"
#include "pg/type/array.hpp"
#include "pg/type/array_parts.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/to_json.hpp"
#include "pg/type/utf8.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

/// The values that a running statement holds (../query/rewrite/held_values.hpp), by their slots. The innermost comes last.
using HeldValues = std::vector<std::pair<int64_t, codec::Value>>;

HeldValues& held_values(const Call& call) {
  constexpr int key = -0x686f6c64;  // under a negative one, all calls of a statement share their data
  if (sqlite3_get_auxdata(call.context(), key) == nullptr)
    sqlite3_set_auxdata(call.context(), key, new HeldValues, [](void* values) { delete static_cast<HeldValues*>(values); });
  auto* const values = static_cast<HeldValues*>(sqlite3_get_auxdata(call.context(), key));
  if (values == nullptr) throw std::bad_alloc{};
  return *values;
}

void hold_value(const Call& call) {
  constexpr size_t held_max = 1000;  // expressions are no deeper
  HeldValues& values = held_values(call);
  if (values.size() == held_max) return call.fail(refuse("54001", "pg_hold() is called outside of pg_let()"));
  values.emplace_back(call.integer(0), codec::to_owned(call.view(1)));
}

void held_value(const Call& call) {
  const HeldValues& values = held_values(call);
  const auto found = std::ranges::find(values.rbegin(), values.rend(), call.integer(0), &HeldValues::value_type::first);
  found == values.rend() ? call.fail(refuse("55000", "pg_held() is called outside of pg_let()")) : call.give(found->second);
}

void end_let(const Call& call) {
  if (HeldValues& values = held_values(call); !values.empty()) values.pop_back();
  call.give_value(call.view(1));
}

/// pg_quantified(ALL, the test of the values that are not NULL, whether one is NULL). The last is NULL if there are no values.
void quantified(const Call& call) {
  const bool all = call.integer(0) != 0;
  if (call.null(2)) return call.give(all);
  const bool decided = !call.null(1) && (call.integer(1) != 0) != all;
  if (decided || call.integer(2) == 0) call.give_value(call.view(1));
}

/// pg_amount(count, 'LIMIT' or 'OFFSET')
void amount(const Call& call) {
  if (call.integer(0) < 0)
    return call.fail(refuse(call.text(1) == "LIMIT" ? "2201W" : "2201X", call.text(1) + " must not be negative"));
  call.give(call.null(0) ? -1 : call.integer(0));
}

/// pg_sole(x): the value of a query that stands for one, which may find no row, and not several.
using SoleValue = std::unique_ptr<sqlite3_value, decltype([](sqlite3_value* value) { sqlite3_value_free(value); })>;
void keep_sole(SoleValue& kept, const Call& call) {
  if (kept) return call.fail(SqlState::cardinality_violation, "more than one row returned by a subquery used as an expression");
  kept.reset(sqlite3_value_dup(call.value(0)));
  if (!kept) sqlite3_result_error_nomem(call.context());
}
void give_sole(SoleValue& kept, const Call& call) {
  if (kept) sqlite3_result_value(call.context(), kept.get());
}

// Arrays. Those of catalogs that are written without braces count from 0.

/// `is_element`: an element is wanted, and not an inner array.
std::optional<std::string> array_item(std::string_view text, int64_t subscript, bool is_element) {
  const Array items = array_of(text);
  const auto place = static_cast<size_t>(subscript - first_place(text));
  if (place >= items.size() || !items[place] || holds_arrays(text) == is_element) return std::nullopt;
  return placed_as(text, *items[place], 1);
}

/// Reads the arguments from `first` on: `step` of them for each dimension. nullopt: one is NULL.
std::optional<std::vector<SliceBounds>> slice_bounds(const Call& call, int first, int end, int step) {
  std::vector<SliceBounds> out;
  for (int i = first; i < end; i += step) {
    if (call.null(i) || call.null(i + step - 1)) return std::nullopt;
    out.push_back({static_cast<int32_t>(call.integer(i)), static_cast<int32_t>(call.integer(i + step - 1))});
  }
  return out;
}

/// pg_array_slice(array, first, last, ...)
void array_part(const Call& call) {
  if (const auto bounds = slice_bounds(call, 1, call.count(), 2)) call.give(slice_of(call.bytes(0), *bounds));
}

void assign_slice(const Call& call, const std::optional<std::vector<SliceBounds>>& bounds,
                  const std::optional<std::string>& source) {
  if (!bounds) return call.fail(refuse("22004", "array subscript in assignment must not be null"));
  source ? call.give(with_slice(call.bytes(0), *bounds, leaves_of(*source))) : call.give(call.text_or_null(0));
}

/// pg_with_slice(array, new elements, first, last, ...)
void array_with_slice(const Call& call) { assign_slice(call, slice_bounds(call, 2, call.count(), 2), call.text_or_null(1)); }

/// pg_array_set(array, first, last, new elements), which stored rules may have.
void array_set(const Call& call) { assign_slice(call, slice_bounds(call, 1, 3, 2), call.text_or_null(3)); }

/// pg_with_element(array, element, subscript, ...)
void array_with_element(const Call& call) {
  if (holds_arrays(call.bytes(0)) && std::ssize(sizes_of(call.bytes(0))) != call.count() - 2)
    return call.fail(refuse("2202E", "wrong number of array subscripts"));
  assign_slice(call, slice_bounds(call, 2, call.count(), 1), array_text({call.text_or_null(1)}));
}

/// pg_with_field(record, number of its fields, place, value)
void record_with_field(const Call& call) {
  RecordFields fields = fields_of(call.bytes(0)).value_or(RecordFields{});
  fields.resize(static_cast<uint16_t>(call.integer(1)));
  if (const auto place = static_cast<size_t>(call.integer(2)); place < fields.size()) fields[place] = call.text_or_null(3);
  call.give(record_text(fields));
}

/// pg_row_hash(values): 32 bits. NULLs at the end do not count, so ADD COLUMN keeps it. Views may have it, so it is a stored format.
void row_hash(const Call& call) {
  std::vector<ValueView> cells;
  for (int i = 0; i < call.count(); ++i) {
    const bool is_whole = call.type(i) == SQLITE_FLOAT && call.real(i) == static_cast<double>(call.integer(i));
    cells.push_back(is_whole ? ValueView{call.integer(i)} : call.view(i));  // RETURNING may have it in either form
  }
  while (!cells.empty() && codec::is_null(cells.back())) cells.pop_back();
  uint64_t hash = 0;
  for (const char byte : codec::encode_row(0, cells)) {
    hash = (hash + static_cast<uint8_t>(byte) + 1) * 0x9e3779b97f4a7c15;
    hash = (hash ^ (hash >> 32)) * 0xbf58476d1ce4e5b9;
  }
  call.give(hash >> 32);
}

/// {1,2,...}, one for each element.
Array places_in(std::string_view text) {
  Array out = leaves_of(text);
  for (size_t i = 0; i < out.size(); ++i) out[i] = std::to_string(i + 1);
  return out;
}

SqlResult<std::string> cast_element(std::string text, uint32_t from, DeclaredType to, const Zone& zone) {
  if (from == oid::bpchar) text.erase(text.find_last_not_of(' ') + 1);
  if (from == oid::boolean && is_text(to.oid)) return text == "t" ? "true" : "false";
  if (const auto number = from == oid::numeric && is_integer(to.oid) ? Decimal::of(text) : std::nullopt)
    text = number->rounded(0).text();
  if (is_real(from) && is_integer(to.oid)) text = fmt::format("{:.0f}", std::nearbyint(std::strtod(text.c_str(), nullptr)));
  if (std::string_view rest = text; is_text(to.oid) && to.modifier >= 4)
    return std::string{take_characters(rest, to.modifier - 4)};
  auto value = to.oid == oid::numeric ? take_digits(text, Format::text) : take_value(text, to.oid, Format::text, zone);
  if (value) value = fitted(*std::move(value), to);
  if (!value) return std::unexpected(value.error());
  if (const auto* const stored = std::get_if<std::string>(&*value); stored != nullptr && from != oid::timestamptz)
    return is_moment(to.oid) ? std::string{without_rank(*stored)} : *stored;
  return text_of_value(is_text(to.oid) ? from : to.oid, codec::to_view(*value), is_text(to.oid) ? zone : Zone{});
}

/// `from` and `to` are the types of elements.
SqlResult<std::string> array_cast(const Call& call, std::string_view array, uint32_t from, uint32_t to,
                                  std::optional<int32_t> modifier) {
  const DeclaredType type{.oid = to, .modifier = modifier.value_or(-1), .exact = true};
  return with_each_leaf(array, [&](const std::string& one) { return cast_element(one, from, type, call.zone()); });
}

/// For a column of this type and modifier.
SqlResult<codec::Value> array_fitted(std::string array, uint32_t type, int32_t modifier) {
  return fitted(std::move(array), {type, modifier});
}

// JSON.

/// Of a record, or of an array of records. `shape` has three items for each field: its name, its type, and its own shape.
std::string json_by_shape(const std::optional<std::string>& text, const Array& shape, const Zone& zone, size_t dimension = 0) {
  if (!text) return "null";
  std::string out;
  if (without_bounds(*text).starts_with('{') && dimension < dimensions_read_max) {
    for (const auto& item : array_of(*text)) (out += out.empty() ? "" : ",") += json_by_shape(item, shape, zone, dimension + 1);
    return fmt::format("[{}]", out);
  }
  RecordFields fields = fields_of(*text).value_or(RecordFields{});
  fields.resize(shape.size() / 3);
  for (size_t i = 0; i < fields.size(); ++i) {
    const Array inner = array_of(shape[3 * i + 2].value_or(""));
    const auto type = static_cast<uint32_t>(std::strtoul(shape[3 * i + 1].value_or("").c_str(), nullptr, 10));
    out += fmt::format(
        "{}{}:{}", i == 0 ? "" : ",", codec::json_string(shape[3 * i].value_or("")),
        !fields[i] || !inner.empty() ? json_by_shape(fields[i], inner, zone) : to_json(std::string_view{*fields[i]}, type, zone));
  }
  return fmt::format("{{{}}}", out);
}

void record_json(const Call& call) { call.give(json_by_shape(call.text_or_null(0), array_of(call.text(1)), call.zone())); }

/// `truth`: a boolean is wanted, and not a number.
SqlResult<std::string_view> json_scalar(std::string_view json, bool truth) {
  const std::string_view text = trimmed(json);
  if (truth ? text == "true" || text == "false" : Decimal::of(text).has_value()) return text;
  return refuse("22023", fmt::format("cannot cast this jsonb to type {}", truth ? "boolean" : "numeric"));
}

/// ["a", 1] as {a,1}; a string is taken for an array's text.
std::optional<std::string> json_as_array(std::string_view json, int depth) {
  if (json == "null") return std::nullopt;
  if (json.starts_with('"')) return codec::JsonReader{json}.string();
  const auto items = json.starts_with('[') && depth < 6 ? json_items(json) : std::nullopt;
  if (!items) return std::string{json};
  Array out;
  for (const JsonItem& item : *items) out.push_back(json_as_array(item.value, depth + 1));
  return !items->empty() && items->front().value.starts_with('[') ? nested_array_text(out) : array_text(out);
}

// citext.

/// By NOCASE, of all that equal the text.
std::string citext_bound(const std::string& text, bool upper) {
  const auto other = std::ranges::find_if(text, [](char c) { return static_cast<uint8_t>(c) >= 0x80; });
  return std::string{text.begin(), other} + (other != text.end() && upper ? "\xf4\x8f\xbf\xbf" : "");
}

/// A regular expression for the text in any case.
std::string citext_pattern(std::string_view text) {
  std::string out = "(?i)";
  for (const char c : text) out.append(std::string_view{"\\^$.|?*+()[]{}"}.contains(c) ? "\\" : "").push_back(c);
  return out;
}

// Others.

void bytes_text(const Call& call) { call.give(call.type(0) == SQLITE_BLOB ? "\\x" + to_hex(call.text(0)) : call.text(0)); }

/// As a text, an address always has the length of its mask.
std::string address_text(const std::string& address) {
  return address.contains('/') ? address : address + (address.contains(':') ? "/128" : "/32");
}

SqlResult<Interval> interval_of_parts(int64_t years, int64_t months, int64_t weeks, int64_t days, int64_t hours, int64_t minutes,
                                      double seconds) {
  if (!(std::abs(seconds) < 9e12)) return refuse(SqlState::datetime_field_overflow, "interval out of range");
  const Interval whole{years * 12 + months, weeks * 7 + days, (hours * 60 + minutes) * 60'000'000};
  return or_refusal(plus(whole, {0, 0, std::llround(seconds * 1e6)}), SqlState::datetime_field_overflow, "interval out of range");
}

}  // namespace

constinit const FunctionList query_functions{
    Function{"pg_hold", 2, entry<hold_value>}.needing(Needs::moment),
    Function{"pg_held", 1, entry<held_value>}.needing(Needs::moment),
    Function{"pg_let", 2, entry<end_let>}.needing(Needs::moment),
    Function{"pg_quantified", 3, entry<quantified>},
    Function{"pg_amount", 2, entry<amount>},
    Function{"pg_array_set", 4, entry<array_set>},
    Function{"pg_array_item", 3, strict<array_item>},
    Function{"pg_array_slice", -1, strict<array_part>},
    Function{"pg_with_slice", -1, entry<array_with_slice>},
    Function{"pg_with_element", -1, entry<array_with_element>},
    Function{"pg_with_field", 4, entry<record_with_field>},
    Function{"pg_row_hash", -1, entry<row_hash>},
    Function{"pg_array_cast", -1, strict<array_cast>},
    Function{"pg_array_fitted", 3, strict<array_fitted>},
    Function{"pg_places_in", strict<places_in>},
    Function{"pg_record_json", 2, entry<record_json>},
    Function{"pg_json_scalar", 2, strict<json_scalar>},
    Function{"pg_json_array_text", 1, strict<json_as_array>},
    Function{"pg_citext_bound", 2, strict<citext_bound>},
    Function{"pg_citext_pattern", 1, strict<citext_pattern>},
    Function{"pg_bytes_text", 1, strict<bytes_text>},
    Function{"pg_address_text", 1, strict<address_text>},
    Function{"make_interval", strict<interval_of_parts>},
};
constinit const AggregateList query_aggregates{AggregateOf<SoleValue>::make<keep_sole, give_sole>("pg_sole")};

}  // namespace ddb::pg
