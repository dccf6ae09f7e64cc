#include "pg/type/json.hpp"

#include <fmt/format.h>

#include <charconv>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "codec/decimal_order.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/scan.hpp"
#include "sql/parse/long_call.hpp"

namespace ddb::pg {

namespace {

Json read_json(codec::JsonReader& in) {
  sql::spend();
  const char first = in.peek();
  if (first == '"') return text_item(in.string());
  Json json;
  if (first == '[') {
    json.kind = JsonKind::array;
    in.array([&] { json.items.push_back(read_json(in)); });
  } else if (first == '{') {
    json.kind = JsonKind::object;
    in.object([&](std::string_view name) { json.items.push_back(text_item(std::string{name})), json.items.push_back(read_json(in)); });
    sort_members(json);
  } else {
    const std::string_view word = take_json_value(in);
    if (word == "null") return json;
    json.kind = word == "true" || word == "false" ? JsonKind::truth : JsonKind::number;
    json.number = word == "true";
    if (json.kind != JsonKind::truth) json.digits = word;
    if (json.kind == JsonKind::number && std::from_chars(word.begin(), word.end(), json.number) != std::from_chars_result{word.end(), std::errc{}}) in.refuse();
  }
  return json;
}

void append_string(std::string& out, std::string_view text) {
  out += '"';
  for (const char c : text) {
    sql::spend();
    constexpr std::string_view named = "\b\f\n\r\t\"\\";
    const size_t at = named.find(c);
    if (at != named.npos) (out += '\\') += "bfnrt\"\\"[at];
    else if (static_cast<unsigned char>(c) < 0x20) out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
    else out += c;
  }
  out += '"';
}

/// False: it lacks a digit, or has a leading zero.
bool take_json_number(std::string_view& text) {
  take_prefix(text, "-");
  const std::string_view whole = take_while(text, sql::is_digit);
  if (whole.empty() || (whole.size() > 1 && whole.front() == '0')) return false;
  if (take_prefix(text, ".") && take_while(text, sql::is_digit).empty()) return false;
  if (!take_one_of(text, "eE")) return true;
  take_one_of(text, "+-");
  return !take_while(text, sql::is_digit).empty();
}

/// Finds the faults that parse_json() overlooks or does not name.
SqlResult<void> check_json_tokens(std::string_view text, bool binary) {
  constexpr int depth_max = 64;
  int depth = 0;
  bool in_string = false;
  for (std::string_view rest = text; !rest.empty();) {
    const char c = rest.front();
    if (!in_string && (c == '-' || c == '.' || sql::is_digit(c))) {
      if (!take_json_number(rest)) return invalid_input("json", text);
      continue;
    }
    rest.remove_prefix(1);
    if (c == '"') in_string = !in_string;
    if (in_string && static_cast<unsigned char>(c) < 0x20) return invalid_input("json", text);
    if (c == '\\' && binary && rest.starts_with("u0000")) return refuse("22P05", "unsupported Unicode escape sequence", "remove \\u0000");
    if (c == '\\') take_one_of(rest, "\\\"");
    if (!in_string) depth += c == '[' || c == '{' ? 1 : c == ']' || c == '}' ? -1 : 0;
    if (depth > depth_max) return refuse("0A000", fmt::format("JSON nested more than {} deep is not supported", depth_max));
  }
  return {};
}

}  // namespace

void sort_members(Json& object) {
  const auto key = [&](size_t i) { return std::pair{object.items[i].text.size(), std::string_view{object.items[i].text}}; };
  bool sorted = true;  // as all are that were stored
  for (size_t i = 2; sorted && i < object.items.size(); i += 2) sorted = key(i - 2) < key(i);
  if (sorted) return;
  std::map<std::pair<size_t, std::string_view>, size_t> places;
  for (size_t i = 0; i < object.items.size(); i += 2) sql::spend(), places[key(i)] = i;
  std::vector<Json> items;
  for (const auto& [name, i] : places) items.push_back(std::move(object.items[i])), items.push_back(std::move(object.items[i + 1]));
  object.items = std::move(items);
}

std::string_view take_json_value(codec::JsonReader& in) {
  in.peek();
  const std::string_view rest = in.rest();
  in.skip();
  sql::spend(rest.size() - in.rest().size());
  return rest.substr(0, rest.size() - in.rest().size());
}

std::strong_ordering compare_trees(const Json& a, const Json& b) {
  sql::spend();
  if (const auto kinds = a.kind <=> b.kind; kinds != 0) return kinds;
  if (a.number != b.number) return a.number < b.number ? std::strong_ordering::less : std::strong_ordering::greater;
  if (a.digits != b.digits && !a.digits.empty() && !b.digits.empty()) return codec::compare_decimals(a.digits, b.digits) <=> 0;
  if (const auto texts = a.text <=> b.text; texts != 0) return texts;
  auto order = a.items.size() <=> b.items.size();
  for (size_t i = 0; order == 0 && i < a.items.size(); ++i) order = compare_trees(a.items[i], b.items[i]);
  return order;
}

bool Json::operator==(const Json& other) const { return compare_trees(*this, other) == 0; }

std::optional<Json> parse_json(std::string_view text) {
  codec::JsonReader in{text};
  Json json = read_json(in);
  return in.ok() && in.at_end() ? std::optional{std::move(json)} : std::nullopt;
}

static void append_json(std::string& out, const Json& json) {
  sql::spend();
  switch (json.kind) {
    case JsonKind::null: out += "null"; break;
    case JsonKind::text: append_string(out, json.text); break;
    case JsonKind::truth: out += json.number != 0 ? "true" : "false"; break;
    case JsonKind::number: {
      const auto number = Decimal::of(json.digits);
      out += number ? number->text() : json.digits;
      break;
    }
    case JsonKind::array:
    case JsonKind::object: {
      const bool object = json.kind == JsonKind::object;
      out += object ? '{' : '[';
      for (size_t i = 0; i < json.items.size(); ++i) {
        if (i > 0) out += object && i % 2 == 1 ? ": " : ", ";
        append_json(out, json.items[i]);
      }
      out += object ? '}' : ']';
    }
  }
}

std::string json_text(const Json& json) {
  std::string out;
  append_json(out, json);
  return out;
}

std::optional<std::string> jsonb_text(std::string_view text) {
  const auto json = parse_json(text);
  return json ? std::optional{json_text(*json)} : std::nullopt;
}

SqlResult<std::string> json_input(std::string_view text, bool binary) {
  if (auto checked = check_json_tokens(text, binary); !checked) return std::unexpected(checked.error());
  const auto json = parse_json(text);
  if (!json) return invalid_input("json", text);
  return binary ? json_text(*json) : std::string{text};
}

std::optional<std::string> text_of_json(std::string_view json) {
  if (json == "null") return std::nullopt;
  if (json.starts_with('{') || json.starts_with('[')) return jsonb_text(json);
  if (!json.starts_with('"')) return std::string{json};
  codec::JsonReader in{json};
  return in.string();
}

}  // namespace ddb::pg
