// What the operators of JSON are: -> and #> look into it, @> and ? ask what is there, || and - change it.
#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <span>
#include <utility>

#include "codec/json.hpp"
#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/json.hpp"
#include "pg/type/json_tree.hpp"

namespace ddb::pg {

namespace {

using Slice = std::optional<std::string_view>;  // of JSON, as it is written

/// The value of SELECT `sql`, with the call's arguments for its parameters.
void select(const Call& call, std::span<sqlite3_value* const> arguments, const char* sql) {
  sqlite3* db = sqlite3_context_db_handle(call.context());
  sqlite3_stmt* statement = nullptr;
  int rc = sqlite3_prepare_v2(db, sql, -1, &statement, nullptr);
  for (size_t i = 0; rc == SQLITE_OK && i < arguments.size(); ++i)
    rc = sqlite3_bind_value(statement, static_cast<int>(i + 1), arguments[i]);
  if (rc == SQLITE_OK && sqlite3_step(statement) == SQLITE_ROW)
    sqlite3_result_value(call.context(), sqlite3_column_value(statement, 0));
  else call.fail(sqlite3_errmsg(db));
  sqlite3_finalize(statement);
}

/// A value that comes next.
std::string_view slice(codec::JsonReader& in) {
  in.peek();
  const std::string_view rest = in.rest();
  in.skip();
  return rest.substr(0, rest.size() - in.rest().size());
}

/// Of a key that is there twice the last counts.
Slice member(codec::JsonReader& in, std::string_view key) {
  Slice found;
  in.object([&](std::string_view name) {
    const std::string_view value = slice(in);
    if (name == key) found = value;
  });
  return found;
}

/// From 0, or from the end where it is negative.
Slice element(codec::JsonReader& in, int64_t place) {
  std::vector<std::string_view> all;
  in.array([&] { all.push_back(slice(in)); });
  if (place < 0) place += std::ssize(all);
  return place >= 0 && place < std::ssize(all) ? Slice{all[static_cast<size_t>(place)]} : std::nullopt;
}

/// {a,1}: keys and places.
Slice value_at(codec::JsonReader& in, std::string_view key) {
  if (in.peek() == '{') return member(in, key);
  int64_t place = 0;
  const auto [end, failed] = std::from_chars(key.data(), key.data() + key.size(), place);
  const bool is_place = failed == std::errc{} && end == key.data() + key.size();
  return in.peek() == '[' && is_place ? element(in, place) : std::nullopt;
}

void give_slice(const Call& call, Slice found) {
  if (!found) return;
  call.give(*found);
  constexpr unsigned json = 'J';  // to SQLite's functions, which would make a string of it otherwise
  sqlite3_result_subtype(call.context(), json);
}

/// json -> key, json -> place. SQLite's own paths go on to work, and its limits are those of what is no JSON or nested deeply.
void json_get(sqlite3_context* context, int count, sqlite3_value** values) {
  const Call call{context, count, values};
  if (call.null(0) || call.null(1)) return;
  const std::string json = call.text(0);
  codec::JsonReader in{json};
  const bool by_place = call.type(1) == SQLITE_INTEGER;
  const std::string key = call.text(1);
  const char first = in.peek();
  Slice found;
  if (by_place && first == '[') found = element(in, call.integer(1));
  if (!by_place && first == '{') found = member(in, key);
  const bool by_path = !by_place && !found && (key == "$" || key.starts_with("$.") || key.starts_with("$["));
  if (in.ok() && !by_path) return give_slice(call, found);
  select(call, {values, static_cast<size_t>(count)}, "SELECT ?1 -> ?2");
}

/// What ->> gives: a string without its quotes. A json keeps its spaces.
void give_words(const Call& call, Slice found) {
  if (!found || *found == "null") return;
  codec::JsonReader in{*found};
  call.give(in.peek() == '"' ? in.string() : std::string{*found});
}
void give_text(const Call& call, Slice found) {
  if (const auto text = found ? text_of_json(*found) : std::nullopt) call.give(*text);
}
void json_words(const Call& call) {
  const std::string json = call.text(0);
  give_words(call, json);
}

using Give = void (*)(const Call&, Slice);

void follow(const Call& call, const Array& keys, Give give) {
  const std::string json = call.text(0);
  Slice at = json;
  for (const auto& key : keys) {
    if (!at || !key) return;
    codec::JsonReader in{*at};
    at = value_at(in, *key);
    if (!in.ok()) return call.fail("invalid input syntax for type json, or nested too deeply: \"" + json.substr(0, 100) + "\"");
  }
  give(call, at);
}
/// json #> '{key,place}'
void json_at(const Call& call) { follow(call, array_of(call.text(1)), give_slice); }
/// json_extract_path(json, 'key', 'place')
template <Give give>
void json_extract(const Call& call) {
  Array keys;
  for (int i = 1; i < call.count(); ++i) keys.push_back(call.null(i) ? std::nullopt : std::optional{call.text(i)});
  if (!call.null(0)) follow(call, keys, give);
}

/// nullopt: a value is none, and the call has failed.
std::optional<std::pair<Json, Json>> both(const Call& call) {
  auto a = parse_json(call.text(0));
  auto b = a ? parse_json(call.text(1)) : std::nullopt;
  if (b) return std::pair{std::move(*a), std::move(*b)};
  call.fail("invalid input syntax for type json, or nested too deeply: \"" + call.text(a ? 1 : 0).substr(0, 100) + "\"");
  return std::nullopt;
}

bool is_scalar(const Json& json) { return json.kind != JsonKind::array && json.kind != JsonKind::object; }

/// PostgreSQL 15, JsonbDeepContains()
bool contains(const Json& a, const Json& b) {
  if (is_scalar(b)) return a == b;
  if (a.kind != b.kind) return false;
  const auto each = std::span{b.items};
  if (b.kind == JsonKind::array)
    return std::ranges::all_of(each, [&](const Json& wanted) {
      return std::ranges::any_of(a.items, [&](const Json& one) { return contains(one, wanted); });
    });
  for (size_t i = 0, at = 0; i < b.items.size(); i += 2) {
    while (at < a.items.size() && a.items[at].text != b.items[i].text) at += 2;  // both are in order
    if (at == a.items.size() || !contains(a.items[at + 1], b.items[i + 1])) return false;
  }
  return true;
}
template <int whole>
void json_contains(const Call& call) {
  const auto values = both(call);
  if (!values) return;
  const Json& a = whole == 0 ? values->first : values->second;
  const Json& b = whole == 0 ? values->second : values->first;
  const bool is_element = a.kind == JsonKind::array && is_scalar(b) && std::ranges::find(a.items, b) != a.items.end();
  call.give(int64_t{is_element || contains(a, b)});
}

/// Keys of an object, strings among elements, or a string itself. NULLs are no keys.
void has(const Call& call, const Array& keys, bool all) {
  const auto json = parse_json(call.text(0));
  if (!json) return call.fail("invalid input syntax for type json: \"" + call.text(0).substr(0, 100) + "\"");
  const auto is_there = [&](const std::string& key) {
    const Json wanted{.kind = JsonKind::text, .text = key};
    if (is_scalar(*json)) return *json == wanted;
    const size_t step = json->kind == JsonKind::object ? 2 : 1;
    for (size_t i = 0; i < json->items.size(); i += step)
      if (json->items[i] == wanted) return true;
    return false;
  };
  bool out = all;
  for (const auto& key : keys)
    if (key && is_there(*key) != all) out = !all;
  call.give(int64_t{out});
}
void json_has_key(const Call& call) { has(call, {call.text(1)}, true); }
template <bool all>
void json_has(const Call& call) {
  has(call, array_of(call.text(1)), all);
}

/// Objects become one, the right one's values winning; else what is no array is one of one element.
void json_join(const Call& call) {
  auto values = both(call);
  if (!values) return;
  auto& [a, b] = *values;
  if (a.kind == JsonKind::object && b.kind == JsonKind::object) {
    std::map<std::pair<size_t, std::string>, Json> members;  // in jsonb's order
    for (Json* one : {&a, &b})
      for (size_t i = 0; i < one->items.size(); i += 2)
        members.insert_or_assign({one->items[i].text.size(), one->items[i].text}, std::move(one->items[i + 1]));
    a.items.clear();
    for (auto& [name, value] : members) {
      a.items.push_back({.kind = JsonKind::text, .text = name.second});
      a.items.push_back(std::move(value));
    }
    return call.give(json_text(a));
  }
  Json out{.kind = JsonKind::array};
  for (Json* one : {&a, &b}) {
    if (one->kind == JsonKind::array) std::ranges::move(one->items, std::back_inserter(out.items));
    else out.items.push_back(std::move(*one));
  }
  call.give(json_text(out));
}

/// Without an element, by its place, or without members of these names and elements that are these texts.
void json_without(const Call& call) {
  auto json = parse_json(call.text(0));
  if (!json) return call.fail("invalid input syntax for type json: \"" + call.text(0).substr(0, 100) + "\"");
  if (is_scalar(*json)) return call.fail("cannot delete from scalar");
  const bool object = json->kind == JsonKind::object;
  const bool by_place = call.type(1) == SQLITE_INTEGER;
  if (by_place && object) return call.fail("cannot delete from object using integer index");
  const Array keys = by_place ? Array{} : array_of(call.text(1));
  const int64_t place = by_place ? call.integer(1) + (call.integer(1) < 0 ? std::ssize(json->items) : 0) : -1;
  const size_t step = object ? 2 : 1;
  std::vector<Json> left;
  for (size_t i = 0; i < json->items.size(); i += step) {
    const Json& one = json->items[i];
    const bool named = one.kind == JsonKind::text && std::ranges::find(keys, one.text) != keys.end();
    if (named || std::cmp_equal(i, place)) continue;
    for (size_t part = 0; part < step; ++part) left.push_back(std::move(json->items[i + part]));
  }
  json->items = std::move(left);
  call.give(json_text(*json));
}

/// SQLite's says 0 of what is no array.
void json_length(const Call& call) {
  const auto json = parse_json(call.text(0));
  if (!json) return call.fail("invalid input syntax for type json: \"" + call.text(0) + "\"");
  if (json->kind == JsonKind::array) return call.give(static_cast<int64_t>(json->items.size()));
  call.fail(json->kind == JsonKind::object ? "cannot get array length of a non-array" : "cannot get array length of a scalar");
}

/// json_array_length(json, path), which is SQLite's.
void length_at(sqlite3_context* context, int count, sqlite3_value** values) {
  const Call call{context, count, values};
  if (!call.null(0) && !call.null(1)) select(call, {values, static_cast<size_t>(count)}, "SELECT json_array_length(?1, ?2)");
}

constexpr std::array of_operators{
    Function{"pg_json_length", 1, strict<json_length>},
    Function{"pg_json_length", 2, length_at},
    Function{"pg_json_get", json_get},
    Function{"pg_json_at", strict<json_at>},
    Function{"pg_json_words", 1, strict<json_words>},
    Function{"json_extract_path", entry<json_extract<give_slice>>},
    Function{"json_extract_path_text", entry<json_extract<give_words>>},
    Function{"jsonb_extract_path", entry<json_extract<give_slice>>},
    Function{"jsonb_extract_path_text", entry<json_extract<give_text>>},
    Function{"pg_json_contains", strict<json_contains<0>>},
    Function{"pg_json_within", strict<json_contains<1>>},
    Function{"pg_json_has", strict<json_has_key>},
    Function{"pg_json_has_any", strict<json_has<false>>},
    Function{"pg_json_has_all", strict<json_has<true>>},
    Function{"pg_json_join", strict<json_join>},
    Function{"pg_json_without", strict<json_without>},
    Function{"pg_json_without_keys", 2, strict<json_without>},  // of views that were made with it
};

}  // namespace

std::span<const Function> json_operator_functions() { return of_operators; }

}  // namespace ddb::pg
