// Functions and operators of hstore.
#include <algorithm>
#include <array>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/hstore.hpp"

namespace ddb::pg {

namespace {

using OptionalText = std::optional<std::string>;

OptionalText value_of_key(const Hstore& pairs, const OptionalText& key) {
  const auto found = key ? pairs.find(*key) : pairs.end();
  return found == pairs.end() ? std::nullopt : found->second;
}

// Making them.

SqlResult<Hstore> pairs_of(const Array& keys, const Array& values) {
  if (keys.size() != values.size()) return refuse("2202E", "arrays must have same bounds");
  Hstore out;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!keys[i]) return refuse("22004", "null value not allowed for hstore key");
    out.try_emplace(*keys[i], values[i]);
  }
  return out;
}

SqlResult<Hstore> hstore_pair(const std::string& key, const OptionalText& value) { return pairs_of({key}, {value}); }

/// If the values are NULL, each is.
SqlResult<Hstore> hstore_of_arrays(const Call& call, const Array& keys, const std::optional<Array>& values) {
  if (holds_arrays(call.bytes(0)) || holds_arrays(call.bytes(1))) return refuse("2202E", "wrong number of array subscripts");
  return pairs_of(keys, values.value_or(Array(keys.size())));
}

/// {a,1,b,2} or {{a,1},{b,2}}
SqlResult<Hstore> hstore_of_array(std::string_view text) {
  const Array all = leaves_of(text);
  if (holds_arrays(text) ? all.size() != 2 * array_of(text).size() : all.size() % 2 != 0)
    return refuse("2202E", "array must have even number of elements, or two columns");
  std::array<Array, 2> halves;
  for (size_t i = 0; i < all.size(); ++i) halves.at(i % 2).push_back(all[i]);
  return pairs_of(halves[0], halves[1]);
}

/// One for each name. Those of NULL are NULL.
RecordFields named_fields(const Array& names, const OptionalText& record) {
  RecordFields out = fields_of(record.value_or("")).value_or(RecordFields{});
  out.resize(names.size());
  return out;
}

auto hstore_of_fields(const Array& names, const OptionalText& record) { return pairs_of(names, named_fields(names, record)); }

OptionalText hstore_into_fields(const Array& names, const OptionalText& record, const std::optional<Hstore>& pairs) {
  if (!record && !pairs) return std::nullopt;
  RecordFields fields = named_fields(names, record);
  for (size_t i = 0; pairs && i < names.size(); ++i)
    if (const auto found = pairs->find(names[i].value_or("")); found != pairs->end()) fields[i] = found->second;
  return record_text(fields);
}

// Looking into them.

Array hstore_values(const Hstore& pairs, std::string_view keys) {
  Array out = leaves_of(keys);
  for (auto& one : out) one = value_of_key(pairs, one);
  return out;
}

bool hstore_has(const Hstore& pairs, const std::string& key) { return pairs.contains(key); }
bool hstore_defines(const Hstore& pairs, const std::string& key) { return value_of_key(pairs, key).has_value(); }

/// NULL among the keys does not count.
template <bool all>
bool hstore_has_keys(const Hstore& pairs, std::string_view keys) {
  return std::ranges::any_of(leaves_of(keys), [&](const auto& key) { return key && pairs.contains(*key) != all; }) != all;
}

bool has_pair(const Hstore& pairs, const Hstore::value_type& pair) {
  const auto found = pairs.find(pair.first);
  return found != pairs.end() && found->second == pair.second;
}

bool hstore_contains(const Hstore& pairs, const Hstore& part) {
  return std::ranges::all_of(part, [&](const auto& pair) { return has_pair(pairs, pair); });
}

template <bool keys, bool values>
Array hstore_listed(const Hstore& pairs) {
  Array out;
  for (const auto& [key, value] : pairs) {
    if (keys) out.emplace_back(key);
    if (values) out.push_back(value);
  }
  return out;
}

std::string hstore_matrix(const Hstore& pairs) {
  Array rows;
  for (const auto& [key, value] : pairs) rows.emplace_back(array_text({key, value}));
  return nested_array_text(rows);
}

std::string hstore_loose_json(const Hstore& pairs) { return hstore_json(pairs, true); }

// Changing them.

Hstore hstore_join(Hstore earlier, Hstore later) { return later.merge(earlier), later; }

/// SET h[key] = value
SqlResult<Hstore> hstore_set(std::optional<Hstore> before, const OptionalText& key, const OptionalText& value) {
  if (!key) return refuse("22004", "hstore subscript in assignment must not be null");
  return hstore_join(std::move(before).value_or(Hstore{}), {{*key, value}});
}

Hstore hstore_without(Hstore pairs, const Hstore& gone) {
  std::erase_if(pairs, [&](const auto& pair) { return has_pair(gone, pair); });
  return pairs;
}

/// With only the keys of an array, or without them.
template <bool with>
Hstore hstore_part(Hstore pairs, std::string_view keys) {
  Hstore named;
  for (const auto& key : leaves_of(keys))
    if (key) named.insert(pairs.extract(*key));
  return with ? named : pairs;
}

Hstore hstore_without_key(Hstore pairs, const std::string& key) { return pairs.erase(key), pairs; }

}  // namespace

constinit const FunctionList hstore_functions{
    Function{"pg_hstore_pair", entry<hstore_pair>},
    Function{"pg_hstore_of_arrays", entry<hstore_of_arrays>},
    Function{"pg_hstore_of_array", strict<hstore_of_array>},
    Function{"pg_hstore_of_record", 2, entry<hstore_of_fields>},
    Function{"pg_hstore_into_record", 3, entry<hstore_into_fields>},
    Function{"pg_hstore_value", strict<value_of_key>},
    Function{"pg_hstore_values", strict<hstore_values>},
    Function{"exist", strict<hstore_has>},
    Function{"defined", strict<hstore_defines>},
    Function{"pg_hstore_has_any", strict<hstore_has_keys<false>>},
    Function{"pg_hstore_has_all", strict<hstore_has_keys<true>>},
    Function{"pg_hstore_contains", strict<hstore_contains>},
    Function{"akeys", strict<hstore_listed<true, false>>},
    Function{"avals", strict<hstore_listed<false, true>>},
    Function{"hstore_to_array", strict<hstore_listed<true, true>>},
    Function{"hstore_to_matrix", strict<hstore_matrix>},
    Function{"hstore_to_json", strict<hstore_json>},
    Function{"hstore_to_json_loose", strict<hstore_loose_json>},
    Function{"pg_hstore_join", strict<hstore_join>},
    Function{"pg_hstore_set", 3, entry<hstore_set>},
    Function{"pg_hstore_without", strict<hstore_without>},
    Function{"pg_hstore_without_key", strict<hstore_without_key>},
    Function{"pg_hstore_without_keys", strict<hstore_part<false>>},
    Function{"slice", strict<hstore_part<true>>},
};

}  // namespace ddb::pg
