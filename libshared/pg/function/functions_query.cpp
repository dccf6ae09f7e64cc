// What ../query needs to say PostgreSQL's syntax in SQLite's: subscripts, ANY and ALL, JSON of records, and casts.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "codec/json.hpp"
#include "pg/function/aggregate.hpp"
#include "pg/type/array.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/record.hpp"
#include "pg/type/to_json.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

void fail_with(const Call& call, const char* sqlstate, const std::string& message) {
  call.environment().raised = sqlstate;
  call.fail(message);
}

/// pg_quantified(ALL, the test of the values that are not NULL, whether one is NULL). The last is NULL if there are no values.
void quantified(const Call& call) {
  const bool all = call.integer(0) != 0;
  if (call.null(2)) return call.give(int64_t{all});
  const bool decided = !call.null(1) && (call.integer(1) != 0) != all;
  if (decided || call.integer(2) == 0) call.give_value(call.view(1));
}

/// pg_amount(count, 'LIMIT' or 'OFFSET')
void amount(const Call& call) {
  if (call.integer(0) < 0)
    return fail_with(call, call.text(1) == "LIMIT" ? "2201W" : "2201X", call.text(1) + " must not be negative");
  call.give(call.null(0) ? -1 : call.integer(0));
}

/// pg_sole(x): the value of a query that stands for one, which may find no row, and not several.
using SoleValue = std::unique_ptr<sqlite3_value, decltype([](sqlite3_value* value) { sqlite3_value_free(value); })>;
void keep_sole(SoleValue& kept, const Call& call) {
  if (kept) return call.fail("more than one row returned by a subquery used as an expression");
  kept.reset(sqlite3_value_dup(call.value(0)));
}
void give_sole(SoleValue& kept, const Call& call) {
  if (kept) sqlite3_result_value(call.context(), kept.get());
}
constexpr std::array of_subqueries{AggregateOf<SoleValue>::make<keep_sole, give_sole>("pg_sole")};

// Arrays. Those of catalogs that are written without braces count from 0.

/// pg_array_item(array, place, whether an element is wanted and not an inner array)
void array_item(const Call& call) {
  const std::string text = call.text(0);
  const Array items = array_of(text);
  const auto place = static_cast<size_t>(call.integer(1) - first_place(text));
  if (place < items.size() && items[place] && holds_arrays(text) == (call.integer(2) == 0))
    call.give(placed_as(text, *items[place], 1));
}

std::string array_of_parts(std::span<const std::optional<std::string>> parts, bool nested) {
  std::string out;
  for (size_t i = 0; nested && i < parts.size(); ++i) (out += i == 0 ? "" : ",") += parts[i].value_or("");
  return nested ? fmt::format("{{{}}}", out) : array_text({parts.begin(), parts.end()});
}

void array_part(const Call& call) {
  const std::string text = call.text(0);
  const Array items = array_of(text);
  const int64_t origin = first_place(text);
  const int64_t first = std::max<int64_t>(call.integer(1) - origin, 0),
                end = std::min(call.integer(2) - origin + 1, std::ssize(items));
  call.give(first >= end ? "{}" : array_of_parts({items.begin() + first, items.begin() + end}, holds_arrays(text)));
}

/// pg_array_set(array, first place, last place, an array of the new elements)
void array_set(const Call& call) {
  if (call.null(1) || call.null(2)) return fail_with(call, "22004", "array subscript in assignment must not be null");
  if (call.null(3)) return call.give_value(call.view(0));
  Array items = call.null(0) ? Array{} : array_of(call.text(0));
  const Array given = leaves_of(call.text(3));
  const int64_t origin = items.empty() ? call.integer(1) : std::min(first_place(call.text(0)), call.integer(1));
  const int64_t added = items.empty() ? 0 : first_place(call.text(0)) - origin;  // before the first element
  const int64_t first = call.integer(1) - origin + 1, last = call.integer(2) - origin + 1;
  if (holds_arrays(call.text(0))) return fail_with(call, "0A000", "assignment to a part of an array of arrays is not supported");
  if (last < first) return fail_with(call, "2202E", "upper bound cannot be less than lower bound");
  if (last - first >= std::ssize(given)) return fail_with(call, "2202E", "source array too small");
  if (std::cmp_greater(first + added, result_bytes_max / 16))
    return fail_with(call, "54000", "array size exceeds the maximum allowed");
  items.insert(items.begin(), static_cast<size_t>(added), std::nullopt);
  items.resize(std::max(items.size(), static_cast<size_t>(last)));
  std::copy_n(given.begin(), last - first + 1, items.begin() + first - 1);
  call.give(placed_at({&origin, 1}, array_text(items)));
}

/// {1,2,...}, one for each element.
void places_in(const Call& call) {
  Array out = leaves_of(call.text(0));
  for (size_t i = 0; i < out.size(); ++i) out[i] = std::to_string(i + 1);
  call.give(array_text(out));
}

SqlResult<std::string> cast_element(std::string text, uint32_t from, DeclaredType to, const Zone& zone) {
  if (from == oid::bpchar) text.erase(text.find_last_not_of(' ') + 1);
  if (from == oid::boolean && is_text(to.oid)) return text == "t" ? "true" : "false";
  if (const auto number = from == oid::numeric && is_integer(to.oid) ? Decimal::of(text) : std::nullopt)
    text = number->rounded(0).text();
  if (is_real(from) && is_integer(to.oid)) text = fmt::format("{:.0f}", std::nearbyint(std::strtod(text.c_str(), nullptr)));
  if (is_text(to.oid) && to.modifier >= 4) {
    size_t end = 0;
    for (int32_t left = to.modifier - 4; end < text.size() && ((text[end] & 0xc0) == 0x80 || left-- > 0);) ++end;
    return text.substr(0, end);
  }
  auto value = to.oid == oid::numeric ? take_digits(text, Format::text) : take_value(text, to.oid, Format::text, zone);
  if (value) value = fitted(*std::move(value), to);
  if (!value) return std::unexpected(value.error());
  if (const auto* const stored = std::get_if<std::string>(&*value); stored != nullptr && from != oid::timestamptz)
    return is_moment(to.oid) ? std::string{without_rank(*stored)} : *stored;
  Bytes out;
  put_text(out, is_text(to.oid) ? from : to.oid, codec::to_view(*value), is_text(to.oid) ? zone : Zone{});
  return out;
}

SqlResult<std::string> cast_elements(const std::string& array, uint32_t from, const DeclaredType& to, const Zone& zone,
                                     int depth = 0) {
  const bool nested = holds_arrays(array) && depth < 6;
  Array items = array_of(array);
  for (auto& item : items) {
    if (!item) continue;
    auto made = nested ? cast_elements(*item, from, to, zone, depth + 1) : cast_element(*item, from, to, zone);
    if (!made) return made;
    item = *std::move(made);
  }
  return placed_as(array, array_of_parts(items, nested));
}

/// pg_array_cast(array, its elements' type, the other type[, modifier])
void array_cast(const Call& call) {
  const DeclaredType to{.oid = static_cast<uint32_t>(call.integer(2)),
                        .modifier = call.count() > 3 ? static_cast<int32_t>(call.integer(3)) : -1,
                        .exact = true};
  const auto out = cast_elements(call.text(0), static_cast<uint32_t>(call.integer(1)), to, call.environment().settings->zone());
  out ? call.give(*out) : call.fail(out.error().error.message);
}

/// pg_array_fitted(array, its type, the modifier of its column)
void array_fitted(const Call& call) {
  const auto out = fitted(call.text(0), {static_cast<uint32_t>(call.integer(1)), static_cast<int32_t>(call.integer(2))});
  out ? call.give_value(codec::to_view(*out)) : call.fail(out.error());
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

void record_json(const Call& call) {
  call.give(json_by_shape(call.null(0) ? std::nullopt : std::optional{call.text(0)}, array_of(call.text(1)),
                          call.environment().settings->zone()));
}

/// pg_json_scalar(jsonb, whether a boolean is wanted and not a number)
void json_scalar(const Call& call) {
  const std::string text{trimmed(call.text(0))};
  const bool fits = call.integer(1) != 0 ? text == "true" || text == "false" : Decimal::of(text).has_value();
  fits ? call.give(text)
       : fail_with(call, "22023", fmt::format("cannot cast this jsonb to type {}", call.integer(1) != 0 ? "boolean" : "numeric"));
}

/// ["a", 1] as {a,1}; a string is taken for an array's text.
std::optional<std::string> json_as_array(std::string_view json, int depth = 0) {
  if (json == "null") return std::nullopt;
  if (json.starts_with('"')) return codec::JsonReader{json}.string();
  const auto items = json.starts_with('[') && depth < 6 ? json_items(json) : std::nullopt;
  if (!items) return std::string{json};
  Array out;
  for (const JsonItem& item : *items) out.push_back(json_as_array(item.value, depth + 1));
  return array_of_parts(out, !items->empty() && items->front().value.starts_with('['));
}

void json_array_text(const Call& call) {
  if (const auto text = json_as_array(call.text(0))) call.give(*text);
}

// citext.

/// pg_citext_bound(text, whether the upper one): by NOCASE, of all that equal it.
void citext_bound(const Call& call) {
  const std::string text = call.text(0);
  const auto other = std::ranges::find_if(text, [](char c) { return static_cast<uint8_t>(c) >= 0x80; });
  call.give(std::string{text.begin(), other} + (other != text.end() && call.integer(1) != 0 ? "\xf4\x8f\xbf\xbf" : ""));
}

/// A regular expression for the text in any case.
void citext_pattern(const Call& call) {
  std::string out = "(?i)";
  for (const char c : call.text(0)) out.append(std::string_view{"\\^$.|?*+()[]{}"}.contains(c) ? "\\" : "").push_back(c);
  call.give(out);
}

// Others.

void bytes_text(const Call& call) { call.give(call.type(0) == SQLITE_BLOB ? "\\x" + to_hex(call.text(0)) : call.text(0)); }

/// As a text, an address always has the length of its mask.
void address_text(const Call& call) {
  const std::string address = call.text(0);
  call.give(address.contains('/') ? address : address + (address.contains(':') ? "/128" : "/32"));
}

/// make_interval(years, months, weeks, days, hours, mins, secs)
void interval_of_parts(const Call& call) {
  const double seconds = call.real_or_nan(6);
  if (!(std::abs(seconds) < 9e12)) return call.fail("interval out of range");
  const auto sum = plus({call.integer(0) * 12 + call.integer(1), call.integer(2) * 7 + call.integer(3),
                         (call.integer(4) * 60 + call.integer(5)) * 60'000'000},
                        {0, 0, std::llround(seconds * 1e6)});
  sum ? call.give(interval_text(*sum)) : call.fail("interval out of range");
}

constexpr std::array of_queries{
    Function{"pg_quantified", 3, entry<quantified>},
    Function{"pg_amount", 2, entry<amount>},
    Function{"pg_array_set", 4, entry<array_set>},
    Function{"pg_array_item", 3, strict<array_item>},
    Function{"pg_array_slice", 3, strict<array_part>},
    Function{"pg_array_cast", -1, strict<array_cast>},
    Function{"pg_array_fitted", 3, strict<array_fitted>},
    Function{"pg_places_in", strict<places_in>},
    Function{"pg_record_json", 2, entry<record_json>},
    Function{"pg_json_scalar", 2, strict<json_scalar>},
    Function{"pg_json_array_text", 1, strict<json_array_text>},
    Function{"pg_citext_bound", 2, strict<citext_bound>},
    Function{"pg_citext_pattern", 1, strict<citext_pattern>},
    Function{"pg_bytes_text", 1, strict<bytes_text>},
    Function{"pg_address_text", 1, strict<address_text>},
    Function{"make_interval", strict<interval_of_parts>},
};

}  // namespace

std::span<const Function> query_functions() { return of_queries; }
std::span<const Aggregate> query_aggregates() { return of_subqueries; }

}  // namespace ddb::pg
