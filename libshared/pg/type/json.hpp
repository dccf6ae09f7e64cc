// JSON as PostgreSQL's jsonb has it: its order, and its text.
#pragma once

#include <compare>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "codec/json.hpp"
#include "pg/type/error.hpp"

namespace ddb::pg {

/// PostgreSQL 15, compareJsonbContainers: kinds in this order, then what has fewer items first.
enum class JsonKind : unsigned char { null, text, number, truth, array, object };

/// JSON taken apart, for what looks into it.
struct Json {
  JsonKind kind = JsonKind::null;
  long double number = 0;  // holds every int64_t; of true 1
  std::string text = {};
  std::vector<Json> items = {};  // of an object: key, value, key, value..., each key once, in jsonb's order
  std::string digits = {};       // of a number, as they are written

  bool is_scalar() const { return kind < JsonKind::array; }
  bool operator==(const Json& other) const;
};

inline Json text_item(std::string text) { return {.kind = JsonKind::text, .text = std::move(text)}; }
inline Json number_item(const std::string& digits) {
  return {.kind = JsonKind::number, .number = std::strtold(digits.c_str(), nullptr), .digits = digits};
}
inline Json truth_item(bool truth) { return {.kind = JsonKind::truth, .number = truth ? 1.0L : 0.0L}; }
/// Brings an object's members into jsonb's order, shorter keys first. Of a key that is there twice the last counts.
void sort_members(Json& object);
std::strong_ordering compare_trees(const Json& a, const Json& b);

/// nullopt: it is no JSON, or nested more than 64 deep.
std::optional<Json> parse_json(std::string_view text);
/// As jsonb shows it.
std::string json_text(const Json& json);
/// The value that comes next, as it is written.
std::string_view take_json_value(codec::JsonReader& in);

/// As jsonb shows it: without the space that was written, members by the length of their names. nullopt: it is no JSON.
std::optional<std::string> jsonb_text(std::string_view json);
/// Checks a new value of json, or with `binary` of jsonb, and returns what is stored. The other functions also read what releases have stored,
/// such as 007. 22P02; 22P05: \u0000 in jsonb; 0A000: it is nested more than 64 deep.
SqlResult<std::string> json_input(std::string_view text, bool binary);
/// What ->> gives of a value: a string without its quotes, nullopt of null.
std::optional<std::string> text_of_json(std::string_view json);

}  // namespace ddb::pg
