// jsonb that is looked into by a path, and changed there: jsonb_path_exists(), jsonb_set(), #- and their like.
#include <fmt/format.h>

#include <algorithm>

#include "codec/json.hpp"
#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/json.hpp"
#include "pg/type/json_path.hpp"
#include "pg/type/scan.hpp"

namespace ddb::pg {

namespace {

/// 't' stands for true as well.
bool is_true(const Call& call, int i) {
  return call.type(i) == SQLITE_TEXT ? (call.text(i) + "f")[0] == 't' : call.integer(i) != 0;
}

/// What a function makes of the items that a path finds.
enum class PathResult : uint8_t { exists, match, array, rows, first };

/// Operators are always silent. `zoned` may use the session's time zone.
enum class PathCaller : uint8_t { function, symbol, zoned };

int64_t offset_in_session(const Call& call, int64_t wall, bool dated) {
  if (!dated) wall += day_of(call.zone().to_wall(call.beginning())) * day_microseconds;
  return (wall - call.zone().to_moment(wall)) / 1'000'000;
}

/// (json, path [, variables [, silent]])
void give_found(const Call& call, PathResult result, PathCaller caller) {
  Json json, variables{.kind = JsonKind::object};
  if (!read_argument(call, 0, json) || (call.count() > 2 && !read_argument(call, 2, variables))) return;
  const auto path = JsonPath::parse(call.bytes(1));
  if (!path) return call.fail(path.error());
  if (variables.kind != JsonKind::object)
    return call.fail(SqlState::invalid_parameter_value, "\"vars\" argument is not an object");
  const bool silent = caller == PathCaller::symbol || (call.count() > 3 && is_true(call, 3));
  const auto matches = std::bind_front(matches_pattern, call);
  const auto offsets = caller == PathCaller::zoned ? std::bind_front(offset_in_session, call) : JsonPath::Offsets{};
  auto [items, error] = path->find(json, variables, matches, result == PathResult::exists, offsets);
  if (error && (!silent || error->sqlstate == "42704" || error->sqlstate == "0A000")) return call.fail(*error);
  const auto is_single = [&](JsonKind kind) { return items.size() == 1 && items.front().kind == kind; };
  switch (result) {
    case PathResult::exists: return error ? void() : call.give(!items.empty());
    case PathResult::first: return items.empty() ? void() : call.give(items.front());
    case PathResult::array: return call.give(Json{.kind = JsonKind::array, .items = std::move(items)});
    case PathResult::match:
      if (is_single(JsonKind::truth)) return call.give(items.front().number != 0);
      return silent || is_single(JsonKind::null)
                 ? void()
                 : call.fail(SqlState::singleton_sql_json_item_required, "single boolean result is expected");
    case PathResult::rows: break;
  }
  Array rows;  // of jsonb, for unnest()
  for (const Json& item : items) rows.emplace_back(json_text(item));
  call.give(rows);
}
template <PathResult result, PathCaller caller = PathCaller::function>
void follow_path(const Call& call) {
  give_found(call, result, caller);
}

// Changes.

/// provide: adds the value where there is none, behind as many nulls as an array lacks.
enum class Change : uint8_t { replace, create, insert_before, insert_behind, remove, provide };

/// Makes the change where a path of keys and places leads to, from this level on; by the rules of PostgreSQL's setPath() (jsonfuncs.c).
SqlResult<void> change_json(Json& json, std::span<const Array::value_type> path, Change change, const Json& value,
                            size_t level = 0) {
  if (json.is_scalar() && change == Change::provide)
    return refuse(SqlState::invalid_parameter_value, "cannot replace existing key: the path leads through a scalar");
  if (!path[level])
    return refuse(SqlState::null_value_not_allowed, fmt::format("path element at position {} is null", level + 1));
  if (json.is_scalar()) return {};
  const std::string& key = *path[level];
  std::vector<Json>& items = json.items;
  const bool object = json.kind == JsonKind::object;
  const int64_t size = std::ssize(items);
  int64_t place = 0;  // of the value, or where it would be
  if (object) {
    for (place = 1; place < size && ShorterKeysFirst{}(items[place - 1].text, key);) place += 2;
  } else if (const auto number = number_in<int32_t>(std::string_view{key}.substr(key.starts_with('+') ? 1 : 0))) {
    place = *number < 0 ? *number + size : *number;
  } else {
    return refuse(SqlState::invalid_text_representation,
                  fmt::format("path element at position {} is not an integer: \"{}\"", level + 1, key));
  }
  const bool there = place >= 0 && place < size && (!object || items[place - 1].text == key);
  if (level + 1 < path.size()) return there ? change_json(items[place], path, change, value, level + 1) : SqlResult<void>{};
  const bool inserts = change == Change::insert_before || change == Change::insert_behind;
  if (there && inserts && object) return refuse(SqlState::invalid_parameter_value, "cannot replace existing key");
  if (change == Change::provide && !object) {
    constexpr int64_t elements_max = 1'000'000;
    if (place < 0 || place > elements_max)
      return refuse(SqlState::invalid_parameter_value, "cannot replace existing key: subscript " + key + " is beyond the array");
    if (!there) items.resize(place);
  }
  const auto at =
      items.begin() + std::clamp<int64_t>(place - (object ? 1 : 0), 0, std::ssize(items));  // beyond an end: at that end
  if (!there && (change == Change::replace || change == Change::remove)) return {};
  if (!there) object ? items.insert(at, {text_item(key), value}) : items.insert(at, value);
  else if (inserts) items.insert(at + (change == Change::insert_behind ? 1 : 0), value);
  else if (change == Change::remove) items.erase(at, at + (object ? 2 : 1));
  else if (change != Change::provide) items[place] = value;
  return {};
}

SqlResult<Json> changed_at(Json json, const Array& path, Change change, const Json& value) {
  if (json.is_scalar())
    return refuse(SqlState::invalid_parameter_value,
                  change == Change::remove ? "cannot delete path in scalar" : "cannot set path in scalar");
  if (path.empty() || (change == Change::remove && json.items.empty())) return json;
  if (auto done = change_json(json, path, change, value); !done) return std::unexpected(done.error());
  return json;
}
/// SET j['a'][0] = value
SqlResult<Json> assign_at(Json json, const Array& path, const Json& value) {
  for (size_t size = 1; size <= path.size(); ++size) {
    const std::string next = size < path.size() ? path[size].value_or("") : "";
    const bool counts = !next.empty() && next.find_first_not_of("-0123456789") == std::string::npos;
    const Json empty{.kind = counts ? JsonKind::array : JsonKind::object};
    if (auto done = change_json(json, {path.data(), size}, Change::provide, empty); !done) return std::unexpected(done.error());
  }
  return changed_at(std::move(json), path, Change::replace, value);
}
SqlResult<Json> set_at(const Call& call, Json json, const Array& path, const Json& value) {
  return changed_at(std::move(json), path, call.count() < 4 || is_true(call, 3) ? Change::create : Change::replace, value);
}
SqlResult<Json> insert_at(const Call& call, Json json, const Array& path, const Json& value) {
  const bool behind = call.count() > 3 && is_true(call, 3);
  return changed_at(std::move(json), path, behind ? Change::insert_behind : Change::insert_before, value);
}
SqlResult<Json> remove_at(Json json, const Array& path) { return changed_at(std::move(json), path, Change::remove, {}); }
/// The fifth argument says what to do with a value that is NULL.
SqlResult<Json> set_leniently(const Call& call, Json json, const Array& path, const std::optional<Json>& value, bool) {
  const std::string_view treatment = call.count() > 4 ? call.bytes(4) : "use_json_null";
  if (treatment == "use_json_null" || (value && !call.null(4)))
    return set_at(call, std::move(json), path, value.value_or(Json{}));
  if (treatment == "delete_key") return remove_at(std::move(json), path);
  if (treatment == "return_target") return json;
  if (treatment == "raise_exception") return refuse(SqlState::null_value_not_allowed, "JSON value must not be null");
  return refuse(SqlState::invalid_parameter_value,
                R"(null_value_treatment must be "delete_key", "return_target", "use_json_null", or "raise_exception")");
}

/// jsonb_object('{a,1,b,2}'), jsonb_object('{a,b}', '{1,2}')
template <bool binary>
void object_of_texts(const Call& call) {
  const std::vector<size_t> sizes = sizes_of(call.text(0));
  if (sizes.size() > 1 && (call.count() > 1 || sizes.size() > 2 || sizes[1] != 2))
    return call.fail(SqlState::array_subscript_error, "array must have even number of elements in one dimension, or two columns");
  const Array first = leaves_of(call.text(0));
  const Array second = call.count() > 1 ? array_of(call.text(1)) : Array{};
  if (call.count() > 1 && first.size() != second.size())
    return call.fail(SqlState::array_subscript_error, "mismatched array dimensions");
  if (call.count() == 1 && first.size() % 2 == 1)
    return call.fail(SqlState::array_subscript_error, "array must have even number of elements");
  std::string out;
  for (size_t i = 0; i < first.size(); i += call.count() > 1 ? 1 : 2) {
    const auto& value = call.count() > 1 ? second[i] : first[i + 1];
    if (!first[i]) return call.fail(SqlState::null_value_not_allowed, "null value not allowed for object key");
    out += (out.empty() ? "" : ", ") + codec::json_string(*first[i]) + " : " + (value ? codec::json_string(*value) : "null");
  }
  out = "{" + out + "}";
  call.give(binary ? jsonb_text(out).value_or(out) : out);
}

template <bool null>
void count_nulls(const Call& call) {
  int64_t count = 0;
  for (int i = 0; i < call.count(); ++i) count += call.null(i) == null ? 1 : 0;
  call.give(count);
}

}  // namespace

constinit const FunctionList json_path_functions{
    Function{"num_nulls", entry<count_nulls<true>>},
    Function{"num_nonnulls", entry<count_nulls<false>>},
    Function{"jsonb_object", strict<object_of_texts<true>>},
    Function{"pg_json_assign", 3, strict<assign_at>},
    Function{"pg_json_object_of", strict<object_of_texts<false>>},
    Function{"jsonb_path_exists", strict<follow_path<PathResult::exists>>},
    Function{"jsonb_path_match", strict<follow_path<PathResult::match>>},
    Function{"jsonb_path_query_array", strict<follow_path<PathResult::array>>},
    Function{"jsonb_path_query_first", strict<follow_path<PathResult::first>>},
    Function{"pg_json_path_rows", strict<follow_path<PathResult::rows>>},
    Function{"pg_json_path_exists", strict<follow_path<PathResult::exists, PathCaller::symbol>>},
    Function{"pg_json_path_match", strict<follow_path<PathResult::match, PathCaller::symbol>>},
    Function{"jsonb_path_exists_tz", strict<follow_path<PathResult::exists, PathCaller::zoned>>}.needing(Needs::moment),
    Function{"jsonb_path_match_tz", strict<follow_path<PathResult::match, PathCaller::zoned>>}.needing(Needs::moment),
    Function{"jsonb_path_query_array_tz", strict<follow_path<PathResult::array, PathCaller::zoned>>}.needing(Needs::moment),
    Function{"jsonb_path_query_first_tz", strict<follow_path<PathResult::first, PathCaller::zoned>>}.needing(Needs::moment),
    Function{"pg_json_path_rows_tz", strict<follow_path<PathResult::rows, PathCaller::zoned>>}.needing(Needs::moment),
    Function{"jsonb_set_lax", entry<set_leniently>},
    Function{"jsonb_set", strict<set_at>},
    Function{"jsonb_insert", strict<insert_at>},
    Function{"pg_json_remove", strict<remove_at>},
};

}  // namespace ddb::pg
