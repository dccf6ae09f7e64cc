// JSON that is made of other values, and taken apart again: json_build_object(), row_to_json(), jsonb_each().
#include <array>

#include "codec/json.hpp"
#include "pg/function/aggregate.hpp"
#include "pg/type/array.hpp"
#include "pg/type/json.hpp"
#include "pg/type/to_json.hpp"

namespace ddb::pg {

namespace {

/// pg_to_json(x, type): of NULL null. With a third argument what is within a list stands in a line of its own.
void made_json(const Call& call) {
  call.give((call.count() > 2 && !call.null(0) ? "\n " : "") +
            to_json(call.view(0), static_cast<uint32_t>(call.integer(1)), call.zone()));
}

/// (name, JSON, name, JSON...)
void object(const Call& call, std::string_view colon, std::string_view comma) {
  std::string out = "{";
  for (int i = 0; i + 1 < call.count(); i += 2) {
    if (call.null(i))
      return call.fail(SqlState::invalid_parameter_value, "argument " + std::to_string(i + 1) + " cannot be null: it is a key");
    if (i > 0) out += comma;
    (out += codec::json_string(call.text(i))) += colon;
    out += call.text(i + 1);
  }
  call.give(out + "}");
}
void built_object(const Call& call) {
  if (call.count() % 2 == 1)
    return call.fail(SqlState::invalid_parameter_value, "argument list must have even number of elements");
  object(call, " : ", ", ");
}
void row(const Call& call) { object(call, ":", ","); }
/// Of a row that an outer join may lack.
void row_or_null(const Call& call) {
  for (int i = 1; i < call.count(); i += 2)
    if (call.text(i) != "null") return row(call);
}
std::string built_array(const Call& call) {
  Array all = call.texts(0);
  std::ranges::replace(all, std::optional<std::string>{}, "");
  return "[" + joined_texts(all, ", ") + "]";
}

/// json_build_array() or json_build_object() of the elements of a JSON array.
SqlResult<std::string> built_from_elements(std::string_view array, bool is_object) {
  const auto items = json_items(array).value_or(std::vector<JsonItem>{});
  if (is_object && items.size() % 2 == 1) return refuse("22023", "argument list must have even number of elements");
  std::string out = is_object ? "{" : "[";
  for (size_t i = 0; i < items.size(); ++i) {
    const std::string& value = items[i].value;
    const bool is_key = is_object && i % 2 == 0;
    if (is_key && (value == "null" || json_items(value))) return refuse("22023", "a key must be a scalar, and cannot be null");
    if (i > 0) out += is_object && !is_key ? " : " : ", ";
    out += is_key && !value.starts_with('"') ? codec::json_string(value) : value;
  }
  return out + (is_object ? '}' : ']');
}

/// row_to_json(x, true) has a line for each outermost item.
std::string items_in_lines(const std::string& json, bool is_wanted) {
  const auto items = is_wanted ? json_items(json) : std::nullopt;
  if (!items) return json;
  std::string out = json.substr(0, 1);
  for (const auto& [name, value] : *items) {
    if (out.size() > 1) out += ",\n ";
    if (json.front() == '{') (out += codec::json_string(name)) += ':';
    out += value;
  }
  return out + json.back();
}

void member_step(std::string& members, const Call& call) {
  if (call.null(0)) return call.fail(SqlState::invalid_parameter_value, "field name must not be null");
  members += (members.empty() ? "" : ", ") + codec::json_string(call.text(0)) + " : " + call.text(1);
}
void member_value(std::string& members, const Call& call) {
  if (!members.empty()) call.give("{ " + members + " }");
}

// Taken apart: arrays, for unnest() to make rows of.

enum class Piece : uint8_t { name, value, text };

template <Piece piece, bool object>
SqlResult<Array> pieces(std::string_view json) {
  const auto items = json_items(json);
  if (!items || (json.find('{') < json.find('[')) != object)
    return refuse(SqlState::invalid_parameter_value,
                  object ? "cannot call this function on a non-object" : "cannot extract elements from what is no array");
  Array out;
  for (const auto& [name, value] : *items) {
    sql::spend(value.size());
    if (piece == Piece::name) out.emplace_back(name);
    else if (piece == Piece::value) out.emplace_back(value);
    else if (value == "null") out.emplace_back();
    else out.emplace_back(value.starts_with('"') ? codec::JsonReader{value}.string() : value);  // in its own spelling
  }
  return out;
}

/// json_each(): of an array, which PostgreSQL's refuses, places and what SQLite's gives for its elements.
template <Piece piece>
SqlResult<Array> each(std::string_view json) {
  if (codec::JsonReader{json}.peek() != '[') return pieces<piece, true>(json);
  if (piece == Piece::value) return pieces<Piece::text, false>(json);
  Array out(json_items(json).value_or(std::vector<JsonItem>{}).size());
  for (size_t i = 0; i < out.size(); ++i) out[i] = std::to_string(i);
  return out;
}

std::string_view kind(std::string_view json) {
  static constexpr std::array names{"object", "array", "string", "boolean", "boolean", "null"};
  const size_t at = std::string_view{"{[\"tfn"}.find(codec::JsonReader{json}.peek());
  return at < names.size() ? names.at(at) : "number";
}
std::string pretty(const std::string& json) { return pretty_json(jsonb_text(json).value_or(json)); }

}  // namespace

constinit const FunctionList made_json_functions{
    Function{"pg_to_json", 2, entry<made_json>},
    Function{"pg_to_json", 3, entry<made_json>},
    Function{"pg_to_json_or_null", 2, strict<made_json>},
    Function{"pg_json_object", -1, entry<built_object>},
    Function{"pg_json_row", -1, entry<row>},
    Function{"pg_json_row_or_null", -1, entry<row_or_null>},
    Function{"pg_json_list", entry<built_array>},
    Function{"pg_json_of_elements", 2, strict<built_from_elements>},
    Function{"pg_json_lines", 2, strict<items_in_lines>},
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
    Function{"json_strip_nulls", strict<without_nulls>},
    Function{"jsonb_strip_nulls", strict<without_nulls>},
};
constinit const AggregateList json_aggregates{AggregateOf<std::string>::make<member_step, member_value>("pg_json_object_agg", 2)};

}  // namespace ddb::pg
