// jsonb that is looked into by a path, and changed there: jsonb_path_exists(), jsonb_set(), #- and their like.
#include <algorithm>
#include <array>
#include <charconv>

#include "codec/json.hpp"
#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/json.hpp"
#include "pg/type/json_path.hpp"

namespace ddb::pg {

namespace {

/// nullopt: it is none, and the call has failed.
std::optional<Json> json_argument(const Call& call, int i) {
  auto json = parse_json(call.text(i));
  if (!json) call.fail("invalid input syntax for type json: \"" + call.text(i) + "\"");
  return json;
}

/// 't' stands for true as well.
bool is_true(const Call& call, int i) {
  return call.type(i) == SQLITE_TEXT ? (call.text(i) + "f")[0] == 't' : call.integer(i) != 0;
}

/// (json, path [, variables [, silent]]). nullopt: the call has failed.
std::optional<JsonPath::Found> followed(const Call& call, bool silent, bool first) {
  const auto json = json_argument(call, 0);
  const auto path = json ? JsonPath::parse(call.text(1)) : SqlResult<JsonPath>{};
  if (!path) return call.fail(path.error().error.message), std::nullopt;
  const auto variables = json && call.count() > 2 ? json_argument(call, 2)
                         : json                   ? std::optional{Json{.kind = JsonKind::object}}
                                                  : std::nullopt;
  if (!variables) return std::nullopt;
  if (variables->kind != JsonKind::object) return call.fail("\"vars\" argument is not an object"), std::nullopt;
  const auto matches = [&](const std::string& text, const std::string& pattern, const std::string& flags) {
    return matches_pattern(call, text, pattern, flags);
  };
  auto found = path->find(*json, *variables, matches, first);
  const bool grave = found.error && (found.error->sqlstate == "42704" || found.error->sqlstate == "0A000");
  const bool told = found.error && (grave || !(silent || (call.count() > 3 && is_true(call, 3))));
  if (!told) return found;
  return call.fail(found.error->error.message), std::nullopt;
}

template <bool silent>
void path_exists(const Call& call) {
  const auto found = followed(call, silent, true);
  if (found && !found->error) call.give(int64_t{!found->items.empty()});
}

template <bool silent>
void path_matches(const Call& call) {
  const auto found = followed(call, silent, false);
  if (!found) return;
  const bool one = found->items.size() == 1;
  if (one && found->items.front().kind == JsonKind::truth) return call.give(int64_t{found->items.front().number != 0});
  if ((one && found->items.front().kind == JsonKind::null) || silent || (call.count() > 3 && is_true(call, 3))) return;
  call.fail("single boolean result is expected");
}

void path_items(const Call& call) {
  const auto found = followed(call, false, false);
  if (!found) return;
  Json all{.kind = JsonKind::array};
  all.items = found->items;
  call.give(json_text(all));
}
/// As an array of jsonb, for unnest() to make rows of.
void path_rows(const Call& call) {
  const auto found = followed(call, false, false);
  if (!found) return;
  Array out;
  for (const Json& item : found->items) out.emplace_back(json_text(item));
  call.give(array_text(out));
}
void path_first(const Call& call) {
  const auto found = followed(call, false, false);
  if (found && !found->items.empty()) call.give(json_text(found->items.front()));
}

// Changes.

/// provide: adds the value where there is none, behind as many nulls as an array lacks.
enum class Change : uint8_t { replace, create, insert_before, insert_behind, remove, provide };

/// Where a path of keys and places leads to; by the rules of PostgreSQL's setPath() (jsonfuncs.c).
class Changer {
 public:
  Changer(const Array& path, Change change, const Json& value) : path_{path}, change_{change}, value_{value} {}
  /// False: the error is set.
  bool apply(Json& json, size_t level);
  const std::string& error() const { return error_; }

 private:
  bool inserts() const { return change_ == Change::insert_before || change_ == Change::insert_behind; }
  bool creates() const { return inserts() || change_ == Change::create || change_ == Change::provide; }
  bool in_object(Json& object, size_t level);
  bool in_array(Json& array, size_t level);
  bool refuse_with(std::string message) { return error_ = std::move(message), false; }

  const Array& path_;
  Change change_;
  const Json& value_;
  std::string error_;
};

bool Changer::apply(Json& json, size_t level) {
  if (json.kind != JsonKind::object && json.kind != JsonKind::array)
    return change_ != Change::provide || refuse_with("cannot replace existing key: the path leads through a scalar");
  if (!path_[level]) return refuse_with("path element at position " + std::to_string(level + 1) + " is null");
  return json.kind == JsonKind::object ? in_object(json, level) : in_array(json, level);
}

bool Changer::in_object(Json& object, size_t level) {
  const std::string& key = *path_[level];
  const bool last = level + 1 == path_.size();
  const auto after = [&](const Json& one) {
    return one.text.size() != key.size() ? one.text.size() > key.size() : one.text > key;
  };
  for (size_t i = 0; i < object.items.size(); i += 2) {
    if (object.items[i].text == key) {
      if (!last) return apply(object.items[i + 1], level + 1);
      if (inserts()) return refuse_with("cannot replace existing key");
      const auto at = object.items.begin() + static_cast<ptrdiff_t>(i);
      if (change_ == Change::remove) object.items.erase(at, at + 2);
      else if (change_ != Change::provide) object.items[i + 1] = value_;
      return true;
    }
    if (!after(object.items[i])) continue;
    if (last && creates())
      object.items.insert(object.items.begin() + static_cast<ptrdiff_t>(i), {Json{.kind = JsonKind::text, .text = key}, value_});
    return true;
  }
  if (last && creates()) object.items.insert(object.items.end(), {Json{.kind = JsonKind::text, .text = key}, value_});
  return true;
}

/// Places count from 0, or from the end where negative; what is outside is put at that end.
bool Changer::in_array(Json& array, size_t level) {
  const std::string& text = *path_[level];
  int32_t number = 0;
  const char* const first = text.data() + (text.starts_with('+') ? 1 : 0);
  const auto [end, failed] = std::from_chars(first, text.data() + text.size(), number);
  if (failed != std::errc{} || end != text.data() + text.size())
    return refuse_with("path element at position " + std::to_string(level + 1) + " is not an integer: \"" + text + "\"");
  const auto size = static_cast<int64_t>(array.items.size());
  const int64_t place = number < 0 ? number + size : number;
  const bool there = place >= 0 && place < size;
  const auto put = [&](int64_t at) { array.items.insert(array.items.begin() + at, value_); };
  if (level + 1 < path_.size()) return !there || apply(array.items[static_cast<size_t>(place)], level + 1);
  if (change_ == Change::provide) {
    constexpr int64_t elements_max = 1'000'000;
    if (place < 0 || place > elements_max)
      return refuse_with("cannot replace existing key: subscript " + text + " is beyond the array");
    if (!there) array.items.resize(static_cast<size_t>(place), Json{.kind = JsonKind::null}), put(place);
  } else if (!there) {
    if (creates()) put(place < 0 ? 0 : size);
  } else if (inserts()) {
    put(place + (change_ == Change::insert_behind ? 1 : 0));
  } else if (change_ == Change::remove) {
    array.items.erase(array.items.begin() + place);
  } else {
    array.items[static_cast<size_t>(place)] = value_;
  }
  return true;
}

void change_at(const Call& call, Change change) {
  auto json = json_argument(call, 0);
  const auto value = json && change != Change::remove ? json_argument(call, 2) : json;
  if (!value) return;
  if (json->kind != JsonKind::object && json->kind != JsonKind::array)
    return call.fail(change == Change::remove ? "cannot delete path in scalar" : "cannot set path in scalar");
  const Array path = array_of(call.text(1));
  Changer changer{path, change, *value};
  const bool nothing = change == Change::remove && json->items.empty();
  if (!path.empty() && !nothing && !changer.apply(*json, 0)) return call.fail(changer.error());
  call.give(json_text(*json));
}
/// SET j['a'][0] = value
void assign_at(const Call& call) {
  auto json = json_argument(call, 0);
  const auto value = json ? json_argument(call, 2) : json;
  if (!value) return;
  const Array path = array_of(call.text(1));
  for (size_t size = 1; size <= path.size(); ++size) {
    const std::string next = size < path.size() ? path[size].value_or("") : "";
    const bool counts = !next.empty() && next.find_first_not_of("-0123456789") == std::string::npos;
    const Array part{path.begin(), path.begin() + static_cast<ptrdiff_t>(size)};
    const Json empty{.kind = counts ? JsonKind::array : JsonKind::object};
    if (Changer changer{part, Change::provide, empty}; !changer.apply(*json, 0)) return call.fail(changer.error());
  }
  (void)Changer{path, Change::replace, *value}.apply(*json, 0);
  call.give(json_text(*json));
}
void set_at(const Call& call) { change_at(call, call.count() < 4 || is_true(call, 3) ? Change::create : Change::replace); }
void insert_at(const Call& call) {
  change_at(call, call.count() > 3 && is_true(call, 3) ? Change::insert_behind : Change::insert_before);
}
void remove_at(const Call& call) { change_at(call, Change::remove); }

/// jsonb_object('{a,1,b,2}'), jsonb_object('{a,b}', '{1,2}')
template <bool binary>
void object_of_texts(const Call& call) {
  const std::vector<size_t> sizes = sizes_of(call.text(0));
  if (sizes.size() > 1 && (call.count() > 1 || sizes.size() > 2 || sizes[1] != 2))
    return call.fail("array must have even number of elements in one dimension, or two columns");
  const Array first = leaves_of(call.text(0));
  const Array second = call.count() > 1 ? array_of(call.text(1)) : Array{};
  if (call.count() > 1 && first.size() != second.size()) return call.fail("mismatched array dimensions");
  if (call.count() == 1 && first.size() % 2 == 1) return call.fail("array must have even number of elements");
  std::string out;
  for (size_t i = 0; i < first.size(); i += call.count() > 1 ? 1 : 2) {
    const auto& value = call.count() > 1 ? second[i] : first[i + 1];
    if (!first[i]) return call.fail("null value not allowed for object key");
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

constexpr std::array of_paths{
    Function{"num_nulls", entry<count_nulls<true>>},
    Function{"num_nonnulls", entry<count_nulls<false>>},
    Function{"jsonb_object", strict<object_of_texts<true>>},
    Function{"pg_json_assign", 3, strict<assign_at>},
    Function{"pg_json_object_of", strict<object_of_texts<false>>},
    Function{"jsonb_path_exists", strict<path_exists<false>>},
    Function{"jsonb_path_match", strict<path_matches<false>>},
    Function{"jsonb_path_query_array", strict<path_items>},
    Function{"jsonb_path_query_first", strict<path_first>},
    Function{"pg_json_path_rows", strict<path_rows>},
    Function{"pg_json_path_exists", strict<path_exists<true>>},
    Function{"pg_json_path_match", strict<path_matches<true>>},
    Function{"jsonb_set", strict<set_at>},
    Function{"jsonb_insert", strict<insert_at>},
    Function{"pg_json_remove", strict<remove_at>},
};

}  // namespace

std::span<const Function> json_path_functions() { return of_paths; }

}  // namespace ddb::pg
