// JSON that is made of other values, and taken apart again: json_build_object(), row_to_json(), jsonb_each().
#include <array>
#include <memory>

#include "codec/json.hpp"
#include "pg/function/aggregate.hpp"
#include "pg/type/array.hpp"
#include "pg/type/json.hpp"
#include "pg/type/to_json.hpp"

namespace ddb::pg {

namespace {

const Zone& zone_of(const Call& call) { return call.environment().settings->zone(); }

/// pg_to_json(x, type): of NULL null. With a third argument what is within a list stands in a line of its own.
void made(const Call& call) {
  call.give((call.count() > 2 && !call.null(0) ? "\n " : "") +
            to_json(call.view(0), static_cast<uint32_t>(call.integer(1)), zone_of(call)));
}
/// to_json(x): of NULL NULL.
void made_or_null(const Call& call) {
  if (!call.null(0)) made(call);
}

/// (name, JSON, name, JSON...)
void object(const Call& call, std::string_view colon, std::string_view comma) {
  std::string out = "{";
  for (int i = 0; i + 1 < call.count(); i += 2) {
    if (call.null(i)) return call.fail("argument " + std::to_string(i + 1) + " cannot be null: it is a key");
    if (i > 0) out += comma;
    (out += codec::json_string(call.text(i))) += colon;
    out += call.text(i + 1);
  }
  call.give(out + "}");
}
void built_object(const Call& call) {
  if (call.count() % 2 == 1) return call.fail("argument list must have even number of elements");
  object(call, " : ", ", ");
}
void row(const Call& call) { object(call, ":", ","); }
/// Of a row that an outer join may lack.
void row_or_null(const Call& call) {
  for (int i = 1; i < call.count(); i += 2)
    if (call.text(i) != "null") return row(call);
}
void built_array(const Call& call) {
  std::string out = "[";
  for (int i = 0; i < call.count(); ++i) (out += i > 0 ? ", " : "") += call.text(i);
  call.give(out + "]");
}

void member_step(std::string& members, const Call& call) {
  if (call.null(0)) return call.fail("field name must not be null");
  members += (members.empty() ? "" : ", ") + codec::json_string(call.text(0)) + " : " + call.text(1);
}
void member_value(std::string& members, const Call& call) {
  if (!members.empty()) call.give("{ " + members + " }");
}
constexpr std::array of_members{AggregateOf<std::string>::make<member_step, member_value>("pg_json_object_agg", 2)};

// Taken apart: arrays, for unnest() to make rows of.

enum class Piece : uint8_t { name, value, text };

template <Piece piece, bool object>
void pieces(const Call& call) {
  const std::string json = call.text(0);
  const auto items = json_items(json);
  if (!items || (json.find('{') < json.find('[')) != object)
    return call.fail(object ? "cannot call this function on a non-object" : "cannot extract elements from what is no array");
  Array out;
  for (const auto& [name, value] : *items) {
    if (piece == Piece::name) out.emplace_back(name);
    else if (piece == Piece::value) out.emplace_back(value);
    else if (value == "null") out.emplace_back();
    else out.emplace_back(value.starts_with('"') ? codec::JsonReader{value}.string() : value);  // in its own spelling
  }
  call.give(array_text(out));
}

/// json_each(): of an array, which PostgreSQL's refuses, places and what SQLite's gives for its elements.
template <Piece piece>
void each(const Call& call) {
  const std::string json = call.text(0);
  if (codec::JsonReader{json}.peek() != '[') return pieces<piece, true>(call);
  if (piece == Piece::value) return pieces<Piece::text, false>(call);
  Array out;
  for (size_t i = 0; i < json_items(json).value_or(std::vector<JsonItem>{}).size(); ++i) out.emplace_back(std::to_string(i));
  call.give(array_text(out));
}

void kind(const Call& call) {
  const std::string text = call.text(0);
  codec::JsonReader reader{text};
  const char first = reader.peek();
  call.give(std::string_view{first == '{'                   ? "object"
                             : first == '['                 ? "array"
                             : first == '"'                 ? "string"
                             : first == 't' || first == 'f' ? "boolean"
                             : first == 'n'                 ? "null"
                                                            : "number"});
}
void pretty(const Call& call) { call.give(pretty_json(jsonb_text(call.text(0)).value_or(call.text(0)))); }
void strip(const Call& call) { call.give(without_nulls(call.text(0))); }

constexpr std::array of_made{
    Function{"pg_to_json", 2, entry<made>},
    Function{"pg_to_json", 3, entry<made>},
    Function{"pg_to_json_or_null", 2, entry<made_or_null>},
    Function{"pg_json_object", -1, entry<built_object>},
    Function{"pg_json_row", -1, entry<row>},
    Function{"pg_json_row_or_null", -1, entry<row_or_null>},
    Function{"pg_json_list", entry<built_array>},
    Function{"pg_json_keys", strict<pieces<Piece::name, true>>},
    Function{"pg_json_values", 1, strict<pieces<Piece::value, true>>},
    Function{"pg_json_value_texts", strict<pieces<Piece::text, true>>},
    Function{"pg_json_each_keys", strict<each<Piece::name>>},
    Function{"pg_json_each_values", strict<each<Piece::value>>},
    Function{"pg_json_elements", strict<pieces<Piece::value, false>>},
    Function{"pg_jsonb_elements", 1, strict<pieces<Piece::value, false>>},
    Function{"pg_json_element_texts", strict<pieces<Piece::text, false>>},
    Function{"json_typeof", strict<kind>},
    Function{"jsonb_typeof", strict<kind>},
    Function{"jsonb_pretty", strict<pretty>},
    Function{"json_strip_nulls", strict<strip>},
    Function{"jsonb_strip_nulls", strict<strip>},
};

}  // namespace

std::span<const Function> made_json_functions() { return of_made; }
std::span<const Aggregate> json_aggregates() { return of_members; }

}  // namespace ddb::pg
