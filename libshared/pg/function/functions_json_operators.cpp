// What the operators of JSON are: -> and #> look into it, @> and ? ask what is there, || and - change it.
#include <algorithm>
#include <utility>

#include "codec/json.hpp"
#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/json.hpp"
#include "pg/type/scan.hpp"
#include "sql/row/query.hpp"

namespace ddb::pg {

namespace {

using Slice = std::optional<std::string_view>;  // of JSON, as it is written

/// Has SQLite compute the result, with both arguments of the call for the parameters.
void select(const Call& call, const char* sql) {
  const auto query = sql::Query::prepare(call.db(), sql);
  for (int i = 0; query && i < 2; ++i) sqlite3_bind_value(query->get(), i + 1, call.value(i));
  if (!query || query->step() != SQLITE_ROW) return call.fail(sql::sqlite_error(call.db()));
  sqlite3_result_value(call.context(), sqlite3_column_value(query->get(), 0));
}

/// Of a key that is there twice the last counts.
Slice member(codec::JsonReader& in, std::string_view key) {
  Slice found;
  in.object([&](std::string_view name) {
    const std::string_view value = take_json_value(in);
    if (name == key) found = value;
  });
  return found;
}

/// From 0, or from the end where it is negative.
Slice element(codec::JsonReader& in, int64_t place) {
  std::vector<std::string_view> all;
  in.array([&] { all.push_back(take_json_value(in)); });
  if (place < 0) place += std::ssize(all);
  return place >= 0 && place < std::ssize(all) ? Slice{all[static_cast<size_t>(place)]} : std::nullopt;
}

/// {a,1}: keys and places.
Slice value_at(codec::JsonReader& in, std::string_view key) {
  if (in.peek() == '{') return member(in, key);
  const auto place = number_in<int64_t>(key);
  return in.peek() == '[' && place ? element(in, *place) : std::nullopt;
}

void give_slice(const Call& call, Slice found) {
  if (!found) return;
  call.give(*found);
  constexpr unsigned json = 'J';  // to SQLite's functions, which would make a string of it otherwise
  sqlite3_result_subtype(call.context(), json);
}

/// json -> key, json -> place. SQLite's own paths go on to work, and its limits are those of what is no JSON or nested deeply.
void json_get(const Call& call, std::string_view json, std::string_view key) {
  codec::JsonReader in{json};
  const bool by_place = call.type(1) == SQLITE_INTEGER;
  const char first = in.peek();
  Slice found;
  if (by_place && first == '[') found = element(in, call.integer(1));
  if (!by_place && first == '{') found = member(in, key);
  const bool by_path = !by_place && !found && (key == "$" || key.starts_with("$.") || key.starts_with("$["));
  if (in.ok() && !by_path) return give_slice(call, found);
  select(call, "SELECT ?1 -> ?2");
}

/// What ->> gives: a string without its quotes. A json keeps its spaces.
void give_words(const Call& call, Slice found) {
  if (!found || *found == "null") return;
  codec::JsonReader in{*found};
  call.give(in.peek() == '"' ? in.string() : std::string{*found});
}
void give_text(const Call& call, Slice found) { call.give(found ? text_of_json(*found) : std::nullopt); }

void fail_as_no_json(const Call& call, int i) {
  call.fail(SqlState::invalid_text_representation,
            "invalid input syntax for type json, or nested too deeply: \"" + call.text(i).substr(0, 100) + "\"");
}

using Give = void (*)(const Call&, Slice);

void follow(const Call& call, const Array& keys, Give give) {
  Slice at = call.bytes(0);
  for (const auto& key : keys) {
    if (!at || !key) return;
    codec::JsonReader in{*at};
    at = value_at(in, *key);
    if (!in.ok()) return fail_as_no_json(call, 0);
  }
  give(call, at);
}
/// json #> '{key,place}'
void json_at(const Call& call) { follow(call, array_of(call.text(1)), give_slice); }
/// json_extract_path(json, 'key', 'place')
template <Give give>
void json_extract(const Call& call) {
  if (!call.null(0)) follow(call, call.texts(1), give);
}

/// For bodies of two values.
template <auto body>
void of_two_jsons(const Call& call) {
  auto a = parse_json(call.bytes(0)), b = a ? parse_json(call.bytes(1)) : std::nullopt;
  b ? call.give(body(*std::move(a), *std::move(b))) : fail_as_no_json(call, a ? 1 : 0);
}

/// PostgreSQL 15, JsonbDeepContains()
bool contains(const Json& a, const Json& b) {
  sql::spend();
  if (b.is_scalar()) return a == b;
  if (a.kind != b.kind) return false;
  if (b.kind == JsonKind::array)
    return std::ranges::all_of(b.items, [&](const Json& wanted) {
      return std::ranges::any_of(a.items, [&](const Json& one) { return contains(one, wanted); });
    });
  for (size_t i = 0, at = 0; i < b.items.size(); i += 2) {
    while (at < a.items.size() && a.items[at].text != b.items[i].text) at += 2;  // both are in order
    if (at == a.items.size() || !contains(a.items[at + 1], b.items[i + 1])) return false;
  }
  return true;
}
bool json_contains(const Json& a, const Json& b) {
  return (a.kind == JsonKind::array && b.is_scalar() && std::ranges::count(a.items, b) > 0) || contains(a, b);
}
bool json_within(const Json& a, const Json& b) { return json_contains(b, a); }

/// Keys of an object, strings among elements, or a string itself.
bool json_has_key(const Json& json, const std::string& key) {
  const Json wanted = text_item(key);
  for (size_t i = 0; i < json.items.size(); i += json.kind == JsonKind::object ? 2 : 1)
    if (json.items[i] == wanted) return true;
  return json == wanted;
}
/// NULLs are no keys.
template <bool all>
bool json_has(const Json& json, const Array& keys) {
  return std::ranges::any_of(keys, [&](const auto& key) { return key && json_has_key(json, *key) != all; }) != all;
}

/// Objects become one, the right one's values winning; else what is no array is one of one element.
Json json_join(Json a, Json b) {
  const JsonKind kind = a.kind == JsonKind::object && b.kind == JsonKind::object ? JsonKind::object : JsonKind::array;
  Json out{.kind = kind};
  for (Json* one : {&a, &b}) {
    if (one->kind == kind) std::ranges::move(one->items, std::back_inserter(out.items));
    else out.items.push_back(std::move(*one));
  }
  if (kind == JsonKind::object) sort_members(out);
  return out;
}

/// Without an element, by its place, or without members of these names and elements that are these texts.
/// The names are in an array, unless they are `listed` as arguments.
template <bool listed = false>
SqlResult<Json> json_without(const Call& call, Json json) {
  if (json.is_scalar()) return refuse(SqlState::invalid_parameter_value, "cannot delete from scalar");
  const bool object = json.kind == JsonKind::object, by_place = call.type(1) == SQLITE_INTEGER;
  if (by_place && object) return refuse(SqlState::invalid_parameter_value, "cannot delete from object using integer index");
  const Array keys = by_place ? Array{} : listed ? call.texts(1) : array_of(call.text(1));
  const int64_t place = by_place ? call.integer(1) + (call.integer(1) < 0 ? std::ssize(json.items) : 0) : -1;
  const size_t step = object ? 2 : 1;
  Json left{.kind = json.kind};
  for (size_t i = 0; i < json.items.size(); i += step) {
    sql::spend(keys.size());
    const bool named = json.items[i].kind == JsonKind::text && std::ranges::count(keys, json.items[i].text) > 0;
    if (named || std::cmp_equal(i, place)) continue;
    for (size_t part = 0; part < step; ++part) left.items.push_back(std::move(json.items[i + part]));
  }
  return left;
}

/// SQLite's says 0 of what is no array.
SqlResult<size_t> json_length(const Json& json) {
  if (json.kind == JsonKind::array) return json.items.size();
  return refuse(SqlState::invalid_parameter_value,
                json.is_scalar() ? "cannot get array length of a scalar" : "cannot get array length of a non-array");
}

/// json_array_length(json, path), which is SQLite's.
void length_at(const Call& call) { select(call, "SELECT json_array_length(?1, ?2)"); }

}  // namespace

constinit const FunctionList json_operator_functions{
    Function{"pg_json_length", 1, strict<json_length>},
    Function{"pg_json_length", 2, strict<length_at>},
    Function{"pg_json_get", strict<json_get>},
    Function{"pg_json_at", strict<json_at>},
    Function{"pg_json_words", 1, strict<give_words>},
    Function{"json_extract_path", entry<json_extract<give_slice>>},
    Function{"json_extract_path_text", entry<json_extract<give_words>>},
    Function{"jsonb_extract_path", entry<json_extract<give_slice>>},
    Function{"jsonb_extract_path_text", entry<json_extract<give_text>>},
    Function{"pg_json_contains", strict<of_two_jsons<json_contains>>},
    Function{"pg_json_within", strict<of_two_jsons<json_within>>},
    Function{"pg_json_has", strict<json_has_key>},
    Function{"pg_json_has_any", strict<json_has<false>>},
    Function{"pg_json_has_all", strict<json_has<true>>},
    Function{"pg_json_join", strict<of_two_jsons<json_join>>},
    Function{"pg_json_without", strict<json_without<>>},
    Function{"pg_json_without_all", 2, strict<json_without<true>>},
    Function{"pg_json_without_all", entry<json_without<true>>},
    Function{"pg_json_without_keys", 2, strict<json_without<>>},  // of views that were made with it
};

}  // namespace ddb::pg
